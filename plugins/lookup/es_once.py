# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup es_once: evaluate a variable once for all hosts and tasks of a play."""

from __future__ import annotations

DOCUMENTATION = r"""
name: es_once
version_added: 2.4.0
short_description: Internal - Evaluate a variable once per play
description:
  - Unlike C(set_fact), it needs no task, and its value ends with the play.
  - Private to this collection. It may change in any release.
options:
  _terms:
    description: The name of a variable that has the same value for all hosts.
    type: str
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_raw:
  description: The value of the variable.
  type: raw
"""

import json
import mmap
import typing as t

from ansible.plugins.lookup import LookupBase

from ..plugin_utils.common import ansible_internals
from ..plugin_utils.common.remote import notes

# The last key and value, a line each. Workers inherit this memory from the main process (see startup.py).
# It is not a file, because a plan holds secrets. Only the pages that are written take up space.
_SHARED = mmap.mmap(-1, 2**24)


class LookupModule(LookupBase):
    """The collection's lookup es_once."""

    def run(self, terms: list[t.Any], variables: t.Any = None, **_options: t.Any) -> list[t.Any]:
        play, templar = ansible_internals.identify_play(), t.cast("t.Any", self._templar)
        key = f"{play} {terms[0]}\n".encode()
        with notes.lock_note("once"):
            _SHARED.seek(0)
            if play and _SHARED.read(len(key)) == key:
                return [json.loads(_SHARED.readline())]
            text = json.dumps(templar.template(variables[terms[0]]), default=str)
            entry = key + f"{text}\n".encode()
            if len(entry) <= len(_SHARED):
                _SHARED[: len(entry)] = entry
        return [json.loads(text)]
