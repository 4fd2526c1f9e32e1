# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the firewall rules of a Windows host as planned, and reports a firewall that would block a new cluster."""

from __future__ import annotations

import typing as t

from ...module_utils.common.endpoint import Endpoint, is_any, is_ip
from ...module_utils.common.errors import HostError, Problem
from ...module_utils.config import windows_firewall
from ...module_utils.config.plan_types import MachinePlan, Plan, list_machine_servers
from ...module_utils.deploy.replication_port import own_service
from ...module_utils.host.windows import answers, script
from ...module_utils.service.states import ServiceOutcome, State
from ..common.windows_host import WindowsHost
from .servers import Server, find_listeners

_HAVE_OPENED = (
    "To have them opened, set eventstore_firewall_clients to the addresses or networks of the clients and the "
    "controller"
)


def bring_to(host: WindowsHost, plan: Plan, state: str) -> dict[str, t.Any]:
    """Bring the rules of the host to ``present`` or ``absent``, and return the result of the task."""
    machine = plan["hosts"][host.name]
    settings, planned = machine["firewall"], {}
    if not settings:
        return {"changed": False}
    if state == "present":
        servers = [server["options"] for server in list_machine_servers(machine)]
        planned = windows_firewall.plan_rules(settings["name"], servers, _list_peers(host, plan), settings["clients"])
    return _set_rules(host, settings["name"], planned)


def bring_for_service(
    host: WindowsHost, params: t.Mapping[str, t.Any], peers: t.Sequence[str], clients: t.Sequence[str] | None
) -> dict[str, t.Any]:
    """Do as ``bring_to`` for a task of es_service, whose ``params`` are validated. The ports are those in its files."""
    if params["state"] == State.ABSENT:
        return _set_rules(host, params["name"], {})
    server = Server(host, params)
    own = server.files(required=not host.is_dry_run).effective
    if own is None:  # a dry run before the files exist
        return {"changed": False}
    if not own.value("DiscoverViaDns"):
        own_service.require_listed(params["name"], peers, [str(seed) for seed in own.value("GossipSeed") or ()])
    options = [each.by_name for each in (own, *([] if server.is_node else server.read_nodes(own)))]
    planned = windows_firewall.plan_rules(params["name"], options, peers, clients or ())
    return _set_rules(host, params["name"], planned, only_peers=clients is None)


def _set_rules(
    host: WindowsHost, prefix: str, planned: t.Mapping[str, windows_firewall.Rule], *, only_peers: bool = False
) -> dict[str, t.Any]:
    """Bring the two rules with this prefix to the planned ones, and return the result of the task."""
    both, result = windows_firewall.name_rules(script.check_service_name(prefix)), ServiceOutcome()
    names = both[:1] if only_peers else both
    found = _read(host, names)
    wanted = {name: _keep_used_ports(host, rule, found.get(name.lower())) for name, rule in planned.items()}
    for_peers = names[0]
    if for_peers in wanted:
        wanted[for_peers] = _keep_former_peers(host, wanted[for_peers], found.get(for_peers.lower()))
    for name in names:
        _change(host, name, found.get(name.lower()), wanted.get(name), result)
    if result.changed and not host.is_dry_run:
        _verify(host, names, wanted)
    return {"changed": result.changed, "diff": {"before": result.before, "after": result.after}}


def _read(host: WindowsHost, names: t.Sequence[str]) -> dict[str, windows_firewall.Rule]:
    return windows_firewall.read_rules(host.ask_rows(script.list_firewall_rules(names), 4, where="firewall rules"))


def _list_peers(host: WindowsHost, plan: Plan) -> list[str]:
    """Return the addresses of the other machines, also of those that are leaving; the host resolves names."""
    known = []
    for name, advertised in plan["hosts"][host.name]["peers"].items():
        other = plan["hosts"][name]
        known += [other["int_ip"], other["ext_ip"], *(Endpoint.parse(text).host for text in advertised)]
    found = []
    for address in dict.fromkeys(known):
        if not is_ip(address):
            resolved = host.ask(script.resolve_addresses(address), expected="ADDRESSES", where=f"DNS name {address}")
            found += [ip for ip in resolved.split() if ":" not in ip]
        elif not is_any(address):
            found.append(address)
    return found


def _keep_used_ports(
    host: WindowsHost, rule: windows_firewall.Rule, found: windows_firewall.Rule | None
) -> windows_firewall.Rule:
    """Keep a port open that the plan has lost and that is still in use: its node waits for a restart."""
    if not found or found.ports <= rule.ports:
        return rule
    used = {str(listener.endpoint.port) for listener in find_listeners(host)}
    return rule._replace(ports=rule.ports | (found.ports & used))


def _keep_former_peers(
    host: WindowsHost, rule: windows_firewall.Rule, found: windows_firewall.Rule | None
) -> windows_firewall.Rule:
    """Keep the addresses that the plan has lost while a server runs here: a peer uses its own until its restart."""
    former = set(filter(is_ip, found.sources - rule.sources)) if found else set()
    runs = former and any(str(listener.endpoint.port) in rule.ports for listener in find_listeners(host))
    return rule._replace(sources=rule.sources | former) if runs else rule


def _change(
    host: WindowsHost,
    name: str,
    found: windows_firewall.Rule | None,
    wanted: windows_firewall.Rule | None,
    result: ServiceOutcome,
) -> None:
    if found == wanted:
        return
    result.change(f"firewall rule {name}", f"{found}\n" if found else "", f"{wanted}\n" if wanted else "")
    if wanted:
        part = script.set_firewall_rule(name, sorted(wanted.ports), sorted(wanted.sources), is_new=not found)
        host.change(part, shown=f"{'Set' if found else 'New'}-NetFirewallRule -Name {name}")
    else:
        host.change(script.remove_firewall_rule(name), shown=f"Remove-NetFirewallRule -Name {name}")


def _verify(host: WindowsHost, names: t.Sequence[str], wanted: t.Mapping[str, windows_firewall.Rule]) -> None:
    found = _read(host, names)
    for name in names:
        if found.get(name.lower()) != wanted.get(name):
            raise HostError(
                f"expected {wanted.get(name) or 'no rule'}, found {found.get(name.lower()) or 'no rule'}",
                where=f"{host.name}, firewall rule {name}",
                hint=f"Remove it with Remove-NetFirewallRule -Name {name}, and run it again",
            )


def check_ports(host: WindowsHost, machine: MachinePlan) -> t.Iterator[Problem]:
    """Report the ports of a new machine that its firewall is certain to block. It does not filter loopback."""
    endpoints = [Endpoint.parse(text) for server in list_machine_servers(machine) for text in server["listen"]]
    ports = {endpoint.port for endpoint in endpoints if not endpoint.host.startswith("127.")}
    profiles = host.say(script.list_firewall_profiles(), where="firewall") if ports else None
    rows = answers.parse_rows(profiles.value, 4) if profiles and profiles.kind == "ROWS" else []
    blocking = windows_firewall.find_blocking_profiles(rows)
    has_local_rules = any(blocking.values())
    if not rows or len(blocking) < len(rows) or (machine.get("firewall") and has_local_rules):
        return
    said = host.say(script.list_firewall_openings(), where="firewall rules")
    closed = windows_firewall.find_closed_ports(ports, answers.parse_rows(said.value, 4)) if said.kind == "ROWS" else []
    if closed:
        text = f"the Windows firewall is on, and no rule opens the TCP ports {', '.join(map(str, closed))}"
        hint = f"{_HAVE_OPENED}; or open them yourself"
        yield Problem(
            "firewall-closed", text, hint if has_local_rules else "Open them by group policy: it ignores local rules"
        )


def collect_notes(host: WindowsHost, machine: MachinePlan, *, runs: bool) -> t.Iterator[str]:
    """Yield advice if the firewall may block the ports. It is no problem: rules of the operator may open them."""
    if runs or not (host.is_dry_run or machine.get("firewall")):  # the question takes a start of PowerShell
        return
    said = host.say(script.list_firewall_profiles(), where="firewall")
    if said.kind != "ROWS":  # the service of the firewall is off
        return
    blocking = windows_firewall.find_blocking_profiles(answers.parse_rows(said.value, 4))
    ports = sorted({Endpoint.parse(text).port for server in list_machine_servers(machine) for text in server["listen"]})
    listed = ", ".join(map(str, ports))
    if ports and not all(blocking.values()):
        profiles = ", ".join(name for name, is_local in blocking.items() if not is_local)
        yield f"group policy ignores local firewall rules in the profile {profiles}. Open the TCP ports {listed} there"
    elif ports and blocking and not machine.get("firewall"):
        yield (
            f"the Windows firewall is on, and blocks the TCP ports {listed} unless you have opened them. {_HAVE_OPENED}"
        )
