# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds values that a server accepts silently, and that no operator can have meant."""

from __future__ import annotations

import typing as t

from ..common import server_traits
from ..common.endpoint import is_any
from . import addresses, checks
from .effective import DEFAULT, Effective


def describe_suspicious_values(effective: Effective) -> list[str]:
    """Return one sentence for each suspicious value, with its option and its source."""
    return [f"{name} ({effective[name].source}): {why}" if name else why for name, why in _find_doubts(effective)]


def _find_doubts(effective: Effective) -> t.Iterator[tuple[str, str]]:
    """Yield the name of an option ("" for none in particular), and what is suspicious about it."""
    value, version = effective.value, effective.options.version
    given = {name: setting.option for name, setting in effective.items() if setting.source != DEFAULT}
    yield from ((name, doubt) for name, option in given.items() if (doubt := effective.options.doubt(option)))
    if server_traits.is_known(version) is None:
        yield "", f"nothing is known of the options of {version}, so those of {server_traits.RELEASES[-1]} are assumed"
    problem = checks.find_dns_name_problem(value("ClusterDns")) if value("DiscoverViaDns") else ""
    if problem:
        yield "ClusterDns", problem
    yield from _find_network_doubts(effective)
    if not effective.options.traits.managers:
        for name, option in given.items():
            if option.deprecated and server_traits.has(version, option.deprecated):
                until = f"; versions after {option.until} do not start with it" if option.until else ""
                yield name, f"{f'the old name of {option.renamed}' if option.renamed else 'deprecated'}{until}"
    elif "ClusterSize" in effective:
        yield from _find_http_doubts(effective, value("ClusterSize") == 1)
    else:
        for name in ("IntIp", "ExtIp"):
            if is_any(value(name)):
                yield name, f"a manager advertises {addresses.ANY_IP}, which other servers cannot reach"


def _find_network_doubts(effective: Effective) -> t.Iterator[tuple[str, str]]:
    if effective.value("DiscoverViaDns") and effective.value("GossipSeed") and effective.value("ClusterSize") != 1:
        yield "GossipSeed", "is ignored while DiscoverViaDns is true; set DiscoverViaDns: false, or remove the seeds"
    for clash in addresses.find_clashes(effective.by_name):
        if clash.first != clash.second:
            yield "", clash.describe("the options")


def _find_http_doubts(effective: Effective, is_alone: bool) -> t.Iterator[tuple[str, str]]:
    if not (effective.value("AddInterfacePrefixes") or is_alone):
        for side in addresses.SIDES:
            if is_any(addresses.find_advertised_address(effective.by_name, f"{side}HttpPort").host):
                yield (
                    f"{side}Ip",
                    f"with AddInterfacePrefixes false the node advertises {addresses.ANY_IP}, which other servers "
                    f"cannot reach; set {side}IpAdvertiseAs",
                )
    for side, word in addresses.SIDES.items():
        doubt = check_http_prefixes(effective.by_name, side)
        if doubt and (side == "Ext" or not is_alone):
            yield f"{side}HttpPrefixes", f"the {word} HTTP server {doubt}"


def check_http_prefixes(options: addresses.Options, side: str) -> str:
    """Say why other servers or the collection cannot reach the HTTP server of a side; "" if they can."""
    given, others = (
        addresses.list_http_prefixes(options, side),
        addresses.find_advertised_address(options, f"{side}HttpPort"),
    )
    port = options[f"{side}HttpPort"]
    if not given:
        other = "Ext" if side == "Int" else "Int"
        why = f"where {other}Ip is {addresses.ANY_IP} the server adds a prefix for that side only"
        why = why if options.get("AddInterfacePrefixes", True) else "AddInterfacePrefixes is false"
        return f"has no prefix, so it does not listen: {side}HttpPrefixes is empty, and {why}"
    if port not in {listener.port for listener in addresses.list_http_listeners(options, side)} and not options.get(
        f"{side}HttpPortAdvertiseAs"
    ):
        shown = ", ".join(given)
        return f"does not listen on {side}HttpPort {port}, which other servers query: its prefixes are {shown}"
    host = others.host if side == "Int" else addresses.choose_query_address(options, f"{side}HttpPort").host
    if not is_any(host) and not addresses.answers_to(options, side, host):
        return f"answers 400 Invalid host to {host}, at which it is queried: its prefixes are {', '.join(given)}"
    return ""


def check_client_prefixes(options: addresses.Options) -> str:
    """Say why HTTP clients fail at the advertised address; "" if they do not. TCP clients are not affected."""
    others = addresses.find_advertised_address(options, "ExtHttpPort")
    if is_any(others.host) or addresses.answers_to(options, "Ext", others.host):
        return ""
    return (
        f"HTTP clients that use the advertised {others} get 400 Invalid host, because no prefix matches: set "
        f"{suggest_wildcard_prefixes(options)}"
    )


def suggest_wildcard_prefixes(options: addresses.Options) -> str:
    """Suggest options with which both sides answer to every name.

    They add no IP address: next to * on the same port, that is an address in use on Linux.
    """
    settings = (f"{side}HttpPrefixes: ['http://*:{options[f'{side}HttpPort']}/']" for side in addresses.SIDES)
    return f"{', '.join(settings)} and AddInterfacePrefixes: false"
