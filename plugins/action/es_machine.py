# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings one machine to the plan: the work of several modules as one task, which prints one line."""

from __future__ import annotations

import functools
import json
import typing as t

from ansible.plugins.filter.core import to_nice_yaml

from ansible_collections.eventstore.cluster.plugins.action import es_service
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import settings
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.services import files, services
from ansible_collections.eventstore.cluster.plugins.module_utils.software.archive import checksum
from ansible_collections.eventstore.cluster.plugins.modules.es_machine import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import Action, Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.zipapp import manager

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import MachinePlan, ManagerPlan

# What can wait until es_service runs, and is then done in its process.
CAN_WAIT = ("es_distribution", "es_config")
# The exporter is a built-in manager, whose options are those of 5.x with any version of the nodes.
EXPORTER_VERSION = "5.0.11"


class ActionModule(Action):
    """The whole of es_machine. Each part is the module that does it, with its arguments from the plan."""

    def act(self) -> Result:
        result: Result = {}
        self._done: list[Result] = []
        self._machine: MachinePlan = self.plan["hosts"][self.host]
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        self._waiting: dict[str, Result] = {}
        self._joins = self._can_join(params)
        parts = {
            "software": lambda: self._software(params["copy_of"]),
            "certificates": self._certificates,
            "files": lambda: self._files(params["suffix"]),
            "services": lambda: self._services(params["cluster"], start_empty=params["start_empty"]),
        }
        try:
            if "certificates" in params["parts"]:
                self._require_trust()
            for name in params["parts"]:
                result.update(parts[name]() or {})
        except _PartFailed as error:
            return {**result, **error.result}
        diffs = [each["diff"] for each in self._done if each.get("diff")]
        commands = [command for each in self._done for command in each.get("commands", ())]
        return {
            **result,
            "changed": any(each.get("changed") for each in self._done),
            "diff": [each for diff in diffs for each in (diff if isinstance(diff, list) else [diff])],
            "warnings": [warning for each in self._done for warning in each.get("warnings", ())],
            **({"commands": commands} if commands else {}),
        }

    def _can_join(self, params: Result) -> bool:
        """Whether one process can do it all: where the software is there, hardly anything has to be brought."""
        look = self.variables.get("preflight_look") or {}
        is_there = look.get("software_installed") and not look.get("absent_user") and not look.get("absent_group")
        starts = "services" in params["parts"] and not params["start_empty"] and services(self._machine)
        return bool(is_there and starts and self._machine["platform"] == "linux")

    def _do(self, name: str, arguments: Result) -> Result:
        """The result of a module without the arguments that are None; _PartFailed ends the task with its error."""
        given = {option: value for option, value in arguments.items() if value is not None}
        if self._joins and name in CAN_WAIT:
            self._waiting[name] = self.with_defaults(f"eventstore.cluster.{name}", given)
            return {}
        waiting, self._waiting = self._waiting, {}
        if name == "es_service":
            self._joins = False
            if waiting and self._together(waiting, given):
                return self._done[-1]
        for each, its in waiting.items():
            self._run(each, its)
        return self._run(name, given)

    def _run(self, name: str, given: Result, **how: t.Any) -> Result:
        result = self.step(name, given, **how)
        if result.get("failed") or result.get("unreachable"):
            raise _PartFailed(result)
        self._done.append(result)
        return result

    def _together(self, waiting: dict[str, Result], given: Result) -> bool:
        """Run es_service after what waits for it; False if that needs something of the controller first."""
        result = self._run("es_service", given, make=functools.partial(_Joined, waiting))
        self._done.pop()
        *before, last = result.pop("results", [None])
        self._done += [*before, {**result, **last}] if last else []
        return last is not None

    def _software(self, copy_of: str | None) -> None:
        if not services(self._machine):  # it leaves the cluster
            return
        software, owner = self._machine["software"], self._machine["user"] or None
        archive = str(software["archive"] or "")
        is_url = "://" in archive
        wanted = {
            "home": software["home"],
            "src": None if is_url else archive or None,
            "url": archive if is_url else None,
            "package": software["package"] or None,
            "copy_of": None if archive or software["package"] else copy_of,
            "checksum": software["checksum"] or None,
            "executable": software["executable"],
        }
        self._account(wanted)
        program = self._manager()
        self._do(
            "es_distribution",
            {
                **wanted,
                "keep_versions": software["keep_versions"],
                "programs": [{"src": manager(), "dest": program}] if program else [],
                "config_dir": self._machine["config_dir"],
                "directories": self._machine["directories"],
                "owner": owner,
                "group": self._machine["group"] or None,
            },
        )

    def _account(self, software: Result) -> None:
        """Create the account of the services, where preflight has found none."""
        look = self.variables.get("preflight_look") or {}
        user, group = look.get("absent_user"), look.get("absent_group")
        if (user or group) and (software["url"] or software["package"]):
            self._do("es_distribution", software)  # checks the archive before anything else is created
        if group:
            self._do("ansible.builtin.group", {"name": group, "system": True})
        if user:
            account = {"name": user, "group": self._machine["group"] or user, "home": look["absent_home"]}
            self._do(
                "ansible.builtin.user",
                {**account, "system": True, "create_home": False, "shell": "/usr/sbin/nologin"},
            )

    def _manager(self) -> str:
        """Where the built-in manager is installed; on Windows the vendor's archive holds the manager."""
        needed = self._machine["manager"] or self._machine["exporter"] or settings.schedules(self._variables())
        return settings.program(self._machine) if needed and self._machine["platform"] == "linux" else ""

    def _variables(self) -> Result:
        """Those of the inventory for the timers, also without a time, which removes them."""
        given = {name: self.variables[name] for name in settings.SCHEDULES.values() if name in self.variables}
        return t.cast("Result", self._templar.template(given))

    def _certificates(self) -> None:
        if self._machine["certificates"]:
            self._do("es_certificates", {})

    def _require_trust(self) -> None:
        """_PartFailed where no running node would accept the certificate of the one that is about to start here."""
        look = self.variables.get("preflight_look") or {}
        seen = self.variables.get("ansible_facts", {}).get("es_gossip") or {}
        runs_here = any(node["running"] for node in look.get("nodes", ()))
        runs_elsewhere = any(member["answers"] for member in seen.get("members", ()))
        if runs_here or not runs_elsewhere or not self._machine["certificates"]:
            return
        found = self.step("es_certificates", {}, check=True)
        if not found.get("changed"):
            found = self.step("es_certificates", {"state": "tried"})
        refused = found.get("refused_by") or {}
        if refused and all(refused.values()):
            others = ",".join(dict.fromkeys(each.partition("/")[0] for each in refused))
            text = (
                f"the node of {self.host} could not join the cluster with the certificate planned for it: "
                f"{'; '.join(map(' '.join, refused.items()))}. Nothing was changed on {self.host}. Run playbook "
                f"eventstore.cluster.renew_certificates with --limit {others}, which lets these nodes trust the "
                "CAs in eventstore_certificates, then run this again"
            )
            raise _PartFailed({"failed": True, "msg": text})

    def _files(self, suffix: str) -> None:
        if services(self._machine):
            given = {"version": self.plan["version"], "files": files(self._machine, suffix), "backup": not suffix}
            self._do("es_config", given)
        if self._machine["urlacls"]:
            self._do("es_urlacl", {"urls": self._machine["urlacls"]})

    def _services(self, cluster: Result | None, *, start_empty: bool) -> Result:
        """Start them, then reload what needs no restart, and set up what goes with them."""
        common = {
            "provider": self.plan["provider"],
            "version": self.plan["version"],
            "user": self._machine["user"] or None,
            "group": self._machine["group"] or None,
            "run_dir": self._machine["run_dir"] or None,
            "timeout": self._machine["timeout"],
            "cluster": cluster,
        }
        found = []
        for each in services(self._machine):
            given = {name: value for name, value in each.items() if name != "files"}
            done = self._do("es_service", {**common, **given, "start_empty": start_empty})
            if done.get("reload_needed"):
                done = {**done, **self._do("es_service", {**common, **given, "state": "reloaded"})}
            found.append({**done, "item": each["name"]})
        if self._machine["exporter"]:
            self._exporter(self._machine["exporter"], {**common, "version": EXPORTER_VERSION, "cluster": None})
        if found and self._variables():
            self._do("es_timers", {})
        units = [each["item"] for each in found if each.get("unit")]
        if not units:
            return {"results": found}
        # Updates that no one asked for stay away from them.
        patched = self._do("es_patch", {"update": False, "services": units})
        return {"results": found, "unattended_reboot": patched.get("unattended_reboot", "")}

    def _exporter(self, exporter: ManagerPlan, common: Result) -> None:
        """Start the exporter of metrics, or remove it where it has no port."""
        config, listed = exporter["config"], exporter["watchdog"]
        given = {**common, "name": exporter["service"], "kind": "manager", "config": config}
        if not exporter["listen"]:
            self._do("es_service", {**given, "state": "absent"})
            for path in (config, listed["path"]):
                self._do("ansible.builtin.file", {"path": path, "state": "absent"})
            return
        self._do("es_watchdog", dict(listed))
        # es_config refuses the port 0, with which a server would not start.
        self._do("ansible.builtin.copy", {"content": to_nice_yaml(exporter["options"]), "dest": config, "mode": "0644"})
        started = {**given, "executable": exporter["program"]}
        if self._do("es_service", started).get("restart_needed"):  # it runs no node
            self._do("es_service", {**started, "state": "restarted"})


class _Joined(es_service.ActionModule):
    """es_service, with the work of the modules ``before`` it in the same process."""

    def __init__(self, before: dict[str, Result], **given: t.Any) -> None:
        super().__init__(**given)
        self._before = before

    def module(self, arguments: Result | None = None, **how: t.Any) -> Result:
        del arguments
        for program in self._before.get("es_distribution", {}).get("programs", ()):
            program["checksum"] = checksum(program["src"])
        steps = json.dumps({**self._before, "es_service": self._task.args})
        given = {"parts": ["services"], "steps": steps}
        return super().module(given, module_name="eventstore.cluster.es_machine", **how)


class _PartFailed(Exception):
    """A module has failed; ``result`` is its own."""

    def __init__(self, result: Result) -> None:
        super().__init__(result.get("msg"))
        self.result = result
