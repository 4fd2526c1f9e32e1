# SPDX-License-Identifier: GPL-3.0-or-later
"""The vendor's upgrade documents as data: which version may follow which, and what is passed on the way.

An edge says that a step is allowed and how. A crossing says what holds for every step that passes a version, however
far it goes: what to do before, what cannot be undone. ``inferred`` tells why a cell that no document has is here.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ...common.releases import SERIES
from ...common.versions import Span, Version, series, span
from ..plan.licence import SET_KEY
from .obstacles import clients

ROLLING = "rolling"
MASTER_LAST = "rolling, master last"
STOP_ALL = "stop all"


@dataclass(frozen=True)
class Edge:
    """A step from any version of ``starts`` to any later one of ``ends``; ``sources``: who says so.

    ``measured``: what was seen of it on real servers. Without a source that is all that speaks for it.
    """

    starts: Span
    ends: Span
    mode: str
    sources: tuple[str, ...] = ()
    inferred: str = ""
    measured: str = ""

    @property
    def is_only_measured(self) -> bool:
        return bool(self.measured) and not self.sources


@dataclass(frozen=True)
class Crossing:
    """A change that affects each step which begins before ``reached`` and ends in it.

    ``one_way``: what cannot be undone then, ``going_back``: the cost of a rollback; neither from ``prepared``.
    ``windows``: of machines with Windows. ``managers``: of clusters with managers. ``clusters``: of more than one
    node. ``by_leader``: only a leader of the later version makes the change; a follower changes none of its own files.
    ``in_log``: a search of the log (new_appends.py) tells whether a leader has made it.
    ``backported``: earlier versions that already have the change, or that it does not concern.
    ``guide``: where to read how ``before`` is done. ``clients``: the note is about applications.
    ``stops_projections``: they need a checkpoint of the old version, which only stopping them writes.
    """

    reached: Span
    source: str
    before: str = ""
    one_way: str = ""
    going_back: str = ""
    prepared: Span | None = None
    note: str = ""
    windows: bool = False
    managers: bool = False
    clusters: bool = False
    by_leader: bool = False
    in_log: bool = False
    backported: Span | None = None
    guide: str = ""
    clients: bool = False
    stops_projections: bool = False


# Up to 5.0.6 the release notes are posts on eventstore.org, the later ones on eventstore.com/blog; the guides are the
# servers' own documents (docs/server/quick-start/upgrade-guide.md in their tags).
_3_9_4 = "release notes of 3.9.4 (2017-05-03)"
_4_0_0 = "release notes of 4.0.0 (2017-03-23)"
_4_1_0 = "release notes of 4.1.0 (2018-01-24)"
_4_1_3 = "release notes of 4.1.3 (2019-05-13)"
_4_1_4 = "release notes of 4.1.4 (2019-07-25)"
_5_0_0 = "release notes of 5.0.0 (2019-02-18)"
_5_0_1 = "release notes of 5.0.1 (2019-05-07)"
_5_0_2 = "release notes of 5.0.2 (2019-07-23)"
_5_0_6 = "release notes of 5.0.6 (2020-02-19)"
_20_6 = "release notes of 20.6.0 (2020-06-08)"
_GUIDE = "upgrade guide of {}"

_NO_DOCUMENT = "no document describes the upgrade to this patch release; those before and after it are rolling"
_LATER_5_0 = (
    "the posts on 5.0.2 to 5.0.6 say that the usual rolling upgrade is enough; no document for later ones was found"
)
_FROM_4_1 = "the vendor documents upgrades from 4.1.1-hotfix1; 4.1.2 to 4.1.4 are later and contain fixes from 5.0"
_NO_PATCHES = "no document mentions patch releases of this series"
_FROM_3_X = "the vendor's post covers upgrades from 3.9.x; it does not mention 3.0 to 3.8"

_ANY = "9999.0.0"
TCP_LICENSED = span(clients.TCP_LICENSED, _ANY)
_NEWEST = Version.parse(SERIES[-1].newest)
_UNKNOWN = Span(Version(_NEWEST.major, _NEWEST.minor + 1, 0), Version.parse(_ANY))


def _describe_measurement(start: str, end: str, writes: int) -> str:
    """Describe a hop that was measured on three real servers, with a writer during the upgrade."""
    return f"{start} -> {end} on three real nodes: {writes} acknowledged writes, none lost"


def _build_rolling_edges(
    *, to: str, starts: t.Sequence[str], guide: str = "", measured: t.Mapping[str, str] | None = None
) -> tuple[Edge, ...]:
    """Return the rolling hops from each series of ``starts`` to the series ``to``, with the leader last.

    From 20.x on every guide begins with a follower, and 22.6 and later cannot replicate to 21.10 and older.
    """
    sources = (_GUIDE.format(guide or to),)
    return tuple(
        Edge(series(start), series(to), MASTER_LAST, sources, measured=(measured or {}).get(start, ""))
        for start in starts
    )


EDGES: tuple[Edge, ...] = (
    Edge(span("3.9.0", "3.9.4"), span("3.9.4", "3.9.5"), ROLLING, (_3_9_4,)),
    Edge(span("3.0.0", "3.9.0"), span("3.9.4", "3.9.5"), ROLLING, (_3_9_4,), _FROM_3_X),
    Edge(span("3.9.4", "3.9.5"), span("4.0.0", "4.0.4"), ROLLING, (_3_9_4,)),
    Edge(span("3.0.0", "3.9.4"), span("4.0.0", "4.0.4"), STOP_ALL, (_4_0_0,)),
    Edge(series("4.0"), span("4.0.0", "4.0.4"), ROLLING, (_4_0_0,), _NO_DOCUMENT),
    Edge(
        series("4.0"),
        span("4.1.0", "4.1.3"),
        ROLLING,
        (_4_1_0,),
        "the post mentions the index and no procedure; the posts on 4.1.3 and 4.1.4 use a rolling upgrade",
    ),
    Edge(series("4.1"), span("4.1.0", "4.1.3"), ROLLING, (_4_1_0,), _NO_DOCUMENT),
    Edge(span("4.0.0", "4.1.3"), span("4.1.3", "4.1.4"), MASTER_LAST, (_4_1_3,)),
    Edge(span("4.0.0", "4.1.4"), span("4.1.4", "4.1.5"), MASTER_LAST, (_4_1_4,)),
    Edge(span("4.1.1-hotfix1", "4.1.2"), span("5.0.0", "5.0.1"), MASTER_LAST, (_5_0_0,)),
    Edge(span("4.1.1-hotfix1", "4.1.2"), span("5.0.1", "5.0.7"), MASTER_LAST, (_5_0_0, _5_0_6)),
    Edge(span("4.1.1-hotfix1", "4.1.2"), span("5.0.7", "5.0.12"), MASTER_LAST, (_5_0_0, _5_0_6), _LATER_5_0),
    # 4.1.4 has fixes of 5.0.2, so an older 5.0 would be a step back.
    Edge(span("4.1.2", "4.1.5"), span("5.0.2", "5.0.12"), MASTER_LAST, (_5_0_0, _5_0_6), _FROM_4_1),
    Edge(series("5.0"), span("5.0.1", "5.0.7"), MASTER_LAST, (_5_0_6,)),
    Edge(series("5.0"), span("5.0.7", "5.0.12"), MASTER_LAST, (_5_0_6,), _LATER_5_0),
    Edge(series("5.0"), series("20.6"), STOP_ALL, (_20_6,)),
    Edge(series("5.0"), series("20.10"), STOP_ALL, (_20_6,), measured=_describe_measurement("5.0.11", "20.10.6", 6615)),
    Edge(series("5.0"), series("22.10"), STOP_ALL, measured=_describe_measurement("5.0.11", "22.10.5", 6615)),
    *_build_rolling_edges(to="21.10", starts=["20.10"], guide="22.10"),
    *_build_rolling_edges(
        to="22.10",
        starts=["20.10", "21.10", "22.6"],
        measured={"20.10": _describe_measurement("20.10.6", "22.10.5", 9571)},
    ),
    *_build_rolling_edges(
        to="23.10",
        starts=["21.10", "22.10", "23.6"],
        measured={"22.10": _describe_measurement("22.10.5", "23.10.6", 5557)},
    ),
    Edge(series("20.10"), series("23.10"), MASTER_LAST, measured=_describe_measurement("20.10.6", "23.10.6", 6480)),
    *_build_rolling_edges(
        to="24.10",
        starts=["21.10", "22.10", "23.10", "24.2", "24.6"],
        measured={
            "22.10": _describe_measurement("22.10.5", "24.10.4", 3266),
            "23.10": _describe_measurement("23.10.6", "24.10.4", 10973),
        },
    ),
    *_build_rolling_edges(to="25.0", starts=["22.10", "23.10", "24.10"]),
    *_build_rolling_edges(to="25.1", starts=["22.10", "23.10", "24.10", "25.0"]),
    *_build_rolling_edges(to="26.0", starts=["22.10", "23.10", "24.10", "25.0", "25.1"]),
    *_build_rolling_edges(
        to="26.1",
        starts=["22.10", "23.10", "24.10", "25.0", "25.1"],
        measured={
            "22.10": _describe_measurement("22.10.5", "26.1.0", 2718),
            "24.10": _describe_measurement("24.10.4", "26.1.0", 6460),
        },
    ),
    Edge(series("26.0"), series("26.1"), MASTER_LAST, inferred="the 26.1 guide lists 25.1 but not 26.0"),
    Edge(series("22.10"), series("22.10"), MASTER_LAST, (_GUIDE.format("22.10"),)),
    *(
        Edge(series(name), series(name), MASTER_LAST, inferred=_NO_PATCHES)
        for name in ("20.6", "20.10", "21.10", "23.10", "24.10", "25.0", "25.1", "26.0", "26.1")
    ),
    # Every later series, also one that is only a row of SERIES, or not even that.
    Edge(
        Span(series("26.0").first, _UNKNOWN.first),
        span("26.2.0", _ANY),
        MASTER_LAST,
        inferred="all upgrades from 21.10 on are rolling upgrades",
    ),
)

_STOP_PROJECTIONS = (
    "Projections can fault unless they are stopped for this upgrade. Playbook rolling_upgrade stops them, as the user "
    "of eventstore_admin_password, and enables them again after the last node"
)
_PROJECTION_STATE = (
    "In a projection without a handler, transformBy gets the state as an object and no longer as text, so "
    "JSON.parse of it faults. A state that is a string is served in quotes"
)
INSECURE_ENDS_USERS = (
    "From 20.6 on, eventstore_tls: insecure ends users and ACLs, so anyone who reaches a node can read and delete all "
    "data. To keep them for TCP clients without TLS, use certificates with EnableExternalTcp: true and "
    "DisableExternalTcpTls: true"
)
_REBUILD = "Each node rebuilds its index, because {}. The dry run shows the time and the space that this takes"
_CLIENTS = "measured with real clients"
BACK_UP_INDEX = "Back up the index of every node"
_INDEX_BACK = "stop the node, restore the backup of its index, or delete the index and wait until it is rebuilt"

CROSSINGS: tuple[Crossing, ...] = (
    Crossing(
        span("3.9.0", "4.0.0"),
        "measured on 3.9.4",
        note=_REBUILD.format("3.9 and 4.0 lose entries of an index of 3.8 or older"),
    ),
    Crossing(
        span("3.9.4", _ANY),
        _3_9_4,
        one_way="older versions cannot read the index of this version",
        going_back=_INDEX_BACK,
    ),
    # The upgrade itself keeps an index of 3.8 or older until it has finished.
    Crossing(span("3.9.4", _ANY), _3_9_4, before=BACK_UP_INDEX, backported=span("3.0.0", "3.9.0")),
    Crossing(
        span("4.0.0", _ANY),
        "measured on 4.0.3",
        note=_REBUILD.format("an index of 3.x would bring hard-deleted streams back"),
    ),
    Crossing(
        span("4.0.0", _ANY), "source code of 4.0.0", note="Projections that use whenAny fault: write when({$any: ...})"
    ),
    Crossing(
        span("4.0.0", _ANY),
        _4_0_0,
        one_way="versions older than 3.9.4 treat its records as a corrupt database",
        going_back="to 3.9.4 only; the vendor documents no rollback to older versions",
        by_leader=True,
    ),
    Crossing(
        span("4.1.0", _ANY),
        _4_1_0,
        before=BACK_UP_INDEX,
        one_way="older versions treat the index of this version as corrupt",
        going_back=_INDEX_BACK,
    ),
    # Each only within its own major version: 5.0.0 is older than 4.1.3 and does not have its change.
    Crossing(span("4.1.3", "5.0.0"), _4_1_3, note=_STOP_PROJECTIONS, stops_projections=True),
    Crossing(span("5.0.1", "6.0.0"), _5_0_1, note=_STOP_PROJECTIONS, stops_projections=True),
    Crossing(
        span("5.0.0", _ANY),
        _5_0_0,
        before="Install .NET Framework 4.7.1 or later",
        guide="https://dotnet.microsoft.com/download/dotnet-framework",
        windows=True,
    ),
    Crossing(
        span("5.0.0", _ANY),
        _5_0_0,
        one_way="it writes version 2 of the file indexmap, which 4.x cannot read",
        going_back="a full rebuild of the index; the notes mention a workaround without describing it",
        note="Logs become JSON; StructuredLog: false keeps the old format",
    ),
    Crossing(
        span("5.0.0", "6.0.0"),
        "measured on 5.0.11",
        note="When the leader's host loses power, writes can stop for 30 s or more, because an unresponsive leader "
        "is retried once before another one is elected",
    ),
    Crossing(
        span("5.0.0", "6.0.0"),
        _CLIENTS,
        clients=True,
        note="Update TCP clients to the library 5.0.12 or later while 5.0.11 runs, which serves old and new ones. "
        "Libraries from 4.1 on cannot connect to 3.4.0, so they cannot be updated first",
    ),
    Crossing(
        span("5.0.2", _ANY),
        _5_0_2,
        # Measured on 5.0.11: GET /elections is 404, with a user and without.
        clients=True,
        note="Without a user, HTTP answers only /gossip, /info, /ping, /stats, /stats/replication, /stats/tcp and "
        "/web; DisableFirstLevelHttpAuthorization: true keeps it open",
    ),
    Crossing(
        span("20.6.0", _ANY),
        _20_6,
        before=f"Create a certificate for every node. {INSECURE_ENDS_USERS}",
        guide="migrate.rst#upgrading-to-20-6-or-later",
        one_way="gossip, elections and replication differ, so a node of 5.x cannot join",
        going_back="undocumented; in one test each, 5.0.11 opened the data of 20.10.6 and of 22.10.5 with every event, "
        "after all nodes were stopped",
    ),
    Crossing(
        span("20.6.0", _ANY),
        _20_6,
        before="Enable the protocols that clients use, as both are off by default: EnableAtomPubOverHTTP: true for "
        "HTTP, and EnableExternalTcp: true for TCP",
        guide="migrate.rst#client-applications",
    ),
    Crossing(
        span("20.6.0", _ANY),
        _CLIENTS,
        clients=True,
        note=f"{clients.DISCOVERY} with port 1113",
    ),
    Crossing(
        span("20.6.0", _ANY),
        _CLIENTS,
        clients=True,
        note="With TLS, AtomPub clients need HTTPS. They must send their password unasked, because a 401 has no Basic "
        "challenge",
    ),
    Crossing(
        span("20.6.0", _ANY),
        _20_6,
        clients=True,
        note="There are no managers: every node is a separate service, and clients and seeds use its HTTP port",
        managers=True,
    ),
    Crossing(
        span("21.6.0", _ANY),
        "release notes",
        note="Projections run in another JavaScript engine: try yours on a clone first",
    ),
    Crossing(
        span("21.10.0", _ANY),
        "measured on 22.10.5",
        note="A node whose index still has tables of 3.8 or older rebuilds it; the dry run shows which nodes do",
    ),
    *(
        Crossing(span(clients.PROTO3, _ANY), _CLIENTS, note=limit, clients=True)
        for limit in clients.list_library_limits("5.0.11", clients.PROTO3)
    ),
    Crossing(
        span(clients.PROTO3, _ANY),
        _GUIDE.format("22.10"),
        note="A leader of 22.6 or later cannot replicate to older nodes. So a rolling upgrade is final once it has "
        "moved the leader for the last host: if that host then fails, only a restore goes back",
    ),
    Crossing(
        span("23.6.0", _ANY),
        _GUIDE.format("23.10"),
        clients=True,
        note="Over TLS, streams, /stats and /metrics need a user: anonymous access is off by default",
    ),
    Crossing(
        span("23.10.0", _ANY),
        "source code of 23.10",
        note="Nodes send telemetry to the vendor. To turn it off, add EVENTSTORE_TELEMETRY_OPTOUT: 'true' to "
        "eventstore_environment together with the new version",
    ),
    Crossing(
        TCP_LICENSED,
        _GUIDE.format("24.10"),
        clients=True,
        note="The TCP protocol for clients needs a licence and TcpPlugin: {EnableExternalTcp: true}. Without a "
        "licence, move every TCP client to gRPC before this upgrade",
    ),
    Crossing(
        span("24.2.0", _ANY),
        _GUIDE.format("24.10"),
        note="Certificates need both the serverAuth and clientAuth key usages",
    ),
    Crossing(
        span("24.10.0", _ANY),
        _GUIDE.format("24.10"),
        one_way="23.10.7 and older do not find the checkpoints that it writes for persistent subscriptions",
        going_back="to 23.10.8 or later, so upgrade to that first if you may need to roll back; on 23.10.6, a "
        "persistent subscription began at event 0 again. A host that fails in the upgrade after a node "
        "of 24.10 became leader stays stopped",
        prepared=span("23.10.8", "24.0.0"),
        by_leader=True,
    ),
    Crossing(
        span("24.10.4", _ANY),
        "measured on 23.10.8 and 24.10.14",
        note="Projections skip events whose JSON has unquoted keys, without a fault, so their results can change",
    ),
    Crossing(
        span("25.0.0", _ANY),
        _GUIDE.format("25.0"),
        note="Metrics are called kurrentdb_ and no longer eventstore_: change dashboards and alerts. In "
        "logconfig.json, write Critical and Trace for Fatal and Verbose. OAuth needs the redirect to /signin-oidc",
    ),
    Crossing(
        span("25.1.0", _ANY),
        _GUIDE.format("25.1"),
        one_way="one append to several streams at once shuts down every running node of an older version, and older "
        "versions serve record properties as protobuf in place of JSON metadata (measured on 24.10.14)",
        going_back="safe while an old node remains and nobody has used these features or user-defined indexes, which "
        "upgrade_abandon checks in the log; after the last node, only by a restore",
        in_log=True,
        by_leader=True,
        note="Secondary indexes are on by default. Nodes build them at their first start, which causes heavy "
        "I/O. Copying a running node's files is then no longer a safe backup; the backup playbook is safe "
        "because it excludes them",
    ),
    Crossing(
        span("25.1.0", _ANY),
        "release notes",
        note="A projection faults if its state and result exceed 16 MiB",
    ),
    Crossing(span("26.0.3", "26.1.0"), "measured on 24.10.14 and 26.0.3", note=_PROJECTION_STATE),
    Crossing(span("26.1.1", _ANY), "pull request 5610", note=_PROJECTION_STATE, backported=span("26.0.3", "26.1.0")),
    Crossing(span("26.0.0", _ANY), _GUIDE.format("26.0"), note="YAML files now override JSON files"),
    Crossing(
        span("26.2.0", _ANY),
        "source code of 26.2",
        before=f"Get a licence that includes MULTI_NODE_CLUSTER: without it, each node shuts down. {SET_KEY}",
        guide="licence.rst#setting-the-key",
        clusters=True,
    ),
    Crossing(
        _UNKNOWN,
        "none known",
        before="Read the vendor's upgrade guide: this collection does not know this version and configures it like "
        f"{_NEWEST}",
        guide="https://docs.kurrent.io",
    ),
)

# Where a way of several steps may stop: the newest release of each series, and the one release of 4.1 that the vendor
# names to start from. From 20.x on long-term series only.
_STATIONS = ("4.1.1-hotfix1", *(row.newest for row in SERIES if row.is_station))
WAYPOINTS: tuple[Version, ...] = tuple(sorted(map(Version.parse, _STATIONS)))


def find_edge(start: Version, end: Version) -> Edge | None:
    """Return the edge that allows this step; a documented one wins over an inferred one."""
    if start in _UNKNOWN and start.series == end.series and start < end:
        return Edge(series(start.series), series(start.series), MASTER_LAST, inferred=_NO_PATCHES)
    found = [known for known in EDGES if start in known.starts and end in known.ends and start < end]
    return min(found, key=lambda known: bool(known.inferred), default=None)


def find_crossings(start: Version, end: Version) -> t.Iterator[Crossing]:
    """Yield the crossings that a step between the two versions passes."""
    for crossing in CROSSINGS:
        if crossing.backported is not None and start in crossing.backported:
            continue
        if start < crossing.reached.first and end in crossing.reached:
            is_open = crossing.prepared is not None and start in crossing.prepared
            yield replace(crossing, one_way="", going_back="") if is_open else crossing


def stops_projections(start: str, end: str) -> bool:
    """Tell whether the projections must be stopped for this hop."""
    return any(crossing.stops_projections for crossing in find_crossings(Version.parse(start), Version.parse(end)))


def is_known(version: Version) -> bool:
    """Tell whether any document leads to this version."""
    return any(version in known.ends for known in EDGES)
