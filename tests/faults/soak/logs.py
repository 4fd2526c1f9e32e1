# SPDX-License-Identifier: GPL-3.0-or-later
"""These functions read and write the files of the stand-in's database, without code of the collection."""

from __future__ import annotations

import contextlib
import json
import shutil
import sys
import tempfile
import uuid
from pathlib import Path

from lab.node import records
from lab.node.log import FileLog
from lab.node.raft import SERVER_LAYOUT, Entry, Kind
from tests.faults.soak.invariants import Backup


def read_events(directory: Path) -> frozenset[str]:
    """Read the writer's events from the disk of a node, which may run."""
    with tempfile.TemporaryDirectory() as scratch:
        for file in [directory / "writer.chk", *sorted(directory.glob("chunk-*.0*"))]:  # the chunks go at least as far
            shutil.copy(file, scratch)
        with contextlib.closing(FileLog(Path(scratch))) as log:
            return find_events(log)


def find_events(log: FileLog) -> frozenset[str]:
    found: set[str] = set()
    for entry in log.read(1, sys.maxsize):
        events = json.loads(entry.payload).get("events", ()) if entry.kind == Kind.EVENTS else ()
        found.update(event["eventId"] for event in events if event["eventType"] == "soak")
    return frozenset(found)


def check_records(chunk: Path) -> None:
    """Raise ValueError if a record has changed. No node notices that, but the stand-in derives an id from each."""
    content, at = chunk.read_bytes(), 128
    end = len(content) - 128 if content[-128:-127] == b"\3" and len(content) % 4096 == 0 else len(content)
    while at < end and (length := int.from_bytes(content[at : at + 4], "little")):
        framed = content[at : at + length + 8]
        if records.pack(records.unpack(framed)) != framed:
            raise ValueError(f"{chunk.name}: the record's checksum is wrong at byte {at}")
        at += len(framed)


def open_backup(machine: str, directory: Path) -> Backup:
    """Open a copy of a backup as a node does, and check each record."""
    with tempfile.TemporaryDirectory() as scratch:
        copy = Path(shutil.copytree(directory / "db", f"{scratch}/db"))
        try:
            with contextlib.closing(FileLog(copy)) as log:
                for chunk in copy.glob("chunk-*") if b'"ticks"' in log.read(1, 0)[0].payload else ():
                    check_records(chunk)
                database = json.loads(log.read(1, 0)[0].payload)["epochId"]
                return Backup(machine, directory.name, database, log.end, find_events(log))
        except Exception as error:  # whatever ends a node
            return Backup(machine, directory.name, damage=str(error).replace(scratch, "") or repr(error))


def open_backups(machine: str, directory: Path) -> list[Backup]:
    """Open what looks like a finished backup to an operator."""
    backups = []
    for manifest in sorted(directory.glob("[!.]*/backup.json")):
        with contextlib.suppress(FileNotFoundError, shutil.Error):  # a timer removes it at this moment
            backups.append(open_backup(machine, manifest.parent))
    return backups


def write_other_database(directory: Path) -> None:
    epoch = {"voters": [], "epochId": str(uuid.uuid4()), "prevEpochPosition": -1, **SERVER_LAYOUT}
    events = {"stream": "bills", "events": [{"eventId": str(uuid.uuid4()), "eventType": "billed", "data": {}}]}
    with contextlib.closing(FileLog(directory)) as log:
        log.append(
            [Entry(1, Kind.EPOCH, json.dumps(epoch).encode()), Entry(1, Kind.EVENTS, json.dumps(events).encode())]
        )
