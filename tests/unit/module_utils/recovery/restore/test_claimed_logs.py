# SPDX-License-Identifier: GPL-3.0-or-later
"""After claim_repository, the name of a log with a time restores that log, whichever one the hosts have."""

from __future__ import annotations

import re
import shutil

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_time
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backup_choice
from tests.doubles.logs import NOON, SECOND
from tests.doubles.restores import Failed
from tests.unit.module_utils.recovery.restore.test_readme import HOSTS, Bucket, Cluster, at, cluster, spell

TIME = "2026-12-18T12:08:00Z"

__all__ = ["cluster"]


def compete(bucket: Bucket, cluster: Cluster, rival: str, claimed: str, on_hosts: str) -> dict[str, str]:
    """Let production and a rival write until one claims the repository. Return the values of backup_name."""
    production = bucket.deploy("es1")
    at(1, production).write("event-a")
    at(2, production).back_up()
    at(5, production)
    if rival == "rehearsal":
        other = production.copy("spare")
    else:
        other = bucket.deploy("spare")
        other.write("event-s")
        other.back_up()
    for minute, site, event in ((6, other, "t"), (7, production, "c"), (9, other, "u"), (10, production, "d")):
        at(minute, site).store(f"event-{event}")
    names = {"latest": "latest"}
    for name in re.findall(r"'backup_name': '([\w-]+)", str(bucket.ask("list_stored")["doubt"])):
        names["production" if "event-d" in bucket.restore(name) else rival] = name
    sites = {"production": production, rival: other}
    sites[claimed].claim()
    for host in HOSTS if on_hosts else ():
        shutil.copytree(sites[on_hosts].db, cluster.db[host], dirs_exist_ok=True)
    return names


@pytest.mark.parametrize(
    ("claimed", "named", "on_hosts", "events"),
    [
        ("production", "rehearsal", "production", "a t"),
        ("production", "rehearsal", "", "a t"),
        ("production", "production", "rehearsal", "a c"),
        ("production", "latest", "rehearsal", "a c"),
        ("rehearsal", "production", "rehearsal", "a c"),
        ("rehearsal", "rehearsal", "production", "a t"),
        ("production", "staging", "production", "s t"),
        ("production", "production", "staging", "a c"),
        ("staging", "production", "", "a c"),
    ],
)
def test_the_name_decides(
    bucket: Bucket, cluster: Cluster, claimed: str, named: str, on_hosts: str, events: str
) -> None:
    rival = "staging" if "staging" in (claimed, named, on_hosts) else "rehearsal"
    cluster.restore(backup=compete(bucket, cluster, rival, claimed, on_hosts)[named], until=TIME)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == [events] * len(HOSTS)
    assert not cluster.open_store("es1").all()


@pytest.mark.parametrize("is_on_hosts", [True, False])
@pytest.mark.parametrize(("claimed", "events"), [("production", "a c"), ("rehearsal", "a t")])
def test_the_claimed_log_needs_no_room_for_a_second_copy(
    bucket: Bucket, cluster: Cluster, claimed: str, events: str, is_on_hosts: bool
) -> None:
    names = compete(bucket, cluster, "rehearsal", claimed, claimed if is_on_hosts else "")
    cluster.restore(backup=names[claimed], until=TIME)
    assert spell(cluster.read_streams("es1")) == events
    assert not cluster.open_store("es1").all()


def test_another_time_after_an_interruption_takes_the_named_log(bucket: Bucket, cluster: Cluster) -> None:
    name = compete(bucket, cluster, "rehearsal", "production", "production")["rehearsal"]
    cluster.plan(backup=name, until=TIME)
    cluster.stage()
    cluster.run("replace", ["es1"])
    cluster.restore(backup=name, until="2026-12-18T12:07:30Z")
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a t"] * len(HOSTS)


@pytest.mark.parametrize(("began_as_2_7", "events"), [(False, "a t"), (True, "a c")])
def test_an_interrupted_restore_stages_the_same_log_again(
    bucket: Bucket, cluster: Cluster, monkeypatch: pytest.MonkeyPatch, began_as_2_7: bool, events: str
) -> None:
    name = compete(bucket, cluster, "rehearsal", "production", "production")["rehearsal"]
    with monkeypatch.context() as patch:
        if began_as_2_7:
            patch.setattr(backup_choice, "_involves_given_up_log", lambda *_any: False)
        cluster.plan(backup=name, until=TIME)
    cluster.stage()
    cluster.run("replace", ["es1"])
    (staged,) = cluster.db["es2"].glob(".restore-*")
    shutil.rmtree(staged)
    cluster.restore(backup=name, until=TIME)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == [events] * len(HOSTS)


@pytest.mark.parametrize("replaced", [["es1"], []])
def test_an_interrupted_restore_that_has_lost_its_staged_files_keeps_to_the_named_log(
    bucket: Bucket, cluster: Cluster, replaced: list[str]
) -> None:
    name = compete(bucket, cluster, "rehearsal", "production", "production")["rehearsal"]
    cluster.plan(backup=name, until=TIME)
    cluster.stage()
    cluster.run("replace" if replaced else "discard", ["es1"])
    shutil.rmtree(next(cluster.db["es2"].glob(".restore-*")))
    cluster.restore(backup=name, until=TIME)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a t"] * len(HOSTS)


def restore_twice(bucket: Bucket, cluster: Cluster) -> tuple[str, str]:
    """Give the repository the log a x y, and the hosts its successor a c d. Return its name, and where x and c end."""
    first = bucket.deploy("es1")
    at(1, first).write("event-a")
    at(2, first).back_up()
    abandoned = at(3, first).copy("es1")
    at(4, abandoned).store("event-x")
    position = abandoned.writer.position
    at(5, abandoned).store("event-y")
    name = bucket.ask("list_stored")["latest"]
    current = at(7, first).copy("es1")
    at(8, current).store("event-c")
    assert current.writer.position == position
    at(9, current).store("event-d")
    for host in HOSTS:
        shutil.copytree(current.db, cluster.db[host], dirs_exist_ok=True)
    return name, str(position)


def interrupt(cluster: Cluster, name: str, until: str) -> None:
    """Restore only es1, and lose the files that es2 has staged."""
    cluster.plan(backup=name, until=until)
    cluster.stage()
    cluster.run("replace", ["es1"])
    shutil.rmtree(next(cluster.db["es2"].glob(".restore-*")))


def test_an_interrupted_restore_from_the_nodes_does_not_change_to_the_named_log(
    bucket: Bucket, cluster: Cluster
) -> None:
    name, position = restore_twice(bucket, cluster)
    interrupt(cluster, name, position)
    cluster.restore(backup=name, until=position)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a c"] * len(HOSTS)


def test_an_interrupted_restore_from_the_nodes_needs_no_segment(bucket: Bucket, cluster: Cluster) -> None:
    restore_twice(bucket, cluster)
    name, time = bucket.ask("list_stored")["latest"], "2026-12-18T12:08:30Z"
    for segment in bucket.root.glob("segments/*/*/*"):
        segment.write_bytes(bytes(segment.stat().st_size))
    interrupt(cluster, name, time)
    cluster.restore(backup=name, until=time)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a c"] * len(HOSTS)


def test_the_rest_of_a_restore_to_a_position_is_refused_from_another_log(
    bucket: Bucket, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    name, position = restore_twice(bucket, cluster)
    interrupt(cluster, name, position)
    monkeypatch.setattr(backup_choice, "_involves_given_up_log", lambda *_any: True)  # by a claim since
    with pytest.raises((EventStoreError, Failed), match="began with another log"):
        cluster.plan(backup=name, until=position)


def test_an_interrupted_restore_to_a_position_keeps_to_the_named_log(bucket: Bucket, cluster: Cluster) -> None:
    name = compete(bucket, cluster, "rehearsal", "production", "production")["rehearsal"]
    interrupt(cluster, name, "2171")
    cluster.restore(backup=name, until="2171")
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a t"] * len(HOSTS)


def fork_inside_a_segment(bucket: Bucket, cluster: Cluster, *, backs_up: bool = False) -> str:
    """Let a rehearsal leave production's log in a segment that ends at 12:09. Return the name of the rehearsal's log.

    That log has a at 12:01, b at 12:03, t at 12:06, u at 12:10 and v at 12:12. Production has claimed the repository.
    """
    production = bucket.deploy("es1")
    at(1, production).write("event-a")
    at(2, production).back_up()
    at(3, production).write("event-b")
    rehearsal = at(5, production).copy("spare")
    at(9, production).store("event-c")
    at(6, rehearsal).store("event-t")
    at(10, rehearsal).store("event-u")
    if backs_up:
        at(11, rehearsal).back_up()
    at(12, rehearsal).store("event-v")
    at(13, production).store("event-d")
    names = re.findall(r"'backup_name': '([\w-]+)", str(bucket.ask("list_stored")["doubt"]))
    production.claim()
    for host in HOSTS:
        shutil.copytree(production.db, cluster.db[host], dirs_exist_ok=True)
    return next(name for name in names if "event-v" in bucket.restore(name))


@pytest.mark.parametrize("backs_up", [False, True])
@pytest.mark.parametrize(
    ("time", "events", "is_downloaded"),
    [
        ("01:00", "", True),  # inside the first backup
        ("02:30", "a", False),
        ("04:00", "a b", False),
        ("08:00", "a b t", False),  # the segment with b has a later time, from production
        ("09:30", "a b t", False),
        ("11:30", "a b t u", False),
        ("12:00.0000001", "a b t u v", False),  # the end of the span that playbook backups prints
    ],
)
def test_each_time_gives_the_events_of_the_named_log(
    bucket: Bucket, cluster: Cluster, backs_up: bool, time: str, events: str, is_downloaded: bool
) -> None:
    cluster.restore(backup=fork_inside_a_segment(bucket, cluster, backs_up=backs_up), until=f"2026-12-18T12:{time}Z")
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == [events] * len(HOSTS)
    assert bool(cluster.open_store("es1").all()) == is_downloaded


def test_a_position_gives_the_events_of_the_named_log(bucket: Bucket, cluster: Cluster) -> None:
    name = compete(bucket, cluster, "rehearsal", "production", "production")["rehearsal"]
    cluster.restore(backup=name, until="2171")
    assert (spell(cluster.read_streams("es1")), cluster.open_store("es1").all()) == ("a t", [])


def test_a_time_after_the_named_log_is_refused_without_a_download(bucket: Bucket, cluster: Cluster) -> None:
    name = fork_inside_a_segment(bucket, cluster)
    with pytest.raises(EventStoreError, match=f"ends before .*backup_name={name}"):
        cluster.plan(backup=name, until=format_time(NOON + (12 * 60 + 30) * SECOND))  # production passes it
    assert not cluster.open_store("es1").all()


def test_a_download_that_does_not_fit_names_another_disk(
    bucket: Bucket, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = fork_inside_a_segment(bucket, cluster)
    monkeypatch.setattr(node_copy, "RESERVE_BYTES", 2**60)
    with pytest.raises(Failed, match=r"eventstore_backup_dir.*only copy"):
        cluster.plan(backup=name, until="2026-12-18T12:01:00Z")
