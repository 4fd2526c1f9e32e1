# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore ends with the advice that applies, and with what the cluster now has."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import outcome
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from tests.doubles.restores import Cluster
from tests.unit.action.test_restore_from_repository import Original
from tests.unit.module_utils.recovery.restore.steps import test_offsite
from tests.unit.module_utils.recovery.restore.steps.test_coordinator import LIMITED, Restore

cluster, original = test_offsite.cluster, test_offsite.original
ADVICE = {
    "clients": "Reset each client",
    "indexes": "secondary indexes",
    "verify": "were not read",
    "tidy": "Delete before-restore",
    "revival": "Scavenge and redact",
}


def list_topics(lines: list[str]) -> str:
    return " ".join(topic for topic, words in ADVICE.items() for line in lines if words in line)


@pytest.mark.parametrize(
    ("asked", "planned", "expected"),
    [
        ({}, {"backup": ""}, "clients verify tidy"),
        ({}, {"delete_data_on": ["es1"]}, "clients"),
        ({"clone_of": "shop"}, {"backup": ""}, "clients tidy"),
        (LIMITED, {}, "tidy"),
    ],
)
def test_the_operator_is_told_what_is_left_to_do(tmp_path: Path, asked: t.Any, planned: t.Any, expected: str) -> None:
    restore = Restore(tmp_path, **asked)
    restore.cluster["version"] = "24.10.4"
    restore.approve(**planned)
    restore.report("es1", costs={"es1/db": {"keep": 1}})
    assert list_topics(outcome.build(restore.open())["to_do"]) == expected


def test_a_rebuild_ends_with_the_database_and_its_last_event(cluster: Cluster, original: Original) -> None:
    original.back_up()
    original.write(8)
    original.writer.write(b"eventstore.cluster-canary")
    original.ship()
    cluster.restore(backup="latest")
    database, event, later = cluster.summary
    assert Log(original.writer.close()).epochs[0].id in database
    assert event.startswith("Last restored event: 0@event-8 (Noted), 2026-12-18T12:00:08")
    assert event.endswith("written 60 min ago.")
    assert later == "No later events of this database were found on the hosts or in the repository."
    assert list_topics(cluster.said) == "clients indexes revival"


@pytest.mark.parametrize("is_written_to", [False, True])
def test_a_restore_that_changes_no_event_says_so(cluster: Cluster, original: Original, is_written_to: bool) -> None:
    original.back_up()
    original.ship(8)
    original.deploy()
    cluster.plan(backup="latest")
    assert "would change no event of a client. To undo a mistake, set restore_until" in str(cluster.said)
    if is_written_to:
        original.write(9)
        original.deploy()
    cluster.stage()
    cluster.complete()
    assert ("has changed no event" in str(cluster.summary)) != is_written_to
    assert list_topics(cluster.said) == ("clients indexes tidy" if is_written_to else "indexes tidy")


def test_the_preview_warns_of_erased_events_if_a_chunk_was_rewritten(cluster: Cluster, original: Original) -> None:
    original.back_up()
    original.deploy()
    for db in cluster.db.values():
        (db / "chunk-000000.000000").rename(db / "chunk-000000.000001")
    with pytest.raises(TaskFailure) as refusal:
        cluster.plan(backup="latest", confirmed="")
    assert list_topics(str(refusal.value).splitlines()) == "revival"


@pytest.mark.parametrize("is_resumed", [False, True])
def test_later_events_are_named_and_unread_storage_is_not_called_empty(
    cluster: Cluster, original: Original, is_resumed: bool
) -> None:
    name = original.back_up("es2")
    original.deploy()
    if is_resumed:
        cluster.plan(until="2026-12-18T12:00:03.5Z")
        cluster.stage()
        cluster.run("replace", ["es1"])
    aside = cluster.restore(until="2026-12-18T12:00:03.5Z")
    summary = " ".join(cluster.summary)
    assert "Last restored event: 0@event-3" in summary
    assert f"until 2026-12-18T12:00:07.0000000Z, are in {cluster.db['es1'] / aside} on es1" in summary
    assert is_resumed or f"Backup {name} on es2 has a longer log" in summary
    assert f"restore -e restore_until={aside} -e stop_cluster=orders`" in summary
    assert is_resumed or f"restore -e backup_name={name} -e stop_cluster=orders`" in summary
    assert "has not read may have later events" in summary
    assert "no event" not in summary + str(cluster.said)


@pytest.mark.parametrize(("version", "topics"), [("3.4.0", "clients tidy"), ("24.10.4", "clients tidy")])
def test_advice_that_does_not_apply_is_left_out(tmp_path: Path, version: str, topics: str) -> None:
    restore = Restore(tmp_path)
    restore.cluster.update(version=version, tls=None)
    restore.approve(backup="")
    restore.report("es1", costs={"es1/db": {"keep": 0}})
    to_do = outcome.build(restore.open())["to_do"]
    assert (list_topics(to_do), "connectors" in str(to_do)) == (topics, version != "3.4.0")


def test_a_later_record_of_the_server_does_not_hide_the_events_in_old_data(
    cluster: Cluster, original: Original
) -> None:
    short = original.writer.fork(cluster.folder / "short")
    original.write(8)
    original.deploy()
    short.time, original.writer = original.writer.time, short
    short.elect()
    short.write(b"$stats")
    aside = cluster.restore(backup=original.back_up())
    assert f"restore_until={aside}" in cluster.summary[-1]
