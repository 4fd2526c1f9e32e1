# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores many small files through one long-running rclone, since a process for each would cost 2 % of a core."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import re
import secrets
import subprocess
import tempfile
import time
import typing as t
from pathlib import Path

from ...host.files import atomic
from .rclone import make_scratch
from .segments import UNFINISHED

if t.TYPE_CHECKING:
    from .rclone import Rclone

_ADDRESS = re.compile(rb"http://127\.0\.0\.1:(\d+)/")
_START_S, _PAUSE_S = 30.0, 0.05
# A connection that is silent for so long is replaced, since all later segments wait behind it.
_STALL_S = 20
# For a share that hangs, which rclone does not notice.
_LONGEST_S = 3600.0


class Sender:
    """Runs ``rclone rcd`` from the first upload until ``close``.

    rclone 1.60 cannot listen on a Unix socket, so a random password keeps other accounts from its port on loopback.
    """

    def __init__(self, rclone: Rclone) -> None:
        """Prepare to upload segments through one long-running rclone process, which the first upload starts."""
        self._rclone, self._port, self._password = rclone, 0, ""
        self._running = contextlib.ExitStack()

    def send(self, path: str, content: bytes) -> None:
        """Store a file in the repository; raise StorageError if that fails."""
        try:
            with make_scratch() as scratch:
                (scratch / "file").write_bytes(content)
                if self._rclone.settings.is_directory:
                    self._copy_to_directory(scratch / "file", path)
                else:
                    self._copy(scratch / "file", path)
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise self._rclone.explain_failure("copyfile", str(error).encode()) from None

    def _copy_to_directory(self, source: Path, path: str) -> None:
        """Give a file its name only once it is on the disk. A power cut can leave the right size with wrong bytes."""
        files, unfinished = self._rclone, path + UNFINISHED
        os.stat(files.location)  # rclone would fill the mount point of a share that is away
        self._copy(source, unfinished)
        files.sync([unfinished])
        atomic.rename(files.locate(unfinished), files.locate(path))

    def _copy(self, source: Path, path: str) -> None:
        """Let rclone copy a local file to a path of the repository."""
        port = self._port or self._start()
        job = {"srcFs": "/", "srcRemote": str(source)[1:], "dstFs": self._rclone.remote(), "dstRemote": path}
        credentials = base64.b64encode(f"root:{self._password}".encode()).decode()
        headers = {"Content-Type": "application/json", "Authorization": f"Basic {credentials}"}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=_LONGEST_S)) as connection:
            connection.request("POST", "/operations/copyfile", json.dumps(job), headers)
            answer = connection.getresponse()
            body = answer.read()
        if answer.status != http.HTTPStatus.OK:
            self.close()
            with contextlib.suppress(ValueError, LookupError, TypeError):  # then the whole answer is the message
                body = str(json.loads(body)["error"]).encode()
            raise self._rclone.explain_failure("copyfile", body)

    def _start(self) -> int:
        """Start rclone, and return the port that it has chosen."""
        self._password = secrets.token_hex(32)
        environment = {**self._rclone.environment, "RCLONE_RC_USER": "root", "RCLONE_RC_PASS": self._password}
        arguments = [
            "rcd",
            "--rc-addr=127.0.0.1:0",
            "--no-check-dest",
            "--s3-no-check-bucket",
            f"--timeout={_STALL_S}s",
        ]
        if self._rclone.settings.bandwidth:
            arguments.append(f"--bwlimit={self._rclone.settings.bandwidth}")
        log = self._running.enter_context(tempfile.TemporaryFile())  # noqa: SIM115 -- closed with the process
        program = self._rclone.start(*arguments, env=environment, stdout=subprocess.DEVNULL, stderr=log)
        self._running.enter_context(program)
        self._running.callback(program.kill)
        deadline = time.monotonic() + _START_S
        while not (found := _ADDRESS.search(said := os.pread(log.fileno(), 65536, 0))):
            if program.poll() is not None or time.monotonic() > deadline:
                self.close()
                raise self._rclone.explain_failure("rcd", said)
            time.sleep(_PAUSE_S)
        self._port = int(found[1])
        return self._port

    def close(self) -> None:
        """End rclone. The next upload starts it again."""
        self._port = 0
        self._running.close()
