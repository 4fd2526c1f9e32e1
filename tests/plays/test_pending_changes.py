# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that wait in the inventory, on running nodes. The whole table: deploy/deployed/test_changes.py."""

from __future__ import annotations

import json

import pytest

from tests.support.lab_site import Site, curl, wait_for

NET = "127.0.214"
STOP = ("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    modern = {"eventstore_version": "24.10.4", "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
    made = Site(tmp_path_factory.mktemp("pending"), NET, **modern)
    made.set_host("node4", eventstore_role="read_only")
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def read_state(number: int, key: str = "state") -> str:
    status, body = curl(f"http://{NET}.1{number}:2113/info")
    return str(json.loads(body)[key]).lower() if status == 200 else ""


def test_a_voter_and_a_replica_exchange_their_roles_only_while_both_are_stopped(site: Site) -> None:
    site.set_host("node1", eventstore_role="read_only")
    site.set_host("node4", eventstore_role="voting")
    said = site.refused("playbooks/site.yml")
    assert "role-changes" in said
    assert "eventstore.cluster.promote" in said
    site.done("playbooks/stop.yml", "--limit", "node1,node4")
    site.done("playbooks/site.yml")
    wait_for(lambda: read_state(1) == "readonlyreplica" and read_state(4) in ("follower", "leader"), 60)


def test_stop_and_start_find_the_nodes_where_they_are_deployed(site: Site) -> None:
    pending = ("-e", json.dumps({"eventstore_node_port": 2213, "eventstore_data_dir": "{{ lab_machine }}/elsewhere"}))
    files = site.files()
    assert "has quorum" in site.refused("playbooks/stop.yml", *pending)
    site.done(*STOP, *pending)
    assert site.node_processes() == []
    site.done("playbooks/start.yml", *pending)
    assert all(read_state(number) for number in (1, 2, 3, 4))
    assert site.files() == files


def test_mistakes_that_are_not_deployed_stop_only_a_deployment(site: Site) -> None:
    mistakes = {
        "eventstore_database_options": {"StatsPeriodSek": 5, "ChunksCacheSize": "1GiB"},
        "eventstore_scavenge_schedule": "0 4 * * 0",
        "eventstore_backup_schedule": "30 2 * * *",
        "eventstore_continuous_backup": "always",
        "eventstore_archive_checksum": "sha256:to-do",
    }
    pending, files = ("-e", json.dumps(mistakes)), site.files()
    backup = ["playbooks/backup.yml", "-e", f"eventstore_backup_dir={site.folder}/kept"]  # not where other tests look
    for command in (["playbooks/status.yml"], backup, STOP, ["playbooks/start.yml"]):
        done = site.play(*command, *pending)
        assert done.returncode == 0, done.stdout + done.stderr
        assert done.stderr.count("StatsPeriodSek") == 1, done.stderr
    tasks = [
        {"import_role": {"name": "eventstore.cluster.quorum"}},
        {"import_role": {"name": "eventstore.cluster.services", "tasks_from": "state"}},
        {"debug": {"msg": "before the deployment"}},
        {"import_role": {"name": "eventstore.cluster.services"}},
    ]
    play = site.folder / "roles.yml"
    play.write_text(json.dumps([{"hosts": "eventstore", "gather_facts": False, "tasks": tasks}]))
    assert "wrong-option" in site.refused(str(play), *pending).partition("before the deployment")[2]
    assert site.files() == files


def test_the_configuration_gets_another_directory_only_with_data_that_were_compared(site: Site) -> None:
    site.done("playbooks/stop.yml", "--limit", "node2")
    (site.lab / "node2/data/log-history").write_text(f"{'0' * 32} original 24.10.4\n")  # as of another disk
    site.change(eventstore_config_dir="{{ lab_machine }}/etc")
    assert "data-exchanged" in site.refused("playbooks/site.yml")
    site.done("playbooks/start.yml")
    assert not list(site.lab.glob("node*/etc"))
    site.done("playbooks/site.yml")
    site.done("playbooks/rolling_restart.yml")
    for machine in site.lab.glob("node?"):
        assert (machine / "etc/database.yaml.history").read_text() == (machine / "data/log-history").read_text()
    assert all("/etc/" in process.cmdline()[-1] for process in site.node_processes())


def test_a_rescue_gets_the_code_of_a_refused_stop(site: Site) -> None:
    site.done("playbooks/stop.yml", "--limit", "node2")
    (site.folder / "hook.yml").write_text('[{"ansible.builtin.debug": {"msg": "drained"}}]')
    plan = {"ansible.builtin.import_role": {"name": "eventstore.cluster.preflight", "tasks_from": "plan"}}
    turn = {"ansible.builtin.import_role": {"name": "eventstore.cluster.services", "tasks_from": "with_hooks"}}
    rescue = {"ansible.builtin.debug": {"msg": "CAUGHT {{ ansible_failed_result.msg }}"}}
    variables: dict[str, object] = {"services_work": "service.yml", "services_state": "restarted", "stop_wait": 1}
    variables["eventstore_turn"] = {"before": [str(site.folder / "hook.yml")]}
    tasks = [plan, {"block": [turn], "rescue": [rescue]}]
    play = site.folder / "roll.yml"
    play.write_text(json.dumps([{"hosts": "node3", "gather_facts": False, "vars": variables, "tasks": tasks}]))
    assert "no-majority" in site.done(str(play)).partition("CAUGHT")[2]
    site.done("playbooks/start.yml")


def test_start_in_a_half_done_upgrade_gives_each_node_its_last_version(site: Site) -> None:
    site.build("24.10.14")
    newer = ("-e", "eventstore_version=24.10.14")
    site.done(*STOP)
    alone = ("--limit", "node2", "-e", "preflight_last_version=24.10.14", "-e", "quorum_timeout=1")
    site.play("playbooks/site.yml", *newer, *alone)  # it starts the node, and finds no quorum
    site.done("playbooks/start.yml", *newer)
    versions = [read_state(number, "esVersion").split(".")[2] for number in (1, 2, 3, 4)]
    assert versions == ["4", "14", "4", "4"]
