# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_service: one stop at a time in a cluster, with its progress and the events in between."""

from __future__ import annotations

import contextlib
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Again, Playbook
from ansible_collections.eventstore.cluster.plugins.module_utils.database import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.turns import (
    format_restart_line,
    list_watched_restarts,
    list_write_loss_alarms,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import HOLD_LOST
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import STOPS
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.preparation import HandedOver
from ansible_collections.eventstore.cluster.plugins.plugin_utils.cluster import endpoint_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction, Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.refusals import is_ours
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.terminal import show
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import unmanaged
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.corrupt_leader import list_corrupt
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.restart_progress import show_progress
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.stop_lock import lock_stops
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.switchover import (
    NO_ENDPOINTS,
    Batch,
    Operator,
    hand_over,
    make_pulse,
    warn_of_missing_password,
)

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost


class ActionModule(HostAction):
    """Runs the module es_service, or on Windows does its work from here."""

    def run_on_posix(self) -> Result:
        if self._task.args.get("kind") != "manager":  # which the exporter is
            unmanaged.refuse(self, "es_service")
        self.shows_progress = self._task.args.get("start_empty") is True  # which verifies the whole log
        return self._run_as_step(super().run_on_posix)

    def on_windows(self, host: WindowsHost) -> Result:
        return self._run_as_step(lambda: self._run_from_here(host))

    def _run_from_here(self, host: WindowsHost) -> Result:
        from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import (
            ARGUMENTS,
            RULES,
            make_peers,
        )
        from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import reload, replacement, service

        params = self.read_arguments(ARGUMENTS, **RULES)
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
        if not isinstance(given, dict):
            return self._warn_of_skipped(run(), NO_ENDPOINTS)
        if self._task.check_mode:
            return self._add_check_warnings(run(), given, restarts)
        if self._task.async_val:
            raise TaskFailure(
                "es_service was not started: with async, the next host could stop its node at the same time. Run the "
                "task without async; it prints the progress of a restarted node."
            )
        owner = f"{runs.identify_play()}:{self.host}"
        with lock_stops(given, owner, shared=bool(given.get("override"))), contextlib.ExitStack() as during:
            operator = Operator(self.variables, self._templar)
            canary = during.enter_context(make_pulse(given, operator)) if restarts and operator.has_canary else None
            handed = self._hand_over(given, operator, restarts)
            if restarts:  # a node that is stopped for good makes no progress
                during.enter_context(show_progress(given, self.host))
            self._task.args["cluster"] = {"owner": owner, **given}
            result = run()
            warnings = handed.after(result)
            if warnings:
                result.setdefault("warnings", []).extend(warnings)
            self._report(result, handed.elections, canary.no_write_s if canary else None)
            return self._warn_of_skipped(result, handed.skipped)

    def _warn_of_skipped(self, result: Result, reason: str) -> Result:
        """Tell the author of a task why a node from 20.6 on was stopped as if it were not the leader."""
        arguments = self._task.args
        was_stopped = result.get("changed") and not result.get("failed")
        if not (reason and was_stopped) or arguments.get("kind") != "database" or is_ours(self._task):
            return result
        if not (arguments.get("version") and server_traits.traits(str(arguments["version"])).managers):
            result.setdefault("warnings", []).append(f"{self.target}: {reason}")
        return result

    def _hand_over(self, cluster: t.Mapping[str, t.Any], operator: Operator, restarts: bool) -> HandedOver:
        leaving = self._list_leaving(restarts) if cluster.get("override") else ()
        removes = self._task.args.get("state") == "absent"
        hosts, play = self.variables.get("ansible_play_batch", ()), self.variables.get("ansible_play_name", "")
        batch = Batch(hosts, str(self._task.args.get("name")), play)
        check = bool(self._task.check_mode)
        if self.variables.get("rolling_all") and not check:
            operator.rerun = self._continue_roll
        host = self.host
        if not is_ours(self._task):  # the plan names every host
            found = endpoint_hosts.complete(cluster.get("endpoints"), self.variables)
            cluster = {**cluster, "endpoints": found.endpoints}
            host = self.host if self.target in ("localhost", "127.0.0.1") else self.target
        return hand_over(cluster, host, operator, leaving, batch, check=check, removes=removes)

    def _continue_roll(self, variables: dict[str, str]) -> Again | Playbook:
        """Return the command that finishes a restart of all machines. The same command would restart them all again."""
        hostvars = self.variables["hostvars"]
        machines = {str(host): hostvars[host] for host in self.variables["ansible_play_hosts_all"]}
        restarted = {host for host, _watched in list_watched_restarts(machines)}
        if not restarted:
            return Again(variables)
        given = {"rolling_all": str(self.resolve(self.variables["rolling_all"])), **variables}
        return Playbook("rolling_restart", given, [host for host in machines if host not in restarted])

    def _add_check_warnings(self, result: Result, cluster: t.Mapping[str, t.Any], restarts: bool) -> Result:
        """Add to a result in check mode what the real run would warn of too late."""
        if result.get("changed") and not result.get("failed"):
            operator = Operator(self.variables, self._templar)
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


def _find_seen_nodes(cluster: object, task_vars: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Map each node to what es_preflight has seen of it in this play."""
    endpoints = (cluster.get("endpoints") or ()) if isinstance(cluster, dict) else ()
    hosts = {str(entry["host"]) for entry in endpoints if isinstance(entry, dict) and entry.get("host")}
    hostvars = task_vars.get("hostvars", {})
    looks = {host: hostvars[host].get("preflight_look") or {} for host in hosts if host in hostvars}
    return identity.index_seen_nodes(looks)
