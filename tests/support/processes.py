# SPDX-License-Identifier: GPL-3.0-or-later
"""What tests ask about the processes that they started."""

from __future__ import annotations

import psutil


def is_gone(pid: int) -> bool:
    """Ended; whoever is the first process of this machine may be slow to collect it."""
    try:
        return psutil.Process(pid).status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True
