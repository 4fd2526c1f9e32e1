# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the playbooks scale and replace. ``convert.py`` has those between a single node and a cluster.

Each round inspects the hosts that may have changed, asks all nodes, chooses one step from that, and takes it. An
interrupted run therefore goes on where it was.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.cluster.gossip.types import GossipFacts, get_gossip
from ...module_utils.common.errors import Playbook, Remedy
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.deploy.plan import scaling
from ...module_utils.deploy.plan.clients import describe_new_connection
from ...module_utils.deploy.plan.next_step import Members, NextStep
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.recovery.failover.logs import LogFacts
from ..common import modules
from ..common.action import TaskFailure
from ..common.modules import require_success
from ..common.plan_problems import detach_problems
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..deploy import open_projections, scale_choice
from ..deploy.inventory_plan import make_plan
from ..recovery import node_logs
from . import bans, changing_hosts, deploy, deploy_services, firewall, summary
from .report import end_dry_run

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from ..common.step import StepResult, Task

STEP: Note[NextStep] = Note("next step")
LOGS: Notes[LogFacts | None] = Notes("log for a conversion")
_INSTALLED: Notes[bool] = Notes("software installed before the first step")
_PROCESSES: Note[scale_choice.Processes] = Note("processes before the last inspection")

_STATES = {scaling.START: "started", scaling.RESTART: "restarted", scaling.STOP: "absent"}
_SETTLE_S = 5
_TIMEOUT_S = 300  # without progress, so it also lasts as long as a new node copies data


def require_lost(task: Task) -> None:
    """Refuse playbook replace without the option lost."""
    if not read_given(task.variables, task._templar).read("lost"):
        text = (
            "Set the extra variable lost to the name of the lost host. If that is no longer in the inventory, set it "
            "to the address of its node."
        )
        raise TaskFailure.of([], text, [Remedy("To see which node is missing", Playbook("status"))])


# -- choosing a step ---------------------------------------------------------------------------------------------------


def list_stale(task: Task) -> StepResult:
    """Return the ``hosts`` to inspect, and what they are to check that the run ``sets_up``."""
    gossip = ask_nodes(task, await_election=False)
    step, before = notes.recall(STEP), notes.recall(_PROCESSES) or {}
    notes.keep(_PROCESSES, scale_choice.list_processes(gossip))
    everyone = list(task.variables["ansible_play_hosts"])
    if not step:  # a conversion to one node needs no storage
        return {"hosts": everyone, "sets_up": ["repository", "timers"] if task.plan["cluster_size"] > 1 else ["timers"]}
    if step.converts or _read_logs(task):  # such steps compare logs, which change all the time
        return {"hosts": everyone, "sets_up": []}
    return {"hosts": scale_choice.list_stale(step, task.preflight_results, before, gossip), "sets_up": []}


def ask_nodes(task: Task, *, await_election: bool) -> GossipFacts:
    cluster = {**task.plan["cluster"], "cluster_size": None}  # the nodes run with another one
    asked: modules.GossipOptions = {"cluster": cluster, "await_election": await_election}
    return get_gossip(require_success(modules.GOSSIP_FACTS(asked).run(task)))


def read_log(task: Task) -> None:
    """Read the log of the node, but only on the way between a single node and a cluster."""
    sizes = [node.get("cluster_size") for node in index_seen_nodes(task.preflight_results).values()]
    can_convert = task.host_plan["platform"] == "linux" and len(task.host_plan["nodes"]) == 1
    is_needed = can_convert and 1 in (task.plan["cluster_size"], *sizes)
    notes.keep(LOGS.of(task.host), node_logs.observe(task).log if is_needed else None)


def _read_logs(task: Task) -> dict[str, LogFacts]:
    return {host: log for host in task.variables["ansible_play_hosts"] if (log := notes.recall(LOGS.of(host)))}


def choose(task: Task) -> StepResult:
    """Ask the nodes, and print the remaining steps or refuse. Return the hosts that each task concerns."""
    gossip, given = ask_nodes(task, await_election=True), read_given(task.variables, task._templar)
    confirmed = task.plan["cluster_name"] if task.is_dry_run else given.read("stop_cluster") or ""
    typed = scale_choice.Typed(given.read("lost"), confirmed, given.read("destroyed_hosts"))
    step = scale_choice.choose(gossip, task.plan, task.preflight_results, _read_logs(task), typed)
    open_projections.require_closed(task, task.plan)
    notes.keep(STEP, step)
    for line in step.way:
        show(line)
    return {
        "ansible_facts": {"es_gossip": gossip},
        "is_done": not step.action,
        "hands_over": step.hands_over,
        "awaits_calm": step.calm_s > 0,
        "awaits_leader": step.awaits_leader,
        "converts": step.converts,
        "will_convert": step.converts or (step.hands_over and task.plan["cluster_size"] == 1),
        "is_hand_over": step.action == scaling.HAND_OVER,
        "joining": list(step.joining),
        "left": list(step.left),
        "removed": _list_removed(task, step),
        "turn": _describe_turn(task, step),
    }


def _list_removed(task: Task, step: NextStep) -> list[str]:
    """List the hosts that lose their jobs at the end. The files of these have the same names in each cluster."""
    removed = []
    for host, look in task.preflight_results.items() if not step.action else ():
        is_of_other_cluster = any(problem["code"] == "other-cluster" for problem in look["problems"])
        if task.plan["hosts"][host]["leaving"] and not is_of_other_cluster:
            removed.append(host)
    return removed


def _describe_turn(task: Task, step: NextStep) -> StepResult:
    """Return the variables of the role services for a start, a restart or a stop. They hold no secret."""
    if step.action not in _STATES:
        return {"host": ""}
    before = step.before.reduce(task.plan)
    return {
        "host": step.host,
        "state": _STATES[step.action],
        "services": list(step.services),
        "override": task.plan["cluster_name"] if step.is_unchecked else "",
        "running": {
            "endpoints": before["endpoints"],
            "cluster_size": before["cluster_size"],
            "cluster": before["cluster"],
        },
        "canary": (step.after.reduce(task.plan) if step.action == scaling.STOP else before)["cluster"],
    }


# -- before the first step ---------------------------------------------------------------------------------------------


def refuse_staged(task: Task) -> None:
    """Refuse while a change waits for a stop of all nodes."""
    if not any(look.get("staged_files") for look in task.preflight_results.values()):
        return
    name = task.plan["cluster_name"]
    text = (
        f"Nothing was changed. A change of all nodes of {name} waits in staged files, and a node that got it alone "
        "would not find the others. Use the inventory with the present hosts for either way."
    )
    stop = Playbook("stop", {"stop_cluster": name})
    remedies = [
        Remedy("To deploy it, while no client can read or write", stop, Playbook("start")),
        Remedy("Or take it out of the inventory, and then", Playbook("site")),
    ]
    raise TaskFailure.of([], text, remedies)


def try_hand_over(task: Task) -> StepResult:
    """Fail if the leader cannot be asked to resign. The run would end half way, with nodes of two sizes."""
    return modules.MASTER(_describe_hand_over(task)).run(task, check=True)


def try_new_host(task: Task) -> StepResult:
    """Fail if a new host could not be deployed. The task needs check mode.

    A real run need not try the software that it installs before its first step.
    """
    tries_software = task.variables["ansible_check_mode"] or task.host == notes.need(STEP).host
    return deploy.bring(task, has_software=tries_software, has_certificates=True, has_files=True)


def try_firewall(task: Task) -> StepResult | None:
    """Fail if the firewall of a Linux host could not admit the others. The task needs check mode."""
    return firewall.apply(task) if _has_table(task) and task.host not in notes.need(STEP).left else None


def install_early(task: Task) -> StepResult | None:
    """Install the software of later steps: a download that fails then would cost a voter that is already removed."""
    step = notes.need(STEP)
    if task.host not in step.joining or task.host == step.host or task.is_dry_run:
        return None
    result = deploy.install_software(task)
    notes.keep(_INSTALLED.of(task.host), value=True)
    return result


def open_firewall(task: Task) -> StepResult | None:
    """Let the new hosts in, before they start."""
    has_firewall = _has_table(task) or task.host_plan.get("firewall")
    return firewall.apply(task) if has_firewall and task.host not in notes.need(STEP).left else None


def _has_table(task: Task) -> bool:
    """Tell whether a Linux host has the firewall of the replication ports, or may still get it."""
    return "replication_port" in get_host_state(task.variables).get("deployed", {})


# -- taking a step -----------------------------------------------------------------------------------------------------


def await_calm(task: Task) -> StepResult:
    step = notes.need(STEP)
    return _await(task, step.before, summary.Ending(timeout_s=_TIMEOUT_S, settle_s=step.calm_s, is_shown=False))


def hand_over(task: Task) -> StepResult:
    return modules.MASTER({**_describe_hand_over(task), "machine": notes.need(STEP).host}).run(task)


def _describe_hand_over(task: Task) -> modules.MasterOptions:
    wait_s = read_given(task.variables, task._templar).read("stop_wait")
    cluster = notes.need(STEP).before.reduce(task.plan)["cluster"]
    return {"cluster": cluster, "wait": wait_s}


def deploy_node(task: Task) -> StepResult | None:
    """Give a new host all that it needs, and a node that restarts its new ClusterSize."""
    action = notes.need(STEP).action
    if action == scaling.STOP:
        return None
    if action == scaling.RESTART:
        return deploy.write_files(task)
    return deploy.configure(task) if notes.recall(_INSTALLED.of(task.host)) else deploy.install(task)


def await_leader(task: Task) -> StepResult:
    return _await(
        task, notes.need(STEP).after, summary.Ending(timeout_s=_TIMEOUT_S, settle_s=_SETTLE_S, is_shown=False)
    )


def _await(task: Task, members: Members, ending: summary.Ending) -> StepResult:
    use_members(task, members)
    return summary.finish(task, ending).to_result()


def use_members(task: Task, members: Members) -> None:
    """Give the task, and the modules that it runs, the plan of only these servers."""
    task.plan = task.variables["preflight_plan"] = members.reduce(task.plan)


# -- after the last step -----------------------------------------------------------------------------------------------


def close_firewall(task: Task) -> StepResult | None:
    """Shut out the hosts that have left, and remove their own rules."""
    return firewall.apply(task) if _has_table(task) else None


def update_jobs(task: Task) -> StepResult | None:
    """Set up the exporter and the timers of a remaining node, and what keeps automatic updates away from it."""
    step = notes.need(STEP)
    if task.host_plan["leaving"] or task.host in step.outdated:  # whose services would get the new version
        return None
    cluster = step.after.reduce(task.plan)["cluster"]
    as_for_site: Plan = detach_problems(make_plan(list(task.plan["hosts"]), task.variables["hostvars"]))[0]
    as_for_site["cluster"] = cluster
    task.plan = task.variables["preflight_plan"] = as_for_site
    return deploy_services.start(task, replace(deploy_services.WITHOUT_FILES, override=""))


def finish(task: Task) -> StepResult | None:
    """Wait until the nodes are in sync, and show them. Only a dry run can have steps left."""
    step, plan = notes.need(STEP), task.plan
    done = f"a cluster of {plan['cluster_size']}"
    if step.action:
        line = f"{plan['cluster_name']}: would be {done} after the steps above (check mode)"
        end_dry_run(task, [line, *bans.describe(task)], task.variables["ansible_play_hosts"])
        return None
    upgrade = Remedy("To finish the upgrade", Playbook("rolling_upgrade", {"upgrade_accept": plan["version"]}))
    lines = [*describe_new_connection(plan), *bans.describe(task), *([str(upgrade)] if step.outdated else [])]
    lines += changing_hosts.advise_rotation(task)
    return _await(task, step.after, summary.Ending(done=done, lines=lines))
