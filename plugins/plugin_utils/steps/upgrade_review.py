# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of an upgrade before its first change, from what all hosts and nodes have reported."""

from __future__ import annotations

import os
import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common import times
from ...module_utils.common.errors import FormatError, Playbook, Remedy, read_remedy
from ...module_utils.config.state_types import HostStates, get_host_state
from ...module_utils.database import old_index
from ...module_utils.deploy.upgrade import configuration, encryption, way_back
from ...module_utils.deploy.upgrade.note import Note, parse_note
from ...module_utils.deploy.upgrade.obstacles import assessment
from ..common.action import TaskFailure
from ..common.own_group import add_group_to_text
from ..common.terminal import show
from ..deploy import upgrade_scan
from ..recovery import job_review, page_parts, page_upgrade
from . import report, upgrade_projections
from .upgrade_run import Review, UpgradeRun

if t.TYPE_CHECKING:
    from ...module_utils.deploy.upgrade.host_files import Found
    from ...module_utils.deploy.upgrade.report import HopFacts

    FoundOnHosts = t.Mapping[str, Found]

# An upgrade that another play has finished leaves its note. After so long, a fault is no longer blamed on it.
STALE_S = 7 * 86400
_UNCHANGED = "Not upgraded. Nothing was changed."


def review(run: UpgradeRun, found: FoundOnHosts) -> Review:
    """Warn and refuse, and return what the later steps need."""
    note, position = _find_note(run, found), None
    if note and run.hop:
        _review_indexes(run, run.hop, found)
        _warn_of_wrong_files(run)
        if run.goes_back:
            rollback = run.make_rollback(note)
            position = rollback.review(run.search_log)
            run.warn(rollback.warnings)
        else:
            note = _review_hop(run, run.hop, note, found)
    disabled = upgrade_projections.choose(run, note, [each.traces["note"] for each in found.values()])
    if note and disabled:  # an interrupted run has stopped them, so they were not seen to run
        note = note._replace(disabled=disabled, projections=sorted({*(note.projections or ()), *disabled}))
    elif note:
        note = note._replace(disabled=None)
    return Review(note, position, disabled)


def _read_looks(run: UpgradeRun) -> HostStates:
    return {host: get_host_state(run.task.variables["hostvars"][host]) for host in run.plan["hosts"]}


def _find_note(run: UpgradeRun, found: FoundOnHosts) -> Note | None:
    """Return the hosts' note of this upgrade, or an empty one. Without a hop, only a failed check has left one."""
    start, end = run.hop["from"] if run.hop else None, run.plan["version"]
    if start == end or (run.goes_back and not start):
        return None
    old, new = (end, start) if run.goes_back else (start, end)
    for host, (traces, _indexes) in found.items():
        if not traces["note"] or (not run.hop and traces["note_age_s"] > STALE_S):
            continue
        try:
            note = parse_note(traces["note"])
        except FormatError as error:
            run.task.warn(f"The note of an upgrade on {host} is ignored: {error}")
            continue
        if note.new == new and old in (None, note.old):
            return note
    return Note(old, new) if old and new else None


def _review_indexes(run: UpgradeRun, hop: HopFacts, found: FoundOnHosts) -> None:
    """Show what the rebuilds of the indexes take. Refuse one that cannot begin."""
    obstacles = []
    for host, (_traces, indexes) in found.items():
        surveys = dict(zip((f"{host}/{node['name']}" for node in run.plan["hosts"][host]["nodes"]), indexes))
        due = {name: survey for name, survey in surveys.items() if name in hop["nodes"]}
        if not run.goes_back:
            upgraded = {name: survey for name, survey in surveys.items() if name not in due}
            run.warn(old_index.warn_of_kept(hop["from"], hop["to"], upgraded))
        lines, warnings = old_index.describe_rebuilds(hop["from"], hop["to"], due)
        for line in lines:
            show(line)
        run.warn(warnings)
        obstacles += old_index.list_obstacles(hop["from"], hop["to"], due)
    if obstacles:
        raise TaskFailure("\n".join([_UNCHANGED, *obstacles]))


def _warn_of_wrong_files(run: UpgradeRun) -> None:
    """The new version gets new files, but a rollback would put the present ones back."""
    for host, look in _read_looks(run).items():
        for fault in look.get("start_faults", ()):
            if fault.get("subject"):
                run.task.warn(f"{host} could not be rolled back: {fault['text']}. Correct that file first")


def _review_hop(run: UpgradeRun, hop: HopFacts, note: Note, found: FoundOnHosts) -> Note:
    _check_chunk_sizes(run, hop, found)
    upgrade = run.make_upgrade(note)
    note = upgrade.review(has_begun=run.has_begun)
    is_untouched = not run.has_begun and bool(get_gossip(run.task.variables)["master"])
    if assessment.is_checked(note.old):
        run.warn(encryption.warn_of_lost_users(run.plan, note.old))
        if is_untouched:
            _review_obstacles(run, note)
        else:  # a refusal would leave the cluster half upgraded, or stopped
            show("The log and the clients are not checked, because the upgrade has begun or no node is leader")
    if is_untouched:
        last = [look.get("noted", {}).get("last", {}) for look in _read_looks(run).values()]
        note = way_back.add_restore_point(note, last, times.format_iso())
    if hop["one_way"]:
        _review_backups(run, hop, note)
    run.warn(upgrade.warnings)
    return note


def _check_chunk_sizes(run: UpgradeRun, hop: HopFacts, found: FoundOnHosts) -> None:
    problems = []
    for host, (traces, _indexes) in found.items():
        nodes, sizes = run.plan["hosts"][host]["nodes"], traces["chunk_sizes"]
        problems += [each.facts() for each in configuration.check_chunk_sizes(hop["to"], host, nodes, sizes)]
    if problems:
        raise TaskFailure.of(problems, _UNCHANGED)


def _review_obstacles(run: UpgradeRun, note: Note) -> None:
    """Show what the hop will meet, and refuse an unconfirmed loss of data."""
    found = upgrade_scan.inspect_cluster(run.task, run.previous, get_gossip(run.task.variables), note.old, note.new)
    show("\n".join(found.format_lines()))
    if given := report.read_html_path(run.task):  # the report of the cluster's state follows under that name
        page = page_upgrade.render(run.plan["cluster_name"], found)
        page_parts.write_report(f"{os.path.splitext(given)[0]}-findings.html", page)
    problems = [problem.facts() for problem in found.refuse(run.read_list(assessment.ACCEPT))]
    if problems and not run.task.is_dry_run:
        raise TaskFailure.of(problems, "Not upgraded, because events would be lost. Nothing was changed.")
    if problems:
        codes = ", ".join(problem["code"] for problem in problems)
        remedy = Remedy("To accept the loss", *read_remedy(problems[0]["remedies"][0]).commands)
        run.task.warn(f"The real run will refuse this upgrade, because events would be lost: {codes}. {remedy}")


def _review_backups(run: UpgradeRun, hop: HopFacts, note: Note) -> None:
    """Show the newest backup, and warn if backups do not work."""
    jobs = job_review.review_hosts(run.task, _read_looks(run))
    newest = next((fact.value for fact in jobs.ages if fact.name == "Last backup"), "unknown")
    show(f"Once this upgrade has finished, only a restore goes back. Last backup: {newest}")
    if note.backup:
        show(f"The newest backup from before the upgrade is {note.backup}")
    limit = run.list_old_voters()[:1] if run.has_begun else []  # the old version cannot restore an upgraded node
    back_up = Remedy("To make a backup", Playbook("backup", {"eventstore_version": hop["from"]}, limit))
    if faults := "; ".join(jobs.faults):
        warning = f"Backups do not work, so this upgrade may have no way back: {faults}. {back_up}"
        run.task.warn(add_group_to_text(warning))
