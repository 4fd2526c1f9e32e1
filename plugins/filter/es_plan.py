# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_plan: the variables of an inventory to the plan of a cluster."""

from __future__ import annotations

import contextlib
import re
import typing as t

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display
from jinja2 import Undefined

from ..module_utils.common.errors import TopologyError
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.plan.group import warn_of_default_name
from ..module_utils.deploy.plan.plan import plan
from ..module_utils.deploy.plan.prefixes import warn_of_prefixes
from ..module_utils.deploy.plan.requested_version import note_assumed_version
from ..module_utils.deploy.plan.variables import ANSIBLE_VARIABLES, PREFIX, SECRETS
from ..plugin_utils.common import ansible_internals
from ..plugin_utils.common.ansible_internals import is_vaulted
from ..plugin_utils.common.command_line import read_command_line
from ..plugin_utils.common.plan_problems import attach_problems
from ..plugin_utils.common.remote import addresses
from ..plugin_utils.common.remote.logins import HostVars
from ..plugin_utils.common.vaulted import decrypt
from ..plugin_utils.deploy import ignored_variables

# Before 2.19, a template with an undefined variable stays as it is. From 2.19 on, remaining braces are literal.
UNDEFINED_STAY = not ansible_internals.HAS_TAGS

DEFINITIONS = frozenset(f"{PREFIX}{name}" for name in ("default_acl", "projections", "subscriptions"))

# The error of a template that needs the module setup: ansible_default_ipv4, or default_ipv4 of ansible_facts.
FACT = re.compile(
    r"'ansible_(?!host'|port'|user'|connection')\w+' is undefined"
    r"|has no attribute '(default_ipv[46]|all_ipv[46]_addresses|fqdn|hostname|nodename|interfaces)'"
)

DOCUMENTATION = r"""
name: es_plan
version_added: 1.0.0
short_description: Plan an Event Store cluster from the inventory
description:
  - Turns the C(eventstore_*) variables of all hosts of a cluster into a plan, the cluster's desired state, with the
    options, seeds, files, directories and ports of every node and manager. Role P(eventstore.cluster.preflight#role)
    documents the variables.
  - It reads C(hostvars), which lack the C(vars) and C(vars_files) of a play, and warns if those would change the plan.
extends_documentation_fragment: eventstore.cluster.filters.machines
positional: _input, hostvars
options:
  version:
    description: A version to use instead of C(eventstore_version), such as the running one.
    type: str
    default: ""
  tls:
    description: A value to use instead of C(eventstore_tls), such as that of the running nodes.
    type: str
    default: ""
    version_added: 2.0.0
  with_leaving:
    description: Whether to include the nodes of hosts with C(eventstore_leaving), so that they can be stopped. The
      cluster size never counts them.
    type: bool
    default: false
    version_added: 2.0.0
"""

EXAMPLES = r"""
- name: Show the problems of the inventory without a connection to any host
  ansible.builtin.debug:
    msg: "{{ (groups['eventstore'] | eventstore.cluster.es_plan(hostvars)).problems }}"
"""

RETURN = r"""
_value:
  description:
    - The plan, with C(version), C(cluster_name), C(mode), C(cluster_size), C(quorum_size), C(provider), C(dns),
      C(endpoints), C(hosts), C(problems), and C(cluster), which is the option C(cluster) of the modules.
    - Do not use a plan with C(problems). Each has a C(code), a C(text), a C(hint) with the remedy, and C(where), the
      host or server. If a variable cannot be read, C(hosts) and C(endpoints) are empty.
    - A module that gets the C(cluster) of such a plan reports the problems. It fails if the plan has no endpoints, and
      warns otherwise.
  type: dict
"""


def es_plan(
    hosts: list[str],
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]],
    version: str = "",
    tls: str = "",
    with_leaving: bool = False,
) -> Plan:
    """Plan the cluster of these hosts; raise AnsibleFilterError if their variables cannot be read."""
    if not isinstance(hosts, (list, tuple)):
        raise AnsibleFilterError(
            "es_plan: expected a list of hosts, such as groups['eventstore'] | eventstore.cluster.es_plan(hostvars)"
        )
    try:
        other = {f"{PREFIX}{name}": str(value) for name, value in (("version", version), ("tls", tls)) if value}
        machines = {str(host): {**_read_variables(host, hostvars), **other} for host in hosts}
        if not other:
            ignored_variables.note_planned(hosts, hostvars)
        unclear = addresses.complete(machines, hostvars)
        made = plan(machines, with_leaving=with_leaving, limited=ansible_internals.list_limited_hosts(hostvars))
        made["problems"] = addresses.explain_problems(made["problems"], unclear)
    except TopologyError as error:
        raise AnsibleFilterError(f"es_plan: {error}") from None
    if hosts and "upgrade_pause" in hostvars[hosts[0]] and "upgrade_pause" not in read_command_line().names:
        made["sets_upgrade_pause"] = True
    doubtful = "" if made["problems"] else note_assumed_version(made["version"], said=made["version_said"])
    for warning in filter(None, (warn_of_default_name(made["cluster_name"], hostvars[hosts[0]]), doubtful)):
        Display().warning(warning)
    return attach_problems(made)


def _read_variables(host: str, hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> dict[str, t.Any]:
    if host not in hostvars:
        raise TopologyError(f"there is no host {host!r} in the inventory", hint="Use host names of the inventory")
    variables = hostvars[host]
    for warning in warn_of_prefixes(variables):
        Display().warning(warning)
    # The plan needs neither secrets nor definitions, and the template, file or vault behind one may be out of reach.
    unread = SECRETS | DEFINITIONS
    wanted = [
        name for name in variables if (name.startswith(PREFIX) and name not in unread) or name in ANSIBLE_VARIABLES
    ]
    return {str(name): _read_value(host, name, variables, hostvars) for name in wanted}


def _read_value(host: str, name: str, variables: t.Mapping[str, t.Any], hostvars: HostVars) -> t.Any:
    with contextlib.suppress(Exception):  # it may need hostvars. Otherwise it fails again
        return _to_plain(variables[name])
    try:
        return _to_plain(ansible_internals.resolve_with_hostvars(hostvars, host, name))
    except Exception as error:  # a template can raise anything, and the operator has to know which one did
        problem, where = str(error.__cause__ or error), f"{host}: {name}"
        hint = "Fix the variable in the inventory, where it cannot use the variables of a play"
        if FACT.search(problem):
            hint = (
                "This is a fact, and the playbooks do not gather facts. Use ansible_host or the address itself, or "
                "run the setup module first with fact_caching enabled"
            )
        raise TopologyError(problem, where=where, hint=hint) from None


def _to_plain(value: t.Any) -> t.Any:
    """Return the value with all its templates resolved, and with plain strings for vaulted and !unsafe ones."""
    if is_vaulted(value):
        return decrypt(value)
    if isinstance(value, t.Mapping):
        return {str(key): _to_plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_to_plain(item) for item in value]
    is_template = UNDEFINED_STAY and isinstance(value, str) and not ansible_internals.is_unsafe(value)
    template = re.search("{{.*?}}|{%.*?%}", value, re.DOTALL) if is_template else None
    if template:
        raise AnsibleFilterError(f"the template {template[0]} cannot be resolved")
    if isinstance(value, Undefined):
        str(value)  # raises what is undefined, and why
    return value


class FilterModule:
    """The collection's filter es_plan."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_plan": es_plan}
