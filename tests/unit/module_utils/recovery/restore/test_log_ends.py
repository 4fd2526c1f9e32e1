# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook backups calls a restore "everything" only if no log on a host has more, and names a command for each."""

from __future__ import annotations

import re
import shutil

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import catalog, lookup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import candidates, restorable
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import restore_commands
from tests.doubles.calls import call_here
from tests.unit.module_utils.recovery.restore import test_readme
from tests.unit.module_utils.recovery.restore.test_readme import HOSTS, Bucket, Cluster, Site, at, spell

OLD = "before-restore-20261218T121000Z"

cluster = test_readme.cluster


@pytest.fixture(params=["segments", "nightly", "local"])
def site(request: pytest.FixtureRequest, bucket: Bucket, cluster: Cluster) -> Site:
    """A cluster whose event a is backed up: in the repository, or for "local" only on a host."""
    bucket.is_continuous = request.param == "segments"
    cluster.repository = "" if request.param == "local" else cluster.repository
    found = bucket.deploy("es1")
    at(1, found).write("event-a")
    at(2, found).back_up()
    return found


def show(bucket: Bucket, cluster: Cluster, logs: dict[str, Site], unread: str = "") -> list[str]:
    """Give each host these logs, by directory, and return the first lines of playbook backups."""
    ends = {}
    for host in HOSTS:
        for directory, each in logs.items():
            shutil.copytree(each.db, cluster.db[host] / directory, dirs_exist_ok=True)
        query = LogQuery("orders", str(cluster.folder / "none"), [str(cluster.db[host])])
        ends[host] = None if host == unread else call_here(restorable.describe, query).ends
    stored = bucket.ask("check_stored") if cluster.repository else {}
    for backup in () if stored else bucket.root.glob("backups/*"):
        stored_task.receive(cluster.open_store("es1"), backup.name, bucket.settings, "")
    places = lookup.Places({"es1": catalog.describe(cluster.open_store("es1"))})
    return restore_commands.format_commands({"cluster_name": "orders"}, places, stored, ends)


def follow(cluster: Cluster, lines: list[str]) -> str:
    """Run the one command with restore_until, and return the restored events."""
    (until,) = re.findall(r"restore_until=([\w-]+)", str(lines))
    cluster.restore(until=until)
    return spell(cluster.read_streams("es1"))


def test_later_events_of_the_nodes_are_named_with_the_commands_that_keep_them(
    bucket: Bucket, cluster: Cluster, site: Site
) -> None:
    at(3, site).write("event-b", "$stats")
    lines = show(bucket, cluster, {"": site})
    assert ("everything" in str(lines), "(discards " in lines[0], "0@event-b" in str(lines)) == (False, True, True)
    assert "eventstore.cluster.backup`" in str(lines)
    assert follow(cluster, lines) == "a b"


def test_the_events_of_another_database_are_named(bucket: Bucket, cluster: Cluster, site: Site) -> None:
    (new := at(3, site).bucket.deploy("es1")).write("event-n")
    lines = show(bucket, cluster, {"": new})
    assert ("everything" in str(lines), "another database" in str(lines)) == (False, True)
    assert "eventstore.cluster.backup`" not in str(lines)  # latest would then be that database


def test_a_node_may_have_more_than_a_longer_log_that_was_restored_elsewhere(
    bucket: Bucket, cluster: Cluster, site: Site
) -> None:
    elsewhere = at(5, site).copy("spare", "backup@{fork}@{time}")
    at(3, site).write("event-b")
    at(6, elsewhere).store("event-x", "event-y")
    if not cluster.repository:
        elsewhere.back_up()
    lines = show(bucket, cluster, {"": site})
    assert ("everything" in str(lines), "0@event-b" in str(lines)) == (False, True)


@pytest.mark.parametrize("is_backed_up_since", [False, True])
def test_events_that_only_the_old_data_have_are_named(
    bucket: Bucket, cluster: Cluster, site: Site, is_backed_up_since: bool
) -> None:
    restored = at(10, site).copy("es1", "backup@{fork}@{time}")
    at(3, site).write("event-b")
    if is_backed_up_since:
        at(12, restored).write("event-x", "event-y")
        restored.back_up()
    lines = show(bucket, cluster, {"": restored, OLD: site})
    assert ("everything" in str(lines), "only copy" in str(lines)) == (False, True)
    assert follow(cluster, lines) == "a b"


@pytest.mark.parametrize("has_lost_all", [False, True])
def test_records_of_the_server_and_events_that_are_backed_up_do_not_count(
    bucket: Bucket, cluster: Cluster, site: Site, has_lost_all: bool
) -> None:
    behind = site.copy("es1", "original", starts=False)
    at(3, site).elect()
    site.store("event-b")
    site.back_up()
    site.write("$stats", "eventstore.cluster-canary")
    node = bucket.deploy("es1") if has_lost_all else site
    lines = show(bucket, cluster, {"": node, OLD: behind})
    assert (lines[0].startswith("To restore everything: "), "restore_until" in str(lines)) == (True, False)


@pytest.mark.parametrize("is_uploaded", [True, False])
def test_an_abandoned_log_of_the_repository_is_everything_only_if_it_has_all_of_the_old_data(
    bucket: Bucket, cluster: Cluster, is_uploaded: bool
) -> None:
    (site := bucket.deploy("es1")).write("event-a")
    site.back_up()
    restored = at(10, site).copy("es1")
    at(3, site).store("event-b")
    (site.store if is_uploaded else site.write)("event-c")
    at(11, restored).store("$stats")
    lines = show(bucket, cluster, {"": restored, OLD: site})
    assert ("everything" in str(lines), OLD in str(lines)) == (is_uploaded, not is_uploaded)


def test_a_log_that_was_not_read_may_have_more(bucket: Bucket, cluster: Cluster, site: Site) -> None:
    first = show(bucket, cluster, {"": site}, unread="es2")[0]
    assert first.startswith("To restore everything that was backed up (discards any later events on es2, ")


def test_an_unreadable_log_may_have_more(bucket: Bucket, cluster: Cluster, site: Site) -> None:
    (cluster.db["es3"] / OLD).mkdir()
    (cluster.db["es3"] / OLD / "writer.chk").write_bytes((5000).to_bytes(8, "little"))
    assert "any later events on es3, " in show(bucket, cluster, {"": site})[0]


def test_an_event_that_is_too_far_from_the_end_to_be_found_may_be_a_later_one(
    bucket: Bucket, cluster: Cluster, site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    at(3, site).write("event-b", "$stats", "$stats")
    monkeypatch.setattr(candidates, "SEARCHED_RECORDS", 2)
    lines = show(bucket, cluster, {"": site})
    assert ("everything" in str(lines), "may have" in str(lines)) == (False, True)
