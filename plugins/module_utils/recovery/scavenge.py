# SPDX-License-Identifier: GPL-3.0-or-later
"""Scavenges one node from its machine, if the cluster could do without that node; for a module and for a timer."""

from __future__ import annotations

import contextlib
import time
import typing as t
from pathlib import Path

from ..cluster.admin.client import Admin
from ..common import explanations, meter, server_traits
from ..common.errors import Again, CorruptionError, EventStoreError, Remedy, ServiceError
from ..common.space import format_byte_size
from ..database import scavenge_note, scavenge_safety
from ..database.data_directory import LAST_SCAVENGE
from ..database.integrity import last_verification
from ..database.integrity.verifier import Verification
from ..database.log.reader import Log
from ..host import activity, procfs
from ..host.files import state_files
from ..service.stopping import job_lock
from . import scavenge_numbers, server_scavenge
from .jobs import results, stored_login, timers, units

REFUSED = "not scavenged"


class Machine:
    """The machine of the node. Windows has a subclass. ``params``: the arguments of es_scavenge."""

    def __init__(self, params: t.Mapping[str, t.Any]) -> None:
        """Keep the arguments of the module es_scavenge, which name the node and its directories."""
        self._params = params
        self.stops = job_lock.Exclusive(params["cluster"], REFUSED)

    def open_files(self, version: str) -> server_scavenge.NodeFiles:
        """Return the data, index and log directories of the node, with the defaults of this server version."""
        data, log = Path(self._params["data"]), self._params["log"] or server_traits.traits(version).log
        return server_scavenge.NodeFiles(data, Path(self._params.get("index") or data / "index"), Path(log))

    def find_corruption(self, files: server_scavenge.NodeFiles, *, check: bool) -> dict[str, str]:
        """Verify the files that were not verified recently, and map each corrupt one to its fault.

        A dry run only reads the stored result.
        """
        known = last_verification.read_faults(files.data)
        if check:
            return known
        # Only the timer says whether there is an archive. Otherwise the last verification or the files have to tell.
        has_archive = self._params.get("archive", False if "chunk-000000.000000" in known else None)
        rate = self._params.get("verify_rate") or 0
        try:
            return Verification(files.data, files.index, has_archive=has_archive, rate=rate).run(skips_recent=True)
        except (PermissionError, ServiceError):
            if known := last_verification.read_faults(files.data):  # including what this run found before it failed
                return known
            raise

    def guard_numbers(self, admin: Admin, files: server_scavenge.NodeFiles) -> scavenge_numbers.Guard:
        """Return the check for misnumbered events."""
        return scavenge_numbers.Guard(self._params, admin, files, self.stops)

    def note_end(self) -> None:
        """Record next to the data that a scavenge has ended, with its position if the log does not show that."""
        state_files.write_job_note(Path(self._params["data"]), LAST_SCAVENGE, "", time.time())
        with contextlib.suppress(EventStoreError, OSError):  # without this note, restore_until uses a backup
            log = Log(Path(self._params["data"]))
            if scavenge_safety.find_safe_start(log) is None:
                scavenge_note.note_position(log, self.stops.read_leaders_end)


def run(params: t.Mapping[str, t.Any], *, check: bool, machine: Machine | None = None) -> dict[str, t.Any]:
    """Scavenge a node, which deletes its deleted and expired events for good; or with the state stopped, stop that.

    Skip a node that was scavenged recently. Refuse one that the cluster cannot spare, that lacks space, that is
    corrupt or that has misnumbered events. Return the result of es_scavenge.
    """
    machine = machine or Machine(params)
    if params["state"] == "stopped":
        return _stop_job_and_scavenge(params, machine, check=check)
    stops = machine.stops
    node = stops.target(params["name"])
    work, files = _connect(params, machine)
    hours = hours_since(files.data / LAST_SCAVENGE)
    explanations.explain(_describe_need(node.name, hours, params["every"]))
    if hours < params["every"]:
        return {"changed": False, "notes": [f"scavenged {hours:.1f} hours ago"], "before": files.measure_chunks()}
    stops.require_spare(node)
    work.require_space()
    work.require_chunk_size()
    numbers = machine.guard_numbers(work.admin, files)
    numbers.refuse_known()
    if params.get("verify", True):
        work.notes.extend(_require_intact(machine, files, params["name"], check=check))
    else:
        explanations.explain(f"not verifying {node.name} first: verification before a scavenge is turned off")
    if not params.get("discard_undeleted"):
        work.protect_undeleted()
    before = files.measure_chunks()
    if check:
        work.require_login()
        return {"changed": True, "notes": [*work.notes, *numbers.notes], "before": before}
    # The server reports no progress. Its reads show that it works, but can be many times the log, so there is no total.
    title = f"scavenging {format_byte_size(before)} (the server reports no progress, so this counts all its reads)"
    # The event numbers are read under the lock, so that a job which waits for its turn does not read them each time.
    with stops.held(node) as renew, numbers.protect(renew), meter.step(title) as step:
        pids = procfs.find_writers(str(files.data), procfs.all_pids())
        start = activity.count_read_bytes(pids)

        def keep_alive() -> None:
            """Renew the lock against stops, and count the bytes that the node has read as progress."""
            renew()
            step.add(max(0, activity.count_read_bytes(pids) - start - step.done))

        outcome = work.run(keep_alive, sync_only=bool(params.get("sync_only")))
    if outcome in (server_scavenge.FAILED, server_scavenge.CUT_OFF):
        error = work.read_last_error()
        ending = outcome if outcome == server_scavenge.FAILED else "been interrupted by restarts of the node"
        raise ServiceError(
            f"the scavenge has {ending}" + (f". The last error in its log is: {error}" if error else ""),
            where=node.name,
            hint="Read the log of the node; the old chunks are as they were. Then run this again",
        )
    if outcome != server_scavenge.STOPPED:
        machine.note_end()
    notes = [*work.notes, *numbers.notes, *stops.warnings]
    return {"changed": True, "outcome": outcome, "notes": notes, "before": before, "after": files.measure_chunks()}


def _describe_need(name: str, hours: float, every: float) -> str:
    """Say why a node whose last scavenge ended ``hours`` ago is scavenged or passed over."""
    if hours == float("inf"):
        return f"{name} is due for a scavenge: none is recorded"
    if hours < every:
        return f"passed over {name}: it was scavenged {hours:.1f} hours ago, and is due after {every:g} hours"
    return f"{name} is due for a scavenge: the last one was {hours:.1f} hours ago"


def _connect(
    params: t.Mapping[str, t.Any], machine: Machine
) -> tuple[server_scavenge.Scavenge, server_scavenge.NodeFiles]:
    """Return the object that controls the node's scavenge over HTTP, and the node's directories."""
    node = machine.stops.target(params["name"])
    admin = stored_login.FollowingAdmin.of([node], machine.stops.tls, params["user"], params["password"] or "")
    admin.config_dir = params.get("config_dir", "")
    files = machine.open_files(admin.version)
    return server_scavenge.Scavenge(node, admin, files), files


def _stop_job_and_scavenge(params: t.Mapping[str, t.Any], machine: Machine, *, check: bool) -> dict[str, t.Any]:
    """Stop the machine's job, which may be waiting for its turn, and then the node's scavenge, even if that fails."""
    try:
        notes = _stop_job(params["job"], params["data"], check=check) if params.get("job") else []
    finally:
        work, _files = _connect(params, machine)
        was_running = bool(work.current()) if check else work.stop()
    return {"changed": was_running or bool(notes), "notes": notes}


def _stop_job(job: str, data: str, *, check: bool) -> list[str]:
    """Stop the job if systemd runs it or would repeat it, and return a note about that."""
    service = f"{job}.service"
    if not timers.read_units([service])[service].is_active:
        return []
    if not check:
        before = results.read_results(data).get(units.SCAVENGE)
        timers.run_systemctl("stop", service)
        results.note_cancellation(data, units.SCAVENGE, before)
    verb = "would be" if check else "was"
    return [f"the scheduled job {verb} stopped. Its timer stays, unless you remove eventstore_scavenge_schedule"]


def _require_intact(machine: Machine, files: server_scavenge.NodeFiles, name: str, *, check: bool) -> list[str]:
    """Refuse a corrupt node. Return a note if its files cannot be verified."""
    try:
        faults = machine.find_corruption(files, check=check)
    except (PermissionError, ServiceError) as error:
        return [f"the data was not verified first: {error}"]
    if faults:
        problem = last_verification.report(name, faults)
        anyway = Remedy(
            "To scavenge anyway", Again({"scavenge_verify": "false"}), discards="the evidence of corruption"
        )
        raise CorruptionError(
            f"{REFUSED}, because that would give corrupt data a valid checksum: {problem.text}",
            where=name,
            codes=[problem.code],
            remedies=[*problem.remedies, anyway],
        )
    return []


def hours_since(last: Path) -> float:
    """Return the hours since a file was last modified; infinite if it does not exist."""
    return (time.time() - last.stat().st_mtime) / 3600 if last.exists() else float("inf")
