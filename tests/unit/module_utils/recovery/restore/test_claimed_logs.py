# SPDX-License-Identifier: GPL-3.0-or-later
"""After claim_repository, the name of a log with a time restores that log, whichever one the hosts have."""

from __future__ import annotations

import re
import shutil

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_backup_find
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
    shutil.rmtree(cluster.open_store("es1").path / name)
    cluster.restore(backup=name, until="2026-12-18T12:07:30Z")
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a t"] * len(HOSTS)


@pytest.mark.parametrize(("began_as_2_7", "events"), [(False, "a t"), (True, "a c")])
def test_an_interrupted_restore_stages_the_same_log_again(
    bucket: Bucket, cluster: Cluster, monkeypatch: pytest.MonkeyPatch, began_as_2_7: bool, events: str
) -> None:
    name = compete(bucket, cluster, "rehearsal", "production", "production")["rehearsal"]
    with monkeypatch.context() as patch:
        if began_as_2_7:
            patch.setattr(es_backup_find, "_involves_given_up_log", lambda *_any: False)
        cluster.plan(backup=name, until=TIME)
    cluster.stage()
    cluster.run("replace", ["es1"])
    (staged,) = cluster.db["es2"].glob(".restore-*")
    shutil.rmtree(staged)
    cluster.restore(backup=name, until=TIME)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == [events] * len(HOSTS)
