# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook backup_verify."""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils.common.errors import GossipError, Playbook, Remedy, ServiceError
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.recovery.backup import lookup, source_node, trial_start
from ...module_utils.recovery.jobs import backup_proof, repository_proof
from ...module_utils.recovery.repository import settings
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..recovery import host_backups, repository_access

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_DRILL = "eventstore_backup_drill_dir"
_HAS_BACKUP = Notes[bool]("has a backup to verify")
_STORED = Note[repository_proof.Verified]("verified repository")


def verify_local(task: Task) -> None:
    """Start a node with the newest backup of this host, or with that of backup_name."""
    notes.keep(_HAS_BACKUP.of(task.host), _start_node(task, _read_request(task)))


def verify_cut(task: Task, *, backup: str) -> None:
    """Start a node with a backup that a clone has cut. That does not count as the host's last verification."""
    request = _read_request(task)
    options = {name: value for name, value in request.software.options.items() if name != "Db"}
    software, original = request.software._replace(options=options), Reader.of(task).read("eventstore_clone_of")
    _start_node(task, request._replace(cluster=original, software=software, backup=backup, data=""))


def choose_host(task: Task) -> StepResult:
    """Return the ``host`` that verifies the repository, if there is one. A drill prefers a follower."""
    hosts = list(task.variables["ansible_play_hosts"])
    drilling = host_backups.list_hosts_with(task, _DRILL, hosts)
    host = (drilling or hosts)[0]
    if not host_backups.list_hosts_with(task, settings.LOCATION, [host]):
        return {"host": ""}
    if len(drilling) > 1:
        gossip = host_backups.ask_cluster(task)
        with contextlib.suppress(GossipError):  # backups matter most while the cluster is down
            host = source_node.choose(gossip, drilling)["host"]
    return {"host": host}


def verify_repository(task: Task) -> None:
    """Check that the repository has every file, read back a share of them, and make any restore drill."""
    request, drill = _read_request(task), Reader.of(task).read_if_defined(_DRILL) or ""
    path, wanted = settings.locate(task.host_plan), repository_access.read_settings(task)
    task.shows_progress = True
    verified = task.call(repository_proof.verify, request, path, drill_dir=drill, wanted=wanted, check=task.is_dry_run)
    notes.keep(_STORED, verified)
    for warning in verified.warnings:
        task.warn(warning)
    if verified.backup and task.is_dry_run:
        and_drill = f", and a drill would start a node on a copy in {drill}" if drill else ""
        task.say(f"backup {verified.backup} would be verified{and_drill}")
    elif verified.backup:
        task.say(f"{verified.summary}; {verified.seconds:.1f} s")


def end_alarm(task: Task) -> None:
    """Tell the jobs of this host that the whole repository has passed on another."""
    verified, data = notes.need(_STORED), host_backups.locate_notes(task)
    if verified.is_whole and data:
        task.call(backup_proof.end_alarm, data, has_drilled=verified.has_drilled, check=task.is_dry_run)


def require_backup(task: Task) -> None:
    """Fail if there was nothing to verify."""
    stored = notes.recall(_STORED)
    has_local = any(notes.recall(_HAS_BACKUP.of(host)) is True for host in task.variables["ansible_play_hosts"])
    if has_local or (stored and stored.backup):
        return
    name = read_given(task.variables, task._templar).read("backup_name")
    wanted, place = f"backup {name}" if name else "a backup", " or the repository" if stored else ""
    raise ServiceError(
        f"None of these hosts has {wanted} of {task.plan['cluster_name']} in eventstore_backup_dir{place}",
        hint="Without backup_name, the newest is verified" if name else "",
        remedies=[source_node.LIST_BACKUPS, Remedy("To make one", Playbook("backup"))],
    )


def _read_request(task: Task) -> backup_proof.Request:
    host_backups.require_linux(task, "backup_verify")
    given, software, nodes = (
        read_given(task.variables, task._templar),
        task.host_plan["software"],
        task.host_plan["nodes"],
    )
    server = trial_start.Software(f"{software['home']}/{software['executable']}", task.plan["version"])
    server = server._replace(may_be_exposed=given.read(trial_start.EXPOSE))
    if nodes:
        server = server._replace(options=nodes[0]["options"], environment=nodes[0]["environment"])
    name = given.read("backup_name")
    return backup_proof.Request(
        task.plan["cluster_name"],
        server,
        given.read("backup_timeout"),
        backup=None if name == lookup.LATEST else name,
        data=host_backups.locate_notes(task),
    )


def _start_node(task: Task, request: backup_proof.Request) -> bool:
    """Verify a backup of this host and print the result. Return False if there is no such backup."""
    task.shows_progress = True
    verified = task.call(backup_proof.verify, request, host_backups.locate_backups(task), check=task.is_dry_run)
    if verified is None:
        return False
    for warning in verified.warnings:
        task.warn(warning)
    if verified.seconds is None:
        task.say(f"backup {verified.backup} would be verified")
    else:
        event = f" and the event {verified.event.partition(' ')[0]}" if verified.event else ""
        task.say(
            f"a node started with backup {verified.backup} has its log up to {verified.position}{event}; "
            f"{verified.seconds:.1f} s"
        )
    return True
