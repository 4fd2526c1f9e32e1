# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a cluster from getting the secrets of another one, which it could then administer.

The addresses tell the two apart. A cluster that is still at one of its addresses is the same one, whatever its name.
"""

from __future__ import annotations

import contextlib
import ipaddress
import shlex
import typing as t
from dataclasses import replace
from pathlib import Path

from ...module_utils.common.endpoint import is_ip
from ...module_utils.common.errors import Again, Playbook, Problem, Remedy, Shell
from ...module_utils.config.certificates.sets import FOLDER
from ...module_utils.config.cluster_secrets import COPY
from ...module_utils.deploy import secrets_file
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.host.files import atomic
from ..common import current_playbook, host_calls, kept_authority, kept_secrets
from ..common.action import Action, TaskFailure
from ..common.playbook_options import read_given
from ..common.secrets_query import ABSENT, FOUND

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan

KEEP = "keep_secrets"
ADDRESSES = "addresses"  # beside a CA on the controller: those of its cluster, one on each line
_WILDCARDS = {"0.0.0.0", "::"}
_UNCHANGED = "Nothing was changed:"


def is_copy(action: Action) -> bool:
    """Tell whether the hosts' secrets may be those of another cluster. A move to other addresses looks the same."""
    kept = kept_secrets.read(action)
    if not (kept.password or kept.ca_key or kept.users):
        return False
    if kept.pending == COPY or kept_secrets.survey(action).is_generated:  # its own, which the nodes have yet to get
        return False
    former = _list_former_addresses(action)
    if not former:
        return not kept.belongs_to(action.plan["cluster_name"])
    reachable = {address for address in former if not ipaddress.ip_address(address).is_loopback}
    return (
        bool(reachable) and reachable.isdisjoint(_list_planned_names(action.plan)) and not _has_any(action, reachable)
    )


def _list_former_addresses(action: Action) -> set[str]:
    """Return the addresses for which the generated CA has signed, or else those of the deployed nodes."""
    known = kept_secrets.survey(action)
    signed = known.names if known.secrets.ca_key else []
    deployed = []
    for look in action.preflight_results.values():
        for node in list_own_nodes(look):
            deployed += [
                address.rpartition(":")[0].strip("[]") for address in (node["address"], node["internal"]) if address
            ]
    return set(filter(is_ip, signed)) or set(filter(is_ip, deployed)) - _WILDCARDS


def _list_planned_names(plan: Plan) -> set[str]:
    names = set()
    for machine in plan["hosts"].values():
        names |= {machine["int_ip"], machine["ext_ip"]}
        names |= set(machine["certificates"]["names"] if machine["certificates"] else ())
    return names


def _has_any(action: Action, addresses: set[str]) -> bool:
    """Tell whether a host still has one of these addresses, as while its node moves to another interface."""
    for host in kept_secrets.survey(action).list_hosts(FOUND):
        with contextlib.suppress(ModuleFailed):  # its own tasks say why
            if not addresses.isdisjoint(host_calls.call_on(action, host, secrets_file.list_addresses)):
                return True
    return False


def _is_confirmed(action: Action) -> bool:
    """Tell whether the operator says that these hosts are the cluster itself."""
    return bool(read_given(action.variables, action._templar).read(KEEP) == action.plan["cluster_name"])


def refuse(action: Action) -> None:
    """Raise TaskFailure if the hosts are a copy of another cluster's, unless the operator says that they are not."""
    name = action.plan["cluster_name"]
    if not is_copy(action) or _is_confirmed(action):
        return
    kept, former = kept_secrets.read(action), sorted(_list_former_addresses(action))
    owner = kept.cluster or name
    place = f" at {', '.join(former)}" if former else ""
    text = f"the hosts have the generated secrets of the cluster {owner}{place}, which a copy could administer"
    cure = Playbook("rotate_secrets", {"rotate_copy": name} if owner == name else {})
    remedies = [
        Remedy("If this is a copy, give it secrets of its own", cure, Playbook("site")),
        Remedy(f"If it is {owner} itself, and no other cluster has its secrets", Playbook("site", {KEEP: name})),
    ]
    raise TaskFailure.of([Problem("other-cluster", text, "", remedies=remedies).facts()], _UNCHANGED)


def check(action: Action) -> None:
    """Refuse the secrets of another cluster before a deployment. Those of a renamed cluster get its new name."""
    kept, name = kept_secrets.read(action), action.plan["cluster_name"]
    if _are_holders_empty(action) and (not kept.belongs_to(name) or is_copy(action)):
        _refuse_leftovers(action, kept.cluster or name)
    refuse(action)
    if not kept.belongs_to(name) and _are_holders_few(action) and not _is_confirmed(action):
        renamed = Remedy(f"If {name} is the new name of {kept.cluster}", Playbook("site", {KEEP: name}))
        _refuse_leftovers(action, kept.cluster, renamed)
    if not kept.belongs_to(name) and current_playbook.find_rules(action.variables).deploys:
        kept_secrets.remember(action, replace(kept, cluster=name))


def _are_holders_empty(action: Action) -> bool:
    """Tell whether only hosts without data have the file, as a reused host or one from an image does."""
    holders = kept_secrets.survey(action).list_hosts(FOUND)
    for host in holders:
        nodes = action.preflight_results.get(host, {}).get("nodes")
        if nodes is None or any(node.get("has_data") is not False for node in nodes):
            return False
    return bool(holders)


def _are_holders_few(action: Action) -> bool:
    """Tell whether most hosts lack the file, so that it has come with a reused host, and not from a former name."""
    known = kept_secrets.survey(action)
    return 0 < len(known.list_hosts(FOUND)) < len(known.list_hosts(ABSENT))


def _refuse_leftovers(action: Action, owner: str, *more: Remedy) -> t.NoReturn:
    problems = []
    for host in kept_secrets.survey(action).list_hosts(FOUND):
        path = kept_secrets.locate(action, host)
        text = f"{path} has the secrets that were generated for the cluster {owner}, which another one must not share"
        move = Shell("", shlex.join(["mv", path, f"{path}.{owner}"]))
        remedy = Remedy(f"If this host no longer belongs to {owner}", move, Again())
        problems.append(Problem("other-cluster", text, "", host, [remedy, *more]).facts())
    raise TaskFailure.of(problems, _UNCHANGED)


def check_found_authority(action: Action) -> None:
    """Refuse a CA of the controller that was made for a cluster of this name on other hosts.

    That concerns only the directory that a run finds without being told. The record of the CA follows its cluster as
    hosts come and go. A CA without a record gets that of this plan.
    """
    plan = action.plan
    has_certificates = any(machine["certificates"] for machine in plan["hosts"].values())
    folder = kept_authority.find_created_folder(action, plan["cluster_name"]) if has_certificates else None
    if not folder:
        return
    record, planned = folder / FOLDER / ADDRESSES, _list_addresses(plan)
    recorded = record.read_text("utf-8", "replace").split() if record.exists() else []
    if not recorded or planned.intersection(recorded) or _is_confirmed(action):
        if planned != set(recorded) and not action.is_dry_run:
            with contextlib.suppress(OSError):  # a directory that is read-only works as it did before
                record_addresses(folder, plan)
    # If the record was not kept, all hosts can have been replaced. They then have certificates for their own addresses.
    elif _list_planned_names(plan).isdisjoint(kept_secrets.survey(action).names):
        text = f"this CA belongs to the cluster at {', '.join(recorded)}, which the nodes of this one could administer"
        hint = "Give this cluster another eventstore_cluster_name, and it gets a CA of its own"
        moved = Remedy("If its hosts replace those", Playbook("site", {KEEP: plan["cluster_name"]}))
        raise TaskFailure.of([Problem("other-cluster", text, hint, str(record.parent), [moved]).facts()], _UNCHANGED)


def record_addresses(folder: Path, plan: Plan) -> None:
    """Note in the operator's directory for which hosts its CA is."""
    lines = "".join(f"{address}\n" for address in sorted(_list_addresses(plan)))
    atomic.write(folder / FOLDER / ADDRESSES, lines.encode(), mode=0o644)


def _list_addresses(plan: Plan) -> set[str]:
    return {machine["int_ip"] for machine in plan["hosts"].values()}
