# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""What differs in a clone. Its playbook goes through the steps twice.

The first half plans the restore of another cluster's log, and one host makes a copy of that log with new passwords
(clone.py). The second half restores the copy.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....host.coordination import Result
from ..staging import blueprint
from .coordinator import RestoreCoordinator

if t.TYPE_CHECKING:
    from ....config.plan_types import NodePlan
    from .plan import RestorePlan


_NAMED_BACKUP, _TARGET = "clone named backup", "clone target"  # in the state of the run, for the second half


class CloneCoordinator(RestoreCoordinator):
    """What both halves have in common."""

    def measure(self) -> Result:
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

    def _find_backup(self) -> tuple[Result, str]:
        """Find the other cluster's backup, and keep its name."""
        backup, named = super()._find_backup()
        self._run.state.store(_NAMED_BACKUP, named)
        return backup, named

    def approve(self) -> Result:
        """Approve the plan, and add what the playbook passes to es_clone."""
        result = super().approve()
        plan, worker, draft = self._run.plan, self._choose_worker(), ""
        target = {name: vars(plan)[name] for name in ("source", "shared", "facts", "later", "revival")}
        self._run.state.store(_TARGET, target)
        if plan.stored_log and worker and worker not in plan.delete_data_on:
            (files,) = plan.files.values()
            draft = dataclasses.replace(blueprint.Blueprint.unpack(files), pieces={}, stored=None).pack()
        return {**result, "worker": worker, "stored": plan.stored_log, "draft": draft}

    def _choose_worker(self) -> str:
        """Choose the host that makes the copy, near the source; empty if this run makes none."""
        plan, request, has_point = self._run.plan, self._request, self._request.point is not None
        if not plan.reads_sources or ((has_point or plan.stored_log) and request.is_dry_run):
            return ""
        if plan.stored_log:  # first the hosts on which it fits beside the old data
            return self._find_host_with_nodes(sorted(request.hosts, key=plan.delete_data_on.__contains__))
        preferred = [plan.source["machine"]] if has_point and plan.source else plan.backup_hosts
        unusable = {*plan.backup_hosts} - {*plan.files}
        return self._find_host_with_nodes(sorted([*preferred, *request.hosts], key=unusable.__contains__))

    def draft(self) -> Result:
        """Stage the repository's log. A host that lacks the room gets it later from the chosen one.

        If no host has the room, the chosen one adds the log to its backups: the users change before data are deleted.
        """
        run = self._run
        if run.host not in run.plan.delete_data_on:
            return self._stage(is_relayed=False)
        if run.host != self._choose_worker():
            return {}
        self._offsite.download_backup(run.plan.stored_log, is_stored=True)
        return {"changed": True}


class SecondHalf(CloneCoordinator):
    """Restores the copy, which is a backup of one host, or the files that one host has staged."""

    def _find_backup(self) -> tuple[Result, str]:
        """Find the copy. A later run makes another one, so it recognises this run by the other cluster's backup."""
        name, named = self._request.clone_copy, self._run.state.load(_NAMED_BACKUP, is_required=True)
        if having := list(self._run.read_staged_clone()):
            return {"name": name, "machines": having, "is_away": False, "problems": []}, named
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
        return dataclasses.replace(plan, **self._run.state.load(_TARGET, is_required=True))

    @property
    def _cut_options(self) -> Result:
        """The options of es_cut without the point, at which the copy already ends."""
        return {**super()._cut_options, "until": None}
