# SPDX-License-Identifier: GPL-3.0-or-later
"""The service for continuous backup: asks a machine's nodes what is committed, and uploads that from the leader.

No file of a node is open during an upload, except for the chunks of an unmanaged one. A single node has no successor,
so the end of its log is also read after it has stopped, when a restore may be exchanging the files.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import math
import os
import signal
import threading
import time
import typing as t
from pathlib import Path

from ...cluster.gossip import members, query
from ...common import data_files, explanations
from ...common.errors import EventStoreError, FormatError, Playbook, Remedy, ServiceError
from ...common.http import sweep, tls
from ...common.quantities import read_duration
from ...common.versions import drop_suffix
from ...database import checkpoints, chunk_files, emptiness, history_marker, unmanaged
from ...database.findings import refuse_log
from ...database.log.reader import Log
from ...host import procfs
from ..backup.lookup import CONTESTED
from ..repository import continuous_note, node_upload, shipper, standing, storage
from ..repository.held_chunks import MOST, HeldChunks
from ..repository.sender import Sender
from ..repository.shipper import Shipper
from ..repository.standing import Defect, OwnLog
from . import results, timers, units
from .settings import has_single_node

if t.TYPE_CHECKING:
    from ...config.plan_types import Cluster
    from ..repository.segments import Segment
    from .settings import JobNode, JobSettings


# A scavenge rewrites the chunk that its point has completed within seconds, so a new chunk is looked for so often.
LOOK_S = 0.5
# A node that does not lead is asked so often, so that an election or a restart does not cost a second interval.
STANDBY_S = 2.0
# The log of a single node that does not answer is looked at so often.
SILENT_LOOK_S = 5.0
# The repository is read again to notice and refill what it has lost. Listings cost money, so the pause grows with the
# number of files, up to REVIEW_S. So often is a missing backup started again, too.
SHORTEST_REVIEW_S, _REVIEW_S_PER_FILE, REVIEW_S = 240.0, 0.25, 3600.0
REVIEW_WAIT_S = 1.0  # by so much may such a reading delay an upload
# A new leader that cannot read the repository within this time does not know what it has, and counts all as at risk.
FIRST_READING_S = 5.0
# So often are only the names of the backups and epochs listed: normally, and while a backup is awaited.
BACKUP_LOOK_S, _AWAITED_LOOK_S = 60.0, 10.0
_GOSSIP_S, _HURRY_S, _WATCH_S = 5.0, 10.0, 0.2
_OTHER_DIRECTORY = str(Remedy("If the node uses another directory now", Playbook("site")))


class Term(t.NamedTuple):
    """Changes with each restart of a node, and with each election."""

    instance_id: str
    epoch_id: str


class Role(t.NamedTuple):
    """What a node that is in sync says of itself. ``last_commit`` is None for a single node, which commits all."""

    is_leader: bool
    term: Term
    last_commit: int | None
    version: str = ""


class Outcome(t.NamedTuple):
    """The state of the uploads, as the result of a job: ``code`` is empty if all is well."""

    code: str
    text: str


class _Debt(t.NamedTuple):
    """The ``position`` that the repository must have before a former leader counts as current, and when to look."""

    position: int
    look_at: float


class _LogEnd(t.NamedTuple):
    """The ``position`` in writer.chk, and the ``inode`` of that file, which changes when the data are exchanged."""

    inode: int
    position: int

    @classmethod
    def read(cls, db: Path) -> _LogEnd:
        """Look at the log in a directory; raise FileNotFoundError if it has none."""
        inode = (db / data_files.WRITER).stat().st_ino
        return cls(inode, checkpoints.read_checkpoint(db, data_files.WRITER) or 0)


class _Silence(t.NamedTuple):
    """The last look at a single node that does not answer. ``settled``: the log for which nothing is left to do."""

    looked_at: float = -math.inf
    settled: _LogEnd | None = None
    outcome: Outcome | None = None


class _Reading(t.NamedTuple):
    """An open repository, and what it has of the node's ``own`` log."""

    repository: storage.Repository
    holdings: shipper.Holdings
    own: OwnLog


def read_role(gossip: members.ClusterInfo, cluster_size: int) -> Role | None:
    """Return a node's role from its own gossip; None unless it leads or follows.

    In any other state, its commit position can be in records that it is about to discard.
    """
    own = gossip.own
    if own is None or not own.is_alive or not (own.is_in_sync or own.state == members.REPLICA):
        return None
    is_alone = cluster_size == 1 and len(gossip.members) == 1
    last_commit = None if is_alone else own.last_commit_position
    return Role(own.is_master, Term(own.instance_id, own.epoch_id), last_commit, drop_suffix(own.es_version))


class RoleReader:
    """Asks a node for its role, which needs no credentials, and says in the journal why it has none."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        """Prepare to ask the node of this name whether it leads or follows."""
        self._cluster = cluster
        self._node = next(each for each in query.read_endpoints(cluster["endpoints"], names=True) if each.name == name)
        self._access: sweep.Access | None = None
        self._last_reason = ""

    def ask(self) -> Role | None:
        """Return the node's role; None if it does not answer or is not in sync."""
        node, trust = self._node, self._cluster["tls"]
        if trust and self._access is None:  # kept, because the CAs of a system take long to load
            self._access = sweep.Access(tls.build_context_from_path(trust["ca"]))
        with sweep.Sweeper(self._access) as sweeper:
            (answer,) = sweeper.sweep([sweep.Request(node.address, "/gossip", node.server_name)], timeout_s=_GOSSIP_S)
        if answer.error:
            self._access = None  # the node may have a certificate of a new CA
            role, reason = None, f"does not answer at {node.address}: {answer.text}"
        else:
            gossip = members.parse(answer.body, where=f"{node.address}/gossip")
            role = read_role(gossip, self._cluster["cluster_size"])
            reason = "" if role else "is neither a leader nor a follower"
        if reason and reason != self._last_reason:
            explanations.explain(f"{node.name} {reason}")
        self._last_reason = reason
        return role


class Uploader:
    """The continuous backup of one node. ``ask`` returns its present role, and ``start_backup`` does not wait.

    ``is_behind``: the last round of the service's previous run has failed. ``node``: the name for its segments.
    ``is_single``: the inventory has no other node. Once the node answers, its gossip decides that.
    """

    def __init__(
        self,
        db: Path,
        ask: t.Callable[[], Role | None],
        open_repository: t.Callable[[], storage.Repository],
        start_backup: t.Callable[[], object],
        *,
        is_behind: bool = False,
        node: str = "",
        is_single: bool = False,
    ) -> None:
        """Prepare the continuous upload of the log in ``db``. The repository is not opened yet."""
        self._db, self._ask, self._open_repository, self._start_backup = db, ask, open_repository, start_backup
        self._session: _Session | None = None
        self._backup_due_at, self._round_at = 0.0, -math.inf
        self._was_unreadable, self._has_led, self._is_behind = False, False, is_behind
        self._debt: _Debt | None = None
        self._node, self._held = node, HeldChunks(db)
        self._is_time_proven = False  # a follower's time of the last upload is only an assumption
        self._is_single = is_single
        self._silence: _Silence | None = None
        self._process: unmanaged.Writer | None = None  # of a single node that leads

    @property
    def is_node_silent(self) -> bool:
        """True while a single node does not answer."""
        return self._silence is not None

    def compute_pause(self, interval_s: float) -> float:
        """Return the seconds until the next round is due; 0 if it is."""
        if self._has_completed_chunk() or (self._process and not procfs.is_running(*self._process)):
            interval_s = LOOK_S
        elif not self._has_led or (self._session and (self._session.review or not self._session.review_at)):
            interval_s = min(interval_s, LOOK_S if unmanaged.is_unmanaged(self._db) else STANDBY_S)
        elif self._session:  # a long interval must not delay the news that the repository is empty
            interval_s = min(interval_s, SHORTEST_REVIEW_S)
        return max(0.0, self._round_at + interval_s - time.monotonic())

    def run_round(self) -> Outcome | None:
        """Upload all that is committed now, and note the time. Return None if the node is in no state to tell."""
        began, self._round_at = time.time(), time.monotonic()
        # Also for a node that never answers: without its note, the followers' would say that nothing is at risk.
        if os.path.exists(self._db / data_files.WRITER):
            with contextlib.suppress(OSError):  # a full data disk must not end the uploads
                continuous_note.create_if_missing(self._db)
        outcome = self._try_round()
        if self._silence:  # the time stays old, because the node may be running on other data
            self._silence = self._silence._replace(outcome=outcome)
            return outcome
        if outcome is None:
            self._has_led = False
            return None
        is_shared = outcome.code == CONTESTED and self._session and self._session.shipper.is_restorable
        self._is_behind = bool(outcome.code) and not is_shared
        if not self._is_behind:
            self._note_time(began)
        return outcome

    def run_last_round(self) -> Outcome | None:
        """Upload what is left at a shutdown of the host, which systemd allows ``units.LAST_UPLOAD_S``.

        A single node can still be running, as in a container. The uploads then go on until its process has ended.
        """
        while True:
            is_running = self._is_single and unmanaged.find_writer(self._db)
            if self._silence:
                self._silence = self._silence._replace(looked_at=-math.inf)
            outcome = self.run_round()
            if not is_running:
                return outcome
            time.sleep(LOOK_S)  # between two uploads, while the node still writes

    def _note_time(self, oldest_at_risk: float | None) -> None:
        """Record the time from which the repository lacks the log; None if it lacks nothing."""
        now, self._is_time_proven = time.time(), self._has_led
        with contextlib.suppress(OSError):  # the time then stays old, which raises the alert
            continuous_note.renew(self._db, now if oldest_at_risk is None else min(now, oldest_at_risk))

    def _try_round(self) -> Outcome | None:
        """Do what the node's role asks for, and turn an error into an outcome."""
        try:
            role = self._ask()
            self._has_led = bool(role and role.is_leader)
            self._watch_single_node(role)
            self._follow_owner(role)
            if role and role.is_leader:
                outcome = self._lead(role)
            elif self._silence:
                outcome = self._look_at_silent_node(self._silence)
            else:
                if not unmanaged.is_unmanaged(self._db):
                    self.close()
                outcome = role and self._follow(role)
        except (FormatError, FileNotFoundError) as error:
            # Once is normal: a new chunk is missing for a moment, and a scavenge replaces files.
            if not self._was_unreadable:
                self._was_unreadable = True
                return None
            self.close()
            return Outcome("failed", str(error))
        except EventStoreError as error:
            return Outcome(next(iter(error.codes), "failed"), str(error))
        except OSError as error:
            return Outcome("failed", f"{error.filename}: {error.strerror}")
        self._was_unreadable = False
        return outcome

    def _watch_single_node(self, role: Role | None) -> None:
        """Keep track of whether a single node answers, and of its process, whose end makes a round due at once."""
        if role is None:
            self._process = None
            self._silence = (self._silence or _Silence()) if self._is_single else None
            return
        self._is_single, self._silence = role.last_commit is None, None
        if self._process and not procfs.is_running(*self._process):
            self._process = None
        if self._is_single and not (self._session and self._session.term == role.term):
            self._process = unmanaged.find_writer(self._db)

    def _look_at_silent_node(self, last: _Silence) -> Outcome | None:
        """Upload the rest of the log of a single node that does not answer, unless that has been done."""
        now = time.monotonic()
        if now < last.looked_at + SILENT_LOOK_S:
            return last.outcome
        self._silence, end, outcome = last._replace(looked_at=now), None, None
        try:
            end = _LogEnd.read(self._db)
            if end == last.settled:
                return last.outcome
            session, version = self._session, ""
            if session and session.inode == end.inode and session.shipper.is_in_last_epoch():
                self._upload_rest(session, end)  # first, because the host may be shutting down
                version = session.version
            if unmanaged.find_writer(self._db):  # it is starting or stopping, so this is not the end of its log
                return None
            # The operator may delete the data after this verdict, so it must not rest on an old listing.
            if session := self._prepare_stopped_session(version):
                self._upload_rest(session, end)
                outcome = _judge_stopped(session, end)
        except (FormatError, FileNotFoundError) as error:
            with contextlib.suppress(FormatError, FileNotFoundError):  # a restore is exchanging the files
                if _LogEnd.read(self._db) == end and not unmanaged.find_writer(self._db):
                    outcome = Outcome("failed", f"the end of the log is not uploaded: {error}")
            end = end if outcome else None
        self._silence = _Silence(now, end)
        if not unmanaged.is_unmanaged(self._db):
            self.close()
        return outcome

    def _prepare_stopped_session(self, version: str) -> _Session | None:
        """Read what the repository has of a stopped node's log; None if the node has not run since a restore."""
        self.close()
        own = OwnLog.read(self._db)
        if own.branch and own.branch.spans[-1].epoch.time < own.history.began:
            return None
        repository = self._open_repository()
        found = _Reading(repository, shipper.list_holdings(repository, own), own)
        role = Role(is_leader=False, term=Term("", ""), last_commit=None, version=version)
        self._session = _Session(found, Shipper(self._db, found.holdings, self._node, self._held), self._db, role)
        return self._session

    def _upload_rest(self, session: _Session, end: _LogEnd) -> None:
        """Upload a single node's log to its end, all of which is committed, unless another log has replaced it."""
        is_foreign = session.shipper.defect in (Defect.OTHER_DATABASE, Defect.SUPERSEDED)
        while not is_foreign and (upload := session.shipper.read_next(end.position - 1)):
            if _LogEnd.read(self._db).inode != end.inode:  # writer.chk is the first file that a restore moves
                raise refuse_log("was exchanged while it was read", self._db)
            session.send(upload)

    def _follow_owner(self, role: Role | None) -> None:
        """Check that an unmanaged node still is a single one with these data, and open its active chunk."""
        if not (role and unmanaged.is_unmanaged(self._db)):
            self._held.release()
        elif role.last_commit is not None:
            problem = "the node has become part of a cluster, which cannot be unmanaged"
            raise ServiceError(problem, codes=[unmanaged.MISMATCH], remedies=[unmanaged.TAKE_OVER])
        elif self._session and self._session.term == role.term:
            self._hold_chunks(self._session)
        else:
            log = Log(self._db)
            if [epoch.id for epoch in log.epochs[-1:]] != [role.term.epoch_id]:
                raise refuse_log("is not the log of the node that answers", self._db, _OTHER_DIRECTORY)
            self._held.hold(max(0, log.chunks[-1].last - MOST // 2), role.term.epoch_id)
            # No other node takes over meanwhile, so a restart does not wait for another reading of the repository.
            session = self._session
            if session and session.version == role.version and session.shipper.follow_restart(role.term.epoch_id):
                session.term = role.term

    def watch_chunks(self, ended: threading.Event) -> None:
        """Open each new chunk of an unmanaged node at once, until the service has ended."""
        while not ended.wait(_WATCH_S):
            self._held.open_new()

    def _hold_chunks(self, session: _Session) -> None:
        """Keep the next chunks of an unmanaged node open."""
        if unmanaged.is_unmanaged(self._db):
            self._held.hold(session.shipper.position // session.shipper.chunk_size, session.term.epoch_id)

    def _follow(self, role: Role) -> Outcome | None:
        """Leave the uploads to the leader. After a failure or a backlog, return None until the repository has it.

        Otherwise each election during an outage would make the time at risk begin again at 0.
        """
        if self._is_behind and role.last_commit is not None:
            debt = self._debt or _Debt(role.last_commit, look_at=0.0)
            if time.monotonic() < debt.look_at:
                return None
            self._debt = debt._replace(look_at=time.monotonic() + BACKUP_LOOK_S)
            holdings = _Review(self._open_repository, OwnLog.read(self._db)).await_result().holdings
            if (now := self._ask()) is None or now.term != role.term:
                return None
            stored = Shipper(self._db, holdings)
            is_stored = stored.is_restorable and stored.position > min(debt.position, role.last_commit)
            if not (is_stored or emptiness.is_empty(self._db)):
                return None
        self._debt = None
        return Outcome("", "the leader's host uploads the log")

    def _lead(self, role: Role) -> Outcome | None:
        """Upload the segments of a leader, and say whether a restore would get them."""
        self._debt = None
        session = self._prepare_session(role)
        if session is None:
            return None
        last_commit = role.last_commit
        if last_commit is None:
            last_commit = (checkpoints.read_checkpoint(self._db, data_files.WRITER) or 0) - 1
        if session.shipper.defect is Defect.OTHER_DATABASE:
            session.is_empty = session.watch.is_empty()
            return self._judge(session)
        while session.shipper.position <= last_commit:
            if not self._is_still_leading(role):
                return None
            session.is_empty = session.watch.is_empty()
            upload = session.shipper.read_next(last_commit)
            if self._is_behind or not session.shipper.is_restorable:
                self._note_risk(session)
            if upload is None:
                break
            self._is_behind = True
            session.send(upload)
            self._hold_chunks(session)
        if session.shipper.position <= last_commit and role.last_commit is not None:
            raise refuse_log(f"lacks position {last_commit}, which the node has committed", self._db, _OTHER_DIRECTORY)
        return self._judge(session)

    def _prepare_session(self, role: Role) -> _Session | None:
        """Return the upload state of this period as leader, rereading the repository when due; None if it is over."""
        if self._session and self._session.term != role.term:
            self.close()
        session = self._session
        if session and time.monotonic() <= session.review_at:
            return session
        review = session.review if session else None
        review = review or _Review(self._open_repository, OwnLog.read(self._db))
        if session and not review.ends_within(0.0 if session.review else REVIEW_WAIT_S):
            session.review = review
            return session
        self.close()
        found = self._await_reading(review, is_proven=self._is_time_proven or role.last_commit is None)
        if not self._is_still_leading(role):
            return None
        found.holdings.segments.extend(review.sent_meanwhile)
        if found.holdings.history:
            history_marker.record_unmanaged(self._db, found.holdings.history, role.version)
        self._session = _Session(found, Shipper(self._db, found.holdings, self._node, self._held), self._db, role)
        self._note_risk(self._session)
        return self._session

    def _await_reading(self, review: _Review, *, is_proven: bool) -> _Reading:
        """Return what the repository has. While nothing is known to be there, the whole log counts as at risk."""
        beginning = shipper.date_position(Log(self._db), 0)
        if not (is_proven or review.ends_within(FIRST_READING_S)):
            results.note_new_leader(str(self._db))
            self._note_time(beginning)
        try:
            return review.await_result()
        except EventStoreError as error:
            if not is_proven or isinstance(error, (storage.LostRepository, storage.NoRepository)):
                self._note_time(beginning)
            raise

    def _note_risk(self, session: _Session) -> None:
        """Take the time at risk from where the repository ends, so that no election or restart sets it back."""
        self._note_time(None if session.is_empty else session.shipper.find_oldest_at_risk())

    def _is_still_leading(self, role: Role) -> bool:
        """Ask the node again before its files are opened, because the storage can have taken long."""
        now = self._ask()
        return now is not None and now.is_leader and now.term == role.term

    def _judge(self, session: _Session) -> Outcome:
        """Say whether a restore would get the uploaded log, and start a backup if that is what it lacks."""
        defect = None if session.is_empty else session.shipper.defect
        if time.monotonic() >= session.looked_at + (
            _AWAITED_LOOK_S if defect and defect.needs_backup else BACKUP_LOOK_S
        ):
            reading = session.reading
            if shipper.has_news(reading.repository, reading.own, reading.holdings):
                session.review_at = 0.0
            session.looked_at = time.monotonic()
        if defect is None:
            self._backup_due_at = 0.0
            return Outcome("", "the committed log is in the repository")
        if not defect.needs_backup:
            return Outcome(CONTESTED, str(ServiceError.of(defect.report(session.reading.repository.rclone.cluster))))
        outcome = Outcome(standing.NEEDED, f"{defect.value}. The backup job has been started")
        if time.monotonic() >= self._backup_due_at and session.review_at:
            self._backup_due_at = time.monotonic() + REVIEW_S
            results.note(str(self._db), units.CONTINUOUS, *outcome)  # the job then does not wait for other hosts
            self._start_backup()
        return outcome

    def _has_completed_chunk(self) -> bool:
        """Tell whether the leader has left a chunk that is not uploaded, without opening a file."""
        if self._session is None:
            return False
        following = self._session.shipper.position // self._session.shipper.chunk_size + 1
        if not os.path.exists(self._db / chunk_files.format_name(following)):
            return False
        # Without a quorum or a storage, the chunk stays behind, and the normal interval is enough.
        deadline = self._session.hurry_until.get(following)
        if deadline is None:
            deadline = time.monotonic() + _HURRY_S
            self._session.hurry_until = {following: deadline}
        return time.monotonic() < deadline

    def close(self) -> None:
        """End rclone, and forget what the repository has."""
        if self._session:
            self._session.sender.close()
        self._session = None


class _Review:
    """Reads the repository in a thread, so that a leader can go on uploading. ``sent_meanwhile``: what it may miss."""

    def __init__(self, open_repository: t.Callable[[], storage.Repository], own: OwnLog) -> None:
        """Begin to list a database's backups and segments in the repository, in a background thread."""
        self.sent_meanwhile: list[Segment] = []
        self._result: concurrent.futures.Future[_Reading] = concurrent.futures.Future()
        threading.Thread(target=self._read, args=(open_repository, own), daemon=True).start()

    def _read(self, open_repository: t.Callable[[], storage.Repository], own: OwnLog) -> None:
        """Open and list the repository, and keep the result or the error for ``await_result``."""
        try:
            repository = open_repository()
            holdings = shipper.list_holdings(repository, own, may_object=True)
        except BaseException as error:  # await_result raises it
            self._result.set_exception(error)
        else:
            self._result.set_result(_Reading(repository, holdings, own))

    def ends_within(self, seconds: float) -> bool:
        """Wait at most so long for the result, and tell whether it is there."""
        return bool(concurrent.futures.wait([self._result], seconds).done)

    def await_result(self) -> _Reading:
        """Return what the repository has; raise StorageError if it could not be read."""
        return self._result.result()


class _Session:
    """What an uploader keeps while its node leads in one term. ``is_empty``: no client is known to have written."""

    def __init__(self, reading: _Reading, uploads: Shipper, db: Path, role: Role) -> None:
        """Set up the uploads for one term in which the node leads, from a listing of the repository."""
        self.reading, self.term, self.watch = reading, role.term, emptiness.Watch(db)
        self.is_empty = self.watch.is_empty()
        self.version, self.inode = role.version, _LogEnd.read(db).inode
        self.shipper, self.sender = uploads, Sender(reading.repository.rclone)
        self.review: _Review | None = None
        self.looked_at = time.monotonic()
        self.review_at = self.looked_at + min(
            REVIEW_S, max(SHORTEST_REVIEW_S, reading.holdings.files * _REVIEW_S_PER_FILE)
        )
        self.hurry_until: dict[int, float] = {}

    def send(self, upload: shipper.Upload) -> None:
        """Store a segment, and go on after it."""
        self.sender.send(upload.segment.path, upload.content)
        self.shipper.confirm(upload)
        if self.review:
            self.review.sent_meanwhile.append(upload.segment)


def _judge_stopped(session: _Session, end: _LogEnd) -> Outcome | None:
    """Say whether a restore would get all of a stopped node's log; None if not, but no client has written to it."""
    defect = session.shipper.defect
    if defect is None:
        return Outcome("", f"the node does not answer. Its log is uploaded to its end, position {end.position}")
    code = standing.NEEDED if defect.needs_backup else CONTESTED
    return None if session.is_empty else Outcome(code, f"the node has stopped, and {defect.value}. Keep its data")


def run(settings: JobSettings, watched: t.Sequence[str]) -> None:
    """Upload at the interval until one of the ``watched`` files changes, and once more if the host shuts down.

    After a change, systemd starts the service again.
    """
    interval_s = t.cast(float, read_duration(settings["schedules"][units.CONTINUOUS]))  # the plan has checked it
    watched = [*watched, settings["repository"]]
    versions = list(map(_read_version, watched))
    uploaders = {node["data"]: _make_uploader(settings, node) for node in settings["nodes"]}
    reported: dict[str, Outcome | None] = {}
    with contextlib.ExitStack() as stack:
        ended = threading.Event()
        stack.callback(ended.set)
        for data, uploader in uploaders.items():
            stack.callback(uploader.close)
            if unmanaged.is_unmanaged(data):
                threading.Thread(target=uploader.watch_chunks, args=(ended,), daemon=True).start()
        shutdown = stack.enter_context(_notice_shutdown())
        while (is_last := shutdown.is_set()) or versions == list(map(_read_version, watched)):
            for data, uploader in uploaders.items():
                if not is_last and uploader.compute_pause(interval_s):
                    continue
                outcome = uploader.run_last_round() if is_last else uploader.run_round()
                if outcome and outcome != reported.get(data):
                    explanations.explain(outcome.text)
                    results.note(data, units.CONTINUOUS, *outcome)
                if outcome is None or uploader.is_node_silent:
                    results.note_absent_node(data)
                reported[data] = outcome
            if is_last:
                return
            time.sleep(min(LOOK_S, *(uploader.compute_pause(interval_s) for uploader in uploaders.values())))


@contextlib.contextmanager
def _notice_shutdown() -> t.Iterator[threading.Event]:
    """Set an event if systemd stops the service for a shutdown of the host. Any other stop ends it at once."""
    shutdown = threading.Event()

    def stop(number: int, _frame: object) -> None:
        """Die of the signal, unless the host is shutting down."""
        if timers.is_machine_staying_up():
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
        shutdown.set()

    before = signal.signal(signal.SIGTERM, stop)
    try:
        yield shutdown
    finally:
        signal.signal(signal.SIGTERM, before)


def _make_uploader(settings: JobSettings, node: JobNode) -> Uploader:
    """Return the uploader of one node in the settings of the jobs."""
    return Uploader(
        Path(node["data"]),
        RoleReader(settings["cluster"], node["name"]).ask,
        functools.partial(node_upload.open_stored, settings["repository"], settings["cluster"]["name"]),
        functools.partial(timers.run_systemctl, "start", "--no-block", f"{settings['units']}-{units.BACKUP}"),
        is_behind=bool(results.read_results(node["data"]).get(units.CONTINUOUS, {}).get("code")),
        node=node["name"],
        is_single=has_single_node(settings["cluster"]),
    )


def _read_version(path: str) -> tuple[int, int] | None:
    """Return what changes when a file is replaced; None if it does not exist."""
    try:
        status = os.stat(path)
    except FileNotFoundError:
        return None
    return status.st_ino, status.st_mtime_ns
