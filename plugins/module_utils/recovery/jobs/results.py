# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the result of each timer's last run next to the data of a node, where the manager and the exporter read it."""

from __future__ import annotations

import contextlib
import json
import os
import re
import sys
import time
import typing as t
from pathlib import Path

from ...common.errors import FormatError, Playbook, Problem, Remedy, Shell
from ...common.untrusted_input import make_printable, parse_json
from ...database import data_directory
from ...database.data_directory import LAST_BACKUP, NOTES
from ...database.move_aside import FAILED_PROOF, LAST_PROOF, LAST_SENT
from ...host import procfs
from ...host.files import atomic, state_files
from ..backup import store
from ..repository import continuous_note
from .units import BACKUP, CONTINUOUS, HEARTBEAT, JOBS, PROOF, RESUME, SEND

LAST_DRILL = f"{NOTES}drill"
RESULT = f"{NOTES}run-"
MAX_TEXT = 500
INTERRUPTED = "interrupted"
_FAILED = re.compile(rb'^eventstore_machine_job_failed\{[^}]*\bjob="([a-z]+)",reason="([a-z0-9-]+)"\} 1$', re.MULTILINE)


class Failure(t.NamedTuple):
    """Why a run has failed.

    ``is_waiting``: the cause is of a kind that ends by itself, such as an election or a restart.
    ``in_drill``: the restore drill has failed. ``is_shared``: the repository is to blame, and not this host.
    ``retry_at``: from when the job resume starts the job again; 0 if it does not.
    """

    code: str
    text: str
    is_waiting: bool = False
    in_drill: bool = False
    is_shared: bool = False
    retry_at: float = 0


def note(data: str, job: str, code: str, text: str) -> None:
    """Keep the result of a run next to the data of a node. ``code``: why it was refused or has failed, else empty."""
    _store_result(data, {"job": job, "code": code, "text": make_printable(text, MAX_TEXT)})


def note_failure(data: str, job: str, failure: Failure, *, is_stopped: bool = False) -> None:
    """Keep a failure, and ``since`` when the job has been failing. An election does not excuse an earlier failure."""
    last = read_results(data).get(job, {})
    result = {**failure._asdict(), "text": make_printable(failure.text, MAX_TEXT), "stopped": is_stopped}
    result["since"] = time.time() - measure_failure(last)
    result["needs_drill"] = _needs_drill(last)
    if last.get("code") and not last.get("is_waiting"):
        result["is_waiting"] = False
    _store_result(data, {"job": job, **{key: value for key, value in result.items() if value}})


def note_heartbeat(data: str, code: str, text: str, *, is_withheld: bool = False) -> None:
    """Keep the result of a heartbeat, and when the last one was sent. ``is_withheld``: the backups do not work."""
    result = {"job": HEARTBEAT, "code": code, "text": make_printable(text, MAX_TEXT), "is_withheld": is_withheld}
    sent_at = read_results(data).get(HEARTBEAT, {}).get("sent_at") if code or is_withheld else time.time()
    _store_result(data, {**result, "sent_at": sent_at})


def forget_heartbeat(data: str) -> None:
    """Delete the result of the heartbeat, which says nothing about another command."""
    if os.path.lexists(path := Path(state_files.locate_notes(data), RESULT + HEARTBEAT)):
        atomic.remove(path)


def _needs_drill(result: t.Mapping[str, t.Any]) -> bool:
    """Tell whether a drill has failed since the job last succeeded, so that only a drill can end the failure."""
    return bool(result.get("in_drill") or result.get("needs_drill"))


def measure_failure(result: t.Mapping[str, t.Any]) -> float:
    """Return for how many seconds a job has been failing; 0 if its last run has succeeded."""
    return time.time() - float(result.get("since", result.get("time", 0))) if result.get("code") else 0.0


def note_start(data: str, job: str) -> None:
    """Note that a job runs, so that a power cut is seen afterwards. The result of the run before stays."""
    last = read_results(data).get(job, {})
    kept = {key: value for key, value in last.items() if key not in ("stopped", "retry_at")}
    _store_result(data, {"job": job, "code": "", "text": "", **kept, "running": True})


def note_interruption(data: str, job: str, *, is_on_purpose: bool) -> None:
    """Note that systemd has stopped a job. One that was stopped on purpose is not started again after a boot."""
    failure = Failure(INTERRUPTED, "systemd has stopped the job before it finished", is_waiting=not is_on_purpose)
    note_failure(data, job, failure, is_stopped=is_on_purpose)


def note_absent_node(data: str) -> None:
    """Note that the continuous backup waits for a node that is down or not in sync. An earlier failure stays."""
    last = read_results(data).get(CONTINUOUS)
    if last and not (last["code"] or last.get("is_waiting")):
        _store_result(data, {**last, "job": CONTINUOUS, "is_waiting": True})


def note_new_leader(data: str) -> None:
    """Note that a new leader does not know yet how far the uploads have come. An earlier failure stays."""
    last = read_results(data).get(CONTINUOUS)
    if last and not (last["code"] or last.get("is_new_leader")):
        _store_result(data, {"job": CONTINUOUS, "code": "", "text": "reading the repository", "is_new_leader": True})


def clear_proof(data: str, *, has_drilled: bool, is_here: bool) -> None:
    """End a failure of the job proof if a verification by the playbook has disproved it.

    ``is_here``: that verification has run on this host. One on another host speaks only for the repository.
    """
    last = read_results(data).get(PROOF, {})
    is_covered = (is_here or last.get("is_shared")) and (has_drilled or not _needs_drill(last))
    if last.get("code") and is_covered and not last.get("running"):
        note(data, PROOF, "", "the playbook backup_verify has passed")


def clear_drill(data: str) -> None:
    """End the failure of a drill when drills are turned off, unless the repository is to blame.

    A failure that stays needs no drill to end.
    """
    last = read_results(data).get(PROOF, {})
    if last.get("in_drill") and not last.get("is_shared"):
        note(data, PROOF, "", "drills have been turned off")
    elif _needs_drill(last):
        _store_result(data, {**last, "job": PROOF, "in_drill": False, "needs_drill": False})


def note_cancellation(data: str, job: str, before: t.Mapping[str, t.Any] | None = None) -> None:
    """Note that a playbook has stopped a job, which is no failure. An earlier failure of the job stays.

    ``before``: the result from before the stop, which a running job replaces with its interruption.
    """
    last = read_results(data).get(job, {})
    was_killed = False
    if before and last.get("code") == INTERRUPTED:
        last = dict(before)
        was_killed = not (last.get("stopped") or last.get("is_waiting"))
    if not last.get("code") or (last["code"] == INTERRUPTED and not was_killed):
        last = {"code": "", "text": "stopped by a playbook"}
    last.pop("running", None)
    _store_result(data, {**last, "job": job, "stopped": True})


def forget_drill(data: str) -> None:
    """Empty the note of the last drill when drills are turned off, which ends their metrics and their alert."""
    if read_drill(data):
        state_files.write_job_note(Path(data), LAST_DRILL, "", time.time())


def forget_repository(data: str) -> None:
    """Delete the notes of the last verification and drill, when the host gets another repository."""
    for name in (LAST_PROOF, LAST_DRILL):
        if os.path.lexists(path := Path(state_files.locate_notes(data), name)):
            atomic.remove(path)


def _store_result(data: str, result: t.Mapping[str, t.Any]) -> None:
    """Replace a job's stored result, adding the time and the boot ID. Only warn if the disk refuses the write."""
    now = time.time()
    text = json.dumps({**result, "time": now, "boot": procfs.boot_id()}) + "\n"
    try:
        state_files.write_job_note(Path(data), RESULT + result["job"], text, now)
    except OSError as error:  # a backup or a scavenge matters most when the data disk is full
        sys.stderr.write(f"{store.describe_failed_note(error)}\n")


def is_of_earlier_boot(result: t.Mapping[str, t.Any]) -> bool:
    """Return whether the machine has booted since a result was noted."""
    return bool(result.get("boot") != procfs.boot_id())


def read_results(data: str | Path) -> dict[str, dict[str, t.Any]]:
    """Map each job, and the heartbeat, to the stored result of its last run. A job that never ran is left out."""
    by_job = {}
    for job in (*JOBS, HEARTBEAT):
        try:
            stored = state_files.read(Path(state_files.locate_notes(data), RESULT + job))
            result = parse_json(stored.content) if stored else None
        except (OSError, FormatError):  # the job must still be able to run, and then replaces the file
            continue
        if isinstance(result, dict) and isinstance(result.get("code"), str):
            if result.get("running") and is_of_earlier_boot(result):
                result.update(code=INTERRUPTED, text="the host went down during the run", running=False)
            has_failed = result["code"] and not result.get("running")
            if job == BACKUP and has_failed and _has_backup_after(data, result.get("time", 0)):
                result.update(code="", text="a backup has been made since the job failed")
            by_job[job] = result
    return by_job


def _has_backup_after(data: str | Path, moment: float) -> bool:
    """Tell whether the last backup of a node has begun between a moment and now."""
    try:
        return moment < Path(state_files.locate_notes(data), LAST_BACKUP).lstat().st_mtime <= time.time()
    except OSError:
        return False


def read_last(data: str) -> dict[str, dict[str, t.Any]]:
    """Return the name and the age in seconds of the last backup of a node, of its last copy and verification."""
    found = {}
    notes = {"backup": LAST_BACKUP, "sent": LAST_SENT, "verified": LAST_PROOF, "failed": FAILED_PROOF}
    notes["uploaded"] = continuous_note.NAME  # it names no backup
    for kind, name in notes.items():
        if stored := state_files.read(Path(state_files.locate_notes(data), name), MAX_TEXT):
            backup = make_printable(stored.content.decode("utf-8", "replace").strip())
            found[kind] = {"name": backup, "age": time.time() - stored.modified_at}
    if drill := read_drill(data):
        found["drill"] = {"name": drill.event, "age": time.time() - drill.time, "restore_s": drill.restore_s}
    return found


class Drill(t.NamedTuple):
    """When the last good restore drill ended, the last event that it served, and its estimate for a full restore."""

    time: float
    event: str
    event_time: float
    restore_s: float


def read_drill(data: str | Path) -> Drill | None:
    """Return the last good drill of this host; None if there was none, or its note is unreadable."""
    with contextlib.suppress(OSError, FormatError, LookupError, TypeError, ValueError):  # the next drill replaces it
        if stored := state_files.read(Path(state_files.locate_notes(data), LAST_DRILL)):
            found = parse_json(stored.content)
            event = make_printable(str(found["event"]), MAX_TEXT)
            event += "" if found["has_read_stream"] else ", but its index was not tested"
            if warning := found.get("warning"):
                event += f", but {make_printable(str(warning), MAX_TEXT)}"
            return Drill(stored.modified_at, event, float(found["event_time"]), float(found["restore_s"]))
    return None


def is_of_database(database_id: str, data: str) -> bool:
    """Tell whether a backup with this id counts for the node in ``data``. An encrypted log does not show its id."""
    found = data_directory.find(data, salvage=True)
    return not database_id or not found or found.identity in ("", database_id)


def report_failed_job(job: str, reason: str, host: str, prefix: str) -> Problem:
    """Return the problem of a job whose last run has failed."""
    if job == HEARTBEAT:
        send = Shell(host, f"systemctl start --wait {prefix}-{RESUME}")
        remedy = Remedy("After you have corrected the cause, to send it now", Playbook("site"), send)
        hint = "A monitoring service may raise no alert before its first call"
        return Problem("job-failed", f"the heartbeat has failed: {reason}", hint, host, [remedy])
    remedies = [Remedy("To read its log", Shell(host, f"journalctl -u {prefix}-{job}"))]
    if job in (BACKUP, SEND, PROOF):
        remedies.append(Remedy("To run it again", Shell(host, f"systemctl restart {prefix}-{job}")))
    return Problem("job-failed", f"the last run of the job {job} has failed: {reason}", "", host, remedies)


def find_failed_jobs(metrics: bytes) -> dict[str, str]:
    """Map each job whose last run has failed to the reason, by the metrics of a machine's manager or exporter."""
    return {job.decode(): reason.decode() for job, reason in _FAILED.findall(metrics)}


def describe_jobs(data: str) -> dict[str, t.Any]:
    """Return the last successful jobs of a node, and the outcome of each timer's last run, as modules report them."""
    jobs = {}
    for job, run in read_results(data).items():
        jobs[job] = {"code": run["code"], "text": str(run.get("text", ""))}
        if job == BACKUP and run["code"] and "time" in run:
            jobs[job]["failed_s"] = time.time() - run["time"]
        if run.get("is_waiting"):
            running_s = time.time() - run["time"] if run.get("running") else 0  # a long backup waits no more
            jobs[job]["waiting_s"] = measure_failure(run) - running_s
        if run.get("is_new_leader"):
            jobs[job]["leading_s"] = time.time() - run["time"]
        if run.get("in_drill"):
            jobs[job]["in_drill"] = True
        if run.get("is_withheld"):
            jobs[job]["is_withheld"] = True
        if run.get("sent_at"):
            jobs[job]["sent_s"] = time.time() - run["sent_at"]
    return {"last": read_last(data), "jobs": jobs}
