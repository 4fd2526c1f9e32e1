# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of playbook backup_export."""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils.common.errors import ConfigError, HostError, ServiceError
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.backup import lookup, store
from ...module_utils.recovery.exporting import export
from ...module_utils.recovery.repository import settings
from ...module_utils.recovery.restore.choice.sources import LogQuery
from ...module_utils.recovery.restore.steps.backup_search import Search
from ...module_utils.recovery.restore.steps.request import RestoreRequest
from ...module_utils.recovery.restore.stored import stored_task
from ..common.playbook_options import read_given
from ..common.remote.logins import visit_host
from ..common.terminal import show
from ..deploy import new_secrets
from ..deploy.host_variables import read_cluster
from ..recovery import backup_choice, host_backups, repository_access, transfer
from . import repository

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def write(task: Task) -> StepResult:
    """Write a data directory at export_path on the play's only host, which playbook site need not have set up.

    For example, ``-e backup_name=latest -e export_path=/srv/copy --limit es1`` leaves a database in /srv/copy on es1.
    A dry run chooses the backup and checks the directory, but writes nothing.
    """
    given = read_given(task.variables, task._templar)
    dest = given.read("export_path")
    if not dest or len(task.variables["ansible_play_hosts_all"]) > 1:
        raise ConfigError(
            "Nothing was exported. Name a new or empty directory with -e export_path, and its one host with --limit."
        )
    host_backups.require_linux(task, "backup_export", "Export the backup on a Linux host")
    new_secrets.require_password_for_backups(task, "backup_export")
    access = repository_access.build_access(task, task.host)
    if access and not repository.provide_rclone(task):
        task.say("rclone would be installed. Until then, a dry run cannot read the repository")
        return {"changed": True}
    query = LogQuery(
        task.plan["cluster_name"],
        host_backups.locate_backups(task),
        host_backups.list_data(task),
        backup=given.read("backup_name") or "",
        until=host_backups.read_until(task),
    )
    owner = given.read("export_owner") or ""
    task.shows_progress = True
    if query.backup == lookup.LATEST and query.until is None:
        query, elsewhere = _find_latest(task, query, access)
        if elsewhere:
            work = task.call(export.make_room, query, access, dest, owner, elsewhere.size, check=task.is_dry_run)
            if task.is_dry_run:
                task.say(
                    f"backup {query.backup} would be copied from {elsewhere.host or 'the controller'}, and exported"
                )
                return {"changed": True}
            with _open_source(task, elsewhere.host) as source:
                transfer.Machine(task).receive(source, elsewhere.directory, f"{work}/{query.cluster}", work)
            query = query._replace(path=work)
    for line in task.call(export.run, query, access, dest, owner, check=task.is_dry_run):
        show(line)
    return {"changed": True}


class _Elsewhere(t.NamedTuple):
    """A backup on another ``host``, or without one on the controller."""

    host: str
    directory: str
    size: int


def _find_latest(task: Task, query: LogQuery, access: stored_task.Access | None) -> tuple[LogQuery, _Elsewhere | None]:
    """Choose the backup as playbook restore does. Also return where it is, unless this host can get it by itself."""
    hosts, fetched = _list_hosts(task), host_backups.locate_fetched(task)
    stored = task.call(stored_task.list_stored, access) if access else None
    search = Search(lookup.LATEST, {host: each.listed if each else None for host, each in hosts.items()}, stored=stored)
    request = RestoreRequest(query.cluster, source_cluster=query.cluster, fetch_directory=fetched)
    found = backup_choice.find(search, request, {})
    if found.problem:
        raise ServiceError.of(found.problem)
    if stored and found.name == stored["latest"] and not found.hosts:
        return query, None  # the host takes the segments that have arrived meanwhile too
    for warning in found.warnings:
        task.warn(warning)
    query = query._replace(backup=found.name)
    if task.host in found.hosts or found.is_stored:
        return query, None
    host = next(iter(found.hosts), "")
    there = hosts.get(host) or export.list_backups(query.cluster, fetched)
    size = next(backup["size"] for backup in there.listed if backup["name"] == found.name)
    return query, _Elsewhere(host, f"{there.directory}/{found.name}", size)


def _list_hosts(task: Task) -> dict[str, export.Backups | None]:
    """List the backups of each host, also outside --limit; None if a host that may have some does not answer."""
    found: dict[str, export.Backups | None] = {}
    for host, reader in read_cluster(list(task.plan["hosts"]), task.variables["hostvars"]).items():
        path = reader.read_if_defined("eventstore_backup_dir")
        try:
            found[host] = task.call_on(
                host, export.list_backups, task.plan["cluster_name"], str(path or store.DIRECTORY)
            )
        except (ModuleFailed, HostError):
            only_uploads = reader.read_if_defined(settings.LOCATION) and not (
                path or reader.read_if_defined("eventstore_backup_send")
            )
            if not only_uploads:
                found[host] = None
    return found


@contextlib.contextmanager
def _open_source(task: Task, host: str) -> t.Iterator[transfer.End]:
    if host:
        with visit_host(task, host) as visitor:
            yield transfer.Machine(visitor)
    else:
        yield transfer.Controller()
