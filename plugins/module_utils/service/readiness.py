# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Whether a service can start at its addresses, and whether it then does what it is for.

A running process proves nothing: a 3.4.0 node whose port is taken or whose address is not on the machine prints
"Exiting with exit code: 1." and lives on, another one may answer at its address, and a 23.10.6 node can log that it is
leader before it fails to open its HTTP port (measured).
"""

from __future__ import annotations

import contextlib
import errno
import itertools
import os
import ssl
import typing as t
from dataclasses import dataclass, field

from ansible_collections.eventstore.cluster.plugins.module_utils.certificates import loading
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError, GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import members
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.http import sweep, tls
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import parse_json, printable

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.layers import Effective
    from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import Identity

ANSWER_TIMEOUT_S = 2.0
# A server that gives up prints this and can live on nevertheless (measured on 3.4.0).
SAYS_IT_EXITS = "Exiting with exit code:"
SLOW = "If it is still opening a large database, wait for it, and set a longer timeout (eventstore_service_timeout)"
# A node from 20.6 on that cuts its log answers as initializing for a second, and ends.
_COMES_OR_GOES = frozenset(state.lower() for state in ("Initializing", *members.STOPPING))


@dataclass(frozen=True)
class Listener:
    """A port on which a service is to listen, and the options that say so."""

    endpoint: Endpoint
    ip_option: str
    port_option: str


@dataclass(frozen=True)
class Contact:
    """Where and how a service is asked whether it works.

    ``is_modern``: a node from 20.6 on. ``certificate``: over TLS, the file of what it is to serve; None over plain
    HTTP.
    """

    kind: str
    endpoint: Endpoint
    is_modern: bool = False
    certificate: str | None = None


@dataclass(frozen=True)
class Readiness:
    """What was seen of a service: ``problem`` is empty when it is ready.

    ``outdated``: how the certificate that it serves differs from its file; empty if it does not.
    """

    problem: str = ""
    answer: dict[str, t.Any] = field(default_factory=dict)
    outdated: str = ""


def listeners(effective: Effective) -> list[Listener]:
    """Everything that a service with these options listens on. A port of 0 is off."""
    # A single node opens nothing for other nodes (measured on 3.4.0, 23.10.6 and 24.10.4).
    alone = "ClusterSize" in effective and effective.value("ClusterSize") == 1
    tls_only = "DisableInsecureTCP" in effective and effective.value("DisableInsecureTCP")
    closed = ("IntTcpPort", "ExtTcpPort") if tls_only else ()
    return [
        Listener(Endpoint(ip, number), addresses.LISTENERS[port], port)
        for port, ip, number in addresses.listeners(effective.by_name)
        if port not in closed and not (alone and port.startswith(("Int", "Replication")))
    ]


def contact(effective: Effective) -> Contact:
    """Where a service with these options is asked; ConfigError if it has no HTTP port for that."""
    port = addresses.http_ports(effective.by_name)[-1]
    found = [each.endpoint for each in listeners(effective) if each.port_option == port]
    if not found:
        raise ConfigError(f"{port} is 0", hint="Set a port: the readiness of the service is checked there")
    traits = effective.options.traits
    is_tls = traits.tls and not effective.value("Insecure")
    file = effective.value("CertificateFile") if is_tls else None
    return Contact(effective.options.kind, found[0], traits.one_http_port, file)


def obstacles(effective: Effective, *, name: str, config: str, own: t.Container[int]) -> list[str]:
    """Why a service could not listen there, all reasons at once; ``own``: processes that make room for it."""
    wanted = listeners(effective)
    problems = [
        f"{one.port_option} and {other.port_option} are both {other.endpoint}; set another port for one of them in "
        f"{config}"
        for one, other in itertools.combinations(wanted, 2)
        if procfs.overlap(one.endpoint, other.endpoint)
    ]
    absent, taken = set(), []
    for listener in wanted:
        endpoint, option = listener.endpoint, listener.ip_option
        error = procfs.refusal(Endpoint(endpoint.host, 0))
        if error and endpoint.host not in absent:
            absent.add(endpoint.host)
            problems.append(
                f"{endpoint.host} ({option}) is not an address of this machine ({os.strerror(error)}); "
                f"change {option} in {config}, or see 'ip address show'"
            )
        error = error or procfs.refusal(endpoint)
        if error == errno.EADDRINUSE:
            taken.append(listener)
        elif error and endpoint.host not in absent:
            problems.append(f"{endpoint} ({listener.port_option}) cannot be used to listen: {os.strerror(error)}")
    for listener, pid in zip(taken, procfs.holders([each.endpoint for each in taken])):
        if pid is None or pid not in own:
            problems.append(
                f"{listener.endpoint} is held by {procfs.describe(pid)}, not by {name}; "
                f"change {listener.port_option} in {config}, or stop the process"
            )
    return problems


def data_used_by_others(directory: str, *, config: str, own: t.Container[int]) -> list[str]:
    """Who writes to a database: two nodes on one database destroy it, and the server refuses no second one."""
    if not directory.startswith("/"):
        return []  # below whichever directory the server runs in
    found = procfs.writers(directory, (pid for pid in procfs.all_pids() if pid not in own))
    return [
        f"{procfs.describe(pid)} has {files[0]} open, which is below Db of {config}; stop the process"
        for pid, files in found.items()
    ]


def inspect(contact: Contact, *, name: str, own: t.Sequence[int]) -> Readiness:
    """Whether the service's own processes hold its HTTP port for clients, and answer there as they must."""
    endpoint = contact.endpoint
    held = [pid for pid, theirs in procfs.listening(own) if procfs.overlap(theirs, endpoint)]
    if not held and all(procfs.is_visible(pid) for pid in own):
        pid = procfs.holder(endpoint)
        if pid is None:
            return Readiness(f"nothing is listening on {endpoint}")
        return Readiness(f"{endpoint} is held by {procfs.describe(pid)}, not by {name}")
    try:
        answer = ask(contact)
    except GossipError as error:
        return Readiness(str(error))
    return Readiness(answer=answer, outdated=_outdated(contact, answer))


def ask(contact: Contact) -> dict[str, t.Any]:
    """The first facts of what a service answers; GossipError if that is not what its kind answers.

    A database node is asked for /info: alone in its cluster it hangs on /gossip for 10 s (measured on 3.4.0). Not for
    /health/live: a node with users that waits for the others, or copies for hours, answers 503 there, and is well
    (measured on 26.1.0).
    """
    # The server that answers is known by its process, and nothing secret is asked, so its certificate is not checked.
    access = None if contact.certificate is None else sweep.Access(tls.looking())
    path, (host, port) = "/gossip" if contact.kind == "manager" else "/info", contact.endpoint
    asked = Endpoint({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host), port)  # what listens on all, on loopback
    url = f"http{'s' if access else ''}://{asked}{path}"
    with sweep.Sweeper(access) as sweeper:
        (result,) = sweeper.sweep([sweep.Request(asked, path)], timeout_s=ANSWER_TIMEOUT_S)
    if result.error:
        raise GossipError(result.text, where=url)
    facts = _facts(contact, url, result.body)
    if contact.is_modern and facts["state"] in _COMES_OR_GOES:
        raise GossipError(f"the node is {facts['state']}", where=url)
    return {**facts, "certificate": tls.thumbprint(result.certificate)} if result.certificate else facts


def _facts(contact: Contact, url: str, body: bytes) -> dict[str, t.Any]:
    if contact.kind == "manager":
        info = members.parse(body, where=url)
        return {"url": url, "server": str(info.server), "members": len(info.members)}
    try:
        data = parse_json(body)
        return {
            "url": url,
            "version": printable(str(data["esVersion"]), 40),
            "state": printable(str(data["state"]), 40),
        }
    except (ValueError, KeyError, TypeError):
        start = body[:80].decode("utf-8", "replace")
        raise GossipError(f"expected the esVersion and state of a database node, got {start!r}", where=url) from None


def certificate_fault(effective: Effective) -> str:
    """Why a node does not start with the certificates that its options name; "" if it does, or if they are not PEM."""
    found = identity(effective)
    authorities = str(effective.value("TrustedRootCertificatesPath") or "") if found else ""
    return loading.fault(*found[:2], authorities, found[2]) if found and authorities else ""


def identity(effective: Effective) -> Identity | None:
    """With what a node shows others that it is one; None without TLS, or if it is not in PEM files."""
    if not effective.options.traits.tls or effective.value("Insecure"):
        return None
    names = ("CertificateFile", "CertificatePrivateKeyFile", "CertificatePrivateKeyPassword")
    file, key, password = (str((effective.value(name) if name in effective else "") or "") for name in names)
    return (file, key, password) if key else None


def _outdated(contact: Contact, answer: t.Mapping[str, t.Any]) -> str:
    """How the served certificate differs from that of the file, of which nothing is said where it cannot be read."""
    on_disk = _thumbprint(contact.certificate or "")
    served = answer.get("certificate", on_disk)
    if not on_disk or served == on_disk:
        return ""
    return f"it serves the certificate {served}, and {contact.certificate} contains {on_disk}"


def _thumbprint(path: str) -> str:
    """Of the first certificate in a file; empty for PKCS#12, which only OpenSSL's programs read."""
    with contextlib.suppress(GossipError):
        first, end, _others = tls.authorities(path).partition(ssl.PEM_FOOTER)
        return tls.thumbprint(ssl.PEM_cert_to_DER_cert(first + end))
    return ""


__all__ = [
    "Contact",
    "Listener",
    "Readiness",
    "ask",
    "certificate_fault",
    "contact",
    "data_used_by_others",
    "identity",
    "inspect",
    "listeners",
    "obstacles",
]
