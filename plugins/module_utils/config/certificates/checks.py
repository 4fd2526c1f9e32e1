# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the certificates of a cluster before a node gets them, with one function for each rule.

Measured on 23.10.6, 24.10.4 and 26.1.0. A node that starts or reloads looks at the key, the chain, the dates and its
common name only (``REFUSED``). All other faults are noticed by the others only: the node runs
outside of the cluster (``DENIED``).
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass, replace

from ...common import server_traits
from ...common.endpoint import is_ip
from ...common.errors import Playbook, Problem, Remedy
from ...common.http.certificate import ends_soon, format_time_left
from ..options import option_set
from .sets import is_accepted

if t.TYPE_CHECKING:
    from ...common.http.certificate import Certificate

REFUSED, DENIED = "certificate-refused", "certificate-denied"
ADVICE = ENDS_SOON, USAGES, NAME, UNUSED, CLIENTS, OTHER_AUTHORITY, SHARED_AUTHORITY = (
    "certificate-ends-soon",
    "certificate-usages",
    "certificate-common-name",
    "authority-unused",
    "certificate-name-for-clients",
    "authority-changes",
    "authority-shared",
)

COMMON_NAME = "eventstoredb-node"
MIN_BITS = 2048
WEAK_DIGESTS = ("md5", "sha1")

# What a node's certificate may be used for, in the words of RFC 5280: the first, and one of the others.
SIGNATURE, AGREEMENTS = "digitalSignature", frozenset({"keyEncipherment", "keyAgreement"})
SERVER, CLIENT = "serverAuth", "clientAuth"

HINT_OF_USAGES = (
    "Use a certificate with the key usages digitalSignature and keyEncipherment, and the extended key usages "
    "serverAuth and clientAuth"
)

HINT_OF_NAME = f"Use certificates whose common name has only letters, digits, hyphens and dots, such as {COMMON_NAME}"
_LABEL = r"[A-Za-z0-9\x80-\U0010ffff-]+"  # the server converts international names
_NODE_NAME = re.compile(rf"(?:\*\.{_LABEL}\.)?{_LABEL}(?:\.{_LABEL})*")

SERVER_ONLY = "DisableClientAuthEkuValidation"  # for public CAs, which do not issue clientAuth any more


@dataclass(frozen=True)
class Seen:
    """A certificate, with what is checked in addition to names and dates.

    ``bits`` of an RSA key, 0 of another one; ``digest`` of the signature; ``signers``: thumbprints of those among all
    that have signed it.
    """

    certificate: Certificate
    common_name: str
    bits: int
    digest: str
    signers: frozenset[str]

    @property
    def thumbprint(self) -> str:
        return self.certificate.thumbprint

    @property
    def is_self_signed(self) -> bool:
        return self.thumbprint in self.signers

    def is_valid(self, now: float) -> bool:
        return self.certificate.begins <= now < self.certificate.ends


@dataclass(frozen=True)
class Node:
    """The certificates and the names that are planned for one node.

    ``bundle``: its certificate and the intermediates. ``key_fault``: "" if the key fits. ``names``, ``client_names``:
    the names by which other nodes and clients connect to it. ``reserved_name``: its CertificateReservedNodeCommonName,
    if any. ``server_only``: SERVER_ONLY. ``cluster_dns``: a name that the others accept in place of its addresses, if
    there is one.
    """

    where: str
    bundle: tuple[Seen, ...] = ()
    key_fault: str = ""
    names: tuple[str, ...] = ()
    client_names: tuple[str, ...] = ()
    reserved_name: str = ""
    server_only: bool = False
    cluster_dns: str = ""

    @property
    def leaf(self) -> Seen:
        return self.bundle[0]


@dataclass(frozen=True)
class Cluster:
    """All nodes with what they trust; ``now``: seconds since 1970.

    ``authorities``: the certificates of each file of their folder, of which only the first counts. ``signer``:
    thumbprint of the CA that signs for machines that are not among the nodes. ``is_single``: the cluster has only one
    node, which no other needs to accept.
    """

    version: str
    now: float
    authorities: t.Mapping[str, tuple[Seen, ...]]
    nodes: tuple[Node, ...]
    signer: str = ""
    is_single: bool = False

    @property
    def roots(self) -> tuple[Seen, ...]:
        return tuple(found[0] for found in self.authorities.values() if found)


def find_certificate_problems(cluster: Cluster) -> list[Problem]:
    """Return the problems that stop nodes or isolate them, now or later; for each node only the worst kind."""
    found = list(_check_cas(cluster))
    if not found:
        for node in cluster.nodes:
            found += [replace(problem, where=node.where) for problem in _check_node(cluster, node)]
    if not any(problem.code == REFUSED for problem in found):
        found += _check_unused_cas(cluster)
    return found


def _check_node(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    """Yield the first reason why the node would not start or, if it would start, all its other problems."""
    start_fault = next(_check_start(cluster, node), None)
    if start_fault:
        yield start_fault
        return
    for rule in _RULES_AFTER_START:
        yield from rule(cluster, node)


# --- a start or a reload is refused ---


def _check_cas(cluster: Cluster) -> t.Iterator[Problem]:
    if not cluster.authorities:
        yield Problem(
            REFUSED,
            "nodes cannot start without a trusted CA certificate",
            "Put the certificate of the nodes' CA into the folder ca, in a file whose name "
            "ends in .crt, .cert, .cer, .pem or .der, in lower case",
        )
    for path, certificates in cluster.authorities.items():
        if not certificates:
            yield Problem(
                REFUSED,
                "nodes cannot start with this file among the CAs: it holds no certificate that can be read",
                "Remove it from the folder, or fix it",
                path,
            )
        elif not certificates[0].is_self_signed:
            yield Problem(
                REFUSED,
                f"nodes cannot start with this file among the CAs: the {certificates[0].certificate} is not "
                "self-signed",
                "Keep only root certificates there. An intermediate CA's certificate belongs in node.crt, after the "
                "node's own",
                path,
            )
        elif len(certificates) > 1:
            text = f"this file has {len(certificates)} certificates, and the servers read only the first"
            yield Problem(REFUSED, text, "Put each CA into a file of its own", path)


def _check_start(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    """Yield the reasons why a node would not start. Read only the first: later rules rely on the earlier ones."""
    if not node.bundle:
        text = "the node would not start: node.crt holds no certificate that can be read"
        yield Problem(REFUSED, text, "Put the node's certificate there, in PEM or DER form")
    if node.key_fault:
        text = f"the node would not start: node.key {node.key_fault}"
        yield Problem(REFUSED, text, "Put the RSA key of the first certificate in node.crt there, and nothing else")
    for seen in node.bundle[1:]:
        if seen.is_self_signed:
            text = f"the node would not start: node.crt holds a root certificate, the {seen.certificate}"
            yield Problem(REFUSED, text, "Remove it from node.crt: root certificates belong in the folder ca")
    chain = _find_chain(cluster, node)
    if not chain:
        yield Problem(
            REFUSED,
            f"the node would not start: no CA in the folder ca has signed its {node.leaf.certificate}",
            "Put the certificate of the CA that signed it into the folder ca, and those of intermediate "
            "CAs into node.crt, after the node's own",
        )
    for seen in chain:
        if seen.certificate.ends <= cluster.now:
            yield Problem(
                REFUSED, f"the node would not start: the {seen.certificate} has expired", "Renew the certificate"
            )
        if seen.certificate.begins > cluster.now:
            text = f"the node would not start: the {seen.certificate} is not yet valid"
            yield Problem(REFUSED, text, "Check the controller's clock, or reissue the certificate")
    is_read = node.reserved_name and not server_traits.traits(cluster.version).shared_name
    if is_read and (fault := find_name_fault(node.leaf.certificate.subject)):
        yield Problem(REFUSED, f"the node would not start: its certificate {fault}", HINT_OF_NAME)
    if is_read and not _is_named(cluster.version, node.leaf.common_name, node.reserved_name):
        yield Problem(
            REFUSED,
            f"the node would not start: the common name of its certificate is {node.leaf.common_name}, and "
            f"CertificateReservedNodeCommonName is {node.reserved_name}",
            "Change the option, on all nodes together, or get a certificate with that name. A wildcard such as "
            "*.es.example.org matches one label, and must have at least three labels",
        )


def _find_chain(cluster: Cluster, node: Node) -> list[Seen]:
    """Return the chain from a node's certificate to a root, preferring valid certificates; empty if there is none."""
    chain, left = [node.leaf], [*cluster.roots, *node.bundle[1:]]
    while chain[-1] not in cluster.roots:
        signers = [seen for seen in left if seen.thumbprint in chain[-1].signers]
        if not signers:
            return []
        chain.append(min(signers, key=lambda seen: not seen.is_valid(cluster.now)))
        left.remove(chain[-1])
    return chain


def _is_named(version: str, common_name: str, reserved: str) -> bool:
    """Tell whether a node with this reserved name accepts a certificate with ``common_name`` as that of a node."""
    is_literal = server_traits.traits(version).shared_name
    return common_name == reserved if is_literal else is_accepted(common_name, reserved)


def _check_unused_cas(cluster: Cluster) -> t.Iterator[Problem]:
    """Report trusted CAs that have signed no node's certificate: anyone with such a key could still add a node."""
    used = {cluster.signer}
    for node in cluster.nodes:
        used.update(seen.thumbprint for seen in _find_chain(cluster, node))
    for path, (root, *_more) in cluster.authorities.items():
        if used != {""} and root.thumbprint not in used:
            yield Problem(
                UNUSED,
                f"the nodes trust the {root.certificate}, which has signed none of their certificates",
                "When no node has a certificate of this CA any more, remove the file",
                path,
                [Remedy("Then", Playbook("renew_certificates"))],
            )


# --- the others do not accept it as a node ---


def is_valid_for(certificate: Certificate, name: str) -> bool:
    """Tell whether one of a certificate's names covers this host name or address."""
    return any(covers(pattern, name) for pattern in certificate.names)


def _find_uncovered(node: Node, names: t.Iterable[str]) -> list[str]:
    """Return the names that the node's certificate does not cover."""
    return [name for name in names if not is_valid_for(node.leaf.certificate, name)]


def _check_names(_cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    has_cluster_dns = bool(node.cluster_dns) and not _find_uncovered(node, [node.cluster_dns])
    missing = [name for name in _find_uncovered(node, node.names) if not (has_cluster_dns and is_ip(name))]
    if missing or not node.leaf.certificate.names:
        yield Problem(
            DENIED,
            f"the other nodes connect to {', '.join(missing) or 'it'}, which its {node.leaf.certificate} does not name",
            "Use a certificate with every name and address as a subject alternative name (SAN); or have each host "
            "advertise a name that it covers, such as es1.example.org with *.example.org (eventstore_advertise_host)",
        )


def _check_client_names(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    """Report names that only clients use: the cluster is healthy, but clients that verify certificates fail."""
    missing = _find_uncovered(node, node.client_names)
    if missing:
        yield Problem(
            CLIENTS,
            f"clients are told to connect to {', '.join(missing)} (AdvertiseHostToClientAs), which the "
            f"{node.leaf.certificate} does not cover, so they will reject it",
            "Add this name to the certificate, or change the option",
        )
    addresses = [name for name in _find_uncovered(node, node.names) if is_ip(name)]
    if addresses and not node.client_names and not any(_check_names(cluster, node)):
        yield Problem(
            CLIENTS,
            f"clients are told to connect to {', '.join(addresses)}, which the {node.leaf.certificate} does not "
            "cover, so clients that verify it will reject it",
            "Set AdvertiseHostToClientAs to a name of each host that the certificate covers",
        )


def covers(pattern: str, name: str) -> bool:
    if not pattern.startswith("*."):
        return pattern.lower() == name.lower()
    return name.lower().partition(".")[2] == pattern[2:].lower()


def _check_strength(_cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    """Report a weak key or signature: it loads, and then no TLS handshake works, not even for a reload over HTTP."""
    weak = node.leaf.bits < MIN_BITS
    if weak or node.leaf.digest in WEAK_DIGESTS:
        what = f"a key of {node.leaf.bits} bits" if weak else f"a signature with {node.leaf.digest}"
        yield Problem(
            DENIED,
            f"nothing could connect to the node: its {node.leaf.certificate} has {what}",
            f"Use a certificate with an RSA key of at least {MIN_BITS} bits and a SHA-256 signature",
        )


def find_name_fault(subject: str) -> str:
    """Say why, from 23.10 on, the name in this subject matches no name, not even itself; "" if it can match.

    Measured on 26.1.0, and read in CertificateExtensions.cs. Without a common name, .NET takes another attribute.
    """
    if not subject:
        return "has no subject"
    attributes = [part.partition("=") for part in re.split(r", (?=(?:CN|C|O|OU)=)", subject)]
    for wanted, title in (("CN", "the common name"), ("OU", "only the unit"), ("O", "only the organization")):
        names = [value for kind, _sign, value in attributes if kind == wanted]
        if any(_NODE_NAME.fullmatch(name) or is_ip(name) for name in names):
            break
        if names:
            return f"has {title} {names[0]}, which is not a valid DNS name"
    return ""


def _check_own_name(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    fault = find_name_fault(node.leaf.certificate.subject)
    if not fault:
        return
    text = f"from 23.10 on, other nodes do not accept it as a node: its certificate {fault}"
    if server_traits.traits(cluster.version).shared_name:
        yield Problem(NAME, text, f"Replace it before an upgrade. {HINT_OF_NAME}")
    elif cluster.is_single:
        yield Problem(NAME, text, f"Replace it before you add nodes. {HINT_OF_NAME}")
    else:
        yield Problem(DENIED, text, HINT_OF_NAME)


def _check_common_name(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    if find_name_fault(node.leaf.certificate.subject) and not server_traits.traits(cluster.version).shared_name:
        return  # _check_own_name says why
    for other in cluster.nodes:
        if not other.bundle:
            continue
        peer = Peer(other.where, other.leaf.common_name, other.reserved_name)
        if problem := check_peer_name(cluster.version, node.leaf.common_name, peer):
            yield problem
            return


class Peer(t.NamedTuple):
    """Another node: the common name of its certificate, and its CertificateReservedNodeCommonName if that is set."""

    where: str
    common_name: str
    reserved_name: str


def check_peer_name(version: str, common_name: str, peer: Peer) -> Problem | None:
    """Return the problem if the peer does not accept a certificate with this common name as that of a node."""
    reserved = peer.reserved_name or (COMMON_NAME if server_traits.traits(version).shared_name else peer.common_name)
    if _is_named(version, common_name, reserved):
        return None
    text = (
        f"{peer.where} accepts only the common name {reserved} for a node, and this node's certificate has "
        f"{common_name}"
    )
    return Problem(DENIED, text, _advise_on_common_names(version))


def _advise_on_common_names(version: str) -> str:
    same = "Get certificates with the same common name for all nodes"
    if server_traits.traits(version).shared_name:
        return (
            f"{same}, and set CertificateReservedNodeCommonName to that name unless it is {COMMON_NAME}. Or upgrade: "
            f"{version} compares the option literally, whereas wildcards work from 23.10 on"
        )
    return f"{same}, or set CertificateReservedNodeCommonName on all of them to a wildcard such as *.es.example.org"


def _check_usages(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    missing = " and ".join(find_missing_usages(node.leaf.certificate.usages, server_only=node.server_only))
    if missing and server_traits.traits(cluster.version).key_usages:
        yield Problem(
            DENIED,
            f"the other nodes do not accept it as a node: its {node.leaf.certificate} is not valid for {missing}",
            advise_on_usages(cluster.version, missing.split(" and ")),
        )
    elif missing:
        yield Problem(
            USAGES,
            f"from 24.2 on the others do not accept it as a node: its {node.leaf.certificate} is not valid for "
            f"{missing}",
            f"Before an upgrade: {HINT_OF_USAGES[0].lower()}{HINT_OF_USAGES[1:]}",
        )


def advise_on_usages(version: str, missing: t.Collection[str]) -> str:
    """Return the hint for certificates that lack these usages."""
    if set(missing) != {CLIENT}:
        return HINT_OF_USAGES
    if option_set("database", version).find(SERVER_ONLY):
        return f"{HINT_OF_USAGES}; or set {SERVER_ONLY}: true in eventstore_database_options"
    return f"{HINT_OF_USAGES}; or plan a version with {SERVER_ONLY}, such as 24.10.12 or 26.0.2"


def find_missing_usages(usages: t.Collection[str], *, server_only: bool = False) -> list[str]:
    """Return the usages that a node's certificate needs from 24.2 on, and that are not among ``usages``."""
    needed = (SERVER,) if server_only else (CLIENT, SERVER)
    missing = [] if SIGNATURE in usages else [SIGNATURE]
    missing += [] if AGREEMENTS & set(usages) else ["keyEncipherment"]
    return missing + [usage for usage in needed if usage not in usages]


def _check_expiry(cluster: Cluster, node: Node) -> t.Iterator[Problem]:
    for seen in _find_chain(cluster, node):
        left_s = seen.certificate.ends - cluster.now
        if ends_soon(left_s, seen.certificate.lifetime_s):
            yield Problem(
                ENDS_SOON,
                f"{format_time_left(left_s)} are left until the {seen.certificate} expires",
                "Renew the certificate",
                remedies=[Remedy("Then", Playbook("renew_certificates"))],
            )


_RULES_AFTER_START = (
    _check_names,
    _check_client_names,
    _check_strength,
    _check_own_name,
    _check_common_name,
    _check_usages,
    _check_expiry,
)
