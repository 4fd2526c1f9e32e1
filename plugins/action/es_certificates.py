# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_certificates: reads, checks and signs the certificates of the plan."""

from __future__ import annotations

import os
import typing as t

from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.certificates import checks, sets
from ansible_collections.eventstore.cluster.plugins.module_utils.certificates.sets import Certificates
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError, Problem, problem_lines
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.http import sweep, tls
from ansible_collections.eventstore.cluster.plugins.module_utils.http.certificate import (
    Certificate,
    CertificateFacts,
    in_pem,
    read,
)
from ansible_collections.eventstore.cluster.plugins.modules.es_certificates import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import HostAction, Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.certificate_folder import Folder, make_authority
from ansible_collections.eventstore.cluster.plugins.plugin_utils.certificates import ENDINGS, require_cryptography

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan

ANSWER_S = 5.0


class ActionModule(HostAction):
    """One run of the module, and a second one where a CA of this controller signs."""

    _supports_async = False
    on_windows_hint = "Copy the certificates there, and name them in eventstore_database_options"

    def run_on_posix(self) -> Result:
        plan, host = self.plan, self.host
        if plan is None or "authorities" in self._task.args:
            return super().run_on_posix()
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        if params["state"] == "tried" and plan["tls"] and not plan["hosts"][host]["certificates"]:
            return {"changed": False, "certificate": served(plan, host), "fault": "", "refused_by": {}}
        if params["state"] == "tried":
            return self._run_module({"state": "tried", **_of_machine(plan, host)})
        if params["state"] == "authority":
            source = self._source(plan)
            refuse_second_authority(os.path.join(source, sets.FOLDER), plan)
            return make_authority(source, plan["cluster_name"], check_mode=self._task.check_mode)
        folder = Folder(self._source(plan), plan, self._read)
        advice = _checked(folder.problems())
        if params["state"] == "checked":
            return {"changed": False, "warnings": advice, "keyless": folder.keyless}
        arguments = {"part": params["part"], **_of_machine(plan, host)}
        return self._replace(folder, arguments, params["renew_days"])

    def _source(self, plan: Plan) -> str:
        """The folder eventstore_certificates, which need not be there."""
        require_cryptography()
        # The variable is the same for all machines, and those without it have other certificates.
        source = next((each["certificates"]["source"] for each in plan["hosts"].values() if each["certificates"]), "")
        try:
            return self._find_needle("files", source)
        except AnsibleError:
            return os.path.abspath(os.path.expanduser(source))

    def _read(self, path: str) -> bytes:
        """The bytes of a file of the controller, in memory only where it is vaulted."""
        content, _is_shown = self._loader._get_file_contents(path)
        return bytes(content)

    def _replace(self, folder: Folder, arguments: Result, days: int) -> Result:
        host = self.host
        wanted, key = folder.certificates(host), folder.key(host)
        if folder.signs_for(host):
            found = self._run_module({**arguments, "state": "tried", "peers": []})
            if found.get("failed"):
                return found
            present = Certificates(**found["present"])
            is_kept = found["is_usable"] and (
                arguments["part"] == sets.AUTHORITIES or folder.is_current(host, present, days)
            )
            own, key = (next(iter(in_pem(present.bundle))), None) if is_kept else folder.sign(host)
            wanted = folder.certificates(host, own)
            if is_kept and sets.following(present, wanted, arguments["part"]) == present:
                return found
        given = {"authorities": wanted.authorities, "certificate": wanted.bundle, "key": key}
        return self._run_module({**arguments, **given})

    def _run_module(self, arguments: Result) -> Result:
        return {**self.module(arguments), "invocation": {"module_args": self._task.args}}


def refuse_second_authority(folder: str, plan: Plan) -> None:
    """ConfigError where nodes run with certificates, and the folder has no CA: theirs is somewhere else."""
    if os.path.isdir(folder) and any(name.endswith(ENDINGS) for name in os.listdir(folder)):
        return
    for target, certificate in _shown(plan["endpoints"]):
        if certificate:
            raise ConfigError(
                f"{target.label} runs with the {certificate}, whose CA is not in this folder. Nodes do "
                "not trust those of another CA",
                where=folder,
                hint="No CA was made. Run the playbook from the directory that has this folder; or put the root "
                "certificate that signed the nodes' into it, which a machine has in certs/ca, and run this again",
            )


def _shown(endpoints: t.Sequence[t.Any]) -> list[tuple[view.Target, Certificate | None]]:
    """The certificates that these nodes show to anyone, trusted or not."""
    targets = query.read_endpoints(endpoints, names=True)
    with sweep.Sweeper(sweep.Access(tls.looking())) as sweeper:
        answers = sweeper.sweep([sweep.Request(each.address, "/info") for each in targets], timeout_s=ANSWER_S)
    return [(target, read(answer.certificate)) for target, answer in zip(targets, answers)]


def served(plan: Plan, host: str) -> CertificateFacts | None:
    """What a node shows whose certificate the operator's own options name."""
    found = _shown([each for each in plan["endpoints"] if each["host"] == host])
    return next((certificate.facts() for _target, certificate in found if certificate), None)


def _of_machine(plan: Plan, host: str) -> Result:
    """What the plan says of a machine, as the module takes it."""
    machine = plan["hosts"][host]
    if not machine["certificates"]:
        raise TaskFailure(
            f"The plan has no certificates for {host}: its nodes run without TLS. "
            "Nodes from 20.6 on have it, unless eventstore_tls is insecure"
        )
    return {
        "directory": machine["certificates"]["directory"],
        "owner": machine["user"],
        "group": machine["group"],
        "key_password": machine["nodes"][0]["options"].get("CertificatePrivateKeyPassword"),
        "peers": [
            {"name": endpoint["name"], "address": endpoint["address"], "server_name": tls.server_names(endpoint)}
            for endpoint in plan["endpoints"]
            if endpoint["host"] != host
        ],
    }


def _checked(problems: t.Sequence[Problem]) -> list[str]:
    """The advice in lines; TaskFailure with all that is wrong, if something is."""
    wrong = [each for each in problems if each.code not in checks.ADVICE]
    lines = problem_lines([each.facts() for each in wrong or problems])
    if wrong:
        text = "\n".join(["The certificates were given to no machine:", *lines])
        raise TaskFailure(text, codes=[each.code for each in wrong])
    return lines
