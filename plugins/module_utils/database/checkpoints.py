# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the checkpoints of a database: files of 8 bytes, each with a position in the log or another number."""

from __future__ import annotations

import base64
import typing as t
from pathlib import Path

from ..common.data_files import WRITER
from ..common.dry_runs import read_only
from ..common.errors import FormatError
from ..host.files import state_files
from .findings import Finding, Kind, classify_error, refuse_log

# WRITER: where the log ends. EPOCH: where the newest epoch begins. CHASER: how far the node has processed its log.
# TRUNCATE: where the node cuts its log at the next start, or -1.
EPOCH, CHASER, TRUNCATE = "epoch.chk", "chaser.chk", "truncate.chk"
CHECKPOINT_BYTES = 8
# What the server assumes if a file is missing. writer.chk comes last: on a running node, it is then the newest.
_DEFAULTS = {TRUNCATE: -1, EPOCH: -1, CHASER: 0, WRITER: None}


class Checkpoints(t.NamedTuple):
    """By file name: the ``positions`` of the valid checkpoints, and the ``faults`` of the others."""

    positions: dict[str, int]
    faults: dict[str, Finding]


def parse(content: bytes) -> int | None:
    """Return the number in the content of a checkpoint; None if the content has the wrong length."""
    return int.from_bytes(content, "little", signed=True) if len(content) == CHECKPOINT_BYTES else None


def encode(position: int) -> bytes:
    """Return the content of a checkpoint with this number."""
    return position.to_bytes(CHECKPOINT_BYTES, "little", signed=True)


def read_checkpoint(directory: Path, name: str) -> int | None:
    """Read the number in one checkpoint. Return None if the file is missing, and raise FormatError if it is corrupt."""
    stored = state_files.read(directory / name, CHECKPOINT_BYTES + 1)
    if stored is None:
        return None
    position = parse(stored.content)
    if position is None:
        raise refuse_log("does not have the 8 bytes of a position", directory / name)
    return position


@read_only
def read_contents(directories: t.Mapping[str, str]) -> dict[str, dict[str, str]]:
    """Return for each node, by its directory, the checkpoints that tell the end of its log, in base64 and unchecked."""
    found: dict[str, dict[str, str]] = {node: {} for node in directories}
    for node, directory in directories.items():
        for name in (EPOCH, WRITER, TRUNCATE):
            if stored := state_files.read(Path(directory, name), CHECKPOINT_BYTES + 1, follows_link=True):
                found[node][name] = base64.b64encode(stored.content).decode()
    return found


def read_all(db: Path) -> Checkpoints:
    """Read the four checkpoints of a log, and report the corrupt and unreadable ones instead of raising an error."""
    found = Checkpoints({}, {})
    for name, default in _DEFAULTS.items():
        try:
            stored = read_checkpoint(db, name)
            position = default if stored is None else stored
        except FormatError:
            position = None
        except OSError as error:
            found.faults[name] = classify_error(name, error)
            continue
        if position is None:
            found.faults[name] = Finding(name, Kind.EMPTY_TRUNCATE if name == TRUNCATE else Kind.NO_POSITION)
        else:
            found.positions[name] = position
    return found
