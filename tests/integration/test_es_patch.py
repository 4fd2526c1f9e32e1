# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates with the real apt and dnf, which install below a directory of the test."""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import patches, reboots, repositories
from tests.doubles.repositories import Apt, Dnf

# dnf is not among the packages that the other checks need.
KINDS = [Apt, pytest.param(Dnf, marks=pytest.mark.slow)]
LONG = "a-library-with-a-name-that-is-much-longer-than-its-column-in-the-list"


def run(command: t.Sequence[str]) -> tuple[int, str, str]:
    done = subprocess.run(command, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
    return done.returncode, done.stdout, done.stderr


class Machine:
    """A system with some packages in version 1, each of which has a file with its version."""

    def __init__(self, repository: Apt | Dnf, root: Path, names: t.Sequence[str]) -> None:
        self.repository, self.root = repository, root
        for name in names:
            self.release(name, 1)
        if isinstance(repository, Apt):
            assert run(["apt-get", "update"])[0] == 0
        status, output, errors = run([repository.program, "-y", "install", *names])
        assert status == 0, output + errors

    def release(self, name: str, version: int, **relations: str) -> None:
        self.repository.add(name, f"{version}-1", {f"opt/{name}": str(version).encode()}, **relations)

    def installed(self) -> dict[str, int]:
        return {path.name: int(path.read_text()) for path in (self.root / "opt").iterdir()}


Make = t.Callable[..., Machine]


@pytest.fixture
def make(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Make:
    def make(kind: type[Apt | Dnf], *names: str) -> Machine:
        if not kind.is_possible() or os.geteuid():
            pytest.skip(f"needs root, {kind.program}, and the programs that make a repository")
        repository = kind(tmp_path)
        repository.install_below(tmp_path / "root")
        path = f"{os.environ['PATH']}:/usr/sbin:/sbin"
        for name, value in {"PATH": path, "LC_ALL": "C.UTF-8", **repository.environment}.items():
            monkeypatch.setenv(name, value)
        return Machine(repository, tmp_path / "root", names)

    return make


@pytest.mark.parametrize("kind", KINDS)
def test_all_updates_are_found_and_installed_but_that_of_the_database(make: Make, kind: type[Apt | Dnf]) -> None:
    Path("/proc/1").stat()  # dnf takes its time for that of the boot, and a new /proc sets it at the first access
    names = ("glibc", "openssl", LONG)
    machine = make(kind, *names, "kurrentdb", "old")
    assert patches.find_updates(run) == patches.Updates([])
    for name in (*names, "kurrentdb"):
        machine.release(name, 2, **({"replaces": "old"} if kind is Dnf and name == "openssl" else {}))
    patches.hold(["kurrentdb"] if kind is Apt else [], run)
    found = patches.find_updates(run)
    assert (sorted(update.split()[0] for update in found.pending), found.kept_back) == (sorted(names), [])
    patches.install(run)
    assert {name: machine.installed()[name] for name in (*names, "kurrentdb")} == {
        **dict.fromkeys(names, 2),
        "kurrentdb": 1,
    }
    assert patches.find_updates(run).pending == []
    if kind is Dnf:
        assert reboots.find_reboot_reasons(run) in (["needs-restarting names glibc"], ["updated since the boot: glibc"])


@pytest.mark.parametrize("kind", KINDS)
def test_a_source_that_does_not_answer_is_not_one_without_updates(make: Make, kind: type[Apt | Dnf]) -> None:
    machine = make(kind, "glibc")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))  # and never listens
        port = closed.getsockname()[1]
        machine.repository.add_source(f"http://127.0.0.1:{port}/")
        with pytest.raises(DistributionError, match="second" if kind is Dnf else f"127.0.0.1:{port}"):
            patches.find_updates(run)


def test_an_update_that_apt_keeps_back_is_named(make: Make) -> None:
    make(Apt, "glibc").release("glibc", 2, needs="absent")
    assert patches.find_updates(run) == patches.Updates([], ["glibc"])


@pytest.mark.slow
def test_an_update_that_dnf_passes_over_is_not_called_installed(make: Make) -> None:
    machine = make(Dnf, "glibc")
    machine.release("glibc", 2, needs="absent")
    assert patches.find_updates(run).pending == ["glibc 2-1"]
    with pytest.raises(DistributionError, match="glibc"):
        patches.install(run)
    assert machine.installed() == {"glibc": 1}


@contextlib.contextmanager
def locked(path: Path) -> t.Iterator[subprocess.Popen[bytes]]:
    """Another process has the lock, until its input is closed."""
    code = (
        "import fcntl, sys; file = open(sys.argv[1], 'w'); fcntl.lockf(file, fcntl.LOCK_EX); "
        "print(flush=True); sys.stdin.read()"
    )
    with subprocess.Popen([sys.executable, "-c", code, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout
        holder.stdout.readline()
        yield holder


def test_a_lock_that_stays_is_found_before_anything_is_installed(make: Make, monkeypatch: pytest.MonkeyPatch) -> None:
    machine = make(Apt, "glibc")
    monkeypatch.setattr(repositories, "LOCK_S", 0.2)
    with locked(machine.root / "var/lib/dpkg/lock-frontend"), pytest.raises(DistributionError, match="is held by"):
        patches.find_updates(run)


@pytest.mark.parametrize("step", [patches.install, lambda ask: patches.hold(["glibc"], ask)], ids=["install", "hold"])
def test_dpkg_waits_for_another_update(make: Make, step: t.Callable[..., None]) -> None:
    machine = make(Apt, "glibc")
    codes = []
    with locked(machine.root / "var/lib/dpkg/lock-frontend") as holder:

        def run_and_release(command: t.Sequence[str]) -> tuple[int, str, str]:
            done = run(command)
            codes.append(done[0])
            if holder.poll() is None:
                holder.communicate()
            return done

        step(run_and_release)
    assert codes[0] != 0
    assert codes[-1] == 0
