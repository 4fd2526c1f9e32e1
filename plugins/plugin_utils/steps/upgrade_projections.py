# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops the projections for a rolling hop that needs it, and enables them again in this run or a later one."""

from __future__ import annotations

import contextlib
import functools
import typing as t

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils.cluster.admin.client import Unauthorized
from ...module_utils.cluster.gossip import default_password
from ...module_utils.common.errors import EventStoreError, FormatError, GossipError, HostError, UpgradeError
from ...module_utils.common.sentences import join_names
from ...module_utils.common.versions import Version
from ...module_utils.deploy.upgrade import matrix, routes, way_back
from ...module_utils.deploy.upgrade.note import Note, format_note, parse_note
from ...module_utils.deploy.upgrade.projection_pause import BY_HAND, ProjectionPause
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.migration import queries
from ...module_utils.recovery.migration.hosts import HttpRequest, Login, MigrationNode
from ...module_utils.service.units.planned import locate_data
from ..common.remote.logins import visit_host
from ..common.terminal import show
from ..deploy import upgrade_scan
from .upgrade_run import UpgradeRun, replace_note

_UNSTOPPED = "The projections can fault unless they are stopped for this upgrade, and this run cannot stop them"


def must_stop(run: UpgradeRun) -> bool:
    return run.hop is not None and matrix.stops_projections(run.hop["from"], run.hop["to"])


def choose(run: UpgradeRun, note: Note | None, stored: t.Iterable[str]) -> list[str]:
    """Return the projections that this run has to enable: those that it stops, and those of any earlier run.

    ``stored``: the texts of the hosts' notes.
    """
    names = _recall_disabled(run, stored)
    may_run = note and must_stop(run) and note.projections != []
    if run.stops_all:  # that playbook would not enable them again
        if may_run:
            run.task.warn(f"{_UNSTOPPED}: only playbook rolling_upgrade does. {BY_HAND}")
        return []
    try:
        names.update(_make_pause(run).list_running() if may_run else ())
    except GossipError as error:
        if note and isinstance(error, Unauthorized):
            _refuse_running(run, note, error)
        run.task.warn(f"{_UNSTOPPED}: {error.problem}. {BY_HAND}")
    if names:
        show(
            f"These projections pause until the upgrade ends: {join_names(sorted(names))}. "
            "If the run is interrupted, repeat it to enable them"
        )
    return sorted(names)


def _recall_disabled(run: UpgradeRun, stored: t.Iterable[str]) -> set[str]:
    """Return the projections that an earlier run has left stopped. Refuse a playbook that would forget them."""
    notes = []
    for text in stored:
        with contextlib.suppress(FormatError):  # there is no note, or the review has warned of it
            notes.append(parse_note(text))
    names: set[str] = set()
    enabled_after = {note.new for note in notes if note.disabled == []}  # only one host records that
    for note in notes:
        if note.new not in enabled_after:
            names.update(note.disabled or ())
        if names and run.stops_all:
            raise UpgradeError(
                f"Nothing was changed, because the upgrade to {note.new} has yet to enable these projections: "
                f"{join_names(sorted(names))}",
                remedies=[routes.advise_to_finish(Version.parse(note.new))],
            )
    return names


def _refuse_running(run: UpgradeRun, note: Note, error: Unauthorized) -> None:
    """Refuse to begin while projections run that cannot be stopped. A dry run, which needs no password, warns."""
    ignored = run.read_list(way_back.IGNORE)
    running = [name for name in note.projections or () if name not in ignored]
    if not running or run.has_begun:
        return
    reason = f"{join_names(running)} must be stopped for this upgrade"
    if not run.task.is_dry_run:
        raise UpgradeError(
            f"Nothing was changed, because {reason}, and {error.problem}",
            hint=f"Set it, or stop them yourself. {BY_HAND}",
            remedies=[way_back.advise_to_ignore([*ignored, *running])],
        )
    run.task.warn(f"A real run would be refused, because {reason}")


def disable(run: UpgradeRun) -> None:
    try:
        _make_pause(run).disable(run.review.disabled)
    except EventStoreError:
        enable_after_failure(run)
        raise


def enable(run: UpgradeRun) -> None:
    show("\n".join(_make_pause(run).enable(run.review.disabled)))
    if note := run.review.note:  # so that no later run enables one that the operator has disabled since
        with contextlib.suppress(AnsibleError, HostError, ModuleFailed):  # this can be the host that has failed
            replace_note(run.task, format_note(note._replace(disabled=[])))


def enable_after_failure(run: UpgradeRun) -> None:
    """Enable the projections unless an election could change their version. No error may hide the first one."""
    with contextlib.suppress(EventStoreError):
        if not run.connect().are_mixed():
            enable(run)
            return
    Display().warning(f"Projections stay stopped until the upgrade is run again: {join_names(run.review.disabled)}")


def _make_pause(run: UpgradeRun) -> ProjectionPause:
    return ProjectionPause(functools.partial(send_to_leader, run), run.read_list(way_back.IGNORE))


def send_to_leader(run: UpgradeRun, method: str, path: str) -> tuple[int, str]:
    """Let the leader's own host send a request, because nodes up to 5.x have no TLS."""
    from ..windows import migration

    leader = run.connect().find_leader()
    if leader is None:
        return 0, "no node is leader"
    admin, requests = run.task.login, [HttpRequest(method, path)]
    login = Login(admin.user, admin.password or default_password.PASSWORD)
    host = leader.name.partition("/")[0]
    machine = run.plan["hosts"][host]
    address = next(each["address"] for each in run.plan["endpoints"] if each["name"] == leader.name)
    try:
        if machine["platform"] != "windows":
            return upgrade_scan.call_on(
                run.task, host, queries.ask, address, login, requests, check=run.task.is_dry_run
            )[0]
        place = locate_data(machine["nodes"][0])
        node = MigrationNode(leader.name, machine["nodes"][0]["config"], place.db, place.index, address)
        with visit_host(run.task, host) as visitor, migration.open_source(visitor, node, lambda: login) as source:
            return source.ask(requests)[0]
    except (ModuleFailed, AnsibleError, HostError) as error:
        return 0, str(error)
