# SPDX-License-Identifier: GPL-3.0-or-later
"""Each playbook that takes hooks fails if a hook does, and its next run first finishes the hooks that were left.

The faults share one deployment, and each run continues the one before it. Most runs end before the first stop.
"""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.support.lab_site import HOSTS, Site, lose_power
from tests.support.slices import take_slice

WITH_HOOKS = ("rolling_restart", "rolling_upgrade", "patch", "move_data", "scale", "promote")
NEW = "24.10.14"
INVALID = "- debug:\n    msg: {{ unquoted }} text"
UNDEFINED = "- ansible.builtin.debug: {msg: '{{ balancer }}'}"
FAILS_THE_SECOND_TIME = "- ansible.builtin.raw: mkdir {{ inventory_dir }}/../once"
INCLUDES_NOTHING = "- ansible.builtin.include_tasks: absent.yml"
ENDS_THE_HOST = "- ansible.builtin.meta: end_host"
OPENS_A_SILENCE = "- {ansible.builtin.raw: 'true', register: silence}"
NEEDS_THE_SILENCE = "- ansible.builtin.debug: {msg: '{{ silence.rc }}'}"
UNREACHABLE = """
- ansible.builtin.raw: "true"
  vars: {ansible_connection: ssh, ansible_ssh_executable: "{{ inventory_dir }}/../no-ssh"}
"""


class Project:
    """An operator's wrapper with its hooks beside it, away from the inventory and the current directory."""

    def __init__(self, site: Site, folder: Path, playbook: str, **variables: object) -> None:
        self._site, self._folder = site, folder
        folder.mkdir()
        (folder / "wrapper.yml").write_text(f"- ansible.builtin.import_playbook: eventstore.cluster.{playbook}")
        turn = {kind: [f"{kind}.yml"] for kind in ("before", "patch", "after")}
        self.variables = {"eventstore_turn": turn, **variables}
        (site.folder / "no-ssh").write_text("#!/bin/sh\nexit 255\n")
        (site.folder / "no-ssh").chmod(0o755)

    def run(self, code: int, **faults: str | None) -> tuple[str, list[str]]:
        """Return the output, and a line for each hook that has begun."""
        log = self._folder / "log"
        log.write_text("")
        (self._folder / "patch.yml").write_text("")
        for kind in ("before", "after"):
            path, fault = self._folder / f"{kind}.yml", faults.get(kind, "")
            path.write_text(f"- ansible.builtin.raw: echo {kind} {{{{ inventory_hostname }}}} >>{log}\n{fault}")
            if fault is None:
                path.unlink()
        done = self._site.play(str(self._folder / "wrapper.yml"), "-e", json.dumps(self.variables))
        assert done.returncode == code, done.stdout + done.stderr
        return " ".join((done.stdout + done.stderr).split()), log.read_text().splitlines()


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(
        tmp_path, "127.0.227", eventstore_version="24.10.4", eventstore_tls="insecure", eventstore_discovery="seeds"
    )
    yield made
    made.remove()


def deploy_with_work(site: Site, playbook: str) -> dict[str, str]:
    """Deploy a cluster in which the playbook has something to do, and return its options."""
    if playbook == "promote":
        site.set_host("node4", eventstore_role="read_only")
    site.deploy()
    if playbook == "promote":
        site.set_host("node1", eventstore_role="read_only")
        site.set_host("node4", eventstore_role="voting")
    elif playbook == "scale":
        site.set_host("node4")
        site.set_host("node5")
    elif playbook == "move_data":
        for host in HOSTS:
            site.set_host(host, eventstore_data_dir=str(site.lab / host / "larger"))
    elif playbook == "rolling_upgrade":
        site.build(NEW)
        return {"eventstore_version": NEW, "upgrade_accept": NEW}
    return {"rolling_all": "cluster1"} if playbook == "rolling_restart" else {}


@pytest.mark.slow  # the next test
@pytest.mark.parametrize("playbook", take_slice(WITH_HOOKS, 3))
def test_no_failure_of_a_hook_is_lost(site: Site, playbook: str) -> None:
    project = Project(site, site.folder / "project", playbook, **deploy_with_work(site, playbook))
    pids = site.pids()
    said, ran = project.run(2, before=INVALID, after=None)
    assert "before.yml cannot be read" in said
    assert "eventstore_turn.after: there is no file" in said
    assert ran == []

    (drained,) = project.run(4, before=UNREACHABLE)[1]
    host = drained.removeprefix("before ")

    said, ran = project.run(2, after=UNDEFINED)
    assert "'balancer' is undefined" in said
    assert (ran, site.pids()) == ([f"after {host}", f"before {host}", f"after {host}"], pids)
    assert f"`rm {site.lab}/{host}/config/unfinished-hooks`" in said

    said, ran = project.run(2, after=FAILS_THE_SECOND_TIME)
    restarted = ran[1].removeprefix("before ")
    assert ran == [f"after {host}", f"before {restarted}", f"after {restarted}"]
    if playbook not in ("scale", "promote"):  # which print no summary after a failure
        assert f"hooks have NOT finished on {restarted}" in said
        assert f"on {restarted} " in said.rpartition("cluster1: ")[2].partition("NOT")[0]

    finished, begun = project.run(2, before=INCLUDES_NOTHING)[1]
    assert finished == f"after {restarted}"
    assert [f"before {path.parts[-3]}" for path in site.lab.glob("node?/config/unfinished-hooks")] == [begun]


def test_a_failed_include_fails_the_run_and_the_next_one_finishes_the_hooks(cluster: Site, tmp_path: Path) -> None:
    pids = cluster.pids()
    project = Project(cluster, tmp_path / "all", "rolling_restart", rolling_all="cluster1")
    said, (drained,) = project.run(2, before=INCLUDES_NOTHING)
    assert "nother host" not in said
    assert Project(cluster, tmp_path / "pending", "rolling_restart").run(0)[1] == [drained.replace("before", "after")]
    assert (cluster.pids(), cluster.files()) == (pids, cluster.deployed)


def test_a_turn_that_a_hook_ends_is_not_reported_as_done(cluster: Site, tmp_path: Path) -> None:
    pids = cluster.pids()
    said, ran = Project(cluster, tmp_path / "all", "rolling_restart", rolling_all="cluster1").run(
        2, before=ENDS_THE_HOST
    )
    assert (len(ran), cluster.pids()) == (3, pids)
    assert "NOT restarted on node1, node2, node3" in said
    assert "A hook has ended the turn of node1, node2, node3" in said
    assert sorted(Project(cluster, tmp_path / "pending", "rolling_restart").run(0)[1]) == [f"after {h}" for h in HOSTS]


@pytest.mark.slow  # test_a_failed_include_fails_the_run_and_the_next_one_finishes_the_hooks
@pytest.mark.parametrize(("fault", "code"), [(INCLUDES_NOTHING, 2), (UNREACHABLE, 4)], ids=["include", "unreachable"])
def test_a_hook_fails_while_all_hosts_are_in_the_batch(site: Site, fault: str, code: int) -> None:
    """That is so when a run finishes the hooks of an earlier one."""
    site.deploy()
    leader = f"node{site.nodes.index(site.master()) + 1}"
    (site.lab / leader / "config/database.yaml").touch()
    said, ran = Project(site, site.folder / "pending", "rolling_restart").run(code, before=fault)
    assert (ran, said.count("unreachable=0 failed=0")) == ([f"before {leader}"], 2)
    (site.lab / leader / "config/unfinished-hooks").write_text("operator@controller:4242\n")  # as 2.7.0 wrote it
    project, pids = Project(site, site.folder / "all", "rolling_restart", rolling_all="cluster1"), site.pids()
    attempts = ["after"] if fault == UNREACHABLE else ["after", "before", "after"]
    assert (project.run(code, after=fault)[1], site.pids()) == ([f"{kind} {leader}" for kind in attempts], pids)
    assert f"{leader}: an earlier run has not finished the 'after' hooks" in site.done("playbooks/start.yml")
    project = Project(site, site.folder / "later", "rolling_restart")
    assert project.run(0)[1][0] == f"after {leader}"
    assert not list(site.lab.glob("node?/config/unfinished-hooks"))


@pytest.mark.slow  # tests/unit/plugin_utils/steps/test_hook_steps.py
def test_after_a_failed_before_hook_the_next_run_succeeds(cluster: Site, tmp_path: Path) -> None:
    """The 'after' hook needs a variable of the 'before' hook. The next test has a host that needs no turn."""
    project = Project(cluster, tmp_path / "all", "rolling_restart", rolling_all="cluster1")
    (drained,) = project.run(2, before=UNDEFINED, after=NEEDS_THE_SILENCE)[1]
    pids, returned = cluster.pids(), drained.replace("before", "after")
    ran = project.run(0, before=OPENS_A_SILENCE, after=NEEDS_THE_SILENCE)[1]
    assert ran[:3] == [returned, drained, returned]
    assert (len(ran), cluster.pids() == pids) == (7, False)
    assert not list(cluster.lab.glob("node?/config/unfinished-hooks"))


@pytest.mark.slow  # tests/unit/plugin_utils/steps/test_hook_steps.py
def test_an_upgrade_that_pauses_leaves_no_host_drained(site: Site) -> None:
    """The 'before' hook fails on the last old host, which a run with upgrade_pause never restarts."""
    project = Project(site, site.folder / "project", "rolling_upgrade", **deploy_with_work(site, "rolling_upgrade"))
    project.variables["upgrade_pause"] = True
    assert len(project.run(0)[1]) == 4
    project.variables["upgrade_pause"] = False
    (drained,) = project.run(2, before=UNDEFINED)[1]
    pids, returned = site.pids(), drained.replace("before", "after")

    project.variables["upgrade_pause"] = True
    assert project.run(2, after=UNDEFINED)[1] == [returned, drained, returned]
    assert project.run(0, before=OPENS_A_SILENCE, after=NEEDS_THE_SILENCE)[1] == [returned, drained, returned]
    assert site.pids() == pids
    assert not list(site.lab.glob("node?/config/unfinished-hooks"))


@pytest.mark.slow  # tests/unit/playbooks/test_yaml_conditions.py
def test_hooks_do_not_wait_for_a_turn_after_the_last_step(site: Site) -> None:
    """The drained host is stopped when a conversion to one node resumes, and a conversion runs no hooks."""
    site.deploy()
    project = Project(site, site.folder / "project", "rolling_restart", rolling_all="cluster1")
    (drained,) = project.run(2, before=UNDEFINED)[1]
    last = drained.removeprefix("before ")
    lose_power(site, *HOSTS)
    for host in HOSTS:
        holds.acquire(str(site.lab / host / "config/database.yaml"), holds.SCALE, "a killed run")
        site.set_host(host, eventstore_leaving=host != last)

    (site.folder / "project").rename(site.folder / "earlier")
    project = Project(site, site.folder / "project", "scale", stop_cluster="cluster1")
    assert project.run(2, after=UNDEFINED)[1] == [f"after {last}", drained, f"after {last}"]
    assert project.run(0)[1] == [f"after {last}"]
    assert not list(site.lab.glob("node?/config/unfinished-hooks"))


def test_a_failed_after_hook_is_finished_also_without_a_before_hook(cluster: Site, tmp_path: Path) -> None:
    project = Project(cluster, tmp_path / "all", "rolling_restart", rolling_all="cluster1")
    project.variables["eventstore_turn"] = {"after": ["after.yml"]}
    (failed,) = project.run(2, after=UNDEFINED)[1]
    del project.variables["rolling_all"]
    assert project.run(0)[1] == [failed]
    assert not list(cluster.lab.glob("node?/config/unfinished-hooks"))
