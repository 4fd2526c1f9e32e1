# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the files of an upgrade on a Linux host: its note, the mark of a full stop, and old indexes."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common.dry_runs import read_only
from ...config.state_types import UpgradeTraces
from ...database import old_index
from ...host.files import atomic
from .traces import read_traces


class Found(t.NamedTuple):
    """What a host has before an upgrade. ``indexes``: that of each node, if they were asked for."""

    traces: UpgradeTraces
    indexes: t.Sequence[old_index.Survey] = ()


@read_only
def inspect(config: str, data: t.Sequence[str], indexes: t.Sequence[str]) -> Found:
    return Found(read_traces(config, data), list(map(old_index.try_survey, data, indexes)))


def replace(path: Path, content: str, old_indexes: t.Sequence[str], *, check: bool) -> bool:
    """Write a file durably, or remove it if the content is empty, and tell whether anything has changed.

    First delete what an upgrade has set aside in ``old_indexes``.
    """
    stored = path.read_text("utf-8", "replace") if path.exists() else None
    has_removed = old_index.remove_old(old_indexes, is_dry_run=check)
    if not check:
        if content:  # also the same again, which renews its age
            atomic.write(path, content.encode(), mode=0o644)
        elif stored is not None:
            atomic.remove(path)
    return (stored or "") != content or has_removed
