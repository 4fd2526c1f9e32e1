# SPDX-License-Identifier: GPL-3.0-or-later
"""In an operator's own playbook, the roles deploy with its variables, and no partial run undoes them."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.support.lab_site import Site, changed

NET = "127.0.196"
SITE = "playbooks/site.yml"
PORT = {"eventstore_replication_port": 1114}
OPTIONS = {"eventstore_database_options": {"StatsPeriodSec": 77}}


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    """One host that is not deployed."""
    made = Site(tmp_path, NET, family="24.10.4", eventstore_tls="insecure")
    path = made.inventory / "hosts.yml"
    inventory = yaml.safe_load(path.read_text())
    del inventory["eventstore"]["hosts"]["node2"], inventory["eventstore"]["hosts"]["node3"]
    path.write_text(yaml.safe_dump(inventory))
    made.build("24.10.4")
    yield made
    made.remove()


def write(site: Site, name: str, content: object) -> Path:
    path = site.folder / "project" / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump(content))
    return path


def play(site: Site, status: int, *plays: object, arguments: t.Sequence[str] = ()) -> str:
    done = site.play(str(write(site, "own.yml", list(plays))), *arguments)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def wrap(playbook: str, **variables: object) -> object:
    return {"import_playbook": f"eventstore.cluster.{playbook}", "vars": variables}


def role(name: str, **variables: object) -> object:
    return {"include_role": {"name": f"eventstore.cluster.{name}"}, "vars": variables}


def own(*tasks: object, **keywords: object) -> dict[str, object]:
    return {"hosts": "eventstore", "gather_facts": False, "tasks": list(tasks), **keywords}


def read_options(site: Site) -> dict[str, object]:
    return dict(yaml.safe_load((site.lab / "node1/config/database.yaml").read_text()))


def test_a_run_without_the_variables_of_the_deploying_play_undoes_nothing(site: Site) -> None:
    write(site, "tuning.yml", OPTIONS)
    tuning = {"include_vars": "tuning.yml"}
    tagged = {"import_role": {"name": "eventstore.cluster.deploy"}, "tags": "db"}
    whole = own(tuning, tagged, vars=PORT)
    play(site, 0, whole)
    assert (read_options(site)["StatsPeriodSec"], read_options(site)["ReplicationPort"]) == (77, 1114)

    before = site.state()
    assert "own.yml, which sets eventstore_database_options, eventstore_replication_port" in site.refused(SITE)
    assert "Run the whole playbook" in " ".join(play(site, 2, whole, arguments=["--tags", "db"]).split())
    assert "missing-variables" in play(site, 2, own(role("services"), name="Another play", vars=PORT))
    assert site.state() == before

    play(site, 0, own(tagged, vars=PORT))
    assert "StatsPeriodSec" not in read_options(site)


def test_the_other_playbooks_name_the_variables_that_they_lack(site: Site) -> None:
    deploy = own(role("deploy"), vars={**OPTIONS, "eventstore_environment": {"A": "b"}, "eventstore_backup_keep": 30})
    play(site, 0, deploy)
    assert changed(play(site, 0, deploy)) == {"node1": 0}
    assert "missing-variables" in site.done("playbooks/status.yml")
    for playbook in ("drift", "backup", "rolling_restart", "scale", "promote", "take_over", "move_data"):
        assert "missing-variables" in site.refused(f"playbooks/{playbook}.yml"), playbook
    restart = {"include_role": {"name": "eventstore.cluster.services", "tasks_from": "state"}}
    restarting = own(restart, vars={"services_state": "restarted", "stop_cluster": "cluster1"}, name="Restart")
    assert "missing-variables" in play(site, 2, restarting)
    site.done("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
    site.done("playbooks/start.yml")

    record = site.lab / "node1/config/database.yaml.variables"
    text = record.read_text()
    site.done(SITE, "-e", json.dumps(deploy["vars"]))  # which lends the variables to one run
    assert record.read_text() == text
    record.write_text("")
    assert "is corrupt" in site.refused(SITE)
    record.write_text(text)
    site.change(**OPTIONS, eventstore_environment={"A": "b"}, eventstore_backup_keep=30)
    site.done(SITE)
    assert not record.exists()


def test_the_roles_that_write_make_the_checks_that_were_skipped(site: Site) -> None:
    names = ("preflight", "distribution", "certificates", "services", "quorum")
    roles = own(roles=[{"role": f"eventstore.cluster.{name}", "tags": name} for name in names])
    assert play(site, 0, roles).count("Check the requirements on every host]") == 1
    before = site.state()
    site.change(eventstore_data_dir=str(site.lab / "elsewhere"))
    assert "data-left-behind" in play(site, 2, roles, arguments=["--tags", "services"])
    writing = {"import_role": {"name": "eventstore.cluster.services", "tasks_from": "write"}}
    rescued = {"block": [role("preflight")], "rescue": [{"debug": {"msg": "never mind"}}]}
    assert "data-left-behind" in play(site, 2, own(rescued, writing, ignore_errors=True)).partition("never mind")[2]
    assert site.state() == before
    assert not (site.lab / "elsewhere").exists()


@pytest.mark.parametrize(
    ("entry", "variables", "ran"),
    [("turn", {"services_state": "restarted"}, ["before", "after"]), ("patch", {}, ["patch"])],
)
def test_an_entry_point_of_services_restarts_the_node_around_its_hooks(
    site: Site, entry: str, variables: dict[str, str], ran: list[str]
) -> None:
    site.deploy()
    log, pid = site.folder / "log", site.node("node1").pid
    hooks = {kind: [str(write(site, f"own_{kind}.yml", [{"raw": f"echo {kind} >>{log}"}]))] for kind in ran}
    plan = {"import_role": {"name": "eventstore.cluster.preflight", "tasks_from": "plan"}}
    work = {"import_role": {"name": "eventstore.cluster.services", "tasks_from": entry}}
    given = {**variables, "eventstore_turn": hooks, "stop_cluster": "cluster1"}
    play(site, 0, own(plan), own(work, serial=1, vars=given))
    assert log.read_text().split() == ran
    assert site.node("node1").pid != pid


def test_the_role_deploy_takes_the_module_defaults_that_fit_it(site: Site) -> None:
    config = site.lab / "node1/config/database.yaml"
    defaults = {
        "eventstore.cluster.es_config": {"exclusive": False},
        "eventstore.cluster.es_gossip_facts": {"cluster_size": 3},  # for tasks without the option cluster
    }
    config.parent.mkdir(parents=True)
    config.write_text("StatsPeriodSec: 77\n")
    play(site, 0, own(role("deploy"), module_defaults=defaults))
    assert read_options(site)["StatsPeriodSec"] == 77


def test_a_misspelt_variable_of_a_wrapper_stops_site(site: Site) -> None:
    said = play(site, 2, wrap("site", eventstore_datadir="/srv/big", eventstore_environment={"A": "hunter2"}))
    assert "eventstore_data_dir" in said
    assert "hunter2" not in said
    assert not (site.lab / "node1").exists()


def test_a_variable_that_comes_after_the_plan_is_refused(site: Site) -> None:
    said = " ".join(play(site, 2, own(role("preflight"), {"set_fact": PORT}, role("distribution"))).split())
    assert "planned earlier in this run, without this role's eventstore_replication_port" in said
    assert not (site.lab / "node1").exists()


def test_a_play_without_distribution_is_told_so(site: Site) -> None:
    said = " ".join(play(site, 2, own(role("database"))).split())
    assert said.index("the role eventstore.cluster.distribution has not prepared node1") < said.index("is missing")
