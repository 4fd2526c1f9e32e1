# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of an upgrade and of its rollback: before the first change, before each host, and at the end."""

from __future__ import annotations

import functools
import typing as t
from dataclasses import dataclass, field

from ...module_utils.cluster.admin import backlogs
from ...module_utils.cluster.admin.client import Unauthorized
from ...module_utils.common import server_traits
from ...module_utils.common.errors import SEE_STATUS, Again, EventStoreError, Remedy, UpgradeError
from ...module_utils.common.sentences import join_names
from ...module_utils.common.versions import Version, is_release
from ...module_utils.deploy.upgrade import projection_check, routes, way_back
from ...module_utils.deploy.upgrade.new_appends import Search
from ...module_utils.deploy.upgrade.note import Note
from ...module_utils.deploy.upgrade.projection_check import Trial, Verdict
from ...module_utils.service.defining import secondary_indexes
from ..common.terminal import show

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from .upgrade_nodes import Leader, Nodes

LEADERSHIPS = 3  # under which the check of the projections is tried


@dataclass
class _Checks:
    plan: Plan
    nodes: Nodes
    note: Note
    changed: bool = False
    warnings: list[str] = field(default_factory=list)

    def _require_leader(self, version: str) -> Leader:
        """Return a leader of this version, after a switchover if necessary."""
        leader = self.nodes.find_leader()
        if not _runs(leader, version):
            self.warnings += self.nodes.move_leader(version)
            self.changed, leader = True, self.nodes.find_leader()
        if leader is None or not _runs(leader, version):
            raise UpgradeError(f"no node of {version} has stayed the leader", remedies=[SEE_STATUS])
        return leader


@dataclass
class Upgrade(_Checks):
    """The checks on the way to the new version. ``ignored``: the projections that may fault.

    ``stopped``: the hosts on which nothing ran when the play began.
    """

    pause: bool = False
    ignored: t.Sequence[str] = ()
    stopped: t.Container[str] = ()

    def review(self, *, has_begun: bool) -> Note:
        """Return the note for the hosts. Once a node has the new version, what is noted stays."""
        if self.pause and (obstacle := self.nodes.explain_no_switchover()):
            raise UpgradeError(f"Nothing was changed, because {way_back.PAUSE} needs a switchover: {obstacle}")
        note, leader = self.note, self.nodes.find_leader()
        if leader and not has_begun:
            note = note._replace(position=leader.committed)
        if leader and (not has_begun or note.projections is None):
            running = projection_check.list_running(leader.projections)
            note = note if running is None else note._replace(projections=running)
        if note.projections is None:
            hint = ". Check eventstore_admin_password" if leader and self.plan["tls"] else ""
            self.warnings.append(f"No leader has listed the projections, so the upgrade cannot check them{hint}")
        return note

    def keep_old_leader(self, hosts: t.Sequence[str]) -> None:
        """Before the stop of ``hosts``, let an old node lead if the quorum needs old nodes, and a new one cannot.

        If this fails under a new leader, es_service refuses the stop, unless the old nodes have already stalled.
        """
        old, new = self.note.old, self.note.new
        if server_traits.can_replicate(new, old) or server_traits.describe_rollback_loss(old, new):
            return
        leader = None if all(host in self.stopped for host in hosts) else self.nodes.find_leader()
        if not leader or (_runs(leader, old) and leader.name.partition("/")[0] not in hosts):
            return
        upgraded = [host for host in self.nodes.locate_in_sync(new) if host not in hosts]
        if len(upgraded) >= self.plan["quorum_size"] or self.nodes.lack_leaders_log(old):
            return
        try:
            self.warnings += self.nodes.move_leader(old, hosts)
            self.changed = True
        except EventStoreError as error:
            if backlogs.CODE in error.codes:
                raise
            self.warnings.append(f"No node of {old} was made the leader first: {error}")

    def check_before_last(self, host: str) -> None:
        """Let a new node lead, and raise UpgradeError if that breaks a projection. ``host``: the last old one."""
        if self.pause:
            self._require_leader(self.note.new)
        self._check(self._list_names(), host)

    def check_at_end(self, old_hosts: t.Sequence[str], *, was_checked: bool) -> None:
        """Check the projections, or only those that have faulted since they were checked; then announce a pause."""
        names = self._list_names()
        if was_checked and names:
            leader = self.nodes.find_leader()
            found = leader.projections.read() if leader else None
            if found:  # without an answer, any of them may have faulted
                names = [each.name for each in found if each.name in names and "Faulted" in each.status]
        self._check(names, next(iter(old_hosts), ""))
        if old_hosts:
            self._require_leader(self.note.new)
            for line in way_back.format_pause(self.plan, self.note, old_hosts, self.ignored):
                show(line)

    def describe_dry_run(self) -> None:
        if names := self._list_names():
            show(f"These projections would be checked on {self.note.new}: {join_names(names)}")
        if self.pause:
            limits = routes.describe_mixed_limits(self.note.old, self.note.new)
            show(f"{self.plan['cluster_name']}: the upgrade would pause before the last host (check mode). {limits}")

    def _list_names(self) -> list[str]:
        return [name for name in self.note.projections or () if name not in self.ignored]

    def _check(self, names: t.Sequence[str], old_host: str) -> None:
        if not names:
            return
        try:
            trials = self._watch(names)
        except EventStoreError as error:
            if backlogs.CODE in error.codes:
                raise
            if isinstance(error, Unauthorized) and not server_traits.traits(self.note.new).tls:
                self.warnings.append(
                    f"The projections were not checked for later faults: {self.note.new} lists them only for a user, "
                    f"and this check sends no password over plain HTTP. {SEE_STATUS}"
                )
                return
            raise UpgradeError(
                f"The projections could not be checked on {self.note.new}: {error.problem}",
                hint=error.hint,
                codes=error.codes,
                remedies=[*error.remedies, way_back.advise_to_ignore([*self.ignored, *names])],
            ) from error
        self.changed |= any(trial.enables for trial in trials)
        for line in projection_check.format_verdicts(trials, self.note.new):
            show(line)
        if broken := [trial for trial in trials if trial.verdict is Verdict.BROKEN]:
            raise UpgradeError.of(
                way_back.report_broken(self.plan, self.note, broken, old_host, self.ignored, self.stopped)
            )

    def _watch(self, names: t.Sequence[str]) -> list[Trial]:
        for _attempt in range(LEADERSHIPS):
            leader = self._require_leader(self.note.new)
            show(f"Waiting up to {projection_check.LONGEST_S:g} s for the projections to catch up on {leader.name}")
            is_deposed = functools.partial(self.nodes.is_deposed, leader)
            trials = projection_check.check_projections(leader.projections, names, is_deposed)
            if trials is not None:
                return trials
        raise UpgradeError(f"there were {LEADERSHIPS} elections meanwhile", remedies=[Remedy("To try again", Again())])


SearchLog = t.Callable[[str, int], Search]  # reads the log of the node with this name, from this position on


@dataclass
class Rollback(_Checks):
    """The checks on the way back. The operator has confirmed its risks if it ``is_accepted``, and perhaps an outage."""

    is_accepted: bool = False
    is_dry_run: bool = False
    accepts_outage: bool = False

    def review(self, search: SearchLog) -> int | None:
        """Judge the log before any change. Return where the next search begins; None if none is needed.

        Only an old leader keeps further appends out, so ``check_turn`` reads the rest after the switchover.
        """
        if obstacle := self._explain_no_old_leader():
            self._refuse_outage(obstacle)
        show(f"{way_back.NOT_CORRECTED}.")
        if effect := secondary_indexes.describe_going_back(self.note.new, self.note.old):
            show(f"{effect}.")
        if not routes.adds_new_appends(self.note.old, self.note.new):
            return None
        leader = self.nodes.find_leader()
        old_leads = _runs(leader, self.note.old)
        if leader is None or self.note.position is None:
            found = Search(unknown="no host has noted where the upgrade began" if leader else "no node is leader")
            self._judge(found, old_leads=old_leads)
            return None
        found = search(leader.name, self.note.position)
        if not old_leads and (obstacle := self.nodes.explain_no_switchover()):
            found = found._replace(unknown=_explain_new_leader(obstacle))
        self._judge(found, old_leads=old_leads)
        return None if found.has_found or found.unknown else min(found.end, leader.committed or 0)

    def check_turn(self, search: SearchLog, position: int | None) -> None:
        """Let an old node lead before a host goes back, and judge the log from the result of ``review`` on."""
        if server_traits.traits(self.note.old).managers:
            return
        if obstacle := self._explain_no_old_leader():
            self._refuse_outage(obstacle)
            return
        try:
            leader = self._require_leader(self.note.old)
        except EventStoreError as error:
            if backlogs.CODE in error.codes:
                raise
            if self._count_new_voters_in_need() > 1:
                self._refuse_outage(f"none of them was elected: {error.problem}")
            self.warnings.append(f"No node of {self.note.old} was made the leader first: {error}")
            if position is not None:
                self._judge(Search(unknown=_explain_new_leader(error.problem)), old_leads=False)
            return
        found = Search() if position is None else search(leader.name, position)
        if found.has_found or found.unknown:
            self._judge(found, old_leads=not self.changed)

    def _count_new_voters_in_need(self) -> int:
        """Count the new voters if they can spare none, and their leader cannot replicate to old nodes; else 0."""
        old, new = self.note.old, self.note.new
        if server_traits.can_replicate(new, old) or not _runs(self.nodes.find_leader(), new):
            return 0
        count = len(self.nodes.locate_in_sync(new))
        return count if count <= self.plan["quorum_size"] else 0

    def _explain_no_old_leader(self) -> str:
        """Say why no old node can lead, if one has to; else return "". The last new node needs no switchover."""
        count = self._count_new_voters_in_need()
        if count and self.nodes.lack_leaders_log(self.note.old):
            return "none of them can be elected, because none has the leader's log"
        obstacle = self.nodes.explain_no_switchover() if count > 1 else ""
        return obstacle and f"no switchover is possible: {obstacle}"

    def _refuse_outage(self, reason: str) -> None:
        """Raise UpgradeError, or only warn if the operator has accepted the outage."""
        old, new = self.note.old, self.note.new
        text = f"a leader of {new} cannot replicate to the nodes of {old}, and {reason}"
        if self.accepts_outage:
            self.warnings.append(f"Writes stop while a node goes back: {text}")
            return
        finish = routes.advise_to_finish(Version.parse(new), **routes.list_ending_options(self.plan))
        accept = Remedy(
            "To go back anyway, without writes while a node restarts",
            Again({"stop_cluster": self.plan["cluster_name"]}),
        )
        raise UpgradeError(
            f"No node was stopped, because going back would stop all writes: {text}",
            codes=["cannot-replicate"],
            remedies=[finish, accept],
        )

    def _judge(self, found: Search, *, old_leads: bool) -> None:
        text, refusal = way_back.judge_log(self.plan, self.note, found, old_leads=old_leads)
        if refusal is None or self.is_accepted:
            show(f"{text}.")
        elif self.is_dry_run:
            show(f"The real run would be refused: {UpgradeError.of(refusal)}")
        else:
            raise UpgradeError.of(refusal)


def _runs(leader: Leader | None, version: str) -> bool:
    return leader is not None and is_release(leader.version, version)


def _explain_new_leader(obstacle: str) -> str:
    return f"the leader still accepts them, and cannot be moved ({obstacle})"
