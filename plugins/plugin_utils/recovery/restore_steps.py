# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Does the steps that ``module_utils/recovery/restore/schedule.py`` lists, for one host.

This file decides whether a step applies to the host, and has the steps that only call other actions: the checks of
the hosts, and the stop and start of the services. The coordinator does all steps that concern data.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import lost
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.services import build_service_entries
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.summary import format_play_outcome
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.playbook_options import Given, list_typed

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.run import RestoreRun
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Action

# The first host does these for all.
_ONCE = frozenset({"require_hosts", "check_hosts", "decide", "download", "warn", "approve", "conclude", "advise"})
# In the state of the run: the results of those steps, whether a host waits for relayed files, and its started services.
_FOUND, _WAITS, _STARTED = "restore found", "restore waits {}", "restore started {}"


class RestoreSteps:
    """``open_run`` gives the present state of the restore, and ``coordinate`` does a step of the coordinator.

    ``options``: the option host of es_restore_step. ``warnings`` and ``changed``: of the steps so far.
    """

    def __init__(
        self,
        action: Action,
        options: Result,
        open_run: t.Callable[[], RestoreRun],
        coordinate: t.Callable[[RestoreRun, str], Result],
    ) -> None:
        self._action, self._options, self._open_run, self._coordinate = action, options, open_run, coordinate
        self._run = open_run()
        self._request, self._state, self._host = self._run.request, self._run.state, self._run.host
        self._machine = self._run.cluster["hosts"][self._host]
        self._prepares_clone = bool(self._request.clone_of and not self._request.clone_copy)
        self._diffs: list[object] = []
        self.warnings: list[object] = []
        self.changed = False

    def inspect(self) -> Result:
        """Return what es_preflight finds on this host, or in ``silent`` why it does not answer."""
        plan, machine = self._run.cluster, self._machine
        if machine["platform"] == "linux" and not self._prepares_clone:  # which takes no lost hosts
            config = machine["nodes"][0]["config"] if machine["nodes"] else machine["config_dir"]
            probe = self._action.run_step("es_probe", {"config": config, "directory": machine["config_dir"]})
            if probe["silent"]:
                return {"changed": False, "silent": probe["silent"]}
        shared = {"dns": plan["dns"], "provider": plan["provider"], "version": plan["version"]}
        given = {**machine, **shared, "start_empty": self._options["start_empty"]}
        return self._action.run_step("es_preflight", {"plan": given, "certificates": False})

    def do(self, step: str) -> None:
        """Do a step if it applies to this host; raise ModuleFailed or TaskFailure if it fails."""
        self._run = self._open_run()
        if (step in _ONCE and not self._run.is_first_host) or not self._applies(step):
            return
        found = {} if step == "require_hosts" else self._read_found()  # a clone plans twice in one run
        known = self._action.variables
        known["ansible_facts"] = {**known["ansible_facts"], **found.get("ansible_facts", {})}
        own = {
            "require_hosts": self._require_hosts,
            "check_hosts": lambda: self._action.run_step("es_preflight", {"together": self._options["checks"]}),
            "warn": self._warn_of_subscriptions,
            "try_stop": self._try_stop,
            "conclude": self._conclude,
            "stage": self._stage,
            "relay": self._relay,
            "retry_stop": lambda: self._bring_services_to("stopped", is_trial=True),
            "stop": self._stop,
            "start": self._start,
        }
        result = own[step]() if step in own else self._coordinate(self._run, step)
        self._take(result)
        if step in _ONCE:
            self._state.store(_FOUND, {**found, **result})

    def _applies(self, step: str) -> bool:
        """Tell whether this host has to do a step. An interrupted restore may have staged or exchanged its files."""
        run, request = self._run, self._request
        if step == "download":
            return bool(request.list_command or request.repository)
        if step == "warn":  # a clone gets the subscriptions of another cluster
            return run.plan.must_replace and not request.clone_of
        if step == "try_stop":
            return run.plan.must_replace and not self._prepares_clone
        if step == "conclude":  # a clone has more to check
            return request.is_dry_run and not request.clone_of
        if step == "stage":
            return run.plan.must_stage
        if step in ("relay", "receive", "abandon"):  # a host that has refused to stage its files also waits
            waiting = self._list_waiting()
            return self._host in waiting if step == "receive" else bool(waiting)
        if step in ("retry_stop", "stop", "replace"):
            return run.plan.must_replace
        return step != "discard" or self._host in run.plan.delete_data_on

    def _take(self, result: Result) -> None:
        """Move what belongs to the task out of a result; raise ModuleFailed if it is a failure."""
        self.warnings += result.pop("warnings", ())
        if result.get("failed") or result.get("unreachable"):
            raise ModuleFailed(result)
        self.changed |= bool(result.pop("changed", False))
        result.pop("invocation", None)

    def summarize(self, steps: t.Container[str]) -> Result:
        """Return the result of a task that has done these steps, with what the earlier tasks have found."""
        result = {**self._read_found(), "results": self._state.load(_STARTED.format(self._host)) or []}
        if "try_stop" not in steps:  # the plan's last step on each host; a later task would replace newer facts
            result.pop("ansible_facts", None)
        if "relay" in steps:
            result["relays"] = bool(self._list_waiting())
        return {**result, "changed": self.changed, **({"diff": self._diffs} if self._diffs else {})}

    def _read_found(self) -> Result:
        return dict(self._state.load(_FOUND) or {})

    def _require_hosts(self) -> Result:
        """Raise TaskFailure if a host has not answered. It could start later with the data from before."""
        hostvars, hosts, request = self._action.variables["hostvars"], self._request.hosts, self._request
        silent = {host: why for host in hosts if (why := hostvars[host].get("preflight_look", {}).get("silent"))}
        if silent:
            typed = list_typed("restore", Given(hostvars[self._host].get, passed=()))
            asked = lost.Request("restore", list(request.lost_hosts), typed, list(hosts))
            found = lost.decide(self._run.cluster, asked, lost.Probes(silent, [], []), members=[])
            if isinstance(found, Problem):
                raise TaskFailure.of([found.facts()])
        return {}

    def _warn_of_subscriptions(self) -> Result:
        return self._action.run_step(
            "es_backlogs", {"cluster": self._run.cluster["cluster"], "restore": True, "wait": 5}
        )

    def _stage(self) -> Result:
        result = self._coordinate(self._run, "stage")
        self._state.store(_WAITS.format(self._host), result.get("waits", False))
        return result

    def _list_waiting(self) -> list[str]:
        """List the hosts that could not stage all their files."""
        hosts = self._request.hosts if self._run.plan.must_stage else ()
        return [host for host in hosts if self._state.load(_WAITS.format(host), is_required=True)]

    def _relay(self) -> Result:
        with self._state.lock("restore relay"):  # each host adds what the others did not have
            return self._coordinate(self._run, "relay")

    def _try_stop(self) -> Result:
        """Learn whether the stop would be refused. A dry run of the whole cluster needs no confirmation for that."""
        override = self._request.stop_cluster if self._request.other_hosts else self._request.cluster
        return self._bring_services_to("stopped", is_trial=True, override=override)

    def _conclude(self) -> Result:
        hosts = self._request.hosts
        for line in format_play_outcome(self._run.cluster, "restored", hosts, hosts, check=True):
            self._run.hosts.show(line)
        return {}

    def _stop(self) -> Result:
        self._run.require_approved_plan()
        self._announce("stopping")
        return self._bring_services_to("stopped")

    def _start(self) -> Result:
        self._run.require_approved_plan()
        if self._run.plan.must_replace:
            self._announce("starting")
        result = self._bring_services_to("started")
        self._state.store(_STARTED.format(self._host), result["results"])
        return result

    def _announce(self, doing: str) -> None:
        if self._run.is_first_host:
            self._run.hosts.show(f"{self._request.cluster}: {doing} the services on {', '.join(self._request.hosts)}")

    def _bring_services_to(self, state: str, *, is_trial: bool = False, **policy: str) -> Result:
        """Run es_service for each service of this host, also after one has failed."""
        plan, machine, cluster = self._run.cluster, self._machine, self._options["cluster"]
        # The options that finish a killed run have the name of the backup in place of "latest".
        held = {**cluster["hold_arguments"], "backup_name": self._read_found()["named"]}
        common = {
            "state": state,
            "provider": plan["provider"],
            "version": machine.get("version", plan["version"]),
            "user": machine["user"] or None,
            "group": machine["group"] or None,
            "run_dir": machine["run_dir"] or None,
            "timeout": machine["timeout"],
            "reset_connections": self._action.resolve(self._action.variables.get("eventstore_reset_connections")),
            "start_empty": self._options["start_empty"],
            "cluster": {**cluster, "hold_arguments": held, **policy},
        }
        results = []
        for service in build_service_entries(machine):
            given = {name: value for name, value in {**common, **service, "files": None}.items() if value is not None}
            results.append({**self._action.run_step("es_service", given, check=is_trial), "item": service["name"]})
        for result in sorted(results, key=lambda result: bool(result.get("failed"))):
            if is_trial:
                result["changed"] = False
            elif result.get("diff"):
                self._diffs += result["diff"] if isinstance(result["diff"], list) else [result["diff"]]
            self._take(result)
        kept = ("item", "restart_needed", "watched")  # what the summary of the play reads
        return {"results": [{name: result[name] for name in kept if name in result} for result in results]}


__all__ = ["RestoreSteps"]
