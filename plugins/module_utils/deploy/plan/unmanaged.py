# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan for a node that somebody else runs. Its options only say where the node is, and are never deployed."""

from __future__ import annotations

import dataclasses
import typing as t

from ...cluster.gossip.rules_quorum import QUORUM_UNKNOWN
from ...common.errors import Playbook, Problem, ProblemFacts, read_problem
from ...common.paths import join
from ...common.playbooks import table
from ...common.versions import is_newer
from ...database.unmanaged import CODE, MISMATCH, OLDEST_VERSION, TAKE_OVER, VARIABLE, suggest_export
from .variables import PACKAGE

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import ClusterFacts
    from ...config.plan_types import Plan
    from .variables import HostVariables


def check(plan: Plan, inventory: t.Sequence[HostVariables]) -> t.Iterator[Problem]:
    """Yield what the inventory asks for, and cannot be done for an unmanaged node."""
    variables, nodes = inventory[0], sum(len(each["nodes"]) for each in inventory)
    if nodes > 1:
        yield Problem(
            CODE, f"{VARIABLE}: false is for a single node, but this is a cluster of {nodes}", "", remedies=[TAKE_OVER]
        )
    elif variables.windows or is_newer(OLDEST_VERSION, plan["version"]):
        found = f"{plan['version']}{' on Windows' * variables.windows}"
        text = f"{VARIABLE}: false needs version {OLDEST_VERSION} or later on Linux, not {found}"
        yield Problem(CODE, text, "Check eventstore_version", remedies=[TAKE_OVER])
    for name in ("scavenge_schedule", "certificates_schedule", "clone_of"):
        if variables[name]:
            yield Problem(CODE, f"eventstore_{name} would change the node, but {VARIABLE} is false", "Remove it")
    if variables["archive"] == PACKAGE:
        text = "eventstore_archive is package, but the packages of an unmanaged node's host are left to its owner"
        yield Problem(CODE, text, "Set it to the path or the URL of the package")


def reduce(plan: Plan) -> None:
    """Take from a plan what belongs to the owner of the node."""
    plan["is_unmanaged"] = True
    for endpoint in plan["endpoints"]:
        endpoint["internal"] = ""  # behind a published port, the node calls itself by another address
    for machine in plan["hosts"].values():
        machine["directories"], machine["certificates"] = [], None
        for node in machine["nodes"]:
            # These names cannot be those of the owner's files, which may be in the same directory.
            node["options"]["TrustedRootCertificatesPath"] = join(machine["config_dir"], "unmanaged-ca.crt")
            node["config"] = join(machine["config_dir"], f"{node['name']}.unmanaged")
            if machine["exporter"]:
                machine["exporter"]["watchdog"]["nodes"] = [["--config", node["config"]]]


def check_playbook(plan: Plan, playbook: str) -> Problem | None:
    """Return the refusal of a playbook that is only for nodes which the collection runs."""
    if not plan.get("is_unmanaged") or playbook not in table.PLAYBOOKS or table.PLAYBOOKS[playbook].takes_unmanaged:
        return None
    refusal = refuse(f"playbook {playbook}")
    if not table.PLAYBOOKS[playbook].replaces_data:
        return refusal
    export = suggest_export("To write a data directory for the node", plan["cluster_name"])
    return Problem(CODE, refusal.text, "", remedies=[export])


def doubt_lost_quorum(gossip: ClusterFacts) -> ClusterFacts:
    """Turn a lost quorum into an unknown one if the node does not answer: a container can serve its clients unseen."""
    if any(member["answers"] for member in gossip["members"]):
        return gossip
    unknown = Problem(
        QUORUM_UNKNOWN,
        "whether the node is working is not known, because it cannot be reached at the address in the inventory",
        "It may be serving its clients: recover nothing yet. Check that it runs, and that its port is published",
    )
    problems = [unknown.facts() if problem["code"] == "no-quorum" else problem for problem in gossip["problems"]]
    return {**gossip, "problems": problems}


def drop_refused_remedies(facts: ProblemFacts) -> ProblemFacts:
    """Return a problem without the advice to run playbooks that would refuse an unmanaged node.

    If the repository has other data than the node, add the export that brings them back.
    """
    problem = read_problem(facts)
    remedies = [
        remedy
        for remedy in problem.remedies
        if all(table.get_rules(it.name).takes_unmanaged for it in remedy.commands if isinstance(it, Playbook))
    ]
    if remedies and problem.code == "backup-contested":
        remedies.insert(1, suggest_export("If the node has lost its volume, to get the data back", "database"))
    if problem.code in (CODE, MISMATCH) or remedies == list(problem.remedies):
        return facts
    hint = problem.hint.partition(str(problem.remedies[0]))[0].rstrip(". ")  # the remedies are appended again
    return dataclasses.replace(problem, hint=hint, remedies=remedies).facts()


def refuse(what: str) -> Problem:
    """Return the problem of work that only the owner of the node may do."""
    return Problem(
        CODE, f"{what} is for a node that the collection runs, but {VARIABLE} is false", "", remedies=[TAKE_OVER]
    )
