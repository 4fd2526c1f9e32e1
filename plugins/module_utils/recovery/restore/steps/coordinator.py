# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a restore that concern data: gather, plan, confirm, execute. schedule.py has their order.

clone_steps.py and windows_steps.py say what differs for a clone and for Windows. The decisions are elsewhere too:

- whether to begin or resume, to delete old data, or to refuse: planner.py
- which log or backup is the source: target_choice.py and source_choice.py, then offsite.py and point_search.py
- whether a node KEEPS A CHUNK or gets a copy: file_reuse.py, which staged_files.py carries out
"""

from __future__ import annotations

import dataclasses
import statistics
import typing as t

from ....common.errors import EventStoreError, Playbook, Remedy, ServiceError
from ....common.explanations import explain
from ....database import move_aside
from ....database.backup_manifest import BackupName
from ....database.restore_name import RestoreName
from ....host.coordination import ModuleFailed, Result
from ...backup import store
from ...overtaking import Seen
from ..choice import target_choice, undo
from ..choice.sources import LogQuery
from ..staging import blueprint, costs, scavenged_sources
from ..stored.stored_files import CORRUPT
from . import clone_guard, cut_task, node_restore, outcome, planner
from .offsite import Offsite
from .run import CONTROLLER, RestoreRun

if t.TYPE_CHECKING:
    from ....config.plan_types import NodePlan
    from ..choice.candidates import Offer, OfferSurvey
    from .backup_search import Found
    from .node_restore import Look, Order, RestoreOutcome
    from .plan import RestorePlan

# All other steps need an approved plan.
_PLANNING_STEPS = ("look", "decide", "survey", "download", "describe", "measure", "approve")


class Transfers(t.Protocol):
    """Gets the files from any source to the host of one task. See plugin_utils/recovery/restore_transfers.py."""

    def require_relay_space(self, needed: int) -> None:
        """Raise ServiceError if so many bytes have to pass through the controller's disk, and do not fit there."""

    def stage(self, *, is_relayed: bool) -> bool:
        """Stage the files of each node that fit. Return False if some must first be relayed by the controller."""

    def delete_old_data_and_stage(self) -> None:
        """DELETE the data of each stopped node, and stage the files that did not fit beside them."""

    def relay(self) -> bool:
        """Copy to the controller the files of this host that other hosts wait for; return whether all were intact."""

    def remove_relayed(self) -> None:
        """Delete the relayed files from the controller."""

    def keep_backup(self, node: NodePlan) -> bool:
        """Copy the restored backup from the controller to this host's backups; else warn, and return False."""


class RestoreCoordinator:
    """Does the steps for one host. A step that can change anything tells whether it has."""

    def __init__(self, run: RestoreRun, transfers: Transfers) -> None:
        """Prepare for one task. All that it knows of earlier tasks comes from ``run``."""
        self._run, self._request, self._transfers = run, run.request, transfers
        self._offsite = Offsite(run)

    def run_step(self, step: str) -> bool:
        """Do one step. Those that change a node run only with an approved plan."""
        if step not in _PLANNING_STEPS:
            self._run.require_approved_plan()
        with store.leave_unmarked(is_dry_run=self._request.is_dry_run):  # the backups of the controller
            return bool(getattr(self, step)())

    # 1. Gather

    def look(self) -> None:
        """List this host's backups and staged files, and check that its nodes would keep restored data."""
        run = self._run
        run.reset_state()
        found = self._look([run.locate_node(node)._replace(options=node["options"]) for node in self._recording_nodes])
        run.warnings += found.warnings
        with run.update_report() as report:
            report.backups, report.staged, report.clock = found.backups, dict(found.staged), found.clock

    def _look(self, orders: t.Sequence[Order]) -> Look:
        return self._run.call(node_restore.look, self._run.locate_backups(), orders)

    def decide(self) -> bool:
        """Find the backup, draft the plan of a new or resumed restore, and make an off-site backup a source."""
        run, request = self._run, self._request
        planner.check_request(request, run.hosts.read_gossip())
        backup, named = self._find_backup()
        staged, clocks = {}, []
        for report in run.read_reports().values():
            staged.update(report.staged)
            if report.clock:
                clocks.append(report.clock)
        now = statistics.median_low(clocks or [move_aside.now()])
        plan = planner.begin_or_resume(request, named, run.hosts.read_nodes(), staged, now)
        if plan.must_stage and backup.problem:
            raise planner.Refusal("", problems=[backup.problem])
        plan = dataclasses.replace(
            plan, backup=backup.name, named=named, backup_hosts=tuple(backup.hosts), reads_sources=plan.must_stage
        )
        run.store_plan(dataclasses.replace(plan, seen=self._describe_nodes()))
        if plan.must_stage and backup.is_away:
            self._offsite.provide_backup(backup)
        explain(run.plan.explain_beginning())
        return bool(self._offsite.downloaded)

    def _describe_nodes(self) -> t.Mapping[str, Seen]:
        """Return what this run has seen of each node when it began."""
        return {name: Seen.of(node) for name, node in self._run.hosts.read_nodes().items()}

    def _find_backup(self) -> tuple[Found, str]:
        """Return the backup, and the name by which a later run recognises this one."""
        backup = self._offsite.find_backup(self._request.backup)
        return backup, backup.name

    def survey(self) -> None:
        """Find the point, or the end of the backup, in each log of this host and of the controller."""
        run = self._run
        if not run.plan.reads_sources:
            return
        found = run.call(cut_task.survey, self._query)
        with run.update_report() as report:
            report.logs = found
        if run.is_first_host:
            with run.update_report(CONTROLLER) as report:
                report.logs = cut_task.survey(self._controller_query)

    def download(self) -> bool:
        """Look in off-site storage for an intact copy of the backup, or for all events before the point."""
        point = self._request.point
        if self._run.may_replace_backup:
            self._offsite.replace_corrupt_backup(self.survey)
        elif point and self._run.may_search_offsite:
            self._offsite.provide_point(point, self.survey)
        return bool(self._offsite.downloaded)

    # 2. Plan

    def describe(self) -> None:
        """Choose the source, count the events that are dropped, and list the files that this host can supply."""
        run, point = self._run, self._request.point
        if not run.plan.reads_sources:
            return
        try:
            target = run.choose_target()
            source = run.plan.source or target.source
            if target.source:
                planner.require_fit_version(
                    target.source, run.surveys.values(), run.plan.history, run.cluster["version"]
                )
            if source and run.plan.is_resumed and point and not point.aside:
                history, doubt = run.plan.history, target.may_lack_events
                if problem := target_choice.check_same_log(run.surveys, history, source["kept"], is_in_doubt=doubt):
                    raise ServiceError.of(problem)
            elif point:
                target_choice.require_no_longer_backup(run.surveys, point, target)
        except EventStoreError:
            if run.is_first_host:
                raise
            return  # the first host reports the same error, and so ends the run
        for reason in target.reasons if run.is_first_host else ():
            explain(reason)
        with run.update_report() as report:
            report.source, report.target_lines = target.source, target.lines
            if source and target.longest and target.longest.host == run.host:
                query = self._query._replace(data=[target.longest.directory])
                report.comparison = run.call(cut_task.compare, query, source["kept"])
        if run.plan.source:  # whose files are already listed
            return
        self._describe_source(run.host, target.source)
        if run.is_first_host:
            self._describe_source(CONTROLLER, target.source)

    def _describe_source(self, host: str, source: Offer | None) -> None:
        """Report the blueprint of this host or the controller, if it has the backup or a log equal to the source."""
        run, offers = self._run, []
        if self._query.until is not None:
            logs = run.read_report(host).logs
            if source and logs:
                offers = planner.list_equal_offers(source, logs["survey"], run.plan.history)
            is_source, wanted = bool(offers), "an equally intact log that gives the same events as the chosen one"
        else:
            is_source = run.is_backup_on_controller if host == CONTROLLER else host in run.plan.backup_hosts
            wanted = f"backup {run.plan.backup}"
        subject = "the controller" if host == CONTROLLER else "this host"
        if not is_source:
            explain(f"{subject} supplies no files: it does not have {wanted}")
            return
        if host == CONTROLLER:
            found = blueprint.describe(self._controller_query, offers)
        else:
            found = run.call(cut_task.describe, self._query, offers, check=run.request.is_dry_run)
        with run.update_report(host) as report:
            report.blueprint = found.blueprint
            report.source_errors = [f"{host or 'controller'}: {error}" for error in found.errors]
        if found.blueprint:
            explain(f"{subject} can supply files: it has {wanted}")

    def measure(self) -> bool:
        """Work out what each node of this host keeps, reads and transfers, and how much space it needs."""
        run, request = self._run, self._request
        sources = run.list_sources()
        if sources and run.nodes:
            order = ", then ".join(host or "the controller" for host in sources)
            explain(f"takes missing files from {order}: the nearest first, and a backup without its index last")
        with run.update_report() as report:
            for node in run.nodes:
                if sources and (cost := run.measure_node(node, sources)):
                    report.costs[run.name_node(node)] = cost
                    self._transfers.require_relay_space(cost["transfer"])
            report.returning_deletions = self._list_returning_deletions()
        return request.is_dry_run and run.plan.must_replace

    def _list_returning_deletions(self) -> list[str]:
        """List the deletions that the restore brings back, if the source is here and another host compared the logs."""
        run = self._run
        for host, report in run.read_reports().items():
            source, comparison = report.source, report.comparison
            if not (source and comparison and comparison.applied) or source["machine"] == host:
                continue
            if source["machine"] == run.host:
                return run.call(cut_task.list_applied, self._query, source["kept"], comparison.shared or 0)
            if source["machine"] == CONTROLLER and run.is_first_host:
                return cut_task.list_applied(self._controller_query, source["kept"], comparison.shared or 0)
        return []

    # 3. Confirm

    def approve(self) -> None:
        """Complete the plan and show it. Refuse it, or freeze it, which permits the deletions that it names."""
        run, request = self._run, self._request
        reports = run.read_reports()
        unused_sources = self._require_usable_source()
        work = {host: report.costs for host, report in reports.items() if report.costs}
        plan = self._add_target(dataclasses.replace(run.plan, files=run.list_sources()))
        plan = dataclasses.replace(plan, preview=(*unused_sources, *plan.preview, *costs.format_costs(work)))
        planner.require_events(request, plan)
        if problem := clone_guard.check(request, plan, run.surveys, run.hosts.read_nodes()):
            raise planner.Refusal("", problems=[problem])
        plan = planner.choose_data_to_delete(request, plan, work)
        plan = dataclasses.replace(plan, relayed_bytes=planner.count_relayed_in_outage(plan, work))
        planner.require_confirmation(request, plan)
        plan = planner.add_fork_to_name(plan, work)
        run.store_plan(dataclasses.replace(plan, is_approved=not request.is_dry_run))
        run.hosts.show_plan(plan.format_lines())

    def _require_usable_source(self) -> list[str]:
        """Return a line for each source that could not be read; raise ServiceError if that leaves none."""
        reports, errors = self._run.read_reports().values(), []
        for report in reports:
            errors += report.source_errors
        if errors and not any(report.blueprint for report in reports):
            remedies = [Remedy("To list the backups", Playbook("backups"))]
            if not self._run.plan.backup:
                remedies.append(Remedy("To repair the nodes first", Playbook("repair")))
            text = "\n".join([f"{self._request.nothing_was_done} No usable source was found:", *errors])
            raise ServiceError(text, codes=[CORRUPT], remedies=remedies)
        return [f"Not used: {error}" for error in errors]

    def _add_target(self, plan: RestorePlan) -> RestorePlan:
        """Add what the hosts have found about the source, the dropped events and the deletions that return."""
        reports, request = self._run.read_reports(), self._request
        offer = next((report.source for report in reports.values() if report.source), None)
        facts = next((report.target_lines for report in reports.values() if report.target_lines), [])
        comparison = next((report.comparison for report in reports.values() if report.comparison), None)
        if comparison is None:
            facts, shared = facts or self._explain_missing_preview(), self._find_shared_end_of_interrupted_run()
        else:
            deletions = next((it.returning_deletions for it in reports.values() if it.returning_deletions), [])
            facts, shared = (
                [*facts, *comparison.dropped, *(deletions or comparison.applied)],
                comparison.shared,
            )
        plan = dataclasses.replace(plan, source=plan.source or offer, shared=shared)
        later = outcome.list_later_events(request, plan, reports, self._run.cluster["version"])
        revival = outcome.warn_of_revival(plan, offer, comparison)
        # A run that goes on prints these at its end.
        ending = [*later, *revival] if request.is_dry_run or not (request.is_confirmed or request.other_hosts) else []
        return dataclasses.replace(plan, facts=facts, preview=(*facts, *ending), later=later, revival=revival)

    def _explain_missing_preview(self) -> list[str]:
        """Say why the dropped events are not known."""
        plan = self._run.plan
        if not plan.must_stage:
            return [f"Finishing the interrupted restore {plan.history}"]
        if plan.offsite_backup:
            return [f"Backup {plan.offsite_backup} is not downloaded yet, so the dropped events are not known"]
        if not plan.reads_sources:
            return ["A dry run downloads nothing, so the dropped events and the space needed are not known"]
        return []

    def _find_shared_end_of_interrupted_run(self) -> int | None:
        """Return the position up to which an interrupted run found the old and new logs equal; None if unknown."""
        shared = 0
        for report in self._run.read_reports().values():
            for staged in report.staged.values():
                if staged["history"] == self._run.plan.history:
                    shared = max(shared, staged["shared"])
        return shared or None

    # 4. Execute

    def stage(self) -> bool:
        """Build the new database beside the old one, while the nodes run. Note whether files must be relayed."""
        self._run.record_staging(waits=not self._stage(is_relayed=False))
        return True

    def relay(self) -> None:
        """Copy to the controller what hosts without an OpenSSH stream need from this host."""
        if self._find_refusal() or not self._transfers.relay():
            self._find_scavenged_files()

    def _find_scavenged_files(self) -> None:
        """Report the chunks that this host was to supply from a node's log, and that a scavenge has replaced since."""
        run = self._run
        packed = run.read_report(run.host).blueprint
        if not packed or run.plan.backup or not run.nodes:
            return
        try:
            found = run.call(node_restore.list_scavenged, packed)
        except ModuleFailed:  # this only improves a message, and must not keep the hosts from cleaning up
            return
        with run.update_report() as report:
            report.scavenged_files = found

    def receive(self) -> bool:
        """Stage the files that were relayed to the controller, if this host waits for any."""
        if self._find_refusal() or self._run.host not in self._run.waiting_hosts:
            return False
        self._stage(is_relayed=True)
        return True

    def _stage(self, *, is_relayed: bool) -> bool:
        """Stage the files of this host's nodes, and tell whether they are complete.

        Corruption or a full disk is left to ``abandon``, so that all hosts clean up.
        """
        run = self._run
        try:
            return self._transfers.stage(is_relayed=is_relayed)
        except (ServiceError, ModuleFailed) as error:
            failure = error.result if isinstance(error, ModuleFailed) else error.facts()
            if run.plan.is_resumed or not {CORRUPT, costs.NO_SPACE}.intersection(failure.get("codes", ())):
                raise
        with run.update_report() as report:
            report.refusal = {key: failure[key] for key in ("msg", "codes", "remedies") if key in failure}
        return False

    def _find_refusal(self) -> Result | None:
        """Return the failure of a host that could not stage its files; None if all could. A lost report is an error."""
        return next((report.refusal for report in self._run.read_reports().values() if report.refusal), None)

    def abandon(self) -> None:
        """If any host has refused to stage its files, delete the staged files of this one, and fail."""
        refusal = self._find_refusal()
        if refusal is None:
            return
        for node in self._run.nodes:
            self._run.call(node_restore.abandon, self._run.order(node))
        if self._run.is_first_host:
            self._transfers.remove_relayed()
        raise ModuleFailed({**(self._blame_scavenge() or refusal), "failed": True})

    def _blame_scavenge(self) -> Result | None:
        """Return the failure that names a scavenge, if one has replaced files that a host could not get; else None."""
        reports = self._run.read_reports()
        replaced = {host: report.scavenged_files for host, report in reports.items()}
        for host in self._request.hosts:
            if error := scavenged_sources.report_scavenge(reports[host].missed_files, replaced):
                return error.facts()
        return None

    def confirm(self) -> None:
        """Fail if another run has worked on this host's nodes since the plan. Staging can take hours."""
        for node in self._run.nodes:
            self._confirm(self._run.order(node))

    def _confirm(self, order: Order) -> None:
        self._run.call(node_restore.confirm, order, needs_files=self._run.plan.must_replace)

    def _require_no_refusal(self) -> None:
        """Raise ModuleFailed if a host could not stage its files. Every step that deletes data checks this itself."""
        if refusal := self._find_refusal():
            text = f"The nodes are stopped, and still have their old data: {refusal['msg']}"
            raise ModuleFailed({**refusal, "msg": text, "failed": True})

    def discard(self) -> bool:
        """DELETE the old data of this host's stopped nodes if the plan says so, and stage the rest of the backup."""
        self._require_no_refusal()
        run = self._run
        if run.host not in run.plan.delete_data_on:
            return False
        run.hosts.show(f"{run.host}: deleting the old data, then copying the backup")
        self._transfers.delete_old_data_and_stage()
        return True

    def replace(self) -> bool:
        """Move the data of this host's stopped nodes to before-restore-TIME, and the staged files into their place."""
        self._require_no_refusal()
        run, changed = self._run, False
        for node in run.nodes:
            done = self._replace(run.order_stopped(node))
            run.warnings += done.warnings
            if done.is_changed:
                run.hosts.show(f"{run.name_node(node)}: {done.describe()}")
                changed = True
        return changed

    def _replace(self, order: Order) -> RestoreOutcome:
        return self._run.call(node_restore.replace, order)

    def review(self) -> None:
        """Describe the logs that were set aside on this host. Only now do they have the last events."""
        run = self._run
        if not self._recording_nodes:
            return
        with run.update_report() as report:
            try:
                report.review = run.call(cut_task.review, self._query.data, run.plan.history)
            except ModuleFailed as failed:  # the restore itself has succeeded
                unread: OfferSurvey = {
                    "offers": [],
                    "unread": [f"{run.host}: {failed}"],
                    "ambiguous": [],
                    "histories": [],
                }
                report.review = undo.Review(survey=unread, replaced=list(self._query.data))

    def advise(self) -> outcome.Advice:
        """Return the advice for the end, whose last line is the command that undoes the restore, or why none does."""
        run, request = self._run, self._request
        run.require_approved_plan()
        if request.other_hosts:
            return outcome.build(run, "There is nothing to undo: the other nodes give these all later events again.")
        lines = undo.format_undo(self._find_undo(), request.cluster, request.lost_hosts, run.cluster["version"])
        return outcome.build(run, *lines)

    def _find_undo(self) -> undo.Undo:
        """Find the set-aside log that undoes the restore."""
        return undo.find(self._run.reviews)

    def finish(self) -> bool:
        """Delete the derived backups and relayed files that only the restore has needed, and then record its end."""
        run, request, changed = self._run, self._request, False
        if request.point is not None and (cluster := self._find_derived_backups()):
            with run.state.lock_note("restore cuts"):  # hosts may share the directory
                run.call(cut_task.remove, self._query._replace(cluster=cluster), check=run.request.is_dry_run)
                if run.is_first_host:
                    cut_task.remove(self._controller_query._replace(cluster=cluster))
        if run.is_first_host:
            self._transfers.remove_relayed()
        for node in self._recording_nodes:
            changed |= self._finish(run.order(node))
        if run.is_first_host and request.restore_again and not run.plan.must_replace:
            raise planner.Refusal(
                "restore_again was given, but this run has only finished the interrupted restore "
                f"{run.plan.history}. The cluster is healthy, and has all events written since. Run the "
                "playbook again only if you want to take these away."
            )
        return changed

    def _finish(self, order: Order) -> bool:
        return self._run.call(node_restore.finish, order, check=self._run.request.is_dry_run)

    def _find_derived_backups(self) -> str:
        """Return the cluster among whose backups this host may have derived ones, as 2.3.0 made them; else empty."""
        backups = self._run.read_report(self._run.host).backups or ()
        return self._request.cluster if any(BackupName.parse(each["name"]).is_cut for each in backups) else ""

    def tidy(self) -> bool:
        """Delete a before-restore-TIME without data, and let one host keep a backup that only the controller has."""
        run, changed = self._run, False
        review = run.read_report(run.host).review
        for node, old_log in zip(run.nodes, review["replaced"] if review else ()):
            if not old_log:
                changed |= run.call(node_restore.remove_empty_old_data, run.order(node), check=run.request.is_dry_run)
        return self._keep_backup() or changed

    def _keep_backup(self) -> bool:
        """Copy a restored backup that only the controller has to one host; return whether this one has got it."""
        run, request = self._run, self._request
        is_only_on_controller = request.point is None and not run.plan.backup_hosts and run.is_backup_on_controller
        is_chosen = run.host == run.find_host_with_nodes(request.hosts)
        return is_only_on_controller and is_chosen and self._transfers.keep_backup(run.nodes[0])

    def summarize(self) -> list[str]:
        """Say which database the cluster now has, up to which event, and where later events are."""
        source = self._run.plan.source or self._read_restored_log()
        return outcome.format_summary(self._run, source["kept"] if source else None, move_aside.now())

    def _read_restored_log(self) -> Offer | None:
        """Describe the log of this host's node up to the end of the restore, for a run that has needed no source."""
        history = self._run.plan.history
        if not (fork := RestoreName.parse(history).fork):
            return None
        try:
            offers = self._run.call(cut_task.survey, self._query._replace(backup="", until=str(fork)))["survey"][
                "offers"
            ]
        except ModuleFailed:  # the restore itself has succeeded
            return None
        return next((offer for offer in offers if offer["history"] == history), None)

    # Shared by the steps

    @property
    def _recording_nodes(self) -> list[NodePlan]:
        """The nodes of this host that record the restore as their new history. With --limit, the history stays."""
        return [] if self._request.other_hosts else self._run.nodes

    @property
    def _query(self) -> LogQuery:
        return self._run.query_logs()

    @property
    def _controller_query(self) -> LogQuery:
        """The same for the backups of the controller."""
        return self._query._replace(path=self._request.fetch_directory, data=())
