# SPDX-License-Identifier: GPL-3.0-or-later
"""The route to a version, as lines and as data, from the facts ``es_gossip`` and the plan of the cluster."""

from __future__ import annotations

import re
import textwrap
import typing as t
from datetime import datetime, timezone

from ...cluster.gossip.advice_generated import ADVICE
from ...cluster.gossip.members import MASTERS
from ...cluster.gossip.types import ClusterFacts, MemberFacts
from ...common import server_traits
from ...common.errors import SEE_STATUS, Playbook, Problem, ProblemFacts, UpgradeError, format_problem_lines
from ...common.paths import join
from ...common.sentences import group_by_statement
from ...common.versions import Version
from ...config.plan_types import Plan
from ..plan import licence, waits
from ..plan.lost import list_lost
from ..plan.requested_version import read
from ..plan.server import list_planned_servers
from . import configuration, matrix, routes, support
from .obstacles.assessment import is_checked


class OneWay(t.TypedDict):
    """A change that cannot be undone."""

    since: str
    text: str
    going_back: str


HopFacts = t.TypedDict(
    "HopFacts",
    {
        "from": str,
        "to": str,
        "tls": str,  # if the hop changes only eventstore_tls, its value until now; else empty
        "mode": str,  # a key of MODES
        "nodes": list[str],  # those that do not run the new version yet
        "before": list[str],  # the prerequisites
        "how": dict[str, str],  # to meet each of them
        "clients": list[str],  # the notes that concern applications
        "one_way": list[OneWay],
        "notes": list[str],
        "inferred": str,  # empty if a document contains the hop
        "measured": str,  # what was seen of it on real servers
        "sources": list[str],
    },
)

# The last line of a plan, which an upgrade leaves out.
ONLY_PLANNED = "Nothing was changed. Plan again after each upgrade."
MODES = {
    matrix.ROLLING: "rolling",
    matrix.MASTER_LAST: "rolling, followers first, leader last",
    matrix.STOP_ALL: "STOP ALL nodes, upgrade, start all",
}


class Overview(t.TypedDict):
    """The sentences about a whole route. ``choices``: other ways to its target."""

    title: str
    state: list[str]
    choices: list[str]
    configuration: list[str]
    is_ready: bool


class Way(t.NamedTuple):
    """The route to a version as ``hops``, and as ``lines`` to read. If it is refused, it has only ``problems``."""

    hops: t.Sequence[HopFacts] = ()
    lines: t.Sequence[str] = ()
    problems: t.Sequence[ProblemFacts] = ()
    overview: Overview | None = None  # of a route with hops


def plan_upgrade_route(
    gossip: ClusterFacts,
    plan: Plan,
    target: str,
    *,
    stopped: t.Mapping[str, t.Mapping[str, str]] | None = None,
    start: str = "",
    shortest: bool = False,
    brief: bool = False,
    abandon: str = "",
) -> Way:
    """Find the hops that the vendor's documents allow, preferably those that keep the cluster running.

    If the nodes run two versions that allow a rolling upgrade, the first hop finishes it. Downgrades are refused, and
    so are nodes that do not report their version.

    ``stopped``: machines whose nodes need not answer -> service -> the version that it ran last. Where that is not
    known, it is ``start``; without it, the oldest one of all. ``shortest``: fewer hops, though more of them stop all
    nodes. ``brief``: for an upgrade that begins, without the sources and what the operator has accepted.
    ``abandon``: the version of a half-done upgrade, whose nodes are to return to ``target``.
    """
    stopped, target = stopped or {}, read(target)
    planned = {endpoint["name"] for endpoint in plan["endpoints"]}
    members = [member for member in gossip["members"] if member["name"] in planned or member["is_alive"]]
    members = [member for member in members if member["host"] not in list_lost(plan)]
    silent = [member for member in members if not member["es_version"]]
    missing = [member for member in silent if member["host"] not in stopped]
    if missing or not members:
        return _refuse(_report_unknown_version(missing).facts(), *gossip["problems"])
    try:
        running = _find_versions(plan, members, stopped, start, target)
        if isinstance(running, Problem):
            return _refuse(running.facts())
        if abandon:
            leader = gossip["master"]["name"] if gossip["master"] else ""
            route = routes.plan_way_back(running, target, abandon, leader, plan)
        else:
            down = [member["name"] for member in silent]
            route = routes.plan_route(running, target, down=down, shortest=shortest, plan=plan)
    except UpgradeError as error:
        return _refuse(error.as_problem("no-upgrade").facts())
    return _describe_route(route, members, gossip, plan, brief=brief)


def plan_with_support(gossip: ClusterFacts, plan: Plan, target: str) -> Way:
    """Do as ``plan_upgrade_route``, and add what the vendor's support says of the versions on the way."""
    way = plan_upgrade_route(gossip, plan, target)
    if way.problems:
        return way
    versions = [*(member["es_version"] for member in gossip["members"]), *(hop["to"] for hop in way.hops)]
    told = " ".join(note for hop in way.hops for note in hop["notes"])  # among them the defects of what is to come
    today = datetime.now(timezone.utc).date()
    advice = support.check_vendor_support(versions, today, hint=support.name_supported_releases(today))
    new = [problem for problem in advice if problem.text not in told]
    if way.overview:  # for the HTML report
        way.overview["state"] += [problem.text for problem in new]
    lines = format_problem_lines([problem.facts() for problem in new])
    wrapped = [part for line in lines for part in textwrap.wrap(line, 72, subsequent_indent="  ")]
    return way._replace(lines=[*way.lines, *wrapped])


def _refuse(*problems: ProblemFacts) -> Way:
    return Way(problems=problems)


def _find_versions(
    plan: Plan, members: t.Sequence[MemberFacts], stopped: t.Mapping[str, t.Mapping[str, str]], start: str, target: str
) -> dict[str, str] | Problem:
    """Return node -> the version that it runs or ran last, or the problem that some of them are not known."""
    versions = {member["name"]: member["es_version"] for member in members if member["es_version"]}
    silent = [member for member in members if not member["es_version"]]
    for member in silent:
        versions[member["name"]] = _find_last_version(plan, member["name"], stopped[member["host"]])
    unknown = [member for member in silent if not versions[member["name"]]]
    assumed = start or routes.find_oldest_version(filter(None, versions.values()))
    if unknown and not start and assumed in ("", str(Version.parse(target, where="upgrade_to"))):
        return _report_unknown_version(unknown)
    return versions | {member["name"]: assumed for member in unknown}


def _describe_route(
    route: routes.Route, members: t.Sequence[MemberFacts], gossip: ClusterFacts, plan: Plan, *, brief: bool
) -> Way:
    hops = [_describe_hop(hop, plan) for hop in route.hops]
    if not hops:
        done = f"{plan['cluster_name']} runs {route.target} on every node; there is nothing to do"
        return Way(lines=[done])
    versions = [hop.end for hop in route.hops]
    count = _format_count(route, route.hops)
    overview = Overview(
        title=f"{plan['cluster_name']} from {route.hops[0].start} to {route.target} {count}",
        state=list(filter(None, _describe_state(route, members, gossip, plan))),
        choices=[*_recommend_migration(route), *_describe_alternative(route)],
        configuration=configuration.check_upgrade_configuration(plan["hosts"], route.hops[0].start, versions),
        is_ready=route.interrupted or waits.is_ready(gossip, plan),
    )
    lines = _wrap(overview["title"])
    for sentence in overview["state"]:
        lines += _wrap(sentence)
    lines += _format_brief_body(hops, overview) if brief else _format_body(route, hops, overview, plan)
    return Way(hops, lines, overview=overview)


def _find_last_version(plan: Plan, name: str, versions: t.Mapping[str, str]) -> str:
    """Return the version that a node last ran: that of its own service, or of its machine's manager."""
    host, _slash, node = name.partition("/")
    machine = plan["hosts"][host]
    own = (planned for planned in machine["nodes"] if planned["name"] == node)
    service = machine["manager"] or next(own, {"service": ""})
    return versions.get(service["service"], "")


def _report_unknown_version(silent: t.Sequence[MemberFacts]) -> Problem:
    who = ", ".join(f"{member['name']} ({member['address']})" for member in silent) or "no database node"
    text = f"no upgrade path was planned because these nodes do not report their version: {who}"
    hint = (
        "Start these nodes, then try again. If their services already run, wait, because they are probably still "
        "starting. If none of their services runs, set the version that they last ran in "
        "the extra variable upgrade_from. It is the last part of the directory of their program. If an upgrade was "
        "interrupted, and a node's log shows that it rejects an option of the new version, copy its previous "
        "configuration back, such as database.yaml.4.0.3 to database.yaml"
    )
    return Problem("unknown-version", text, hint, remedies=[SEE_STATUS])


def _is_relevant(crossing: matrix.Crossing, plan: Plan) -> bool:
    """Tell whether a crossing concerns the planned cluster."""
    if crossing.windows and not any(machine["platform"] == "windows" for machine in plan["hosts"].values()):
        return False
    # A plan without managers may be of a version that has none; the version that runs before it may have some.
    if crossing.managers and plan["mode"] != "managers" and server_traits.traits(plan["version"]).managers:
        return False
    return plan["cluster_size"] > 1 or not crossing.clusters


def _describe_hop(hop: routes.Hop, plan: Plan) -> HopFacts:
    passed = [crossing for crossing in hop.crossings if _is_relevant(crossing, plan)]
    return {
        "from": str(hop.start),
        "to": str(hop.end),
        "tls": "",
        "mode": hop.edge.mode,
        "nodes": list(hop.nodes),
        "before": list(dict.fromkeys(crossing.before for crossing in passed if crossing.before)),
        "how": {crossing.before: _explain_how(crossing, hop) for crossing in passed if crossing.before},
        "clients": [crossing.note for crossing in passed if crossing.clients],
        "one_way": [
            {"since": str(crossing.reached.first), "text": crossing.one_way, "going_back": crossing.going_back}
            for crossing in passed
            if crossing.one_way
        ],
        "notes": [
            *support.describe_known_defects(hop.end, support.get_today()),
            *support.describe_remaining_work(hop.start, hop.end),
            *(crossing.note for crossing in passed if crossing.note),
            *(["No guide covers this upgrade; it is based on tests only"] * hop.edge.is_only_measured),
        ],
        "inferred": hop.edge.inferred,
        "measured": hop.edge.measured,
        "sources": list(dict.fromkeys([*hop.edge.sources, *(crossing.source for crossing in passed)])),
    }


def advise_backup(version: str) -> Playbook:
    """Return the command for a backup. It names the running version, as eventstore_version may be the next."""
    return Playbook("backup", {"eventstore_version": version})


def _explain_how(crossing: matrix.Crossing, hop: routes.Hop) -> str:
    if crossing.before == matrix.BACK_UP_INDEX:
        return f"One backup includes an index, and can restore every node: {advise_backup(str(hop.start))}"
    return f"See {crossing.guide}"


def _describe_state(
    route: routes.Route, members: t.Sequence[MemberFacts], gossip: ClusterFacts, plan: Plan
) -> t.Iterator[str]:
    """Yield what runs, what to know of the target, and the reasons not to begin now."""
    states = {member["name"]: member["state"] if member["es_version"] else "down" for member in members}
    running = ((route.running[name], f"{name} ({state})") for name, state in states.items())
    for version, names in group_by_statement(running).items():
        yield f"{version} runs on {', '.join(names)}"
    yield support.describe_term(route.target, support.get_today())
    if plan["cluster_size"] > 1 and server_traits.has(str(route.target), "26.0.0"):
        yield licence.LAST_WITHOUT
        if licence.lacks_key(plan, str(route.target)):
            yield str(licence.SCALE_DOWN)
    if route.interrupted:
        yield "An upgrade was interrupted; the first one below finishes it"
    if gossip.get("is_stalled") and _is_leader_too_new(members):
        yield "No write is acknowledged, because the old nodes cannot follow the new leader"
        yield "Finishing the upgrade cures this"
    elif not waits.is_ready(gossip, plan):
        yield "NOT NOW: the cluster is not healthy. Fix this before the first upgrade:"
        yield from format_problem_lines(problem for problem in gossip["problems"] if problem["code"] not in ADVICE)
    if gossip["quorum_size"] == gossip["cluster_size"] and not all(hop.stops_all for hop in route.hops):
        size = gossip["cluster_size"]
        yield f"NO NODE TO SPARE: quorum needs all {size}, so a rolling upgrade stops writes for each node"


def _is_leader_too_new(members: t.Sequence[MemberFacts]) -> bool:
    leader = next((member["es_version"] for member in members if member["state"] in MASTERS), "")
    return any(not server_traits.can_replicate(leader, member["es_version"]) for member in members)


def _format_count(route: routes.Route, hops: t.Sequence[routes.Hop]) -> str:
    stops = sum(hop.stops_all for hop in hops)
    count = "in 1 upgrade" if len(hops) == 1 else f"in {len(hops)} upgrades"
    if len(route.running) == 1:  # every hop stops it
        return count
    return f"{count}, {stops} of them with all nodes down" if stops else f"{count}, never all nodes down"


def _recommend_migration(route: routes.Route) -> t.Iterator[str]:
    """Recommend playbook migrate, if it spares this cluster a full stop or several hops."""
    if is_checked(str(route.hops[0].start)) and (len(route.hops) > 1 or route.hops[0].stops_all):
        yield (
            f"RECOMMENDED: playbook migrate moves this cluster to {route.target} on new Linux hosts in one step, with "
            "a short outage and a way back. See migrate.rst. This plan upgrades the present hosts"
        )


def _describe_alternative(route: routes.Route) -> t.Iterator[str]:
    if route.alternative:
        steps = [str(route.alternative[0].start), *(f"{hop.end}{_format_remark(hop)}" for hop in route.alternative)]
        yield f"Or {_format_count(route, route.alternative)}: {' -> '.join(steps)}"


def _format_body(route: routes.Route, hops: t.Sequence[HopFacts], overview: Overview, plan: Plan) -> t.Iterator[str]:
    for sentence in _recommend_migration(route):
        yield from ("", *_wrap(sentence))
    for number, hop in enumerate(hops, start=1):
        yield from ("", *_wrap(f"Upgrade {number} of {len(hops)}: {hop['from']} -> {hop['to']}, {MODES[hop['mode']]}"))
        if len(hop["nodes"]) < len(route.running):
            yield from _wrap(f"  nodes     {', '.join(hop['nodes'])}; the others already run {hop['to']}", 12)
        yield from format_hop_lines(hop, plan)
    for sentence in _describe_alternative(route):
        yield from ("", *_wrap(sentence))
    yield from ("", "Configuration:")
    for finding in overview["configuration"] or ["all options in the inventory are valid in each of these versions"]:
        yield from _wrap(f"  {finding}", 4)
    yield from ("", ONLY_PLANNED)


def _format_brief_body(hops: t.Sequence[HopFacts], overview: Overview) -> t.Iterator[str]:
    hop = hops[0]
    yield f"Upgrade 1 of {len(hops)}: {hop['from']} -> {hop['to']}, {MODES[hop['mode']]}"
    for note in [*hop["notes"], *overview["configuration"]]:
        yield f"- {note}"


def _format_remark(hop: routes.Hop) -> str:
    remarks = ["stop all"] * hop.stops_all + ["in no guide"] * hop.edge.is_only_measured
    return f" ({', '.join(remarks)})" if remarks else ""


def format_hop_lines(hop: HopFacts, plan: Plan) -> t.Iterator[str]:
    """Yield the lines that an operator has to read before a hop."""
    told = []
    for step in hop["before"]:
        told.append(("before", step))
        if step == matrix.BACK_UP_INDEX:
            told += [("", place) for place in _locate_indexes(hop, plan)]
        told.append(("how", hop["how"].get(step, "")))
    for change in hop["one_way"]:
        told.append(("ONE WAY", f"from {change['since']} on: {change['text']}"))
        told.append(("rollback", change["going_back"]))
    told += [("note", note) for note in hop["notes"]]
    for label, text in told:
        if text:
            yield from _wrap(f"  {label:9} {text}", 12)


def _locate_indexes(hop: HopFacts, plan: Plan) -> t.Iterator[str]:
    for server, node in list_planned_servers(plan["hosts"]):
        if server.label in hop["nodes"]:
            yield f"{server.host}: {node['options'].get('Index') or join(node['options']['Db'], 'index')}"


def _wrap(text: str, indent: int = 2) -> list[str]:
    """Wrap a line so that it fits next to Ansible's prefix; paths and commands stay whole."""
    glued = re.sub("`[^`]*`", lambda command: command[0].replace(" ", "\0"), text)
    lines = textwrap.wrap(glued, 72, subsequent_indent=" " * indent, break_long_words=False, break_on_hyphens=False)
    return [line.replace("\0", " ") for line in lines]
