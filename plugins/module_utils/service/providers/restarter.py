# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts a node of the provider ``process`` again when an election has made it exit, usually to truncate its log.

Any election can have that consequence, also while no task runs on its machine. So a small process waits beside
each node, and exits with it. It outlives the module, whose files are deleted then: it gets this file on stdin, and
needs the standard library only.

It acts only while the pid file is the one that it was started for. Each start and stop by es_service changes that file.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import resource
import signal
import subprocess
import time
import typing as t
from pathlib import Path

POLL_S = 0.5  # the node is no child of this process, and a changed pid file sends no signal
OUTPUT_BYTES = 65536
# From 24.6 on a node exits twice for one truncation. One that goes on exiting is left for the operator.
MOST_RESTARTS, QUICK_S = 4, 60.0
# The vendor's unit has it; its documents ask for 30,000 to 60,000 open files.
OPEN_FILES = 32768


class Order(t.TypedDict):
    """The node to watch. ``record``: the content of its pid file. ``output_start``: where its lines begin.

    ``pattern``: what a node prints that wants to be started again. ``directory_note``: the file that names its data
    directory. ``check``: a command that has to succeed before a start. ``launch``: the arguments of Popen for both.
    """

    pid_file: str
    lock: str
    output: str
    output_start: int
    record: dict[str, t.Any]
    pattern: str
    directory_note: str
    check: list[str]
    launch: dict[str, t.Any]


class _Child(subprocess.Popen[bytes]):
    """A program that runs; host.programs says why this is a class."""


def watch(order: Order) -> None:
    """Wait for the node to exit, and start it again for as long as it asks for that."""
    restarts, at_start = 0, _read_truncation(order)
    while True:
        began = time.monotonic()
        while _is_current(order) and _read_start_time(order["record"]["pid"]) == order["record"]["start_time"]:
            time.sleep(POLL_S)
        restarts = restarts + 1 if time.monotonic() - began < QUICK_S else 1
        at_exit = _read_truncation(order)
        is_wanted = at_exit != at_start or _asks_for_restart(order)  # LogLevel can hide the line about a truncation
        if restarts > MOST_RESTARTS or not is_wanted or not _restart_when_unlocked(order):
            return
        at_start = at_exit


def _read_truncation(order: Order) -> int:
    """Return the position in truncate.chk; -1, as the server writes it, if there is none."""
    with contextlib.suppress(OSError, ValueError):
        directory = Path(order["directory_note"]).read_text("utf-8").rstrip("\n")
        return int.from_bytes(Path(directory, "truncate.chk").read_bytes(), "little", signed=True)
    return -1


def _is_current(order: Order) -> bool:
    try:
        return Path(order["pid_file"]).read_text("utf-8") == format_record(order["record"])
    except (OSError, ValueError):
        return False


def _read_start_time(pid: int) -> int | None:
    """Return the start time of a process in clock ticks; None if it has exited."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
    except OSError:
        return None
    return int(fields[19]) if fields and fields[0] not in (b"Z", b"X") else None


def _asks_for_restart(order: Order) -> bool:
    with contextlib.suppress(OSError), open(order["output"], "rb") as stream:
        stream.seek(max(order["output_start"], os.fstat(stream.fileno()).st_size - OUTPUT_BYTES))
        return re.search(order["pattern"], stream.read().decode("utf-8", "replace")) is not None
    return False


def _restart_when_unlocked(order: Order) -> bool:
    """Wait for a task that works on the service, which may start or stop it itself. Return whether it was started."""
    lock = Path(order["lock"])
    while _is_current(order):
        descriptor = try_lock(lock)
        if descriptor >= 0:
            try:
                return _is_current(order) and _restart(order)
            finally:
                unlock(lock, descriptor)
        time.sleep(POLL_S)
    return False


def _restart(order: Order) -> bool:
    """Start the node, with the output of this process, and write its pid file. Return whether it was started."""
    launch = {**order["launch"], "stdin": subprocess.DEVNULL, "preexec_fn": prepare_process}
    if _Child(order["check"], **launch).wait():
        return False
    order["output_start"] = os.path.getsize(order["output"])
    pid = _Child(order["record"]["argv"], **launch).pid
    order["record"] = {**order["record"], "pid": pid, "start_time": _read_start_time(pid) or 0}
    temporary = f"{order['pid_file']}.new"
    with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW), "wb") as stream:
        os.fchmod(stream.fileno(), 0o644)
        stream.write(format_record(order["record"]).encode())
    os.replace(temporary, order["pid_file"])
    return True


def format_record(record: t.Mapping[str, t.Any]) -> str:
    """Format the content of a pid file."""
    return json.dumps(record) + "\n"


def try_lock(path: Path) -> int:
    """Lock the file and return its descriptor; -1 if another process has the lock."""
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
    with contextlib.suppress(OSError):
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        # The run that held it removes the file: what was locked then is no longer what others will lock.
        if os.stat(path).st_ino == os.fstat(descriptor).st_ino:
            return descriptor
    os.close(descriptor)
    return -1


def unlock(path: Path, descriptor: int) -> None:
    """Release a lock. Its file is removed while it is held, so that nothing stays behind."""
    path.unlink(missing_ok=True)
    os.close(descriptor)


def prepare_process() -> None:
    """Prepare a new process: reset the signals that nohup and shells ignore, and raise the limit of open files."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_DFL)
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = OPEN_FILES if hard == resource.RLIM_INFINITY else min(OPEN_FILES, hard)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
