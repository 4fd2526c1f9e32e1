# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore to a time takes the source with the most events up to that time, wherever it is."""

from __future__ import annotations

import functools
import shutil
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import manifest, segment_file
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.offsite import Offsite
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from tests.doubles import directory_rclone
from tests.doubles.logs import NOON, SECOND, Writer
from tests.doubles.restores import Cluster
from tests.unit.action import test_restore_from_repository
from tests.unit.action.test_restore_from_repository import (
    COPY_PIECES,
    Original,
    deploy_restored,
    expect,
    interrupt_and_lose_staged_files,
)

cluster = test_restore_from_repository.cluster
UNTIL, ASIDE = "2026-12-18T12:00:12Z", "before-restore-20261218T120020Z"


@pytest.fixture
def original(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Original]:
    monkeypatch.setattr(transfer, "copy_pieces", COPY_PIECES)
    with directory_rclone.install():
        found = Original(cluster)
        found.write(*range(1, 8))
        yield found


def back_up_at(original: Original, second: int, place: str = "elsewhere") -> str:
    now, original.writer.time = original.writer.time, NOON + second * SECOND
    name = original.back_up(place)
    original.writer.time = now
    return name


@pytest.mark.parametrize("place", ["es2", "elsewhere"])
def test_the_backup_of_a_lagging_node_gives_way_to_a_later_one(
    cluster: Cluster, original: Original, place: str
) -> None:
    back_up_at(original, 15, place)
    original.write(*range(8, 17))
    original.back_up()
    with pytest.raises(TaskFailure, match="is not downloaded yet"):
        cluster.plan(until=UNTIL, confirmed="")
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 12))


def test_a_backup_that_was_being_copied_at_the_time_is_cut_there(cluster: Cluster, original: Original) -> None:
    back_up_at(original, 15, "es2")
    original.write(*range(8, 14))
    back_up_at(original, 10)
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 12))


def test_no_more_is_downloaded_once_a_backup_shows_that_the_database_was_idle(
    cluster: Cluster, original: Original
) -> None:
    back_up_at(original, 15, "es2")
    back_up_at(original, 16)
    original.writer.time = NOON + 20 * SECOND
    original.write(20)
    witness = original.back_up()
    original.write(21)
    original.back_up()
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 8))
    assert [backup.name for backup in cluster.open_store("es1").all()] == [witness]


@pytest.mark.parametrize(("has_segments", "is_resumed"), [(True, False), (False, False), (True, True), (False, True)])
def test_a_stored_log_that_ends_before_the_time_replaces_a_shorter_one(
    cluster: Cluster, original: Original, has_segments: bool, is_resumed: bool
) -> None:
    back_up_at(original, 7)
    lagging = shutil.copytree(original.writer.close(), cluster.db["es3"] / ASIDE)
    fork = original.writer.fork(cluster.folder / "fork")
    original.write(8, 9)
    original.ship() if has_segments else original.back_up()
    deploy_restored(original, fork)
    if is_resumed:
        interrupt_and_lose_staged_files(cluster, UNTIL)
        shutil.rmtree(lagging)
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 10))
    assert is_resumed or "no record between 2026-12-18T12:00:09" in str(cluster.said)


def drop_events_that_have_no_segments(original: Original, keep: t.Callable[[], object]) -> None:
    """A restore drops events 8 and 9, and the repository gets the log that follows it."""
    back_up_at(original, 7)
    fork = original.writer.fork(original.cluster.folder / "fork")
    original.write(8, 9)
    keep()
    original.shipped, original.history_began = fork.position, NOON + 20 * SECOND
    deploy_restored(original, fork)
    original.ship(22)


@pytest.mark.parametrize("second", [10, 15])
def test_a_backup_fills_the_gap_that_a_restore_left_in_the_segments(
    cluster: Cluster, original: Original, second: int
) -> None:
    drop_events_that_have_no_segments(original, lambda: back_up_at(original, second))
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 10))


def test_the_log_of_another_database_does_not_fill_that_gap(cluster: Cluster, original: Original) -> None:
    """Rebuilt hosts have a new database until the restore, and a client writes to it."""
    interim = Original(cluster, "interim")
    interim.writer = Writer(cluster.folder / "rebuilt", chunk_size=4096)
    interim.writer.time = NOON + 9 * SECOND
    interim.writer.elect()
    interim.write("stray")
    drop_events_that_have_no_segments(original, interim.back_up)
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 8))


@pytest.mark.parametrize(("remedy", "last"), [(0, 9), (1, 7)])
def test_the_repository_is_refused_if_a_host_has_more(
    cluster: Cluster, original: Original, remedy: int, last: int
) -> None:
    def keep_on_a_host() -> None:
        next((original.root / "backups").glob(original.back_up("es2") + "*")).unlink()

    drop_events_that_have_no_segments(original, keep_on_a_host)
    with pytest.raises(ServiceError, match="on es2 goes on until 2026-12-18T12:00:09") as refusal:
        cluster.plan(until=UNTIL)
    cluster.restore(until=refusal.value.remedies[remedy].commands[0].facts()["variables"]["restore_until"])
    expect(cluster, *range(1, last + 1))


def test_a_second_backup_is_fetched_with_the_commands_of_the_operator(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch
) -> None:
    names = [back_up_at(original, 15, "es2")]
    original.write(*range(8, 17))
    names.append(original.back_up())
    cluster.repository = ""

    def receive(offsite: Offsite, name: str, *, is_stored: bool) -> None:
        assert not is_stored
        shutil.copytree(cluster.open_store("elsewhere").path / name, cluster.open_store("es1").path / name)
        offsite.downloaded.append(name)

    monkeypatch.setattr(Offsite, "_list_offsite_backups", lambda _offsite: names)
    monkeypatch.setattr(Offsite, "download_backup", receive)
    cluster.restore(until=UNTIL, list="list", receive="get")
    expect(cluster, *range(1, 12))


def test_a_backup_that_may_lack_events_is_refused_if_the_command_cannot_list_the_others(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch
) -> None:
    back_up_at(original, 15, "es2")
    cluster.repository = ""

    def fail(_offsite: Offsite) -> None:
        raise ModuleFailed({"msg": "no route to the storage"})

    monkeypatch.setattr(Offsite, "_list_offsite_backups", fail)
    with pytest.raises(ServiceError, match=r"may have more events.*no route to the storage") as refusal:
        cluster.plan(until=UNTIL, list="list", receive="get")
    shorter = refusal.value.remedies[-1].commands[0].facts()["variables"]["restore_until"]
    cluster.restore(until=shorter, list="list", receive="get")
    expect(cluster, *range(1, 8))


def test_a_backup_that_was_begun_before_the_time_and_ends_after_it_is_never_restored_whole(
    cluster: Cluster, original: Original
) -> None:
    """Its manifest has no times, as in release 2.5, and its copy on a host cannot be read."""
    back_up_at(original, 15, "es2")
    original.write(*range(8, 14))
    name = back_up_at(original, 10, "es3")
    shutil.rmtree(cluster.open_store("es3").path / name / "db")
    path = original.root / "backups" / name
    stored = manifest.parse(path.read_bytes())
    stored.times = manifest.LogTimes()
    path.write_bytes(stored.to_bytes())
    cluster.restore(until=UNTIL)
    assert "event-7" in cluster.read_streams("es1")
    assert "event-12" not in cluster.read_streams("es1")


def test_an_unreadable_backup_that_may_have_more_events_is_named(cluster: Cluster, original: Original) -> None:
    back_up_at(original, 15, "es2")
    original.write(*range(8, 14))
    shutil.rmtree(cluster.open_store("es1").path / back_up_at(original, 16, "es1") / "db")
    cluster.repository = ""
    cluster.plan(until=UNTIL)
    assert "a log on es1 cannot be read" in " ".join(cluster.said)


def test_no_node_of_a_clone_can_start_before_the_passwords_are_changed(cluster: Cluster, original: Original) -> None:
    original.back_up()
    cluster.plan(backup="latest", clone_of="orders")
    assert cluster.draft()
    for db in cluster.db.values():
        assert (any(db.rglob("chunk-*")), any(db.rglob("*.chk"))) == (True, False)


def upgrade(original: Original) -> None:
    """Give the nodes a later version than the inventory's, and let that write an event."""
    original.writer.time = NOON + 20 * SECOND
    original.writer.elect()
    original.write(21)
    original.deploy()
    for db in original.cluster.db.values():
        history_marker.record("", str(db), history_marker.make_mark("original", "26.2.0"))


@pytest.mark.parametrize("place", ["segments", "es2", "elsewhere"])
@pytest.mark.parametrize("last", [9, 13])
def test_a_time_before_an_upgrade_is_restored_on_the_old_version(
    cluster: Cluster, original: Original, place: str, last: int
) -> None:
    original.back_up()
    original.write(*range(8, last + 1))
    original.ship() if place == "segments" else original.back_up(place)
    upgrade(original)
    cluster.repository = "" if place == "es2" else cluster.repository
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, min(last, 11) + 1))


def test_the_way_back_from_an_upgrade_can_be_interrupted(cluster: Cluster, original: Original) -> None:
    original.back_up()
    original.ship(*range(8, 14))
    upgrade(original)
    interrupt_and_lose_staged_files(cluster, UNTIL)
    cluster.restore(until=UNTIL)
    expect(cluster, *range(1, 12))


@pytest.mark.parametrize("is_uploaded_late", [False, True])
def test_the_old_version_gets_neither_an_upgraded_log_nor_a_shorter_one(
    cluster: Cluster, original: Original, is_uploaded_late: bool
) -> None:
    original.back_up()
    original.ship(8)
    original.write(9)
    if is_uploaded_late:
        with mock.patch.object(segment_file, "Content", functools.partial(segment_file.Content, version="26.2.0")):
            original.ship()
    upgrade(original)
    with pytest.raises(ServiceError, match=r"is of version 26.2.0, and 26.1.0 may not start.*cluster.backups"):
        cluster.plan(until=UNTIL)
