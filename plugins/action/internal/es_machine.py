# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings one machine to the plan: the work of several modules as one task, which prints one line.

Each module costs a transfer and a start of Python on the machine. To save about one second in each run of playbook
site, the calls of es_distribution and es_config are queued, and merged with the first call of es_service: the module
es_machine then runs all three in one process, in the same order.

- Calls are queued only if a service is started afterwards, and the software and the account exist already.
- A call of any other module first runs the queued ones one by one, so the order never changes.
- If es_distribution needs a file from the controller, the merged call stops there, and all three run one by one.
"""

from __future__ import annotations

import functools
import json
import math
import typing as t

from ansible.plugins.filter.core import to_nice_yaml
from ansible.utils.display import Display

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import Again, Playbook, Remedy, ServiceError
from ...module_utils.config.plan_types import read_home_version
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.fence.keeping import apply_to_machine
from ...module_utils.deploy.fence.record import has_record
from ...module_utils.deploy.plan import waits
from ...module_utils.deploy.plan.in_use import STAGED_SUFFIX
from ...module_utils.deploy.plan.services import (
    build_config_entries,
    build_host_arguments,
    build_service_arguments,
    build_service_entries,
)
from ...module_utils.deploy.reports import new_host_diff
from ...module_utils.deploy.software.archive import compute_checksum
from ...module_utils.deploy.upgrade import abandoned
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.jobs import mismatches, settings
from ...module_utils.service.providers import keep_installed
from ...module_utils.service.starting.holds import MIGRATE
from ...modules.internal.es_machine import ARGUMENTS
from ...plugin_utils.common.action import Action, Arguments, Result, TaskFailure
from ...plugin_utils.common.playbook_options import read_given
from ...plugin_utils.common.runs import find_hold_owner
from ...plugin_utils.common.terminal import name_callback
from ...plugin_utils.common.zipapp import manager
from ...plugin_utils.deploy import first_passwords, own_play, unmanaged
from ...plugin_utils.deploy.fence import require_fence
from .. import es_gossip_facts, es_service
from . import es_patch

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan, ManagerPlan

# The modules whose calls can be queued and merged with es_service. No part uses their results.
QUEUED_MODULES = ("es_distribution", "es_config")
# The exporter is a built-in manager, whose options are those of 5.x with any version of the nodes.
EXPORTER_VERSION = "5.0.11"
# A module of Ansible whose change a power cut could undo -> its option with the path.
_UNSYNCED = {"ansible.builtin.copy": "dest", "ansible.builtin.file": "path"}
# A module -> what it changes; all others change the services.
_CHANGES = {
    **dict.fromkeys(("ansible.builtin.group", "ansible.builtin.user"), "the account"),
    "es_distribution": "the software",
    "es_certificates": "the certificates",
    "es_config": "the configuration",
    "es_firewall": "the firewall",
    "es_repository": "the settings of the backup repository",
    "es_timers": "the timers",
    "es_patch": "the updates",
}


class ActionModule(Action):
    """Calls the module for each part, with its arguments from the plan."""

    def act(self) -> Result:
        role = "distribution" if "software" in (self._task.args.get("parts") or ()) else "services"
        return own_play.run_role(self, role, self._run_parts)

    def _run_parts(self) -> Result:
        result: Result = {}
        self._results: list[Result] = []  # of the modules that have run
        self._changes: list[new_host_diff.Step] = []  # those that have made a change
        self._machine: MachinePlan = self.plan["hosts"][self.host]
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        self._queue: dict[str, Result] = {}  # module -> its arguments
        self._is_queuing = self._can_merge(params)
        parts = {
            "software": lambda: self._install_software(params["copy_of"]),
            "certificates": self._install_certificates,
            "files": lambda: self._write_files(params["suffix"]),
            "services": lambda: self._start_services(params["cluster"], start_empty=params["start_empty"]),
            "held": self._install_held_services,
            "staged": self._stage_files,
            "updates": lambda: self._install_updates(params),
            "rejoin": lambda: self._rejoin(params["cluster"], start_empty=params["start_empty"]),
            "wait": self._await_nodes,
        }
        try:
            if unmanaged.is_planned(self):
                return {**self._attach(params["parts"]), **_combine(self._results)}
            if not {"certificates", "files", "staged"}.isdisjoint(params["parts"]):
                self._follow_fence()
            if "certificates" in params["parts"] and not params["suffix"]:  # no node starts with staged files
                self._require_trust()
            for name in params["parts"]:
                if name == "files" and not params["suffix"]:  # a wrong passphrase must leave the nodes as they are
                    self._set_up_repository()
                result.update(parts[name]() or {})
        except ModuleFailed as error:
            return self._add_changes({**result, **error.result})
        except TaskFailure as error:  # of an action that works on the controller, as for Windows
            if not self._changes:
                raise
            known: Result = {name: value for name, value in error.result.items() if name in ("codes", "remedies")}
            return self._add_changes({**result, **known, "failed": True, "msg": error.message})
        result.update(_combine(self._results))
        if self._wants_short_diff():
            result["diff"] = new_host_diff.shorten(self.host, self._changes, shows_configuration=self._is_first_new())
        return result

    def _attach(self, parts: t.Sequence[str]) -> Result:
        """Install the jobs and the exporter beside a node that somebody else runs, and the software for a drill."""
        if self.resolve(self.variables.get("preflight_playbook")) != "site":
            unmanaged.refuse(self, f"es_machine with {', '.join(parts)}")
        machine, software = self._machine, self._machine["software"]
        access = {"mode": "a+rx"} if software["archive"] else {}  # a drill runs as the container's user
        self._call("ansible.builtin.file", {"path": software["root"], "state": "directory", **access})
        self._call("ansible.builtin.file", {"path": machine["config_dir"], "state": "directory"})
        self._set_up_repository()
        _require_success(unmanaged.inspect(self, registers=True))
        for path, content in unmanaged.list_files(self):
            self._call("ansible.builtin.copy", {"content": content, "dest": path, "mode": "0600"})
        if software["archive"]:
            self._call("es_distribution", {**self._describe_software(None), "keep_versions": software["keep_versions"]})
            checked = unmanaged.inspect(self, registers=False, with_software=True)
            _require_success(checked)
            self._results.append({"warnings": checked.get("warnings", [])})
        elif self.resolve(self.variables.get(settings.SOURCES["drill_dir"])):
            self._results.append({"warnings": ["The restore drill needs the server's package in eventstore_archive"]})
        if machine["exporter"]:
            self._call("ansible.builtin.copy", {"src": manager(), "dest": self._find_manager_path(), "mode": "0755"})
            self._set_up_exporter(machine["exporter"])
        return self._run_timers()

    def _add_changes(self, failure: Result) -> Result:
        """Return the result of a failed module together with the changes that the task has made before."""
        modules = [*(step.module for step in self._changes), *failure.pop("changed_by", ())]
        combined = _combine([*self._results, failure])
        if modules and not self._task.check_mode:
            changes = ", ".join(dict.fromkeys(_CHANGES.get(name, "the services") for name in modules))
            combined["warnings"].append(
                f"{self.host}: before the error, this task changed {changes}. That stays, although Ansible's recap "
                "counts no change of a failed task"
            )
            combined["msg"] = str(failure.get("msg", "")).replace("Nothing was changed", "Nothing more was changed")
        return {**failure, **combined, "changed": combined["changed"] or bool(modules)}

    def _record(self, name: str, result: Result) -> None:
        """Keep the result of a module that has succeeded."""
        self._results.append(result)
        if result.get("changed"):
            self._changes.append(new_host_diff.Step(name, _CHANGES.get(name, "the services"), result))

    def _wants_short_diff(self) -> bool:
        """Tell whether playbook site deploys a new Linux host, and a person reads its diff without -v."""
        if not self._task.diff or Display().verbosity or name_callback().startswith("json"):
            return False
        is_new = _is_new(self.variables) and self._machine["platform"] == "linux"
        return is_new and self.resolve(self.variables.get("preflight_playbook")) == "site"

    def _is_first_new(self) -> bool:
        """Tell whether no earlier host of the play is new."""
        hosts = list(self.variables["ansible_play_hosts"])
        return not any(_is_new(self.variables["hostvars"][host]) for host in hosts[: hosts.index(self.host)])

    def _can_merge(self, params: Arguments) -> bool:
        """Tell whether to queue calls: a service will be started, and probably no file has to be transferred."""
        look = get_host_state(self.variables)
        is_there = look.get("software_installed") and not look.get("absent_user") and not look.get("absent_group")
        starts = "services" in params["parts"] and not params["start_empty"] and build_service_entries(self._machine)
        return bool(is_there and starts and self._machine["platform"] == "linux") and not find_hold_owner(self.host)

    def _call(self, name: str, arguments: Arguments) -> Result:
        """Run a module without the arguments that are None, or queue the call; a queued call returns nothing."""
        arguments = {option: value for option, value in arguments.items() if value is not None}
        if self._is_queuing and name in QUEUED_MODULES:
            self._queue[name] = self.apply_defaults(f"eventstore.cluster.{name}", arguments)
            return {}
        queued, self._queue = self._queue, {}
        if name == "es_service":
            self._is_queuing = False  # no later call is sure to empty the queue
            result = self._run_merged(queued, arguments) if queued else None
            if result is not None:
                return result
        for queued_name, queued_arguments in queued.items():
            self._run_alone(queued_name, queued_arguments)
        return self._run_alone(name, arguments)

    def _run_alone(self, name: str, arguments: Arguments) -> Result:
        """Run one module now, and record its result; raise ModuleFailed if it fails."""
        result = self.run_step(name, arguments)
        _require_success(result)
        self._record(name, result)
        if name in _UNSYNCED and result.get("changed") and not self._task.check_mode:
            given = {"parts": [], "steps": json.dumps({"sync": arguments[_UNSYNCED[name]]})}
            _require_success(self.run_module(given, module_name="eventstore.cluster.es_machine"))
        return result

    def _run_merged(self, queued: dict[str, Result], arguments: Arguments) -> Result | None:
        """Run the queued modules and es_service in one process, record their results, and return that of es_service.

        Return None if es_distribution needs a file from the controller, in which case the others have not run.
        """
        merged = self.run_step("es_service", arguments, make=functools.partial(_MergedAction, queued))
        _require_success(merged)
        if "results" not in merged:
            return None
        *queued_results, service_result = merged.pop("results")
        result = {**merged, **service_result}  # with the warnings of the process
        for name, done in zip([*queued, "es_service"], [*queued_results, result]):
            self._record(name, done)
        return result

    def _describe_software(self, copy_of: str | None) -> Result:
        """Return the arguments of es_distribution that say where the software comes from."""
        software = self._machine["software"]
        archive = str(software["archive"] or "")
        is_url = "://" in archive
        return {
            "home": software["home"],
            "src": None if is_url else archive or None,
            "url": archive if is_url else None,
            "package": software["package"] or None,
            "copy_of": None if archive or software["package"] else copy_of,
            "checksum": software["checksum"] or None,
            "executable": software["executable"],
        }

    def _install_software(self, copy_of: str | None) -> None:
        if not build_service_entries(self._machine):  # it leaves the cluster
            return
        software, owner = self._machine["software"], self._machine["user"] or None
        wanted = self._describe_software(copy_of)
        self._create_account(wanted)
        lost_home = get_host_state(self.variables).get("lost_home")
        program, wrapper = self._find_manager_path(), self._machine.get("wrapper")
        self._call(
            "es_distribution",
            {
                **wanted,
                "keep_versions": software["keep_versions"],
                "programs": [{"src": manager(), "dest": program}] if program else [wrapper] if wrapper else [],
                "config_dir": self._machine["config_dir"],
                "directories": list(dict.fromkeys([*self._machine["directories"], *filter(None, [lost_home])])),
                "owner": owner,
                "group": self._machine["group"] or None,
            },
        )
        self._open_software()

    def _open_software(self) -> None:
        """Let the operator's own account on Windows run a new version, whose directory is closed to other users."""
        look = get_host_state(self.variables)
        is_in_use = read_home_version(self._machine["software"]) in look.get("last_versions", {}).values()
        if look.get("own_account") and look.get("last_versions") and not is_in_use:
            from ...plugin_utils.common.windows_host import WindowsHost
            from ...plugin_utils.windows.account import open_software

            host = WindowsHost(self, self.host, bool(self._task.check_mode))
            changed = open_software(host, look["own_account"], self._machine["software"]["home"])
            self._record("es_distribution", {"changed": changed, "commands": host.commands})

    def _create_account(self, software: Result) -> None:
        """Create the account of the services, where preflight has found none."""
        look = get_host_state(self.variables)
        user, group = look.get("absent_user"), look.get("absent_group")
        if (user or group) and (software["url"] or software["package"]):
            self._call("es_distribution", software)  # checks the archive before anything else is created
        if group:
            self._call("ansible.builtin.group", {"name": group, "system": True})
        if user:
            account = {"name": user, "group": self._machine["group"] or user, "home": look["absent_home"]}
            self._call(
                "ansible.builtin.user",
                {**account, "system": True, "create_home": False, "shell": "/usr/sbin/nologin"},
            )

    def _find_manager_path(self) -> str:
        """Return the path of the built-in manager; empty if unused, as on Windows, which has the vendor's."""
        needed = (
            self._machine["manager"] or self._machine["exporter"] or settings.read_schedules(self._read_schedules())
        )
        return settings.locate_program(self._machine) if needed and self._machine["platform"] == "linux" else ""

    def _read_schedules(self) -> Result:
        """Return the schedules that the inventory sets, also the empty ones, which remove their timers."""
        given = {name: self.variables[name] for name in settings.SCHEDULES.values() if name in self.variables}
        return t.cast("Result", self._templar.template(given))

    def _follow_fence(self) -> None:
        """Take the common name of the cluster's fence, and note whether the machine lacks its record."""
        fence = require_fence(self, check_mode=bool(self._task.check_mode))
        self._machine = apply_to_machine(self._machine, fence)
        look = get_host_state(self.variables)
        self._lacks_record = bool(look and fence and not has_record(look, fence, self._machine["config_dir"]))

    def _record_fence(self) -> None:
        """Write the record before any file that follows it, and after the part that creates its directory."""
        if self._lacks_record:
            self._lacks_record = False
            self._call("es_fence", {})

    def _install_certificates(self) -> None:
        self._record_fence()
        if self._machine["certificates"]:
            # Playbook renew_certificates needs running nodes, so site takes its option for held ones.
            is_held = "held" in self._task.args["parts"]
            given = read_given(self.variables, self._templar) if is_held else None
            days = math.ceil(given.read_if_valid("renew_days")) if given else None
            self._call("es_certificates", {"renew_days": days})

    def _require_trust(self) -> None:
        """Raise ModuleFailed if no running node would accept the certificate of the node that is about to start."""
        look = get_host_state(self.variables)
        seen = get_gossip(self.variables)
        runs_here = any(node["running"] for node in look.get("nodes", ()))
        runs_elsewhere = any(member["answers"] for member in seen.get("members", ()))
        if runs_here or not runs_elsewhere or not self._machine["certificates"]:
            return
        trial = self.run_step("es_certificates", {}, check=True)
        if not trial.get("changed"):
            trial = self.run_step("es_certificates", {"state": "tried"})
        refused = trial.get("refused_by") or {}
        if refused and all(refused.values()):
            others = list(dict.fromkeys(node.partition("/")[0] for node in refused))
            text = (
                f"the node of {self.host} could not join the cluster with the certificate planned for it: "
                f"{'; '.join(map(' '.join, refused.items()))}. Nothing was changed on {self.host}"
            )
            renew = Playbook("renew_certificates", limit=others)
            remedy = Remedy("When all clients trust the CAs in eventstore_certificates", renew, Again())
            raise ModuleFailed({"failed": True, **ServiceError(text, remedies=[remedy]).facts()})

    def _stage_files(self) -> Result:
        self._write_files(STAGED_SUFFIX)
        return {"already_staged": not _combine(self._results)["changed"]}

    def _write_files(self, suffix: str) -> None:
        if build_service_entries(self._machine):
            if not suffix:
                self._record_fence()
            given = {
                "version": self.plan["version"],
                "files": build_config_entries(self._machine, suffix),
                "backup": not suffix,
            }
            # Options that have left the inventory leave the file without a warning. The play's module_defaults win.
            given["exclusive"] = self.apply_defaults("eventstore.cluster.es_config", given).get("exclusive", True)
            owner = "" if suffix or self._machine["platform"] != "linux" else find_hold_owner(self.host)
            if owner:
                self._write_held_files(given, owner)
            else:
                self._call("es_config", given)
        look = get_host_state(self.variables)
        if urls := [url for url in self._machine["urlacls"] if url not in look.get("kept_urls", ())]:
            self._call("es_urlacl", {"urls": urls, "user": look.get("own_account")})
        if self._machine.get("firewall"):
            self._call("es_firewall", {})

    def _write_held_files(self, given: Result, owner: str) -> None:
        """Write the files of nodes that this run has stopped, in one process with the check of its hold."""
        holds = dict.fromkeys((node["config"] for node in self._machine["nodes"]), owner)
        steps = {"holds": holds, "es_config": self.apply_defaults("eventstore.cluster.es_config", given)}
        result = self.run_module({"parts": ["files"], "steps": json.dumps(steps)})
        _require_success(result)
        for done in (*result.pop("results"), result):
            self._record("es_config", done)

    def _start_services(self, cluster: Result | None, *, start_empty: bool) -> Result:
        """Start the services, reload what needs no restart, and set up the exporter and the timers."""
        if not self._task.check_mode and (step := first_passwords.plan_marker(self)):
            self._call(*step)
        self._remove_abandoned_services(cluster)
        results = []
        for service in self._list_services(cluster=cluster, redefine=self._choose_redefined()):
            done = self._call("es_service", {**service, "start_empty": start_empty})
            if done.get("reload_needed"):
                done = {**done, **self._call("es_service", {**service, "state": "reloaded"})}
            results.append({**done, "item": service["name"]})
        return self._complete_services(results)

    def _install_held_services(self) -> Result:
        """Install the services of a cluster that a migration keeps down. A new node gets its hold before its unit."""
        arguments = self.variables["preflight_together"]["migration"]
        cluster = {**self.plan["cluster"], "hold": MIGRATE, "hold_arguments": arguments}
        is_held = all(node.get("hold") for node in get_host_state(self.variables)["nodes"])
        results = []
        for service in self._list_services(redefine=self._choose_redefined()):
            if not is_held and not self._task.check_mode:
                self._call("es_service", {**service, "state": "stopped", "cluster": cluster})
            results.append({**self._call("es_service", {**service, "state": "installed"}), "item": service["name"]})
        return self._complete_services(results)

    def _complete_services(self, results: list[Result]) -> Result:
        """Set up what accompanies the services that have these results of es_service."""
        if "files" in self._task.args["parts"]:  # the files in use are those of the inventory now
            for path in get_host_state(self.variables).get("staged_files", ()):
                self._call("es_config", {"path": path, "state": "absent"})
        if self._machine["exporter"]:
            self._set_up_exporter(self._machine["exporter"])
        started: Result = {"results": results}
        if results:
            started.update(self._set_up_timers())
        units = [result["item"] for result in results if result.get("unit")]
        if not units or all(result.get("is_protected") for result in results):
            return started
        # Keep automatic updates from restarting these services.
        patched = self._call("es_patch", {"update": False, "services": units})
        return {**started, "unattended_reboot": patched.get("unattended_reboot", "")}

    def _remove_abandoned_services(self, cluster: Result | None) -> None:
        """Remove the nodes' own services if playbook site takes this host back to a version with managers."""
        playbook, last = (
            self.resolve(self.variables.get(f"preflight_{name}")) for name in ("playbook", "last_version")
        )
        if playbook != "site" or str(last) != self.plan["version"]:
            return
        for service in self._list_services(cluster=cluster):
            for removal in abandoned.build_removals(self._machine, get_host_state(self.variables), service):
                self._call("es_service", removal)

    def _choose_redefined(self) -> list[str]:
        """Return the parts of the services that the task deploys: all of them only together with the configuration."""
        return [keep_installed.ALL if "files" in self._task.args["parts"] else keep_installed.DIRECTORIES]

    def _set_up_repository(self) -> None:
        """Run es_repository if the inventory names a repository, and the machine stays in the cluster."""
        if self.resolve(self.variables.get("preflight_playbook")) == "promote":  # a failover needs no storage
            return
        if self.variables.get("services_hold") == "scale" and self.plan["cluster_size"] == 1:  # no node runs meanwhile
            return
        if self.resolve(self.variables.get("eventstore_backup_repository")) and build_service_entries(self._machine):
            self._call("es_repository", {})

    def _run_timers(self) -> Result:
        """Run es_timers, and return what the summary of the play says about the jobs."""
        result = self._call("es_timers", {})
        return {key: result.get(key, {}) for key in ("next_runs", "protection")}

    def _set_up_timers(self) -> Result:
        """Run es_timers if there are schedules or timers. Most machines have neither, and save the call."""
        deployed = settings.list_deployed_jobs(self._machine, get_host_state(self.variables))
        if self._read_schedules() or (deployed and self.resolve(self.variables.get("preflight_playbook")) == "site"):
            return self._run_timers()
        if deployed:  # another play may have only the variables that it needs
            names = ", ".join(settings.SCHEDULES[job] for job in deployed)
            text = f"{self.host}: the inventory no longer sets {names}, but its timer stays"
            self._results.append({"warnings": [f"{text}. {mismatches.advise_removal(deployed)}"]})
        return {}

    def _list_services(self, **more: object) -> list[Result]:
        """Return the arguments of es_service for each service of the machine."""
        return build_service_arguments(self.plan, self._machine, reset_connections=self._resets_connections(), **more)

    def _resets_connections(self) -> object:
        return self.resolve(self.variables.get("eventstore_reset_connections"))

    def _bring_services_to(self, state: str, cluster: Result | None, **more: object) -> list[Result]:
        """Call es_service for each service, also after one has failed, and return the results."""
        results = []
        for service in self._list_services(state=state, cluster=cluster, redefine=[], **more):
            done = self.run_step("es_service", service)
            results.append({**done, "item": service["name"]})
            if not done.get("failed"):
                self._record("es_service", done)
        for result in results:
            _require_success(result)
        return results

    def _install_updates(self, params: Arguments) -> Result:
        """Stop the services, install the updates of the distribution, and reboot the machine if it needs that."""
        if params["spare_leader"]:
            asked = {"cluster": self.plan["cluster"], "await_election": True, "await_logs": False}
            found = self._run_alone("es_gossip_facts", asked)
            leader = get_gossip(found)["master"]
            if leader and leader["host"] == self.host:
                return {"postponed": True}
        # It fails before the stop if a source of packages does not answer, or another update runs.
        _require_success(self.run_step("es_patch", {}, check=True, make=_SilentPatch))
        self._bring_services_to("stopped", params["cluster"])
        if self._run_alone("es_patch", {"update": True})["reboot"]:
            # A reboot keeps the node down, so es_service asks the cluster again.
            self._bring_services_to("stopped", params["cluster"])
            self._run_alone("ansible.builtin.reboot", {"reboot_timeout": params["reboot_timeout"]})
        return {}

    def _rejoin(self, cluster: Result | None, *, start_empty: bool) -> Result:
        """Start the services, and wait until their nodes are in sync."""
        results = self._bring_services_to("started", cluster, start_empty=start_empty)
        self._await_nodes()
        return {"results": results}

    def _await_nodes(self) -> None:
        """Wait for the nodes of this host, and of the play's hosts that were in sync: a rejoin can make nodes exit."""
        hosts, before = list(self.variables["ansible_play_hosts_all"]), get_gossip(self.variables)
        late = {member["host"] for member in waits.list_late_nodes(before, hosts)} if before else set()
        awaited = [host for host in hosts if host == self.host or host not in late]
        wait = {"until": "steady", "settle": 2, "wait_timeout": 600}  # es_service has waited until the node answers
        make = functools.partial(es_gossip_facts.Awaiting, hosts=awaited)
        _require_success(self.run_step("es_gossip_facts", {"cluster": self.plan["cluster"], **wait}, make=make))

    def _set_up_exporter(self, exporter: ManagerPlan) -> None:
        """Start the exporter of metrics, or remove it where it has no port."""
        config, listed = exporter["config"], exporter["watchdog"]
        given = {
            **build_host_arguments(self.plan, self._machine),
            "name": exporter["service"],
            "kind": "manager",
            "version": EXPORTER_VERSION,
            "config": config,
            "reset_connections": self._resets_connections(),
        }
        if not exporter["listen"]:
            self._call("es_service", {**given, "state": "absent"})
            for path in (config, listed["path"]):
                self._call("ansible.builtin.file", {"path": path, "state": "absent"})
            return
        self._call("es_watchdog", dict(listed))
        # es_config refuses the port 0, with which a server would not start.
        self._call(
            "ansible.builtin.copy", {"content": to_nice_yaml(exporter["options"]), "dest": config, "mode": "0644"}
        )
        started = {**given, "executable": exporter["program"], "redefine": self._choose_redefined()}
        if self._call("es_service", started).get("restart_needed"):  # it runs no node
            self._call("es_service", {**started, "state": "restarted"})


def _is_new(variables: t.Mapping[str, t.Any]) -> bool:
    """Tell from the variables of a host whether preflight has looked for deployed nodes there, and found none."""
    deployed = get_host_state(variables).get("deployed")
    return deployed is not None and not any(node["is_ours"] for node in deployed["nodes"])


def _require_success(result: t.Mapping[str, t.Any]) -> None:
    if result.get("failed") or result.get("unreachable"):
        raise ModuleFailed(dict(result))


def _combine(results: t.Sequence[Result]) -> Result:
    """Return changed, diff, warnings and commands of the task, from the results of its modules."""
    diffs: list[new_host_diff.Diff] = []
    warnings: list[str] = []
    commands: list[str] = []
    for result in results:
        diffs += new_host_diff.list_diffs(result)
        warnings += result.get("warnings", ())
        commands += result.get("commands", ())
    combined = {"changed": any(result.get("changed") for result in results), "diff": diffs, "warnings": warnings}
    return {**combined, "commands": commands} if commands else combined


class _MergedAction(es_service.ActionModule):
    """The action of es_service, which sends the ``queued`` calls and its own to the module es_machine."""

    def __init__(self, queued: dict[str, Result] | None = None, **given: t.Any) -> None:
        super().__init__(**given)
        self._queued = queued or {}  # a copy that visits another host has none

    def run_module(self, arguments: Arguments | None = None, **how: t.Any) -> Result:
        for program in self._queued.get("es_distribution", {}).get("programs", ()):
            program["checksum"] = compute_checksum(program["src"])
        steps = json.dumps({**self._queued, "es_service": arguments})
        given = {"parts": ["services"], "steps": steps}
        return super().run_module(given, module_name="eventstore.cluster.es_machine", **how)


class _SilentPatch(es_patch.ActionModule):
    """The action of es_patch, without its line about the updates."""

    def describe(self, result: Result) -> t.Iterator[str]:
        del result
        return iter(())
