# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Whether the nodes that services of others run can go to this collection's, machine by machine, and in which order.

Everything that would change is named before anything does: a plan that differs in a directory or an address would make
other nodes of them.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits, versions
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.config.secret import is_secret_variable, parted
from ansible_collections.eventstore.cluster.plugins.module_utils.config.values import plain
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.plan import packaged
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.server import variables_of
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.starts import planned as started
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import MachinePlan, NodePlan, Plan
from ansible_collections.eventstore.cluster.plugins.module_utils.sentences import grouped

Facts = t.Mapping[str, t.Any]

# What es_preflight says of machines whose nodes are about to be taken over, and what is not wrong then.
SECOND = "second-service"
EXPECTED = ("port-taken", "no-software", "packaged-data", SECOND)
# Variables that can differ, if the operator accepts it.
OPTIONS, ENVIRONMENT = "eventstore_database_options", "eventstore_environment"
DONE, RUNS, INTERRUPTED, ABSENT = "done", "runs", "interrupted", "absent"


def take_over(
    plan: Plan, machines: t.Mapping[str, Facts], gossip: Facts, *, changes: str = "", stop: str = "", back: str = ""
) -> dict[str, t.Any]:
    """``turns`` of the machines in their ``order``, ``problems`` that keep all from beginning, and ``lines`` to show.

    ``machines``: host -> ``servers`` of es_servers and ``look`` of es_preflight. ``changes``, ``stop``, ``back``: the
    cluster's name, typed to accept other options, to stop the only node, and to give the nodes back.
    """
    name = plan["cluster_name"]
    problems = [
        Problem("wrong-name", f"{option} is {typed!r}, and the cluster is {name!r}", "Type the cluster's name")
        for option, typed in (("take_over_changes", changes), ("take_over_back", back))
        if typed not in ("", name)
    ]
    turns: dict[str, dict[str, t.Any]] = {}
    stopped: dict[str, set[str]] = {}  # the nodes that an interrupted run has left so, by their names in gossip
    with_others = set()  # their nodes tell their version; units of an earlier take-over tell an outdated one
    lines = []
    leader = gossip["master"] or {}
    for host, facts in machines.items():
        planned = plan["hosts"][host]
        if planned["manager"] or not planned["nodes"]:
            text = "the plan has a manager here, or no node, and only nodes that are services can be taken over"
            problems.append(Problem("has-manager", text, "Set eventstore_cluster_mode: nodes", host))
            continue
        found = [(f"{host}/{node['name']}", node, *_find(node, planned, facts)) for node in planned["nodes"]]
        stopped[host] = {name for name, _node, _server, state in found if state == INTERRUPTED}
        if all(state == RUNS for *_rest, state in found):
            with_others.add(host)
        turn = turns[host] = {"replaces": {}, "copy_of": ""}
        # As the machines: those that are stopped first, the leader last.
        found.sort(key=lambda each: (each[3] != INTERRUPTED, each[0] == leader.get("name")))
        for name, node, server, state in found:
            other = str(server["unit"]).removesuffix(".service") if server and packaged.is_others(server) else ""
            other = other or str(facts["look"].get("others", {}).get(node["name"], ""))
            if server and state == RUNS:
                problems += [] if back else _problems(plan, name, planned, node, server, accepted=bool(changes))
                lines += _lines(host, node, server)
            if state == ABSENT or (back and state != RUNS and not other):
                problems.append(_missing(name, other, back=bool(back)))
            if state != (RUNS if back else DONE):
                turn["replaces"][node["service"]] = other
                turn["copy_of"] = turn["copy_of"] or str((server or {}).get("folder", ""))
    left = [host for host, turn in turns.items() if turn["replaces"]]
    if left:
        problems += _cluster_problems(plan, gossip, {name for host in left for name in stopped[host]}, stop)
    mixed = _mixed(machines)
    if mixed:  # what each node says of its version would contradict that of the others
        problems = [mixed, *(problem for problem in problems if problem.code != versions.OTHER_VERSION)]
    problems += (problem for host, facts in machines.items() for problem in _twins(host, facts, turns.get(host, {})))
    seen = [
        problem
        for host, facts in machines.items()
        for problem in facts["look"].get("problems", [])
        if problem["code"] != versions.OTHER_VERSION or host not in with_others
    ]
    return {
        "problems": [
            *(problem.facts() for problem in problems),
            *(problem for problem in seen if problem["code"] not in EXPECTED),
        ],
        "order": sorted(left, key=lambda host: (not stopped[host], host == leader.get("host"))),
        "turns": turns,
        "lines": lines,
    }


def _find(node: NodePlan, planned: MachinePlan, facts: Facts) -> tuple[dict[str, t.Any] | None, str]:
    """The running server that is the planned node, and how far it has come."""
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
    written = [each for each in facts["look"].get("nodes", []) if each["name"] == node["name"] and each["cluster_size"]]
    return None, INTERRUPTED if written else ABSENT


def _has_data_of(node: NodePlan, server: Facts) -> bool:
    """Whether the server has the database of the planned node open."""
    is_as_configured = server.get("real", {}).get("Db") == server["data"]
    return server["data"] in node["data"] or (
        is_as_configured and packaged.is_same_place("Db", node["data"][0], server)
    )


def _problems(
    plan: Plan, where: str, planned: MachinePlan, node: NodePlan, server: Facts, *, accepted: bool
) -> t.Iterator[Problem]:
    """Why this node would be another one after its turn."""
    said = packaged.version(server)
    if said != plan["version"]:
        text = f"it runs {said}, and eventstore_version is {plan['version']}"
        hint = f"Set eventstore_version: {said}. Upgrade when the cluster is taken over"
        yield Problem(versions.OTHER_VERSION, text, hint, where)
        return
    if server["user"] != planned["user"]:
        text = f"it runs as {server['user']}, and eventstore_user is {planned['user']}"
        yield Problem("other-account", text, f"Set eventstore_user: {server['user']}", where)
    if server["data"] and not _has_data_of(node, server):
        text = f"it has its data in {server['data']}, and the plan in {node['data'][0]}"
        yield Problem("other-data", text, f"Set eventstore_data_dir: {server['data']}", where)
    if server.get("dependants"):
        text = f"systemd would stop {', '.join(server['dependants'])} together with {server['unit']}, for good"
        hint = (
            f"There, replace Requires=, BindsTo= or PartOf= by After={node['service']}.service, and run systemctl "
            "daemon-reload"
        )
        yield Problem("has-dependants", text, hint, where)
    accept = f"or accept all such changes: -e take_over_changes={plan['cluster_name']}"
    options, held = parted(_planned_options(node, said), None)
    for name, runs, wanted, variable in _differences(node, options, server, said):
        if accepted and variable in (OPTIONS, ENVIRONMENT):
            continue
        hint = f"Set {variable}: {runs}"
        if name == "ClusterSize":
            hint = "Put all machines of the cluster into the inventory, and no other"
        elif name == "Insecure":
            hint = f"Set eventstore_tls: {'insecure' if runs else 'certificates'}"
        elif variable in (OPTIONS, ENVIRONMENT):
            hint = f"Set {variable}: {{{name}: {runs}}}" if runs is not None else f"Remove {name} from {variable}"
            hint += f"; {accept}"
        text = f"it runs with {name} {_shown(runs)}, and the plan has {_shown(wanted)}"
        yield Problem("other-option", text, hint, where)
    for name in sorted({*packaged.secrets(server, said)} ^ held.keys()) if not accepted else ():
        # Those that can only be variables are the first passwords of a new database.
        if not name.startswith(server_traits.traits(said).prefixes):
            text = f"{name} is a secret that only {'the plan' if name in held else 'the running node'} has"
            hint = f"Let {OPTIONS} have what the node has, encrypted by ansible-vault encrypt_string; {accept}"
            yield Problem("secret-missing", text, hint, where)
    missing = [name for name in server.get("variables", []) if name not in node["environment"]]
    if missing and not accepted:
        text = f"it runs with {', '.join(missing)} in its environment, and the plan does not"
        hint = f"Let {ENVIRONMENT} have what the node has, secrets encrypted by ansible-vault encrypt_string; {accept}"
        yield Problem("variable-missing", text, hint, where)


def _planned_options(node: NodePlan, said: str) -> dict[str, t.Any]:
    """All options that can be in a file, and the sections of plugins, with which the planned node would run."""
    sections = {name: value for name, value in node["options"].items() if isinstance(value, dict)}
    settings = {name: each for name, each in started(said, node).items() if name != "Config"}
    return sections | {name: plain(each.value) for name, each in settings.items() if not each.option.environment_only}


def _differences(
    node: NodePlan, wanted: t.Mapping[str, t.Any], server: Facts, said: str
) -> t.Iterator[tuple[str, t.Any, t.Any, str]]:
    """What would change: its name, as it runs, as planned, and the variable of the inventory that sets it."""
    known = option_set("database", said)
    # Where one of these differs, it would be another node.
    variables = {name: f"eventstore_{variable}" for name, variable in variables_of(node["options"]).items()}
    variables |= {"Insecure": "eventstore_tls", "ClusterSize": ""}
    for name in {**wanted, **server["options"]}:
        option = known.find(name)
        if option and known.find(option.renamed):  # its value is that of the new one, too
            continue
        default = plain(t.cast("t.Any", option.default)) if option else None
        one, other = server["options"].get(name, default), wanted.get(name)
        if name not in server["secrets"] and str(one) != str(other) and packaged.differ(name, one, other, server):
            yield name, one, other, variables.get(name, OPTIONS)
    now, then = (packaged.parted_environment(each["environment"], said)[0] for each in (server, node))
    # A variable of the runtime that only the plan has is none of the node's options: the operator has added it.
    for name in sorted({*now, *(name for name in then if name.startswith(known.traits.prefixes))}):
        if now.get(name) != then.get(name) and not is_secret_variable(name):
            yield name, now.get(name), then.get(name), ENVIRONMENT


def _shown(value: t.Any) -> str:
    return "none" if value in (None, "", ()) else str(value)


def _missing(where: str, other: str, *, back: bool) -> Problem:
    if back:
        text = "no other service has run this node, or its package was removed"
        return Problem("no-way-back", text, "Install the package of the version that runs, and run it again", where)
    start = f"Start it: systemctl start {other}" if other else "Let a service of systemd run it first"
    return Problem("not-running", "no service of systemd runs this node", start, where)


def _cluster_problems(plan: Plan, gossip: Facts, stopped: t.Container[str], stop: str) -> t.Iterator[Problem]:
    """Why no turn may begin. A node that an interrupted run has left stopped comes first."""
    if plan["cluster_size"] == 1:
        if stop != plan["cluster_name"]:
            hint = f"Type the cluster's name: -e stop_cluster={plan['cluster_name']}"
            yield Problem("would-stop", "the cluster has one node, which is stopped for some seconds", hint)
        return
    away = [each["name"] for each in gossip["members"] if not each["in_sync"] and each["name"] not in stopped]
    if away or not gossip["has_quorum"]:
        text = f"not in sync: {', '.join(away)}" if away else "it has no quorum"
        hint = "Run playbook eventstore.cluster.status, and follow its advice"
        yield Problem("not-healthy", text, hint, plan["cluster_name"])


def _lines(host: str, node: NodePlan, server: Facts) -> list[str]:
    """What happens to the node, and what does not come along."""
    found = [f"{host}: {server['service']} -> {node['service']}, data stay in {server['data'] or node['data'][0]}"]
    found += [f"{host}: {line} of {server['unit']} does not come along" for line in server.get("directives", [])]
    if server.get("directives"):
        found.append(f"{host}: put what you need of these into /etc/systemd/system/{node['service']}.service.d")
    for other in server.get("followers", []):
        found.append(f"{host}: {other} starts {server['unit']} or waits for it; let it name {node['service']}.service")
    if server.get("changed"):
        names = ", ".join(server["changed"][:5])
        found.append(f"{host}: changed or added in {server['folder']}, and lost with the next upgrade: {names}")
    return found


def _mixed(machines: t.Mapping[str, Facts]) -> Problem | None:
    others = [(host, each) for host, facts in machines.items() for each in facts["servers"] if packaged.is_others(each)]
    running = {f"{host}/{server['name']}": packaged.version(server) for host, server in others}
    if len(set(running.values())) < 2:
        return None
    text = f"the nodes run several versions: {', '.join(f'{name} {said}' for name, said in running.items())}"
    hint = "Finish the upgrade in the way in which it was begun, and set eventstore_version to the new version"
    return Problem("versions-differ", text, hint)


def _twins(host: str, facts: Facts, turn: Facts) -> t.Iterator[Problem]:
    """Services that have, or would have, the database of another one."""
    running = grouped((server["data"], str(server["unit"])) for server in facts["servers"] if server.get("data"))
    for directory, units in running.items():
        if len(units) > 1:
            text = f"{' and '.join(units)} run with one database, {directory}"
            hint = "Stop and disable the one that the cluster does not know (curl its /gossip)"
            yield Problem("two-services", text, hint, host)
    for problem in facts["look"].get("problems", []):
        unit = problem["text"].partition(".service")[0]
        # A run that was interrupted has left the node's own service like this.
        if problem["code"] == SECOND and unit not in turn.get("replaces", {}).values():
            yield Problem(SECOND, problem["text"], f"Run systemctl disable {unit} on {host}, and run it again", host)


__all__ = ["take_over"]
