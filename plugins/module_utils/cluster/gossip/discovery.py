# SPDX-License-Identifier: GPL-3.0-or-later
"""DNS discovery: resolves the cluster's DNS name, and compares its records with the machines.

Servers take all A and AAAA records of ClusterDns, each with the port ClusterGossipPort; SRV records are not used.
"""

from __future__ import annotations

import ipaddress
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ...common.endpoint import Endpoint, is_ip, rank_address
from ...common.errors import FormatError, GossipError
from ...common.http import names

if t.TYPE_CHECKING:
    import dns.resolver


def resolve(name: str, *, nameservers: t.Sequence[str] = (), timeout_s: float = 2.0) -> list[str]:
    """Return all addresses of ``name``, sorted; raise GossipError if there is none within ``timeout_s``.

    Asks the system's resolver, or with ``nameservers`` (``IP`` or ``IP:PORT``) these and no one else.
    """
    try:
        return [str(ipaddress.ip_address(name))]
    except ValueError:
        pass
    addresses = _ask(name, nameservers, timeout_s) if nameservers else _ask_system(name, timeout_s)
    return sorted(set(addresses), key=rank_address)


def compare_records(found: t.Iterable[str], expected: t.Iterable[str]) -> tuple[list[str], list[str]]:
    """Return (missing, extra): the addresses expected but not found, and those found but not expected."""
    have, want = ({str(ipaddress.ip_address(text)) for text in texts} for texts in (found, expected))
    return sorted(want - have, key=rank_address), sorted(have - want, key=rank_address)


def _build_not_found_error(name: str, asked: str, reason: str) -> GossipError:
    return GossipError(
        f"expected an address for each host of the cluster, got from {asked}: {reason}",
        where=f"DNS name {name}",
        hint="Add one A record for each host, or set a name server that has them",
    )


def _ask_system(name: str, timeout_s: float) -> list[str]:
    try:
        return names.lookup(name, timeout_s)
    except TimeoutError:
        reason = f"no answer within {timeout_s:g} s"
    except OSError as error:
        reason = error.strerror or str(error)
    raise _build_not_found_error(name, "the system's resolver", reason)


def _ask(name: str, nameservers: t.Sequence[str], timeout_s: float) -> list[str]:
    """Query A and AAAA records at once. A server that fails for one kind may still have the other (RFC 4074)."""
    try:
        import dns.resolver
    except ImportError:
        raise GossipError(
            "the Python library dnspython is needed for name servers other than the system's, but is missing",
            where=f"DNS name {name}",
            hint="Install dnspython for the Python that runs this, or remove the name servers",
        ) from None
    resolver = dns.resolver.Resolver(configure=False)
    for server in nameservers:
        ip, port = _parse_nameserver(server)
        resolver.nameservers = [*resolver.nameservers, ip]
        resolver.nameserver_ports[ip] = port
    # A question has to get past all name servers that are silent, and past a packet that is lost.
    resolver.timeout = timeout_s / (len(nameservers) + 1)
    with ThreadPoolExecutor(max_workers=2) as pool:
        found = list(pool.map(lambda kind: _query_records(resolver, name, kind, timeout_s), ("A", "AAAA")))
    addresses = [address for records, _why in found for address in records]
    if not addresses:
        reasons = [why for _records, why in found if why]
        raise _build_not_found_error(
            name, ", ".join(nameservers), reasons[0] if reasons else "the name has no A or AAAA record"
        )
    return addresses


def _query_records(resolver: dns.resolver.Resolver, name: str, kind: str, timeout_s: float) -> tuple[list[str], str]:
    """Return the addresses, or the reason why the query failed; both are empty if the name has no such record."""
    import dns.exception
    import dns.message

    try:
        answer = resolver.resolve(name, kind, search=False, raise_on_no_answer=False, lifetime=timeout_s)
    except (dns.exception.DNSException, OSError, ValueError) as error:
        tries = getattr(error, "kwargs", {}).get("errors", ())
        if any(isinstance(failure, dns.message.Truncated) for attempt in tries for failure in attempt):
            return (
                [],
                f"more {kind} records than fit into a packet, and the name server does not answer over TCP",
            )
        return [], str(error)
    return [record.address for record in answer], ""


def _parse_nameserver(text: str) -> Endpoint:
    ip = text.strip("[]")
    try:
        return Endpoint.parse(f"[{ip}]:53" if is_ip(ip) else text)
    except FormatError:
        raise GossipError(
            "expected the address of a name server as IP or IP:PORT", where=f"name server {text!r}"
        ) from None
