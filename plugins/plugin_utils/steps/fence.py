# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses, checks and records what keeps a lost site out.

The record is the file ``fence.json`` in ``eventstore_config_dir``. Certificates and configuration follow it.
"""

from __future__ import annotations

import shlex
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ...module_utils.common import times
from ...module_utils.common.errors import Again, ConfigError, Problem, Remedy, Shell
from ...module_utils.common.http import names
from ...module_utils.config.certificates.sets import is_accepted
from ...module_utils.config.state_types import Fence, HostStates, get_host_state
from ...module_utils.deploy.fence import choosing, firewall, host_work, keeping, record, report
from ...module_utils.deploy.plan.host_addresses import list_machine_addresses
from ...module_utils.recovery.jobs.settings import find_certificate_files
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.runs import find_hold_owner
from ..config.certificate_folder import find_folder, has_authority_key
from ..deploy import fence as fences
from . import node_certificates

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Options
    from ..common.step import StepResult, Task

_RESOLVE_S = 5.0
_OF_OPERATOR = (record.FIREWALL, record.NETWORK)  # the values of the option fence


def choose(task: Task, *, valid: t.Collection[str] | None = None, lost: t.Sequence[str] = ()) -> StepResult:
    """Choose the fence for all hosts, or fail with the ways to get one.

    ``valid``: the hosts whose fence counts; by default all. ``lost``: those that a new fence is to keep out. Without
    any, none is made.
    """
    plan = task.plan
    kind = read_given(task.variables, task._templar).read("fence") or ""
    if kind and kind not in _OF_OPERATOR:
        raise ConfigError(f"expected one of {', '.join(_OF_OPERATOR)}, got {kind!r}", where="fence")
    looks = {host: look for host, look in fences.collect_looks(task).items() if host not in lost}
    request = choosing.Request(
        lost=lost,
        time=times.format_iso(),
        kind=kind,
        can_sign=bool(plan["tls"]) and has_authority_key(find_folder(plan, task._find_needle)),
        valid=valid,
        other_addresses={host: _list_other_addresses(task, host) for host in plan["hosts"]},
    )
    chosen = choosing.choose_fence(plan, looks, request)
    fences.refuse(chosen if isinstance(chosen, list) else ())
    fence = t.cast("Fence | None", chosen)
    owners = [look for look in looks.values() if record.list_own_nodes(look) and not record.is_outside(look, fence)]
    notes.keep(fences.DECISION, fences.Decision(fence, is_new=bool(fence) and not owners))
    warnings = report.warn_of_other_addresses(fence) if lost else []
    return {"msg": report.summarize_fence(fence) if fence else "", "warnings": warnings}


def _list_other_addresses(task: Task, host: str) -> list[str]:
    """List the address that Ansible connects to, and that of the default route if facts are cached."""
    own = task.variables["hostvars"].get(host) or {}
    route = own.get("ansible_facts", {}).get("default_ipv4", {})
    return [str(own.get("ansible_host", host)), str(route.get("address", ""))]


def check(task: Task) -> None:
    """Fail unless this host can get the fence: nothing must be found wanting after its nodes have stopped."""
    fence, planned = fences.find_fence(task), task.host_plan
    if planned["certificates"] and record.is_outside(get_host_state(task.variables), fence):
        node_certificates.install(task, node_certificates.Order(), check=True)
        for warning in node_certificates.check_folder(task).warnings:
            task.warn(warning)
    elif fence and fence["name"] and task.plan["tls"] and not planned["certificates"]:
        for node in planned["nodes"]:
            _require_name(task, node["options"], fence["name"])
    _require_rules(task, fence)


def _require_name(task: Task, options: Options, name: str) -> None:
    """Fail unless the certificate that the operator has put on the host has the name of the fence."""
    files = find_certificate_files(options)
    path = files["certificate"] if files else ""
    password = None if not files or files["key"] else files["password"] or ""
    found = task.call(host_work.read_common_name, path, password=password)
    if not is_accepted(found, name):
        text = f"expected the common name {name} in {path or 'CertificateFile'}, found {found or 'none'}"
        hint = "Nothing was changed. Put such a certificate of the same CA on the host, and name it in the options"
        fences.refuse([Problem(keeping.LOST, text, hint, task.host)])


def _count_rules(task: Task, addresses: list[str]) -> dict[str, int]:
    return task.call(host_work.count_rules, addresses) if addresses else {}


def _require_rules(task: Task, fence: Fence | None) -> None:
    if not fence or fence["kind"] != record.FIREWALL:
        return
    missing = [address for address, count in _count_rules(task, record.list_blocked(fence)).items() if count < 2]
    if not missing:
        return
    remedies = [Remedy("To add them", Shell(task.host, firewall.build_commands(missing, add=True)), Again())]
    decision = fences.get_decision()
    if decision and decision.is_new:
        remedies.append(Remedy("If another firewall drops these packets", Again({"fence": record.NETWORK})))
    text = f"iptables and nft show no rules that drop all packets from and to {', '.join(missing)}"
    hint = (
        "A rule counts only if its chain is reached and no earlier rule can accept the connection, so insert it "
        "at the top. Reading the rules requires root"
    )
    fences.refuse([Problem(choosing.NO_FENCE, text, hint, task.host, remedies)])


def write(task: Task) -> StepResult | None:
    """Write the record. A node from before the fence must be stopped and held, and returning hosts must be let in."""
    fence = fences.require_fence(task, is_dry_run=task.is_dry_run)
    look = get_host_state(task.variables)
    if not fence and not record.get_own_fence(look):
        return None
    if not record.list_own_nodes(look):  # a new host needs the rules of the others
        _require_rules(task, fence)
    if fences.get_decision():
        _require_opened(task, fence)
    return _report_change(
        task.call(host_work.replace_record, task.host_plan["config_dir"], fence, check=task.is_dry_run)
    )


def _require_opened(task: Task, fence: Fence | None) -> None:
    """Fail if rules separate this host from one that returns; but only when all old nodes are kept stopped."""
    looks = fences.collect_looks(task)
    if not all(map(find_hold_owner, record.list_outside(looks, fence))) or task.is_dry_run:
        return
    own = looks.get(task.host, {})
    former = record.get_own_fence(own)
    others = [list_machine_addresses(task.plan, host) for host in looks if host != task.host]
    others += [found for host, found in former["against"].items() if host in looks] if former else []
    counts = _count_rules(task, [address for addresses in others for address in addresses])
    blocked = [address for address, count in counts.items() if count]
    if blocked:
        removal = Shell(task.host, firewall.build_commands(blocked, add=False))
        remedy = Remedy("To remove the rules, which must also go from the saved ones", removal, Again())
        text = f"its firewall drops the packets of {', '.join(blocked)}, which are to be in the cluster"
        hint = "The old nodes are kept stopped, so the fence can be opened for these addresses now"
        fences.refuse([Problem(keeping.CLOSED, text, hint, task.host, [remedy])])
    if record.NETWORK in [each["kind"] for each in (fence, former) if each] and record.is_outside(own, fence):
        _require_reached(task, fence, looks)


def _require_reached(task: Task, fence: Fence | None, looks: HostStates) -> None:
    """Fail if this host, which returns, cannot connect to the nodes that run inside the fence."""
    running = {
        f"{host}/{node['name']}"
        for host, look in looks.items()
        for node in record.list_own_nodes(look)
        if node["running"] and not record.is_outside(look, fence)
    }
    peers = [endpoint["address"] for endpoint in task.plan["endpoints"] if endpoint["name"] in running]
    closed = task.call(host_work.list_closed, peers) if peers else []
    if closed:
        returning = ", ".join(record.list_outside(looks, fence))
        remedy = Remedy(f"Open the firewall of the network for {returning}, and for no other lost host", Again())
        text = f"cannot connect to {', '.join(closed)}"
        fences.refuse([Problem(keeping.CLOSED, text, "The old nodes are kept stopped now", task.host, [remedy])])


def remove(task: Task) -> StepResult | None:
    """Remove the record, unless preflight has seen that there is none."""
    deployed = get_host_state(task.variables).get("deployed")
    if task.is_on_windows or (deployed is not None and "fence" not in deployed):
        return None
    return _report_change(
        task.call(host_work.replace_record, task.host_plan["config_dir"], None, check=task.is_dry_run)
    )


def _report_change(difference: host_work.Difference) -> StepResult:
    return {"changed": difference.is_changed, "diff": {"before": difference.before, "after": difference.after}}


def describe(task: Task) -> list[str]:
    """Return lines about the fence, and about DNS names that lead to lost hosts."""
    fence = fences.find_fence(task)
    if not fence or not fence["against"]:
        return []
    wanted = report.list_dns_names(task.plan, fence)
    with ThreadPoolExecutor(names.MAX_THREADS) as pool:
        resolved = dict(zip(wanted, pool.map(_resolve, wanted)))
    resolved = {name: found or _resolve_on_host(task, name) for name, found in resolved.items()}
    return [report.advise_on_fence(fence), *report.report_old_records(fence, resolved)]


def _resolve(name: str) -> t.Sequence[str] | None:
    try:
        return names.lookup(name, _RESOLVE_S)
    except OSError:
        return None


def _resolve_on_host(task: Task, name: str) -> list[str] | None:
    """Ask this host's name server: a controller outside of the sites often has another."""
    answer = task.run_command(f"getent ahosts {shlex.quote(name)}")
    return [line.split()[0] for line in answer["stdout"].splitlines() if line.strip()] if not answer["rc"] else None
