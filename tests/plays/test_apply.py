# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook apply alone takes the cluster that users get through a year of merges. The tests are in their order."""

from __future__ import annotations

import contextlib
import json
import subprocess
import typing as t
from pathlib import Path

import psutil
import pytest
import yaml

from tests.plays.default_cluster import ATOMPUB, Cluster, Project
from tests.support.ansible_runs import ROOT, finish, start_ansible
from tests.support.lab_site import changed

pytestmark = pytest.mark.slow
APPLY = ROOT / "playbooks/apply.yml"


def create(folder: Path, stack: contextlib.ExitStack, net: str, version: str, **variables: object) -> Cluster:
    cluster = Cluster(Project(folder, stack), "orders", net, version, **variables)
    cluster.add_host()
    cluster.add_host()
    return cluster


@pytest.fixture(scope="module")
def orders(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Cluster]:
    with contextlib.ExitStack() as stack:
        cluster = create(tmp_path_factory.mktemp("apply"), stack, "127.1.177", "24.10.14", **ATOMPUB)
        output = cluster.play("apply")
        assert "deploys orders1, orders2, orders3" in output
        assert "To see the login" in output.rpartition("PLAY [Show the result]")[2]
        cluster.check()
        yield cluster


def start(cluster: Cluster, *arguments: str, playbook: Path = APPLY) -> subprocess.Popen[str]:
    inventory, work = cluster.project.folder / "hosts.yml", cluster.project.work
    inventory.write_text(yaml.safe_dump(cluster.project.groups))
    given = (playbook, "-i", inventory, "-e", "eventstore_inventory_group=orders", *arguments)
    return start_ansible("ansible-playbook", *given, cwd=work, home=work / ".ansible", stderr=subprocess.STDOUT)


def refuse(cluster: Cluster, *arguments: str) -> str:
    """Run playbook apply, which must fail without a change."""
    before = cluster.read_state()
    done = finish(start(cluster, *arguments))
    assert done.returncode == 2, done.stdout
    assert cluster.read_state() == before, done.stdout
    return " ".join(done.stdout.split())


def kill_at_second_turn(cluster: Cluster) -> None:
    turns, seen = 0, []
    with start(cluster) as run:
        for line in t.cast("t.IO[str]", run.stdout):
            seen.append(line)
            turns += line.startswith("PLAY [Take the turn of each host")
            if turns == 2:
                controller = psutil.Process(run.pid)
                for process in [controller, *controller.children()]:
                    with contextlib.suppress(psutil.NoSuchProcess):
                        process.kill()
                return
    pytest.fail("".join(seen))


def list_pids(cluster: Cluster) -> dict[str, int]:
    return {host: cluster.find_node(host).pid for host in cluster.hosts}


def set_option(cluster: Cluster, seconds: int) -> None:
    options = cluster.variables.get("eventstore_database_options", {})
    cluster.variables["eventstore_database_options"] = {**options, "StatsPeriodSec": seconds}


def read_running(cluster: Cluster, option: str) -> set[str]:
    values = set()
    for host in cluster.hosts:
        values.update(
            each["value"] for each in json.loads(cluster.ask(host, "/info/options")[1]) if each["name"] == option
        )
    return values


def test_an_option_restarts_each_node(orders: Cluster) -> None:
    set_option(orders, 45)
    report = orders.project.work / "result.json"
    orders.observe("apply", "--check", "-e", f"eventstore_report={report}")
    result = json.loads(report.read_text())
    assert (result["playbook"], result["verdict"]) == ("apply", "due")
    assert [(due["playbook"], due["hosts"]) for due in result["due"]] == [
        ("site", list(orders.hosts)),
        ("rolling_restart", list(orders.hosts)),
    ]

    output = orders.play("apply", "-e", f"eventstore_report={report}")
    assert read_running(orders, "StatsPeriodSec") == {"45"}
    assert "is as the inventory says, after site, rolling_restart" in output
    assert "eventstore.cluster.rolling_restart" not in output
    result = json.loads(report.read_text())
    assert (result["playbook"], result["verdict"], result["due"]) == ("apply", "ok", [])
    orders.check()


def test_a_user_and_a_subscription_restart_nothing(orders: Cluster) -> None:
    before = list_pids(orders)
    orders.variables["eventstore_users"].append({"name": "billing", "password": "of-billing"})
    orders.variables["eventstore_subscriptions"] = [{"stream": "invoices", "group": "billing"}]
    assert "after site, definitions" in orders.play("apply")
    assert orders.ask("orders1", "/users/$current", login="billing:of-billing")[0] == 200
    assert orders.ask("orders1", "/subscriptions/invoices/billing/info")[0] == 200
    assert list_pids(orders) == before


def test_an_upgrade_waits_for_its_confirmation_and_goes_on_after_a_kill(orders: Cluster) -> None:
    orders.choose_version("26.0.4")
    set_option(orders, 50)
    assert "`upgrade_accept: 26.0.4` into the inventory" in refuse(orders)

    orders.variables["upgrade_accept"] = "26.0.4"
    kill_at_second_turn(orders)
    (upgraded,) = [host for host in orders.hosts if orders.read_info(host)["esVersion"].startswith("26.0.4")]
    pid = orders.find_node(upgraded).pid
    assert "after rolling_upgrade, site\n" in orders.play("apply")
    assert all(orders.read_info(host)["esVersion"].startswith("26.0.4") for host in orders.hosts)
    assert read_running(orders, "StatsPeriodSec") == {"50"}
    assert orders.find_node(upgraded).pid == pid
    orders.check()


def test_two_more_hosts_join(orders: Cluster) -> None:
    orders.add_host()
    orders.add_host()
    assert "scale, site would run" in orders.observe("apply", "--check")
    assert "after scale, site" in orders.play("apply")
    assert read_running(orders, "ClusterSize") == {"5"}
    orders.check()


def test_then_nothing_is_due(orders: Cluster) -> None:
    output = orders.observe("apply")
    assert "orders: nothing was due" in output
    assert set(changed(output).values()) == {0}


def test_managers_restart_between_hooks_and_not_after_a_failed_host(tmp_path: Path) -> None:
    with contextlib.ExitStack() as stack:
        old = create(tmp_path, stack, "127.1.178", "4.1.4", eventstore_cluster_mode="managers")
        old.play("apply")
        set_option(old, 45)
        hook, log = tmp_path / "after.yml", tmp_path / "work/hooks.log"
        old.variables["eventstore_turn"] = {"after": [str(hook)]}
        assert "hook-invalid" in refuse(old)

        hook.write_text(yaml.safe_dump([{"ansible.builtin.shell": f"echo {{{{ inventory_hostname }}}} >>{log}"}]))
        failing = {"hosts": "orders", "gather_facts": False}
        failing["tasks"] = [{"ansible.builtin.fail": None, "when": "inventory_hostname == 'orders2'"}]
        restart = {"import_playbook": str(ROOT / "playbooks/rolling_restart.yml"), "vars": {"rolling_all": "orders"}}
        wrapper, before = tmp_path / "wrapper.yml", list_pids(old)
        wrapper.write_text(yaml.safe_dump([failing, restart]))
        assert "host-failed: orders2" in finish(start(old, playbook=wrapper)).stdout
        assert list_pids(old) == before

        assert "after site, rolling_restart" in old.play("apply")
        assert sorted(log.read_text().split()) == list(old.hosts)
        assert set(list_pids(old).values()).isdisjoint(before.values())
        old.check()


def test_a_replica_that_has_left_the_inventory_is_removed_as_the_refusal_says(tmp_path: Path) -> None:
    with contextlib.ExitStack() as stack:
        cluster = create(tmp_path, stack, "127.1.181", "24.10.14", **ATOMPUB)
        replica = cluster.add_host(eventstore_role="read_only")
        cluster.play("apply")
        dropped = cluster.hosts.pop(replica)
        before = list_pids(cluster)
        refusal = refuse(cluster)
        assert "127.1.181.14:2113 is a member" in refusal
        assert "eventstore_leaving: true, and run" in refusal
        assert "eventstore.cluster.scale" in refusal

        cluster.hosts[replica] = {**dropped, "eventstore_leaving": True}
        assert f"stop {replica}/database permanently" in cluster.play("scale")
        assert not cluster.list_processes(replica)

        del cluster.hosts[replica]
        assert "orders: nothing was due" in cluster.play("apply")
        assert list_pids(cluster) == before
        cluster.check()
