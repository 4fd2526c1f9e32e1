# SPDX-License-Identifier: GPL-3.0-or-later
"""An ssh that the controller runs itself, and whose input and output it never waits for without a time limit."""

from __future__ import annotations

import contextlib
import os
import select
import subprocess
import tempfile
import typing as t

_READ_BYTES = 256 * 1024
_NOTHING = memoryview(b"")


class SshProcess:
    """``output`` has what the process has written, until the caller takes it out."""

    def __init__(self, argv: t.Sequence[t.Any]) -> None:
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (until close)
        pipe = subprocess.PIPE
        # In a session of its own, it has no terminal on which to ask about a host key. Several would ask at once.
        self._process = subprocess.Popen(
            argv, stdin=pipe, stdout=pipe, stderr=self._errors, bufsize=0, start_new_session=True
        )
        self.stdin, self.stdout = t.cast("tuple[t.IO[bytes], t.IO[bytes]]", (self._process.stdin, self._process.stdout))
        os.set_blocking(self.stdin.fileno(), False)
        self.output = bytearray()
        self.takes_input = True

    def poll(self, seconds: float, unsent: memoryview = _NOTHING) -> memoryview:
        """Read once and write once, as far as ssh is ready for it, and return what is still unsent.

        Raise TimeoutError if it is ready for neither within ``seconds``, and EOFError at the end of its output.
        """
        readable, writable, _none = select.select([self.stdout], [self.stdin] if unsent else [], [], seconds)
        if not (readable or writable):
            raise TimeoutError
        if readable:
            part = os.read(self.stdout.fileno(), _READ_BYTES)
            if not part:
                raise EOFError
            self.output += part
        if not writable:
            return unsent
        try:
            return unsent[os.write(self.stdin.fileno(), unsent) :]
        except BrokenPipeError:  # its output ends too, and may say why
            self.takes_input = False
            return _NOTHING

    def read_errors(self) -> bytes:
        """Return what ssh has written to stderr, after its output has ended."""
        with contextlib.suppress(subprocess.TimeoutExpired):  # it only gets time to write its reason
            self._process.wait(1)
        self._errors.seek(0)
        return self._errors.read()

    def terminate(self) -> None:
        """End ssh. Any thread may call this."""
        self._process.terminate()

    def close(self) -> None:
        self.terminate()
        for file in (self.stdin, self.stdout, self._errors):
            file.close()
        with contextlib.suppress(subprocess.TimeoutExpired):  # a hanging ssh must not hold up the playbook
            self._process.wait(1)
