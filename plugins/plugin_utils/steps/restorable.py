# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out what could be restored from the repository and from the logs of the hosts. On Windows no log is read."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleConnectionFailure

from ...module_utils.common.errors import format_problem_lines
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.recovery.backup import lookup
from ...module_utils.recovery.repository import rclone, settings
from ...module_utils.recovery.restore.choice import restorable, spans
from ...module_utils.recovery.restore.choice.restorable import Restorable
from ...module_utils.recovery.restore.choice.sources import LogQuery
from ...module_utils.recovery.restore.stored import stored_task
from ...module_utils.recovery.restore.stored.findings import Listing
from ..common import host_calls
from ..common.action import TaskFailure
from ..common.remote import notes
from ..common.remote.logins import visit_host
from ..common.terminal import show
from ..recovery import backups, host_backups, repository_access, restore_commands

if t.TYPE_CHECKING:
    from ..common.action import Action
    from ..common.step import Task

STORED: Note[Listing] = Note("stored backups")  # if there is a repository, and anything has tried to read it
LOGS: Notes[Restorable] = Notes("restorable")  # by Linux host
SPANS: Note[list[spans.Span]] = Note("restorable spans")  # of all places, unless no host runs Linux


def list_repository(task: Task) -> None:
    """List and check the repository from the first host that can, or else from the controller."""
    access = repository_access.build_access(task, task.host)
    if access is None:
        return
    task.shows_progress = True
    found = _list_from_a_host(task, access)
    if found is None or found.get("lacks_rclone"):
        if access.settings and rclone.find_program():
            has_answered, found = found is not None, stored_task.check_stored(access._replace(settings_file=""))
            if not has_answered:  # so the playbook ends at its next task
                _show_without_hosts(task, found)
        else:
            task.warn("To list the repository from the controller, install rclone there, and give the vault password")
    if found is not None:
        notes.keep(STORED, found)
        for warning in found.get("warnings", ()):
            task.warn(warning)


def _list_from_a_host(task: Task, access: stored_task.Access) -> Listing | None:
    """Return the listing of the first host that has rclone, or else the failure of one; None if none answers."""
    found = None
    for host in task.variables["ansible_play_hosts"]:
        if task.plan["hosts"][host]["platform"] != "linux":
            continue
        with contextlib.suppress(AnsibleConnectionFailure), _visit(task, host) as there:  # the next task reports it
            own = access._replace(settings_file=settings.locate(task.plan["hosts"][host]))
            found = host_calls.call(there, stored_task.check_stored, own)
            if not found.get("lacks_rclone"):
                break
    return found


def _visit(action: Action, host: str) -> t.ContextManager[Action]:
    return contextlib.nullcontext(action) if host == action.host else visit_host(action, host)


def _show_without_hosts(task: Task, stored: Listing) -> None:
    lines = ["No host answers, so the controller has read the repository"]
    lines += backups.tabulate({}, None, stored) if stored["backups"] else []
    lines += backups.describe_stored(stored)
    lines += restore_commands.format_commands(task.plan, lookup.Places({}), stored, dict.fromkeys(task.plan["hosts"]))
    lines += format_problem_lines([each.facts() for each in backups.find_stored_problems(stored)])
    for line in (*lines, *spans.format_spans(stored.get("spans", ()))):
        show(line)


def require_complete(task: Task) -> None:
    """Fail if the time ranges of a host, or the repository, could not be read."""
    errors = [f"{host}: {failure}" for host, failure in find_unread_logs(task).items()]
    stored = notes.recall(STORED)
    if stored and stored["error"]:
        errors.append("This list is incomplete, because the repository could not be read. The reason is above.")
    if errors:
        raise TaskFailure("\n".join(errors))


def find_unread_logs(task: Task) -> dict[str, str]:
    """Map each host whose time ranges could not be read to the reason."""
    found = {host: notes.recall(LOGS.of(host)) for host in task.variables["ansible_play_hosts"]}
    return {host: logs.failure for host, logs in found.items() if logs and logs.failure}


def show_spans(task: Task) -> None:
    """Print the time ranges that can be restored from the hosts, the controller and the repository."""
    of_hosts = [logs for host in task.variables["ansible_play_hosts"] if (logs := notes.recall(LOGS.of(host)))]
    if not of_hosts:
        show("restore_until is not offered on Windows")
        return
    found = [span for logs in of_hosts for span in logs.spans]
    try:
        found += restorable.find_spans(LogQuery(task.plan["cluster_name"], host_backups.locate_fetched(task)))
    except OSError as error:
        raise TaskFailure(f"{error.filename} on the controller: {error.strerror}") from None
    stored = notes.recall(STORED)
    found += stored.get("spans", ()) if stored else ()
    for line in (*spans.format_spans(found), *(_explain_stored_spans(stored) if stored else ())):
        show(line)
    notes.keep(SPANS, spans.merge(found))


def _explain_stored_spans(stored: Listing) -> t.Iterator[str]:
    if unlisted := spans.format_spans(stored.get("unlisted_spans", ()))[1:]:
        yield "The repository has more segments than this check lists. Use a dry run to confirm a time from"
        yield from unlisted
    if stored["latest"]:
        yield "A backup of the repository can also be cut at an earlier time, back to the scavenge before it"
