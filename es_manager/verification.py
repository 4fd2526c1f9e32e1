# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies a data directory or a backup without Ansible: ``es-manager verify DIRECTORY``. Writes nothing."""

from __future__ import annotations

import argparse
import os
import sys
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.chunk_files import UNKNOWN
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import background
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.structure import Survey
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifier import (
    Verification,
    summarize,
)

INTACT, FAILED, CORRUPT = 0, 1, 2
MANIFEST = "backup.json"


def main(arguments: t.Sequence[str]) -> int:
    """Print each corrupt file and a summary, and return the exit code."""
    try:
        given = _parse(arguments)
    except SystemExit as end:  # argparse exits with 2, and a typo is not corruption
        return 0 if end.code == 0 else FAILED
    background.lower_priority()
    try:
        with meter.report_to(_warn):
            return _verify(given)
    except KeyboardInterrupt:
        return 130
    except EventStoreError as error:
        _warn(str(error))
    except OSError as error:
        _warn(f"{error.filename or given.directory}: {error.strerror}")
    return FAILED


def _warn(text: str) -> None:
    print(f"es-manager: {text}", file=sys.stderr)


def _parse(arguments: t.Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="es-manager verify",
        description="Verifies the chunks, checkpoints and index of a database. Changes nothing; the server may run.",
        epilog="Exit code: 0 if intact, 2 if corrupt, 1 if the verification could not be done.",
    )
    parser.add_argument("directory", type=Path, metavar="DIRECTORY", help="the Db of a node, or a backup")
    parser.add_argument("--index", type=Path, metavar="DIRECTORY", help="the Index of the node, if it is set")
    parser.add_argument("--rate", type=int, default=0, metavar="MIB", help="the most MiB to read per second")
    parser.add_argument("--archive", action="store_true", help="chunks may be in an archive only")
    given = parser.parse_args(arguments)
    if given.index and not given.index.is_dir():
        parser.error(f"--index: {given.index} is not a directory")
    return given


def _verify(given: argparse.Namespace) -> int:
    top = given.directory
    db = top / "db" if (top / "db").is_dir() and not (top / "writer.chk").exists() else top
    index = given.index or (db if (db / "index").is_dir() else top) / "index"
    work = Verification(db, index, has_archive=given.archive, rate=given.rate, keeps_notes=False)
    faults = work.run()
    if db != top and (top / MANIFEST).exists():
        faults = {**dict(_check_manifest(top, work.found)), **faults}
    elif work.found.active:
        work.notes.append("not verified: event data in the active chunk, which has no checksum yet")
    if not index.is_dir():
        work.notes.append(f"not verified: the index, as {index} does not exist; name it with --index")
    for name, text in sorted(faults.items()):
        print(f"{name} {text}")
    print(*work.notes, f"{top}: {summarize(work.found, faults)}", sep="\n")
    return CORRUPT if faults else INTACT


def _check_manifest(top: Path, found: Survey) -> t.Iterator[tuple[str, str]]:
    """Verify the files that have no checksum of the server against that of the backup."""
    try:
        files = backup_manifest.load(top).files
    except EventStoreError as error:
        yield MANIFEST, f"is invalid: {error.problem}"
        return
    done = {f"db/{file.name}" for file in found.chunks if file.digest != UNKNOWN}
    done |= {f"index/{file.name}" for file in found.index_files if not file.is_filter}
    for name, file in files.items():
        if name not in done and not disk.is_sound(top / name, file):
            finding = Finding(
                name.removeprefix("db/"), Kind.WRONG_CHECKSUM if os.path.lexists(top / name) else Kind.MISSING
            )
            yield finding.file, finding.text if finding.kind is Kind.MISSING else f"{finding.text} in {MANIFEST}"
