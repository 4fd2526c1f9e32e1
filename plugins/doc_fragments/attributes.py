# SPDX-License-Identifier: GPL-3.0-or-later
"""The attributes of all modules as most have them; a module states what is otherwise."""

from __future__ import annotations


class ModuleDocFragment:
    """``eventstore.cluster.attributes``, and the variants ``.facts`` and ``.files``."""

    DOCUMENTATION = r"""
author:
  - The eventstore.cluster founders (@eventstore-cluster)
options: {}
attributes:
  action:
    description: An action plugin of the same name does part of the work on the controller.
    support: full
  check_mode:
    description: Can run in check mode (dry run) and report what would change without changing it.
    support: full
  diff_mode:
    description: With C(--diff), shows what changes, or would change in check mode.
    support: full
  platform:
    description: Operating systems of the target.
    support: full
    platforms: linux
"""

    FACTS = r"""
options: {}
attributes:
  facts:
    description: Returns C(ansible_facts), which later tasks of the host can use.
    support: full
"""

    FILES = r"""
options: {}
attributes:
  safe_file_operations:
    description: Replaces files and directories atomically, so that no process reads an incomplete one.
    support: full
"""
