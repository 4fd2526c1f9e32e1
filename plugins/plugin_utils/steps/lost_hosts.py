# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that all hosts answer, except those that the operator declares lost, and that no lost node could run."""

from __future__ import annotations

import shlex
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import Problem
from ...module_utils.common.wait import wait_until
from ...module_utils.deploy.plan import lost
from ...module_utils.host.coordination import Notes
from ..common import handed_plan, modules
from ..common.action import TaskFailure
from ..common.playbook_options import Given, list_typed
from ..common.remote import notes

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import MemberFacts
    from ..common.step import Task

RUNS = "node-runs"
STALE_GOSSIP_S = 20.0  # the nodes list a dead host as alive for some seconds


class Probe(t.NamedTuple):
    """``silent``: the error of the connection. ``has_node``: the host has the file of its node, or may have it.

    ``runs``: a process was started with that file. Only Linux is asked.
    """

    silent: str = ""
    has_node: bool = False
    runs: bool = False


PROBES: Notes[Probe] = Notes("probe")


def probe(task: Task) -> None:
    notes.keep(PROBES.of(task.host), probe_host(task))


def probe_host(task: Task) -> Probe:
    """Ask the host without Python. Ansible would print one that does not answer as an error, also if it is expected."""
    machine = task.host_plan
    # The plan has no node of a host that leaves. It counts as having one, as that directory stays.
    config = machine["nodes"][0]["config"] if machine["nodes"] else machine["config_dir"]
    try:
        if task.is_on_windows:
            found = modules.CONFIG({"path": config, "state": "absent"}).run(task, check=True)
            return Probe(has_node=bool(found.get("changed") or found.get("failed")))
        task.retire_dead_connection()
        answer = task.run_command(build_question(config, machine["config_dir"]))
    except AnsibleConnectionFailure as error:
        task.forget_temporary_directory()  # Ansible would log in again to remove it
        return Probe(silent=" ".join(error.message.split()) or "no answer")
    except AnsibleError:  # it answers, and nothing more is known, as without the password for sudo
        return Probe(has_node=True)
    return Probe(has_node=answer["rc"] != 1, runs=RUNS in answer["stdout"].split())


def build_question(config: str, directory: str) -> str:
    """Build a command that prints RUNS if a process has this --config, and exits with 1 if there is no such file."""
    config, directory = shlex.quote(config), shlex.quote(directory)
    arguments = "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' '\\n'"
    runs = f"{arguments} | grep -axF -A 1 -e --config | grep -qxF -e {config} && echo {RUNS}"
    return f"{runs}; test -e {config} || test -d {directory} -a ! -x {directory}"


def leave_out(task: Task, *, playbook: str, declared: list[str]) -> None:
    """Hand over the plan with its ``lost`` hosts, or refuse as ``lost.decide`` does."""
    plan, probes = task.plan, _collect_probes(task)
    if not declared and not probes.silent:
        return
    given = Given(task.variables["hostvars"][next(iter(plan["hosts"]))].get, passed=())
    request = lost.PlaybookRun(
        playbook, declared, list_typed(playbook, given), task.variables["ansible_play_hosts_all"]
    )

    def is_settled(members: t.Sequence[MemberFacts]) -> bool:
        is_refused = isinstance(lost.decide(plan, request, probes, members), Problem)
        return not (is_refused and lost.awaits_gossip(plan, request, probes, members))

    members: t.Sequence[MemberFacts] = ()
    if declared:
        members = wait_until(lambda: _list_members(task), is_settled, timeout_s=STALE_GOSSIP_S, longest_pause_s=2).last
    found = lost.decide(plan, request, probes, members)
    if isinstance(found, Problem):
        raise TaskFailure.of([found.facts()])
    handed_plan.hand_over({**plan, "lost": found})


def _collect_probes(task: Task) -> lost.Probes:
    probes = {host: notes.recall(PROBES.of(host)) or Probe() for host in task.plan["hosts"]}
    return lost.Probes(
        silent={host: each.silent for host, each in probes.items() if each.silent},
        deployed=[host for host, each in probes.items() if each.has_node],
        running=[host for host, each in probes.items() if each.runs],
    )


def _list_members(task: Task) -> list[MemberFacts]:
    """Return none if the nodes cannot be asked: the playbook asks again, and reports why."""
    try:
        answer = modules.GOSSIP_FACTS({"cluster": task.plan["cluster"]}).run(task)
    except TaskFailure:
        return []
    return get_gossip(answer).get("members", [])
