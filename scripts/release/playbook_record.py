# SPDX-License-Identifier: GPL-3.0-or-later
"""Which playbooks each job of ``make test-slow`` ran when it last passed."""

from __future__ import annotations

import difflib
import hashlib
import json
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RECORD = ROOT / "tests/playbooks.json"


class Entry(t.TypedDict):
    """The playbooks that a job ran, and the digest that its source had then."""

    digest: str
    playbooks: list[str]


class Selection(t.NamedTuple):
    """The jobs that are known to run a playbook, and those that may run it, because they have no current entry."""

    known: set[str]
    unknown: set[str]


def list_playbooks() -> list[str]:
    return sorted(path.stem for path in ROOT.glob("playbooks/*.yml"))


def check_name(playbook: str) -> None:
    if playbook not in list_playbooks():
        similar = difflib.get_close_matches(playbook, list_playbooks(), n=1) or ["restore"]
        raise SystemExit(f"Expected the name of a playbook in PLAYBOOK, such as {similar[0]}, got {playbook!r}")


def compute_digest(job: str) -> str:
    """Return a digest of a job's test file or scenario. It does not cover the helpers that these use."""
    source = ROOT / job.partition("::")[0]
    files = [source] if source.is_file() else sorted(source.rglob("*.yml"))
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()[:12]


def read_entries(path: Path) -> dict[str, Entry]:
    """Return the entries of a record whose jobs have not changed since."""
    entries: dict[str, Entry] = json.loads(path.read_text()) if path.exists() else {}
    return {job: entry for job, entry in entries.items() if entry["digest"] == compute_digest(job)}


def write_entries(path: Path, entries: t.Mapping[str, Entry]) -> None:
    """Write a record with one line for each job."""
    lines = [f"\n {json.dumps(job)}: {json.dumps(entries[job])}" for job in sorted(entries)]
    temporary = path.with_suffix(".new")
    temporary.write_text("{" + ",".join(lines) + "\n}\n")
    temporary.replace(path)


def select_jobs(playbook: str, jobs: set[str], entries: t.Mapping[str, Entry]) -> Selection:
    known = {job for job in jobs & entries.keys() if playbook in entries[job]["playbooks"]}
    return Selection(known, jobs - entries.keys())
