# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects the support bundle of a machine: logs of a time span, files without secrets, limits of the kernel.

Secrets can be in logs, too: nodes of 3.x write all their options there at each start, passwords among them (measured).
So the values that are secret in files and processes are left out everywhere.
"""

from __future__ import annotations

import base64
import contextlib
import gzip
import io
import os
import re
import tarfile
import typing as t
from datetime import datetime
from pathlib import Path

from ..common.dry_runs import read_only
from ..common.errors import ConfigError
from ..common.secret import MASK, collect_secrets, mask_task_arguments
from ..config import document, file_text
from ..database.log.points import SECOND, UNIX_EPOCH, parse_time
from ..host import procfs, programs

Files = t.Iterator[tuple[str, bytes]]

# A line of a node of 3.x can have the time of the day only.
_TIME = re.compile(rb"(?:(\d{4}[-.]\d\d[-.]\d\d)[T ])?(\d\d:\d\d:\d\d)(?:[.,]\d+)?(Z|[+-]\d\d:\d\d)?")
LOGS = (".log", ".json", ".txt")
_KERNEL = (
    "/etc/os-release",
    "/proc/version",
    "/proc/uptime",
    "/proc/loadavg",
    "/proc/meminfo",
    "/proc/pressure/io",
    "/proc/pressure/memory",
    "/proc/sys/fs/file-max",
    "/proc/sys/fs/nr_open",
    "/proc/sys/vm/max_map_count",
    "/proc/sys/vm/swappiness",
    "/proc/sys/net/core/somaxconn",
    "/proc/sys/net/ipv4/tcp_keepalive_time",
)


class Span(t.NamedTuple):
    """A time span between two Unix times."""

    since: float
    until: float


class Sources(t.NamedTuple):
    """The directories of a host's ``logs`` and ``data``, its configuration ``files``, and its ``services``."""

    logs: list[str]
    data: list[str]
    files: list[str]
    services: list[str]


@read_only
def pack(sources: Sources, span: Span, budget: int, *, everything: bool) -> str:
    """Return the logs of a time span as a compressed tar file in Base64. ``everything``: not only the logs."""
    found = [collect_logs(sources.logs, span, budget)]
    if everything:
        found += [
            collect_configuration(sources.files),
            collect_machine([*sources.data, *sources.logs], sources.files),
            collect_journal(sources.services, span, budget),
        ]
    hidden, target = secrets(sources.files), io.BytesIO()
    with gzip.open(target, "wb") as packed, tarfile.open(fileobj=packed, mode="w") as archive:
        for files in found:
            for name, text in files:
                data = mask_values(text, hidden)
                member = tarfile.TarInfo(name.lstrip("/"))
                member.size = len(data)
                archive.addfile(member, io.BytesIO(data))
    return base64.b64encode(target.getvalue()).decode()


def read_span(since: str, until: str, now: datetime) -> Span:
    """Parse a time span; raise ConfigError if it is invalid.

    Each end is a time, in UTC if it has no zone, or how long ago it was, such as 90m, 24h or 2d.
    """
    span = Span(_parse_moment("since", since, now), _parse_moment("until", until, now))
    if span.since >= span.until:
        raise ConfigError("since is not before until", where="since", hint="Set since to the earlier time")
    return span


def _parse_moment(name: str, text: str, now: datetime) -> float:
    if not text:
        return now.timestamp()
    return (parse_time(text, where=name, now=now.timestamp()) - UNIX_EPOCH) / SECOND


def collect_logs(directories: t.Iterable[str], span: Span, budget: int) -> Files:
    """Yield the log lines of a time span, the newest files first. The file that exceeds ``budget`` loses its start."""
    found = {path for directory in directories for path in Path(directory).rglob("*") if path.suffix in LOGS}
    times = {path: path.stat().st_mtime for path in found if path.is_file() and not path.is_symlink()}
    for path in sorted(times, key=lambda path: -times[path]):
        if times[path] < span.since or budget <= 0:
            continue
        text = b"".join(_read_lines(path, span))
        if text:
            yield str(path), text[-budget:]
            budget -= len(text)


def _read_lines(path: Path, span: Span) -> t.Iterator[bytes]:
    with path.open("rb") as stream:
        yield from filter_lines(stream, path.parent.name, span)


def filter_lines(lines: t.Iterable[bytes], day: str, span: Span, zone: str = "") -> t.Iterator[bytes]:
    """The lines of a time span. A line without a time belongs to the one before it.

    ``day``: the name of the log's directory. ``zone``: that of its machine, as +01:00, if it is not this one.
    """
    inside = False
    for line in lines:
        found = _TIME.search(line, 0, 80)
        with contextlib.suppress(ValueError):  # 2026-11-99, or a time of no day
            inside = span.since <= _parse_line_time(found, day, zone) <= span.until if found else inside
        if inside:
            yield line


def _parse_line_time(found: re.Match[bytes], day: str, machine_zone: str) -> float:
    """Return the Unix time of a log line.

    A time without a zone is on the machine's clock, as nodes up to 5.x write it. ``day``: the date in UTC, for a line
    without one.
    """
    date, clock, zone = (text.decode() if text else "" for text in found.groups())
    text = f"{date.replace('.', '-') or day}T{clock}{zone.replace('Z', '+00:00') or machine_zone}"
    moment = datetime.fromisoformat(text).timestamp()
    if date:
        return moment
    # Near midnight the machine's clock and UTC are of two days.
    begin = datetime.fromisoformat(f"{day}T00:00+00:00").timestamp()
    return begin + (moment - begin) % 86400


def collect_journal(services: t.Iterable[str], span: Span, budget: int) -> Files:
    """Yield the journal of each systemd service: the reason for some exits is only there."""
    times = [f"--since=@{span.since:.0f}", f"--until=@{span.until:.0f}"]
    for service in services:
        text = programs.said("journalctl", "--quiet", "--output=short-iso", f"--unit={service}", *times)
        if text:
            yield f"journal/{service}.log", text.encode()[-budget:]


def collect_configuration(paths: t.Iterable[str]) -> Files:
    """Yield the configuration files with their secrets masked."""
    for path in paths:
        with contextlib.suppress(OSError):
            yield path, document.mask(file_text.read(path)).encode()


def collect_machine(directories: t.Iterable[str], configs: t.Iterable[str]) -> Files:
    """Yield files that describe the kernel, its limits, free space, and the running servers."""
    for path in _KERNEL:
        with contextlib.suppress(OSError):
            yield path, Path(path).read_bytes()
    yield "space.txt", "".join(map(_describe_space, sorted(set(directories)))).encode()
    for pid in _find_servers(set(configs)):
        with contextlib.suppress(OSError):
            files = len(os.listdir(f"/proc/{pid}/fd"))
            yield (
                f"process-{pid}/command.txt",
                " ".join(procfs.read_masked_command(pid)).encode() + f"\n{files} open files\n".encode(),
            )
            for name in ("limits", "status"):
                yield f"process-{pid}/{name}", Path(f"/proc/{pid}/{name}").read_bytes()


def _describe_space(directory: str) -> str:
    try:
        found = os.statvfs(directory)
    except OSError as error:
        return f"{directory}: {error.strerror}\n"
    free, total = (blocks * found.f_frsize // 2**20 for blocks in (found.f_bavail, found.f_blocks))
    return f"{directory}: {free} MiB free of {total} MiB, {found.f_favail} of {found.f_files} inodes free\n"


def _find_servers(configs: set[str]) -> list[int]:
    return [pid for pid in sorted(procfs.all_pids()) if configs & set(procfs.command_line(pid))]


def secrets(paths: t.Collection[str]) -> set[bytes]:
    """The secret values in configuration files, and on the command line and in the environment of the servers."""
    values = set()
    for path in paths:
        with contextlib.suppress(OSError):
            values |= document.find_file_secrets(file_text.read(path))
    for pid in _find_servers(set(paths)):
        values |= collect_secrets(environment=procfs.environment(pid), command=procfs.command_line(pid))
    return {text.encode() for text in values}


def mask_plan(value: t.Any) -> t.Any:
    """A plan without its secrets, and without the digests by which they could be guessed."""
    if isinstance(value, list):
        return [mask_plan(item) for item in value]
    if not isinstance(value, dict):
        return value
    return {name: mask_plan(item) for name, item in mask_task_arguments(value).items() if name != "own_variables"}


def mask_values(text: bytes, hidden: t.Iterable[bytes]) -> bytes:
    for secret in sorted(hidden, key=len, reverse=True):
        text = text.replace(secret, MASK.encode())
    return text
