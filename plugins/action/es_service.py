# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_service: one stop at a time in a cluster, with its progress and the events in between."""

from __future__ import annotations

import contextlib
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs
from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Again, Playbook, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.turns import (
    format_restart_line,
    list_watched_restarts,
    list_write_loss_alarms,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import HOLD_LOST
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import (
    DISCOVER,
    REHEARSE,
    STOPS,
    may_be_installed,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.preparation import (
    HandedOver,
    is_exempt,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.cluster import endpoint_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction, Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.refusals import is_ours
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.terminal import show
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import unmanaged
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.corrupt_leader import list_corrupt
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.restart_progress import show_progress
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.stop_lock import join_queue, lock_stops
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.switchover import (
    NO_ENDPOINTS,
    Batch,
    Operator,
    decide_once,
    hand_over,
    make_pulse,
    warn_of_missing_password,
)

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost


# Refusals that can end by themselves. The real run waits for that, and a rehearsal does not.
_PASSING = frozenset({"no-one-master", "disagree", "no-majority", "behind", "not-settled", "others-away"})


class _RefusedStop(Exception):
    """The rehearsal of a stop has failed with ``result``."""

    def __init__(self, result: Result) -> None:
        super().__init__()
        self.result = result


class ActionModule(HostAction):
    """Runs the module es_service, or on Windows does its work from here."""

    _windows: WindowsHost | None = None

    def run_on_posix(self) -> Result:
        if self._task.args.get("kind") != "manager":  # which the exporter is
            unmanaged.refuse(self, "es_service")
        self.shows_progress = self._task.args.get("start_empty") is True  # which verifies the whole log
        return self._run_as_step(super().run_on_posix)

    def on_windows(self, host: WindowsHost) -> Result:
        self._windows = host
        return self._run_as_step(lambda: self._run_from_here(host))

    def _run_from_here(self, host: WindowsHost) -> Result:
        from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import (
            ARGUMENTS,
            RULES,
            complete_definition,
            make_peers,
        )
        from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import reload, replacement, service

        params = self.read_arguments(ARGUMENTS, **RULES)
        complete_definition(params, "On Windows, a service is not started or stopped by its name alone")
        service.refuse_unsupported(params)
        if params["state"] == "reloaded":
            return reload.reload(host, params)
        peers = make_peers(params)
        if params["replaces"]:
            return replacement.Replacement(host, params).bring_to(params["state"], peers)
        return reload.add_reasons(host, params, service.WindowsService(host, params).bring_to(params["state"], peers))

    def _run_as_step(self, run: t.Callable[[], Result]) -> Result:
        """Run the module. In an operation, tell it which holds this run has made, and note those that it makes."""
        arguments = self._task.args
        given, service, state = arguments.get("cluster"), str(arguments.get("name")), arguments.get("state", "started")
        if not isinstance(given, dict) or not given.get("hold") or self._task.check_mode:
            return self._run_exclusively(run)
        known = {
            "hold_owner": runs.find_hold_owner(self.host, service),
            "hold_limit": str(self.variables.get("ansible_limit") or ""),
        }
        arguments["cluster"] = {**known, **given}
        result = self._run_exclusively(run)
        if state == "stopped" and not result.get("failed"):
            runs.note_hold(self.host, service, arguments["cluster"]["owner"])
        elif state in ("started", "restarted", "absent") and HOLD_LOST not in result.get("codes", ()):
            runs.note_hold(self.host, service, "")  # also a start that fails has released the hold
        return result

    def _run_exclusively(self, run: t.Callable[[], Result]) -> Result:
        """Run the module, and let no other play of this user stop a node of the cluster meanwhile."""
        given = self._inline_authorities()
        seen = _find_seen_nodes(given, self.variables)
        known = {name: identity.describe(node) for name, node in seen.items()}
        if corrupt := list_corrupt(self, self._task.args, seen):
            given = {"corrupt": corrupt, **given}
        if known:
            is_start = self._task.args.get("state", "started") == "started"
            starting = list(self.variables.get("ansible_play_batch", ())) if is_start else []
            self._task.args["cluster"] = given = {"data": known, "starting": starting, **given}
        restarts = self._task.args.get("state") == "restarted" or bool(self._task.args.get("replaces"))
        stops = restarts or self._task.args.get("state") in STOPS
        if not stops:
            return run()
        if self._windows or not may_be_installed(self._task.args):
            return self._stop(run, given, restarts, is_as_node=False)
        written = dict(self._task.args)
        try:
            return self._stop_installed(run, given, restarts)
        finally:
            self._task.args = written  # a retry of the task finds the cluster again

    def _stop_installed(self, run: t.Callable[[], Result], given: t.Any, restarts: bool) -> Result:
        """Stop a node whose task may name no more than its unit."""
        with join_queue() as let_others_pass:
            found = self._run_step(DISCOVER, as_node={"host": self._own_host})
            if found.get("failed"):
                return found
            if "cluster" not in found:
                return self._stop(run, given, restarts, is_as_node=False)
            self._task.args.pop("kind", None)  # with kind and cluster, a stop would not look at the unit
            self._task.args["cluster"] = cluster = {**found["cluster"], **(given or {})}
            if found["version"]:
                self._task.args["version"] = found["version"]
            if found["is_leader"] and not (self._task.check_mode or cluster.get("override")):
                let_others_pass()  # so that the leader moves only once
            return self._stop(run, cluster, restarts, is_as_node=not found["needs_password"])

    def _stop(self, run: t.Callable[[], Result], given: t.Any, restarts: bool, *, is_as_node: bool) -> Result:
        """Run a module that stops a node. ``is_as_node``: the host prepares the stop, even if there is a password."""
        if not isinstance(given, dict):
            return self._warn_of_skipped(run(), NO_ENDPOINTS)
        operator = Operator(self.variables, self._templar)
        if self._task.check_mode:
            if is_as_node or self._needs_certificate(given, operator):
                return self._check_as_node(run, operator, restarts)
            return self._add_check_warnings(run(), given, operator, restarts)
        if self._task.async_val:
            raise TaskFailure(
                "es_service was not started: with async, the next host could stop its node at the same time. Run the "
                "task without async; it prints the progress of a restarted node."
            )
        owner = f"{runs.identify_play()}:{self.host}"
        with lock_stops(given, owner, shared=bool(given.get("override"))), contextlib.ExitStack() as during:
            self._task.args["cluster"] = {"owner": owner, **given}
            canary = during.enter_context(make_pulse(given, operator)) if restarts and operator.has_canary else None
            try:
                if is_as_node or self._needs_certificate(given, operator):
                    handed = self._leave_to_host(operator, restarts)
                else:
                    handed = self._hand_over(given, operator, restarts)
            except _RefusedStop as refusal:
                return refusal.result
            if restarts:  # a node that is stopped for good makes no progress
                during.enter_context(show_progress(given, self.host))
            result = run()
            handed = self._read_handed_over(result, operator, handed)
            warnings = handed.after(result)
            if warnings:
                result.setdefault("warnings", []).extend(warnings)
            self._report(result, handed.elections, canary.no_write_s if canary else None)
            return self._warn_of_skipped(result, handed.skipped)

    def _run_step(self, step: str, **more: object) -> Result:
        """Run a step of the module that changes nothing. On Windows, that is a dry run of the task."""
        if self._windows:
            return self._run_from_here(type(self._windows)(self, self.host, True))
        return self.run_module({**self._task.args, "step": step, **more})

    def _rehearse(self) -> bool:
        """Tell whether the task would stop anything. Raise if it would be refused, so that the leader stays."""
        try:
            result = self._run_step(REHEARSE)
        except ServiceError as error:  # on Windows
            if not _is_passing(error.codes):
                raise
            return True
        if result.get("failed") and not _is_passing(result.get("codes") or ()):
            raise _RefusedStop(result)
        return bool(result.get("failed") or result.get("changed"))

    # -- with the node's certificate -----------------------------------------------------------------------------------

    def _needs_certificate(self, cluster: t.Mapping[str, t.Any], operator: Operator) -> bool:
        is_node_on_linux = not self._windows and self._task.args.get("kind") != "manager"
        return is_node_on_linux and not operator.is_accepted(cluster)

    def _leave_to_host(self, operator: Operator, restarts: bool) -> HandedOver:
        """Let the module prepare the stop. Return the warnings of a forced stop, which is checked once for all."""
        arguments = self._task.args
        cluster, batch = arguments["cluster"], self._make_batch()
        arguments["as_node"] = {
            "host": self._own_host,
            "may_skip": operator.may_skip,
            "unfiltered": operator.unfiltered,
            "is_exempt": is_exempt(str(cluster.get("hold")), removes=arguments.get("state") == "absent"),
        }
        if not cluster.get("override"):
            return HandedOver()
        arguments["cluster"] = self._name_hosts(cluster)
        arguments["as_node"] |= {"leaving": self._list_leaving(restarts), "batch": list(batch.hosts)}
        warnings = decide_once(cluster, self._own_host, batch, self._check_backlogs, check=bool(self._task.check_mode))
        arguments["as_node"]["is_decided"] = True
        return HandedOver(warnings)

    def _check_backlogs(self) -> list[str] | None:
        """Check the subscriptions on the host; None if its node did not get that far."""
        result = self._run_step(REHEARSE)
        if backlogs.CODE in result.get("codes", ()):
            raise ServiceError(result["msg"].removesuffix(f" [{backlogs.CODE}]"), codes=[backlogs.CODE])
        return list(result["handed_over"]["warnings"]) if "handed_over" in result else None

    def _read_handed_over(self, result: Result, operator: Operator, before: HandedOver) -> HandedOver:
        """Take the host's report out of the result, and print its lines. ``before`` stands if there is none."""
        report = result.pop("handed_over", None)
        if not report:
            return before
        for line in report["lines"]:
            operator.show(line)
        if report["moved"]:
            show(f"{self._own_host}: {report['moved']}")
        warnings = [*before.warnings, *report["warnings"]]
        if report["needs_password"] and self._task.check_mode:
            warnings += warn_of_missing_password(self._task.args["cluster"], operator)
        return HandedOver(warnings, report["cost"], elections=report["elections"])

    def _check_as_node(self, run: t.Callable[[], Result], operator: Operator, restarts: bool) -> Result:
        handed = self._leave_to_host(operator, restarts)
        result = run()
        warnings = self._read_handed_over(result, operator, handed).warnings
        if warnings and result.get("changed"):
            result.setdefault("warnings", []).extend(warnings)
        return result

    # -- with the operator's password ----------------------------------------------------------------------------------

    def _warn_of_skipped(self, result: Result, reason: str) -> Result:
        """Tell the author of a task why a node from 20.6 on was stopped as if it were not the leader."""
        arguments = self._task.args
        was_stopped = result.get("changed") and not result.get("failed")
        if not (reason and was_stopped) or arguments.get("kind") == "manager" or is_ours(self._task):
            return result
        if not (arguments.get("version") and server_traits.traits(str(arguments["version"])).managers):
            result.setdefault("warnings", []).append(f"{self.target}: {reason}")
        return result

    def _hand_over(self, cluster: t.Mapping[str, t.Any], operator: Operator, restarts: bool) -> HandedOver:
        leaving = self._list_leaving(restarts) if cluster.get("override") else ()
        removes = self._task.args.get("state") == "absent"
        check = bool(self._task.check_mode)
        if self.variables.get("rolling_all") and not check:
            operator.rerun = self._continue_roll
        operator.rehearse = self._rehearse
        named, batch = self._name_hosts(cluster), self._make_batch()
        return hand_over(named, self._own_host, operator, leaving, batch, check=check, removes=removes)

    @property
    def _own_host(self) -> str:
        """The host of the service, as the endpoints name it."""
        return self.host if is_ours(self._task) or self.target in ("localhost", "127.0.0.1") else self.target

    def _name_hosts(self, cluster: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
        """Give each endpoint its host in the inventory. The plan names every host already."""
        if is_ours(self._task):
            return cluster
        return {**cluster, "endpoints": endpoint_hosts.complete(cluster.get("endpoints"), self.variables).endpoints}

    def _make_batch(self) -> Batch:
        hosts, play = self.variables.get("ansible_play_batch", ()), self.variables.get("ansible_play_name", "")
        return Batch(hosts, str(self._task.args.get("name")), play)

    def _continue_roll(self, variables: dict[str, str]) -> Again | Playbook:
        """Return the command that finishes a restart of all machines. The same command would restart them all again."""
        hostvars = self.variables["hostvars"]
        machines = {str(host): hostvars[host] for host in self.variables["ansible_play_hosts_all"]}
        restarted = {host for host, _watched in list_watched_restarts(machines)}
        if not restarted:
            return Again(variables)
        given = {"rolling_all": str(self.resolve(self.variables["rolling_all"])), **variables}
        return Playbook("rolling_restart", given, [host for host in machines if host not in restarted])

    def _add_check_warnings(
        self, result: Result, cluster: t.Mapping[str, t.Any], operator: Operator, restarts: bool
    ) -> Result:
        """Add to a result in check mode what the real run would warn of too late."""
        if result.get("changed") and not result.get("failed"):
            handed = self._hand_over(cluster, operator, restarts)
            for warning in (*warn_of_missing_password(cluster, operator), *handed.warnings):
                result.setdefault("warnings", []).append(warning)
            return self._warn_of_skipped(result, handed.skipped)
        return result

    def _list_leaving(self, restarts: bool) -> list[str]:
        """Return the machines that are down together with this one: the batch of a restart, the play of a stop."""
        return list(self.variables.get("ansible_play_batch" if restarts else "ansible_play_hosts", ()))

    def _report(self, result: Result, switchover_elections: int, no_write_s: float | None) -> None:
        """Print the events in the cluster during a restart as one line, and warn if data may be lost."""
        seen = result.get("seen")
        watched = seen.pop("watched", None) if seen else None
        if watched:
            if switchover_elections:
                watched["switchover_elections"] = switchover_elections
            if no_write_s is not None:
                watched["no_write_s"] = no_write_s
            result["watched"] = watched
            show(f"{self.host}: {format_restart_line(str(self._task.args.get('name')), watched)}")
            result.setdefault("warnings", []).extend(f"{self.host}: {line}" for line in list_write_loss_alarms(watched))


def _is_passing(codes: t.Collection[str]) -> bool:
    return bool(codes) and _PASSING.issuperset(codes)


def _find_seen_nodes(cluster: object, task_vars: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Map each node to what es_preflight has seen of it in this play."""
    endpoints = (cluster.get("endpoints") or ()) if isinstance(cluster, dict) else ()
    hosts = {str(entry["host"]) for entry in endpoints if isinstance(entry, dict) and entry.get("host")}
    hostvars = task_vars.get("hostvars", {})
    looks = {host: hostvars[host].get("preflight_look") or {} for host in hosts if host in hostvars}
    return identity.index_seen_nodes(looks)
