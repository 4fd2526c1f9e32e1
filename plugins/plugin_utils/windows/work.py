# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps long work with the data on a Windows host apart from other work and from stops.

No process stays on the host between two scripts. So a lock is a file there, and the claim is made by the controller.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import socket
import time
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.endpoint import Endpoint
from ...module_utils.common.errors import EventStoreError, ServiceError
from ...module_utils.host.windows import data_script
from ...module_utils.service.stopping import job_lock
from ...module_utils.service.stopping.claim import ROOT_PORTS, Claim
from ..common.windows_host import FILE, WindowsHost

if t.TYPE_CHECKING:
    from pathlib import Path

    from ...module_utils.cluster.gossip.view import Target
    from ...module_utils.service.stopping.lease import LeaseClient
    from .mirror import Mirror

LOCK = ".es-lock-"
RENEW_S, STALE_S = 60.0, 900.0


@contextlib.contextmanager
def lock_directory(mirror: Mirror, directory: Path, refused: str) -> t.Iterator[None]:
    """Lock a directory; raise ServiceError with the text ``refused`` if another run holds the lock.

    Each run writes its own file and then looks for others, so that of two at least one sees the other. The file of a
    killed run is void at once for its own controller, and after ``STALE_S`` for others.
    """
    host, name = mirror.host, f"{LOCK}{_identify_controller()}-{os.getpid()}"
    remote, folder = mirror.locate(directory / name), mirror.locate(directory)
    write = data_script.write_through(remote, f"{socket.gethostname()}\n".encode())
    renewed = time.time()

    def keep() -> None:
        nonlocal renewed
        if time.time() - renewed > RENEW_S:
            if host.kind_of(remote) != FILE:
                hint = "Run the playbook again when that run has finished"
                raise ServiceError("this run was paused, and another one has taken its lock", where=folder, hint=hint)
            renewed = time.time()
            host.do(write, where=remote)

    host.do(write, where=folder)
    try:
        listed = host.ask(data_script.list_entries(folder), expected="ENTRIES", where=folder)
        locks = {
            entry.name: entry.written for entry in data_script.parse_entries(listed) if entry.name.startswith(LOCK)
        }
        now = locks.pop(name)
        for other, written in locks.items():
            if now - written < STALE_S and not _has_ended(other):
                hint = f"Wait until the other run has finished. If it was killed, its lock {other} ends in "
                raise ServiceError(refused, where=folder, hint=f"{hint}{STALE_S - (now - written):.0f} s")
        mirror.remove_notes(directory, list(locks))
        mirror.keepers.append(keep)
        yield
    finally:
        with contextlib.suppress(ValueError):
            mirror.keepers.remove(keep)
        with contextlib.suppress(AnsibleError, EventStoreError):  # it ends by itself
            host.do(data_script.remove_files(folder, [name]), where=remote)


def _identify_controller() -> str:
    """Name the place in which a pid has a meaning: containers can share a host name."""
    namespace = ""
    with contextlib.suppress(OSError):
        namespace = os.readlink("/proc/self/ns/pid")
    return hashlib.sha256(f"{socket.gethostname()} {namespace}".encode()).hexdigest()[:12]


def _has_ended(lock: str) -> bool:
    controller, _dash, pid = lock.removeprefix(LOCK).partition("-")
    if controller != _identify_controller() or not pid.isdecimal():
        return False
    try:
        os.kill(int(pid), 0)
    except OSError as error:
        return isinstance(error, ProcessLookupError)
    return False


class WindowsExclusive(job_lock.Exclusive):
    """A job with the node whose data are in ``db``, which also locks that directory."""

    def __init__(self, mirror: Mirror, db: Path, cluster: t.Mapping[str, t.Any], refused: str) -> None:
        super().__init__(cluster, refused)
        self._mirror, self._db = mirror, db

    def _make_lease(self) -> LeaseClient | None:
        """Use the lease only where built-in managers grant it: the vendor's manager has none."""
        machines = (self._mirror.host.plan or {}).get("hosts", {}).values()
        is_granted = any(machine["platform"] != "windows" and machine["manager"] for machine in machines)
        return super()._make_lease() if is_granted else None

    def _make_claim(self, node: Target) -> Claim:
        return _ControllerClaim(self._mirror.host, node.address)

    @contextlib.contextmanager
    def held(self, node: Target) -> t.Iterator[t.Callable[[], None]]:
        keepers = self._mirror.keepers

        def keep() -> None:
            for keeper in keepers:
                keeper()

        refused = f"{self._refused}: other work with the data of this node is in progress"
        with lock_directory(self._mirror, self._db, refused), super().held(node) as renew:
            keepers.append(renew)
            try:
                yield keep
            finally:
                keepers.remove(renew)


class _ControllerClaim(Claim):
    """A claim whose rivals are read from the host. Stops see it only if it comes from a port that needs root."""

    def __init__(self, host: WindowsHost, node: Endpoint) -> None:
        super().__init__([node])
        self._host, self._node = host, node

    def rivals(self) -> list[Endpoint]:
        found = set()
        for row in self._host.ask(data_script.list_connections(), expected="CONNECTIONS", where="ports").split("|"):
            if row and not row.startswith("TimeWait "):
                _state, local, remote = row.split(" ")
                address, _colon, port = remote.rpartition(":")
                is_own = self._held and int(port) == self._port
                if local.endswith(f":{self._node.port}") and int(port) in ROOT_PORTS and not is_own:
                    found.add(Endpoint(address.strip("[]"), int(port)))
        return sorted(found)
