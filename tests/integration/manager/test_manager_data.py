# SPDX-License-Identifier: GPL-3.0-or-later
"""After a boot the manager starts its nodes itself: not one that had data and would begin on an empty directory."""

from __future__ import annotations

import os
import resource
import signal
import subprocess
import typing as t

import pytest

from tests.integration.manager.machines import RUN, curl, eventually

# What a server does first: its directory, and in it its database.
OPENS = 'db="${2%.yaml}-data"; mkdir -p "$db"; echo 12345678 > "$db/writer.chk"; sleep 300 & wait'


@pytest.fixture
def node(machine):
    """A node that has run here and has left its data."""
    config = machine.node(behaviour=OPENS, Db=str(machine.path / "database-data"))
    machine.configure(config)
    (machine.path / "database-data").mkdir()
    (machine.path / "database-data/writer.chk").write_bytes(bytes([1] * 8))
    (machine.path / "database.yaml.data").write_text(f"{machine.path}/database-data\n")
    return config


def test_it_waits_for_a_disk_that_comes_late(machine, node):
    """Another node of the same manager is started meanwhile."""
    (machine.path / "database-data").rename(machine.path / "unmounted")
    other = machine.node("other")
    machine.configure(node, other)
    machine.start()
    log = machine.await_log("node database is not started: ")
    assert f"had its data in {machine.path}/database-data, and now there is no database in" in log
    assert "If the disk is not mounted" in log
    eventually(lambda: machine.starts("other"))
    assert machine.starts() == []
    (machine.path / "unmounted").rename(machine.path / "database-data")
    eventually(machine.starts)
    assert machine.logged().count("is not started") == 1


@pytest.mark.usefixtures("node")
def test_a_database_path_that_was_changed_is_not_followed_without_the_data(machine):
    machine.node(behaviour=OPENS, Db=str(machine.path / "new"))
    machine.start()
    log = machine.await_log("node database is not started: ")
    assert f"Db is {machine.path}/new now, which has no database" in log
    assert f"mv {machine.path}/database-data {machine.path}/new" in log
    assert machine.starts() == []


@pytest.mark.usefixtures("node")
def test_the_note_of_the_data_is_all_that_holds_it_back(machine):
    """An operator has named the machine, and es_service has removed the note."""
    (machine.path / "database-data/writer.chk").unlink()
    machine.start()
    machine.await_log("is not started")
    (machine.path / "database.yaml.data").unlink()
    eventually(machine.starts)


@pytest.mark.usefixtures("node")
def test_a_node_that_is_killed_and_loses_its_data_stays_down(machine):
    machine.start()
    (pid,) = eventually(machine.nodes, lambda pids: len(pids) == 1)
    (machine.path / "database-data").rename(machine.path / "gone")
    os.kill(pid, signal.SIGKILL)
    machine.await_log("is not started")
    assert len(machine.starts()) == 1
    assert machine.stop() == 0  # at once, though a node is waited for


def test_a_first_start_is_no_loss(machine):
    machine.configure(machine.node(behaviour=OPENS, Db=str(machine.path / "database-data")))
    machine.start()
    eventually(machine.starts)
    assert "is not started" not in machine.logged()


@pytest.fixture
def small_disk(machine) -> t.Iterator[t.Callable[[str], None]]:
    """A file system for the node's data; ``small_disk("size=300m")`` mounts it otherwise."""
    disk = machine.path / "disk"
    disk.mkdir()
    if subprocess.run(["/bin/mount", "-t", "tmpfs", "-o", "size=1m", "disk", disk], check=False).returncode:
        pytest.skip("mounting a file system needs root")

    def remount(options: str) -> None:
        subprocess.run(["/bin/mount", "-o", f"remount,{options}", disk], check=True)

    yield remount
    subprocess.run(["/bin/umount", "-l", disk], check=True)


def held(machine) -> str:
    lines = curl(f"{machine.external}/metrics")[2].splitlines()
    return next(line[-1] for line in lines if line.startswith("eventstore_machine_node_held{"))


@pytest.mark.parametrize("end", ["exit 1", "sleep 300 & wait"])
def test_a_node_whose_disk_was_full_waits_for_space(machine, small_disk, end):
    """It exits as 4.1.4, or lives on half dead as 3.4.0 (measured)."""
    full = 'echo "Unexpected error in StorageWriterService: Disk full. Path chunk-000000.000000"'
    behaviour = f'{full}; echo "Exiting with exit code: 1."; {end}'
    machine.configure(machine.node(behaviour=behaviour, Db=str(machine.path / "disk")))
    machine.start()
    log = machine.await_log("node database is not started: its disk was full")
    assert "has 256 MiB of free space" in log
    assert (len(machine.starts()), held(machine)) == (1, "1")
    machine.behave(RUN)
    small_disk("size=300m")
    eventually(machine.nodes)
    assert (len(machine.starts()), held(machine)) == (2, "0")
    assert "node database can be started: nothing is in its way any more" in machine.logged()


@pytest.mark.usefixtures("small_disk")
def test_a_full_disk_with_the_index_alone_counts_too(machine):
    behaviour = 'echo "No space left on device"; exit 1'
    machine.configure(machine.node(behaviour=behaviour, Db=str(machine.path / "db"), Index=str(machine.path / "disk")))
    machine.start()
    machine.await_log(f"once {machine.path / 'disk'} has 256 MiB of free space")
    assert len(machine.starts()) == 1


def test_a_node_that_could_open_too_few_files_waits_for_more(machine):
    machine.configure(machine.node(behaviour='echo "Unhandled exception: Too many open files"; exit 255'))
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft - 1, hard))
    machine.launch()
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    machine.await_log(f"{soft - 1} open files were too few for its start. Raise LimitNOFILE")
    assert (len(machine.starts()), held(machine)) == (1, "1")
    machine.behave(RUN)
    resource.prlimit(machine.process.pid, resource.RLIMIT_NOFILE, (soft, hard))
    eventually(machine.nodes)
    assert (len(machine.starts()), held(machine)) == (2, "0")


def test_a_node_is_not_started_on_a_read_only_disk(machine, small_disk):
    machine.configure(machine.node(Db=str(machine.path / "disk")))
    small_disk("ro")
    machine.start()
    machine.await_log("disk cannot be written: its disk is mounted read-only")
    assert machine.starts() == []
    small_disk("rw")
    eventually(machine.nodes)


@pytest.mark.parametrize(
    ("own", "other", "is_kept_down"),
    [
        ("original", "b@20261201T000000Z", True),
        ("z@20261101T000000Z", "b@20261201T000000Z", True),
        ("b@20261201T000000Z", "original", False),
        ("unknown", "b@20261201T000000Z", False),
    ],
)
def test_a_node_from_before_a_restore_stays_down_while_a_restored_one_runs(new_machine, own, other, is_kept_down):
    lost, restored = new_machine(), new_machine()
    for each, history, peer in ((restored, other, lost), (lost, own, restored)):
        data = each.path / "database-data"
        data.mkdir()
        (data / "log-history").write_text(f"{'a' * 32} {history} 4.1.4\n")
        each.configure(each.node(Db=str(data)), GossipSeed=[f"{peer.ip}:30777"])
    restored.start()
    eventually(restored.starts)
    lost.start()
    if is_kept_down:
        lost.await_log(f"is not started: its data are from before the restore {other}")
        assert lost.starts() == []
        restored.stop()
    eventually(lost.starts)
    assert ("is not started" in lost.logged()) is is_kept_down
