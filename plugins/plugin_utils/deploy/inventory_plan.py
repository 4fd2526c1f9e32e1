# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the plan of a cluster from the variables that its hosts have in the running task."""

from __future__ import annotations

import contextlib
import re
import typing as t

from ansible.errors import AnsibleError
from ansible.utils.display import Display
from jinja2 import Undefined

from ...module_utils.common.errors import TopologyError
from ...module_utils.config.plan_types import Plan
from ...module_utils.deploy.plan.group import warn_of_default_name
from ...module_utils.deploy.plan.plan import plan
from ...module_utils.deploy.plan.prefixes import warn_of_prefixes
from ...module_utils.deploy.plan.requested_version import note_unknown_series
from ...module_utils.deploy.plan.variables import ANSIBLE_VARIABLES, PLANNED, PREFIX, SECRETS, VARIABLES
from ..common import ansible_internals
from ..common.ansible_internals import Written, is_vaulted
from ..common.command_line import read_command_line
from ..common.plan_problems import attach_problems
from ..common.remote import addresses
from ..common.remote.logins import HostVars
from ..common.vaulted import decrypt
from . import host_variables

# Before 2.19, a template with an undefined variable stays as it is. From 2.19 on, remaining braces are literal.
UNDEFINED_STAY = not ansible_internals.HAS_TAGS

_UNSET = object()  # the value of a variable that gives omit, which is not the same as an empty one

DEFINITIONS = frozenset(f"{PREFIX}{name}" for name in ("default_acl", "projections", "subscriptions"))

# The error of a template that needs the module setup: ansible_default_ipv4, or default_ipv4 of ansible_facts.
FACT = re.compile(
    r"'ansible_(?!host'|port'|user'|connection')\w+' is undefined"
    r"|has no attribute '(default_ipv[46]|all_ipv[46]_addresses|fqdn|hostname|nodename|interfaces)'"
)


def make_plan(
    hosts: t.Sequence[str], hostvars: HostVars, version: str = "", tls: str = "", *, with_leaving: bool = False
) -> Plan:
    """Plan the cluster as the filter es_plan documents. Raise TopologyError if a variable cannot be read."""
    other = {f"{PREFIX}{name}": str(value) for name, value in (("version", version), ("tls", tls)) if value}
    in_task = host_variables.read_hosts(hosts, hostvars)
    machines, own = {}, {}
    for host in map(str, hosts):
        inventory = Written.of_inventory(host, hostvars) if in_task else None
        machines[host] = {**_read_variables(host, hostvars, in_task.get(host), inventory), **other}
        if inventory and not read_command_line().playbook:
            own[host] = host_variables.find_own(in_task[host], inventory)
    unclear = addresses.complete(machines, hostvars)
    made = plan(machines, with_leaving=with_leaving, limited=ansible_internals.list_limited_hosts(hostvars))
    made["problems"] = addresses.explain_problems(made["problems"], unclear)
    if any(own.values()):
        made["own_variables"] = own
    if hosts and "upgrade_pause" in hostvars[hosts[0]] and "upgrade_pause" not in read_command_line().names:
        made["sets_upgrade_pause"] = True
    doubtful = "" if made["problems"] else note_unknown_series(made["version"])
    for warning in filter(None, (warn_of_default_name(made["cluster_name"], hostvars[hosts[0]]), doubtful)):
        Display().warning(warning)
    return attach_problems(made)


def _read_variables(
    host: str, hostvars: HostVars, in_task: Written | None, inventory: Written | None
) -> dict[str, t.Any]:
    if host not in hostvars:
        raise TopologyError(f"there is no host {host!r} in the inventory", hint="Use host names of the inventory")
    plain = hostvars[host]
    if in_task is None and ansible_internals.is_inventory(hostvars):
        in_task = Written.of_task(host, hostvars, None)
    names = in_task.values if in_task else plain

    def read(name: str) -> t.Any:
        return ansible_internals.resolve(in_task.templar, names[name], _UNSET) if in_task else plain[name]

    for warning in warn_of_prefixes(names):
        Display().warning(warning)
    # A play on another host can have its own connection.
    connection = Written.of_task(host, hostvars, None).read if in_task else read
    found = {name: _read_value(host, name, connection) for name in ANSIBLE_VARIABLES if name in plain}
    # The plan needs neither secrets nor definitions, and the template, file or vault behind one may be out of reach.
    for name in (str(name) for name in names if name.startswith(PREFIX) and name not in SECRETS | DEFINITIONS):
        if inventory is None or name in inventory.values or name in PLANNED:
            found[name] = _read_value(host, name, read)
        elif name in VARIABLES:  # the task that needs it resolves it, perhaps with facts that only its host has
            with contextlib.suppress(TopologyError):
                found[name] = _read_value(host, name, read)
        elif host_variables.is_misspelt(name):  # any other is the playbook's own, and may hold this very plan
            found[name] = ""
    return {name: value for name, value in found.items() if value is not _UNSET}


def _read_value(host: str, name: str, read: t.Callable[[str], t.Any]) -> t.Any:
    try:
        return _to_plain(read(name))
    except Exception as error:  # a template can raise anything, and the operator has to know which one did
        problem, where = str(error.__cause__ or error), f"{host}: {name}"
        hint = "Fix the variable"
        if FACT.search(problem):
            hint = (
                "This is a fact, and the playbooks do not gather facts, nor does a play outside --limit. Use "
                "ansible_host or the address itself, or run the setup module first with fact_caching enabled"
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
        raise AnsibleError(f"the template {template[0]} cannot be resolved")
    if isinstance(value, Undefined):
        str(value)  # raises what is undefined, and why
    return value
