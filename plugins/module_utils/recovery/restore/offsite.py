# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Makes a backup or a log in off-site storage a source of a restore. Runs on the first host.

A log of the repository needs no copy on a host: its files are listed in the report of REPOSITORY, and each node
downloads those that it lacks. A backup is downloaded to this host if a point has to be found inside it, or if only the
operator's own command can get it. It is then a local backup like any other.

A restore of ``latest`` from the repository goes as follows. The module es_cut runs stored_task.py on the host.

1. In the step decide, ``find_backup`` gets the name of the repository's latest log, which is a backup and any segments
   that continue it (stored_task.list_stored). action/es_backup_find.py chooses between that and the other backups.
2. ``provide_backup`` then lists its files as a blueprint (stored_task.describe_stored), and makes it the plan's source.
   The step download is only for restore_until, and describe only counts the dropped events.
3. In the step stage, es_restore (node_restore.py) downloads the files on each host (stored_files.RepositoryStager).
"""

from __future__ import annotations

import dataclasses
import functools
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError, read_problem
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_time, read_time
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.log_name import LogName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import (
    blueprint,
    losses,
    source_choice,
    target_choice,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.candidates import (
    Candidate,
    CutFacts,
    SourceLog,
    list_candidates,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.run import RestoreRun
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.sources import REPOSITORY
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_task import (
    Description,
    FoundPoint,
)

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point


class _Stored(t.NamedTuple):
    """What the repository has: the log ``at`` the point, logs that end ``earlier``, and all its ``backups``."""

    at: FoundPoint = FoundPoint()
    earlier: t.Sequence[FoundPoint] = ()
    backups: t.Sequence[Result] = ()


class Offsite:
    """The repository and the operator's commands, during one step. ``downloaded``: the names of those backups."""

    def __init__(self, run: RestoreRun) -> None:
        """Prepare for the first host of a run. Nothing is read yet."""
        self._run, self._request = run, run.request
        self._descriptions: dict[str, Description] = {}
        self.downloaded: list[str] = []

    # A named backup

    def find_backup(self, wanted: str) -> Result:
        """Return what es_backup_find says of a name or of "latest". List the off-site backups only if needed."""
        run, request = self._run, self._request
        machines = {}
        for host in (*request.hosts, *request.other_hosts):
            backups = run.read_report(host).backups
            machines[host] = {} if backups is None else {"backups": backups}
        offsite = {}
        if request.list_command and wanted not in self._list_local_backups() and (wanted or request.point is None):
            offsite = self._list_offsite_backups()
        arguments = {
            "source": request.source_cluster,
            "backup": wanted,
            "until": request.until,
            "machines": machines,
            "away": offsite,
            "fetch": request.fetch_directory,
            "can_receive": bool(request.receive_command),
            "stored": self._list_repository(wanted),
        }
        return run.run_module("es_backup_find", arguments)

    def provide_backup(self, found: Result) -> None:
        """Make a source of the backup that ``find_backup`` has found only in off-site storage."""
        run, name, is_stored = self._run, found["name"], bool(found.get("is_stored"))
        if is_stored and self._request.point is None:
            self._choose(name)
        elif is_stored and LogName.parse(name):  # the step download looks for the point in all logs
            run.store_plan(dataclasses.replace(run.plan, backup="", backup_hosts=()))
        elif self._request.is_dry_run:
            run.store_plan(dataclasses.replace(run.plan, reads_sources=False))
        else:
            self.download_backup(name, is_stored=is_stored)
            run.store_plan(dataclasses.replace(run.plan, backup_hosts=(run.host,)))

    # A point

    def provide_point(self, point: Point) -> bool:
        """Use off-site storage if no local log has the point, or if the best one may lack events before it.

        Return True after the download of a backup: the logs then have to be surveyed, and this called, again.
        """
        try:
            target = self._run.choose_target()
        except ServiceError as refusal:
            return self._provide_missing_point(point, refusal)
        if not (target.source and point.is_time):
            return False
        if self._run.plan.is_resumed:
            kept, history = target.source["kept"], self._run.plan.history
            if target_choice.check_same_log(self._run.surveys, history, kept, is_in_doubt=target.may_lack_events):
                self._choose_log_of_interrupted_run()
        elif target.may_lack_events:
            try:
                return self._provide_more(point, Candidate.parse(target.source["machine"], target.source))
            except ModuleFailed as error:
                self._warn_of_failure(error)
        return False

    def _provide_missing_point(self, point: Point, refusal: ServiceError) -> bool:
        """Choose the repository's log or download a backup. If none is left, raise why the repository lacks it."""
        request = self._request
        if point.aside or not {source_choice.NOT_IN_LOG, source_choice.SCAVENGED}.intersection(refusal.codes):
            return False
        if self._run.plan.is_resumed and self._choose_log_of_interrupted_run():
            return False
        found, local = self._stored.at, self._list_local_backups(with_failed=False)
        if found.exact:
            return self._provide_stored_point(point)
        offsite = [*found.backups, *(self._list_offsite_backups()["away"] if request.list_command else ())]
        if name := source_choice.pick_download(refusal.codes, point, offsite, local):
            if not (name in found.backups or request.receive_command):
                hint = f"{request.nothing_was_done} Off-site backup {name} may help: set eventstore_backup_receive"
                raise ServiceError(refusal.problem, hint=hint, codes=refusal.codes)
            return self._download_if_confirmed(name, f"No local log can be restored to {point}")
        if found.problem:
            stored = read_problem(found.problem)
            text = f"{stored.text}. On the hosts, {refusal.problem}"
            raise ServiceError(text, hint=request.nothing_was_done, codes=refusal.codes, remedies=stored.remedies)
        return False

    def _provide_stored_point(self, point: Point) -> bool:
        """Choose the repository's log at the point, unless a restore left a gap there for which others have events."""
        run, found = self._run, self._stored.at
        if found.warnings and not run.plan.is_resumed:
            try:
                if name := self._pick_longer_backup(point, self._describe(found.exact)["kept"], reaches_point=True):
                    return self._download_if_confirmed(name, f"The repository's log may lack events before {point}")
                found = self._find_earlier_log(point, found.database, found.time_before) or found
            except ModuleFailed as error:
                self._warn_of_failure(error)
            source_choice.refuse_shorter_log(run.surveys, point, self._describe(found.exact)["kept"], found.time_before)
        self._choose(found.exact, found.warnings)
        return False

    def _provide_more(self, point: Point, local: Candidate) -> bool:
        """Download a backup, or choose a log of the repository, that may have more events before a time."""
        found = self._stored.at
        is_related = found.database == local.database
        if found.warnings or not is_related:  # else the segments show all that was written until then
            name = self._pick_longer_backup(point, local.offer["kept"], reaches_point=local.reaches_point)
            if name := name or self._pick_second_backup(point, local):
                return self._download_if_confirmed(name, f"The local logs may lack events before {point}")
            known = max(local.record_before.time, found.time_before if is_related else 0)
            found = self._find_earlier_log(point, local.database, known) or found
        if found.has_more_than(local):
            self._prefer_to(local, found)
        return False

    def _warn_of_failure(self, error: ModuleFailed) -> None:
        """Warn that a better source could not be read. That must not prevent a restore from the one at hand."""
        storage = "The repository" if self._request.repository else "Off-site storage"
        self._run.warnings.append(f"{storage} may have more events up to that time, but cannot be used: {error}")

    def _prefer_to(self, local: Candidate, found: FoundPoint) -> None:
        """Choose a log of the repository that has later records than a local one, if its events follow those."""
        is_same_history = local.history.is_known and local.history.began == found.history_began
        if not (is_same_history or found.follows(local)):
            self._run.warnings.append(
                "The repository has other events before that time: dropped by a restore, or possibly of the old site "
                f"after a promotion. To restore those instead, use backup_name={found.exact} without restore_until"
            )
        elif (
            self._describe(found.exact)["kept"]["last"] != local.offer["kept"]["last"]
        ):  # else it has only more elections
            end = format_time(local.record_before.time + 1)
            fallback = (
                f"The hosts lack the last of these events. To restore only what they have, use restore_until={end}"
            )
            self._choose(found.exact, [*found.warnings, fallback])

    def _find_earlier_log(self, point: Point, database: str, known: int) -> FoundPoint | None:
        """Return the repository's log whose last event is after the ``known`` time, and before the point."""
        for found in self._stored.earlier:
            if found.database == database and found.time_before > known:
                written = self._read_last_time(found.exact)
                if known < written < point.value:
                    return found._replace(warnings=[losses.format_early_end(written, point.value)])
        return None

    def _pick_longer_backup(self, point: Point, kept: CutFacts, *, reaches_point: bool) -> str:
        """Return a backup of the repository that may have more events before a time than a log; empty if none may."""
        offers = source_choice.collect_offers(self._run.surveys)  # a corrupt backup must not hide its intact copy
        local = [*self.downloaded, *(offer["name"] for offer in offers if not offer["faults"])]
        backups = [backup for backup in self._stored.backups if backup["name"] not in local]
        longer = [it["name"] for it in backups if it["database"] == kept["database"] and it["position"] > kept["end"]]
        begun = max((name for name in longer if (BackupName.parse(name).ticks or 0) < point.value), default="")
        if begun and self._read_last_time(begun) >= point.value:
            return str(begun)  # it was still being copied at that time
        return source_choice.pick_longer_backup(self._run.surveys, point, kept, backups, reaches_point=reaches_point)

    def _pick_second_backup(self, point: Point, local: Candidate) -> str:
        """Return a backup that can show whether the node of another has lagged. The command lists only their names."""
        request, witnesses = self._request, list_candidates(self._run.surveys)
        is_proven = any(log.reaches_point and log.is_marked_like(local) for log in witnesses)
        if is_proven or not (local.copied_at and request.list_command and request.receive_command):
            return ""
        names = sorted({local.name, *self._list_offsite_backups()["away"]})
        later = [name for name in names if (BackupName.parse(name).ticks or 0) >= point.value]
        return next((name for name in later[:2] if name not in self._list_local_backups()), "")

    def _choose_log_of_interrupted_run(self) -> bool:
        """Choose the repository's log that ends where the name of the restore says; return False if there is none."""
        fork = RestoreName.parse(self._run.plan.history).fork
        ends = {backup["name"]: backup["position"] for backup in self._stored.backups}
        for found in (self._stored.at, *self._stored.earlier):
            log = LogName.parse(found.exact)
            if fork and fork == (log.end if log else ends.get(found.exact)):
                self._choose(found.exact, found.warnings)
                return True
        return False

    def _download_if_confirmed(self, name: str, reason: str) -> bool:
        """Download a backup, or only note it in the plan: a mistyped time must not fetch terabytes."""
        run, stored = self._run, self._stored
        run.hosts.show(f"{reason}, so backup {name} is needed from off-site storage")
        if self._request.is_dry_run or not self._request.is_confirmed:
            run.store_plan(dataclasses.replace(run.plan, reads_sources=False, offsite_backup=name))
            return False
        self.download_backup(name, is_stored=name in (*stored.at.backups, *(each["name"] for each in stored.backups)))
        return True

    # The storage

    def _choose(self, name: str, warnings: t.Sequence[str] = ()) -> None:
        """Make a backup or a log of the repository the source of the plan, and report its files as a host would."""
        run, description = self._run, self._describe(name)
        files = blueprint.Blueprint.unpack(description["blueprint"])
        with run.update_report(REPOSITORY) as report:
            # No node of a clone may start with the passwords of the original.
            report.blueprint = dataclasses.replace(files, is_draft=bool(self._request.clone_of)).pack()
            report.later = description["later"]
            report.target_lines = [*description["lines"], *warnings]
        source = SourceLog(machine=REPOSITORY, name=name, kept=description["kept"])
        run.store_plan(dataclasses.replace(run.plan, source=source, backup_hosts=()))

    def _describe(self, name: str) -> Description:
        """List the files of a backup or a log of the repository, and read its last event."""
        if name not in self._descriptions:
            self._descriptions[name] = self._read_repository("describe_stored", backup=name)["description"]
        return self._descriptions[name]

    def _read_last_time(self, name: str) -> int:
        """Return the time of a stored log's last event; 0 if unknown. A listing says only when a backup was begun."""
        last = self._describe(name)["kept"]["last"]
        return (read_time(last["time"]) or 0) if last else 0

    @functools.cached_property
    def _stored(self) -> _Stored:
        """What the repository has around the point; nothing if there is no repository."""
        if not self._request.repository:
            return _Stored()
        result = self._read_repository("find_stored_point", until=self._request.until)
        earlier = [FoundPoint(**each) for each in result.get("earlier", ())]
        return _Stored(FoundPoint(**result["found"]), earlier, result.get("backups", ()))

    def download_backup(self, name: str, *, is_stored: bool) -> None:
        """Add an off-site backup to those of this host: from the repository, or with eventstore_backup_receive."""
        run, request = self._run, self._request
        stored = {"repository": run.repository_option, "as_of": request.repository_as_of}
        source = stored if is_stored else {"command": request.receive_command}
        arguments = {"cluster": request.source_cluster, "backup": name, **source, **run.backup_option}
        run.run_module("es_backup_receive", arguments)
        self.downloaded.append(name)

    def _list_repository(self, wanted: str) -> Result | None:
        """List the repository's backups, unless there is none or a host has a good copy of the wanted one."""
        if not self._request.repository or (not wanted and self._request.point is not None):
            return None
        for report in self._run.read_reports().values():
            if any(backup["name"] == wanted and not backup["failed"] for backup in report.backups or ()):
                return None
        return self._read_repository("list_stored").get("stored")  # Windows has none

    def _list_local_backups(self, *, with_failed: bool = True) -> list[str]:
        """List the names of the backups that any host had when the run began, or has got since."""
        names = list(self.downloaded)
        for report in self._run.read_reports().values():
            names += [backup["name"] for backup in report.backups or () if with_failed or not backup["failed"]]
        return names

    def _list_offsite_backups(self) -> Result:
        """Run eventstore_backup_list on this host. The result has the names in ``away``."""
        arguments = {"cluster": self._request.source_cluster, "command": self._request.list_command}
        return self._run.run_module("es_backup_info", arguments)

    def _read_repository(self, step: str, **options: object) -> Result:
        """Run a step of es_cut that reads the repository from this host."""
        arguments = {"cluster": self._request.source_cluster, "target": self._request.cluster, "step": step}
        arguments |= {"repository": self._run.repository_option, "location": self._request.repository}
        return self._run.run_module("es_cut", {**arguments, "as_of": self._request.repository_as_of, **options})


__all__ = ["Offsite"]
