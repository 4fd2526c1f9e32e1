# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the running servers of hosts as an inventory with which the roles find the cluster unchanged."""

from __future__ import annotations

import json
import re
import typing as t

import yaml

from ...module_utils.common.endpoint import is_ip
from ...module_utils.common.errors import ProblemFacts, format_problem_lines
from ...module_utils.common.secret import tells_of_secret
from ...module_utils.deploy.plan.adopt import adopt, adopt_volume, find_common_variables, find_unplaced_hosts
from ..common.remote import addresses, router

if t.TYPE_CHECKING:
    from ...module_utils.deploy.find_servers import HostServers

# No machine knows this variable, nor those of its connection, so they are copied from the given inventory.
CERTIFICATES = "eventstore_certificates"
# Variables with this prefix that Ansible makes itself.
_MADE = re.compile(
    "ansible_(check_mode|collection_name|config_file|delegated_vars|dependent_role_names|diff_mode|facts|forks|index_var"
    "|inventory_sources|limit|local|loop|loop_var|parent_role_names|parent_role_paths|play_.*|playbook_python|role_.*"
    "|run_tags|search_path|skip_tags|verbosity|version)"
)


def format_inventory(
    found: t.Mapping[str, HostServers],
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]],
    differing: t.Sequence[ProblemFacts] = (),
    name: str = "",
    group_name: str = "eventstore",
) -> str:
    """Return the inventory as YAML. Comments at its top list what is unknown, and the ``differing`` options.

    ``name``: of the cluster, if others have deployed it. ``group_name``: gets the variables; its hosts also join
    eventstore.
    """
    running = _to_plain({host: each["servers"] for host, each in found.items()})
    hosts, name = list(running), _to_plain(name)
    own = _find_own_addresses(find_unplaced_hosts(running), hostvars, is_alone=len(hosts) == 1)
    inventory, unknown = adopt(running, name, own)
    if len(hosts) == 1 and (volume := found[hosts[0]]["volume"]):
        inventory, unknown = adopt_volume(hosts[0], volume, name)
    group = inventory["eventstore"]
    has_ca = any(server.get("authorities") for servers in running.values() for server in servers)
    shared = _add_kept_variables(
        group, {host: _read_connection(hostvars[host], unknown) for host in group["hosts"]}, has_ca=has_ca
    )
    known = {**shared, **next(iter(group["hosts"].values()), {})}
    unknown = [line for line in dict.fromkeys(unknown) if line.partition(":")[0] not in known]
    if group_name not in ("eventstore", "all", "ungrouped"):
        groups = hostvars[hosts[0]].get("groups", {})
        inventory = _lay_out_group(_to_plain(group_name), group, hosts, groups.get("eventstore", ()), unknown)
    lines = [*(f"- {' '.join(line.split())}" for line in unknown), *format_problem_lines(differing)]
    comments = "".join(f"# {line}\n" for line in lines)
    text = yaml.safe_dump(inventory, sort_keys=False, allow_unicode=True, width=120)
    return f"# Made from the running cluster. Not known, to be checked by you:\n{comments}---\n{text}"


def _lay_out_group(
    name: str, group: t.Any, hosts: t.Sequence[str], members: t.Sequence[str], unknown: list[str]
) -> dict[str, t.Any]:
    """Return an inventory that keeps the cluster's variables in its own group, away from other clusters.

    It may be loaded together with the given inventory, in which that group has ``hosts``, and eventstore ``members``.
    As a child of eventstore, the group could then make a loop, or bring back a host that was left out, which
    therefore gets a line in ``unknown``.
    """
    may_be_parent = bool(members) and set(members) <= set(hosts)
    left_out = ", ".join(sorted(set(hosts) - set(group["hosts"])))
    if left_out:
        unknown.append(f"If you use another inventory with this one, remove {left_out} from its group {name}")
    elif not may_be_parent:
        return {"eventstore": {"children": {name: group}}}
    variables = {"ansible_group_priority": 2, **group.get("vars", {})}  # they override those of eventstore
    return {"eventstore": {"hosts": {host: {} for host in group["hosts"]}}, name: {**group, "vars": variables}}


def _find_own_addresses(
    hosts: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]], *, is_alone: bool
) -> dict[str, str]:
    """Return the addresses of hosts whose servers listen on 0.0.0.0, as far as they are known."""
    found = {host: own for host, own in addresses.find(hosts, hostvars).items() if isinstance(own, str)}
    if found or not (hosts and is_alone):
        return found
    # No other host has to reach this one, so the address at which Ansible reaches it will do.
    variables = hostvars[hosts[0]]
    address = str(variables.get("eventstore_int_ip") or variables.get("ansible_host") or hosts[0])
    return {hosts[0]: address} if is_ip(address) else {}


def _add_kept_variables(group: t.Any, kept: t.Mapping[str, dict[str, t.Any]], *, has_ca: bool) -> dict[str, t.Any]:
    """Add the ``kept`` variables to each host, or to the group if all hosts share them; return the shared ones."""
    shared = {key: value for key, value in find_common_variables(kept.values()).items() if key != "ansible_host"}
    for host, values in group["hosts"].items():
        values.update({key: value for key, value in kept[host].items() if key not in shared})
    if has_ca and not any(CERTIFICATES in variables for variables in kept.values()):
        cluster = group["vars"].get("eventstore_cluster_name", "cluster1")
        shared[CERTIFICATES] = f"{{{{ inventory_dir }}}}/{cluster}-certificates"  # where the playbook puts them
    if group["hosts"]:
        group["vars"] = {**shared, **group["vars"]}
    return shared


def _read_connection(variables: t.Mapping[str, t.Any], unknown: list[str]) -> dict[str, t.Any]:
    """Return the connection variables of a machine. A password is not copied, but named in ``unknown``."""
    facts = variables.get("ansible_facts") or {}
    found = {}
    for name in sorted(map(str, variables)):
        is_connection = name.startswith("ansible_") and not _MADE.fullmatch(name) and name[8:] not in facts
        if is_connection and tells_of_secret(name):
            unknown.append(f"{name}: set it again, unless group_vars or host_vars next to this file have it")
        elif is_connection or name in (CERTIFICATES, router.VARIABLE):
            found[name] = _to_plain(variables[name])
    return found


def _to_plain(value: t.Any) -> t.Any:
    """Return the value without Ansible's own types of dictionary, list and string, which YAML cannot write."""
    return json.loads(json.dumps(value))
