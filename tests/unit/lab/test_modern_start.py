# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's node ends, or starts, where a real server did: 436 starts of 23.10.6, 24.10.4 and 26.1.0."""

from __future__ import annotations

import json
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
ALL = json.loads((ROOT / "tests/unit/fixtures/config/starts.json").read_text(encoding="utf-8"))
ROWS = [row for row in ALL if "json" not in row]  # the stand-in reads no files but its own
VERSIONS = ("23.10.6", "24.10.4", "26.1.0")
# The measurement was cut off before the server came to its check; the same start without a limit ends.
STOPPED_BEFORE = {("24.10.4", "s_size3_noseed")}
STARTED = 77

# One process for each version, since a program is built for one.
HARNESS = """
import contextlib, io, json, pathlib, sys
from lab.node import version
version.VERSION = sys.argv[1]
from lab.node.modern import program

program._run = lambda effective, *_unused: 0 if effective.value("WhatIf") else int(sys.argv[3])
folder = pathlib.Path(sys.argv[2])
for number, row in enumerate(json.load(sys.stdin)):
    home = folder / str(number)
    home.mkdir()
    given = [] if row["file"] is None else [f"--config={home}/node.yaml"]
    (home / "node.yaml").write_text(row["file"] or "", encoding="utf-8")
    what_if = [] if row.get("start") else ["--what-if"]
    out, err = io.StringIO(), io.StringIO()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
        code = program.run([*given, *row.get("arguments", []), *what_if], row.get("environment", {}), home)
    print(json.dumps([code, out.getvalue(), err.getvalue()]))
"""


def outcome(version: str, rows: list[dict[str, t.Any]], folder: Path) -> list[tuple[int, str, str]]:
    """Exit code, stdout and stderr of each start."""
    done = subprocess.run(
        [sys.executable, "-c", HARNESS, version, str(folder), str(STARTED)],
        input=json.dumps(rows),
        capture_output=True,
        text=True,
        check=True,
        cwd=ROOT,
        env={"PYTHONPATH": f"{ROOT}:{ROOT / 'collections'}"},
    )
    return [tuple(json.loads(line)) for line in done.stdout.splitlines()]


@pytest.mark.parametrize("version", VERSIONS)
def test_starts_and_ends_as_measured(version: str, tmp_path: Path) -> None:
    rows = [row for row in ROWS if row["version"] == version and "machine" not in row]
    assert len(rows) > 50
    wrong = []
    for row, (code, out, err) in zip(rows, outcome(version, rows, tmp_path)):
        ends = bool(row["exit"]) or (version, row["name"]) in STOPPED_BEFORE
        expected = (row["exit"] or 1) if ends else STARTED if row.get("start") else 0
        said = {"stdout": out, "stderr": err}
        silent = "stderr" if row.get("stream", "stdout") == "stdout" else "stdout"
        names = [name for name in row.get("options", []) if ":" not in name]
        is_told = not ends or (said[row.get("stream", "stdout")] and not said[silent])
        if code != expected or not is_told or not all(flat(name) in flat(out + err) for name in names):
            wrong.append((row["name"], expected, code, out[-300:], err[-300:]))
    assert not wrong


@pytest.mark.parametrize(
    ("version", "flags", "left"),
    [("25.1.4", [], 61), ("26.1.0", [], 31), ("26.1.0", ["--disable-log-file", "--config=/dev/null"], 61)],
)
def test_asking_for_the_version_can_delete_old_logs(version: str, flags: list[str], left: int, tmp_path: Path) -> None:
    folder = tmp_path / "127.0.0.1-2113-cluster-node"
    folder.mkdir()
    for year in range(1950, 2011):
        (folder / f"log{year}0101.json").touch()
    row = {"file": None, "start": True, "arguments": [f"--log={tmp_path}", "--version", *flags]}
    ((code, out, _err),) = outcome(version, [row], tmp_path)
    assert (code, len(list(folder.iterdir()))) == (0, left)
    assert f"version {version}" in out


def flat(text: str) -> str:
    return text.lower().replace(" ", "").replace("-", "").replace("_", "")
