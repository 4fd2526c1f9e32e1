# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the systemd units and timers of the jobs that a machine runs without a controller."""

from __future__ import annotations

import re
import typing as t
from pathlib import PurePosixPath

from ...service.providers.systemd import MARK
from ...service.providers.unit_files import quote_command

BACKUP, SEND, SCAVENGE, CERTIFICATES, VERIFY = _SINGLE_RUNS = ("backup", "send", "scavenge", "certificates", "verify")
# It runs all the time. Its schedule is the interval of its uploads, and its timer only starts it.
CONTINUOUS = "continuous"
# It verifies the backup repository, as VERIFY does the data of the nodes.
PROOF = "proof"
JOBS = (*_SINGLE_RUNS, PROOF, CONTINUOUS)
BACKUP_JOBS = (BACKUP, SEND, CONTINUOUS, PROOF)
# It starts the jobs whose run a reboot or the change to summer time has taken away, and sends the heartbeat.
# It has no result of its own.
RESUME = "resume"
# It has a result like a job, but no unit.
HEARTBEAT = "heartbeat"
# So long may the last upload delay a shutdown.
LAST_UPLOAD_S = 25
_TITLES = {
    RESUME: "Start the jobs that were interrupted or left out",
    BACKUP: "Back up a node of the cluster, if it is this host's turn",
    CONTINUOUS: "Upload the committed log, while a node of this host is the leader",
    SEND: "Take the last backup away from this host",
    SCAVENGE: "Scavenge the node of this host, when it is its turn",
    VERIFY: "Verify the data files of this host",
    PROOF: "Verify the backup repository",
    CERTIFICATES: "Let the node of this host load its new certificate",
}
# The exit code of a failed job that systemd must not start again, because that would repeat expensive work.
NO_RESTART = 2
# A refusal, such as during an election or a restart, is over soon; a network can be away for an hour.
_AGAIN_S = {BACKUP: 300, SEND: 600, SCAVENGE: 600, CERTIFICATES: 600, VERIFY: 600, PROOF: 600, RESUME: 600}
# Backups and scavenges take time in proportion to the database, so they have no limit.
_LONGEST = {
    BACKUP: "infinity",
    SEND: "24h",
    SCAVENGE: "infinity",
    CERTIFICATES: "10min",
    VERIFY: "infinity",
    PROOF: "infinity",
    RESUME: "10min",
}


def order_uploader(services: t.Iterable[str], data: t.Iterable[str], repository: str, *, is_single: bool) -> str:
    """Return the lines that give the continuous backup its place in a shutdown, which reverses the order of a boot.

    ``services``, ``data``: those of the host's nodes. ``repository``: its directory; empty for a remote.
    """
    nodes = [f"{service}.service" for service in services]
    # Not RequiresMountsFor=, with which an unmount would stop the service, and its timer would mount the disk again.
    mounts = set[str]()
    for directory in map(PurePosixPath, filter(None, (*data, repository))):
        mounts.update(_name_mount_unit(path) for path in (directory, *directory.parents) if path.name)
    after, before = sorted(mounts), []
    if not is_single:  # only a leader that still runs knows what is committed
        after += nodes
    elif not repository:  # the node's start must not wait for a share, so with one, the last upload waits for the node
        before = nodes
    return "".join(f"{key}={' '.join(names)}\n" for key, names in (("After", after), ("Before", before)) if names)


def _name_mount_unit(path: PurePosixPath) -> str:
    """Return the unit of a disk that would be mounted at this path. systemd.unit(5), "String escaping"."""
    escaped = re.sub(rb"^\.|[^\w:./]", lambda found: b"\\x%02x" % found[0][0], bytes(path).lstrip(b"/"))
    return f"{escaped.decode().replace('/', '-')}.mount"


def render_units(
    name: str, program: t.Sequence[str], schedules: t.Mapping[str, str], order: str = ""
) -> dict[str, str]:
    """Map the file name of each unit to its text.

    ``schedules``: job -> OnCalendar=, empty if others start the job. ``order``: the result of ``order_uploader``.
    """
    texts = {}
    for job, schedule in schedules.items():
        texts[f"{name}-{job}.service"] = _render_service(job, [*program, job], order if job == CONTINUOUS else "")
        if job == CONTINUOUS:
            texts[f"{name}-{job}.timer"] = _render_timer(job, "OnActiveSec=1s\nOnUnitInactiveSec=1min")
        elif schedule:
            texts[f"{name}-{job}.timer"] = _render_timer(job, f"OnCalendar={schedule}\nPersistent=true")
    if any(job in schedules for job in (BACKUP, SCAVENGE, VERIFY, PROOF)):
        texts[f"{name}-{RESUME}.service"] = _render_service(RESUME, [*program, RESUME])
        texts[f"{name}-{RESUME}.timer"] = _render_timer(RESUME, "OnBootSec=5s\nOnCalendar=*:05")
    return texts


def list_unit_files(name: str) -> list[str]:
    """Return the file names of all job units that a machine can have. ``name``: their prefix."""
    return [f"{name}-{job}.{kind}" for job in (*JOBS, RESUME) for kind in ("service", "timer")]


def _render_service(job: str, argv: t.Sequence[str], order: str = "") -> str:
    """Return the systemd service that runs a job."""
    # The continuous backup ends by itself when its program or its settings change, and must keep up with the node.
    # Only its main process gets SIGTERM, because the last upload needs rclone.
    always = f"Restart=always\nRestartSec=2\nKillMode=mixed\nTimeoutStopSec={LAST_UPLOAD_S}"
    running = always if job == CONTINUOUS else _describe_single_run(job)
    # Without a limit of starts, which would also count those of the timer, and end backups every 5 minutes.
    return f"""{MARK}[Unit]
Description={_TITLES[job]}
Wants=network-online.target
After=network-online.target
{order}StartLimitIntervalSec=0

[Service]
Type=simple
ExecStart={quote_command(argv)}
Environment=HOME=/root
{running}
"""


def _describe_single_run(job: str) -> str:
    """Return the lines of a service that run a job at low priority, and repeat it after a failure."""
    return f"""Restart=on-failure
RestartPreventExitStatus={NO_RESTART}
RestartSec={_AGAIN_S[job]}
RuntimeMaxSec={_LONGEST[job]}
Nice=10
CPUQuota=50%
IOSchedulingClass=idle"""


def _render_timer(job: str, when: str) -> str:
    """Return the systemd timer of a job. ``when``: the lines that say when it fires."""
    # The same moment on all machines: they agree on the one that does the work.
    return f"""{MARK}[Unit]
Description={_TITLES[job]}

[Timer]
{when}
AccuracySec=1s

[Install]
WantedBy=timers.target
"""
