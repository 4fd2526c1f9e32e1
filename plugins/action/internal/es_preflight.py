# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_preflight."""

from __future__ import annotations

import contextlib
import json
import ntpath
import time
import typing as t
from dataclasses import replace

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...filter.es_running_plan import es_running_plan
from ...module_utils.cluster.gossip.types import GossipFacts, get_gossip
from ...module_utils.common.errors import (
    EventStoreError,
    Problem,
    ProblemFacts,
    Remedy,
    Shell,
    format_problem_lines,
    read_problem,
)
from ...module_utils.common.playbooks.hosts import parse_hosts
from ...module_utils.common.quantities import is_off
from ...module_utils.common.secret import is_secret_variable
from ...module_utils.common.versions import OTHER_VERSION, is_newer
from ...module_utils.config import isolated
from ...module_utils.config.options import option_set
from ...module_utils.config.plan_types import read_home_version
from ...module_utils.config.settings import build_settings
from ...module_utils.config.state_types import HostState, HostStates, Inspection
from ...module_utils.database import identity
from ...module_utils.deploy.checks import certificate_files, dotnet, shell_look
from ...module_utils.deploy.checks.all_machines import advise_to_stop_first
from ...module_utils.deploy.deployed import changes
from ...module_utils.deploy.deployed.following import follow_record
from ...module_utils.deploy.deployed.proxy import check_proxy
from ...module_utils.deploy.deployed.types import follow_configs
from ...module_utils.deploy.plan import in_use, waits
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.deploy.reports.machine_problems import find_machine_problems, is_controller_clock
from ...module_utils.deploy.software import executables
from ...module_utils.deploy.software.archive import check_checksum, open_archive
from ...module_utils.recovery.jobs import settings
from ...module_utils.recovery.migration import held_changes
from ...module_utils.service.starting import conditions, holds
from ...module_utils.service.units import planned
from ...modules.internal.es_preflight import ARGUMENTS, RULES
from ...plugin_utils.common.action import HostAction, Result, TaskFailure
from ...plugin_utils.common.runs import is_other_run_here
from ...plugin_utils.deploy import hooks, ignored_variables, licence_warnings, unmanaged, unplanned_variables
from ...plugin_utils.recovery import migration_status

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Cluster, InspectedMachine, MachinePlan, ServicePlan, Software
    from ...plugin_utils.common.windows_host import WindowsHost


class ActionModule(HostAction):
    """Sends the time and the plan without its secrets, checks the archive, and names the host in the problems."""

    _supports_async = False

    def act(self) -> Result:
        return self._check_all_machines() if "together" in self._task.args else super().act()

    def _check_all_machines(self) -> Result:
        """Ask the nodes, and fail if their answers and the results of all machines forbid a change."""
        _valid, params = self.validate_argument_spec(ARGUMENTS, **RULES)
        given, plan = params["together"], self.plan
        for warning in unplanned_variables.warn_of_unread_directory(self):
            Display().warning(warning)  # not in the result: it explains the error that may follow
        if plan.get("is_unmanaged"):  # the look at its one host has refused what is wrong
            return {"changed": False, "staging": ""}
        if (mistakes := plan.get("undeployed_problems")) and str(given["last_version"]) == plan["version"]:
            raise TaskFailure.of(mistakes, "With preflight_last_version, this run would deploy the inventory:")
        ignored_variables.require_asked_plan(self, self.preflight_results, is_upgrade=given["other_version"])
        migration = self._find_kept_migration(given)
        operation = given.pop("hold")
        self._refuse_holds(holds.MIGRATE if migration else operation, given.pop("release_hold"))
        warnings = []
        if given.pop("certificates") and any(machine["certificates"] for machine in plan["hosts"].values()):
            warnings = self.run_step("es_certificates", {"state": "checked"})["warnings"]
        if migration:
            return {**self._check_held_cluster(migration), "warnings": warnings, "staging": ""}
        return self._check_with_nodes(given, warnings)

    def _check_with_nodes(self, given: Result, warnings: list[str]) -> Result:
        """Check a cluster whose nodes run, or will be started."""
        plan, looks = self.plan, self.preflight_results
        may_stage, staging = given.pop("may_stage"), ""
        running = es_running_plan(plan, self.variables["hostvars"])
        # In an upgrade, the file of a node can be that of its next version already.
        cluster = (running if given["other_version"] else follow_record(running, looks, given["playbook"]))["cluster"]
        self._require_cas(cluster["tls"], looks)
        found = self.run_step("es_gossip_facts", {"cluster": cluster, "await_election": True})
        if not found.get("failed"):
            gossip = get_gossip(found)
            problems = find_machine_problems(gossip, plan, looks, **given)
            if given["playbook"] == "restore" and str(given["last_version"]) == plan["version"]:
                problems = self._require_stop(problems, gossip, warnings)
            if not gossip.get("has_quorum"):
                problems += (problem.facts() for problem in unplanned_variables.check_first_passwords(self))
            clocks = [each for each in problems if is_controller_clock(each, gossip, given["playbook"], looks)]
            problems = [each for each in problems if each not in clocks]
            codes = [problem["code"] for problem in problems]
            # After the staging, the play waits for the nodes at the addresses of the plan.
            may_stage = may_stage and _list_addresses(cluster) == _list_addresses(plan["cluster"])
            if may_stage and codes == [in_use.CHANGES_TOGETHER] and in_use.can_stage(plan, looks, gossip):
                staging = in_use.explain_staging(plan, looks, check_mode=bool(self._task.check_mode))
            elif problems:
                raise TaskFailure.of(problems)
            warnings = [*warnings, *licence_warnings.warn_of_licences(self, cluster, gossip)]
            warnings += (f"Check the controller's clock. On {each['where']}, {each['text']}" for each in clocks[:1])
            found["absent"] = self._find_absent_hosts(gossip, given["playbook"])
        return {**found, "warnings": warnings, "staging": staging}

    def _find_absent_hosts(self, gossip: GossipFacts, playbook: str) -> dict[str, str]:
        if playbook not in waits.ROLLS:
            return {}
        restarts_all = playbook == "rolling_restart" and bool(self.resolve(self.variables.get("rolling_all")))
        absent = waits.find_absent_hosts(gossip, self.preflight_results, restarts_all=restarts_all)
        return {host: absence.value for host, absence in absent.items()}

    def _find_kept_migration(self, given: Result) -> holds.Migration | None:
        """Return the migration whose new nodes playbook site deploys without starting them."""
        looks = self.preflight_results
        if (
            given["playbook"] != "site"
            or given["release_hold"]
            or not holds.find_migrations(identity.index_seen_nodes(looks))
        ):
            return None
        return held_changes.find_migration(self.plan, looks, migration_status.read_planned(self))

    def _check_held_cluster(self, migration: holds.Migration) -> Result:
        """Check a cluster that stays down. No node runs, so its deployed ports and CAs are not needed."""
        plan, looks = self.plan, self.preflight_results
        self._require_cas(plan["cluster"]["tls"], looks)
        found = self.run_step("es_gossip_facts", {"cluster": plan["cluster"]})
        if not found.get("failed") and (problems := held_changes.find_problems(get_gossip(found), plan, looks)):
            raise TaskFailure.of(problems)
        return {**found, "migration": migration.to_arguments()}

    def _require_stop(
        self, problems: list[ProblemFacts], gossip: GossipFacts, warnings: list[str]
    ) -> list[ProblemFacts]:
        """Tell a restore to another version to stop the nodes first. Its dry run must be possible before that."""
        if set(self.plan["hosts"]).difference(self.variables["ansible_play_hosts_all"], list_lost(self.plan)):
            return problems  # with --limit, a restore needs the quorum of the other nodes
        others = [problem for problem in problems if problem["code"] != OTHER_VERSION]
        running = [problem for problem in problems if problem["code"] == OTHER_VERSION]
        if self._task.check_mode:
            warnings += (f"{problem['text']}. The real run needs all nodes to be stopped" for problem in running)
            return others
        return [*(advise_to_stop_first(problem, gossip, self.plan).facts() for problem in running), *others]

    def _require_cas(self, trust: t.Mapping[str, str] | None, looks: HostStates) -> None:
        """Raise TaskFailure if the controller lacks the certificates of the CAs, and a machine has them."""
        try:
            if trust:
                self._find_needle("files", trust["ca"])
        except AnsibleError:
            problem = certificate_files.advise_to_fetch_cas((trust or {})["ca"], looks)
            if problem:  # else the query says what is missing
                raise TaskFailure.of([problem.facts()]) from None

    def _refuse_holds(self, operation: str, release_hold: str) -> None:
        """Raise TaskFailure if another operation, or another run of this one, keeps a node of the play stopped."""
        released = parse_hosts(release_hold)
        unknown = [name for name in released if name not in self.plan["hosts"]]
        if unknown:
            raise TaskFailure(
                f"release_hold names {', '.join(unknown)}, but the hosts are {', '.join(self.plan['hosts'])}. "
                "Nothing was changed."
            )
        nodes = identity.index_seen_nodes(self.preflight_results)
        found = holds.find_holds(nodes, operation=operation, released=released, is_running=is_other_run_here)
        if found:
            raise TaskFailure.of([problem.facts() for problem in found])

    def _check_key(self) -> t.Iterator[ProblemFacts]:
        """Yield a problem if the controller has no key for the machine, and the machine's own does not match."""
        with contextlib.suppress(TaskFailure):  # what is wrong on the controller is said once, for all machines
            if self.host in self.run_step("es_certificates", {"state": "checked"})["keyless"]:
                found = self.run_step("es_certificates", {"part": "authorities"}, check=True)  # its certificate stays
                if found.get("failed"):
                    yield Problem("no-key", f"the certificates cannot be used: {found['msg']}", "").facts()

    def _check_unmanaged(self) -> Inspection:
        """Refuse an inventory that does not describe the node. A verification also works while it is down."""
        playbook = self.resolve(self.variables.get("preflight_playbook"))
        result = unmanaged.inspect(self, registers=playbook in ("backup", "backup_verify", "verify_data"))
        if "mismatches" not in result:
            return result
        problems = result["problems"]
        if playbook not in ("backup_verify", "verify_data", "remove"):
            problems += result["mismatches"] or ([] if playbook == "backup" else result["versions"])
        if problems := problems or [each.facts() for each in unplanned_variables.check_host(self)]:
            raise TaskFailure.of(
                [replace(read_problem(each), where=self.host).facts() for each in problems], "Nothing was changed:"
            )
        return result

    def run_on_posix(self) -> Result:
        if unmanaged.is_planned(self):
            return dict(self._check_unmanaged())
        params = self.read_arguments(ARGUMENTS, **RULES)
        machine: InspectedMachine = params["plan"]
        plan = _strip_secrets(machine)
        if params["certificates"] and not plan.get("certificates"):
            plan["certificate_files"] = _list_certificate_files(machine)
        result = self._inspect(plan)
        if result.get("software_installed") is False:  # only then is the archive worth opening
            head = self._read_program_head(machine["software"])
            if head and (result["problems"] or not executables.is_python(head)):  # else it cannot change the result
                result = self._inspect({**plan, "program_head": head.hex()})
        if result.get("failed") or result.get("unreachable"):
            return dict(result)
        if "python" in result:
            result["problems"] = [_describe_unfit_python(**result.pop("python")).facts()]
        elif plan["nodes"] and not plan.get("leaving") and not _lacks_root(result):
            result["problems"] += (problem.facts() for problem in unplanned_variables.check_host(self))
        if params["certificates"] and plan.get("certificates"):
            result["problems"] += self._check_key()
        if result.get("hook_marker"):
            result["notes"] += hooks.note_unfinished(self, result["hook_marker"])
        return self._warn_of_proxy(self._complete_problems(result, machine))

    def _warn_of_proxy(self, result: Result) -> Result:
        if "deployed" not in result or not self.plan or self.host not in self.plan["hosts"]:
            return result
        found = check_proxy(self.plan, self.host, result["deployed"].get("proxy", {}))
        if not found:
            return result
        return {**result, "warnings": [*result.get("warnings", ()), *format_problem_lines([found.facts()])]}

    def _inspect(self, plan: InspectedMachine) -> Inspection:
        """Inspect the machine. Playbook site needs es_machine anyway, and saves packing a second large module."""
        if self.variables.get("preflight_playbook") == "site":
            steps = json.dumps({"es_preflight": {"plan": plan, "controller_time": time.time()}})
            merged = self.run_module({"parts": [], "steps": steps}, module_name="eventstore.cluster.es_machine")
            if not merged.get("failed"):  # only es_preflight itself can report that Python is too old
                return t.cast("Inspection", merged)
        return t.cast("Inspection", self.run_module({"plan": plan, "controller_time": time.time()}))

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import admission, preflight

        params = self.read_arguments(ARGUMENTS, **RULES)
        plan: InspectedMachine = params["plan"]
        result = preflight.inspect(host, plan)
        as_deployed, is_operation = follow_configs(plan, result["deployed"]), bool(self.variables.get("services_hold"))
        admission.describe_nodes(host, as_deployed, result["nodes"], is_operation=is_operation)
        if params["certificates"] and plan.get("certificates"):
            result["problems"] += self._check_key()
        given = {name: self.variables.get(name) for name in settings.SCHEDULES.values()}
        for name, schedule in self._templar.template(given).items():
            if not is_off(schedule):
                hint = "Remove it for Windows hosts"
                result["problems"].append(
                    Problem("not-for-windows", f"{name} is set, and Windows has no timers", hint).facts()
                )
        return self._complete_problems(result, plan)

    def _complete_problems(self, result: HostState, plan: MachinePlan) -> Result:
        """Add what only the controller knows, such as the problems of an archive, and name the host in all problems."""
        if "deployed" in result:  # only the controller has all planned options
            version = read_home_version(plan["software"])
            result["stop_all_needed"] = changes.list_stop_all_options(self.host, plan, result["deployed"], version)
        if result.get("software_installed") is False:
            last, is_windows = result.get("last_versions", {}).values(), plan.get("platform") == "windows"
            result["problems"] += self._check_archive(plan["software"], last, is_windows=is_windows)
        for problem in [*result.get("problems", []), *result.get("unreached_peers", [])]:
            problem.update(conditions.advise_to_empty(read_problem(problem), self.host).facts())
            problem["where"] = ": ".join(filter(None, (self.host, problem["where"])))
        return dict(result)

    def _read_program_head(self, software: Software) -> bytes:
        """Return the first bytes of the program in an archive of the controller, which tell what a host must have."""
        given = str(software.get("archive") or "")
        with contextlib.suppress(EventStoreError, AnsibleError, OSError):  # _check_archive says so
            if given and "://" not in given:
                path = self._find_needle("files", given)
                check_checksum(path, str(software["checksum"]).lower())
                with open_archive(path) as archive:
                    return archive.read_head(software["executable"])
        return b""

    def _check_archive(
        self, software: Software, last: t.Iterable[str], *, is_windows: bool
    ) -> t.Iterator[ProblemFacts]:
        """Yield the problem of an archive on the controller. ``last``: the versions that the host ran last."""
        given = str(software.get("archive") or "")
        if not given or "://" in given:
            return
        version = ntpath.basename(software["home"])
        try:
            path = self._find_needle("files", given)
            check_checksum(path, str(software["checksum"]).lower())
            with open_archive(path) as archive:
                if is_windows:
                    archive.require_zip(software["executable"], version)
                archive.require(software["executable"])
                archive.require_version(version)
        except EventStoreError as error:
            hint = error.hint.replace("Nothing was unpacked. ", "")
            if any(is_newer(each, version) for each in last):
                hint = (
                    f"This host needs {version} to go back, and does not have it, as after a replacement. Set "
                    f"eventstore_archive and eventstore_archive_checksum to the package of {version}"
                )
            yield Problem("archive", f"eventstore_archive {error.where}: {error.problem}", hint).facts()
        except (AnsibleError, OSError):
            yield Problem(
                "archive",
                f"eventstore_archive {given} cannot be read on the controller",
                "Put the file there, or fix the path",
            ).facts()


def _lacks_root(look: HostState) -> bool:
    return any(problem["code"] in ("not-root", "no-account") for problem in look["problems"])


def _list_addresses(cluster: Cluster) -> list[str]:
    return [endpoint["address"] for endpoint in cluster["endpoints"]]


def _describe_unfit_python(path: str, version: str, is_old: bool) -> Problem:
    """Return the reason why the machine's Python cannot run the modules of this collection."""
    if is_old:
        return shell_look.report_old_python(path, version)
    # dnf resolves this to python3-pyyaml, python39-pyyaml or python3.12-pyyaml, whichever serves that interpreter.
    package = f"python{'.'.join(version.split('.')[:2])}dist(pyyaml)"
    return Problem(
        "no-yaml",
        f"{path} has no PyYAML, which modules and manager need for configuration files",
        "Install PyYAML for this Python, or set ansible_python_interpreter to one that has it",
        remedies=[
            Remedy("For the Python of Debian or Ubuntu", Shell("", "apt-get update; apt-get install -y python3-yaml")),
            Remedy("On Red Hat or Amazon Linux", Shell("", f"dnf install -y '{package}'")),
        ],
    )


def _list_certificate_files(plan: MachinePlan) -> list[str]:
    """Return the absolute paths of certificates in the options of the nodes that use TLS."""
    paths = []
    for node in plan.get("nodes") or []:
        if not node["options"].get("Insecure"):
            paths += [str(node["options"].get(name) or "") for name in certificate_files.OPTIONS]
    return [path for path in dict.fromkeys(paths) if path.startswith("/")]


def _strip_secrets(plan: InspectedMachine) -> InspectedMachine:
    """Return only what the module needs of the plan: options, the environment and a URL can hold passwords."""
    software, manager = plan.get("software") or t.cast("Software", {}), plan.get("manager")
    stripped = {
        **plan,
        "software": {**software, "archive": bool(software.get("archive"))},
        "nodes": [_strip_service(node, "database", software) for node in plan.get("nodes") or []],
        "manager": _strip_service(manager, "manager", software) if manager else None,
    }
    return t.cast("InspectedMachine", stripped)


def _strip_service(service: ServicePlan, kind: str, software: Software) -> Result:
    known = option_set(kind, ntpath.basename(software["home"]))
    needed = {*planned.WHERE, *in_use.list_cluster_wide_options(known)}
    options = {name: value for name, value in service["options"].items() if name in needed}
    environment = service.get("environment") or {}
    given = build_settings(known.version, service["options"], environment)
    for section in isolated.OUTWARD_SECTIONS:  # only their switches, as the rest holds secrets
        if given.is_on(f"{section}.Enabled", default=True) is False:
            options[section] = {"Enabled": False}
    names = {option.environment_name.partition("_")[2] for option in known if option.name in {*needed, "Log"}}
    shown = {
        name: value
        for name, value in environment.items()
        if name.partition("_")[2] in names and not is_secret_variable(name) and "${" not in value
    }
    shown.update((name, environment[name]) for name in dotnet.ICU_VARIABLES if name in environment)
    return {**service, "options": options, "environment": {**shown, **planned.select_data_variables(environment)}}
