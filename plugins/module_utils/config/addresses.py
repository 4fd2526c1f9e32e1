# SPDX-License-Identifier: GPL-3.0-or-later
"""A server's addresses: where it listens, what it advertises, and to which Host headers it answers.

The three are equal only without NAT. ``options`` maps names to values: those of a plan, or all
of ``layers.Effective``. Managers have no *AdvertiseAs and no prefixes. Source: Program.cs of 3.4.0; VNodeBuilder.cs of
4.0 to 5.0 does the same; what gossip gives was measured on 3.4.0.

From 20.6 on a node has one HTTP port, which answers to every Host header. Measured on 23.10.6 and 24.10.4.
"""

from __future__ import annotations

import ipaddress
import itertools
import re
import typing as t

from ..common.endpoint import Endpoint, is_any

Options = t.Mapping[str, t.Any]

ANY_IP = "0.0.0.0"
SIDES = {"Int": "internal", "Ext": "external"}  # of the HTTP servers up to 5.x
_SIDES = {f"{side}HttpPort": side for side in SIDES}


class Port(t.NamedTuple):
    """The options that belong to a port's option: its IP address, and the host and port that are advertised."""

    ip: str
    host_as: str
    port_as: str


# option of a port -> what goes with it: up to 5.x, from 20.6 on, and from 23.10 on, which renamed those before.
_UNTIL_5 = {
    name: Port(f"{name[:3]}Ip", f"{name[:3]}IpAdvertiseAs", f"{name}AdvertiseAs")
    for name in ("IntTcpPort", "IntHttpPort", "ExtTcpPort", "ExtHttpPort", "IntSecureTcpPort", "ExtSecureTcpPort")
}
_FROM_20 = {
    "IntTcpPort": Port("IntIp", "IntHostAdvertiseAs", "IntTcpPortAdvertiseAs"),
    "HttpPort": Port("ExtIp", "ExtHostAdvertiseAs", "HttpPortAdvertiseAs"),
    "ExtTcpPort": Port("ExtIp", "ExtHostAdvertiseAs", "ExtTcpPortAdvertiseAs"),
}
_FROM_23 = {
    "ReplicationPort": Port("ReplicationIp", "ReplicationHostAdvertiseAs", "ReplicationTcpPortAdvertiseAs"),
    "NodePort": Port("NodeIp", "NodeHostAdvertiseAs", "NodePortAdvertiseAs"),
    "NodeTcpPort": Port("NodeIp", "NodeHostAdvertiseAs", "NodeTcpPortAdvertiseAs"),
}
_OFF = ("ExtTcpPort", "NodeTcpPort")  # from 20.6 on, unless EnableExternalTcp
_ONE_HTTP = ("HttpPort", "NodePort")
# The newest first, as 23.10 and 24.10 have the names of two. The last HTTP port is the clients'.
_HTTP = {"NodePort": _FROM_23, "HttpPort": _FROM_20, "ExtHttpPort": _UNTIL_5}
# option of a port -> option of its address
LISTENERS = {name: port.ip for ports in _HTTP.values() for name, port in ports.items()}
# Gossip up to 23.10 has them in place of the addresses that a node advertises to the others.
_CLIENTS = ("AdvertiseHostToClientAs", ("AdvertiseNodePortToClientAs", "AdvertiseHttpPortToClientAs"))
# All that the functions below read, apart from ClusterSize.
OPTIONS = frozenset(
    {
        *(name for ports in _HTTP.values() for port in ports.items() for name in (port[0], *port[1])),
        *(f"{side}HttpPrefixes" for side in SIDES),
        "AddInterfacePrefixes",
        "EnableExternalTcp",
        _CLIENTS[0],
        *_CLIENTS[1],
    }
)

_PREFIX = re.compile(r"(?i:https?)://(\[[0-9A-Fa-f:.]+\]|[^/:\s\[\]]+)(?::([0-9]{1,5}))?(/\S*)?")


def find_port_options(options: Options) -> dict[str, Port]:
    """Map the option of each port that this server has to the options that belong to it."""
    # A file may leave all ports at their defaults; NodeIp alone tells a version, as the addresses before had one name.
    first = _FROM_23 if "NodeIp" in options else _UNTIL_5
    found = next((ports for http, ports in _HTTP.items() if http in options), first)
    if found is _UNTIL_5 or options.get("EnableExternalTcp"):
        return found
    return {name: port for name, port in found.items() if name not in _OFF}


def list_http_ports(options: Options) -> list[str]:
    """List the options of the HTTP ports: other servers use the first, clients the last."""
    return [name for name in find_port_options(options) if name in _SIDES or name in _ONE_HTTP]


def list_internal_ports(options: Options) -> list[str]:
    """List the options of the ports to which other servers connect."""
    return [name for name in find_port_options(options) if name.startswith(("Int", "Replication")) or name in _ONE_HTTP]


def list_listeners(options: Options) -> list[tuple[str, str, int]]:
    """List (option, IP, port) of everything a server listens on; a port of 0 is off.

    A prefix with another host than an IP counts for the side's own IP: there, at least, it is listened on. Those that
    answer to an IP come first.
    """
    found = []
    for name, port in find_port_options(options).items():
        if name in _SIDES and port.ip in options:
            own_ip = options[port.ip]
            parsed = sorted(
                _parse_prefixes(list_http_prefixes(options, _SIDES[name])),
                key=lambda prefix: not _answers(prefix, own_ip),
            )
            found += [(name, _choose_ip(prefix, own_ip), prefix.port) for prefix in parsed]
        elif options.get(name):
            found.append((name, options[port.ip], options[name]))
    return list(dict.fromkeys(found))


def list_open_listeners(options: Options) -> list[tuple[str, str, int]]:
    """Do as ``list_listeners``, without the ports that the server leaves closed with these options."""
    # A single node opens nothing for other nodes (measured on 3.4.0, 23.10.6 and 24.10.4).
    alone = options.get("ClusterSize") == 1
    closed = ("IntTcpPort", "ExtTcpPort") if options.get("DisableInsecureTCP") else ()
    return [
        (name, ip, port)
        for name, ip, port in list_listeners(options)
        if name not in closed and not (alone and name.startswith(("Int", "Replication")))
    ]


class Clash(t.NamedTuple):
    """Two listeners of one server on one port, by their options. ``is_exact``: they also have the same IP address."""

    first: str
    second: str
    endpoint: Endpoint
    is_exact: bool

    def describe(self, config: str) -> str:
        return f"{self.first} and {self.second} are both {self.endpoint}; set another port for one of them in {config}"


def find_clashes(options: Options) -> list[Clash]:
    """List the listeners that have the same port, and the same IP address or a wildcard."""
    found = []
    for (first, ip, port), (second, other_ip, other_port) in itertools.combinations(list_open_listeners(options), 2):
        if port == other_port and (ip == other_ip or is_any(ip) or is_any(other_ip)):
            found.append(Clash(first, second, Endpoint(other_ip, port), ip == other_ip))
    return found


def list_http_listeners(options: Options, side: str) -> list[Endpoint]:
    """List the addresses on which the HTTP server of a side listens; none if it has no prefix."""
    return [Endpoint(ip, port) for option, ip, port in list_listeners(options) if option == f"{side}HttpPort"]


def find_advertised_address(options: Options, name: str) -> Endpoint:
    """Return the address that is advertised for a port's option; that of the first HTTP port names the server."""
    port = find_port_options(options)[name]
    host = options.get(port.host_as) or options[port.ip]
    if is_any(host) and is_old_single_node(options):
        # Such a node does not use IntIp, so that can say where it is. ExtIpAdvertiseAs would change its HTTP links.
        host = options.get("IntIp") or host
    return Endpoint(host, options.get(port.port_as) or options.get(name, 0))


def is_old_single_node(options: Options) -> bool:
    """Tell whether this is a cluster of one up to 5.x, which opens only its external ports and has no gossip."""
    return options.get("ClusterSize") == 1 and find_port_options(options) is _UNTIL_5


def find_client_address(options: Options) -> Endpoint:
    """Return the address that the server advertises to clients; from 20.6 on, that can be yet another one."""
    others = find_advertised_address(options, list_http_ports(options)[-1])
    host, names = _CLIENTS
    port = next(filter(None, map(options.get, names)), others.port)
    return Endpoint(options.get(host) or others.host, port)


def find_gossip_address(options: Options, *, lists_clients: bool) -> Endpoint:
    """Return the address under which gossip lists the server; it is not the seed's where clients have another."""
    return (
        find_client_address(options) if lists_clients else find_advertised_address(options, list_http_ports(options)[0])
    )


def list_known_addresses(options: Options) -> frozenset[Endpoint]:
    """Return every HTTP address under which gossip, or someone who asks, can know the server."""
    names = list_http_ports(options)
    found = {Endpoint(ip, port) for name, ip, port in list_listeners(options) if name in names}
    found |= {find_client_address(options), *(find_advertised_address(options, name) for name in names)}
    return frozenset(endpoint for endpoint in found if not is_any(endpoint.host))


def choose_query_address(options: Options, name: str) -> Endpoint:
    """Return the address that the collection queries: the server's own if it answers there, else the advertised."""
    own = [Endpoint(ip, port) for option, ip, port in list_listeners(options) if option == name]
    side = _SIDES.get(name)
    answering = [
        endpoint for endpoint in own if not is_any(endpoint.host) and (not side or answers_to(options, side, *endpoint))
    ]
    return answering[0] if answering else find_advertised_address(options, name)


def list_http_prefixes(options: Options, side: str) -> list[str]:
    """List the HTTP prefixes that a side registers. On Windows each needs a URL ACL; other Host headers get 400."""
    given = list(options.get(f"{side}HttpPrefixes") or ())
    ip, port = options[f"{side}Ip"], options[f"{side}HttpPort"]
    if not options.get("AddInterfacePrefixes", True):
        return given
    if not any(is_any(options[f"{any_side}Ip"]) for any_side in SIDES):
        given += [f"http://{ip}:{port}/", *([f"http://localhost:{port}/"] if ip == "127.0.0.1" else [])]
    elif is_any(ip):  # and where only the other side is, this one gets none (KurrentDB#790)
        given.append(f"http://*:{port}/")
    return list(dict.fromkeys(given))


def answers_to(options: Options, side: str, host: str, port: int | None = None) -> bool:
    """Tell whether a request with this host in its Host header is served, and not refused with 400 Invalid host."""
    return any(
        _answers(prefix, host) and port in (None, prefix.port)
        for prefix in _parse_prefixes(list_http_prefixes(options, side))
    )


def _answers(prefix: Endpoint, host: str) -> bool:
    return prefix.host in ("*", "+", host.lower())


def find_prefix_problem(text: str) -> str:
    """Say why HttpListener refuses a prefix, so that the server does not start; "" if it accepts it."""
    match = _PREFIX.fullmatch(text)
    if not match:
        return "it must have the form http://*:2113/, with http:// or https://"
    if match[2] and not 0 < int(match[2]) < 65536:
        return "its port is not from 1 to 65535"
    return "" if text.endswith("/") else "it must end in /"


def find_refused_prefixes(options: Options, side: str) -> dict[str, str]:
    """Map each prefix of a side that HttpListener refuses to the reason."""
    problems = {text: find_prefix_problem(text) for text in options.get(f"{side}HttpPrefixes") or ()}
    return {text: why for text, why in problems.items() if why}


def _parse_prefixes(texts: t.Iterable[str]) -> t.Iterator[Endpoint]:
    """Parse prefixes as HttpListener and http.sys do; the host is ``*`` or ``+`` in one that matches any name."""
    for text in texts:
        match = None if find_prefix_problem(text) else _PREFIX.fullmatch(text)
        if match:
            default = 443 if text.lower().startswith("https") else 80
            yield Endpoint(match[1].lower(), int(match[2] or default))


def _choose_ip(prefix: Endpoint, own: str) -> str:
    try:
        return str(ipaddress.IPv4Address(prefix.host))
    except ValueError:
        return own
