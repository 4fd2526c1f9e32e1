# SPDX-License-Identifier: GPL-3.0-or-later
"""What all unit tests share."""

from __future__ import annotations

import os
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs

PROC = procfs.PROC


@pytest.fixture(autouse=True)
def _only_own_processes(monkeypatch):
    """What runs in this process finds only what the tests started: the computer may have servers in use."""
    everyone, ours = procfs.all_pids, os.getpid()

    def own() -> t.Iterator[int]:
        of_a_test = procfs.PROC != PROC
        return (pid for pid in everyone() if of_a_test or ours in (pid, *procfs.list_ancestors(pid)))

    monkeypatch.setattr(procfs, "all_pids", own)
