# SPDX-License-Identifier: GPL-3.0-or-later
"""The state file: which processes are the nodes of this manager, and that it is the only one with them."""

from __future__ import annotations

import contextlib
import fcntl
import json
import logging
import os
import time
import typing as t
from dataclasses import asdict
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from es_manager.process import POLL_S, Running

log = logging.getLogger("es-manager")

LOCK_PATIENCE_S = 2.0


class State:
    """The state file: which processes are this manager's nodes."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._lock: int | None = None

    def lock(self) -> None:
        """Be the only manager with this state file; ServiceError names the other one."""
        path = self._path.with_name(f"{self._path.name}.lock")
        try:
            descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
        except OSError as error:
            raise _explain_access_error(path, "opened", error) from None
        give_up = time.monotonic() + LOCK_PATIENCE_S
        while True:
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() < give_up:
                    time.sleep(POLL_S)
                    continue
                holder = os.read(descriptor, 32).decode("ascii", "replace").strip()
                os.close(descriptor)
                raise ServiceError(
                    f"another manager, pid {holder or 'unknown'}, watches the same nodes",
                    where=str(path),
                    hint="Stop it first, or set a different WatchdogConfig and WatchdogState for this manager",
                ) from None
        with contextlib.suppress(OSError):  # on a full disk: the lock holds without the pid
            os.ftruncate(descriptor, 0)
            os.write(descriptor, f"{os.getpid()}\n".encode())
        self._lock = descriptor

    def load(self) -> list[Running]:
        """The recorded processes that still run. A damaged file is no record; one that cannot be read is an error."""
        try:
            content = parse_json(self._path.read_bytes())
            if content["boot"] != procfs.boot_id():
                return []
            records = [
                Running(
                    int(record["pid"]),
                    int(record["started"]),
                    tuple(map(str, record["command"])),
                    int(record.get("said", -1)),
                )
                for record in content["nodes"]
            ]
        except FileNotFoundError:
            return []
        except OSError as error:
            raise _explain_access_error(self._path, "read", error) from None
        except (ValueError, KeyError, TypeError, AttributeError) as error:
            log.warning("%s is corrupt (%s); the manager finds nodes by their command line", self._path, error)
            return []
        return [record for record in records if procfs.is_running(record.pid, record.started)]

    def save(self, records: t.Iterable[Running]) -> None:
        """Replace the file as a whole. Where that is not possible, a new manager finds its nodes all the same."""
        try:
            content = {"boot": procfs.boot_id(), "nodes": [asdict(record) for record in records]}
            # Not durable: after a crash of the machine its boot's number makes it worthless.
            atomic.write(self._path, f"{json.dumps(content, indent=2)}\n".encode(), mode=0o640, durable=False)
        except OSError as error:
            log.error("%s cannot be written: %s; tried again when a node starts or exits", self._path, error)


def _explain_access_error(path: Path, what: str, error: OSError) -> ServiceError:
    return ServiceError(
        f"the state file cannot be {what}: {error.strerror}",
        where=str(path),
        hint="Without this file a node could be started twice. Make the file readable and writable for this user",
    )
