# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup es_option: read an option of a playbook."""

from __future__ import annotations

DOCUMENTATION = r"""
name: es_option
version_added: 2.4.0
short_description: Internal - Read an option of a playbook
description:
  - Applies the type, the aliases and the default from the table of playbooks.
  - Private to this collection. It may change in any release.
options:
  _terms:
    description: The name of the option.
    type: list
    elements: str
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_raw:
  description: The value. An option that is not set and has no default is an empty string.
  type: list
  elements: raw
"""

from ..plugin_utils.common.playbook_options import Given, OptionLookup


class LookupModule(OptionLookup):
    """The collection's lookup es_option."""

    def look_up(self, name: str, given: Given) -> object:
        value = given.read(name)
        return "" if value is None else value
