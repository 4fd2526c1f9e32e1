# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds links among a node's directories that the server and a backup follow, but a restore or a repair does not."""

from __future__ import annotations

import os

from ...common.errors import Playbook, ServiceError
from . import directories


def warn_of_linked_index(index: str) -> list[str]:
    """Warn if the directory of the index is a link that the node's account could replace."""
    if not os.path.islink(index):
        return []
    try:
        with directories.opened(index, directories.Others()):
            return []
    except ServiceError:
        pass  # such a link is what they refuse
    except OSError:  # the check of the index reports a directory that cannot be read
        return []
    target = os.path.realpath(index)
    return [
        f"The playbooks restore and repair refuse this node, because {index} is a link that another account could "
        f"replace. Set Index to {target} in eventstore_database_options, and run {Playbook('site')} and "
        f"{Playbook('rolling_restart')}"
    ]
