# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks with a filtered subscription on $all that has a backlog, and a group with parked messages."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import pytest

from tests.integration.lab.modern_nodes import ask
from tests.support.lab_site import Site

pytestmark = pytest.mark.slow  # without playbooks: integration/admin/test_subscriptions_in_elections.py
NET, OTHER = "127.0.162", "127.0.165"


def group(path: str, net: str = NET, **state: object) -> t.Any:
    return ask(f"{net}.11", f"/lab/subscriptions/{path}", "PUT", body=json.dumps(state).encode()).json()


def test_status_replay_and_refused_elections(tmp_path: Path) -> None:
    site = Site(tmp_path, NET, eventstore_version="26.1.0", eventstore_discovery="seeds", eventstore_tls="insecure")

    def run(playbook: str, variables: str, *more: str, code: int = 0) -> str:
        done = site.play(f"playbooks/{playbook}.yml", "-e", variables, *more)
        print(done.stdout, done.stderr)
        assert done.returncode == code
        return " ".join((done.stdout + done.stderr).split())

    try:
        site.deploy()
        group("$all/billing", filtered=True, waiting=50)
        group("$ce-order/mail", end_parked=5, connected=True)
        said = run("status", "status_watch=5")
        assert "$all::billing has waiting events and no consumer (backlog 50" in said
        assert "-e 'replay_stream=$ce-order' -e replay_group=mail" in said
        named = "replay_stream=$ce-order replay_group=mail"
        assert "would replay 5 of 5" in run("replay_parked", named, "--check")
        run("replay_parked", f"{named} replay_limit=3")
        assert group("$ce-order/mail")["processed"] == [0, 1, 2]
        assert "subscription-would-skip" in run("move_leader", "stop_wait=1", code=2)
        assert "subscription-would-skip" in run("stop", "stop_cluster=cluster1 stop_wait=1", code=2)
        assert "subscription-would-skip" in run("rolling_restart", "rolling_all=cluster1", code=2)
        assert group("$all/billing")["skipped"] == 0
        leave = {"url": f"http://{NET}.11:2113/lab/subscriptions/$ce-order/mail", "method": "PUT", "use_proxy": False}
        hook = tmp_path / "consumer_leaves.yml"
        hook.write_text(json.dumps([{"uri": {**leave, "body_format": "json", "body": {"connected": False}}}]))
        site.change(eventstore_turn={"before": [str(hook)]}, eventstore_reset_connections=False)
        said = run("rolling_restart", "rolling_all=cluster1 allow_skipped_events=billing")
        assert "will skip events" in said
        assert "$ce-order::mail had a consumer earlier in this run" in said
    finally:
        site.remove()


def test_a_roll_is_refused_before_its_first_turn_or_can_be_finished(tmp_path: Path) -> None:
    net = "127.0.168"
    site = Site(tmp_path, net, eventstore_version="26.1.0", eventstore_discovery="seeds", eventstore_tls="insecure")

    def refuse(playbook: str, *more: str) -> str:
        done = site.play(f"playbooks/{playbook}.yml", "-e", "stop_wait=2", *more)
        said = " ".join((done.stdout + done.stderr).split())
        print(done.stdout, done.stderr)
        assert (done.returncode, "subscription-would-skip" in said, "undefined" in said) == (2, True, False)
        return said

    try:
        site.deploy()
        pids = site.pids()
        group("orders/new", net, from_end=True, waiting=50)
        refuse("rolling_restart", "-e", "rolling_all=cluster1")
        write = {"url": f"http://{net}.11:2113/lab/subscriptions/orders/new", "method": "PUT", "use_proxy": False}
        hook = tmp_path / "write.yml"
        hook.write_text(json.dumps([{"uri": {**write, "body_format": "json", "body": {"waiting": 50}}}]))
        refuse("patch", "-e", json.dumps({"eventstore_turn": {"patch": [str(hook)]}}))
        assert site.pids() == pids

        group("orders/new", net, waiting=0)
        said = refuse(
            "rolling_restart", "-e", json.dumps({"rolling_all": "cluster1", "eventstore_turn": {"before": [str(hook)]}})
        )
        assert "just before an election: orders::new." in said
        assert said.count("failed=1") == 1
        (leader,) = set(re.findall(r"-e allow_skipped_events=new --limit (\w+)", said))
        finish = ("-e", "rolling_all=cluster1 allow_skipped_events=new stop_wait=2", "--limit", leader)
        said = site.done("playbooks/rolling_restart.yml", *finish)
        assert "a switchover with" in said
        assert "1 restart in" in said
    finally:
        site.remove()


def test_a_restore_warns_and_needs_no_running_cluster(tmp_path: Path) -> None:
    net, backups = "127.0.169", f"{tmp_path}/backups/{{{{ inventory_hostname }}}}"
    site = Site(tmp_path, net, eventstore_version="26.1.0", eventstore_discovery="seeds", eventstore_tls="insecure")
    confirm, warning = ("-e", "stop_cluster=cluster1"), "$all::billing (backlog 50, in flight 0, connections 0"

    def run(*arguments: str, code: int = 0) -> str:
        done = site.play(*arguments)
        print(done.stdout, done.stderr)
        assert done.returncode == code
        return " ".join((done.stdout + done.stderr).split())

    try:
        site.change(eventstore_backup_dir=backups)
        site.deploy()
        group("$all/billing", net, filtered=True, waiting=50)
        (name,) = set(re.findall(r"backups/node./cluster1/([\w-]+)", run("playbooks/backup.yml")))
        restore = ("playbooks/restore.yml", "-e", f"backup_name={name} eventstore_backup_fetch={tmp_path}/fetched")
        assert warning in run(*restore, code=2)
        assert warning in run(*restore, "--check")
        said = run(*restore, *confirm)
        assert warning in said
        assert "may skip its unprocessed events after the restore" in said
        run("playbooks/stop.yml", *confirm)
        assert "not checked for unprocessed events" in run(
            *restore, *confirm, "-e", "restore_again=cluster1", "--check"
        )
    finally:
        site.remove()


def test_dry_runs_and_upgrades_are_refused(tmp_path: Path) -> None:
    site = Site(tmp_path, OTHER, eventstore_version="26.1.0", eventstore_discovery="seeds", eventstore_tls="insecure")

    def refuse(playbook: str, variables: str, *more: str) -> None:
        done = site.play(f"playbooks/{playbook}.yml", "-e", f"stop_wait=2 {variables}", *more)
        print(done.stdout, done.stderr)
        assert (done.returncode, "subscription-would-skip" in done.stdout + done.stderr) == (2, True)

    try:
        site.deploy()
        group("$all/billing", OTHER, filtered=True, waiting=50)
        pids = site.pids()
        refuse("stop", "stop_cluster=cluster1", "--forks=1")
        refuse("rolling_restart", "rolling_all=cluster1", "--check")
        site.change(eventstore_version="26.1.2")
        site.build("26.1.2")
        refuse("rolling_upgrade", "upgrade_accept=26.1.2", "--check")
        refuse("rolling_upgrade", "upgrade_accept=26.1.2")
        assert site.pids() == pids
        assert group("$all/billing", OTHER, connected=True)["skipped"] == 0
        site.done("playbooks/rolling_upgrade.yml", "-e", "upgrade_accept=26.1.2")
        assert group("$all/billing", OTHER)["skipped"] == 0
        group("orders/mail", OTHER, end_parked=3, connected=True)
        said = site.done("playbooks/replay_parked.yml", "-e", "replay_stream=orders replay_group=mail")
        assert "replaying number 2, event 2@orders" in said
    finally:
        site.remove()


def test_the_full_stop_that_turns_tls_on_is_refused_before_any_node_stops(tmp_path: Path) -> None:
    net, variables = "127.0.167", "upgrade_accept=26.1.0 stop_cluster=cluster1 stop_wait=1"
    site = Site(tmp_path, net, eventstore_version="26.1.0", eventstore_discovery="seeds", eventstore_tls="insecure")
    try:
        site.deploy()
        group("$all/billing", net, filtered=True, waiting=50)
        pids = site.pids()
        site.change(eventstore_tls="certificates", eventstore_certificates=str(tmp_path / "certificates"))
        site.done("playbooks/certificates.yml", "-e", "new_ca=true")
        for more in (["--check"], []):
            done = site.play("playbooks/full_stop_upgrade.yml", "-e", variables, *more)
            assert (done.returncode, "subscription-would-skip" in done.stdout + done.stderr) == (2, True), done.stdout
        assert site.pids() == pids
        site.done("playbooks/full_stop_upgrade.yml", "-e", f"{variables} allow_skipped_events=billing")
    finally:
        site.remove()
