# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks with subscriptions that have a backlog or parked messages. The tests share one cluster."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import pytest

from tests.integration.lab.modern_nodes import ask
from tests.support.lab_site import Site

pytestmark = pytest.mark.slow  # without playbooks: integration/admin/test_subscriptions_in_elections.py
NET, WOULD_SKIP = "127.0.162", "subscription-would-skip"
BILLING = "$all/billing"


@pytest.fixture(scope="module")
def deployed(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    folder = tmp_path_factory.mktemp("consumers")
    made = Site(folder, NET, eventstore_version="26.1.0", eventstore_discovery="seeds", eventstore_tls="insecure")
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


@pytest.fixture
def site(deployed: Site) -> t.Iterator[Site]:
    """The cluster without any group."""
    yield deployed
    for listed in ask(f"{NET}.11", "/subscriptions").json():
        assert (
            ask(f"{NET}.11", f"/subscriptions/{listed['eventStreamId']}/{listed['groupName']}", "DELETE").status == 200
        )


def group(path: str, **state: object) -> t.Any:
    """Create a group or change its state, and return all of that."""
    return ask(f"{NET}.11", f"/lab/subscriptions/{path}", "PUT", body=json.dumps(state).encode()).json()


def add_backlog() -> None:
    group(BILLING, filtered=True, waiting=50, skipped=0)


def write_hook(folder: Path, path: str, **state: object) -> list[str]:
    """Return the hooks that change the state of a group."""
    request = {"url": f"http://{NET}.11:2113/lab/subscriptions/{path}", "method": "PUT", "use_proxy": False}
    (folder / "hook.yml").write_text(json.dumps([{"uri": {**request, "body_format": "json", "body": state}}]))
    return [str(folder / "hook.yml")]


def run(site: Site, playbook: str, *arguments: str, code: int = 0, **variables: object) -> str:
    """Return the output with the warnings, in one line."""
    done = site.play(f"playbooks/{playbook}.yml", "-e", json.dumps(variables), *arguments)
    assert done.returncode == code, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())


def refuse(site: Site, playbook: str, *arguments: str, **variables: t.Any) -> str:
    said = run(site, playbook, *arguments, code=2, stop_wait=1, **variables)
    assert (WOULD_SKIP in said, "undefined" in said) == (True, False), said
    return said


def test_status_names_a_backlog_and_the_command_that_replays_parked_messages(site: Site) -> None:
    add_backlog()
    group("$ce-order/mail", end_parked=5, connected=True)
    said = run(site, "status", status_watch=5)
    assert "$all::billing has waiting events and no consumer (backlog 50" in said
    assert "-e 'replay_stream=$ce-order' -e replay_group=mail" in said
    run(site, "replay_parked", replay_stream="$ce-order", replay_group="mail", replay_limit=3)
    assert group("$ce-order/mail")["processed"] == [0, 1, 2]


def test_each_playbook_that_causes_an_election_is_refused_before_any_node_stops(site: Site, tmp_path: Path) -> None:
    add_backlog()
    pids = site.pids()
    refuse(site, "move_leader")
    refuse(site, "stop", "--forks=1", stop_cluster="cluster1")
    for mode in (["--check"], []):
        refuse(site, "rolling_restart", *mode, rolling_all="cluster1")
    refuse(site, "patch", eventstore_turn={"patch": write_hook(tmp_path, BILLING)})
    site.build("26.1.2")
    refuse(site, "rolling_upgrade", eventstore_version="26.1.2", upgrade_accept="26.1.2")
    tls: dict[str, t.Any] = {"eventstore_tls": "certificates", "eventstore_certificates": str(tmp_path / "ca")}
    run(site, "certificates", new_ca=True, **tls)
    refuse(site, "full_stop_upgrade", upgrade_accept="26.1.0", stop_cluster="cluster1", **tls)
    assert (site.pids(), group(BILLING)["skipped"]) == (pids, 0)


def test_a_roll_names_an_accepted_loss_and_a_consumer_that_has_left(site: Site, tmp_path: Path) -> None:
    add_backlog()
    group("orders/mail", connected=True)
    turn = {"before": write_hook(tmp_path, "orders/mail", connected=False)}
    accepted: dict[str, t.Any] = {"rolling_all": "cluster1", "allow_skipped_events": "billing", "stop_wait": 2}
    said = run(site, "rolling_restart", eventstore_turn=turn, eventstore_reset_connections=False, **accepted)
    assert "will skip events" in said
    assert "orders::mail had a consumer earlier in this run" in said


def test_a_roll_that_meets_a_backlog_at_its_last_turn_can_be_finished(site: Site, tmp_path: Path) -> None:
    group("orders/new", from_end=True)
    turn = {"before": write_hook(tmp_path, "orders/new", waiting=50)}
    said = refuse(site, "rolling_restart", rolling_all="cluster1", eventstore_turn=turn)
    assert "just before an election: orders::new." in said
    assert said.count("failed=1") == 1
    (leader,) = set(re.findall(r"-e allow_skipped_events=new --limit (\w+)", said))
    pids = site.pids()
    finish = ("--limit", leader, "-e", "allow_skipped_events=new")
    assert "a switchover with" in run(site, "rolling_restart", *finish, rolling_all="cluster1", stop_wait=2)
    assert [host for host, pid in site.pids().items() if pid != pids[host]] == [leader]


def test_a_restore_warns_of_a_backlog_and_is_not_refused_for_it(site: Site, tmp_path: Path) -> None:
    add_backlog()
    where = ("-e", json.dumps({"eventstore_backup_dir": f"{tmp_path}/{{{{ inventory_hostname }}}}"}))
    (name,) = set(re.findall(r"/node./cluster1/([\w-]+)", run(site, "backup", *where)))
    restore = (*where, "-e", f"backup_name={name} eventstore_backup_fetch={tmp_path}/fetched")
    warning = "$all::billing (backlog 50, in flight 0, connections 0"
    assert warning in run(site, "restore", *restore, code=2)  # with the request for the cluster's name
    assert warning in run(site, "restore", *restore, stop_cluster="cluster1")
