# SPDX-License-Identifier: GPL-3.0-or-later
"""Judges the backups and the scheduled jobs of a cluster, for the playbooks status and backups and for upgrades.

A host that has jobs and was not read is asked over HTTP for the metrics of its manager or exporter.
"""

from __future__ import annotations

import functools
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.endpoint import Endpoint
from ...module_utils.common.errors import EventStoreError, Problem, ProblemFacts
from ...module_utils.common.http import sweep
from ...module_utils.common.quantities import is_off
from ...module_utils.database import old_data, unmanaged
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.database.lineage import History, find_last_promotion
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.jobs import results, settings, units
from ...module_utils.recovery.repository import settings as repository
from ...module_utils.recovery.repository.settings import STORAGE
from ...module_utils.recovery.restore.stored import stored_task
from ...module_utils.recovery.restore.stored.findings import Listing, Protection
from ..common import host_calls
from ..common.inventory_variables import Reader
from ..common.remote.limits import TimeIsUp, limit_time
from ..deploy import job_timers
from ..deploy.host_variables import read_cluster
from . import backups, verification
from .backups import Fact

if t.TYPE_CHECKING:
    from ...module_utils.config.state_types import HostStates
    from ..common.action import Action

TIMEOUT_S = 2.0


class Review(t.NamedTuple):
    """``ages``: of the last backup, copy and verification. ``of_data``: about the verified and the old data.

    ``faults``: why the cluster may lack a recent backup. ``failures``: the scheduled backups that are known to fail.
    ``is_scheduled``: the inventory schedules backups on a host.
    """

    problems: t.Sequence[ProblemFacts] = ()
    ages: t.Sequence[Fact] = ()
    heartbeat: t.Sequence[Fact] = ()
    of_data: t.Sequence[Fact] = ()
    faults: t.Sequence[str] = ()
    failures: t.Sequence[str] = ()
    is_scheduled: bool = False

    @property
    def facts(self) -> list[Fact]:
        return [*self.ages, *self.heartbeat, *self.of_data]


def review_hosts(action: Action, states: HostStates) -> Review:
    """Judge by what an inspection has found on the hosts, and compare the repository with the newest log."""
    found = {host: state["noted"] for host, state in states.items() if "jobs" in state.get("noted", {})}
    return _Reviewer(action, found, states).review(check_protection(action, states), [])


def review_listings(action: Action, found: backups.Found, stored: Listing | None) -> Review:
    """Judge by the lists of the hosts and of the repository."""
    return _Reviewer(action, found, {}).review(backups.judge_stored(stored), backups.find_stored_problems(stored))


def check_protection(action: Action, states: HostStates) -> Protection | None:
    """Compare the repository with the newest log of these hosts; None if there is nothing to compare.

    It never fails, because playbook status must still show the cluster.
    """
    host = _find_newest_log(states)
    if not host or action.plan["hosts"][host]["platform"] != "linux":
        return None
    reader = Reader.of_host(host, action.variables["hostvars"])
    if not reader.read_if_defined(repository.LOCATION) or job_timers.only_reads(action, host, reader):
        return None
    planned = action.plan["hosts"][host]
    access = stored_task.Access(action.plan["cluster_name"], repository.locate(planned))
    db = str(planned["nodes"][0]["options"]["Db"])
    try:
        with limit_time(2 * stored_task.CHECK_S):
            return host_calls.call_on(action, host, stored_task.check_protection, access, db)
    except TimeIsUp:
        return _report_unread(f"{host} did not answer in time")
    except AnsibleError as error:
        return _report_unread(error.message)
    except (EventStoreError, ModuleFailed) as error:
        return _report_unread(str(error))


def _report_unread(reason: str) -> Protection:
    return Protection(Problem(STORAGE, f"the repository was not read: {reason}", ""))


def _find_newest_log(states: HostStates) -> str:
    """Return the host whose node is furthest ahead. If none has a log, any that has lost it."""
    ranks = {}
    for host, state in states.items():
        for node in state.get("nodes", [])[:1]:
            if node.get("log_end"):
                began = History.parse(node.get("history", "")).began
                ranks[host] = (node["running"], began, node["epoch"], node["log_end"])
            elif backups.is_without_data(node):
                ranks[host] = (False, -1, -1, -1)
    return max(ranks, key=ranks.__getitem__, default="")


class _Reviewer:
    """Combines the notes that were ``found`` on the hosts with their ``states``, and with the inventory."""

    def __init__(self, action: Action, found: backups.Found, states: HostStates) -> None:
        self._action, self._plan, self._hostvars = action, action.plan, action.variables["hostvars"]
        self._found, self._states = found, states
        self._unread = [host for host in self._plan["hosts"] if host not in found]

    def review(self, protection: Protection | None, of_repository: list[Problem]) -> Review:
        nodes, old_site = index_seen_nodes(self._states), self._list_old_site()
        found = backups.forget_cured_failures(self._found, old_site)
        scheduled = {host: self._find_jobs(host) for host in self._plan["hosts"]}
        served, served_faults = self._judge_metrics({host: scheduled[host] for host in self._unread if scheduled[host]})
        problems = [
            *filter(None, [protection and protection.problem]),
            *verification.find_problems(nodes),
            *backups.find_problems(found),
            *of_repository,
            *self._find_failed_jobs(found, scheduled),
            *served,
        ]
        own = {host: noted for host, noted in found.items() if host not in old_site}
        all_jobs = set[str]().union(*scheduled.values())
        is_scheduled = units.BACKUP in all_jobs
        failures = [*backups.list_failures(own, scheduled, protection), *served_faults, *self._list_idle_jobs(old_site)]
        return Review(
            [problem.facts() for problem in problems],
            ages=self._summarize_backups(own, protection, is_scheduled=is_scheduled),
            heartbeat=backups.summarize_heartbeat(found, list(filter(self._has_heartbeat, found))),
            of_data=verification.summarize_stored(nodes, is_scheduled=units.VERIFY in all_jobs) + self._list_old_data(),
            faults=backups.list_faults(own, scheduled, protection) + served_faults,
            failures=failures if is_scheduled else [],
            is_scheduled=is_scheduled,
        )

    def _summarize_backups(
        self, own: backups.Found, protection: Protection | None, *, is_scheduled: bool
    ) -> list[Fact]:
        """Return the ages of the cluster's backups, and the way to restore them if no node has data."""
        nodes = [node for host, state in self._states.items() if host in own for node in state.get("nodes", ())]
        has_log, unread = [not backups.is_without_data(node) for node in nodes], self._unread
        ages = backups.summarize(
            own, unread, is_scheduled=is_scheduled, protection=protection, lacks_data=not all(has_log)
        )
        if has_log and not (any(has_log) or unread) and (protection.lacks_log if protection else is_scheduled):
            ages.append(backups.advise_restore(self._plan["cluster_name"], protection))
        return ages

    def _list_old_data(self) -> list[Fact]:
        by_host = {host: noted["old_data"] for host, noted in self._found.items() if "old_data" in noted}
        held = old_data.describe(by_host)
        return [Fact("Old data", held, "")] if held else []

    def _list_idle_jobs(self, old_site: t.Container[str]) -> list[str]:
        """Name the backup jobs that do not run, or do not back up the node."""
        idle = []
        for host, state in self._states.items():
            for problem in () if host in old_site else state.get("problems", ()):
                is_idle = problem["code"] == "job-mismatch" and problem.get("subject") in units.BACKUP_JOBS
                if is_idle or problem["code"] == unmanaged.MISMATCH:
                    idle.append(f"{problem['code']} on {host}")
        return list(dict.fromkeys(idle))

    def _list_old_site(self) -> list[str]:
        """List the hosts whose data are from before the last promotion: their backups are not the cluster's."""
        histories = {}
        for host, state in self._states.items():
            for node in state.get("nodes", ()):
                histories[host] = History.parse(node.get("history", ""))
        promotion = find_last_promotion(histories.values())
        return [host for host, history in histories.items() if promotion and history.precedes(promotion)]

    def _find_failed_jobs(
        self, infos: backups.Found, scheduled: t.Mapping[str, t.Collection[str]]
    ) -> t.Iterator[Problem]:
        """Yield a problem for each scheduled job whose last run was refused or failed."""
        for host, info in infos.items():
            for job, last in info["jobs"].items():
                # The result of a job stays when its timer is removed.
                if last["code"] and (job in scheduled[host] or job == units.HEARTBEAT):
                    yield results.report_failed_job(
                        job, last["text"], host, settings.build_unit_prefix(self._plan["hosts"][host])
                    )

    def _find_jobs(self, host: str) -> t.Mapping[str, str]:
        """Return the jobs that the inventory, or the play, gives to a machine."""
        others = ("eventstore_backup_send", "eventstore_backup_repository", "eventstore_backup_dir")
        names = (*settings.SCHEDULES.values(), *others)
        variables = {name: self._readers[host].read_if_defined(name) for name in names}
        if host in self._read_only_hosts:
            variables = settings.leave_out_repository(variables)
        return settings.read_schedules(variables)

    @functools.cached_property
    def _read_only_hosts(self) -> list[str]:
        return [host for host in self._found if job_timers.only_reads(self._action, host, self._readers[host])]

    @functools.cached_property
    def _readers(self) -> dict[str, Reader]:
        return read_cluster(list(self._plan["hosts"]), self._hostvars)

    def _has_heartbeat(self, host: str) -> bool:
        """Tell whether the inventory gives a host a heartbeat. The command can need a vault that this run lacks."""
        if units.BACKUP not in self._find_jobs(host):
            return False
        try:
            return not is_off(self._readers[host].read(settings.SOURCES["heartbeat"]))
        except AnsibleError:
            return True

    def _judge_metrics(self, scheduled: t.Mapping[str, t.Collection[str]]) -> tuple[list[Problem], list[str]]:
        """Return the failed jobs in the metrics of these hosts, and the faults of the backups among them."""
        problems, faults = [], []
        for host, failed in self._ask(list(scheduled)).items():
            prefix = settings.build_unit_prefix(self._plan["hosts"][host])
            for job, reason in failed.items():
                problems.append(results.report_failed_job(job, reason, host, prefix))
                if job in units.BACKUP_JOBS and job in scheduled[host]:
                    faults.append(f"the job {job} has failed on {host}")
        return problems, faults

    def _ask(self, hosts: t.Collection[str]) -> dict[str, dict[str, str]]:
        """Return the failed jobs and their reasons by host, as the managers and exporters of these hosts serve them."""
        plan = self._plan
        managers = {
            endpoint["host"]: endpoint["address"] for endpoint in plan["endpoints"] if endpoint["kind"] == "manager"
        }
        exporters = {
            host: machine["exporter"]["listen"] for host, machine in plan["hosts"].items() if machine["exporter"]
        }
        listening = {host: addresses[0] for host, addresses in exporters.items() if addresses}
        served = {host: address for host, address in {**listening, **managers}.items() if host in hosts}
        requests = [sweep.Request(Endpoint.parse(address), "/metrics") for address in served.values()]
        answers = sweep.Sweeper().sweep(requests, timeout_s=TIMEOUT_S)
        return {host: results.find_failed_jobs(answer.body) for host, answer in zip(served, answers)}
