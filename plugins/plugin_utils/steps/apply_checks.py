# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the playbook with which playbook apply begins, and refuses what needs a person.

The checks are those of the playbooks that would do the work. The first one makes its own before any change, so this
file adds those of the later ones, and those that a dry run would pass over.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.cluster.gossip.rules_membership import UNEXPECTED_MEMBER
from ...module_utils.common.errors import SEE_STATUS, FormatError, Playbook, Problem, Remedy, join_list
from ...module_utils.common.playbooks.options import OPTIONS
from ...module_utils.common.playbooks.table import PLAYBOOKS
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.deploy.checks.all_machines import report_half_done_upgrade
from ...module_utils.deploy.deployed.types import index_own_nodes
from ...module_utils.deploy.plan import waits
from ...module_utils.deploy.replication_port import decisions
from ...module_utils.deploy.upgrade import refusals, status
from ...module_utils.deploy.upgrade.note import parse_note
from ...module_utils.service.starting import holds
from ..common import findings
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.playbook_options import Given, read_given
from ..common.runs import is_other_run_here
from ..deploy import scale_choice, unfinished_rotation, unplanned_variables
from ..deploy.agenda import Part
from . import apply_restarts, report, requirements, scale
from .requirements import Purpose

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.config.state_types import HostStates
    from ..common.step import Task

CODE = "needs-operator"
_APPLY = "apply"
_TO_REMOVE_HOSTS = Remedy(
    "To remove hosts, keep them in the inventory with eventstore_leaving: true, and run", Playbook(Part.SCALE.value)
)


class First(t.NamedTuple):
    """The ``part`` before playbook site, if any, with its ``reason``. ``restarted``: the hosts that it stops."""

    gossip: GossipFacts
    part: Part | None = None
    reason: str = ""
    restarted: t.Sequence[str] = ()


def refuse(text: str, *remedies: Remedy, where: str = "") -> t.NoReturn:
    raise TaskFailure.of([Problem(CODE, text, "", where, remedies).facts()], "Nothing was changed:")


def refuse_confirmations(task: Task) -> None:
    """Each imported playbook would obey its own options, also those that allow an outage or a loss."""
    given = read_given(task.variables, task._templar)
    _refuse_options(given, "")
    others = [host for host in task.plan["hosts"] if host != task.host]
    for host in others:  # a task of a host reads the options in that host's variables
        reader = Reader.of_host(host, task.variables["hostvars"])
        _refuse_options(replace(given, resolve=reader.read_if_defined), host)


def _refuse_options(given: Given, host: str) -> None:
    """``host``: the one whose variables these are; empty for those of the task."""
    if given.is_set("preflight_last_version"):
        version = {"preflight_last_version": str(given.resolve("preflight_last_version"))}
        remedy = Remedy("To use it", Playbook("site", version))
        refuse("playbook apply does not take preflight_last_version", remedy, where=host)
    for name, option in OPTIONS.items():
        takers = [part.value for part in Part if name in PLAYBOOKS[part.value].options]
        if not takers or name in PLAYBOOKS[_APPLY].options:
            continue
        value = given.read(name)
        if value not in (option.default, []):
            typed = {name: join_list(list(map(str, value))) if isinstance(value, list) else str(value)}
            remedies = [Remedy(f"For {taker}", Playbook(taker, typed)) for taker in takers]
            text = f"playbook apply does not take {name}, but would pass it on to the playbooks that it runs"
            refuse(text, *remedies, where=host)


def refuse_unfinished_work(task: Task, looks: HostStates) -> None:
    """Refuse held nodes, and an operation that somebody has begun."""
    seen = index_seen_nodes(looks)
    problems = holds.find_holds(seen, is_running=is_other_run_here)
    if problems := problems or holds.find_operations(seen, task.plan["cluster_name"]):
        raise TaskFailure.of([problem.facts() for problem in problems], "Nothing was changed:")
    unfinished_rotation.refuse(task)


def choose_first(task: Task, looks: HostStates, upgrade_notes: t.Sequence[str]) -> First:
    """Check all hosts together. ``upgrade_notes`` outlast the last restart, until the projections were checked."""
    plan = task.plan
    sizes = {size for node in index_seen_nodes(looks).values() if (size := node.get("cluster_size"))}
    other_sizes = sizes - {plan["cluster_size"]}
    has_other_version = bool(_list_versions(looks) - {plan["version"]})
    if other_sizes and (has_other_version or upgrade_notes):  # each of the two playbooks refuses the other change
        refuse("the number of nodes changes while an upgrade is due. Merge one change at a time, the version first")
    if has_other_version or upgrade_notes:
        first = _check_upgrade(task, looks, upgrade_notes)
    elif other_sizes:
        first = _check_growth(task, looks, other_sizes)
    else:
        first = _check_site(task, looks)
    _refuse_pending_changes(task, looks)
    # Playbook site would make its changes, and then wait in vain for a healthy cluster.
    if strangers := [problem for problem in first.gossip["problems"] if problem["code"] == UNEXPECTED_MEMBER]:
        refuse("; ".join(problem["text"] for problem in strangers), _TO_REMOVE_HOSTS, SEE_STATUS)
    return first


def _refuse_pending_changes(task: Task, looks: HostStates) -> None:
    if problems := requirements.list_pending_changes(task.plan, _APPLY, looks):
        raise TaskFailure.of(problems)


def _list_versions(looks: HostStates) -> set[str]:
    return {node["version"] for node in index_own_nodes(looks).values() if node["version"]}


def _check_site(task: Task, looks: HostStates) -> First:
    """Without preflight_may_stage, the checks refuse an option that needs a stop of all nodes."""
    verdict = requirements.check_hosts(task, Purpose.read(task))
    findings.keep_verdict(task.plan, verdict)
    if verdict.backups.found:
        refuse(
            f"no node has data, but {verdict.backups.found}. A restore would discard what clients write to an empty "
            "database",
            Remedy("To deploy the hosts without starting them, and to see how to restore", Playbook("site")),
            Remedy(
                "If the cluster is new, to start it empty", Playbook("site", {"new_cluster": task.plan["cluster_name"]})
            ),
        )
    gossip = t.cast("GossipFacts", verdict.gossip)
    if not gossip["healthy"] and (hung := waits.list_hung_hosts(gossip, looks)):  # site would wait for them in vain
        refuse(f"the servers on {', '.join(hung)} hang", Remedy("To restart them", Playbook("rolling_restart")))
    return First(gossip)


def _check_later_site(task: Task) -> None:
    """Make the checks of playbook site that hold whichever version and size the nodes have."""
    unplanned_variables.require_lasting_secrets(task)
    requirements.check_without_nodes(task, Purpose.read(task))


def _check_upgrade(task: Task, looks: HostStates, upgrade_notes: t.Sequence[str]) -> First:
    plan, purpose = task.plan, replace(Purpose.read(task), playbook=Part.UPGRADE.value, other_version=True)
    gossip = t.cast("GossipFacts", requirements.check_hosts(task, purpose).gossip)
    _refuse_pause(task, gossip, looks, upgrade_notes)
    # As for a real run, so that the dry run of a merge fails if the run after it would.
    hop, lines, refusal = refusals.check(gossip, plan, looks, refusals.Asked(accept=purpose.accepted))
    if refusal:
        if not refusals.check(gossip, plan, looks, refusals.Asked(accept=plan["version"])).refusal:
            refusal += f". For playbook apply, put `upgrade_accept: {plan['version']}` into the inventory"
        report.tell(task, lines=lines)
        raise TaskFailure(refusal, [CODE])
    _check_later_site(task)
    if problems := decisions.list_problems(plan, looks):
        raise TaskFailure.of([problem.facts() for problem in problems])
    if not hop:
        return First(gossip, Part.UPGRADE, "finishes the checks of an interrupted upgrade, and restarts nothing")
    if apply_restarts.is_outage(plan):
        typed = {"upgrade_accept": plan["version"], "stop_cluster": plan["cluster_name"]}
        remedy = Remedy("At a quiet time", Playbook(Part.UPGRADE.value, typed))
        refuse(f"no client can write while a node is upgraded to {hop['to']}", remedy)
    reason = f"from {hop['from']} to {hop['to']}, with any changed options"
    return First(gossip, Part.UPGRADE, reason, status.list_changing_hosts(hop))


def _refuse_pause(task: Task, gossip: GossipFacts, looks: HostStates, upgrade_notes: t.Sequence[str]) -> None:
    """Refuse to go on with an upgrade that upgrade_pause has left, or may have. A killed one goes on."""
    pauses = set(map(_read_pause, upgrade_notes))
    versions, planned = _list_versions(looks), task.plan["version"]
    if True in pauses and versions != {planned}:
        text = "an upgrade was paused on purpose, with upgrade_pause"
    elif None in pauses and len(versions) > 1:
        text = "an upgrade has not finished, and its note does not tell whether it was paused on purpose"
    else:
        return
    half_done = report_half_done_upgrade(gossip, task.plan, looks)
    finish = Remedy("To finish it", Playbook(Part.UPGRADE.value, {"upgrade_accept": planned}))
    refuse(text, *(half_done.remedies if half_done else [finish]))


def _read_pause(note: str) -> bool | None:
    try:
        return parse_note(note).is_paused
    except FormatError:
        return None


def _check_growth(task: Task, looks: HostStates, other_sizes: t.Collection[int]) -> First:
    plan, to_scale = task.plan, Remedy("To do that", Playbook(Part.SCALE.value))
    size, planned = min(other_sizes), plan["cluster_size"]
    if max(other_sizes) > planned:
        refuse(f"the cluster would shrink from {max(other_sizes)} nodes to {planned}", _TO_REMOVE_HOSTS)
    if size == 1:
        refuse(f"no client can write while the single node becomes a cluster of {planned}", to_scale)
    if leaving := [host for host, machine in plan["hosts"].items() if machine["leaving"]]:
        refuse(f"{', '.join(leaving)} would leave the cluster", to_scale)
    _refuse_pending_changes(task, looks)  # at another port, or with other TLS, the nodes would seem to be down
    _check_later_site(task)
    gossip = scale.ask_nodes(task, await_election=True)
    step = scale_choice.choose(gossip, plan, looks, {}, scale_choice.Typed())
    seen, reason = index_seen_nodes(looks), f"from {size} to {planned} nodes"
    if step.joining:
        megabytes = max(node.get("log_end") or 0 for node in seen.values()) / 1e6
        reason += f", which copies {megabytes:,.0f} MB to {', '.join(step.joining)}"
    former = [name.partition("/")[0] for name, node in seen.items() if node.get("cluster_size") in other_sizes]
    return First(gossip, Part.SCALE, reason, list(dict.fromkeys(former)))
