# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the cluster of a node on this host: from the node's own answers, or from its seeds if it gives none.

The files of a running node may have changed since its start, so they supply only what the node does not tell.
"""

from __future__ import annotations

import contextlib
import ssl
import typing as t
from dataclasses import dataclass, field

from ...cluster.gossip import members
from ...common import server_traits
from ...common.endpoint import Endpoint, is_any
from ...common.errors import ConfigError, EventStoreError, GossipError
from ...common.http import names, sweep, tls
from ...common.versions import drop_suffix, parse_release
from ...config import addresses
from ...config.certificates import loading
from ...config.effective import DEFAULT
from ...host import procfs
from ..stopping import node_queries
from . import readiness

if t.TYPE_CHECKING:
    from ...config.effective import Effective

TIMEOUT_S = readiness.ANSWER_TIMEOUT_S
_CAS = "TrustedRootCertificatesPath"


@dataclass
class Answers:
    """What a running node says of itself at ``address``, where it listens.

    ``options``: those of its start, by their names in lower case; empty if it tells them only to a user.
    ``identity``: a certificate that it accepts as that of a node.
    ``lets_gossip_hang``: as a single node does up to 5.x.
    """

    address: Endpoint
    has_tls: bool
    version: str
    options: dict[str, str] = field(default_factory=dict)
    identity: node_queries.Identity | None = None
    gossip: members.ClusterInfo | None = None
    lets_gossip_hang: bool = False


@dataclass(frozen=True)
class DiscoveredCluster:
    """The cluster of a node. ``answers`` is None if the node does not answer.

    ``own``: the address among ``endpoints`` that is the node's. ``ca_paths`` is empty without TLS.
    ``running_size``: the ClusterSize with which the node runs, 0 if unknown. ``size``: the one to count by.
    ``identity``: the certificate that the node accepts or, if it does not answer, the one in its files.
    ``seems_single``: it does not answer, its files describe a single node, and it holds no port for other nodes.
    """

    answers: Answers | None
    endpoints: list[dict[str, str]]
    own: Endpoint | None
    member: members.Member | None
    ca_paths: t.Sequence[str]
    running_size: int
    size: int
    identity: node_queries.Identity | None = None
    seems_single: bool = False

    @property
    def own_addresses(self) -> frozenset[Endpoint]:
        """The addresses by which the others know the node."""
        listed = (self.member.internal_http, self.member.external_http) if self.member else ()
        return frozenset(filter(None, (self.own, *listed)))

    def choose_size(self, read: int | None) -> int | None:
        """Return the ClusterSize by which to count the running node; None if unknown. ``read``: that of its start.

        It is never 1 while the node's gossip lists other voters, because that would switch the quorum check off.
        """
        gossip = self.answers.gossip if self.answers else None
        size = self.running_size or read
        is_single = self.seems_single or (self.answers and self.answers.lets_gossip_hang)
        if not size and (gossip or self.size > 1 or is_single):
            size = self.size
        voters = [member for member in _list_nodes(gossip).values() if member.is_voting]
        count = _count_voters(voters) if self.running_size else len(voters)
        return count if size == 1 and count > 1 else size or None

    def read_cas(self) -> str:
        """Return the CA certificates in PEM form; raise GossipError if no path has any."""
        texts, errors = [], []
        for path in self.ca_paths:
            try:
                texts.append(tls.read_ca_certificates(path))
            except GossipError as error:  # noqa: PERF203 -- one readable path is enough
                errors.append(error)
        if errors and not texts:
            raise errors[0]
        return "".join(texts)

    def list_endpoints(self, host: str) -> list[dict[str, str]]:
        """Return the option ``endpoints``, in which the node's own entry has its ``host``."""
        return [{**each, "host": host} if each["address"] == str(self.own) else each for each in self.endpoints]


def discover(pids: t.Sequence[int], configured: t.Sequence[Effective]) -> DiscoveredCluster:
    """Find the cluster of the node with these processes.

    ``configured``: its options according to its files, first those of the next start. It may be empty.
    """
    answers = ask_node(pids, configured)
    options = configured[0] if configured else None
    gossip = answers.gossip if answers else None
    listed = _list_nodes(gossip)
    running_size = _find_running_size(answers)
    size = running_size or (int(options.value("ClusterSize")) if options else 0)
    seeds: list[Endpoint] = []
    if options and size > 1 and (len(listed) < size or _lists_clients(options)):
        seeds = list_seeds(options)
        listed = {**_ask_seeds(seeds, answers, options), **listed}
    member = gossip.own if gossip else _find_own_member(listed.values(), options)
    if answers and not gossip and size <= 1:  # up to 5.x, a single node opens no port for gossip
        own: Endpoint | None = readiness.choose_local_address(answers.address)
        found: set[Endpoint] = set()
    else:
        own, found = _choose_addresses(listed, member, seeds, options)
    if own:
        found.add(own)
    if not running_size:
        size = max(size, _count_voters(listed.values()))
    endpoints = [_describe_endpoint(address, answers, options) for address in sorted(found)]
    identity = answers.identity if answers else next(iter(_list_identities(configured)), None)
    ca_paths, seems_single = _list_ca_paths(answers, configured), not answers and _seems_single(pids, options)
    return DiscoveredCluster(answers, endpoints, own, member, ca_paths, running_size, size, identity, seems_single)


# -- the running node --------------------------------------------------------------------------------------------------


def ask_version(pids: t.Sequence[int], configured: t.Sequence[Effective]) -> str:
    """Return the version in which the node with these processes runs; empty if it does not answer."""
    # The options were read for a guessed version, and 5.0 leaves a TLS handshake unanswered.
    has_key = bool(configured and configured[0].value("CertificatePrivateKeyFile"))
    answers = _find_http_port(pids, configured, prefers_tls=has_key)
    return answers.version if answers else ""


def _seems_single(pids: t.Sequence[int], options: Effective | None) -> bool:
    """Tell whether the ports of a node agree with files that say ClusterSize 1. A member has one for replication."""
    if not options or options.value("ClusterSize") != 1:
        return False
    held = {address.port for _pid, address in procfs.listening(pids)}
    return len(held) <= 1 or held <= {listener.endpoint.port for listener in readiness.list_listeners(options)}


def ask_node(pids: t.Sequence[int], configured: t.Sequence[Effective]) -> Answers | None:
    """Return what the node with these processes says of itself; None if it does not answer."""
    answers = _find_http_port(pids, configured, prefers_tls=bool(configured) and readiness.uses_tls(configured[0]))
    if not answers:
        return None
    context = tls.build_unverified_context() if answers.has_tls else None
    for identity in _list_identities(configured) if context else [None]:
        trial = _build_context(identity) if identity else None
        if identity and not trial:
            continue
        answers.options = node_queries.parse_options(_get(answers.address, node_queries.OPTIONS, trial).body)
        if answers.options:
            answers.identity, context = identity, trial
            break
    gossip = _get(answers.address, "/gossip", context)
    answers.gossip = _parse_gossip(gossip)
    is_legacy = server_traits.is_supported(answers.version) and server_traits.traits(answers.version).managers
    answers.lets_gossip_hang = is_legacy and (gossip.error == sweep.TIMEOUT or gossip.status == 408)
    return answers


def _find_http_port(pids: t.Sequence[int], configured: t.Sequence[Effective], *, prefers_tls: bool) -> Answers | None:
    """Ask the ports that the node holds for /info, first those that its files name."""
    expected = []
    for options in configured:
        http = addresses.list_http_ports(options.by_name)
        expected += [options.value(name) for name in http]
    held = {address for _pid, address in procfs.listening(pids)}
    for address in sorted(held, key=lambda address: (address.port not in expected, -address.port)):
        for has_tls in (prefers_tls, not prefers_tls):
            result = _get(address, "/info", tls.build_unverified_context() if has_tls else None)
            version = _parse_version(result)
            if version:
                return Answers(address, has_tls, version)
            if result.error not in (sweep.IS_TLS, tls.PLAIN_HTTP):
                break
    return None


def _get(address: Endpoint, path: str, context: ssl.SSLContext | None) -> sweep.Result:
    """Ask the node of this host. Its process holds the port, so its certificate need not cover that address."""
    with sweep.Sweeper(sweep.Access(context)) as sweeper:
        return sweeper.sweep([sweep.Request(readiness.choose_local_address(address), path)], timeout_s=TIMEOUT_S)[0]


def _parse_version(result: sweep.Result) -> str:
    with contextlib.suppress(GossipError):
        release = parse_release(drop_suffix(str(members.parse_object(result.body, where="").get("esVersion"))))
        if release:
            return ".".join(map(str, release[:3]))
    return ""


def _parse_gossip(result: sweep.Result) -> members.ClusterInfo | None:
    with contextlib.suppress(GossipError):
        return members.parse(result.body, where="")
    return None


def _list_identities(configured: t.Sequence[Effective]) -> list[node_queries.Identity | None]:
    return list(dict.fromkeys(filter(None, map(readiness.get_tls_identity, configured))))


def _build_context(identity: node_queries.Identity) -> ssl.SSLContext | None:
    """Build a context that shows a node's certificate; None if that cannot be loaded."""
    context = tls.build_unverified_context()
    with contextlib.suppress(OSError, ValueError, ConfigError):
        if loading.load_identity(context, *identity):
            return context
    return None


def _find_running_size(answers: Answers | None) -> int:
    if not answers:
        return 0
    told = answers.options.get("clustersize", "")
    return int(told) if told.isdecimal() else 0


def _list_ca_paths(answers: Answers | None, configured: t.Sequence[Effective]) -> list[str]:
    """List the CAs of the node's start, and those in its files, which it may have reloaded or is about to use."""
    has_tls = answers.has_tls if answers else bool(configured) and readiness.uses_tls(configured[0])
    if not has_tls:
        return []
    told = answers.options.get(_CAS.lower(), "") if answers else ""
    settings = [options[_CAS] for options in configured if _CAS in options]
    chosen = [str(setting.value) for setting in settings if setting.source != DEFAULT]
    paths = list(filter(None, [told, *chosen])) or [str(setting.value) for setting in settings if setting.value]
    return list(dict.fromkeys(paths))


# -- the other nodes ---------------------------------------------------------------------------------------------------


def _list_nodes(gossip: members.ClusterInfo | None) -> dict[Endpoint, members.Member]:
    """Map the address at which nodes ask each other to each database node in an answer, dead or alive."""
    listed = gossip.members if gossip else ()
    return {member.key: member for member in listed if not member.is_unresolved_seed and not member.is_manager}


def _count_voters(listed: t.Iterable[members.Member]) -> int:
    return sum(member.is_alive and member.is_in_sync for member in listed)


def _choose_addresses(
    listed: t.Collection[Endpoint],
    member: members.Member | None,
    seeds: t.Sequence[Endpoint],
    options: Effective | None,
) -> tuple[Endpoint | None, set[Endpoint]]:
    """Return the node's own address and those of the cluster: from gossip if it has them, and else from the seeds."""
    if options and seeds and (len(listed) <= 1 or _lists_clients(options)):
        return _get_advertised(options), {seed for seed in seeds if not is_own(seed, options)}
    return (member.key if member else _get_advertised(options)), set(listed)


def _lists_clients(options: Effective) -> bool:
    """Tell whether gossip has only the addresses for clients, which the nodes may be unable to reach."""
    values = options.by_name
    differs = addresses.find_client_address(values) != addresses.find_gossip_address(values, lists_clients=False)
    return differs and options.options.traits.gossip == server_traits.traits("20.6.0").gossip


def list_seeds(options: Effective) -> list[Endpoint]:
    seeds = []
    if options.value("DiscoverViaDns"):
        with contextlib.suppress(OSError):
            found = names.lookup(str(options.value("ClusterDns")), TIMEOUT_S)
            seeds = [Endpoint(ip, int(options.value("ClusterGossipPort"))) for ip in found]
    else:
        with contextlib.suppress(EventStoreError):
            seeds = [Endpoint.parse(str(seed), names=True) for seed in options.value("GossipSeed") or ()]
    return list(dict.fromkeys(seeds))


def _ask_seeds(
    seeds: t.Sequence[Endpoint], answers: Answers | None, options: Effective
) -> dict[Endpoint, members.Member]:
    """Collect the nodes that the seeds know. Their certificates are verified when they are asked for the quorum."""
    context = None
    if answers.has_tls if answers else readiness.uses_tls(options):
        identity = answers.identity if answers else readiness.get_tls_identity(options)
        context = (identity and _build_context(identity)) or tls.build_unverified_context()
    with sweep.Sweeper(sweep.Access(context)) as sweeper:
        results = sweeper.sweep([sweep.Request(seed, "/gossip") for seed in seeds], timeout_s=TIMEOUT_S)
    listed: dict[Endpoint, members.Member] = {}
    for result in results:
        listed |= _list_nodes(_parse_gossip(result))
    return listed


def _find_own_member(listed: t.Iterable[members.Member], options: Effective | None) -> members.Member | None:
    for member in listed:
        if options and is_own(member.key, options):
            return member
    return None


def is_own(address: Endpoint, options: Effective) -> bool:
    """Tell whether an address leads to the node with these options."""
    if address in addresses.list_known_addresses(options.by_name):
        return True
    ip = names.resolve_hosts([address.host], TIMEOUT_S)[address.host]
    if not isinstance(ip, str):
        return False
    for listener in readiness.list_listeners(options):
        host, port = listener.endpoint
        if port == address.port and (host == ip or (is_any(host) and not procfs.refusal(Endpoint(ip, 0)))):
            return True
    return False


def _get_advertised(options: Effective | None) -> Endpoint | None:
    """Return the address that a node advertises to the others; None if it chooses one of the host's itself."""
    address = addresses.find_gossip_address(options.by_name, lists_clients=False) if options else None
    return None if not address or is_any(address.host) else address


def _describe_endpoint(address: Endpoint, answers: Answers | None, options: Effective | None) -> dict[str, str]:
    """Return an entry of the option ``endpoints``. With DNS discovery, a certificate may name only the cluster."""
    entry = {"address": str(address), "kind": "database"}
    name = ""
    if answers and answers.options:
        if answers.options.get("discoverviadns", "").lower() == "true":
            name = answers.options.get("clusterdns", "")
    elif options and options.value("DiscoverViaDns"):
        name = str(options.value("ClusterDns"))
    return {**entry, "server_name": address.host, "cluster_dns": name} if name else entry
