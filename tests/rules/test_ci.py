# SPDX-License-Identifier: GPL-3.0-or-later
"""CI is not green without its machines, where it could have installed them."""

from __future__ import annotations

import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from scripts import test as checks

ROOT = Path(__file__).resolve().parents[2]
HOSTS = "tests/doubles/hosts"


def write_program(path: Path, text: str) -> None:
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """Return a clone with the real .ci/run and box, on a computer where root has apt-get and lacks ip and nft."""
    for folder in (".ci", HOSTS, "bin", "scripts/install"):
        (tmp_path / folder).mkdir(parents=True)
    for name in (".ci/run", f"{HOSTS}/box"):
        shutil.copy(ROOT / name, tmp_path / name)
    for name in ("dirname", "readlink"):
        (tmp_path / "bin" / name).symlink_to(str(shutil.which(name)))
    # The clock has advanced by 47 minutes and 40 seconds when it is read again.
    write_program(tmp_path / "bin/date", "[ -e began ] && echo 3860 || { : >began; echo 1000; }")
    write_program(tmp_path / "bin/id", "echo 0")
    write_program(tmp_path / "bin/apt-get", "exit 0")
    write_program(tmp_path / "bin/make", 'echo "make $* required=$LAB_HOSTS_REQUIRED"')
    write_program(tmp_path / HOSTS / "install", "echo installed")
    write_program(tmp_path / "scripts/venv", "exit 0")
    write_program(tmp_path / "scripts/install/promtool", "exit 0")
    write_program(tmp_path / "scripts/seaweedfs", "exit 0")
    return tmp_path


def run(clone: Path, *command: str) -> subprocess.CompletedProcess[str]:
    environment = {"PATH": str(clone / "bin")}
    return subprocess.run(command, cwd=clone, env=environment, capture_output=True, text=True, check=False)


def test_root_on_debian_installs_and_then_requires_the_machines(clone: Path) -> None:
    write_program(clone / HOSTS / "box", "exit 0")
    done = run(clone, ".ci/run")
    made = ["make test test-all required=1", "make test-some ARGS=--minute 48 required=1"]
    assert (done.returncode, done.stdout.splitlines()) == (0, ["installed", *made])


@pytest.mark.parametrize("target", ["test", "test-some"])
def test_a_failed_check_or_slow_test_fails(clone: Path, target: str) -> None:
    write_program(clone / "bin/id", "echo 1000")
    write_program(clone / "bin/make", f'[ "$1" != {target} ]')
    assert run(clone, ".ci/run").returncode == 1


def test_root_on_debian_fails_at_once_without_machines(clone: Path) -> None:
    done = run(clone, ".ci/run")
    assert (done.returncode, done.stdout) == (1, "installed\n")
    assert "no machines here: ip is missing" in done.stderr


@pytest.mark.parametrize(
    "program", [f"{HOSTS}/install", "scripts/venv", "scripts/install/promtool", "scripts/seaweedfs"]
)
def test_a_failed_installation_fails(clone: Path, program: str) -> None:
    write_program(clone / program, "exit 100")
    assert run(clone, ".ci/run").returncode == 100


def test_another_user_installs_nothing_and_may_skip(clone: Path) -> None:
    write_program(clone / "bin/id", "echo 1000")
    assert run(clone, ".ci/run").stdout.startswith("make test test-all required=\n")
    assert run(clone, f"{HOSTS}/box", "true").returncode == 77


@pytest.mark.parametrize("check", checks.CHECKS)
def test_each_check_can_be_run_by_its_name(check: str, monkeypatch) -> None:
    ran = []
    monkeypatch.setattr(checks, "run", lambda name, _summary, **_how: ran.append(name))
    monkeypatch.setattr("sys.argv", ["test.py", check])
    assert (checks.main(), ran) == (0, [check])


def test_make_test_and_test_all_run_each_check_once() -> None:
    staged = [name for stage in (*checks.QUICK, *checks.REST) for name in stage]
    assert sorted([*staged, checks.FILLER]) == sorted(checks.CHECKS)


@pytest.mark.parametrize("failing", ["", checks.FILLER, "machines", "plays"])
def test_test_all_fails_if_one_check_does_also_beside_the_stages(failing: str, monkeypatch, capsys) -> None:
    ran = []
    monkeypatch.setattr(checks, "run", lambda name, _summary, **_how: ran.append(name) or name == failing)
    monkeypatch.setattr("sys.argv", ["test.py", "--rest"])
    assert checks.main() == bool(failing)
    assert ("all checks passed" in capsys.readouterr().out) == (not failing)
    assert checks.FILLER in ran
    assert ("plays" in ran) == (failing != "machines")


@pytest.mark.parametrize("check", sorted(set(checks.CHECKS) - {"machines", "windows", "systemd-verdicts", "everyday"}))
def test_only_the_installation_of_a_check_has_the_network(check: str, monkeypatch) -> None:
    commands = []
    monkeypatch.setattr(checks, "execute", lambda command, _show: commands.append(command) or (0, ""))
    checks.run(check, [])
    installations = [shlex.join(command) for command in commands if command[0] != checks.APART]
    assert installations == ([checks.PREPARATIONS[check]] if check in checks.PREPARATIONS else [])
    assert commands[-1][0] == checks.APART


def test_what_one_check_leaves_out_another_runs() -> None:
    left_out, named = set(), set()
    for words in map(shlex.split, checks.CHECKS.values()):
        for before, word in zip(words, words[1:]):
            (left_out if before in ("--ignore", "--deselect") else named).add(word)
    assert checks.ALERTS in left_out
    assert left_out <= named


def test_the_oldest_core_is_the_one_that_the_collection_requires() -> None:
    assert f'requires_ansible: ">={checks.OLDEST_CORE}.0"' in (ROOT / "meta/runtime.yml").read_text("utf-8")


def test_the_weekly_workflow_runs_every_part_of_the_tests_that_ci_leaves_out() -> None:
    job = yaml.safe_load((ROOT / ".github/workflows/test.yml").read_text("utf-8"))["jobs"]["slow"]
    shards = job["strategy"]["matrix"]["shard"]
    assert shards == list(range(1, len(shards) + 1))
    assert job["steps"][-1]["run"].endswith(f" SHARD=${{{{ matrix.shard }}}}/{len(shards)} make test-slow")
