# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock of a directory, which ends with the process that holds it."""

from __future__ import annotations

import contextlib
import fcntl
import os
import typing as t
from pathlib import Path


@contextlib.contextmanager
def lock(directory: Path, how: int) -> t.Iterator[None]:
    """Lock a directory during the ``with`` block. ``how``: the flags of flock."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        fcntl.flock(descriptor, how)
        yield
    finally:
        os.close(descriptor)
