# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules run with the safeguards of the unit tests."""

from tests.unit.conftest import (  # noqa: F401
    _close_held_chunks,
    _no_open_chunks,
    _only_loopback,
    _only_own_processes,
    _plain_local_disk,
)
