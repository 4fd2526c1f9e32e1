# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup es_option: read an option of a playbook."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.playbook_options import read_given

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

EXAMPLES = r"""
value: "{{ lookup('eventstore.cluster.es_option', 'scavenge_stop') }}"
"""

RETURN = r"""
_raw:
  description: The value. An option that is not set and has no default is an empty string.
  type: list
  elements: raw
"""


class LookupModule(LookupBase):
    """The collection's lookup es_option."""

    def run(self, terms: list[t.Any], variables: t.Any = None, **_options: t.Any) -> list[t.Any]:
        given = read_given(variables, self._templar)
        try:
            return ["" if value is None else value for value in map(given.read, terms)]
        except ConfigError as error:
            raise AnsibleLookupError(str(error)) from None
