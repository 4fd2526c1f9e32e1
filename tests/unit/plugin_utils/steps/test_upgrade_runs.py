# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of an upgrade in the order of the playbooks, with real notes and logs, and scripted nodes."""

from __future__ import annotations

import json
import os
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, UpgradeError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note, parse_note
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import upgrade_checks
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.upgrade_nodes import Leader
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import job_review
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import upgrade as steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import upgrade_review
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.upgrade_run import UpgradeRun
from tests.doubles import upgrades
from tests.doubles.logs import Writer
from tests.doubles.projections import BROKEN, FAULTED, HEALTHY, WELL, ScriptedLeader
from tests.doubles.waited_time import WaitedTime
from tests.support.advice import read_advice

OLD, NEW = "24.10.14", "26.0.4"
WITH_PROPERTIES = 0x527


class Cluster:
    """Stands for the nodes and the play. Each ``run`` is that of a new controller."""

    def __init__(self, folder: Path, clock: WaitedTime) -> None:
        self.folder, self.clock, self.log = folder, clock, Writer(folder / "db")
        self.versions, self.leader = dict.fromkeys(("es1", "es2", "es3"), OLD), "es3"
        self.projections = {version: ScriptedLeader(clock, p=[HEALTHY], old=[{0: FAULTED}]) for version in (OLD, NEW)}
        self.stopped = ""
        self.last: Result = {}
        self.of_hosts: Result = {}  # options that come from the inventory
        self.shown: list[str] = []
        self.moves, self.elections, self.obstacle = 0, 0, ""
        self.on_move: t.Callable[[], object] = bool
        self.backups = job_review.Review(ages=[job_review.Fact("Last backup", "3 h ago on es2", "")])
        self.append(WITH_PROPERTIES)  # of an earlier attempt
        self.append()

    def append(self, flags: int = 0x127) -> None:
        self.committed = self.log.write(b"order-1", flags=flags)
        self.log.close()

    def find_leader(self) -> Leader:
        version = self.versions[self.leader]
        return Leader(f"{self.leader}/database", version, 1, self.committed, self.projections[version].connect())

    def is_deposed(self, _leader: Leader) -> bool:
        if not self.elections:
            return False
        self.leader, self.elections = "es3", self.elections - 1
        return True

    def explain_no_switchover(self) -> str:
        return self.obstacle

    def move_leader(self, version: str) -> list[str]:
        self.on_move()
        if self.obstacle:
            raise GossipError(self.obstacle)
        self.leader = next(host for host, runs in self.versions.items() if runs == version)
        self.moves += 1
        return []

    def list_notes(self) -> list[Path]:
        return sorted(self.folder.glob("*.upgrade"))

    def run(self, to: str = NEW, *, check: bool = False, full_stop: bool = False, **given: object) -> str:
        self.shown.clear()
        inventory = {"eventstore_version": to, "eventstore_tls": "insecure", "eventstore_discovery": "seeds", **given}
        made = plan({host: {**inventory, "eventstore_int_ip": f"10.0.0.{host[-1]}"} for host in self.versions})
        for host, machine in made["hosts"].items():
            machine["nodes"][0]["config"] = str(self.folder / host)
            machine["nodes"][0]["options"]["Db"] = str(self.log.directory)
        left = [host for host, version in self.versions.items() if version != to]
        hop = {
            "from": OLD if to == NEW else NEW,
            "to": to,
            "nodes": [f"{host}/database" for host in left],
            "one_way": [1],
        }
        hostvars: Result = {host: {"preflight_look": self.look(host), **self.of_hosts} for host in self.versions}
        known = {"preflight_plan": made, "upgrade_previous": {"plan": made}, "hostvars": hostvars, **given}
        known["ansible_facts"] = {"es_gossip": {"master": self.leader}}
        known["upgrade_abandon"] = NEW if to == OLD else ""

        def step(function: t.Any, host: str = "es1") -> Result:
            result = upgrades.take(function, {**known, "inventory_hostname": host}, check=check)
            self.shown += result.get("warnings", ())
            self.changed |= result["changed"]
            return result

        self.changed = False
        upgrades.begin(hop if left else None, stops_all=full_stop)
        for host in self.versions:
            step(steps.inspect, host)
        step(steps.review)
        for host in self.versions:
            step(steps.write_note, host)
        for host in () if check else left:
            if full_stop or step(upgrades.take_turn, host)["is_now"]:
                self.versions[host] = to
        step(steps.finish)
        for host in self.versions:
            step(steps.forget, host)
        return "\n".join(self.shown)

    def look(self, host: str) -> Result:
        last = {"backup": {"name": f"of-{host}", "age": 5 if host == "es2" else 9}, **self.last}
        return {"running": host != self.stopped, "noted": {"last": last}}


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    made = Cluster(tmp_path, WaitedTime(monkeypatch))
    upgrades.isolate(monkeypatch, tmp_path)
    monkeypatch.setattr(job_review, "review_hosts", lambda _task, _states: made.backups)
    monkeypatch.setattr(UpgradeRun, "connect", lambda _run: made)
    for each in (upgrade_review, upgrade_checks):
        monkeypatch.setattr(each, "show", made.shown.append)
    return made


def list_playbooks(text: object) -> list[str]:
    return [command.playbook for advice in read_advice(str(text)) for command in advice.commands]


def test_a_healthy_upgrade_checks_once_and_leaves_no_note(cluster: Cluster) -> None:
    said = cluster.run()
    assert said.count("1 of 1 projections have passed") == 1
    assert "Last backup: 3 h ago on es2" in said
    assert "do not work" not in said
    assert (set(cluster.versions.values()), cluster.moves, cluster.list_notes()) == ({NEW}, 1, [])


def test_without_projections_nothing_is_awaited(cluster: Cluster) -> None:
    cluster.projections[OLD].starts = {}
    cluster.run()
    assert (cluster.clock.now, cluster.moves) == (0, 0)


def test_a_dry_run_warns_of_backups_and_writes_nothing(cluster: Cluster) -> None:
    cluster.backups = cluster.backups._replace(faults=["the job backup has failed on es1"])
    assert "no way back: the job backup has failed" in cluster.run(check=True, upgrade_pause=True)
    assert (cluster.list_notes(), cluster.moves) == ([], 0)


def test_the_suggested_backup_is_of_a_host_with_the_old_version(cluster: Cluster) -> None:
    cluster.backups = cluster.backups._replace(faults=["the job backup has failed on es1"])
    assert "--limit" not in cluster.run(check=True)
    cluster.versions["es1"] = NEW
    assert f"backup -e eventstore_version={OLD} --limit es2" in cluster.run(check=True)


@pytest.mark.parametrize("route", ["rolling", "election", "half done", "single", "full stop"])
def test_a_broken_projection_fails_every_run_until_it_is_named(cluster: Cluster, route: str) -> None:
    cluster.projections[NEW].starts["p"] = [BROKEN]
    cluster.elections = int(route == "election")
    cluster.versions["es1"] = NEW if route == "half done" else OLD
    if route == "single":
        cluster.versions, cluster.leader = {"es1": OLD}, "es1"
    is_finished = route in ("single", "full stop")
    for ignored in ("", "pp"):
        with pytest.raises(UpgradeError, match=r"26.0.4: p \(Unexpected token[^;]*$") as failure:
            cluster.run(full_stop=route == "full stop", upgrade_ignore_projections=ignored)
        assert list_playbooks(failure.value) == (
            ["restore", "stop", "restore"] if is_finished else ["move_leader", "rolling_upgrade"]
        )
        assert list(cluster.versions.values()).count(OLD) == (not is_finished)
    cluster.run(upgrade_ignore_projections="q, p")
    assert (set(cluster.versions.values()), cluster.list_notes()) == ({NEW}, [])


@pytest.mark.parametrize(("age_s", "source"), [(10, "restore_until=20"), (9000, "backup_name=of-es2")])
def test_the_restore_goes_back_to_before_the_upgrade(cluster: Cluster, age_s: int, source: str) -> None:
    cluster.projections[NEW].starts["p"] = [BROKEN]
    for cluster.last in ({"uploaded": {"age": age_s}}, {"backup": {"name": "of-the-new-version", "age": 0}}):
        with pytest.raises(UpgradeError, match=f"preflight_last_version={OLD} -e {source}"):
            cluster.run(full_stop=True)


def test_an_old_note_blames_nothing_on_a_finished_upgrade(cluster: Cluster) -> None:
    cluster.run(upgrade_pause=True)
    cluster.projections[NEW].starts["p"] = [BROKEN]
    for path in cluster.list_notes():
        os.utime(path, (0, 0))
    with pytest.raises(UpgradeError, match="you can still go back"):
        cluster.run()
    cluster.versions["es3"] = NEW
    with pytest.raises(UpgradeError, match="only a restore goes back"):  # the last run has renewed the note
        cluster.run()
    for path in cluster.list_notes():
        os.utime(path, (0, 0))
    assert (cluster.run(), cluster.list_notes()) == ("", [])


def test_the_notes_tell_a_pause_from_a_failure(cluster: Cluster) -> None:
    cluster.run(upgrade_pause=True)
    assert {parse_note(path.read_text()).is_paused for path in cluster.list_notes()} == {True}
    cluster.projections[NEW].starts["p"] = [BROKEN]
    with pytest.raises(UpgradeError):
        cluster.run()
    assert {parse_note(path.read_text()).is_paused for path in cluster.list_notes()} == {False}


def test_a_stopped_old_host_is_not_offered_as_the_leader(cluster: Cluster) -> None:
    cluster.run(upgrade_pause=True)
    cluster.projections[NEW].starts["p"], cluster.stopped = [BROKEN], "es3"
    with pytest.raises(UpgradeError) as failure:
        cluster.run()
    assert (list_playbooks(failure.value), cluster.versions["es3"]) == (["rolling_upgrade"], OLD)


def test_a_fault_during_the_last_restart_fails_the_run(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    def show(name: str) -> Result:
        return {"name": name, **(FAULTED if cluster.versions["es3"] == NEW else WELL)}

    monkeypatch.setattr(cluster.projections[NEW], "_show", show)
    with pytest.raises(UpgradeError, match="only a restore goes back"):
        cluster.run()


def test_a_run_without_the_password_does_not_pass_a_noted_projection(cluster: Cluster) -> None:
    cluster.projections[NEW].status = 401
    with pytest.raises(UpgradeError, match=r"could not be checked.*upgrade_ignore_projections=p"):
        cluster.run()
    assert cluster.versions["es3"] == OLD


def test_a_leader_of_5_x_that_wants_a_user_does_not_fail_the_upgrade(cluster: Cluster) -> None:
    cluster.versions["es3"], cluster.projections["5.0.11"] = "5.0.11", cluster.projections[NEW]
    cluster.projections[NEW].status = 401
    upgrade = upgrade_checks.Upgrade(MagicMock(), t.cast("t.Any", cluster), Note("4.1.4", "5.0.11", projections=["p"]))
    upgrade.check_at_end([], was_checked=False)
    assert "The projections were not checked" in upgrade.warnings[0]


def test_an_upgrade_without_any_password_warns_and_cannot_pause(cluster: Cluster) -> None:
    cluster.projections[OLD].status, cluster.obstacle = 401, "this needs a user"
    with pytest.raises(UpgradeError, match="upgrade_pause needs a switchover"):
        cluster.run(upgrade_pause=True)
    assert cluster.list_notes() == []
    assert "cannot check them" in cluster.run()


def test_a_pause_can_be_repeated_and_abandoned(cluster: Cluster) -> None:
    for changed in (True, False):
        assert "one append to two streams shuts down every node of 24.10.14" in cluster.run(upgrade_pause=True)
        assert (cluster.versions["es3"], cluster.leader, cluster.changed) == (OLD, "es1", changed)
        cluster.append()
    cluster.list_notes()[0].write_text("{")
    said = cluster.run(OLD)
    assert all(words in said for words in ("No append since", "does not correct", "on es1 is ignored"))
    assert (set(cluster.versions.values()), cluster.leader, cluster.list_notes()) == ({OLD}, "es3", [])


@pytest.mark.parametrize("leader", ["es1", "es3"])
def test_a_new_append_needs_consent_whoever_leads(cluster: Cluster, leader: str) -> None:
    cluster.run(upgrade_pause=True)
    cluster.append(WITH_PROPERTIES)
    cluster.append()
    cluster.run(upgrade_pause=True)
    cluster.leader = leader
    with pytest.raises(UpgradeError, match=r"0@order-1 of .* has properties") as refusal:
        cluster.run(OLD, upgrade_accept=NEW)
    assert str(refusal.value) in cluster.run(OLD, check=True)
    assert (cluster.leader, cluster.versions["es1"]) == (leader, NEW)
    cluster.of_hosts = {"upgrade_accept": OLD}  # as after a reverted merge
    with pytest.raises(UpgradeError, match="has properties"):
        cluster.run(OLD, upgrade_accept=OLD)
    cluster.of_hosts = {}
    assert "has properties" in cluster.run(OLD, upgrade_accept=OLD)
    assert cluster.leader == "es3"


@pytest.mark.parametrize("trouble", ["append", "no switchover"])
def test_the_log_is_clean_only_under_an_old_leader(cluster: Cluster, trouble: str) -> None:
    cluster.run(upgrade_pause=True)
    cluster.on_move = lambda: (
        cluster.append(WITH_PROPERTIES) if trouble == "append" else setattr(cluster, "obstacle", "no")
    )
    with pytest.raises(UpgradeError, match="rollback-unsafe"):
        cluster.run(OLD)
    assert cluster.versions["es1"] == NEW
    assert "rollback-unsafe" in cluster.run(OLD, check=True)


@pytest.mark.parametrize("missing", ["*.upgrade", "db/writer.chk"])
def test_an_unknown_log_needs_consent_under_a_new_leader(cluster: Cluster, missing: str) -> None:
    cluster.run(upgrade_pause=True)
    for path in cluster.folder.glob(missing):
        path.unlink()
    cluster.run(upgrade_pause=True)  # which must not note the present end of the log
    with pytest.raises(UpgradeError, match="The log was not checked"):
        cluster.run(OLD)
    assert cluster.leader == "es1"
    cluster.leader = "es3"
    assert "The log was not checked" in cluster.run(OLD)


def test_the_note_of_another_upgrade_is_not_used(cluster: Cluster) -> None:
    cluster.versions["es1"] = NEW
    (cluster.folder / "es1.upgrade").write_text(json.dumps({"format": 1, "old": "23.10.8", "new": NEW, "position": 0}))
    assert "no host has noted" in cluster.run(OLD)


def test_a_chunk_size_that_the_data_lack_is_refused(cluster: Cluster) -> None:
    with pytest.raises(TaskFailure, match="ChunkSize is 536870912, but the chunks have 65536 bytes"):
        cluster.run(eventstore_database_options={"ChunkSize": 2**29})
    assert cluster.list_notes() == []
