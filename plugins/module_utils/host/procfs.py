# SPDX-License-Identifier: GPL-3.0-or-later
"""Processes of this machine, read from /proc. A process is known by its pid *and* its start time: pids come again."""

from __future__ import annotations

import contextlib
import errno
import ipaddress
import os
import socket
import sys
import time
import typing as t
from pathlib import Path

from ..common.endpoint import Endpoint
from ..common.errors import ServiceError
from ..common.secret import mask_command

PROC = Path("/proc")
ANY_IP = ("0.0.0.0", "::")
EXHAUSTED = (errno.EMFILE, errno.ENFILE, errno.ENOMEM)
# The kernel's states of a TCP socket, as /proc/net/tcp writes them. OPEN, as long as the other side does not close it:
# ESTABLISHED, SYN_RECV, FIN_WAIT1 and FIN_WAIT2.
LISTEN, OPEN = (b"0A",), (b"01", b"03", b"04", b"05")


def start_time(pid: int) -> int | None:
    """Return the clock ticks from the boot to the start of a process; None if it does not run, or is a zombie."""
    fields = _stat(pid)
    return int(fields[19]) if fields else None


def read_cpu_seconds(pid: int) -> float:
    """Return the processor time that all threads of a process have used; 0 if it does not run."""
    fields = _stat(pid)
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK") if fields else 0.0


def is_running(pid: int, started: int) -> bool:
    """Tell whether the very process that began at ``started`` still runs."""
    return start_time(pid) == started


def started_at(pid: int) -> float | None:
    """Return the Unix time of the start of a process, to a clock tick; None if it does not run."""
    ticks = start_time(pid)
    if ticks is None:
        return None
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    return booted + ticks / os.sysconf("SC_CLK_TCK")


def is_later(path: Path, started: float) -> bool:
    """Tell whether a file was written after that time; one from before the same clock tick counts as not."""
    try:
        return path.stat().st_mtime > started + 1 / os.sysconf("SC_CLK_TCK")
    except OSError:
        return False


def parent(pid: int) -> int | None:
    """Return the pid of the parent; None if the process does not run."""
    fields = _stat(pid)
    return int(fields[1]) if fields else None


def command_line(pid: int) -> list[str]:
    """Return the arguments of a process, the program first; empty if it does not run."""
    return _read_strings(pid, "cmdline")


def read_masked_command(pid: int) -> list[str]:
    """Return the command line as a message may have it, without secrets."""
    return mask_command(command_line(pid))


def environment(pid: int) -> dict[str, str]:
    """Return the environment with which the process began; empty if it does not run or may not be seen."""
    return dict(item.split("=", 1) for item in _read_strings(pid, "environ") if "=" in item)


def is_visible(pid: int) -> bool:
    """Tell whether environment and sockets of a process can be seen: by its user, or root with CAP_SYS_PTRACE."""
    try:
        _read(pid, "environ")
    except OSError:
        return False
    return True


def program(pid: int) -> str:
    """Return the program file that the process runs, of a script its interpreter; empty if it may not be seen."""
    return _read_link(pid, "exe")


def directory(pid: int) -> str:
    """Return the working directory; empty if it may not be seen."""
    return _read_link(pid, "cwd")


def ignores(pid: int, number: int) -> bool:
    """Tell whether the process ignores a signal; one that it was started with ignored can stay so, as with nohup."""
    with contextlib.suppress(OSError, StopIteration):
        lines = (PROC / str(pid) / "status").read_text().splitlines()
        mask = next(line for line in lines if line.startswith("SigIgn:")).split()[1]
        return bool(int(mask, 16) >> (number - 1) & 1)
    return False


def is_of_container(pid: int) -> bool:
    """Tell whether a process has another pid namespace, so that its paths mean other files; False if unseen."""
    return _read_link(pid, "ns/pid") not in ("", _read_link(os.getpid(), "ns/pid"))


def list_ancestors(pid: int) -> list[int]:
    """Return parent, grandparent and so on, without pid 1."""
    found: list[int] = []
    above = parent(pid)
    while above is not None and above > 1:
        found.append(above)
        above = parent(above)
    return found


def unit(pid: int) -> str:
    """Return the systemd service of a process, such as ``es-cluster1.service``; empty if it has none."""
    try:
        lines = (PROC / str(pid) / "cgroup").read_text().splitlines()
    except OSError:
        return ""
    # cgroups(7): hierarchy, controllers, path; systemd's own is 0 without controllers, or the one of its name.
    paths = [line.split(":", 2)[2] for line in lines if line.startswith("0::") or ":name=systemd:" in line]
    names = [part for path in paths for part in path.split("/") if part.endswith(".service")]
    return names[-1] if names else ""


def all_pids() -> t.Iterator[int]:
    """Return the pids of all processes that can be seen."""
    try:
        names = os.listdir(PROC)
    except OSError as error:
        raise _explain_unreadable(error) from None
    yield from (int(name) for name in names if name.isdigit())


def list_descendants(pids: t.Iterable[int]) -> list[int]:
    """Return the running children of processes, theirs and so on. Orphans are not found: their parent is another."""
    children: dict[int, list[int]] = {}
    for other in all_pids():
        above = parent(other)
        if above is not None:
            children.setdefault(above, []).append(other)
    found: set[int] = set()
    todo = list(pids)
    while todo:
        below = children.get(todo.pop(), [])
        found.update(below)
        todo += below
    return sorted(found)


def find_writers(directory: str, pids: t.Iterable[int]) -> dict[int, list[str]]:
    """Map each of these processes to the files below a directory that it has open for writing, if visible.

    A file is known by its inode: that of a container can have the path of another one here, or another path.
    """
    names: dict[tuple[int, int], str] = {}
    for folder, _folders, files in os.walk(os.path.realpath(directory)):
        for path in (os.path.join(folder, name) for name in files):
            with contextlib.suppress(OSError):  # a chunk that was replaced in the meantime
                names[_read_inode(path)] = path
    if not names:
        return {}
    found: dict[int, set[str]] = {}
    for pid in pids:
        for opened in open_files(pid, names):
            if opened.writes:
                found.setdefault(pid, set()).add(names[opened.inode])
    return {pid: sorted(files) for pid, files in found.items()}


class OpenFile(t.NamedTuple):
    """A file that a process has open; ``path`` is its name for that process."""

    inode: tuple[int, int]
    path: str
    writes: bool


def open_files(pid: int, inodes: t.Container[tuple[int, int]]) -> t.Iterator[OpenFile]:
    """Yield those of the files, given by device and inode, that the process has open, as far as that may be seen."""
    for descriptor, target in list_descriptors(pid):
        if target.startswith("/") and not target.startswith(("/dev/pts/", "/proc/")):
            with contextlib.suppress(OSError):  # closed by then
                inode = _read_inode(f"{PROC}/{pid}/fd/{descriptor}")
                if inode in inodes:
                    yield OpenFile(inode, target, _writes(pid, descriptor))


def _read_inode(path: str) -> tuple[int, int]:
    status = os.stat(path)
    return status.st_dev, status.st_ino


def _writes(pid: int, descriptor: str) -> bool:
    """Tell whether a descriptor is open for writing.

    proc(5), fdinfo: the two lowest bits of flags are 0 for O_RDONLY.
    """
    try:
        lines = (PROC / str(pid) / "fdinfo" / descriptor).read_text().splitlines()
    except OSError:
        return False
    flags = next((line.split()[1] for line in lines if line.startswith("flags:")), "0")
    return flags[-1] not in "04"


def list_process_group(leader: int) -> list[int]:
    """Return the running processes of a process group, whether or not its leader still runs."""
    found = ((pid, _stat(pid)) for pid in all_pids())
    return sorted(pid for pid, fields in found if fields and int(fields[2]) == leader)


def find(argv: t.Sequence[str]) -> list[int]:
    """Find the running processes with exactly this command line, as given or as the kernel rewrites it for a script."""
    wanted = (list(argv), [*_read_interpreter(argv[0]), *argv])
    return sorted(pid for pid in all_pids() if command_line(pid) in wanted and start_time(pid) is not None)


def listening(pids: t.Iterable[int]) -> list[tuple[int, Endpoint]]:
    """Return the TCP addresses on which each of these processes listens."""
    sockets = {
        f"socket:[{inode.decode()}]": _parse_address(here.decode()) for here, _there, inode in _read_tcp_table(LISTEN)
    }
    return [
        (pid, at)
        for pid in pids
        for at in sorted({sockets[target] for _number, target in list_descriptors(pid) if target in sockets})
    ]


def connections() -> list[tuple[Endpoint, Endpoint]]:
    """Return (local, remote) of all TCP connections that the other side keeps open, of any process."""
    return [
        (_parse_address(here.decode()), _parse_address(there.decode())) for here, there, _inode in _read_tcp_table(OPEN)
    ]


def recent_connections() -> list[tuple[Endpoint, Endpoint]]:
    """Return the open connections, and those that this side has closed in the last minute (TIME_WAIT)."""
    table = _read_tcp_table((*OPEN, b"06"))
    return [(_parse_address(here.decode()), _parse_address(there.decode())) for here, there, _inode in table]


def overlap(one: Endpoint, other: Endpoint) -> bool:
    """Tell whether two addresses collide: they have the same port, and the same IP address or a wildcard."""
    return one.port == other.port and (one.host == other.host or one.host in ANY_IP or other.host in ANY_IP)


def find_holder(endpoint: Endpoint) -> int | None:
    """Return the process that listens there; None if none does, or if it may not be seen."""
    return find_holders([endpoint])[0]


def find_holders(endpoints: t.Sequence[Endpoint]) -> list[int | None]:
    """Return the ``holder`` of each endpoint."""
    found = listening(all_pids()) if endpoints else []
    return [min((pid for pid, theirs in found if overlap(theirs, endpoint)), default=None) for endpoint in endpoints]


def describe(pid: int | None) -> str:
    """Describe a process for a message."""
    if pid is None:
        return "a process that this user cannot see" + ("" if os.geteuid() == 0 else " (root can see more)")
    return f"pid {pid} ({' '.join(read_masked_command(pid))[:200] or 'a thread of the kernel'})"


def boot_id() -> str:
    """Return the id that tells this boot of the machine from any other: start times count from the boot."""
    return (PROC / "sys/kernel/random/boot_id").read_text().strip()


def _read(pid: int, name: str) -> bytes:
    """Read a file of a process, without Path and buffer: each look at a service reads those of all processes."""
    with open(f"{PROC}/{pid}/{name}", "rb", buffering=0) as stream:
        return stream.read()


def _stat(pid: int) -> list[bytes] | None:
    """Return the fields of /proc/PID/stat from the third on; None for a process that is gone or a zombie."""
    try:
        # The second field, the name in parentheses, may hold spaces and parentheses itself (proc(5)).
        fields = _read(pid, "stat").rpartition(b")")[2].split()
    except OSError as error:
        _require_gone(error)
        return None
    return None if not fields or fields[0] in (b"Z", b"X") else fields


def _require_gone(error: OSError) -> None:
    """Raise ServiceError if a limit hid the process: taken for gone, it would get a second node next to it."""
    if error.errno in EXHAUSTED:
        raise _explain_unreadable(error) from None


def _explain_unreadable(error: OSError) -> ServiceError:
    return ServiceError(
        f"the processes of this host cannot be read: {error.strerror}",
        where=str(PROC),
        hint="Check for an exhausted limit: ulimit -n, sysctl fs.file-nr, free memory",
    )


def _read_strings(pid: int, name: str) -> list[str]:
    try:
        content = _read(pid, name)
    except OSError as error:
        _require_gone(error)
        return []
    return [part.decode("utf-8", "surrogateescape") for part in content.split(b"\0")[:-1]]


def _read_interpreter(program: str) -> list[str]:
    """Return the words that execve(2) puts before a script's path, from its ``#!`` line; env(1) replaces itself."""
    try:
        with open(program, "rb") as stream:
            line = stream.readline(256)
    except OSError:
        return []
    if not line.startswith(b"#!"):
        return []
    words = [word.strip() for word in line[2:].decode("utf-8", "surrogateescape").split(None, 1)]
    return words[1:] if words and words[0].endswith("/env") else words


def _read_tcp_table(states: t.Container[bytes]) -> t.Iterator[tuple[bytes, bytes, bytes]]:
    """Yield (local, remote, inode) of all TCP sockets in these states. A busy server has thousands in others."""
    for name in ("tcp", "tcp6"):
        with contextlib.suppress(OSError):  # a kernel without IPv6
            for line in (PROC / "net" / name).read_bytes().splitlines()[1:]:
                _number, here, there, state, more = line.split(None, 4)
                if state in states:
                    yield here, there, more.split()[5]


def _parse_address(text: str) -> Endpoint:
    """Parse ``0B00007F:0840`` to 127.0.0.11:2112: words of 32 bits in the machine's byte order, then the port."""
    words, _colon, port = text.partition(":")
    packed = b"".join(int(words[i : i + 8], 16).to_bytes(4, sys.byteorder) for i in range(0, len(words), 8))
    address = ipaddress.ip_address(packed)
    mapped = getattr(address, "ipv4_mapped", None)
    return Endpoint(str(mapped or address), int(port, 16))


def list_descriptors(pid: int) -> t.Iterator[tuple[str, str]]:
    """Yield the number and the target of each open descriptor of a process."""
    with contextlib.suppress(OSError):  # it has ended, or belongs to another user
        for descriptor in os.listdir(f"{PROC}/{pid}/fd"):
            with contextlib.suppress(OSError):  # closed by then
                yield descriptor, os.readlink(f"{PROC}/{pid}/fd/{descriptor}")


def _read_link(pid: int, name: str) -> str:
    try:
        return os.readlink(f"{PROC}/{pid}/{name}")
    except OSError:
        return ""


def refusal(endpoint: Endpoint) -> int:
    """Return 0 if a server could listen there, else the errno."""
    with socket.socket(socket.AF_INET6 if ":" in endpoint.host else socket.AF_INET) as probe:
        # As servers do: what is left of closed connections holds no port.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(endpoint)
        except OSError as error:
            return error.errno or errno.EIO
    return 0
