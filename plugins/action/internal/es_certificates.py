# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_certificates: reads, checks and signs the certificates of the plan."""

from __future__ import annotations

import os
import typing as t

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils.cluster.gossip import query, view
from ...module_utils.common.errors import ConfigError, EventStoreError, Problem, format_problem_lines
from ...module_utils.common.http import sweep, tls
from ...module_utils.common.http.certificate import Certificate, CertificateFacts, parse_pem_blocks, read
from ...module_utils.common.http.tls import ENDINGS
from ...module_utils.common.server_traits import RELEASES
from ...module_utils.config import leftovers
from ...module_utils.config.certificates import checks, sets
from ...module_utils.config.certificates.sets import Certificates
from ...module_utils.config.settings import Found, build_settings
from ...module_utils.config.state_types import Fence
from ...module_utils.deploy.fence import record
from ...module_utils.deploy.fence.keeping import check_all_seen
from ...module_utils.recovery.backup.keys import KEY_PATH
from ...modules.internal.es_certificates import ARGUMENTS, RULES, run
from ...plugin_utils.common import ansible_internals, own_group
from ...plugin_utils.common.action import Arguments, HostAction, Result, TaskFailure
from ...plugin_utils.common.remote import notes
from ...plugin_utils.config.certificate_folder import Folder, find_folder, has_key_for, make_authority
from ...plugin_utils.config.certificates import HAS_CRYPTOGRAPHY, require_cryptography
from ...plugin_utils.config.shared_authority import SharedAuthority
from ...plugin_utils.deploy import fence as fences
from ...plugin_utils.deploy import own_play

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan, Plan
    from ...plugin_utils.common.windows_host import WindowsHost

ANSWER_S = 5.0


class ActionModule(HostAction):
    """Runs the module once, or twice if a CA on the controller signs the certificate."""

    _supports_async = False
    _windows: WindowsHost | None = None

    def act(self) -> Result:
        installs = "part" in self._task.args and "authorities" not in self._task.args
        return own_play.run_role(self, "certificates", super().act) if installs else super().act()

    def run_on_posix(self) -> Result:
        if self.plan is None or "authorities" in self._task.args:
            return super().run_on_posix()
        return self._follow_plan()

    def on_windows(self, host: WindowsHost) -> Result:
        self._windows = host
        if self.plan is None or "authorities" in self._task.args:
            return self._run_with(self._task.args)
        return self._follow_plan()

    def _follow_plan(self) -> Result:
        plan, host = self.plan, self.host
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        if params["state"] == "secrets":
            return self._find_secrets()
        if params["state"] == "tried" and plan["tls"] and not plan["hosts"][host]["certificates"]:
            return {"changed": False, "certificate": served(plan, host), "fault": "", "refused_by": {}}
        if params["state"] == "tried":
            fence = fences.find_fence(self)
            result = self._run_with({"state": "tried", **_make_arguments(plan, host, self._list_untried(fence))})
            return {**result, "warnings": [*result.get("warnings", ()), *self._warn_of_shared_ca(fence)]}
        if params["state"] == "authority":
            source = self._find_folder(plan)
            refuse_second_authority(os.path.join(source, sets.FOLDER), plan)
            return make_authority(source, plan["cluster_name"], check_mode=self._task.check_mode)
        if params["state"] == "checked":
            fence = fences.find_fence(self)
        else:
            fence = fences.require_fence(self, check_mode=bool(self._task.check_mode))
        folder = Folder(self._find_folder(plan), plan, self.read_file, fence)
        is_in_use = any(look["deployed"].get("common_name") for look in fences.collect_looks(self).values())
        advice = _require_valid(folder.problems(is_single=len(plan["endpoints"]) == 1, is_in_use=is_in_use))
        if params["state"] == "checked":
            return {"changed": False, "warnings": advice + self._warn_of_shared_ca(fence), "keyless": folder.keyless}
        arguments = {"part": params["part"], **_make_arguments(plan, host, self._list_untried(fence))}
        if self.variables.get("certificates_keep_account"):
            arguments.update(fences.collect_looks(self).get(host, {}).get("deployed", {}).get("account", {}))
        return self._replace(folder, arguments, params["renew_days"], fence)

    def _find_secrets(self) -> Result:
        """List the host's files with secrets. ``msg`` is the line about those that stay, or empty."""
        machine = self.plan["hosts"][self.host]
        services = [*machine["nodes"], *filter(None, (machine["manager"], machine["exporter"]))]
        search: leftovers.Search = {
            "directory": machine["config_dir"],
            "configs": [service["config"] for service in services],
            "named": list(_list_secret_places(machine)),
            "has_spare_key": bool(machine["certificates"])
            and has_key_for(find_folder(self.plan, self._find_needle), self.host),
        }
        if self._windows is None:
            result = self._run_with({"state": "secrets", "search": search})
        else:
            from ...plugin_utils.windows import certificates

            result = {"changed": False, **certificates.find_secrets(self._windows, search)}
        if result.get("failed"):
            return result
        line = (
            f"{self.host} keeps secrets that the controller cannot replace: {', '.join(result['kept'])}. "
            "Save what you still need, and delete them before you give the host away."
        )
        return {**result, "msg": line if result["kept"] else ""}

    def _warn_of_shared_ca(self, fence: Fence | None) -> list[str]:
        """Return a warning for each CA that another cluster uses too. The search reads the variables of all hosts."""
        if not HAS_CRYPTOGRAPHY or (fence and fence.get("name")):  # a fence gives the nodes their own common name
            return []
        note = f"shared CAs of {self.plan['cluster_name']} {ansible_internals.identify_play()}"
        warnings = notes.read(note)
        if warnings is None:
            check = SharedAuthority(self._find_needle, self.read_file).check
            problems = [problem.facts() for problem in check(self.plan, self.variables.get("hostvars", {}))]
            warnings = [own_group.add_group_to_text(line) for line in format_problem_lines(problems)]
            notes.write(note, warnings)
        return list(warnings)

    def _find_folder(self, plan: Plan) -> str:
        """Return the path of the folder eventstore_certificates, which may not exist yet."""
        require_cryptography()
        return find_folder(plan, self._find_needle)

    def _list_untried(self, fence: Fence | None) -> t.Collection[str]:
        """List the machines whose opinion of a new certificate does not count, as they are meant to refuse it."""
        looks = fences.collect_looks(self)
        if record.is_outside(looks.get(self.host, {}), fence) and self._task.check_mode:
            return list(self.plan["hosts"])  # its present peers will be stopped first
        return [*(fence["against"] if fence else ()), *record.list_outside(looks, fence)]

    def _require_all_seen(self, wanted: Certificates) -> None:
        looks = fences.collect_looks(self)
        present = looks.get(self.host, {}).get("deployed", {}).get("common_name")
        name = sets.read_leaf_name(wanted.bundle)
        if present and name != present:
            change = f"its common name would change from {present} to {name}"
            fences.refuse(check_all_seen(self.plan, looks, {self.host: change}))

    def _replace(self, folder: Folder, arguments: Arguments, days: int, fence: Fence | None) -> Result:
        host = self.host
        wanted, key = folder.certificates(host), folder.key(host)
        if folder.signs_for(host):
            found = self._run_with({**arguments, "state": "tried", "peers": []})
            if found.get("failed"):
                return found
            present = Certificates(**found["present"])
            is_kept = found["is_usable"] and (
                arguments["part"] == sets.AUTHORITIES or folder.is_current(host, present, days)
            )
            own, key = (
                (next(iter(parse_pem_blocks(present.bundle))), None) if is_kept else folder.sign(host, present.bundle)
            )
            wanted = folder.certificates(host, own)
            if is_kept and sets.compute_next_set(present, wanted, arguments["part"]) == present:
                return found
        if not (fence and fence["name"]) and not fences.get_decision(self):
            self._require_all_seen(wanted)
        given = {"authorities": wanted.authorities, "certificate": wanted.bundle, "key": key}
        return self._run_with({**arguments, **given})

    def _run_with(self, arguments: Arguments) -> Result:
        if self._windows is None:
            return {**self.run_module(arguments), "invocation": {"module_args": self._task.args}}
        from ...plugin_utils.windows import certificates

        checked = ArgumentSpecValidator(ARGUMENTS | {"directory": {}}, **RULES).validate(arguments)
        if checked.error_messages:
            raise TaskFailure("; ".join(checked.error_messages))
        try:
            return certificates.manage(self._windows, checked.validated_parameters, run)
        except EventStoreError as error:
            return {"failed": True, "msg": str(error), "codes": list(error.codes)}


def refuse_second_authority(folder: str, plan: Plan) -> None:
    """Raise ConfigError if nodes run with certificates and the folder has no CA: theirs is somewhere else."""
    if os.path.isdir(folder) and any(name.endswith(ENDINGS) for name in os.listdir(folder)):
        return
    for target, certificate in _fetch_certificates(plan["endpoints"]):
        if certificate:
            raise ConfigError(
                f"{target.label} runs with the {certificate}, whose CA is not in this folder. Nodes do "
                "not trust certificates of another CA",
                where=folder,
                hint="No CA was made. Run the playbook from the directory that has this folder, or get the folder "
                "from whoever deployed the cluster. A new CA locks out every client that does not trust it first; if "
                "the key is lost, see 'Rotating the CA' in the manual",
            )


def _fetch_certificates(endpoints: t.Sequence[t.Any]) -> list[tuple[view.Target, Certificate | None]]:
    """Return the certificate that each of these nodes serves, trusted or not."""
    targets = query.read_endpoints(endpoints, names=True)
    with sweep.Sweeper(sweep.Access(tls.build_unverified_context())) as sweeper:
        answers = sweeper.sweep([sweep.Request(target.address, "/info") for target in targets], timeout_s=ANSWER_S)
    return [(target, read(answer.certificate)) for target, answer in zip(targets, answers)]


def served(plan: Plan, host: str) -> CertificateFacts | None:
    """Return the certificate that the node of a machine serves, if the operator's own options name its file."""
    found = _fetch_certificates([endpoint for endpoint in plan["endpoints"] if endpoint["host"] == host])
    return next((certificate.facts() for _target, certificate in found if certificate), None)


def _make_arguments(plan: Plan, host: str, untried: t.Container[str] = ()) -> Result:
    """Return the arguments of the module that the plan has for a machine."""
    machine = plan["hosts"][host]
    if not machine["certificates"]:
        raise TaskFailure(
            f"The plan has no certificates for {host}: its nodes run without TLS. TLS is enabled from 20.6 on, unless "
            "eventstore_tls is insecure"
        )
    return {
        "directory": machine["certificates"]["directory"],
        "owner": machine["user"],
        "group": machine["group"],
        "key_password": machine["nodes"][0]["options"].get("CertificatePrivateKeyPassword"),
        "peers": [
            {"name": endpoint["name"], "address": endpoint["address"], "server_name": tls.join_server_names(endpoint)}
            for endpoint in plan["endpoints"]
            if endpoint["host"] != host and endpoint["host"] not in untried
        ],
    }


def _list_secret_places(machine: MachinePlan) -> t.Iterator[str]:
    """Yield the operator's own files and directories with secrets that the options of a host's nodes name."""
    for node in machine["nodes"]:
        settings = build_settings(RELEASES[-1], node["options"], node["environment"])
        names = ["AuthenticationConfig", KEY_PATH]
        if not machine["certificates"]:  # without a key file, the certificate is PKCS #12
            key = "CertificatePrivateKeyFile"
            names.append(key if settings.find(key) else "CertificateFile")
        yield from (found.value for found in map(settings.find, names) if isinstance(found, Found) and found.value)


def _require_valid(problems: t.Sequence[Problem]) -> list[str]:
    """Raise TaskFailure with all problems that are more than advice; otherwise return the advice as lines."""
    wrong = [problem for problem in problems if problem.code not in checks.ADVICE]
    lines = format_problem_lines([problem.facts() for problem in wrong or problems])
    if wrong:
        text = "\n".join(["No certificates were installed:", *lines])
        raise TaskFailure(text, codes=[problem.code for problem in wrong])
    return lines
