# SPDX-License-Identifier: GPL-3.0-or-later
"""What differs in a clone. Its playbook goes through the steps twice.

The first half plans the restore of another cluster's log, and one host makes a copy of that log with new passwords
(clone.py). The second half restores the copy.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....host.coordination import Note
from ..staging import blueprint
from .backup_search import Found
from .coordinator import RestoreCoordinator

if t.TYPE_CHECKING:
    from ....config.plan_types import NodePlan
    from ...overtaking import Seen
    from .plan import RestorePlan
    from .run import RestoreRun


# For the second half, which is another play.
COPY: Note[str] = Note("clone copy", lasts_for_playbook=True)  # the name of the backup with the new passwords
_FIRST_PLAN: Note[RestorePlan] = Note("clone plan", lasts_for_playbook=True)


def choose_worker(run: RestoreRun) -> str:
    """Choose the host that makes the copy, near the source; empty if this run makes none."""
    plan, request, has_point = run.plan, run.request, run.request.point is not None
    if not plan.reads_sources or ((has_point or plan.stored_log) and request.is_dry_run):
        return ""
    if plan.stored_log:  # first the hosts on which it fits beside the old data
        return run.find_host_with_nodes(sorted(request.hosts, key=plan.delete_data_on.__contains__))
    preferred = [plan.source["machine"]] if has_point and plan.source else plan.backup_hosts
    unusable = {*plan.backup_hosts} - {*plan.files}
    return run.find_host_with_nodes(sorted([*preferred, *request.hosts], key=unusable.__contains__))


def describe_draft(run: RestoreRun) -> str:
    """Return the packed blueprint, without its files, of a log that the worker stages; empty if it takes a backup."""
    plan, worker = run.plan, choose_worker(run)
    if not (plan.stored_log and worker) or worker in plan.delete_data_on:
        return ""
    (files,) = plan.files.values()
    return dataclasses.replace(blueprint.Blueprint.unpack(files), pieces={}, stored=None).pack()


class CloneCoordinator(RestoreCoordinator):
    """What both halves have in common."""

    def measure(self) -> bool:
        """Measure without the warnings of the other cluster's passwords, which the clone replaces."""
        result = super().measure()
        self._run.warnings.clear()
        return result

    def _find_derived_backups(self) -> str:
        """Return the other cluster, from whose log the playbook derives a backup that ends at the point."""
        return self._request.clone_of

    def _keep_backup(self) -> bool:
        """Keep none: the playbook removes the copy."""
        return False


class FirstHalf(CloneCoordinator):
    """Plans the clone, and brings the other cluster's log to the host that replaces the passwords."""

    @property
    def _recording_nodes(self) -> list[NodePlan]:
        """None, because no data are replaced yet."""
        return []

    def approve(self) -> None:
        """Approve the plan, and keep it for the second half."""
        super().approve()
        self._run.state.keep(_FIRST_PLAN, self._run.plan)

    def draft(self) -> bool:
        """Stage the repository's log. A host that lacks the room gets it later from the chosen one.

        If no host has the room, the chosen one adds the log to its backups: the users change before data are deleted.
        """
        run = self._run
        if run.host not in run.plan.delete_data_on:
            self._stage(is_relayed=False)
        elif run.host == choose_worker(run):
            self._offsite.download_backup(run.plan.stored_log, is_stored=True)
        else:
            return False
        return True


class SecondHalf(CloneCoordinator):
    """Restores the copy, which is a backup of one host, or the files that one host has staged."""

    def _describe_nodes(self) -> t.Mapping[str, Seen]:
        """Return what the first half has seen, because the operator has confirmed that plan."""
        return self._run.state.need(_FIRST_PLAN).seen

    def _find_backup(self) -> tuple[Found, str]:
        """Find the copy. A later run makes another one, so it recognises this run by the other cluster's backup."""
        name, named = self._request.clone_copy, self._run.state.need(_FIRST_PLAN).named
        if having := list(self._run.read_staged_clone()):
            return Found(name, having), named
        return self._offsite.find_backup(name), named

    def survey(self) -> None:
        """Read no log: the first half has counted the dropped events."""

    def describe(self) -> None:
        """List the files of the copy if this host has it."""
        if staged := self._run.read_staged_clone():
            with self._run.update_report() as report:
                report.blueprint = staged.get(self._run.host, "")
        else:
            super().describe()

    def _add_target(self, plan: RestorePlan) -> RestorePlan:
        """Add what the first half has found and shown."""
        first = self._run.state.need(_FIRST_PLAN)
        return dataclasses.replace(
            plan, source=first.source, shared=first.shared, facts=first.facts, later=first.later, revival=first.revival
        )
