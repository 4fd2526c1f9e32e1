# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_cut: decides from what the machines have found, and treats its own backups as theirs."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.utils.display import Display

from ...module_utils.common.errors import HostError, format_problem_lines
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database.lineage import History
from ...module_utils.recovery.backup import lookup
from ...module_utils.recovery.repository import rclone
from ...module_utils.recovery.restore.choice import losses, source_choice, spans
from ...module_utils.recovery.restore.steps import cut_task
from ...module_utils.recovery.restore.stored import stored_task
from ...modules.internal.es_cut import ARGUMENTS, RULES
from ...plugin_utils.common.action import Arguments, HostAction, Result, TaskFailure
from ...plugin_utils.common.remote.limits import TimeIsUp, limit_time
from ...plugin_utils.common.remote.logins import visit_host
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery import backups, repository_access, restore_commands
from . import es_restore

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost


class ActionModule(es_restore.ActionModule):
    """Runs the steps of es_cut on a POSIX host or on the controller."""

    _params: Arguments

    @property
    def source(self) -> tuple[str, str]:
        return self._params["cluster"], self._params["data"][0]

    def act(self) -> Result:
        self._params = self.read_arguments(ARGUMENTS, **RULES)
        cut_task.read_point(self._params)
        if self._params["step"] == "check_protection":
            return self._check_protection() if self.host == self._find_newest_log() else {"changed": False}
        if self._params["step"] in ("choose", "advise"):
            text = f"The step {self._params['step']} of es_cut is deprecated, because restores no longer need it"
            Display().deprecated(text, version="4.0.0", collection_name="eventstore.cluster")
        here = {
            "choose": self._choose,
            "advise": self._advise,
            "show_spans": self._show_spans,
            "check_stored": self._check_stored,
        }
        try:
            return here.get(self._params["step"], super().act)()
        except OSError as error:
            raise TaskFailure(f"{error.filename} on the controller: {error.strerror}") from None

    def run_on_posix(self) -> Result:
        step, check = self._params["step"], bool(self._task.check_mode)
        if step == "derive" and not self._params["offer"]["machine"]:
            made = cut_task.derive(self._locate_here(), check=check)
            self._task.args["backup"] = made["backup"]
            return made if check else {**super().run_on_posix(), **made}  # which sends it to this machine
        result = HostAction.run_on_posix(self)
        if step == "remove" and self._params["fetch"] and self.host == self.variables["ansible_play_hosts"][0]:
            result["changed"] = cut_task.remove(self._locate_here(), check=check)["changed"] or result.get("changed")
        return result

    def on_windows(self, host: WindowsHost) -> Result:
        if self._params["until"] is not None:
            raise HostError(
                "restore_until is not offered on Windows",
                where=host.name,
                hint=f"{source_choice.REFUSED}. Restore a whole backup, with backup_name alone",
            )
        return {"changed": False}

    def _check_stored(self) -> Result:
        """List the repository from the first host that can, or else from the controller."""
        failure: Result = {}
        for host in (
            each for each in self.variables["ansible_play_hosts"] if self.plan["hosts"][each]["platform"] == "linux"
        ):
            arguments = {**self._task.args, **repository_access.build_arguments(self, host)}
            visit = contextlib.nullcontext(self) if host == self.host else visit_host(self, host)
            with contextlib.suppress(AnsibleConnectionFailure), visit as visitor:  # the next task reports that host
                failure = visitor.run_module(arguments)
                if not failure.get("stored", {}).get("lacks_rclone"):
                    return failure
        given = {**self._params, **repository_access.build_arguments(self, self.host), "repository": ""}
        if not (given["settings"] and rclone.find_program()):
            hint = "To list the repository from the controller, install rclone there, and give the vault password"
            return {"changed": False, **failure, "warnings": [hint]}
        result = stored_task.check_stored(given)
        if not failure:  # no host answers, so the playbook ends at its next task
            stored = result["stored"]
            problems = format_problem_lines([each.facts() for each in backups.find_stored_problems(stored)])
            table = backups.tabulate({}, None, stored) if stored["backups"] else []
            unread: dict[str, Result] = {host: {} for host in self.plan["hosts"]}
            commands = restore_commands.format_commands(self.plan, lookup.Places({}), stored, unread)
            self._show(["No host answers, so the controller has read the repository", *commands])
            self._show([*table, *backups.describe_stored(stored)])
            self._show([*problems, *spans.format_spans(stored.get("spans", ()))])
        return result

    def _check_protection(self) -> Result:
        """Run that step without failing, because playbook status must still show the cluster."""
        try:
            with limit_time(2 * stored_task.CHECK_S):
                result = super().act()
        except TimeIsUp:
            result = {"msg": f"{self.host} did not answer in time"}
        except AnsibleError as error:
            result = {"msg": error.message}
        return result if "protection" in result else {"changed": False, "unread": str(result.get("msg"))}

    def _find_newest_log(self) -> str:
        """Return the host whose node is furthest ahead, by es_servers. If none has a log, any that has lost it."""
        ranks = {}
        for host in self.variables["ansible_play_hosts"]:
            state = get_host_state(self.variables["hostvars"][host], self._params["registered"])
            for node in state.get("nodes", [])[:1]:
                if node.get("log_end"):
                    began = History.parse(node.get("history", "")).began
                    ranks[str(host)] = (node["running"], began, node["epoch"], node["log_end"])
                elif backups.is_without_data(node):
                    ranks[str(host)] = (False, -1, -1, -1)
        return max(ranks, key=ranks.__getitem__, default="")

    def _locate_here(self) -> Result:
        """Return the arguments with which a step works on the backups of the controller."""
        return {**self._params, "path": os.path.abspath(os.path.expanduser(self._params["fetch"])), "data": []}

    def _collect(self, key: str, step: t.Callable[[Result], Result]) -> dict[str, Result]:
        """Return the results of a step by machine, and that of the controller; none where the machines run Windows."""
        hostvars, name = self.variables["hostvars"], self._params["registered"]
        registered = {str(host): hostvars[host].get(name, {}) for host in self.variables["ansible_play_hosts"]}
        results = {host: result for host, result in registered.items() if key in result}
        return {**results, "": step(self._locate_here())} if results and self._params["fetch"] else results

    def _choose(self) -> Result:
        results = self._collect("survey", cut_task.survey)
        if not results:
            return {"changed": False, "lines": ["To say what a restore discards is not offered on Windows"]}
        return cut_task.choose(self._params, results)

    def _advise(self) -> Result:
        return self._show(losses.advise_clients(self._params["shared"]))

    def _show_spans(self) -> Result:
        results = self._collect("spans", cut_task.find_spans)
        found = [span for result in results.values() for span in result["spans"]]
        if not results:
            return self._show(["restore_until is not offered on Windows"])
        stored = self._params["stored"] or {}
        found += stored.get("spans", ())
        lines = spans.format_spans(found)
        if unlisted := spans.format_spans(stored.get("unlisted_spans", ()))[1:]:
            lines += [
                "The repository has more segments than this check lists. Use a dry run to confirm a time from",
                *unlisted,
            ]
        if stored.get("latest"):
            lines.append(
                "A backup of the repository can also be cut at an earlier time, back to the scavenge before it"
            )
        return {**self._show(lines), "spans": spans.merge(found)}

    def _show(self, lines: list[str]) -> Result:
        for line in lines:
            show(line)
        return {"changed": False, "lines": lines}
