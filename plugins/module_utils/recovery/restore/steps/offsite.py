# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes a backup or a log in off-site storage a source of a restore. Runs on the first host.

A log of the repository needs no copy on a host: its files are listed in the report of REPOSITORY, and each node
downloads those that it lacks. A backup is downloaded to this host if a point has to be found inside it, or if only the
operator's own command can get it. It is then a local backup like any other.

A restore of ``latest`` from the repository goes as follows. stored_task.py runs on the host.

1. In the step decide, ``find_backup`` gets the name of the repository's latest log, which is a backup and any segments
   that continue it (stored_task.list_stored). backup_choice.py chooses between that and the other backups.
2. ``provide_backup`` then lists its files as a blueprint (stored_task.describe_stored), and makes it the plan's source.
   The step download is then skipped, and describe only counts the dropped events.
3. In the step stage, node_restore.py downloads the files on each host (stored_files.RepositoryStager).
"""

from __future__ import annotations

import dataclasses
import functools
import typing as t

from ....common.errors import HostError, ServiceError, read_problem
from ....database.restore_name import RestoreName
from ....host.coordination import ModuleFailed
from ...backup import catalog, download
from ...repository.log_name import LogName
from ..choice import source_choice, target_choice
from ..choice.candidates import SourceLog
from ..choice.sources import REPOSITORY
from ..staging import blueprint
from ..stored import stored_task
from ..stored.findings import Listing
from ..stored.point_search import Action, Decision, PointSearch, Situation, has_intact_copy, refuse_early_end
from ..stored.stored_reader import Description
from . import receive_task
from .backup_search import Found, Search
from .run import RestoreRun

if t.TYPE_CHECKING:
    from ....database.log.points import Point


class Offsite:
    """The repository and the operator's commands, during one step. Carries out what PointSearch decides."""

    def __init__(self, run: RestoreRun) -> None:
        """Prepare for the first host of a run. Nothing is read yet."""
        self._run, self._request, self.home = run, run.request, run.host
        self.downloaded: list[str] = []

    # A named backup

    def find_backup(self, wanted: str) -> Found:
        """Find the backup that a name or "latest" stands for. List the off-site backups only if needed."""
        run, request = self._run, self._request
        hosts = {host: run.read_report(host).backups for host in (*request.hosts, *request.other_hosts)}
        away = None
        if request.list_command and wanted not in self._list_local_backups() and (wanted or request.point is None):
            away = self._list_offsite_backups()
        found = run.hosts.find_backup(Search(wanted, hosts, away, self._list_repository(wanted)))
        run.warnings += found.warnings
        return found

    def provide_backup(self, found: Found) -> None:
        """Make a source of the backup that ``find_backup`` has found only in off-site storage."""
        run, name, is_stored = self._run, found.name, found.is_stored
        if is_stored and name in self._list_local_backups() and not self._has_stored_copy(name):
            raise download.report_namesake(name)
        if is_stored and self._request.point is None:
            self._choose(name)
        elif is_stored and (cut := self._cut_named_log(found)):
            run.store_plan(dataclasses.replace(run.plan, backup=""))  # all logs are surveyed, to compare them with it
            self._choose(cut.exact, cut.warnings)
        elif found.searches_all_logs:  # in the step download
            run.store_plan(dataclasses.replace(run.plan, backup="", backup_hosts=()))
        elif self._request.is_dry_run:
            run.store_plan(dataclasses.replace(run.plan, reads_sources=False))
        else:
            self.download_backup(name, is_stored=is_stored)
            run.store_plan(dataclasses.replace(run.plan, backup_hosts=(run.host,)))

    def _cut_named_log(self, found: Found) -> stored_task.FoundPoint | None:
        """Find the point in the segments of the log that backup_name names; None if it has to be found elsewhere.

        If that log has a rival, an interrupted restore has begun with it, or in an earlier release with any log. The
        end in the name of the restore tells which.
        """
        plan, name, may_take_any = self._run.plan, found.name, found.searches_all_logs
        if not found.has_rival or (may_take_any and not plan.is_resumed):
            return None
        cut = self._run.call(stored_task.find_stored_point, self._repository, str(self._request.until), name).at
        if may_take_any and cut.end != RestoreName.parse(plan.history).fork:
            return None
        if cut.problem:
            raise ServiceError.of(read_problem(cut.problem))
        return cut if cut.exact else None

    def needs_stored_copy(self, name: str) -> bool:
        """Tell whether the hosts have only unusable copies of a backup, and the repository has it too."""
        return bool(self.surveys) and not has_intact_copy(self.surveys) and self._has_stored_copy(name)

    def _has_stored_copy(self, name: str) -> bool:
        """Tell whether the repository has the same backup as the hosts have under this name."""
        if LogName.parse(name):  # which says where and in which epoch the log ends
            return True
        listed = [it for report in self._run.read_reports().values() for it in report.backups or ()]
        local = [catalog.parse_described(each) for each in listed if each["name"] == name]
        for stored in self._listing["backups"] if self._listing else ():
            if stored["name"] == name:
                return all(each.is_copy_of(stored["database"], stored["position"]) for each in local)
        return False

    # After the survey of the local logs

    def replace_corrupt_backup(self, survey: t.Callable[[], None]) -> None:
        """Take the plan's backup from the repository if no host has a usable copy. ``survey`` reads a download."""
        name = self._run.plan.backup
        decision = self._search.decide(name, self._request.point)
        try:
            if decision.action is Action.USE_REPOSITORY:
                self._choose(name, [f"Warning: no host has an intact copy of backup {name}"])
            elif decision.action is Action.DOWNLOAD:
                self._download_if_confirmed(decision, is_stored=True)
        except ModuleFailed as error:  # a local copy may still do
            self._warn(f"The repository's copy of backup {name} cannot be used: {error}")
        if self.downloaded:
            survey()

    def provide_point(self, point: Point, survey: t.Callable[[], None]) -> None:
        """Download backups until the source for a point is decided. ``survey`` reads this host's logs again."""
        while (decision := self._search.decide("", point)).action is Action.DOWNLOAD:
            stored = self._search.look_around(point)
            names = {*stored.at.backups, *(each["name"] for each in stored.backups)}
            with refuse_early_end(decision.shorter):
                self._download_if_confirmed(decision, is_stored=decision.name in names)
            if self._run.plan.offsite_backup:  # this run only shows what it would download
                return
            survey()
        if decision.action is Action.USE_REPOSITORY:
            self._choose(decision.name, decision.warnings)

    def _download_if_confirmed(self, decision: Decision, *, is_stored: bool) -> None:
        """Download a backup, or only note it in the plan: a mistyped time must not fetch terabytes."""
        run, name = self._run, decision.name
        run.hosts.show(f"{decision.reason}, so backup {name} is needed from off-site storage")
        if self._request.is_dry_run or not self._request.is_confirmed:
            run.store_plan(dataclasses.replace(run.plan, reads_sources=False, offsite_backup=name))
        else:
            self.download_backup(name, is_stored=is_stored)

    def _warn(self, text: str) -> None:
        """Add a warning to the result of the task."""
        self._run.warnings.append(text)

    # What PointSearch reads

    @functools.cached_property
    def _search(self) -> PointSearch:
        """The search of this step. It needs the draft of the plan."""
        request, plan = self._request, self._run.plan
        situation = Situation(
            request.nothing_was_done,
            has_repository=bool(request.repository),
            version=self._run.cluster["version"],
            interrupted=plan.history if plan.is_resumed else "",
            list_other_storage=self._list_offsite_backups if request.list_command else None,
            can_receive=bool(request.receive_command),
        )
        return PointSearch(self, situation, self._warn)

    @property
    def surveys(self) -> source_choice.Surveys:
        """Where the logs of each host and of the controller would be cut."""
        return self._run.surveys

    def choose_local(self) -> target_choice.TargetChoice:
        """Choose among the logs of the hosts and of the controller."""
        return self._run.choose_target()

    def look_around(self, _point: Point) -> stored_task.AroundPoint:
        """Find what the repository has at and before the point. The module parses it from the typed text."""
        return self._run.call(stored_task.find_stored_point, self._repository, str(self._request.until))

    def describe(self, name: str) -> Description:
        """List the files of a backup or a log of the repository, and read its last event."""
        return self._run.call(stored_task.describe_stored, self._repository, name)

    # The storage

    def _choose(self, name: str, warnings: t.Sequence[str] = ()) -> None:
        """Make a backup or a log of the repository the source of the plan, and report its files as a host would."""
        run, description = self._run, self._search.describe(name)
        files = blueprint.Blueprint.unpack(description["blueprint"])
        with run.update_report(REPOSITORY) as report:
            # No node of a clone may start with the passwords of the original.
            report.blueprint = dataclasses.replace(files, is_draft=bool(self._request.clone_of)).pack()
            report.later = description["later"]
            report.target_lines = [*description["lines"], *warnings]
        source = SourceLog(machine=REPOSITORY, name=name, kept=description["kept"], is_empty=description["is_empty"])
        run.store_plan(dataclasses.replace(run.plan, source=source, backup_hosts=()))

    def download_backup(self, name: str, *, is_stored: bool) -> None:
        """Add an off-site backup to those of this host: from the repository, or with eventstore_backup_receive."""
        run, request = self._run, self._request
        self._require_linux("eventstore_backup_repository" if is_stored else "eventstore_backup_receive")
        query = run.locate_backups()._replace(backup=name)
        if is_stored:
            run.call(receive_task.from_repository, query, self._repository, check=run.request.is_dry_run)
        else:
            run.call(receive_task.with_command, query, request.receive_command, check=run.request.is_dry_run)
        self.downloaded.append(name)

    def _list_repository(self, wanted: str) -> Listing | None:
        """List the repository's backups, unless there is none or a host has a good copy of the wanted one."""
        if not self._request.repository or (not wanted and self._request.point is not None):
            return None
        for report in self._run.read_reports().values():
            if any(backup["name"] == wanted and not backup["failed"] for backup in report.backups or ()):
                return None
        return self._listing

    @functools.cached_property
    def _listing(self) -> Listing | None:
        """The backups of the repository, and its latest log. None on Windows."""
        if self._run.is_windows:
            return None
        found = self._run.call(stored_task.list_stored, self._repository)
        self._run.warnings += found.get("warnings", ())
        return found

    def _list_local_backups(self) -> list[str]:
        """List the names of the backups that any host had when the run began, or has got since."""
        names = list(self.downloaded)
        for report in self._run.read_reports().values():
            names += [backup["name"] for backup in report.backups or ()]
        return names

    def _list_offsite_backups(self) -> list[str]:
        """Run eventstore_backup_list on this host."""
        self._require_linux("eventstore_backup_list")
        return self._run.call(catalog.list_away, self._request.list_command)

    def _require_linux(self, variable: str) -> None:
        if self._run.is_windows:
            hint = "Nothing was changed. Remove it from the inventory"
            raise HostError(f"{variable} does not run on Windows", where=self._run.host, hint=hint)

    @property
    def _repository(self) -> stored_task.Access:
        """How this host opens the repository."""
        request, file = self._request, self._run.repository_settings
        return stored_task.Access(
            request.source_cluster, file, request.cluster, location=request.repository, as_of=request.repository_as_of
        )
