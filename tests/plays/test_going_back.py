# SPDX-License-Identifier: GPL-3.0-or-later
"""A mistake is found with playbook inspect, and undone with restore_until. What the nodes have is told by curl."""

from __future__ import annotations

import json
import re
import shutil
import typing as t
import uuid

import pytest

from tests.plays.test_clone import forget_former_data
from tests.plays.test_restore import RESTORE, added
from tests.support.lab_site import Site, as_needed, has_full_cluster, stored, wait_for

INSPECT, CONFIRMED = "playbooks/inspect.yml", ("-e", "stop_cluster=cluster1")


@pytest.fixture
def where(cluster: Site) -> t.Iterator[tuple[str, str]]:
    """The arguments that keep the backups of these tests apart from those of others on the same cluster."""
    folder = cluster.folder / "going-back"
    places = {
        "eventstore_backup_dir": f"{folder}/{{{{ inventory_hostname }}}}",
        "eventstore_backup_fetch": f"{folder}/here",
    }
    folder.mkdir()
    yield "-e", json.dumps(places)
    forget_former_data(cluster)
    shutil.rmtree(folder)


def export_times(cluster: Site, *arguments: str) -> dict[str, str]:
    """Return the time of each event of the stream that ``added`` writes to, by its ID."""
    file = cluster.folder / "going-back/test.jsonl"
    cluster.done(INSPECT, *arguments, "-e", "stream=test", "-e", f"export={file}")
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    assert all(json.loads(line["data"]) == {"of": line["id"]} for line in lines)
    file.unlink()
    return {line["id"]: line["time"] for line in lines}


def delete_softly(cluster: Site) -> None:
    """Write what a server writes for a soft delete. The stand-in knows no DELETE."""
    body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "$metadata", "data": {"$tb": 2**31 - 1}}])
    content = ("-H", "Content-Type: application/vnd.eventstore.events+json")
    assert as_needed(f"http://{cluster.master()}/streams/gone/metadata", "-d", body, *content)[0] == 201


def list_present(cluster: Site, *events: str) -> list[bool]:
    """Tell for each event whether the nodes have it, all alike."""
    wait_for(lambda: has_full_cluster(cluster.net))
    (present,) = {tuple(event in stored(address) for event in events) for address in cluster.nodes}
    return list(present)


def test_inspect_and_check_say_what_a_restore_would_undo(cluster: Site, where: tuple[str, str]) -> None:
    added(cluster)
    wrong = added(cluster)
    before, report = cluster.state(), cluster.folder / "going-back/report.html"
    time = export_times(cluster, *where, "-e", f"eventstore_report={report}")[wrong]
    assert "Writes over time" in report.read_text()
    said = cluster.done(RESTORE, *where, "-e", f"restore_until={time}", "--check")
    assert re.search(rf"Last event kept: \d+@test .* First event dropped: \d+@test \(test\), {time}", said)
    assert cluster.state() == before
    assert {path.name for path in report.parent.iterdir()} == {report.name, ".gitignore"}


@pytest.mark.slow  # the cuts: unit/module_utils/recovery/restore/steps/test_cut_task.py; the playbook: the test above
def test_a_cluster_goes_back_to_a_time_and_forward_again(cluster: Site, where: tuple[str, str]) -> None:
    added(cluster)
    cluster.done("playbooks/backup.yml", *where)
    events = [added(cluster) for _count in range(3)]
    times = export_times(cluster, *where)
    delete_softly(cluster)
    assert "soft delete gone" in cluster.done(INSPECT, *where, "-e", f"since={times[events[2]]}")
    back = (*where, "-e", f"restore_until={times[events[1]]}")
    assert "without `--limit`" in cluster.refused(RESTORE, *back, "--limit", "node1")
    assert re.search(r"Deletions undone: 1 .* soft delete gone", cluster.refused(RESTORE, *back))
    assert "Reset each client whose checkpoint is at or after position" in cluster.done(RESTORE, *back, *CONFIRMED)
    assert list_present(cluster, *events) == [True, False, False]
    assert not list(cluster.folder.glob("going-back/*/cluster1/*-cut-*"))
    later = added(cluster)
    assert "restore_until can be any time from" in cluster.done("playbooks/backups.yml", *where)
    forward = ("-e", f"restore_until={times[events[2]]}", "-e", f"eventstore_backup_fetch={cluster.inventory}/unusable")
    assert "Comes back" in cluster.done(RESTORE, *where, *forward, *CONFIRMED)
    assert list_present(cluster, *events, later) == [True, True, False, False]
