# SPDX-License-Identifier: GPL-3.0-or-later
"""What the steps of an upgrade share: the notes of the playbook, the operator's options, and the way to the hosts."""

from __future__ import annotations

import functools
import typing as t
from pathlib import Path

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import split_list
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.checks.all_machines import collect_preflight_results
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.deploy.upgrade import host_files, status, way_back
from ...module_utils.deploy.upgrade.new_appends import Search, find_new_appends
from ...module_utils.deploy.upgrade.note import SUFFIX
from ...module_utils.deploy.upgrade.note import Note as HostNote
from ...module_utils.host.coordination import ModuleFailed, Note, Notes
from ...module_utils.service.units.planned import locate_data
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..deploy import upgrade_scan
from ..deploy.upgrade_checks import Rollback, Upgrade
from ..deploy.upgrade_nodes import Nodes
from ..service.schedule import Stage, find_stage
from ..service.service_calls import Intent
from ..service.switchover import Operator

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.config.state_types import HostStates
    from ...module_utils.deploy.upgrade.report import HopFacts
    from ..common.step import Task
    from ..service.service_calls import State

FULL_STOP = "full_stop_upgrade"
# The variable with the result of the step upgrade.plan_previous. A plan has secrets, so it cannot be a note.
PREVIOUS = "upgrade_previous"


class Decision(t.NamedTuple):
    """``hop``: None if all nodes have the planned version. ``stops_all``: the playbook is full_stop_upgrade."""

    hop: HopFacts | None
    stops_all: bool


class Review(t.NamedTuple):
    """The outcome of the checks before the first change.

    ``note``: for the hosts; None if the run neither changes the version nor repeats a check.
    ``position``: on the way back, where the next search of the log begins. ``disabled``: the projections to enable.
    """

    note: HostNote | None
    position: int | None = None
    disabled: t.Sequence[str] = ()


DECISION = Note[Decision]("upgrade decision", lasts_for_playbook=True)
FOUND = Notes[host_files.Found]("upgrade found")
REVIEW = Note[Review]("upgrade review", lasts_for_playbook=True)
IS_CHECKED = Note[bool]("upgrade checked", lasts_for_playbook=True)  # the projections, under a new leader
FAILURE = Notes[str]("upgrade failure", lasts_for_playbook=True)  # why a host has not started


class UpgradeRun:
    """An upgrade, as any step after ``upgrade.decide`` sees it."""

    def __init__(self, task: Task) -> None:
        self.task, self.plan = task, task.plan
        self.hop, self.stops_all = notes.need(DECISION)
        self.given = read_given(task.variables, task._templar)

    @functools.cached_property
    def review(self) -> Review:
        return notes.need(REVIEW)

    @property
    def previous(self) -> Plan:
        """The plan with which the nodes have run until now."""
        return t.cast("Plan", self.task.variables[PREVIOUS]["plan"])

    @property
    def goes_back(self) -> bool:
        return bool(self.given.read("upgrade_abandon"))

    @property
    def pauses(self) -> bool:
        return bool(self.hop and self.given.read(way_back.PAUSE))

    @property
    def changing_nodes(self) -> list[str]:
        """The nodes that lacked the planned version when the run began."""
        return self.hop["nodes"] if self.hop else []

    @property
    def changing_hosts(self) -> list[str]:
        return status.list_changing_hosts(self.hop)

    @property
    def has_begun(self) -> bool:
        """Whether an earlier run has upgraded a node."""
        remaining = [machine for host, machine in self.plan["hosts"].items() if host not in list_lost(self.plan)]
        return len(self.changing_nodes) < sum(len(each["nodes"]) for each in remaining)

    def list_old_voters(self) -> list[str]:
        """Return the hosts with a voting node that this run has yet to upgrade."""
        hosts = way_back.list_voting_hosts(self.plan, self.changing_nodes)
        return [host for host in hosts if find_stage(host) not in (Stage.BEGUN, Stage.WORKED)]

    def list_stopped_hosts(self) -> list[str]:
        """Return the hosts on which nothing ran when the play began."""
        states = {host: get_host_state(self.task.variables["hostvars"][host]) for host in self.plan["hosts"]}
        return [host for host, state in states.items() if state and not state.get("running")]

    def assess(self) -> status.Status:
        """Tell whether the upgrade can go on, by the last gossip and the last look at the hosts."""
        looks = read_reached(self.task)
        failures = {host: why for host in looks if (why := notes.recall(FAILURE.of(host)))}
        return status.report_upgrade_status(get_gossip(self.task.variables), self.plan, self.hop, looks, failures)

    def read_list(self, option: str) -> list[str]:
        given = self.given.read(option) or []
        return list(map(str, given)) if isinstance(given, list) else split_list(str(given))

    def warn(self, warnings: t.Iterable[str]) -> None:
        for warning in warnings:
            self.task.warn(warning)

    def make_intent(self, state: State) -> Intent:
        """A full stop holds the nodes, so that nothing but its repetition starts them."""
        if not self.stops_all:
            return Intent(state)
        arguments = {
            "stop_cluster": self.plan["cluster_name"],
            "upgrade_accept": self.given.read("upgrade_accept") or "",
            "upgrade_from": self.given.read("upgrade_from") or "",
            "upgrade_shortest": "true" if self.given.read("upgrade_shortest") else "",
            "lost": ",".join(list_lost(self.plan)),
        }
        return Intent(state, hold=FULL_STOP, hold_arguments=arguments, revives=False)

    def use_previous_plan(self) -> None:
        """Let the rest of the task work with nodes of the previous version."""
        self.task.plan = self.task.variables["preflight_plan"] = self.previous

    def connect(self) -> Nodes:
        """Return the nodes, as the task's plan has them."""
        task, cluster = self.task, self.task.plan["cluster"]
        operator = Operator(task.variables, task._templar, task.login)
        return Nodes(cluster, task.load_trust(cluster.get("tls")), operator, self.given.read("stop_wait"))

    def make_upgrade(self, note: HostNote) -> Upgrade:
        ignored, stopped = self.read_list(way_back.IGNORE), self.list_stopped_hosts()
        return Upgrade(self.plan, self.connect(), note, pause=self.pauses, ignored=ignored, stopped=stopped)

    def make_rollback(self, note: HostNote) -> Rollback:
        """The inventory cannot accept a rollback: a reverted merge brings back the upgrade_accept of its version."""
        is_typed = "upgrade_accept" in self.given.passed
        return Rollback(
            self.plan,
            self.connect(),
            note,
            is_accepted=is_typed and self.given.read("upgrade_accept") == note.old,
            is_dry_run=self.task.is_dry_run,
            accepts_outage=self.given.read("stop_cluster") == self.plan["cluster_name"],
        )

    def search_log(self, name: str, position: int) -> Search:
        host, _slash, node_name = name.partition("/")
        machine = self.plan["hosts"][host]
        if machine["platform"] == "windows":
            return Search(unknown="the log of a Windows host cannot be searched")
        data = next(locate_data(node).db for node in machine["nodes"] if node["name"] == node_name)
        try:
            return upgrade_scan.call_on(self.task, host, find_new_appends, Path(data), position)
        except ModuleFailed as error:
            return Search(unknown=f"{host}: {error}")


def read_reached(task: Task) -> HostStates:
    """Return the state of each host that is still in the play."""
    return collect_preflight_results(task.variables["ansible_play_hosts"], task.variables["hostvars"])


def inspect_host(task: Task, *, with_indexes: bool) -> host_files.Found:
    """Read the files of the task's host, which has nodes. On Linux, preflight has read all but the indexes."""
    traces, nodes = get_host_state(task.variables).get("upgrade"), task.host_plan["nodes"]
    if traces and not with_indexes:
        return host_files.Found(traces)
    places = [locate_data(node) for node in nodes]
    data, indexes = [place.db for place in places], [place.index for place in places if with_indexes]
    if not task.is_on_windows:
        return task.call(host_files.inspect, nodes[0]["config"], data, indexes)
    from ..windows import upgrade_files  # a play without Windows hosts does not load it

    with task.open_windows() as host:
        return upgrade_files.inspect(host, nodes[0]["config"], data, indexes)


def replace_note(task: Task, content: str, old_indexes: t.Sequence[str] = ()) -> bool:
    """Do as ``replace_file`` with the note, which lies next to the configuration of the host's first node."""
    nodes = task.host_plan["nodes"]
    return bool(nodes) and replace_file(task, nodes[0]["config"] + SUFFIX, content, old_indexes)


def replace_file(task: Task, path: str, content: str, old_indexes: t.Sequence[str] = ()) -> bool:
    """Do as ``host_files.replace`` on the task's host, whichever platform it has."""
    if not task.is_on_windows:
        return task.call(host_files.replace, Path(path), content, old_indexes, check=task.is_dry_run)
    from ..windows import upgrade_files

    with task.open_windows() as host:
        return upgrade_files.replace(host, path, content, old_indexes)
