# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the role certificates and of playbook certificates, and the search for secrets after a removal."""

from __future__ import annotations

import os
import time
import typing as t
from pathlib import Path

from ...module_utils.cluster.gossip import query, view
from ...module_utils.common.errors import ConfigError
from ...module_utils.common.http import sweep, tls
from ...module_utils.common.http.certificate import Certificate, CertificateFacts, read
from ...module_utils.common.server_traits import RELEASES, traits
from ...module_utils.config import leftovers
from ...module_utils.config.certificates import sets
from ...module_utils.config.certificates.placement import Examination
from ...module_utils.config.settings import Found, build_settings
from ...module_utils.deploy.reports import overview
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.backup.keys import KEY_PATH
from ..common import kept_secrets, modules
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..config.certificate_folder import find_folder, has_key_for, make_authority
from ..config.certificates import require_cryptography
from ..deploy import copied_secrets
from . import node_certificates, own_play
from .node_certificates import RENEW_DAYS, Order

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan, Plan
    from ..common.step import StepResult, Task

ANSWER_S = 5.0
_KEYLESS: Note[list[str]] = Note("hosts whose key is not on the controller")
_EXAMINED: Notes[Examination] = Notes("certificate")


def check(task: Task) -> StepResult:
    """Check the files on the controller for all hosts of the plan. Runs once."""
    has_certificates = any(machine["certificates"] for machine in task.plan["hosts"].values())
    checked = node_certificates.check_folder(task) if has_certificates else node_certificates.Checked([], [])
    notes.keep(_KEYLESS, checked.keyless)
    return {"warnings": checked.warnings}


def require_key(task: Task) -> None:
    """Fail if the controller has no key for this host, and the host's own does not match."""
    if task.host in notes.need(_KEYLESS):
        node_certificates.install(task, Order(sets.AUTHORITIES), check=True)  # the present certificate stays


def install(task: Task, *, part: str = sets.ALL, renew_days: int = RENEW_DAYS) -> StepResult:
    """Install the certificates of this host, as ``Order`` describes."""
    if part not in sets.PARTS:
        raise ConfigError(f"expected one of {', '.join(sets.PARTS)}, got {part!r}", where="certificates_part")
    with own_play.guard(task, "certificates"):
        done = node_certificates.install(task, Order(part, renew_days), check=task.is_dry_run)
    return node_certificates.describe(done)


def create_authority(task: Task) -> StepResult | None:
    """With the option new_ca, create the operator's own CA on the controller, if there is none. Runs once."""
    if not read_given(task.variables, task._templar).read("new_ca"):
        return None
    require_cryptography()
    source = find_folder(task.plan, task.find_file)
    refuse_second_authority(os.path.join(source, sets.FOLDER), task.plan)
    result = make_authority(source, task.plan["cluster_name"], is_dry_run=task.is_dry_run)
    if result["changed"] and not task.is_dry_run:
        copied_secrets.record_addresses(Path(source), task.plan)
    for line in result["msg"].splitlines():
        show(line)
    return result


def examine(task: Task) -> StepResult | None:
    """Try the certificate of this host on all running nodes."""
    if task.plan["tls"] and not task.host_plan["certificates"]:
        served = fetch_served(task.plan, task.host)
        notes.keep(_EXAMINED.of(task.host), Examination(served, sets.Certificates({}, ""), "", bool(served), {}))
        return None
    notes.keep(_EXAMINED.of(task.host), node_certificates.examine(task))
    return {"warnings": node_certificates.warn_of_shared_ca(task)}


def show_table(task: Task) -> None:
    """Print what ``examine`` has found on the hosts of the play. Runs once."""
    found = {str(host): notes.need(_EXAMINED.of(host))._asdict() for host in task.variables["ansible_play_hosts"]}
    for line in overview.format_certificate_table(found, time.time()):
        show(line)


def refuse_second_authority(folder: str, plan: Plan) -> None:
    """Raise ConfigError if nodes run with certificates and the folder has no CA: theirs is somewhere else."""
    if os.path.isdir(folder) and any(name.endswith(tls.ENDINGS) for name in os.listdir(folder)):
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


def fetch_served(plan: Plan, host: str) -> CertificateFacts | None:
    """Return the certificate that the node of a host serves, if the operator's own options name its file."""
    found = _fetch_certificates([endpoint for endpoint in plan["endpoints"] if endpoint["host"] == host])
    return next((certificate.facts() for _target, certificate in found if certificate), None)


def _fetch_certificates(endpoints: t.Sequence[t.Any]) -> list[tuple[view.Target, Certificate | None]]:
    """Return the certificate that each of these nodes serves, trusted or not."""
    targets = query.read_endpoints(endpoints, names=True)
    with sweep.Sweeper(sweep.Access(tls.build_unverified_context())) as sweeper:
        answers = sweeper.sweep([sweep.Request(target.address, "/info") for target in targets], timeout_s=ANSWER_S)
    return [(target, read(answer.certificate)) for target, answer in zip(targets, answers)]


def find_secrets(task: Task) -> StepResult:
    """List the files with secrets that are left after a removal. ``msg`` is the line about the ``kept`` ones."""
    machine = task.host_plan
    services = [*machine["nodes"], *filter(None, (machine["manager"], machine["exporter"]))]
    search: leftovers.Search = {
        "directory": machine["config_dir"],
        "configs": [service["config"] for service in services],
        "named": list(_list_secret_places(machine)),
        "has_spare_key": bool(machine["certificates"])
        and has_key_for(find_folder(task.plan, task._find_needle), task.host),
    }
    if task.is_on_windows:
        from ..windows import certificates

        with task.open_windows() as host:
            found = certificates.find_secrets(host, search)
    else:
        found = task.call(leftovers.find, search)
    generated = kept_secrets.locate(task, task.host)
    if generated in found["kept"] and (machine["leaving"] or _removes_all_data(task)):
        found["kept"].remove(generated)  # it goes after the data, which need its password
        found["removable"] += [generated] if machine["leaving"] else []
    line = (
        f"{task.host} keeps secrets that the controller cannot replace: {', '.join(found['kept'])}. "
        "Save what you still need, and delete them before you give the host away."
    )
    return {**found, "msg": line if found["kept"] else ""}


def _removes_all_data(task: Task) -> bool:
    """Tell whether the data go, and no backup stays that needs their password, as those up to 5.x do."""
    if not task.variables.get("database_remove_data"):
        return False
    if not traits(task.plan["version"]).managers:
        return True
    directory = Reader.of(task).read_if_defined("eventstore_backup_dir") or store.DIRECTORY
    path = os.path.join(directory, task.plan["cluster_name"])
    return modules.STAT({"path": path, "get_checksum": False}).run(task).get("stat", {}).get("exists") is False


def _list_secret_places(machine: MachinePlan) -> t.Iterator[str]:
    """Yield the operator's own files and directories with secrets that the options of a host's nodes name."""
    for node in machine["nodes"]:
        settings = build_settings(RELEASES[-1], node["options"], node["environment"])
        names = ["AuthenticationConfig", KEY_PATH]
        if not machine["certificates"]:  # without a key file, the certificate is PKCS #12
            key = "CertificatePrivateKeyFile"
            names.append(key if settings.find(key) else "CertificateFile")
        yield from (found.value for found in map(settings.find, names) if isinstance(found, Found) and found.value)
