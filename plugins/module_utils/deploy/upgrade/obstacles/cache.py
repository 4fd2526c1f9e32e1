# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the survey of a log in a file, so that the next scan reads only what is new. Anyone may delete the file."""

from __future__ import annotations

import contextlib
import hashlib
import json
import typing as t
import zlib

from ....host.files import atomic
from .metadata import Metadata
from .survey import Checkpoint, Survey, Transaction

if t.TYPE_CHECKING:
    from pathlib import Path

    from ....database.log.reader import Log

FORMAT = 1  # raise it when a survey collects anything else; a file of another format is ignored


def load_survey(path: Path, log: Log) -> Survey:
    """Return the stored survey if the log still begins with what it describes, and otherwise an empty one."""
    try:
        stored = json.loads(zlib.decompress(path.read_bytes()))
        survey = _decode(stored["survey"]) if stored["format"] == FORMAT else Survey()
        return survey if survey.end <= log.end and stored["log"] == _identify(log, survey.end) else Survey()
    except (OSError, zlib.error, ValueError, LookupError, TypeError):
        return Survey()


def save_survey(path: Path, log: Log, survey: Survey) -> None:
    """Store a survey if that is possible. The file has names of streams, so only its owner can read it."""
    numbers = {stream.decode("latin-1"): number for stream, number in survey.last_numbers.items()}
    stored = {"format": FORMAT, "log": _identify(log, survey.end), "survey": {**vars(survey), "last_numbers": numbers}}
    with contextlib.suppress(OSError):  # the next scan then takes longer
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        atomic.write(path, zlib.compress(json.dumps(stored).encode(), 1), mode=0o600, durable=False)


def _identify(log: Log, end: int) -> str:
    """Return a digest of the log before a position. It changes with a truncation, a restore and a scavenge."""
    epoch = log.find_epoch(end)
    scavenged = [(chunk.name, chunk.path.stat().st_size) for chunk in log.chunks if chunk.is_scavenged]
    return hashlib.sha256(json.dumps([epoch.id if epoch else None, scavenged]).encode()).hexdigest()


def _decode(fields: t.Mapping[str, t.Any]) -> Survey:
    survey = Survey(**fields)
    survey.metadata = {name: Metadata(*values) for name, values in fields["metadata"].items()}
    survey.transactions = {name: Transaction(*values) for name, values in fields["transactions"].items()}
    survey.open = {int(position): Transaction(*values) for position, values in fields["open"].items()}
    survey.checkpoints = {name: Checkpoint(*values) for name, values in fields["checkpoints"].items()}
    survey.last_numbers = {name.encode("latin-1"): number for name, number in fields["last_numbers"].items()}
    return survey
