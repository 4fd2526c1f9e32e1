# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Other runs of playbooks on this controller."""

from __future__ import annotations

import os
import re
import socket

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs

_OWNER = re.compile(r"[^@]*@(?P<controller>[^:]+):(?P<pid>\d+)(?::.*)?")


def is_other_run_here(owner: str) -> bool:
    """Tell whether the owner of a hold is another playbook that still runs. Of other controllers that is not known."""
    found = _OWNER.fullmatch(owner)
    if not found or found["controller"] != socket.gethostname() or int(found["pid"]) == os.getppid():
        return False
    return any("ansible-playbook" in word for word in procfs.command_line(int(found["pid"])))


__all__ = ["is_other_run_here"]
