# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The built-in manager as one file."""

from __future__ import annotations

DOCUMENTATION = r"""
name: es_manager
short_description: Build the built-in manager and return its path
version_added: 1.0.0
description:
  - Packs the manager of this collection into one executable file on the controller. The same version of the collection
    always gives the same bytes, so copying the file again changes nothing.
  - The file needs Python 3.9 or newer and PyYAML on the host that runs it.
options: {}
"""

EXAMPLES = r"""
- name: Install the manager next to the software
  eventstore.cluster.es_distribution:
    home: /opt/eventstore/3.4.0
    programs:
      - src: "{{ lookup('eventstore.cluster.es_manager') }}"
        dest: /opt/eventstore/es-manager.pyz
"""

RETURN = r"""
_raw:
  description: The path of the file on the controller.
  type: list
  elements: path
"""

import typing as t

from ansible.plugins.lookup import LookupBase

from ..plugin_utils.common.zipapp import manager


class LookupModule(LookupBase):
    """Builds the file once in a run of Ansible."""

    def run(self, *_terms: t.Any, **_options: t.Any) -> list[str]:
        return [manager()]
