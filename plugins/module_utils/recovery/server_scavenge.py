# SPDX-License-Identifier: GPL-3.0-or-later
"""Scavenges one node from its machine: checks the space, starts the scavenge, and waits for its result.

A node scavenges itself alone, one run at a time. What it says of a run differs with its version (measured on 3.4.0,
4.1.4, 5.0.11, 23.10.6, 24.10.4 and 26.1.0); a run that a restart has cut off does not go on by itself on any.

From 22.10 on, a run removes what was deleted before a scavenge point in the log. It does the first of these that
applies (Scavenger.cs; measured on 24.10.14 and 26.1.0): finish an interrupted run; catch up with the last point, as
after a restore; write a new point. Each reports success. With ``syncOnly`` a run never does the third.
"""

from __future__ import annotations

import contextlib
import os
import re
import time
import typing as t
from pathlib import Path

from ..common import explanations, server_traits
from ..common.data_files import WRITER
from ..common.errors import Again, FormatError, GossipError, Playbook, Remedy, ServiceError, StorageError
from ..common.untrusted_input import make_printable, parse_json
from ..common.wait import wait_until
from ..database import checkpoints, data_directory
from ..database.integrity.structure import STREAM_FILTER
from ..database.log import messages, undeleted
from ..database.log.points import format_second
from ..database.log.reader import Log

if t.TYPE_CHECKING:
    from ..cluster.admin.client import Admin
    from ..cluster.gossip.view import Target

PATH = "/admin/scavenge"
SYNC_ONLY = f"{PATH}?syncOnly=true"
CHUNK_BYTES = 256 * 1024 * 1024
# One result next to its sources, from 22.10 on also a new active chunk, and a tenth more.
NEEDED_BYTES = 2 * CHUNK_BYTES * 11 // 10
TEMPORARY = "*.scavenge.tmp"
LOGS, RECENT_S = (".log", ".json"), 2 * 24 * 3600
# Without a line in the log: for so long no temporary file. A switch of chunks takes some seconds.
QUIET_S = 10.0
POLL_S = 2.0
# Opening a large database takes long.
BACK_S = 600.0
ATTEMPTS = 3
POINT_S = 60.0  # for a new scavenge point to reach a follower
# A DELETE was seen to get no answer in 60 s though the scavenge had stopped. So the node is asked afterwards.
STOP_ANSWER_S, STOP_S = 5.0, 120.0

RUNNING, SUCCESS, STOPPED, FAILED, CUT_OFF = "running", "success", "stopped", "failed", "cut off"
ENDED = "ended"  # and the node does not say how
_RESULTS = {"InProgress": RUNNING, "Success": SUCCESS, "Stopped": STOPPED}
_ERROR_LEVEL, _TAIL_BYTES = re.compile(rb'"Error"|\bERR(?:OR)?\b'), 256 * 1024
_END_LINE, _ERROR_LINE = b"scavenging: total time taken", b"scavenging: error while scavenging"


class NodeFiles:
    """The directories of a node on this machine. Windows has a subclass."""

    can_read_log = True

    def __init__(self, data: Path, index: Path, log: Path) -> None:
        """Keep the directories of a node's chunks, of its index and of its text logs."""
        self.data, self.index, self.log = data, index, log

    def measure_logs(self) -> dict[Path, int]:
        """Return the sizes of all recent log files, whatever their names: a scavenge can run past midnight."""
        files = {path: path.stat() for path in self.log.rglob("*") if path.suffix in LOGS and path.is_file()}
        return {path: status.st_size for path, status in files.items() if status.st_mtime > time.time() - RECENT_S}

    def read_lines(self, path: Path, start: int) -> t.Iterator[bytes]:
        """Yield the lines of a log file from this byte on."""
        with path.open("rb") as stream:
            stream.seek(start)
            yield from stream

    def measure_largest_table(self) -> int:
        """Return the size of the largest table of the index: a scavenge writes each anew beside the old one."""
        sizes = [0]
        for path in self.index.glob("*"):
            with contextlib.suppress(FileNotFoundError):  # the node has merged it meanwhile
                if path.is_file():
                    sizes.append(path.stat().st_size)
        return max(sizes)

    def measure_chunks(self) -> int:
        """Return the bytes that the chunks take."""
        return sum(path.stat().st_blocks * 512 for path in self.data.glob("chunk-*"))

    def measure_shared(self) -> int:
        """Return the bytes of the chunks that set-aside data shares as hard links: replacing them frees nothing."""
        sizes = {}
        old_chunks: list[Path] = []
        for directory in data_directory.DataDirectory(self.data).list_set_aside(includes_links=True):  # only stat
            old_chunks += directory.glob("chunk-*")
        for old in old_chunks:
            with contextlib.suppress(FileNotFoundError):  # the operator has deleted it meanwhile
                status = old.stat()
                if status.st_nlink > 1:
                    sizes[status.st_ino] = status.st_blocks * 512
        if not sizes:
            return 0
        with os.scandir(self.data) as entries:
            return sum(sizes.get(entry.inode(), 0) for entry in entries)

    def measure_free_bytes(self, directory: Path) -> int:
        """Return the bytes that an ordinary account can still write to the file system of a directory."""
        space = os.statvfs(directory)
        return space.f_bavail * space.f_frsize

    def is_on_one_disk(self) -> bool:
        """Tell whether the log and the index are on the same file system."""
        return self.index.stat().st_dev == self.data.stat().st_dev

    def find_endangered(self) -> undeleted.Endangered | None:
        """Find the streams that were undeleted after the last scavenge point, whose events a scavenge would erase."""
        return undeleted.find_endangered(Log(self.data), self.index)

    def has_scavenge_point(self) -> bool | None:
        """Tell whether the log has any scavenge point; None if it cannot be read."""
        with contextlib.suppress(FormatError, OSError):
            return Log(self.data).find_scavenge_point() is not None if self.can_read_log else None
        return None

    def has_stream_filter(self) -> bool:
        """Tell whether the node has run with the stream existence filter, whose file then stays."""
        return (self.index / STREAM_FILTER).exists()

    def read_log_end(self) -> int:
        """Return where the log ends."""
        return checkpoints.read_checkpoint(self.data, WRITER) or 0

    def has_temporary_file(self) -> bool:
        """Tell whether the data directory has the temporary chunk that a running scavenge writes."""
        return any(self.data.glob(TEMPORARY))


class Scavenge:
    """The scavenge of one node. ``notes``: for the operator."""

    def __init__(self, node: Target, admin: Admin, files: NodeFiles) -> None:
        """Prepare to scavenge one node through its HTTP API. No request is sent yet."""
        self._traits = server_traits.traits(admin.version)
        self._node, self.admin, self._files = node, admin, files
        self._log_sizes: dict[Path, int] = {}  # before the run
        self._id = ""
        self._has_waited = False  # for one that someone else began
        self._process: object = None
        self._seen = 0.0  # when the node answered, or a temporary file was there
        self.notes: list[str] = []

    # -- before ------------------------------------------------------------------------------------------------------

    def require_space(self) -> None:
        """Raise StorageError if the file system of the data, or that of the index, is too full."""
        files = self._files
        tables = files.measure_largest_table() * 11 // 10 if self._traits.scavenges_index else 0
        if not tables:
            self._require_free(files.data, NEEDED_BYTES, "new chunks")
        elif files.is_on_one_disk():
            self._require_free(files.data, NEEDED_BYTES + tables, "new chunks and tables of the index")
        else:
            self._require_free(files.data, NEEDED_BYTES, "new chunks")
            self._require_free(files.index, tables, "new tables of the index")
        shared = files.measure_shared()
        if shared and (free := files.measure_free_bytes(files.data)) < shared + NEEDED_BYTES + tables:
            raise StorageError(
                f"not scavenged: it could fill the disk. {shared // 2**20} MiB of chunks are hard-linked to data that "
                f"a restore or repair set aside, so rewriting them takes new space, and {free // 2**20} MiB are free",
                where=self._node.name,
                hint=f"Delete {files.data}/{data_directory.ASIDE}* if you will not go back to that data, or add space. "
                "It may hold the only copy of some events",
            )

    def _require_free(self, directory: Path, needed: int, purpose: str) -> None:
        """Raise StorageError unless ``needed`` bytes are free in the directory. ``purpose``: for the message."""
        free = self._files.measure_free_bytes(directory)
        if free < needed:
            raise StorageError(
                f"not scavenged: {free // 2**20} MiB are free in {directory}, and {needed // 2**20} MiB are needed for "
                f"{purpose} next to the old ones",
                where=self._node.name,
                hint="Add space first: a node whose disk is full exits",
            )

    def require_login(self) -> None:
        """Raise Unauthorized if the node refuses the password. This is the first request of a run."""
        self._identify_process()

    def require_chunk_size(self) -> None:
        """Raise ServiceError if this version would free nothing and report success."""
        if self._traits.scavenges_any_chunk_size:
            return
        options = self.admin.ask(self._node, "/info/options")
        size = next((option["value"] for option in options if option["name"] == "ChunkSize"), "")
        if size not in ("", str(CHUNK_BYTES)):
            raise self._build_refusal(
                f"it runs with ChunkSize {size}, with which {self.admin.version} looks at the first chunks, frees "
                "nothing and reports success",
                "Upgrade first: this is fixed from 25.0 on. Do not change the ChunkSize of a database",
            )

    def protect_undeleted(self) -> None:
        """Raise ServiceError if the node would apply a deletion that was undone after its scavenge point."""
        try:
            found = self._files.find_endangered() if self._traits.scavenge_points else None
        except (FormatError, OSError) as error:
            reason = error.problem if isinstance(error, FormatError) else error.strerror
            self.notes.append(f"could not check the log for undone deletions, which a scavenge can repeat: {reason}")
            return
        if found is None:
            return
        names = [stream.decode("utf-8", "replace") for stream in found.streams]
        listed = ", ".join(map(messages.format_name, names[:10])) + (", ..." if len(names) > 10 else "")
        export = Playbook(
            "inspect", {"stream": names[0], "export": "events.jsonl"}, [self._node.name.partition("/")[0]]
        )
        skip = "If another node has completed that scavenge, scavenge it first with --limit: it writes a new point. "
        raise ServiceError(
            f"not scavenged: it would remove events that were undeleted after the scavenge point of "
            f"{format_second(found.point.time)}, in {messages.format_count(len(names), 'stream')}: {listed}",
            where=self._node.name,
            hint=f"{'' if found.has_begun else skip}To keep the events on all nodes, export them and append them "
            "again, or restore to a time before the deletion",
            codes=["scavenge-repeats-deletion"],
            remedies=[
                Remedy("To export a stream", export),
                Remedy("To scavenge anyway", Again({"scavenge_discard_undeleted": "true"}), discards="these events"),
            ],
        )

    def _build_refusal(self, problem: str, hint: str) -> ServiceError:
        """Return the error that says why the node was not scavenged."""
        return ServiceError(f"not scavenged: {problem}", where=self._node.name, hint=hint)

    # -- a run -------------------------------------------------------------------------------------------------------

    def run(self, keep_alive: t.Callable[[], None], *, sync_only: bool = False) -> str:
        """Let the node erase the events that were deleted until now, and return the outcome. That can take hours.

        ``keep_alive`` is called repeatedly meanwhile. ``sync_only``: only up to the last scavenge point, which another
        node has just written.
        """
        if not self._traits.scavenge_points:
            return self._run_once(PATH, keep_alive)
        if sync_only:
            explanations.explain(f"{self._node.name} writes no scavenge point: it uses that of another node")
        else:
            explanations.explain(f"{self._node.name} completes any earlier scavenge point, and then writes a new one")
        # A run with nothing to finish or to catch up with ends at once.
        for path in (SYNC_ONLY, SYNC_ONLY):
            outcome = self._run_once(path, keep_alive)
            if outcome not in (SUCCESS, ENDED):
                return outcome
        return outcome if sync_only else self._run_to_new_point(keep_alive)

    def _run_to_new_point(self, keep_alive: t.Callable[[], None]) -> str:
        """Let the node write a scavenge point, and scavenge up to it. Repeat that once if it is the log's first point.

        The server waits 500 ms for the point, and the run crashes if it then finds none at all (measured on 26.0.4,
        and read in 22.10.5 to 26.1.3). Versions that do not report the result may have crashed too.
        """
        had_point = self._files.has_scavenge_point()
        outcome = self._run_once(PATH, keep_alive)
        may_have_crashed = outcome == FAILED or (outcome == ENDED and had_point is False)
        if had_point or not may_have_crashed:
            return outcome

        def has_arrived() -> bool:
            """Tell the caller that the wait goes on, and whether the node has the point or that cannot be seen."""
            keep_alive()
            return self._files.has_scavenge_point() is not False

        wait_until(has_arrived, bool, timeout_s=POINT_S)
        if outcome == ENDED:
            return self._run_once(SYNC_ONLY, keep_alive)
        wait_until(self.current, lambda now: not now or now != self._id, timeout_s=STOP_S)
        self.notes.append("the run was repeated, because it fails if the first scavenge point reaches the node late")
        return self._run_once(PATH, keep_alive)

    def _run_once(self, path: str, keep_alive: t.Callable[[], None]) -> str:
        """Start one scavenge, or wait for the running one, and return its outcome. Repeat it if the node restarts."""
        for _attempt in range(ATTEMPTS):
            self._request_start(path)

            def poll() -> str:
                """Tell the caller that the wait goes on, and return the present state of the scavenge."""
                keep_alive()
                return self._poll_outcome()

            outcome = wait_until(
                poll, lambda seen: seen != RUNNING, timeout_s=float("inf"), longest_pause_s=POLL_S
            ).last
            if outcome == STOPPED and self._has_waited:
                raise self._build_refusal(
                    "the scavenge that was under way was stopped, and none was started", "Run this again"
                )
            if self._traits.scavenge_points and outcome in (SUCCESS, ENDED):
                # The result is known a moment before the node takes the next request.
                wait_until(self.current, lambda now: not now or now != self._id, timeout_s=STOP_S)
                if self._has_waited:  # for a run up to a point of unknown age
                    continue
            if outcome != CUT_OFF:
                return outcome
            self.notes.append("a restart of the node interrupted the scavenge, which needs a new start")
        return CUT_OFF

    def _request_start(self, path: str) -> None:
        """Ask the node to start a scavenge, and remember its ID, or that of the one that is already running."""
        self._process, self._seen = self._identify_process(), time.monotonic()
        is_running = False
        if self._traits.scavenge == server_traits.BY_LOG:
            self._log_sizes, is_running = self._files.measure_logs(), self._files.has_temporary_file()
        answer = self.admin.send("POST", self._node, path)
        is_running = is_running or answer.status == 400
        if not is_running and answer.status != 200:
            raise self._build_refusal(f"HTTP status {answer.status}", "Read the log of the node")
        self._has_waited = is_running
        if is_running:
            self.notes.append("a scavenge was under way, so this run has waited for that one")
        if self._traits.scavenge != server_traits.BY_LOG:
            self._id = self.current() if is_running else str(parse_json(answer.body)["scavengeId"])

    def _poll_outcome(self) -> str:
        """Return RUNNING, or how the scavenge has ended. Raise ServiceError if the node stays silent for too long."""
        now = time.monotonic()
        try:
            return self._ask_outcome(now)
        except GossipError as error:
            if now - self._seen > BACK_S:
                raise ServiceError(
                    f"the node has not answered for {BACK_S:g} s: {error.problem}",
                    where=self._node.name,
                    hint="A scavenge stops when its node exits. Read its log, start the node, and run this again",
                ) from None
            return RUNNING

    def _ask_outcome(self, now: float) -> str:
        """Return the state of the scavenge. Raise GossipError if the node fails to answer any of the requests."""
        if self._identify_process() != self._process:
            return CUT_OFF
        if self._traits.scavenge == server_traits.BY_LOG:
            return self._read_outcome_from_files(now)
        if self._traits.scavenge == server_traits.BY_CURRENT:
            outcome = RUNNING if self._id and self.current() == self._id else ENDED
        else:
            last = self.admin.ask(self._node, f"{PATH}/last")
            outcome = _RESULTS.get(last["scavengeResult"], FAILED) if last["scavengeId"] == self._id else ENDED
        self._seen = now
        return outcome

    def _read_outcome_from_files(self, now: float) -> str:
        """Tell the state of a scavenge from the node's log and temporary files, for versions that do not report it."""
        lines = self._read_new_lines()
        if _ERROR_LINE in lines or _END_LINE in lines:
            return FAILED if _ERROR_LINE in lines else SUCCESS
        if self._files.has_temporary_file():
            self._seen = now
        return RUNNING if now - self._seen < QUIET_S else ENDED

    def read_last_error(self) -> str:
        """Return the last error about a scavenge near the end of the node's logs; empty if there is none."""
        errors: list[bytes] = []
        with contextlib.suppress(OSError):  # the failed scavenge is reported anyway
            for path, size in sorted(self._files.measure_logs().items()):
                lines = self._files.read_lines(path, max(0, size - _TAIL_BYTES))
                errors += (line for line in lines if b"scaveng" in line.lower() and _ERROR_LEVEL.search(line))
        return make_printable(errors[-1].decode(errors="replace").strip(), 500) if errors else ""

    def _read_new_lines(self) -> bytes:
        """Return the log lines about scavenges, in lower case, that were written since the run began."""
        lines = b""
        for path in self._files.measure_logs():
            new = self._files.read_lines(path, self._log_sizes.get(path, 0))
            lines += b"".join(line.lower() for line in new if b"SCAVENGING:" in line)
        return lines

    # -- its end -----------------------------------------------------------------------------------------------------

    def current(self) -> str:
        """Return the id of the running scavenge, empty if there is none; ServiceError if the node does not say."""
        answer = (
            None if self._traits.scavenge == server_traits.BY_LOG else self.admin.ask(self._node, f"{PATH}/current")
        )
        if answer is None:  # also with DisableAdminUi
            raise ServiceError(
                f"{self.admin.version} does not say which scavenge runs, so it cannot be stopped",
                where=self._node.name,
                hint="Wait for it, or restart the node: the old chunks stay as they are",
            )
        return str(answer["scavengeId"] or "")

    def stop(self) -> bool:
        """Stop the running scavenge and wait for its end. Return whether one was running."""
        scavenge = self.current()
        if not scavenge:
            return False
        with contextlib.suppress(GossipError):  # the answer can fail to come; the wait below decides
            self.admin.send("DELETE", self._node, f"{PATH}/{scavenge}", timeout_s=STOP_ANSWER_S)
        if not wait_until(self.current, lambda now: now != scavenge, timeout_s=STOP_S).ok:
            raise ServiceError(
                f"the scavenge still runs {STOP_S:g} s after the request to stop",
                where=self._node.name,
                hint="It stops between two chunks: wait, or restart the node",
            )
        return True

    def _identify_process(self) -> object:
        """Return the node's start time and pid, which show a restart; None with DisableStatsOnHttp."""
        stats = self.admin.ask(self._node, "/stats")
        return stats and (stats["proc"].get("startTime"), stats["proc"]["id"])
