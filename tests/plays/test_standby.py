# SPDX-License-Identifier: GPL-3.0-or-later
"""A read-only replica is watched, backed up and read; after the loss of the voters, the playbooks name promote."""

from __future__ import annotations

import json
import typing as t
import uuid

import pytest

from tests.plays.test_going_back import export_times
from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import HOSTS, curl, lose_power, wait_for

NET = "127.0.215"
PROMOTE = "promote -e lost=node1,node2,node3 -e stop_cluster=cluster1"
# The decisions: test_standby.py, test_sites.py and backup/test_source_node.py in tests/unit/module_utils.
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[DefaultSite]:
    folder = tmp_path_factory.mktemp("standby")
    made = DefaultSite(
        folder,
        NET,
        **MODERN,
        eventstore_backup_dir=f"{folder}/backups/{{{{ inventory_hostname }}}}",
    )
    made.set_host("node4", eventstore_role="read_only", eventstore_exporter_port=9400)
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def write(site: DefaultSite) -> str:
    event = str(uuid.uuid4())
    assert site.append(site.master(), event) == 201
    return event


def test_status_and_the_exporter_say_what_a_loss_would_cost(site: DefaultSite) -> None:
    event = write(site)
    wait_for(lambda: event in site.stored(f"{NET}.14:2113"))
    said = site.done("playbooks/status.yml")
    assert "data loss on site failover (RPO): none (best replica: node4/database)" in said
    wait_for(lambda: "\neventstore_cluster_standby_loss_seconds 0.0\n" in curl(f"http://{NET}.14:9400/metrics")[1], 60)


def test_the_backup_of_a_replica_takes_the_voters_back_to_a_time(site: DefaultSite) -> None:
    events = [write(site), write(site)]
    assert "node4/database: backup up to position" in site.done("playbooks/backup.yml", "--limit", "node4")
    (site.folder / "going-back").mkdir()  # for the export
    time = export_times(site, "--limit", "node4")[events[1]]
    site.done("playbooks/restore.yml", "-e", f"restore_until={time}", "-e", "stop_cluster=cluster1")
    wait_for(site.has_leader)
    events.append(write(site))
    wait_for(lambda: events[2] in site.stored(f"{NET}.14:2113"))
    for address in (site.master(), f"{NET}.14:2113"):
        assert [event in site.stored(address) for event in events] == [True, False, True]


def test_after_the_loss_of_the_voters_each_playbook_names_promote(site: DefaultSite) -> None:
    lose_power(site, *HOSTS)
    wait_for(lambda: site.ask_state(f"{NET}.14:2113") == "readonlyleaderless")
    closed = {"ansible_connection": "ssh", "ansible_host": f"{NET}.11", "ansible_port": 9}
    away = site.folder / "away.yml"
    away.write_text(json.dumps({"all": {"hosts": dict.fromkeys(HOSTS, closed)}}))
    names = ("status", "recover", "start", "rolling_restart", "scale")
    plays = {name: site.start(f"playbooks/{name}.yml", "-i", str(away)) for name in names}
    said = {name: " ".join(play.communicate(timeout=600)[0].split()) for name, play in plays.items()}
    assert all(play.returncode for play in plays.values())
    assert {name: text for name, text in said.items() if PROMOTE not in text or "restore a backup" in text} == {}
