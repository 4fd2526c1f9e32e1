# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether this collection can take over the nodes that other services run, and in which order of machines.

Everything that would change is named before anything does: a plan that differs in a directory or an address would make
other nodes of them.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ...cluster.gossip.rules_quorum import QUORUM_UNKNOWN
from ...common import server_traits, versions
from ...common.errors import SEE_STATUS, Again, Playbook, Problem, ProblemFacts, Remedy, Shell
from ...common.secret import is_secret_variable, split_secrets
from ...common.sentences import ADOPT, OWN_SERVICE, group_by_statement
from ...config import addresses, stream_filter
from ...config.options import option_set
from ...config.plan_types import MachinePlan, NodePlan, Plan
from ...config.values import plain
from ...service.starting import kontrol_plane
from . import on_windows, packaged, starts
from .server import map_options_to_variables

Facts = t.Mapping[str, t.Any]

# Problems of preflight that are expected on a machine whose nodes are about to be taken over.
SECOND = "second-service"
EXPECTED = ("port-taken", "no-software", "packaged-data", SECOND)
# Variables that can differ, if the operator accepts it.
OPTIONS, ENVIRONMENT = "eventstore_database_options", "eventstore_environment"
DONE, RUNS, INTERRUPTED, ABSENT = "done", "runs", "interrupted", "absent"


@dataclass(frozen=True)
class NodeMatch:
    """A planned node, the server that runs it now, and the ``state`` of its take-over.

    ``name``: the node's name in gossip. ``other_service``: the service that runs or ran it before the take-over.
    """

    name: str
    node: NodePlan
    server: Facts | None
    state: str
    other_service: str


class Difference(t.NamedTuple):
    """An option or an environment variable that would change, and the inventory ``variable`` that sets it."""

    name: str
    running: t.Any
    planned: t.Any
    variable: str


class MachineChange(t.TypedDict):
    """The work on one machine: which service ``replaces`` which, and the folder of the software to copy."""

    replaces: dict[str, str]
    copy_of: str


class Decision(t.TypedDict):
    """The work on each host, their ``order``, and ``lines`` to show. With ``problems``, no host may begin."""

    problems: list[ProblemFacts]
    order: list[str]
    turns: dict[str, MachineChange]
    lines: list[str]


def take_over(
    plan: Plan, machines: t.Mapping[str, Facts], gossip: Facts, *, changes: str = "", stop: str = "", back: str = ""
) -> Decision:
    """Plan a take-over. ``machines``: host -> its ``HostServers``, with the ``look`` of preflight.

    ``changes``, ``stop``, ``back``: the cluster's name, typed to accept other options, to stop the only node, and to
    roll back.
    """
    leader = gossip["master"] or {}
    problems = list(_check_typed_names(plan["cluster_name"], changes=changes, back=back))
    matches: dict[str, list[NodeMatch]] = {}
    for host, facts in machines.items():
        planned = plan["hosts"][host]
        if planned["manager"] or not planned["nodes"]:
            text = "only nodes that are services can be taken over, but the plan gives this host a manager, or no node"
            problems.append(Problem("has-manager", text, "Set eventstore_cluster_mode: nodes", host))
            continue
        matches[host] = _match_nodes(host, planned, facts, leader.get("name"))
        for match in matches[host]:
            if match.state == ABSENT and facts.get("without_systemd"):
                problems.append(Problem("not-running", facts["without_systemd"], "", match.name))
                continue
            if match.state == ABSENT and facts.get("containers"):
                problems.append(
                    Problem("not-running", ". ".join(facts["containers"]), OWN_SERVICE, match.name, [ADOPT])
                )
                continue
            if back:
                problems += _check_returnable(planned, match)
            else:
                problems += _check_takeable(plan, planned, match, accepted=bool(changes))
    work = {host: _plan_change(matches[host], back=bool(back)) for host in matches}
    stopped = {host: _list_interrupted(matches[host]) for host in work if work[host]["replaces"]}
    if stopped:  # it has a key for each machine with work left
        problems += _check_cluster(plan, gossip, set().union(*stopped.values()), stop)
    problems = _put_mixed_versions_first(machines, problems)
    for host, facts in machines.items():
        problems += _check_shared_databases(host, facts, work.get(host))
    return {
        "problems": [*(problem.facts() for problem in problems), *_select_preflight_problems(machines, matches)],
        "order": sorted(stopped, key=lambda host: (not stopped[host], host == leader.get("host"))),
        "turns": work,
        "lines": list(_describe_changes(plan, matches)),
    }


def _check_typed_names(cluster_name: str, *, changes: str, back: str) -> t.Iterator[Problem]:
    for option, typed in (("take_over_changes", changes), ("take_over_back", back)):
        if typed not in ("", cluster_name):
            text = f"{option} is {typed!r}, and the cluster is {cluster_name!r}"
            yield Problem("wrong-name", text, "Confirm with the cluster's name")


def _match_nodes(host: str, planned: MachinePlan, facts: Facts, leader_name: str | None) -> list[NodeMatch]:
    """Match the planned nodes of a machine with its servers. Stopped nodes come first, and the leader last."""
    matches = []
    for node in planned["nodes"]:
        server, state = _find_server(node, planned, facts)
        other = str(server["unit"]).removesuffix(".service") if server and packaged.is_others(server) else ""
        other = other or str(facts["look"].get("others", {}).get(node["name"], ""))
        matches.append(NodeMatch(f"{host}/{node['name']}", node, server, state, other))
    return sorted(matches, key=lambda match: (match.state != INTERRUPTED, match.name == leader_name))


def _list_interrupted(matches: t.Iterable[NodeMatch]) -> list[str]:
    """Return the names of the nodes that an interrupted run has left stopped."""
    return [match.name for match in matches if match.state == INTERRUPTED]


def _plan_change(matches: t.Iterable[NodeMatch], *, back: bool) -> MachineChange:
    """Return the work that is left on a machine; ``replaces`` is empty if there is none."""
    change: MachineChange = {"replaces": {}, "copy_of": ""}
    finished = RUNS if back else DONE
    for match in matches:
        if match.state != finished:
            change["replaces"][match.node["service"]] = match.other_service
            if match.server and not change["copy_of"]:
                change["copy_of"] = str(match.server.get("folder", ""))
    return change


def _check_takeable(plan: Plan, planned: MachinePlan, match: NodeMatch, *, accepted: bool) -> t.Iterator[Problem]:
    """Yield the reasons why a node cannot be taken over.

    For example, a node that the package runs must have the planned options. One that an interrupted run has left
    stopped only needs a service to return to.
    """
    if match.server and match.state == RUNS:
        yield from _check_running_node(plan, match.name, planned, match.node, match.server, accepted=accepted)
    elif planned["platform"] == "windows":  # there only a turn that has begun records the other service
        if match.state != DONE and not match.other_service:
            yield on_windows.report_missing_service(match.name, back=False)
    elif match.state == ABSENT:
        yield _report_missing_service(match.name, match.other_service, back=False)


def _check_returnable(planned: MachinePlan, match: NodeMatch) -> t.Iterator[Problem]:
    """Yield the reason why a node cannot return to its former service, for example because the package is gone."""
    if match.server and match.state == RUNS:  # that service runs it already
        return
    if planned["platform"] == "windows":
        if not match.other_service:
            yield on_windows.report_missing_service(match.name, back=True)
    elif match.state == ABSENT or not match.other_service:
        yield _report_missing_service(match.name, match.other_service, back=True)


def _select_preflight_problems(
    machines: t.Mapping[str, Facts], matches: t.Mapping[str, t.Sequence[NodeMatch]]
) -> t.Iterator[ProblemFacts]:
    """Yield the problems of preflight that also forbid a take-over."""
    for host, facts in machines.items():
        ignored = set(EXPECTED)
        if host in matches and all(match.state == RUNS for match in matches[host]):
            # The nodes report their version; the units of an earlier take-over report an outdated one.
            ignored.add(versions.OTHER_VERSION)
        yield from (problem for problem in facts["look"].get("problems", []) if problem["code"] not in ignored)


def _find_server(node: NodePlan, planned: MachinePlan, facts: Facts) -> tuple[Facts | None, str]:
    """Return the running server that is the planned node, and the state of its take-over."""
    servers = facts["servers"]
    for server in servers:
        if server["config"] == node["config"]:
            return server, DONE
    others = [server for server in servers if packaged.is_others(server)]
    same = [server for server in others if _has_data_of(node, server)]
    if len(planned["nodes"]) == 1 and len(others) == 1:
        same = others
    if same:
        return same[0], RUNS
    is_written = any(seen["name"] == node["name"] and seen["cluster_size"] for seen in facts["look"].get("nodes", []))
    return None, INTERRUPTED if is_written else ABSENT


def _has_data_of(node: NodePlan, server: Facts) -> bool:
    """Tell whether the server has the database of the planned node open."""
    is_as_configured = server.get("real", {}).get("Db") == server["data"]
    return server["data"] in node["data"] or (
        is_as_configured and packaged.is_same_place("Db", node["data"][0], server)
    )


def _check_running_node(
    plan: Plan, where: str, planned: MachinePlan, node: NodePlan, server: Facts, *, accepted: bool
) -> t.Iterator[Problem]:
    """Yield what the take-over would change in a running node. ``accepted``: options and environment may change."""
    if server.get("shared"):
        yield Problem("shared-service", server["shared"], OWN_SERVICE, where, [ADOPT])
        return
    for switch in filter(server["options"].get, kontrol_plane.SWITCHES):
        yield kontrol_plane.report(f"it runs with {switch}, and so with", where)
        return
    version = packaged.get_server_version(server)
    if version != plan["version"]:
        text = f"it runs {version}, and eventstore_version is {plan['version']}"
        hint = f"Set eventstore_version: {version}. Upgrade after take_over has finished"
        yield Problem(versions.OTHER_VERSION, text, hint, where)
        return
    yield from _check_service(where, planned, node, server)
    accept = Remedy("Or accept all such changes", Again({"take_over_changes": plan["cluster_name"]}))
    options, planned_secrets = split_secrets(_compute_planned_options(node, version), None)
    for difference in _find_differences(node, options, server, version):
        if _only_locates_node(plan, difference, node):
            continue
        if not accepted or difference.variable not in (OPTIONS, ENVIRONMENT):
            yield _report_difference(where, difference, accept, is_advertised=_is_advertised(difference, planned, node))
    if not accepted:
        yield from _check_secrets(where, server, planned_secrets, accept)
        yield from _check_variables(where, node, server, accept)
        yield from on_windows.check_unaccepted(where, server, accept)


def _check_service(where: str, planned: MachinePlan, node: NodePlan, server: Facts) -> t.Iterator[Problem]:
    """Refuse another account, another data directory, and units that systemd would stop with the old service."""
    if on_windows.is_windows(server):
        yield from on_windows.check_service(where, planned, node, server)
    elif server["user"] != planned["user"]:
        text = f"it runs as {server['user']}, and eventstore_user is {planned['user']}"
        yield Problem("other-account", text, f"Set eventstore_user: {server['user']}", where)
    if server["data"] and not _has_data_of(node, server):
        text = f"its data is in {server['data']}, but the inventory has {node['data'][0]}"
        yield Problem("other-data", text, f"Set eventstore_data_dir: {server['data']}", where)
    if server.get("dependants"):
        text = f"systemd would stop {', '.join(server['dependants'])} together with {server['unit']}, permanently"
        hint = f"In these units, replace Requires=, BindsTo= or PartOf= by After={node['service']}.service"
        reload = Shell(where.partition("/")[0], "systemctl daemon-reload")
        yield Problem("has-dependants", text, hint, where, [Remedy("Then", reload, Again())])


def _only_locates_node(plan: Plan, difference: Difference, node: NodePlan) -> bool:
    """Tell whether this is the address that a single node on 0.0.0.0 needs in a plan, and that no client can miss.

    Up to 5.x it would change the links in HTTP answers. With TLS, the node's certificate may lack it.
    """
    options = node["options"]
    if plan["cluster_size"] != 1 or difference.running or not options.get("Insecure"):
        return False
    ports = addresses.find_port_options(options).values()
    return any(port.host_as == difference.name and options[port.ip] == addresses.ANY_IP for port in ports)


def _is_advertised(difference: Difference, planned: MachinePlan, node: NodePlan) -> bool:
    """Tell whether the planned value of an option comes from eventstore_advertise_host."""
    derived = {port.host_as for port in addresses.find_port_options(node["options"]).values()}
    return difference.name in derived and difference.planned == planned.get("advertise_host", "")


def _report_difference(where: str, difference: Difference, accept: Remedy, *, is_advertised: bool) -> Problem:
    name, running, planned, variable = difference
    remedies = []
    if name == "ClusterSize":
        hint = "List exactly the hosts of this cluster in the inventory"
    elif name == "Insecure":
        hint = f"Set eventstore_tls: {'insecure' if running else 'certificates'}"
    elif is_advertised:
        advice = f"Set it to {running}" if running else "Remove it, unless the node listens on 0.0.0.0 and so needs it"
        hint, remedies = f"This value comes from eventstore_advertise_host. {advice}", [accept]
    elif variable not in (OPTIONS, ENVIRONMENT):
        hint = f"Set {variable}: {running}"
    else:
        hint = f"Remove {name} from {variable}" if running is None else f"Set {variable}: {{{name}: {running}}}"
        remedies = [accept]
    text = f"it runs with {name} {_format_value(running)}, but the inventory has {_format_value(planned)}"
    return Problem("other-option", text, hint, where, remedies)


def _check_secrets(
    where: str, server: Facts, planned_secrets: t.Collection[str], accept: Remedy
) -> t.Iterator[Problem]:
    """Refuse secret options that only the running node has, or only the plan."""
    version = packaged.get_server_version(server)
    running_secrets = set(packaged.list_secret_names(server, version))
    for name in sorted(running_secrets.symmetric_difference(planned_secrets)):
        # Secrets that can only be environment variables are the first passwords of a new database.
        if not name.startswith(server_traits.traits(version).prefixes):
            text = f"{name} is a secret that only {'the plan' if name in planned_secrets else 'the running node'} has"
            hint = f"Set the node's secrets in {OPTIONS}, encrypted by ansible-vault encrypt_string"
            yield Problem("secret-missing", text, hint, where, [accept])


def _check_variables(where: str, node: NodePlan, server: Facts, accept: Remedy) -> t.Iterator[Problem]:
    """Refuse a plan that lacks environment variables of the running node."""
    missing = [name for name in server.get("variables", []) if name not in node["environment"]]
    if missing:
        text = f"it runs with {', '.join(missing)} in its environment, which the inventory does not set"
        hint = f"Set these variables in {ENVIRONMENT}, secrets encrypted by ansible-vault encrypt_string"
        yield Problem("variable-missing", text, hint, where, [accept])


def _compute_planned_options(node: NodePlan, version: str) -> dict[str, t.Any]:
    """Return the plugin sections, and all options that a file can hold, with which the planned node would run."""
    options: dict[str, t.Any] = {name: value for name, value in node["options"].items() if isinstance(value, dict)}
    for name, setting in starts.compute_effective_options(version, node).items():
        if name != "Config" and not setting.option.environment_only:
            options[name] = plain(setting.value)
    return options


def _find_differences(
    node: NodePlan, wanted: t.Mapping[str, t.Any], server: Facts, version: str
) -> t.Iterator[Difference]:
    """Yield the options and environment variables that differ between the running node and the plan."""
    known = option_set("database", version)
    # If one of these differs, it would be another node.
    variables = {name: f"eventstore_{variable}" for name, variable in map_options_to_variables(node["options"]).items()}
    variables |= {"Insecure": "eventstore_tls", "ClusterSize": ""}
    for name in {**wanted, **server["options"]}:
        option = known.find(name)
        if option and known.find(option.renamed):  # the new name has the same value
            continue
        default = plain(t.cast("t.Any", option.default)) if option else None
        running, planned = server["options"].get(name, default), wanted.get(name)
        if name in server["secrets"] or str(running) == str(planned):
            continue
        if stream_filter.is_turned_off_by_default(name, server["options"].get(name), planned):
            continue
        if packaged.differ(name, running, planned, server):
            yield Difference(name, running, planned, variables.get(name, OPTIONS))
    now = packaged.split_environment(server["environment"], version)[0]
    then = packaged.split_environment(node["environment"], version)[0]
    # A variable of the runtime that only the plan has is none of the node's options: the operator has added it.
    for name in sorted({*now, *(name for name in then if name.startswith(known.traits.prefixes))}):
        if now.get(name) != then.get(name) and not is_secret_variable(name):
            yield Difference(name, now.get(name), then.get(name), ENVIRONMENT)


def _format_value(value: t.Any) -> str:
    return "none" if value in (None, "", ()) else str(value)


def _report_missing_service(where: str, other: str, *, back: bool) -> Problem:
    start = Shell(where.partition("/")[0], f"systemctl start {other}")
    if back and other:
        text = f"the collection has no service for this node, and {other} does not run it"
        remedies = [
            Remedy("If that service was removed", Playbook("site"), Again()),
            Remedy("If the node was never taken over", start),
        ]
        return Problem("no-way-back", text, "", where, remedies)
    if back:
        text = "no other service has run this node, or its package was removed"
        return Problem("no-way-back", text, "Install the package of the running version, and run it again", where)
    hint, remedy = ("", Remedy("To start it", start)) if other else (OWN_SERVICE, ADOPT)
    return Problem("not-running", "no systemd service runs this node", hint, where, [remedy])


def _check_cluster(plan: Plan, gossip: Facts, stopped: t.Container[str], stop: str) -> t.Iterator[Problem]:
    """Refuse a cluster that cannot spare a node. ``stopped``: the nodes that an interrupted run has left stopped."""
    if plan["cluster_size"] == 1:
        if stop != plan["cluster_name"]:
            typed = Remedy("To accept that, type the cluster's name", Again({"stop_cluster": plan["cluster_name"]}))
            yield Problem(
                "would-stop",
                "the cluster has one node, so its restart is an outage of a few seconds",
                "",
                remedies=[typed],
            )
        return
    away = [member["name"] for member in gossip["members"] if not member["in_sync"] and member["name"] not in stopped]
    if away or not gossip["has_quorum"]:
        text = f"not in sync: {', '.join(away)}" if away else "it has no quorum"
        if any(problem["code"] == QUORUM_UNKNOWN for problem in gossip.get("problems", ())):
            text = "too few nodes could be queried, so whether it has quorum is not known"
        yield Problem("not-healthy", text, "", plan["cluster_name"], [SEE_STATUS])


def _describe_changes(plan: Plan, matches: t.Mapping[str, t.Sequence[NodeMatch]]) -> t.Iterator[str]:
    for host, of_host in matches.items():
        for match in of_host:
            if match.server and match.state == RUNS:
                yield from _describe_change(host, match.node, match.server)
                yield from (f"{host}: {line}" for line in on_windows.describe_change(plan["hosts"][host], match.server))


def _describe_change(host: str, node: NodePlan, server: Facts) -> t.Iterator[str]:
    """Yield lines that say which service replaces which, and what is not carried over."""
    yield f"{host}: {server['service']} -> {node['service']}, data stay in {server['data'] or node['data'][0]}"
    for directive in server.get("directives", []):
        yield f"{host}: {directive} of {server['unit']} is not carried over"
    if server.get("directives"):
        yield f"{host}: copy the settings that you need to /etc/systemd/system/{node['service']}.service.d"
    for other in server.get("followers", []):
        yield f"{host}: {other} starts {server['unit']} or waits for it; change it to {node['service']}.service"
    if server.get("changed"):
        names = ", ".join(server["changed"][:5])
        yield f"{host}: changed or added in {server['folder']}, and will be lost at the next upgrade: {names}"


def _put_mixed_versions_first(machines: t.Mapping[str, Facts], problems: list[Problem]) -> list[Problem]:
    """If the nodes run several versions, report that first, and drop the hints of single nodes, which contradict."""
    running = {}
    for host, facts in machines.items():
        for server in filter(packaged.is_others, facts["servers"]):
            running[f"{host}/{server['name']}"] = packaged.get_server_version(server)
    if len(set(running.values())) < 2:
        return problems
    text = f"the nodes run several versions: {', '.join(f'{name} {version}' for name, version in running.items())}"
    hint = "Finish the upgrade with the tools that began it, and set eventstore_version to the new version"
    others = [problem for problem in problems if problem.code != versions.OTHER_VERSION]
    return [Problem("versions-differ", text, hint), *others]


def _check_shared_databases(host: str, facts: Facts, change: MachineChange | None) -> t.Iterator[Problem]:
    """Refuse services that have, or would have, the database of another service."""
    running = group_by_statement(
        (server["data"], str(server["unit"])) for server in facts["servers"] if server.get("data")
    )
    for directory, units in running.items():
        if len(units) > 1:
            text = f"{' and '.join(units)} use the same database, {directory}"
            hint = "Stop and disable the one that is not a cluster member (curl its /gossip)"
            yield Problem("two-services", text, hint, host)
    replaced = list(change["replaces"].values()) if change else []
    for problem in facts["look"].get("problems", []):
        unit = problem.get("subject", "").removesuffix(".service")
        # A run that was interrupted has left the node's own service like this.
        if problem["code"] == SECOND and unit not in replaced:
            disable = Remedy("To disable it", Shell(host, f"systemctl disable {unit}"), Again())
            yield Problem(SECOND, problem["text"], "", host, [disable])
