# SPDX-License-Identifier: GPL-3.0-or-later
"""Tries the certificate files of a running node on its peers, and changes nothing.

Nodes judge a certificate only on a new connection, so a bad one shows ten minutes after a reload, or at the next
restart (measured on 23.10.8, 24.10.14 and 26.0.3). ``peer_verdict.py`` draws the conclusions.
"""

from __future__ import annotations

import contextlib
import os
import time
import typing as t

from ...cluster.gossip import members
from ...common import server_traits
from ...common.endpoint import Endpoint, is_ip
from ...common.errors import EventStoreError, GossipError, ServiceError
from ...common.http import certificate, sweep, tls
from ...config.certificates import checks, loading
from ...config.options import option_set
from ..running import readiness
from ..stopping.node_queries import OPTIONS
from . import obstacles, peer_verdict

if t.TYPE_CHECKING:
    import ssl

    from ...common.http.certificate import Certificate
    from ...config.effective import Effective
    from ..providers.definition import Definition
    from ..running.discovery import Answers, DiscoveredCluster

TIMEOUT_S = 5.0
_OUTSIDE = {state.lower() for state in (*members.SEEKING, "PreReplica", "PreReadOnlyReplica", "ReadOnlyLeaderless")}
# A node sends its peers only the intermediate CAs that are in this store of its account (measured on 23.10.6).
_STORE = ".dotnet/corefx/cryptography/x509stores/ca"


class _Node(t.Protocol):
    definition: Definition
    effective: Effective | None
    found: DiscoveredCluster


class _Next(t.NamedTuple):
    """What a node is about to load. ``context`` shows its certificate, and trusts its CAs."""

    leaf: Certificate
    context: ssl.SSLContext
    files: peer_verdict.Files
    server_only: bool


def ask_before_reload(node: _Node) -> peer_verdict.Verdict | None:
    """Do as ``ask``, but raise ServiceError if the node itself would not load the files."""
    has_tls = node.found.answers and node.found.answers.has_tls
    faults = list(obstacles.check_certificates(node.definition, node.effective)) if has_tls and node.effective else []
    if faults:
        problem = f"not reloaded: {'; '.join(faults)}"
        raise ServiceError(problem, where=node.definition.name, hint="Nothing was changed", codes=[checks.REFUSED])
    return ask(node, restarts=False)


@contextlib.contextmanager
def explain_absence(examine: t.Callable[[], _Node]) -> t.Iterator[None]:
    """Add the peers' verdict to the error of a node that has started but not rejoined. ``examine`` reads it again."""
    try:
        yield
    except ServiceError as error:
        with contextlib.suppress(EventStoreError):  # the first error matters more
            verdict = ask(examine(), restarts=False) if "not-back" in error.codes else None
            if verdict and (cause := verdict["fault"] or peer_verdict.describe(verdict["conflicts"])):
                error.problem += f"; {cause}"
        raise


def ask(node: _Node, *, restarts: bool) -> peer_verdict.Verdict | None:
    """Return the verdict of the peers that answer; None without TLS or peers, or if the files cannot be read here."""
    found, answers, effective = node.found, node.found.answers, node.effective
    if not (answers and answers.has_tls and effective and found.size > 1):
        return None
    listed = [Endpoint.parse(entry["address"], names=True) for entry in found.endpoints]
    peers = [address for address in listed if address not in found.own_addresses]
    local = readiness.choose_local_address(answers.address)
    infos = _get([local, *peers], "/info", tls.build_unverified_context())
    shown = _read_certificates(infos)
    served = shown.pop(local, None)
    version = effective.options.version if restarts else answers.version
    coming = _load(effective, version, node.definition.user, served) if served else None
    if not (served and coming):
        return None
    results = _get(list(shown), OPTIONS, coming.context)
    trial = _Trial(answers, served, coming, shown)
    return {
        "service": node.definition.name,
        "keys": [*map(str, found.own_addresses), *trial.identify(served), coming.leaf.thumbprint],
        "files": coming.files,
        "fault": trial.check_address(found.own, effective) or trial.check_usages(results.values()),
        "conflicts": list(trial.find_conflicts(results)),
        "asked": len(shown),
        "is_outside": _is_outside(infos[local]),
    }


def _get(nodes: t.Sequence[Endpoint], path: str, context: ssl.SSLContext) -> dict[Endpoint, sweep.Result]:
    with sweep.Sweeper(sweep.Access(context)) as sweeper:
        return dict(zip(nodes, sweeper.sweep([sweep.Request(node, path) for node in nodes], timeout_s=TIMEOUT_S)))


def _read_certificates(results: t.Mapping[Endpoint, sweep.Result]) -> dict[Endpoint, Certificate]:
    shown = {address: certificate.read(result.certificate) for address, result in results.items() if result.status}
    return {address: each for address, each in shown.items() if each}


def _is_outside(info: sweep.Result) -> bool:
    with contextlib.suppress(GossipError):
        return str(members.parse_object(info.body, where="").get("state")).lower() in _OUTSIDE
    return False


def _load(effective: Effective, version: str, user: str | None, served: Certificate) -> _Next | None:
    located = obstacles.locate_certificates(effective)
    if not (located and located.authorities):
        return None
    identity = located.certificate, located.key, located.password
    chain = loading.read_chain(*identity)
    if not chain:
        return None
    leaf, store = chain[0], os.path.expanduser(f"~{user or ''}/{_STORE}")
    # The intermediates that are in use reach the peers somehow, perhaps from the system's store.
    sends_chain = leaf.issuer == served.issuer or any(os.path.exists(f"{store}/{ca.thumbprint}.pfx") for ca in chain)
    try:
        authorities = tls.read_ca_certificates(located.authorities)
        roots = certificate.parse_pem_blocks(authorities).values()
        context = tls.build_context_from_pem(authorities)
        if not loading.load_identity(context, *identity, alone=not sends_chain):
            return None
    except (OSError, ValueError, EventStoreError):
        return None
    context.check_hostname = False  # each host checks its own address
    files: peer_verdict.Files = {
        "version": version,
        "common_name": leaf.common_name,
        "reserved_name": effective.value("CertificateReservedNodeCommonName") or "",
        "issuers": [each.issuer for each in chain],
        "roots": [root.subject for root in roots],
    }
    return _Next(leaf, context, files, bool(effective.value(checks.SERVER_ONLY)))


class _Trial:
    """Interprets the peers' answers. ``served``: the node's present certificate. ``shown``: those of its peers."""

    def __init__(
        self, answers: Answers, served: Certificate, coming: _Next, shown: t.Mapping[Endpoint, Certificate]
    ) -> None:
        self._answers, self._served, self._coming, self._shown = answers, served, coming, shown
        self._is_unchanged = served.thumbprint == coming.leaf.thumbprint

    def identify(self, shown: Certificate) -> list[str]:
        """Return the thumbprint if only one node serves this certificate: seeds may spell its address differently."""
        return [shown.thumbprint] if [self._served, *self._shown.values()].count(shown) == 1 else []

    def check_address(self, own: Endpoint | None, effective: Effective) -> str:
        """Report a certificate that loses the node's address, which the peers notice only when they call the node."""
        if not own:
            return ""
        names = [own.host]
        takes_cluster_dns = effective.options.traits.cluster_dns_in_certificates and effective.value("DiscoverViaDns")
        if takes_cluster_dns and is_ip(own.host):
            names.append(str(effective.value("ClusterDns")))

        def is_covered(shown: Certificate) -> bool:
            return any(checks.is_valid_for(shown, name) for name in names)

        if is_covered(self._coming.leaf) or not is_covered(self._served):
            return ""
        return (
            f"the other nodes connect to {' or '.join(names)}, which the new {self._coming.leaf} does not cover. "
            "Use a certificate that has it as a subject alternative name"
        )

    def check_usages(self, results: t.Iterable[sweep.Result]) -> str:
        """Report missing key usages, unless the peers do without them."""
        leaf = self._coming.leaf
        rejections = [result for result in results if result.status == 401 or _is_mistrust(result)]
        if not (rejections and server_traits.traits(self._answers.version).key_usages):
            return ""
        # The files can have the option although the peers were started without it; then only their answer tells.
        is_named_alike = all(each.common_name == leaf.common_name for each in self._shown.values())
        is_denied = is_named_alike and any(result.status == 401 for result in rejections)
        missing = checks.find_missing_usages(leaf.usages, server_only=self._coming.server_only and not is_denied)
        if not missing:
            return ""
        text = f"the other nodes reject its certificate, which lacks {' and '.join(missing)}. {checks.HINT_OF_USAGES}"
        if missing == [checks.CLIENT] and option_set("database", self._answers.version).find(checks.SERVER_ONLY):
            text += f"; or first restart all nodes with their former certificates and {checks.SERVER_ONLY}: true"
        return text

    def find_conflicts(self, results: t.Mapping[Endpoint, sweep.Result]) -> t.Iterator[peer_verdict.Conflict]:
        gossip = self._answers.gossip
        members = gossip.members if gossip else ()
        dead = {member.key for member in members if not member.is_alive}
        present: peer_verdict.Files = {**self._coming.files, "common_name": self._served.common_name}
        # A pending change of the reserved name must not make a sound cluster look broken.
        if peer_verdict.rejects_name(present, self._served.common_name):
            present["reserved_name"] = ""
        for address, result in results.items():
            peer = self._shown[address]
            unfit, rejection = self._check_peer(peer), self._read_rejection(result, peer)
            reason = unfit or rejection or self._check_trust(result, peer)
            if not reason:
                continue
            signs_of_damage = (
                unfit,
                address in dead,
                rejection and self._is_unchanged,
                peer_verdict.rejects_name(present, peer.common_name),
            )
            yield {
                "address": str(address),
                "keys": [str(address), *self.identify(peer)],
                "reason": reason,
                "is_old": any(signs_of_damage),
                "is_dead": address in dead,
            }

    def _check_peer(self, peer: Certificate) -> str:
        """Say what is wrong with a peer's own certificate."""
        if peer.ends < time.time():
            return "serves a certificate that has expired"
        fault = checks.find_name_fault(peer.subject)
        if fault and not server_traits.traits(self._coming.files["version"]).shared_name:
            return f"serves a certificate that {fault}"
        missing = checks.find_missing_usages(peer.usages, server_only=self._coming.server_only)
        if missing and server_traits.traits(self._coming.files["version"]).key_usages:
            return f"serves a certificate without {' and '.join(missing)}, which nodes require from 24.2 on"
        return ""

    def _read_rejection(self, result: sweep.Result, peer: Certificate) -> str:
        leaf = self._coming.leaf
        if result.error in (sweep.CLOSED, tls.HANDSHAKE):  # it has just answered a client without a certificate
            return f"does not trust the CA of this node's certificate, {leaf.issuer}"
        if result.status != 401:
            return ""
        if leaf.common_name != peer.common_name:
            return f"has the common name {peer.common_name}, and does not accept this node's, {leaf.common_name}"
        if self._is_unchanged and not self._answers.identity:
            return ""  # the node tells its options not even to itself, so this answer proves nothing
        return "does not accept this node's certificate as that of a node; its log says why"

    def _check_trust(self, result: sweep.Result, peer: Certificate) -> str:
        """Say why the node would reject the peer."""
        if result.error in tls.MISTRUSTED:
            return f"has a certificate from {peer.issuer}, which this node's CAs do not verify ({result.text})"
        if peer_verdict.rejects_name(self._coming.files, peer.common_name):
            return f"has the common name {peer.common_name}, which this node's files do not allow"
        return ""


def _is_mistrust(result: sweep.Result) -> bool:
    return result.error in (sweep.CLOSED, tls.HANDSHAKE, *tls.MISTRUSTED)
