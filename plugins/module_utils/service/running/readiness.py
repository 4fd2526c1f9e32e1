# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether a service can listen at its addresses, and whether it answers there after its start.

A running process proves nothing: a 3.4.0 node whose port is taken or whose address is not on the machine prints
"Exiting with exit code: 1." and lives on, another one may answer at its address, and a 23.10.6 node can log that it is
leader before it fails to open its HTTP port (measured).
"""

from __future__ import annotations

import contextlib
import errno
import os
import ssl
import typing as t
from dataclasses import dataclass, field

from ...cluster.gossip import members
from ...common.endpoint import Endpoint
from ...common.errors import ConfigError, GossipError
from ...common.http import sweep, tls
from ...common.untrusted_input import make_printable, parse_json
from ...config import addresses
from ...config.certificates import loading
from ...host import procfs

if t.TYPE_CHECKING:
    from ...config.effective import Effective
    from ..stopping.node_queries import Identity

ANSWER_TIMEOUT_S = 2.0
# A server that gives up prints this and can live on nevertheless (measured on 3.4.0).
SAYS_IT_EXITS = "Exiting with exit code:"
SLOW = "If it is still opening a large database, wait for it, and set a longer timeout (eventstore_service_timeout)"
WAS_SLOW = "If it was still opening a large database, set a longer timeout (eventstore_service_timeout)"
# A node from 20.6 on that truncates its log answers as initializing for a second, and exits.
_COMES_OR_GOES = frozenset(state.lower() for state in ("Initializing", *members.STOPPING))


@dataclass(frozen=True)
class Listener:
    """A port on which a service is to listen, and the options that say so."""

    endpoint: Endpoint
    ip_option: str
    port_option: str


@dataclass(frozen=True)
class Contact:
    """The address and the protocol with which the readiness of a service is checked.

    ``is_modern``: a node from 20.6 on. ``certificate``: over TLS, the file of what it is to serve; None over plain
    HTTP.
    """

    kind: str
    endpoint: Endpoint
    is_modern: bool = False
    certificate: str | None = None


@dataclass(frozen=True)
class Readiness:
    """The result of a check of a service: ``problem`` is empty when it is ready.

    ``outdated``: how the certificate that it serves differs from its file; empty if it does not.
    """

    problem: str = ""
    answer: dict[str, t.Any] = field(default_factory=dict)
    outdated: str = ""


def list_listeners(effective: Effective) -> list[Listener]:
    """List the ports on which a service with these options listens. A port of 0 is off."""
    return [
        Listener(Endpoint(ip, number), addresses.LISTENERS[port], port)
        for port, ip, number in addresses.list_open_listeners(effective.by_name)
    ]


def uses_tls(effective: Effective) -> bool:
    return effective.options.traits.tls and not (effective.value("Insecure") or effective.value("DisableTls"))


def make_contact(effective: Effective) -> Contact:
    """Return the address at which a service is checked; raise ConfigError if it has no HTTP port."""
    port = addresses.list_http_ports(effective.by_name)[-1]
    found = [listener.endpoint for listener in list_listeners(effective) if listener.port_option == port]
    if not found:
        raise ConfigError(f"{port} is 0", hint="Set a port: the readiness of the service is checked there")
    traits = effective.options.traits
    file = effective.value("CertificateFile") if uses_tls(effective) else None
    return Contact(effective.options.kind, found[0], traits.one_http_port, file)


def find_port_obstacles(effective: Effective, *, name: str, config: str, own: t.Container[int]) -> list[str]:
    """Report all reasons why a service could not listen. ``own``: the processes that will free their ports."""
    wanted = list_listeners(effective)
    problems = [clash.describe(config) for clash in addresses.find_clashes(effective.by_name)]
    absent, taken = set(), []
    for listener in wanted:
        endpoint, option = listener.endpoint, listener.ip_option
        error = procfs.refusal(Endpoint(endpoint.host, 0))
        if error and endpoint.host not in absent:
            absent.add(endpoint.host)
            problems.append(
                f"{endpoint.host} ({option}) is not an address of this host ({os.strerror(error)}); "
                f"change {option} in {config}, or see 'ip address show'"
            )
        error = error or procfs.refusal(endpoint)
        if error == errno.EADDRINUSE:
            taken.append(listener)
        elif error and endpoint.host not in absent:
            problems.append(f"{endpoint} ({listener.port_option}) cannot be used to listen: {os.strerror(error)}")
    for listener, pid in zip(taken, procfs.find_holders([blocked.endpoint for blocked in taken])):
        if pid is None or pid not in own:
            problems.append(
                f"{listener.endpoint} is held by {procfs.describe(pid)}, not by {name}; "
                f"change {listener.port_option} in {config}, or stop the process"
            )
    return problems


def find_other_writers(directory: str, *, config: str, own: t.Container[int]) -> list[str]:
    """Report other writers of a database: a second node destroys it, and the server does not refuse one."""
    if not directory.startswith("/"):
        return []  # below whichever directory the server runs in
    found = procfs.find_writers(directory, (pid for pid in procfs.all_pids() if pid not in own))
    return [
        f"{procfs.describe(pid)} has {files[0]} open, which is below Db of {config}; stop the process"
        for pid, files in found.items()
        if is_stranger(pid, own)
    ]


def is_stranger(pid: int, own: t.Container[int]) -> bool:
    """Tell whether a process still runs, and is neither in ``own`` nor started by one of those.

    Nodes up to 5.x keep starting ``df``, which has their files and their command line for a moment.
    """
    return not any(each in own for each in (pid, *procfs.list_ancestors(pid))) and procfs.parent(pid) is not None


def inspect(contact: Contact, *, name: str, own: t.Sequence[int]) -> Readiness:
    """Check that the service's own processes hold its HTTP port for clients, and answer there as they must."""
    endpoint = contact.endpoint
    held = [pid for pid, theirs in procfs.listening(own) if procfs.overlap(theirs, endpoint)]
    if not held and all(procfs.is_visible(pid) for pid in own):
        pid = procfs.find_holder(endpoint)
        if pid is None:
            return Readiness(f"nothing is listening on {endpoint}")
        return Readiness(f"{endpoint} is held by {procfs.describe(pid)}, not by {name}")
    try:
        answer = ask(contact)
    except GossipError as error:
        return Readiness(str(error))
    return Readiness(answer=answer, outdated=_compare_certificate(contact, answer))


def ask(contact: Contact) -> dict[str, t.Any]:
    """Query a service for its basic facts; raise GossipError if the answer is not that of its kind.

    A database node is asked for /info: alone in its cluster it hangs on /gossip for 10 s (measured on 3.4.0). Not for
    /health/live: a node with users that waits for the others, or copies for hours, answers 503 there, and is well
    (measured on 26.1.0).
    """
    # The server that answers is known by its process, and nothing secret is asked, so its certificate is not checked.
    access = None if contact.certificate is None else sweep.Access(tls.build_unverified_context())
    path = "/gossip" if contact.kind == "manager" else "/info"
    asked = choose_local_address(contact.endpoint)
    url = f"http{'s' if access else ''}://{asked}{path}"
    with sweep.Sweeper(access) as sweeper:
        (result,) = sweeper.sweep([sweep.Request(asked, path)], timeout_s=ANSWER_TIMEOUT_S)
    if result.error:
        raise GossipError(result.text, where=url)
    facts = _parse_facts(contact, url, result.body)
    if contact.is_modern and facts["state"] in _COMES_OR_GOES:
        raise GossipError(f"the node is {facts['state']}", where=url)
    return {**facts, "certificate": tls.compute_thumbprint(result.certificate)} if result.certificate else facts


def explain_opening(answer: t.Mapping[str, t.Any]) -> str:
    """Say so if a node has not opened its database yet. Up to 5.x, ``ask`` accepts such an answer."""
    return "the node is initializing" if str(answer.get("state")).lower() == "initializing" else ""


def choose_local_address(listener: Endpoint) -> Endpoint:
    """Return the address at which this host reaches a listener: loopback if it listens on all addresses."""
    return Endpoint({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(listener.host, listener.host), listener.port)


def _parse_facts(contact: Contact, url: str, body: bytes) -> dict[str, t.Any]:
    if contact.kind == "manager":
        info = members.parse(body, where=url)
        return {"url": url, "server": str(info.server), "members": len(info.members)}
    try:
        data = parse_json(body)
        return {
            "url": url,
            "version": make_printable(str(data["esVersion"]), 40),
            "state": make_printable(str(data["state"]), 40),
        }
    except (ValueError, KeyError, TypeError):
        start = body[:80].decode("utf-8", "replace")
        raise GossipError(f"expected the esVersion and state of a database node, got {start!r}", where=url) from None


def check_certificate(effective: Effective) -> str:
    """Explain why a node cannot start with its certificates; "" if it can, or if that cannot be checked."""
    found = get_tls_identity(effective)
    authorities = str(effective.value("TrustedRootCertificatesPath") or "") if found else ""
    return loading.find_load_fault(*found[:2], authorities, found[2]) if found and authorities else ""


def get_tls_identity(effective: Effective) -> Identity | None:
    """Return the certificate, key and password of a node; None without TLS, or if they are in a store."""
    if not uses_tls(effective):
        return None

    def read(name: str) -> str:
        return str((effective.value(name) if name in effective else "") or "")

    file, key = read("CertificateFile"), read("CertificatePrivateKeyFile")
    if key:
        return file, key, read("CertificatePrivateKeyPassword")
    # The node looks for a relative path in its own working directory.
    return (file, "", read("CertificatePassword")) if os.path.isabs(file) else None


def _compare_certificate(contact: Contact, answer: t.Mapping[str, t.Any]) -> str:
    """Describe how the served certificate differs from its file; empty if it does not, or that is unreadable."""
    on_disk = _read_thumbprint(contact.certificate or "")
    served = answer.get("certificate", on_disk)
    if not on_disk or served == on_disk:
        return ""
    return f"it serves the certificate {served}, and {contact.certificate} contains {on_disk}"


def _read_thumbprint(path: str) -> str:
    """Return the thumbprint of the first certificate in a file; empty for PKCS#12, which only OpenSSL reads."""
    with contextlib.suppress(GossipError):
        first, end, _others = tls.read_ca_certificates(path).partition(ssl.PEM_FOOTER)
        return tls.compute_thumbprint(ssl.PEM_cert_to_DER_cert(first + end))
    return ""
