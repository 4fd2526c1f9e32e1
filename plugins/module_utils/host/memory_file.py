# SPDX-License-Identifier: GPL-3.0-or-later
"""Files without a name, for secrets that a program reads only from a file and that must not reach a disk."""

from __future__ import annotations

import os


def create() -> int:
    """Return the descriptor of a new, empty file in memory. Its path is /proc/self/fd/DESCRIPTOR. Needs Linux."""
    if hasattr(os, "memfd_create"):  # a Python that was built for an old glibc lacks it, as conda-forge's does
        return os.memfd_create("eventstore")
    return os.open("/dev/shm", os.O_TMPFILE | os.O_RDWR, 0o600)  # noqa: S108 -- the file gets no name there
