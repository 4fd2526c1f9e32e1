# SPDX-License-Identifier: GPL-3.0-or-later
"""What a newcomer types first, in a copy of the sources that has no .git."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from scripts.clean_tree import list_files
from tests.support.ansible_runs import BIN, ROOT

LAB_FILES = ("Makefile", ".gitignore", "lab/tour", "scripts/stop")


def copy(names: t.Iterable[str], directory: Path) -> None:
    for name in names:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, directory / name, follow_symlinks=False)


def run(command: str, directory: Path, *, exit_code: int = 0) -> str:
    environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "NO_COLOR": "1"}
    environment["ANSIBLE_HOME"] = str(directory / ".ansible")
    shell = ["/bin/bash", "-c", f"exec 2>&1 </dev/null; {command}"]
    done = subprocess.run(shell, cwd=directory, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == exit_code, done.stdout
    return done.stdout


@pytest.fixture
def sources(tmp_path: Path) -> t.Iterator[Path]:
    """The sources with the environment of this test run, so that nothing is installed."""
    copy(list_files(), tmp_path)
    (tmp_path / "scripts/venv").write_text("#!/bin/sh\n")
    (tmp_path / ".venv").symlink_to(BIN.parent)
    yield tmp_path
    run("make stop", tmp_path)


def test_the_tour_prints_each_command_before_it_runs_and_stops_at_a_failure(tmp_path: Path) -> None:
    copy(LAB_FILES, tmp_path)
    text = "    echo before\n## The tour\n### One\n    word=first\n    echo $word\n    false && true\n    echo after\n"
    (tmp_path / "lab/README.md").write_text(text)
    printed = run("lab/tour", tmp_path, exit_code=1)
    assert printed.startswith("== One\n$ word=first\n$ echo $word\nfirst\n$ false && true\nThe tour has stopped")
    assert "after" not in printed


def test_clean_removes_all_that_git_would_ignore(tmp_path: Path) -> None:
    copy(LAB_FILES, tmp_path)
    (tmp_path / "scripts/stop").write_text("#!/bin/sh\n")
    for pattern in re.findall(r"^[^#\n].*", (ROOT / ".gitignore").read_text(), re.MULTILINE):
        made = tmp_path / pattern.strip("/*") / ("file" if pattern.endswith("/") else "")
        made.parent.mkdir(parents=True, exist_ok=True)
        made.touch()
    run("make clean", tmp_path)
    assert {str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*") if path.is_file()} == set(LAB_FILES)


@pytest.mark.slow  # tests/plays has each of its playbooks
def test_the_tour_keeps_every_order_and_its_client_would_notice_a_loss(sources: Path) -> None:
    printed = run("make tour", sources)
    assert len(re.findall(r"\(26\.0\.4\): (\d{3,}) of \1 acknowledged orders, 0 wrong", printed)) == 9
    assert re.findall(r"^/.*/(\w+)\.html$", printed, re.MULTILINE) == ["upgrade", "undo", "rebuild"]
    run("lab/client count --expect-wrong 1", sources, exit_code=1)
    run("sed -i 1s/./x/ .lab/tour/acknowledged.txt && lab/client count", sources, exit_code=1)


@pytest.mark.slow  # tests/plays deploys and upgrades the same cluster
def test_the_four_uses_at_the_top_of_the_readme_work_as_printed(sources: Path) -> None:
    block = re.findall(r"```sh\n(.*?)```", (ROOT / "README.md").read_text("utf-8"), re.DOTALL)[0]
    install, site, condition, build, upgrade, molecule = filter(None, block.splitlines())

    def enter(command: str) -> str:
        return run(f"{install}\n{command}", sources)

    assert "has quorum, 3 of 3 nodes in sync" in enter(site)
    assert set(re.findall(r"changed=(\d+)", enter(site))) == {"0"}

    followers = []
    for number in (1, 2, 3):
        info = json.loads(run(f"curl -sS --noproxy '*' http://127.0.0.1{number}:2113/info", sources))
        if info["state"] == "slave":
            followers.append(f"node{number}")
    assert len(followers) == 2
    assert sorted(re.findall(r"(node\d) is a follower", enter(condition))) == followers

    enter(build)
    enter(upgrade)
    assert run("curl -sS --noproxy '*' 'http://127.0.0.1[1-3]:2113/info'", sources).count('"3.9.4.0"') == 3

    assert "Read the event from each node" in enter(molecule)
    assert not (sources / ".lab/molecule").exists()


@pytest.mark.slow  # test_family.py deploys such a cluster too
def test_a_printed_command_works_without_the_variable_and_a_backup_stays_in_the_lab(sources: Path) -> None:
    printed = run("make lab FAMILY=24.10", sources)
    assert "make tour" in printed
    plan = re.findall(r"`(ansible-playbook eventstore.cluster.upgrade_plan [^`]*)`", printed)[0]
    assert "from 24.10.4" in run(plan, sources)
    run("FAMILY=24.10 scripts/lab playbooks/backup.yml", sources)
    assert list(sources.glob(".lab/24.10/node*/backups/*/*/backup.json"))
