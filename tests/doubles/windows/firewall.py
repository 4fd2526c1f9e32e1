# SPDX-License-Identifier: GPL-3.0-or-later
"""The cmdlets of the firewall. firewall.json: {name: the parameters of a rule}. No rule blocks a connection here."""

from __future__ import annotations

import ipaddress
import typing as t

from tests.doubles.windows.machine import Machine, NotUnderstood, Refused

SETTINGS = {"enabled", "direction", "action", "profile", "protocol", "localport", "remoteaddress"}
# The kinds of rules that let something in on a fresh server; remembered, and not captured.
FRESH: tuple[dict[str, t.Any], ...] = (
    {"protocol": "TCP", "localport": ["5985"], "program": "System"},
    {"protocol": "TCP", "localport": ["RPC"], "program": "%SystemRoot%\\system32\\svchost.exe"},
    {"protocol": "ICMPv6", "localport": ["Any"], "program": "System"},
    {"protocol": "Any", "localport": ["Any"], "package": "S-1-15-2-1"},
)
Given = dict[str, t.Any]


def _list_profiles(machine: Machine, given: Given) -> list[dict[str, str]]:
    if given != {"policystore": "ActiveStore"}:
        raise NotUnderstood(f"Get-NetFirewallProfile {given}")
    state = machine.setting("firewall")
    settings = {"enabled": str(state != "off"), "allowlocalfirewallrules": str(state != "policy")}
    return [{"name": name, "defaultinboundaction": "Block", **settings} for name in ("Domain", "Private", "Public")]


def _list_rules(machine: Machine, given: Given) -> list[Given]:
    if given == {"policystore": "ActiveStore", "enabled": "True", "direction": "Inbound", "action": "Allow"}:
        local = machine.read("firewall").values() if machine.setting("firewall") != "policy" else ()
        return [{"program": "Any", "package": None, **rule} for rule in (*FRESH, *machine.setting("own_rules"), *local)]
    if given:
        raise NotUnderstood(f"Get-NetFirewallRule {given}")
    return [{"name": "WINRM-HTTP-In-TCP"}, *({"name": name, **rule} for name, rule in machine.read("firewall").items())]


def _get_filter(_machine: Machine, given: Given) -> Given:
    return dict(given["associatednetfirewallrule"])


def _spell(address: str) -> str:
    """Windows shows a network of IPv4 with its mask."""
    if address == "Any" or "/" not in address or ":" in address:
        return address
    return ipaddress.ip_network(address).with_netmask


def _write(machine: Machine, given: Given, verb: str) -> None:
    if set(given) != {"name", *SETTINGS, *(["displayname"] if verb == "New" else [])}:
        raise NotUnderstood(f"{verb}-NetFirewallRule {given}")
    stored = _open(machine, given["name"], verb)
    ports, addresses = ([value] if isinstance(value, str) else value for value in map(given.get, LISTS))
    rule = {name: given[name] for name in SETTINGS} | dict(zip(LISTS, (ports, [*map(_spell, addresses or ())])))
    machine.write("firewall", {**stored, given["name"]: rule})


LISTS = ("localport", "remoteaddress")


def _remove(machine: Machine, given: Given) -> None:
    stored = _open(machine, given["name"], "Remove")
    del stored[given["name"]]
    machine.write("firewall", stored)


def _open(machine: Machine, name: str, verb: str) -> Given:
    """The rules, if this change of one of them is possible."""
    stored = machine.read("firewall")
    if not machine.setting("elevated"):
        raise Refused("Access is denied.", 5)
    if (name in stored) == (verb == "New"):
        raise Refused("Cannot create a file when that file already exists." if name in stored else "No objects found.")
    machine.note("ran", {"program": f"{verb}-NetFirewallRule", "arguments": [name], "code": 0})
    return stored


CMDLETS: dict[str, t.Callable[..., t.Any]] = {
    "get-netfirewallprofile": _list_profiles,
    "get-netfirewallrule": _list_rules,
    "get-netfirewallportfilter": _get_filter,
    "get-netfirewallapplicationfilter": _get_filter,
    "get-netfirewalladdressfilter": _get_filter,
    "new-netfirewallrule": lambda machine, given: _write(machine, given, "New"),
    "set-netfirewallrule": lambda machine, given: _write(machine, given, "Set"),
    "remove-netfirewallrule": _remove,
}
