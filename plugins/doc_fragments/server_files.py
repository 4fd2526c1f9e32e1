# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the modules that write the files of servers."""

from __future__ import annotations


class ModuleDocFragment:
    """``eventstore.cluster.server_files``."""

    DOCUMENTATION = r"""
options:
  force:
    description: Whether to replace a file that is not valid UTF-8 or that the server could not parse. By default such a
      file is refused, because it may contain something you need. Use V(true) with O(backup).
    type: bool
    default: false
  backup:
    description: Whether to keep a copy of a changed file.
    type: bool
    default: false
  state:
    description: Whether the file must exist. V(absent) removes it, whatever it contains.
    type: str
    choices: [present, absent]
    default: present
"""
