# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a cluster without data from starting while it has backups. A restore would discard what clients write to it.

A deployment holds such nodes before it writes their configuration, so no boot, manager or task starts them. The hold
stays if the backups vanish. It ends when the nodes get data, or with new_cluster. Any other start is refused.
"""

from __future__ import annotations

import functools
import typing as t
from dataclasses import replace

from ansible.errors import AnsibleError

from ...module_utils.common.errors import Again, ConfigError, EventStoreError, Playbook, Problem, Remedy
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database import identity
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.deploy.host_files import File
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.backup import catalog, presence, store
from ...module_utils.recovery.before_site import BackupPlace
from ...module_utils.service.starting import holds
from ..common import current_playbook, findings, runs
from ..common.action import TaskFailure
from ..common.findings import Backups
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.remote.logins import visit_host
from ..deploy import first_passwords
from ..recovery import host_backups
from . import repository

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ..common.step import Task

EXIST, UNKNOWN, UNFINISHED = "backups-exist", "backups-unknown", "creation-unfinished"
_LIST, _RECEIVE = "eventstore_backup_list", "eventstore_backup_receive"
_REPOSITORY = "the backup repository"
_FOUND_EARLIER = "an earlier run has found backups"


def check(task: Task, gossip: GossipFacts, *, is_confirmed: bool) -> Backups:
    """Return the backups for which a deployment has to hold the nodes. Raise TaskFailure in any other playbook.

    ``is_confirmed``: the operator has typed new_cluster.
    """
    looks = task.preflight_results
    nodes = identity.index_seen_nodes(looks)
    unseen_run = any(member["answers"] and member["name"] not in nodes for member in gossip["members"])
    if gossip["has_quorum"] or any(node.get("has_data") is not False for node in nodes.values()):
        return Backups()
    if not current_playbook.find_rules(task.variables).deploys:
        _refuse_first_start(task, is_confirmed=is_confirmed)
    elif first_passwords.is_new_cluster(task.plan, looks) and not (unseen_run or is_confirmed):
        return Backups(_FOUND_EARLIER) if holds.select_awaiting(nodes) else _search(task)
    return Backups()


def _refuse_first_start(task: Task, *, is_confirmed: bool) -> None:
    """Check a playbook that does not deploy. Even with new_cluster, it sets no passwords and no ACL."""
    looks = task.preflight_results
    nodes = identity.index_seen_nodes(looks)
    if held := holds.select_awaiting(nodes):
        raise TaskFailure.of([problem.facts() for problem in holds.find_holds(held)], "Nothing was changed:")
    can_start = first_passwords.is_new_cluster(task.plan, looks) and any(map(list_own_nodes, looks.values()))
    if not can_start or any(node.get("is_data_missing") for node in nodes.values()):  # other checks refuse that
        return
    if not is_confirmed:
        _refuse_start(task, _search(task))
    if any(look.get("first_passwords_marker") for look in looks.values()):
        text = "the cluster has never run, and this playbook would start it without its passwords and its default ACL"
        released = ",".join(_read_released(task))
        site = Playbook("site", {"release_hold": released} if released else {})
        problem = Problem(UNFINISHED, text, "", remedies=[Remedy("To finish its creation", site)])
        raise TaskFailure.of([problem.facts()], "Nothing was changed:")


def _refuse_start(task: Task, backups: Backups) -> None:
    if backups.is_repository_unread:
        raise _report_unknown(
            task, _REPOSITORY, f"{task.host} has no rclone. {Remedy('To install it', Playbook('site'))}"
        )
    if backups.found:
        ways = _make_hold(task).list_ways_to_data(released=_read_released(task))
        raise TaskFailure.of([Problem(EXIST, _explain(backups), "", remedies=ways).facts()], "No node was started:")


def _read_released(task: Task) -> list[str]:
    return list(read_given(task.variables, task._templar).read("release_hold"))


# -- the search --------------------------------------------------------------------------------------------------------


def _search(task: Task) -> Backups:
    """Look wherever a restore would. Raise TaskFailure if no place has backups, and one cannot be read."""
    cluster, plan = task.plan["cluster_name"], task.plan
    hosts = [host for host, look in task.preflight_results.items() if look.get("nodes") and host in plan["hosts"]]
    places: dict[str, t.Callable[[], bool | None]] = {
        _REPOSITORY: lambda: _search_repository(task),
        "the controller": lambda: presence.has_backups(host_backups.locate_fetched(task), cluster),
        **{f"the host {host}": functools.partial(_search_host, task, host) for host in hosts},
        "the other storage": lambda: _search_other_storage(task, hosts),
    }
    failures, is_unread = [], False
    for place, search in places.items():
        try:
            has_backups = search()
        except (AnsibleError, EventStoreError, ModuleFailed, OSError) as error:
            failures.append(_report_unknown(task, place, str(error)))
            continue
        if has_backups:
            return Backups(f"{place} has backups")
        is_unread = is_unread or has_backups is None
    if failures:
        raise failures[0]
    return Backups(is_repository_unread=is_unread)


def _search_repository(task: Task) -> bool | None:
    """Return None if the host has no rclone yet."""
    return repository.has_backups(task) if Reader.of(task).read("eventstore_backup_repository") else False


def locate_backups(task: Task, host: str) -> BackupPlace:
    directory = str(_read(task, host, "eventstore_backup_dir") or store.DIRECTORY)
    data = next((node["options"]["Db"] for node in task.plan["hosts"][host]["nodes"]), "")
    return BackupPlace(directory, task.plan["cluster_name"], data)


def _search_host(task: Task, host: str) -> bool:
    if (seen := task.preflight_results[host].get("has_backups")) is not None:
        return seen
    place = locate_backups(task, host)
    if task.plan["hosts"][host]["platform"] == "linux":
        return task.call_on(host, presence.has_backups, *place)
    from ..common.windows_host import WindowsHost  # a play without Windows hosts does not load these
    from ..windows import backups

    with visit_host(task, host) as visitor:
        return backups.has_backups(WindowsHost(visitor, host, is_dry_run=True), place.directory, place.cluster)


def _search_other_storage(task: Task, hosts: t.Sequence[str]) -> bool:
    on_linux = [host for host in hosts if task.plan["hosts"][host]["platform"] == "linux"]
    for host in on_linux:
        if command := _read(task, host, _LIST):
            return bool(task.call_on(host, catalog.list_away, str(command)))
    if any(_read(task, host, _RECEIVE) for host in on_linux):  # a restore would find a backup by its name
        hint = "Set it to a command that prints the names of the backups there, or to `echo NAME` if you know one"
        raise ConfigError(f"{_RECEIVE} is set, but {_LIST} is not", hint=hint)
    return False


def _read(task: Task, host: str, name: str) -> object:
    reader = Reader.of(task) if host == task.host else Reader.of_host(host, task.variables["hostvars"])
    return reader.read(name)


def _report_unknown(task: Task, place: str, reason: str) -> TaskFailure:
    cluster = task.plan["cluster_name"]
    problem = Problem(
        UNKNOWN,
        f"no node has data, and {place} may have backups of {cluster}, but cannot be read: {reason.rstrip('.')}",
        "",
        remedies=[
            Remedy("When that is fixed", Again()),
            Remedy("If the cluster is new, to start it empty", Playbook("site", {"new_cluster": cluster})),
        ],
    )
    return TaskFailure.of([problem.facts()], "No node was started:")


# -- the hold ----------------------------------------------------------------------------------------------------------


def is_awaiting(task: Task) -> bool:
    """Tell whether this run deploys the nodes without starting them."""
    return bool(findings.recall_verdict(task.plan).backups.found)


def refuse_if_awaiting(task: Task) -> None:
    if is_awaiting(task):
        _refuse_start(task, findings.recall_verdict(task.plan).backups)


def plan_holds(task: Task) -> list[File]:
    """Return the holds that the nodes of this host lack. Call it when the host has been connected to the repository."""
    if findings.recall_verdict(task.plan).backups.is_repository_unread:
        _read_repository(task)
    if not is_awaiting(task):
        return []
    seen = {node["name"]: node for node in get_host_state(task.variables).get("nodes", ())}
    free = [node for node in task.host_plan["nodes"] if not seen.get(node["name"], {}).get("hold")]
    return [File(node["config"] + holds.HOLD_SUFFIX, _make_hold(task).to_text(), 0o644) for node in free]


def _read_repository(task: Task) -> None:
    """Complete the search for all hosts, now that this one has rclone. In a dry run it still has none."""
    with notes.lock_note("search for backups"):
        verdict = findings.recall_verdict(task.plan)
        if not verdict.backups.is_repository_unread:
            return
        try:
            has_backups = _search_repository(task)
        except ModuleFailed as error:
            raise _report_unknown(task, _REPOSITORY, str(error)) from None
        if has_backups is False and verdict.backups.refusals:
            raise TaskFailure.of(verdict.backups.refusals, "No node was started:")
        if has_backups is not None:
            found = Backups(f"{_REPOSITORY} has backups" if has_backups else "")
            findings.keep_verdict(task.plan, replace(verdict, backups=found))


def _make_hold(task: Task) -> holds.Hold:
    reader = Reader.of(task)
    if reader.read_if_defined("eventstore_clone_of"):
        source = "clone"
    elif reader.read_if_defined("eventstore_migrate_from"):
        source = "migrate"
    else:
        source = "restore"
    return holds.Hold.await_data(f"{runs.identify_play()}:{task.host}", task.plan["cluster_name"], source)


def _explain(backups: Backups) -> str:
    return f"no node has data, but {backups.found}. A restore would discard what clients write to an empty database"


def describe(task: Task) -> list[str]:
    """Return the verdict of a deployment that has left the nodes down."""
    plan, backups = task.plan, findings.recall_verdict(task.plan).backups
    seen = task.preflight_results
    absent = [
        host for host, machine in plan["hosts"].items() if machine["nodes"] and not seen.get(host, {}).get("nodes")
    ]
    verb = "would stay" if task.is_dry_run else "stay"
    lines = [f"The nodes {verb} DOWN: {_explain(backups)}."]
    if absent:
        recover = Remedy("If it can be switched on, do that first, and then", Playbook("recover"))
        lines.append(f"This run has not seen {', '.join(absent)}, which may have newer events than a backup. {recover}")
    return [*lines, *map(str, _make_hold(task).list_ways_to_data(absent))]
