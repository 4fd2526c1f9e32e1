# SPDX-License-Identifier: GPL-3.0-or-later
"""Whole restores on three hosts: their undo, what they leave behind, and the notes between their steps."""

from __future__ import annotations

import dataclasses
import errno
import os
import re
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    disk,
    gate,
    history_marker,
    move_aside,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.linked_index import warn_of_linked_index
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import (
    restorable,
    sources,
    spans,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import file_reasons
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.file_reuse import Delta, Match
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.pieces import Piece, sample
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import (
    node_restore,
    outcome,
    planner,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.run import RestoreRun
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.restore_transfers import RestoreTransfers
from tests.doubles import logs
from tests.doubles.cuts import make_query
from tests.doubles.logs import NOON, SECOND
from tests.doubles.restores import HOSTS, Cluster, Failed
from tests.unit.module_utils.recovery.restore.staging import test_in_place
from tests.unit.module_utils.recovery.restore.staging.test_in_place import Host, read_index
from tests.unit.module_utils.recovery.restore.steps.test_coordinator import Notebook
from tests.unit.module_utils.recovery.restore.steps.test_cut_task import BEFORE_DELETIONS, at, real
from tests.unit.module_utils.recovery.restore.steps.test_planner import work

host = test_in_place.host
FIRST = "chunk-000000.000000"


class History:
    """The log of the cluster. Its first epoch is of second 0, and event-1 to event-6 are of the seconds 1 to 6."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.writer = cluster, logs.Writer(cluster.folder / "log", chunk_size=4096)
        self.writer.elect()
        self.write(1, 2)
        self.at_three = self.writer.fork(cluster.folder / "fork")
        self.write(3, 4, 5, 6)
        for host, db in cluster.db.items():
            history_marker.record(cluster.locate_config(host), str(db), history_marker.make_mark("original", "26.1.0"))

    def write(self, *names: object, to: t.Iterable[str] = HOSTS, data: bytes = b"." * 900) -> None:
        for name in names:
            self.writer.write(f"event-{name}".encode(), data=data)
        for host in to:
            for path in self.writer.close().iterdir():
                (self.cluster.db[host] / path.name).unlink(missing_ok=True)  # it may be linked
                shutil.copy(path, self.cluster.db[host])

    def start_at_three(self, second: int) -> None:
        """Go on as the nodes do after a restore to second 3."""
        self.writer = self.at_three
        self.writer.time = NOON + second * SECOND
        self.writer.elect()

    def back_up(self, place: str) -> str:
        backups, db = self.cluster.open_store(place), self.cluster.db["es1"]
        backup = backup_manifest.Backup("orders", "es1/database", "26.1.0", "20261218T120006Z", history="original")
        backups.create()
        node_copy.fill(backups, backup, str(db), str(db / "index"), None, lambda: None)
        return backup.name

    def expect(self, *names: object) -> None:
        assert [self.cluster.read_streams(host) for host in HOSTS] == [[f"event-{name}" for name in names]] * 3


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    return Cluster(tmp_path, monkeypatch)


@pytest.fixture
def history(cluster: Cluster) -> History:
    return History(cluster)


def set_clock(monkeypatch: pytest.MonkeyPatch, second: int) -> None:
    monkeypatch.setattr(move_aside, "now", lambda: f"20261218T12{second // 60:02}{second % 60:02}Z")


def limit_space(monkeypatch: pytest.MonkeyPatch, measure: t.Callable[[Path], int]) -> None:
    monkeypatch.setattr(type(disk.LOCAL), "measure_space", lambda _disk, path: disk.Space("1", measure(path)))


def fill_disks(cluster: Cluster, monkeypatch: pytest.MonkeyPatch, *hosts: str) -> None:
    """Leave these hosts room for new files only when their old ones are deleted."""

    def measure(path: Path) -> int:
        is_full = any(path.is_relative_to(cluster.db[host]) and (cluster.db[host] / FIRST).exists() for host in hosts)
        return node_copy.RESERVE_BYTES + (1000 if is_full else 2**30)

    limit_space(monkeypatch, measure)


@pytest.mark.parametrize("longest", HOSTS)
@pytest.mark.parametrize("by_backup", [False, True])
def test_the_undo_has_what_any_node_got_until_the_stop(
    cluster: Cluster, history: History, longest: str, by_backup: bool
) -> None:
    cluster.plan(**({"backup": history.back_up("es2")} if by_backup else {"until": at(3)}))
    cluster.stage()
    history.write(7)
    history.write(8, to=[longest])
    undo = cluster.complete()
    history.expect(*range(1, 7 if by_backup else 3))
    assert "only it had" not in " ".join(cluster.said)
    cluster.restore(until=undo)
    history.expect(*range(1, 9))


@pytest.mark.parametrize("seconds", [(9000, 9001), (2, 1), (6, 6)], ids=["ahead", "back", "still"])
@pytest.mark.parametrize("start", [0, 70])
def test_an_undo_and_its_own_undo_depend_on_no_clock(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch, seconds: tuple[int, int], start: int
) -> None:
    set_clock(monkeypatch, 60)
    cluster.plan(until=at(3))
    cluster.stage()
    for name, second in zip((7, 8), seconds):
        history.writer.time = NOON + second * SECOND
        history.write(name)
    undo = cluster.complete()
    history.start_at_three(start)
    history.write("new")
    set_clock(monkeypatch, start)
    redo = cluster.restore(until=undo)
    history.expect(*range(1, 9))
    cluster.restore(until=redo)
    history.expect(1, 2, "new")


def test_the_directory_of_a_lagging_node_means_the_longest_log(cluster: Cluster, history: History) -> None:
    history.write(7, to=["es2", "es3"])
    cluster.restore(until=at(3))
    (aside,) = cluster.db["es1"].glob("before-restore-*")
    own = aside.rename(aside.with_name("before-restore-20200101T000000Z"))
    cluster.restore(until=f"{own}/")
    history.expect(*range(1, 8))


def test_a_name_that_two_restores_have_used_is_refused_and_not_printed(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_clock(monkeypatch, 60)
    cluster.restore(until=at(3))
    (aside,) = cluster.db["es3"].glob("before-restore-*")
    aside.rename(aside.with_name("before-restore-20261218T120101Z"))
    history.start_at_three(70)
    history.write("new")
    undo = cluster.restore(until=at(2))
    with pytest.raises(ServiceError, match="are of different histories"):
        cluster.restore(until="before-restore-20261218T120101Z")
    cluster.restore(until=undo)
    history.expect(1, 2, "new")


def test_a_new_node_counts_though_it_names_another_history(cluster: Cluster, history: History) -> None:
    for host in HOSTS[:2]:
        mark = history_marker.make_mark("b@20261201T000000Z", "26.1.0")
        history_marker.record(cluster.locate_config(host), str(cluster.db[host]), mark)
    cluster.plan(until=at(3))
    for host in HOSTS:
        with mock.patch.object(move_aside, "now", return_value=f"20261218T12010{host[-1]}Z"):
            cluster.run("stage", [host])
    history.write(7, to=["es3"])
    cluster.restore(until=cluster.complete())
    history.expect(*range(1, 8))


@pytest.mark.parametrize("replaced", [1, 3])
def test_the_run_that_finishes_an_interrupted_restore_names_its_undo(
    cluster: Cluster, history: History, replaced: int
) -> None:
    cluster.plan(until=at(3))
    cluster.stage()
    history.write(7, to=["es1"])
    cluster.run("replace", HOSTS[:replaced])
    repaired = cluster.db["es1"] / "before-restore-20990101T000000Z"
    repaired.mkdir()
    (repaired / "writer.chk~").touch()
    cluster.restore(until=cluster.restore(until=at(3)))
    history.expect(*range(1, 8))


@pytest.mark.parametrize("replaced", [1, 2])
def test_the_undo_of_an_interrupted_restore_has_the_events_of_the_nodes_that_it_did_not_reach(
    cluster: Cluster, history: History, replaced: int
) -> None:
    cluster.plan(until=at(3))
    cluster.stage()
    history.write(7, to=HOSTS[replaced:])
    cluster.run("replace", HOSTS[:replaced])
    (aside,) = cluster.db["es1"].glob("before-restore-*")
    cluster.restore(until=aside.name)
    history.expect(*range(1, 8))


@pytest.mark.parametrize("unmoved", ["chunk-000001.000000", "epoch.chk", FIRST])
def test_the_undo_of_an_exchange_that_was_killed_has_the_events_of_the_other_nodes(
    cluster: Cluster, history: History, unmoved: str
) -> None:
    for host, db in cluster.db.items():
        history_marker.record(
            cluster.locate_config(host), str(db), history_marker.make_mark("b@20261201T000000Z", "26.1.0")
        )
    cluster.plan(until=at(3))
    cluster.stage()
    history.write(7, to=HOSTS[1:])
    move = gate.move

    def die(source: Path, target: Path) -> Path:
        if source.name == unmoved and (unmoved != FIRST or target.parent == cluster.db["es1"]):
            raise KeyboardInterrupt
        return move(source, target)

    with mock.patch.object(gate, "move", die), pytest.raises(KeyboardInterrupt):
        cluster.run("replace", HOSTS[:1])
    (aside,) = cluster.db["es1"].glob("before-restore-*")
    cluster.restore(until=aside.name)
    history.expect(*range(1, 8))


def test_old_data_of_the_running_history_mean_their_own_end(cluster: Cluster, history: History) -> None:
    """As after a restore with --limit."""
    copy = shutil.copytree(cluster.db["es1"], cluster.folder / "copy")
    aside = copy.rename(cluster.db["es1"] / "before-restore-20261218T120006Z")
    history.write(7)
    cluster.restore(until=aside.name)
    history.expect(*range(1, 7))


def test_an_undo_warns_of_an_old_log_that_it_cannot_read(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_clock(monkeypatch, 60)
    history.write(7, to=["es2"])
    undo = cluster.restore(until=at(3))
    (cluster.db["es2"] / undo / "writer.chk").write_bytes(b"")
    cluster.plan(until=undo)
    assert re.search(f"Warning: a log on es2 cannot be read.*{undo}", " ".join(cluster.said))


def test_the_time_in_the_name_of_the_old_data_is_refused_and_others_get_a_warning(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_clock(monkeypatch, 5)
    undo = cluster.restore(until=at(3))
    assert "goes on after" not in " ".join(cluster.said)
    history.start_at_three(70)
    history.write("new")
    for spelling in (undo.removeprefix("before-restore-"), at(5)):
        with pytest.raises(ConfigError, match=f"accepted writes after it.*restore_until={undo}") as refusal:
            cluster.restore(until=spelling)
    history.expect(1, 2, "new")
    cluster.restore(until=re.findall(r"restore_until=([^`]+)", str(refusal.value))[-1])
    assert f"goes on after that, until {at(6)}" in " ".join(cluster.said)
    assert f"To get all of it, use restore_until={undo}" in " ".join(cluster.said)
    history.expect(1, 2, 3, 4, 5)


@pytest.mark.parametrize("source", ["node", "aside", "backup", "restored"])
def test_the_end_of_a_listed_span_includes_its_last_event(cluster: Cluster, history: History, source: str) -> None:
    history.writer.time += SECOND // 3
    history.write(7)
    if source == "backup":
        history.back_up("es1")
        for path in [path for db in cluster.db.values() for path in db.iterdir()]:
            path.unlink()
    elif source != "node":
        cluster.restore(until=at(3))
        history.start_at_three(70)
        history.write("new")
    for aside in list(cluster.folder.glob("es?/data/before-restore-*")) if source == "restored" else ():
        shutil.rmtree(aside)
    asked = {"path": str(cluster.folder / "es1/backups"), "cluster": "orders", "data": [str(cluster.db["es1"])]}
    cluster.restore(until=spans.format_spans(restorable.find_spans(make_query(asked)))[1].split()[2])
    history.expect(*range(1, 3 if source == "restored" else 8))


def test_the_deletions_that_come_back_are_listed_whichever_host_has_them(cluster: Cluster, history: History) -> None:
    history.writer.write(b"$$gone", data=b'{"$tb": 5}')
    history.write(7, to=["es1"])
    cluster.plan(until=cluster.restore(until=at(3)))
    assert "Deletions applied again: 1" in cluster.said


def test_an_unknown_directory_is_refused_with_the_known_ones(cluster: Cluster, history: History) -> None:
    undo = cluster.restore(until=at(3))
    with pytest.raises(ServiceError, match=f"no host has a readable log in before-restore-2020.*{undo}"):
        cluster.restore(until="before-restore-20200101T000000Z")
    history.expect(1, 2)


@pytest.mark.parametrize("full", [HOSTS, HOSTS[:1]])
def test_deleted_data_leave_no_directory_and_no_false_promise(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch, full: t.Sequence[str]
) -> None:
    backup = history.back_up("es2")
    cluster.restore(until=at(3))
    earlier = set(cluster.folder.rglob("before-restore-*"))
    history.start_at_three(70)
    history.write(*"abcdefghijklmnop")
    for db in cluster.db.values():
        (db / "proposal.chk").write_bytes(bytes(8))
        (db / "index/scavenging").mkdir(parents=True)
        (db / "index/scavenging/scavenging.db").touch()
    fill_disks(cluster, monkeypatch, *full)
    undo = cluster.restore(backup=backup, discard="orders")
    history.expect(*range(1, 7))
    new = set(cluster.folder.rglob("before-restore-*")) - earlier
    assert {path.relative_to(cluster.folder).parts[0] for path in new} == set(HOSTS) - set(full)
    assert all(path.exists() for path in earlier)
    if full == HOSTS:
        assert cluster.said[-1].startswith("This restore cannot be undone: no host has the log")
    else:
        assert cluster.said[-2].startswith("The old log of es1 is deleted")
        limit_space(monkeypatch, lambda _path: 2**40)
        cluster.restore(until=undo)
        history.expect(1, 2, *"abcdefghijklmnop")


def test_old_data_that_an_operator_has_collected_in_a_directory_are_not_removed(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    backup = history.back_up("es2")
    cluster.restore(until=at(3))
    (earlier,) = cluster.db["es1"].glob("before-restore-*")
    (cluster.db["es1"] / "before-restore-keep").mkdir()
    kept = earlier.rename(cluster.db["es1"] / "before-restore-keep" / earlier.name)
    history.start_at_three(70)
    history.write(*"abcdefghijklmnop")
    fill_disks(cluster, monkeypatch, "es1")
    cluster.restore(backup=backup, discard="orders")
    assert (kept / FIRST).exists()
    assert list(cluster.db["es1"].glob("before-restore-*")) == [kept.parent]


def test_an_encrypted_log_is_restored_and_has_no_undo(cluster: Cluster, history: History) -> None:
    backup = history.back_up("es2")
    for chunk in cluster.folder.glob("es?/data/chunk-*"):
        content = chunk.read_bytes()
        chunk.write_bytes(content[:34] + b"\4\1" + content[36:])
    assert cluster.restore(backup=backup) == ""
    assert re.match("This restore cannot be undone: the old log cannot be read: .*is encrypted", cluster.said[-1])
    assert len(list(cluster.folder.glob(f"es?/data/before-restore-*/{FIRST}"))) == 3


@pytest.mark.usefixtures("history")
def test_on_windows_no_undo_is_promised(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster.plan(until=at(3))
    cluster.stage()
    cluster.run("replace")
    monkeypatch.setattr(RestoreRun, "is_windows", True)
    cluster.run("review")
    assert cluster.advise()["to_do"][-1].startswith("This restore cannot be undone: on Windows")
    assert not any(cluster.run("tidy"))


def test_old_data_that_are_the_only_source_are_not_deleted_to_make_room(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    fill_disks(cluster, monkeypatch, *HOSTS)
    with pytest.raises(TaskFailure, match="With the backup_name of a backup from after the point"):
        cluster.restore(until=at(3), discard="orders")
    history.expect(*range(1, 7))


def test_a_chunk_that_differs_only_at_its_end_is_not_kept(cluster: Cluster, history: History) -> None:
    """Both logs complete the first chunk, with the same size, and with the same bytes where it is sampled."""
    twin = logs.Writer(cluster.folder / "twin", chunk_size=4096)
    twin.elect()
    twin.write(b"event-1", data=b"." * 3200)
    history.writer, other = twin, twin.fork(cluster.folder / "other")
    for path in [path for db in cluster.db.values() for path in db.glob("chunk-*")]:
        path.unlink()
    history.write("x", data=b"{}")
    history.write("y", "z")
    undo = cluster.restore(until=str(other.position))
    history.writer = other
    other.elect()
    history.write("a", data=b"{}")
    history.write("b", "c")
    cluster.restore(until=undo)
    history.expect(1, "x", "y", "z")


def test_one_host_keeps_a_backup_that_only_the_controller_had(cluster: Cluster, history: History) -> None:
    name = history.back_up("controller")
    cluster.restore(backup=name)
    (kept,) = cluster.folder.glob(f"es?/backups/orders/{name}")
    original = cluster.open_store("controller").path / name
    assert (kept / "db" / FIRST).read_bytes() == (original / "db" / FIRST).read_bytes()
    assert not (kept / "db" / FIRST).samefile(cluster.db["es1"] / FIRST)
    node_copy.require_sound(backup_manifest.load(kept))


@pytest.mark.parametrize("obstacle", ["would take much of", "not a directory"])
def test_a_backup_that_cannot_be_kept_fails_no_restore(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch, obstacle: str
) -> None:
    name = history.back_up("controller")
    history.write(7)
    size = backup_manifest.load(cluster.open_store("controller").path / name).size
    if obstacle == "not a directory":
        (cluster.folder / "es1/backups").touch()
    else:
        limit_space(monkeypatch, lambda path: 2**40 if "data" in path.parts else node_copy.RESERVE_BYTES + size + 99)
    cluster.restore(backup=name)
    history.expect(*range(1, 7))
    assert re.search(f"no host keeps a copy.*{obstacle}", cluster.said[-1], re.IGNORECASE)
    assert not list(cluster.folder.glob("es?/backups/orders/*"))


def test_a_linked_index_is_restored_once_index_names_its_target(tmp_path: Path, host: Host) -> None:
    host.give(real("26.1.0", "after"))
    host.index = str((host.db / "index").rename(tmp_path / "fast"))
    (host.db / "index").symlink_to(host.index)
    host.db.chmod(0o770)
    reach = read_index(host.db)[0]
    host.restore(BEFORE_DELETIONS["26.1.0"])
    assert (host.db / "index").is_symlink()
    assert 0 < read_index(host.db)[0] <= reach


def test_an_index_behind_a_link_is_refused_before_the_preview(cluster: Cluster, history: History) -> None:
    db, elsewhere = cluster.db["es2"], cluster.folder / "fast"
    elsewhere.mkdir()
    (db / "index").symlink_to(elsewhere)
    db.chmod(0o700)
    assert warn_of_linked_index(str(db / "index")) == []
    db.chmod(0o770)
    with pytest.raises(Failed, match=f"Set Index to {elsewhere} "):
        cluster.restore(until=at(3))
    assert cluster.said == []
    history.expect(*range(1, 7))


def corrupt_everywhere(cluster: Cluster) -> None:
    for chunk in [*cluster.folder.glob(f"es2/backups/*/*/db/{FIRST}"), cluster.db["es2"] / FIRST]:
        chunk.chmod(0o600)
        chunk.write_bytes(chunk.read_bytes().replace(b"....", b"!...", 1))


@pytest.mark.parametrize("fault", ["none", "full", "removed", "emptied"])
def test_a_refusal_ends_the_run_even_if_its_note_is_lost(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch, fault: str
) -> None:
    name, write = history.back_up("es2"), atomic.write
    corrupt_everywhere(cluster)
    cluster.plan(backup=name)

    def lose_refusal(path: str, content: bytes, **how: t.Any) -> None:
        if fault == "none" or "report%20es2" not in str(path) or b"no intact copy" not in content:
            write(path, content, **how)
        elif fault == "full":
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        elif fault == "removed":
            os.unlink(path)
        else:
            write(path, b"", **how)

    monkeypatch.setattr(atomic, "write", lose_refusal)
    with pytest.raises((Failed, ServiceError), match="no intact copy" if fault == "none" else "the state of this run"):
        cluster.stage()


@pytest.mark.parametrize(
    ("scavenged", "said", "unsaid"),
    [
        (HOSTS, f"a scavenge has replaced .*{FIRST} on es1.*restore-scavenged", "disk"),
        (HOSTS[1:], f"a scavenge has replaced .* on es2.*check that disk: [^ ]*{FIRST} on es1", "no intact copy"),
        ((), "no intact copy .*check the disk.*restore-corrupt", "a scavenge"),
    ],
)
@pytest.mark.usefixtures("history")
def test_a_scavenge_during_a_restore_is_told_from_a_lost_chunk(
    cluster: Cluster, scavenged: t.Sequence[str], said: str, unsaid: str
) -> None:
    cluster.plan(until=at(6))
    for host, db in cluster.db.items():
        content = (db / FIRST).read_bytes()
        (db / FIRST).unlink()
        if host in scavenged:  # the header says so in the bytes 14 to 17
            (db / "chunk-000000.000001").write_bytes(content[:14] + b"\1" + content[15:])
    with pytest.raises(Failed, match=said) as failure:
        cluster.stage()
    assert unsaid not in str(failure.value).replace(str(cluster.folder), "")
    assert not list(cluster.folder.glob("es?/data/*restore-*"))


@pytest.mark.parametrize("note", ["plan", "report%20es2"])
@pytest.mark.usefixtures("history")
def test_a_lost_decision_ends_the_run(cluster: Cluster, note: str) -> None:
    cluster.plan(until=at(3))
    (path,) = Path(vars(constants)["DEFAULT_LOCAL_TMP"]).glob(f"*{note}*")
    path.unlink()
    with pytest.raises(ServiceError, match="the state of this run cannot be read"):
        cluster.stage()


@pytest.mark.parametrize("step", ["stage", "discard", "replace"])
def test_a_plan_that_was_refused_is_not_executed(cluster: Cluster, history: History, step: str) -> None:
    with pytest.raises(TaskFailure, match="type the cluster's name"):
        cluster.plan(until=at(3), confirmed="")
    with pytest.raises(ServiceError, match="has no approved plan"):
        cluster.run(step)
    assert not list(cluster.folder.glob("es?/data/*restore-*"))
    history.expect(*range(1, 7))


def test_an_approved_plan_is_frozen_and_deletes_nothing_that_it_does_not_name(
    cluster: Cluster, history: History
) -> None:
    cluster.plan(backup=history.back_up("es2"), discard="orders")
    with pytest.raises(ServiceError, match="cannot be changed"):
        cluster.run("decide", HOSTS[:1])
    assert not any(cluster.run("discard"))
    history.expect(*range(1, 7))


def test_a_clone_plans_twice_and_reports_what_its_first_plan_has_dropped(cluster: Cluster, history: History) -> None:
    name = history.back_up("es2")
    history.write(7)
    cluster.plan(backup=name, clone_of="shop")
    (dropped,) = (line for line in cluster.said if line.startswith("Dropped"))
    cluster.request["copy"] = name
    cluster.run("look")
    with pytest.raises(ServiceError, match="has no plan yet"):
        cluster.run("stage")
    cluster.run("decide", HOSTS[:1])
    assert cluster.open().plan.named == name
    for step in ("survey", "describe", "measure"):
        cluster.run(step)
    cluster.run("approve", HOSTS[:1])
    advice = outcome.build(cluster.open())
    assert dropped in advice["facts"]
    assert dropped not in cluster.open().plan.format_lines()
    assert not any("Passwords" in line for line in advice["to_do"])
    cluster.stage()
    cluster.complete()
    history.expect(*range(1, 7))


def test_an_invalid_point_gets_no_plan(cluster: Cluster) -> None:
    with pytest.raises(ConfigError, match="expected a time with a zone"):
        cluster.plan(until="yesterday")


def test_the_log_to_index_is_counted_in_bytes_and_not_in_positions(cluster: Cluster, history: History) -> None:
    history.writer = logs.Writer(cluster.folder / "gaps", chunk_size=2**20)
    for path in list(cluster.folder.glob("es?/data/chunk-*")):
        path.unlink()
    history.writer.elect()
    for name in range(4):
        history.write(name, data=b"." * 600 * 1024)
    cluster.plan(until=str(history.writer.position))
    assert re.search(r"index rebuilt from 2\.[34] MiB of log", cluster.said[-1])


# ----------------------------------------------------------------------------------------------------------------------
# What a restore says with -v about its sources, its nodes and their files.


def expect(cluster: Cluster, host: str, *patterns: str) -> None:
    for pattern in patterns:
        assert any(re.match(pattern, line) for line in cluster.explained[host]), (pattern, cluster.explained[host])


def test_each_host_and_kind_of_file_has_its_reason(cluster: Cluster, history: History) -> None:
    name = history.back_up("es2")
    chunk = cluster.db["es3"] / FIRST
    content = chunk.read_bytes()
    chunk.write_bytes(content[:1000] + b"!" + content[1001:])
    (cluster.db["es1"] / FIRST).unlink()
    cluster.restore(backup=name)
    expect(cluster, "es1", "begins a new restore", "this host supplies no files", "the controller supplies no files")
    expect(cluster, "es1", "takes missing files from es2", f"copies db/{FIRST}: the node has no chunk")
    expect(cluster, "es2", f"this host can supply files: it has backup {name}", f"keeps after reading db/{FIRST}:")
    expect(cluster, "es2", "copies db/chunk-000001.000000: the node will write", "rebuilds the index")
    expect(cluster, "es3", f"copies after all db/{FIRST}: the node's own file is corrupt")


def test_a_resumed_restore_says_what_is_already_done(cluster: Cluster, history: History) -> None:
    history.write(7, to=["es3"])
    cluster.plan(until=at(6))
    expect(cluster, "es1", f"keeps without reading db/{FIRST}:", "counts the dropped events in .* on es3")
    expect(cluster, "es1", "chose .* on es", "passed over .* on es")
    cluster.stage()
    cluster.plan(until=at(6))
    expect(cluster, "es2", f"already has db/{FIRST}")
    cluster.stage()
    cluster.run("replace", HOSTS[:1])
    cluster.plan(until=at(6))
    expect(cluster, "es1", "resumes restore .* without a source")


def test_7500_chunks_take_a_few_short_lines() -> None:
    piece, lines = Piece("", 1, 1, "", "", "", has_md5=True, is_final=True), list[str]()
    pieces = {f"db/chunk-{number:06}.000000": piece for number in range(7500)}
    matches = {key: Match(piece, needs_check=number % 2 == 0) for number, key in enumerate(list(pieces)[:7000])}
    with explanations.report_to(lines.append):
        file_reasons.explain_choices(Delta(pieces, matches, None, 0, 0), pieces, is_backup_named=False)
    assert re.findall(r"and (\d+) more files", " ".join(lines)) == ["3497", "3497", "497"]
    assert len(lines) == 4
    assert max(map(len, lines)) < 200


# ----------------------------------------------------------------------------------------------------------------------
# The space checks of a restore that the controller makes between its steps.

TABLE = "index/table"


class CorruptHosts:
    """Finds each file of a blueprint corrupt, and has no space for a rebuild. ``modes``: how it was to stage."""

    def __init__(self) -> None:
        self.modes: list[node_restore.Mode] = []
        self.show = mock.Mock()

    def call(self, function: object, _order: object, source: node_restore.Source, how: t.Any) -> object:
        if function is node_restore.measure:
            return node_restore.Measurement(work(2, 2, rebuild=2)["es1"]["a"])
        self.modes.append(how)
        corrupt = list(Blueprint.unpack(source.blueprint).pieces)
        return {"missing": corrupt, "corrupt": corrupt}


def open_run(folder: Path, blueprints: dict[str, Blueprint], hosts: t.Any = None, discard: str = "") -> RestoreRun:
    """Return the view of es1, in a restore for which these hosts have described a source."""
    node = {"name": "a", "options": {"Db": "/data"}, "config": "", "environment": {}, "service": "a"}
    machine = {"nodes": [node], "manager": None, "software": {"home": ""}}
    cluster: t.Any = {"version": "26.1.0", "cluster": {}, "hosts": {"es1": machine, "es2": machine}}
    request = RestoreRequest("orders", ["es1", "es2"], fetch_directory=str(folder), restore_discard=discard)
    for host in ("es2", "es1"):
        run = RestoreRun(request, cluster, host, hosts, Notebook(folder), "")
        run.reset_state()
        with run.update_report() as report:
            report.blueprint = blueprints[host].pack() if host in blueprints else ""
    run.store_plan(RestorePlan("b@1", backup="b"))
    return run


def test_the_controller_needs_space_only_without_a_stream(tmp_path: Path) -> None:
    transfers = RestoreTransfers(open_run(tmp_path, {"es2": Blueprint("b", "", "", "", {})}), mock.Mock())
    with mock.patch.object(transfer, "reach") as reach:
        transfers.require_relay_space(2**60)
        reach.return_value = None
        transfers.require_relay_space(1)
        with pytest.raises(ServiceError, match="eventstore_backup_fetch"):
            transfers.require_relay_space(2**60)


def test_the_rebuild_of_a_corrupt_index_must_fit_too(tmp_path: Path) -> None:
    sources, hosts = {"es1": Blueprint("b", "orders", "", "", {}, {TABLE: sample(Path(__file__))})}, CorruptHosts()
    with pytest.raises(ServiceError, match="restore_discard=orders"):
        RestoreTransfers(open_run(tmp_path, sources, hosts), mock.Mock()).stage(is_relayed=False)
    assert not any(mode.deletes_old_index for mode in hosts.modes)
    assert RestoreTransfers(open_run(tmp_path, sources, hosts, "orders"), mock.Mock()).stage(is_relayed=False)
    assert hosts.modes[-1].deletes_old_index


def test_a_copy_of_the_backup_that_has_its_index_is_preferred(tmp_path: Path) -> None:
    copies = {host: Blueprint("b", "", "", "", {}, indexed=indexed) for host, indexed in (("es1", 0), ("es2", 9))}
    assert list(open_run(tmp_path, copies).list_sources()) == ["es2", "es1"]


# ----------------------------------------------------------------------------------------------------------------------
# A restore ends before it has marked its data, and the operator asks for another point.


def _list_histories(cluster: Cluster) -> list[str]:
    return [it.history.name for it in sources.list_sources(cluster.open_store("es1"), [str(cluster.db["es1"])])]


def test_its_data_do_not_pass_for_the_original_history(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_given: object) -> None:
        raise OSError(errno.EIO, "Input/output error")

    cluster = Cluster(tmp_path, monkeypatch)
    history = History(cluster)
    cluster.plan(until=at(3))
    cluster.stage()
    with monkeypatch.context() as patch:
        patch.setattr(history_marker, "record", fail)
        with pytest.raises(Exception, match="Input/output error"):
            cluster.run("replace")
    original, interrupted = _list_histories(cluster)
    assert (original, interrupted[:4]) == ("original", "log~")
    cluster.restore(until=at(5))
    history.expect(1, 2, 3, 4)
    assert _list_histories(cluster)[:2] == [original, interrupted]


# ----------------------------------------------------------------------------------------------------------------------
# After a refusal, the later steps change no data, even without the step abandon.


def read_chunks(cluster: Cluster) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in cluster.folder.glob("es?/data/chunk-*")}


def test_no_node_is_restored_if_one_has_no_space(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    def require_space(directory: Path, _needed: int) -> None:
        if directory.is_relative_to(cluster.db["es2"]):
            raise ServiceError("the disk is full")

    cluster.plan(backup=history.back_up("es1"))
    monkeypatch.setattr(node_copy, "require_space", require_space)
    cluster.run("stage")
    assert cluster.open().waiting_hosts == ["es2"]
    with pytest.raises(Failed) as failure:
        cluster.run("replace")
    assert not list(cluster.folder.glob("es?/data/before-restore-*"))
    assert "the disk is full" in str(failure.value)


def test_no_old_data_are_deleted_for_a_corrupt_backup(
    cluster: Cluster, history: History, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = history.back_up("es2")
    corrupt_everywhere(cluster)
    before = read_chunks(cluster)
    monkeypatch.setattr(
        planner, "choose_data_to_delete", lambda _request, plan, _work: dataclasses.replace(plan, delete_data_on=HOSTS)
    )
    cluster.plan(backup=name, discard="orders")
    cluster.run("stage")
    assert cluster.open().waiting_hosts == list(HOSTS)
    with pytest.raises((Failed, ServiceError), match="no intact copy"):
        cluster.run("discard")
    assert read_chunks(cluster) == before
