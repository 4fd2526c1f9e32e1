# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook apply finds due, what it refuses, and when the next of its playbooks may run."""

from __future__ import annotations

import functools
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import all_definitions, streams, users
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.definitions import (
    DEPLOY_OPTION,
    VersionRefusal,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    checked_numbers,
    last_verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.describe import describe_planned
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import summary
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import refusals
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note, format_note
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import Hold
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import findings, kept_secrets, kept_users
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import agenda
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.agenda import Part
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    apply,
    apply_checks,
    apply_restarts,
    filter_signs,
)
from tests.doubles.logs import Writer
from tests.doubles.steps import make_task

OLD, NEW = "24.10.14", "26.0.4"
GOSSIP: t.Any = {"healthy": True, "has_quorum": True, "master": {"name": "es1/database"}, "members": [], "problems": []}
PENDING = {"results": [{"item": "database", "restart_needed": ["StatsPeriodSec has changed"]}]}
SET_DEFINITIONS = apply.definitions.apply
CHECK_UPGRADE = refusals.check
LIST_PENDING_CHANGES = apply_checks.requirements.list_pending_changes


class Cluster:
    """Deployed hosts, an inventory, and stand-ins for the checks that belong to the other playbooks."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.looks: dict[str, t.Any] = {}
        self.version, self.failed, self.excluded = OLD, list[str](), list[str]()
        self.verdict = findings.Verdict(GOSSIP)
        self.host_vars: dict[str, t.Any] = {}
        self.reasons, self.users, self.changes = list[str](), mock.Mock(return_value=([], [])), mock.Mock()
        self.changes.return_value = {"changes": []}
        self.backlog, self.with_filter, self.is_verified = False, dict[str, bool](), False
        self.deploy(3)
        patch.setattr(kept_secrets, "read", lambda _task: kept_secrets.Secrets())
        patch.setattr(apply_checks.requirements, "check_hosts", lambda *_given: self.verdict)
        patch.setattr(apply_checks.requirements, "list_pending_changes", lambda *_given: [])
        patch.setattr(apply_checks, "_check_later_site", mock.Mock())
        patch.setattr(apply_checks.decisions, "list_problems", lambda *_given: [])
        patch.setattr(refusals, "check", self._check_upgrade)
        patch.setattr(apply_restarts, "list_undeployed_options", lambda *_given: [])
        patch.setattr(apply_restarts.deploy_services, "predict_restarts", lambda _task: {"database": self.reasons})
        patch.setattr(
            apply_restarts, "_ask_for_filters", lambda _task, names: dict.fromkeys(names, False) | self.with_filter
        )
        patch.setattr(apply_restarts, "_is_verified", lambda *_given: self.is_verified)
        patch.setattr(apply.access, "list_unplanned_options", lambda _task: set())
        patch.setattr(apply.access, "update", self.users)
        patch.setattr(apply.first_passwords, "read_request", lambda _task: None)
        patch.setattr(apply.backlogs, "has_backlog", lambda _task: self.backlog)
        patch.setattr(apply.backlogs, "protect", mock.Mock(side_effect=ServiceError("a group would skip events")))
        patch.setattr(apply.definitions, "has_entries", lambda _task: True)
        patch.setattr(apply.definitions, "apply", self.changes)
        self.certificates = mock.Mock(return_value=mock.Mock(new_root=""))
        patch.setattr(apply.node_certificates, "install", self.certificates)

    def deploy(self, count: int, size: int = 0) -> None:
        self.looks = {}
        for number in range(1, count + 1):
            server = {"name": "database", "is_ours": True, "running": True, "version": OLD}
            server["options"] = {"StreamExistenceFilterSize": 0}
            node = {"name": "database", "running": True, "cluster_size": size or count, "has_data": True}
            self.looks[f"es{number}"] = {"running": [{}], "nodes": [node], "deployed": {"nodes": [server]}}

    def _check_upgrade(self, *given: t.Any) -> refusals.Verdict:
        hop: t.Any = {"from": OLD, "to": NEW, "nodes": [f"{host}/database" for host in self.looks]}
        return refusals.Verdict(hop, [], "" if given[-1].accept == NEW else "Not upgraded")

    def on(self, host: str = "es1", *, check: bool = False, **variables: object) -> t.Any:
        common = {"eventstore_version": self.version, "eventstore_discovery": "seeds"}
        made = plan({name: {**common, "eventstore_int_ip": f"10.0.0.{name[-1]}"} for name in self.looks})
        begun = [name for name in self.looks if name not in self.excluded]
        known: dict[str, t.Any] = {
            "inventory_hostname": host,
            "preflight_plan": made,
            "preflight_look": self.looks[host],
            "hostvars": {name: {"preflight_look": look, **variables} for name, look in self.looks.items()},
            "ansible_play_hosts_all": begun,
            "ansible_play_hosts": [name for name in begun if name not in self.failed],
        }
        for name, own in self.host_vars.items():
            known["hostvars"][name].update(own)
        task: t.Any = make_task({**known, **variables}, check=check)
        task.run_step = lambda _name, given, **_how: apply.compare(task, will_restart=given["will_restart"])
        return task

    def decide(self, **variables: t.Any) -> dict[str, str]:
        """Take the steps before the first change, and return what is due."""
        on = functools.partial(self.on, **variables)
        apply.check(on())
        for host in self.looks:
            apply.foresee(on(host))
        apply.decide(on())
        return {due.playbook: due.reason for due in agenda.load().describe()}

    def refuse(self, **variables: t.Any) -> str:
        with pytest.raises((TaskFailure, ConfigError, ServiceError)) as refusal:
            self.decide(**variables)
        assert not agenda.load().released
        return str(refusal.value)

    def finish(self, part: Part, *, check: bool = False, **results: object) -> list[Part]:
        """Hand in the summary of a part, and return those that may run."""
        task = self.on(check=check, services_results=results, **{agenda.VARIABLE: part.value})
        lines = [*summary.list_pending_restarts({"es1": results}, is_dry_run=check), "done"]
        agenda.take_summary(task, GOSSIP, lines, has_changes=False)
        return [each for each in Part if not agenda.is_skipped(each, is_planning=False)]


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    return Cluster(monkeypatch)


def test_each_playbook_waits_for_the_summary_of_the_one_before(cluster: Cluster) -> None:
    cluster.changes.return_value = {"changes": ["user shop: created", "projection p: created"]}
    assert cluster.decide()["definitions"] == "projection p: created"
    assert agenda.load().released == [Part.SITE]
    assert agenda.is_skipped(Part.SITE, is_planning=True)
    assert cluster.finish(Part.SITE, **PENDING) == [Part.SITE, Part.RESTART]  # which was not foreseen
    assert agenda.load().lines == {Part.SITE: ["done"]}
    assert cluster.finish(Part.RESTART) == [Part.SITE, Part.RESTART, Part.DEFINITIONS]


def test_nothing_follows_a_failed_host(cluster: Cluster) -> None:
    cluster.decide()
    cluster.failed = ["es2"]
    assert cluster.finish(Part.SITE, **PENDING) == [Part.SITE]
    with pytest.raises(TaskFailure, match="host-failed: es2"):
        apply.conclude(cluster.on())


def test_a_dry_run_lists_every_restart_and_runs_only_the_first_playbook(cluster: Cluster) -> None:
    cluster.reasons = ["the unit would change"]
    assert list(cluster.decide()) == ["site"]
    assert "the unit would change. Restarts es1, es2, es3" in cluster.decide(check=True)["rolling_restart"]
    assert cluster.finish(Part.SITE, check=True, **PENDING) == [Part.SITE]
    assert summary.RESTART not in agenda.load().lines[Part.SITE]


def test_only_a_dry_run_may_end_without_all_summaries(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    tell = mock.Mock()
    monkeypatch.setattr(apply.report, "tell", tell)
    cluster.decide(check=True)
    apply.conclude(cluster.on(check=True))
    assert tell.call_args.kwargs["lines"] == ["cluster1: site would run (check mode)"]
    cluster.finish(Part.SITE, **PENDING)
    with pytest.raises(TaskFailure, match="has not finished"):
        apply.conclude(cluster.on())


def test_hooks_of_an_earlier_run_are_finished_without_a_pending_restart(cluster: Cluster) -> None:
    cluster.decide(services_hooks={"is_unfinished": True})
    assert cluster.finish(Part.SITE) == [Part.SITE, Part.RESTART]


def test_the_start_of_a_stopped_node_is_due(cluster: Cluster) -> None:
    cluster.looks["es2"]["deployed"]["nodes"][0]["running"] = False
    assert "starts es2/database" in cluster.decide()["site"]


@pytest.mark.parametrize(
    ("name", "value", "playbook"),
    [
        ("stop_cluster", "cluster1", "scale"),
        ("new_cluster", "cluster1", "site"),
        ("upgrade_pause", "true", "rolling_upgrade"),
        ("reset_projections", ["p"], "definitions"),
        ("preflight_last_version", OLD, "site"),
    ],
)
def test_a_confirmation_is_refused(cluster: Cluster, name: str, value: object, playbook: str) -> None:
    assert f"eventstore.cluster.{playbook} -e {name}=" in cluster.refuse(**{name: value})


@pytest.mark.parametrize(("name", "value"), [("stop_cluster", "cluster1"), ("preflight_last_version", OLD)])
def test_a_confirmation_among_the_variables_of_another_host_is_refused(cluster: Cluster, name: str, value: str) -> None:
    cluster.host_vars = {"es3": {name: value}}
    assert f"es3: playbook apply does not take {name}" in cluster.refuse()


def test_a_part_of_the_cluster_is_refused(cluster: Cluster) -> None:
    cluster.excluded = ["es3"]
    assert "--limit excludes es3" in cluster.refuse()
    cluster.excluded, cluster.failed = [], ["es3"]
    assert "host-failed: es3" in cluster.refuse()


@pytest.mark.parametrize(
    ("state", "code"),
    [({"hold": Hold("patch", "ann", "noon")._asdict()}, "held"), ({"restore": "B@1"}, "restore-unfinished")],
)
def test_unfinished_work_is_refused(cluster: Cluster, state: t.Any, code: str) -> None:
    cluster.looks["es2"]["nodes"][0].update(state)
    assert f"- {code}: es2/database" in cluster.refuse()


def test_another_port_together_with_more_hosts_is_refused_before_the_nodes_are_asked_there(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(apply_checks.requirements, "list_pending_changes", LIST_PENDING_CHANGES)
    monkeypatch.setattr(apply_checks.scale, "ask_nodes", mock.Mock(side_effect=ServiceError("no node answers")))
    for host, machine in cluster.on().plan["hosts"].items():
        (node,) = machine["nodes"]
        deployed = describe_planned(
            "database", node["name"], {**node, "options": node["options"] | {"NodePort": 1}}, OLD
        )
        cluster.looks[host]["deployed"] = {"nodes": [deployed], "managers": []}
    cluster.looks |= {host: {"nodes": [], "deployed": {"nodes": [], "managers": []}} for host in ("es4", "es5")}
    assert "several changes: make one at a time" in cluster.refuse()


def test_a_replica_that_runs_but_has_left_the_inventory_is_refused(cluster: Cluster) -> None:
    stranger = Problem("unexpected-member", "10.0.0.4:2113 is a member", "").facts()
    cluster.verdict = findings.Verdict({**GOSSIP, "problems": [stranger]})
    refusal = cluster.refuse()
    assert "10.0.0.4:2113" in refusal
    assert "eventstore_leaving: true" in refusal


@pytest.mark.parametrize("check", [True, False])
@pytest.mark.parametrize(
    ("former", "playbook"), [({"Db": "/former"}, "move_data"), ({"ReplicationPort": 1999}, "stop")]
)
def test_a_change_that_no_part_makes_is_refused(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, former: t.Any, playbook: str, check: bool
) -> None:
    monkeypatch.setattr(apply_checks.requirements, "list_pending_changes", LIST_PENDING_CHANGES)
    for host, machine in cluster.on().plan["hosts"].items():
        (node,) = machine["nodes"]
        deployed = describe_planned("database", node["name"], {**node, "options": node["options"] | former}, OLD)
        cluster.looks[host]["deployed"] = {"nodes": [deployed], "managers": []}
        cluster.looks[host]["nodes"][0]["has_data"] = "Db" not in former  # in the planned directory
    assert f"eventstore.cluster.{playbook}" in cluster.refuse(check=check)


def test_empty_hosts_with_backups_are_refused(cluster: Cluster) -> None:
    cluster.verdict = findings.Verdict(GOSSIP, backups=findings.Backups("the controller has backups"))
    assert "the controller has backups" in cluster.refuse()


def test_a_hung_node_is_refused(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster.verdict = findings.Verdict({**GOSSIP, "healthy": False})
    monkeypatch.setattr(apply_checks.waits, "list_hung_hosts", lambda *_given: ["es3"])
    assert "the servers on es3 hang" in cluster.refuse()


def test_a_new_root_and_another_password_are_refused(cluster: Cluster) -> None:
    cluster.users.return_value = ([], [Problem("access-differs", "the password of shop differs", "")])
    assert "the password of shop" in cluster.refuse()
    cluster.certificates.return_value.new_root = "CN=Other"
    assert "eventstore.cluster.renew_certificates" in cluster.refuse()


def test_a_new_root_is_refused_also_while_all_nodes_are_stopped(cluster: Cluster) -> None:
    for look in cluster.looks.values():
        look["running"] = []
    cluster.certificates.return_value.new_root = "CN=Other"
    refusal = cluster.refuse()
    assert "must first trust the new root CA" in refusal
    assert "eventstore.cluster.site" in refusal


@pytest.mark.parametrize("is_compared", [True, False], ids=["before any change", "at its turn"])
def test_definitions_may_not_change_the_default_acl(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, is_compared: bool
) -> None:
    """The ACL has what the inventory gives, but playbook definitions would take write_metadata from everyone."""
    given = {"user_streams": {right: ["shop"] for right in ("read", "write", "delete")}}
    found = streams._read_acl({}) | streams.DefaultAcl(given).given
    monkeypatch.setattr(streams.DefaultAcl, "look", lambda *_given: found)
    monkeypatch.setattr(streams.DefaultAcl, "check", mock.Mock())
    monkeypatch.setattr(apply.definitions, "apply", SET_DEFINITIONS)
    monkeypatch.setattr(apply.definitions, "_read_entries", lambda *_given: [])
    monkeypatch.setattr(apply.definitions, "_read_variables", lambda *_given: {"users": [], "default_acl": given})
    monkeypatch.setattr(apply.definitions.nodes, "find_living_nodes", mock.MagicMock())
    monkeypatch.setattr(all_definitions, "Admin", mock.Mock())
    monkeypatch.setattr(all_definitions.definitions, "Leader", mock.Mock())
    monkeypatch.setattr(Task, "load_trust", mock.Mock())
    monkeypatch.setattr(Task, "read_login", mock.Mock())
    assert SET_DEFINITIONS(cluster.on(check=True))["changes"] == ["default ACL of streams: user_streams.write_metadata"]

    task = cluster.on(check=True, **({} if is_compared else {agenda.VARIABLE: Part.DEFINITIONS.value}))
    compare = functools.partial(apply._try_definitions, will_restart=True, will_upgrade=True)
    with pytest.raises(ConfigError, match=r"write_metadata.*eventstore\.cluster\.definitions"):
        (compare if is_compared else SET_DEFINITIONS)(task)


def test_with_ldap_the_default_acl_is_compared_also_without_other_definitions(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(apply.definitions, "has_entries", lambda _task: False)
    monkeypatch.setattr(apply.admin_login, "uses_internal_users", lambda _plan: False)
    acl = {"user_streams": {"write": ["shop"]}}
    cluster.changes.side_effect = ConfigError("the default ACL differs")
    assert "the default ACL differs" in cluster.refuse(eventstore_default_acl=acl)
    assert cluster.changes.call_args.kwargs == {"keeps_acl": True}
    assert list(cluster.decide()) == ["site"]
    cluster.changes.side_effect = None
    assert list(cluster.decide(eventstore_default_acl=acl)) == ["site"]


def test_with_oauth_a_default_acl_is_refused_because_no_playbook_can_set_it(cluster: Cluster) -> None:
    planned = cluster.on().plan
    for machine in planned["hosts"].values():
        machine["nodes"][0]["options"]["AuthenticationType"] = "OAuth"
    refusal = cluster.refuse(preflight_plan=planned, eventstore_default_acl={"user_streams": {"write": ["shop"]}})
    assert "eventstore_default_acl: with OAuth" in refusal
    assert "site" in cluster.decide(preflight_plan=planned)


@pytest.mark.parametrize("is_dry_run", [True, False])
def test_the_comparison_in_a_real_run_leaves_new_passwords_to_site(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, is_dry_run: bool
) -> None:
    monkeypatch.setattr(kept_secrets, "change", change := mock.Mock())
    monkeypatch.setattr(kept_secrets, "require_majority", mock.Mock())
    task = cluster.on(check=True, ansible_check_mode=is_dry_run)
    (user,) = kept_users.provide(task, [users.Wanted("shop", None, generate_password=True)])
    assert user.password
    assert change.called is is_dry_run


@pytest.mark.parametrize(
    ("obstacle", "said"), [("single", "no client can write"), ("disk", "disk-full"), ("backlog", "skip events")]
)
def test_an_obstacle_counts_only_for_a_restart_and_before_site(cluster: Cluster, obstacle: str, said: str) -> None:
    cluster.deploy(1 if obstacle == "single" else 3)
    cluster.looks["es1"]["full_disks"] = [Problem("disk-full", "it is full", "").facts()] if obstacle == "disk" else []
    cluster.backlog, cluster.reasons = obstacle == "backlog", ["the unit would change"]
    assert said in cluster.refuse()
    cluster.reasons = []
    assert list(cluster.decide()) == ["site"]


def test_a_node_that_does_not_tell_may_have_the_filter_if_a_host_has_its_file(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(apply_restarts, "_ask_for_filters", lambda _task, _names: {"es1/database": False})
    monkeypatch.setattr(filter_signs, "_may_have_had_filter", lambda _task, host: host == "es1")
    assert "stream-filter-on: es2/database, es3/database" in cluster.refuse()


def test_the_filter_stays_on_until_the_data_are_verified(cluster: Cluster) -> None:
    cluster.with_filter = {"es2/database": True}  # although site has written its file
    assert "stream-filter-on: es2/database" in cluster.refuse()
    cluster.is_verified = True
    assert cluster.decide()


@pytest.mark.parametrize(
    ("last", "age_s", "has_passed"),
    [(-1, 0, True), (100, 0, True), (101, 0, False), (-1, 5000, False), (None, 0, False)],
)
def test_a_verification_counts_if_it_is_recent_and_has_accepted_all_numbers(
    tmp_path: Path, last: int | None, age_s: int, has_passed: bool
) -> None:
    log = Writer(tmp_path / "db")
    log.write(b"order-1")
    log.close()
    last_verification.write(log.directory, last_verification.Record(time.time() - age_s, {}))
    if last is not None:
        checked: t.Any = checked_numbers.describe(log.directory, tmp_path / "index")
        checked_numbers.write(log.directory, checked._replace(last=last))
    assert checked_numbers.has_passed(log.directory, accepted=100, within_s=3600) is has_passed


def test_an_upgrade_needs_its_confirmation_also_in_a_dry_run(cluster: Cluster) -> None:
    cluster.version = NEW
    assert f"`upgrade_accept: {NEW}` into the inventory" in cluster.refuse(check=True)
    assert list(cluster.decide(upgrade_accept=NEW)) == ["rolling_upgrade", "site"]
    assert not agenda.takes_over_inspection(Part.SITE)


@pytest.mark.parametrize("check", [True, False])
def test_an_upgrade_with_a_full_stop_is_refused_despite_its_confirmation(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, check: bool
) -> None:
    monkeypatch.setattr(refusals, "check", CHECK_UPGRADE)
    members = []
    for host, look in cluster.looks.items():
        look["deployed"]["nodes"][0]["version"] = "5.0.11"
        running = {"es_version": "5.0.11.0", "answers": True, "state": "Master" if host == "es1" else "Slave"}
        members.append({"name": f"{host}/database", "host": host, **running})
    cluster.verdict = findings.Verdict({**GOSSIP, "members": members, "views": [], "quorum_size": 2, "cluster_size": 3})
    cluster.version = "20.10.6"
    refusal = cluster.refuse(check=check, upgrade_accept=cluster.version)
    assert "this upgrade needs a full stop" in refusal
    assert "eventstore.cluster.full_stop_upgrade" in refusal
    assert "into the inventory" not in refusal


@pytest.mark.parametrize(
    ("is_paused", "said"), [(True, "paused on purpose, with"), (None, "does not tell"), (False, "")]
)
def test_only_a_killed_upgrade_goes_on(cluster: Cluster, is_paused: bool | None, said: str) -> None:
    cluster.version = cluster.looks["es1"]["deployed"]["nodes"][0]["version"] = NEW
    notes.keep(apply._UPGRADE_NOTES.of("es1"), format_note(Note(OLD, NEW, is_paused=is_paused)))
    if said:
        assert said in cluster.refuse(upgrade_accept=NEW)
    else:
        assert "rolling_upgrade" in cluster.decide(upgrade_accept=NEW)


@pytest.mark.parametrize(
    ("count", "size", "version", "said"),
    [
        (3, 5, OLD, "shrink from 5 nodes to 3"),
        (3, 1, OLD, "the single node becomes a cluster"),
        (5, 3, NEW, "one change at a time"),
        (1, 1, NEW, "while a node is upgraded"),
    ],
)
def test_sizes_that_need_a_person(cluster: Cluster, count: int, size: int, version: str, said: str) -> None:
    cluster.deploy(count, size)
    cluster.version = version
    assert said in cluster.refuse(upgrade_accept=NEW)


@pytest.mark.parametrize(
    ("error", "version", "waits"),
    [
        (ConfigError("needs a reset"), NEW, False),
        (ConfigError("projections are off", remedies=[DEPLOY_OPTION]), OLD, False),
        (ConfigError("projections are off", remedies=[DEPLOY_OPTION]), NEW, True),
        (VersionRefusal("no second engine"), OLD, False),
        (VersionRefusal("no second engine"), NEW, True),
    ],
)
def test_a_definition_waits_only_for_what_the_merge_brings(
    cluster: Cluster, error: ConfigError, version: str, waits: bool
) -> None:
    cluster.changes.side_effect, cluster.version = error, version
    said = cluster.decide(upgrade_accept=NEW)["definitions"] if waits else cluster.refuse(upgrade_accept=NEW)
    assert error.problem in said
