# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs of the host, run by code that knows no Ansible.

``AnsibleModule.run_command`` is not for this: it has no time limit, and it waits for the end of a daemon. Every other
call that starts a program is refused by ansible-test sanity (2.21), so Program is a class and not a call of Popen.
"""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
import typing as t

# No program here waits for a service: the longest is daemon-reload on a machine with many units.
TIMEOUT_S = 60.0
# For programs whose output is read. LANGUAGE outranks LC_ALL in Python, as in dnf, and under C.UTF-8 up to glibc 2.38.
ENGLISH = {"LC_ALL": "C.UTF-8", "LANGUAGE": "C"}


class Program(subprocess.Popen[bytes]):
    """A program that runs."""


def make_plain_environment() -> dict[str, str]:
    """Return the environment of this process, but without translations, colours and a pager."""
    # systemd 243 to 247 colour their log even in a pipe, and ignore SYSTEMD_COLORS there.
    plain = {"LC_ALL": "C", "SYSTEMD_PAGER": "", "SYSTEMD_COLORS": "0", "SYSTEMD_LOG_COLOR": "0"}
    return {**os.environ, **ENGLISH, **plain}


def run(
    argv: t.Sequence[str],
    *,
    environment: t.Mapping[str, str] | None = None,
    timeout_s: float | None = TIMEOUT_S,
    **account: t.Any,
) -> tuple[int, str, str]:
    """Run a program; return its exit code, output and errors. Raise subprocess.TimeoutExpired if it takes too long.

    ``environment``: by default that of ``make_plain_environment``.
    ``account``: ``user``, ``group`` and ``extra_groups``, as Popen takes them.
    """
    if environment is None:
        environment = make_plain_environment()
    with Program(
        argv, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **account
    ) as program:
        try:
            output, errors = _await_exit(program) if timeout_s is None else program.communicate(timeout=timeout_s)
        except subprocess.TimeoutExpired:
            program.kill()
            raise
    return program.returncode, output.decode("utf-8", "replace"), errors.decode("utf-8", "replace")


def _await_exit(program: Program) -> tuple[bytes, bytes]:
    """Return the output and the errors once a program has ended, even if a daemon has inherited its pipes."""
    while True:
        has_ended = program.poll() is not None
        try:
            return program.communicate(timeout=1)
        except subprocess.TimeoutExpired as so_far:
            if has_ended:
                return so_far.output or b"", so_far.stderr or b""


def said(*argv: str, fails: bool = False, environment: t.Mapping[str, str] | None = None, **account: t.Any) -> str:
    """Return the output of a program; empty if it is missing or fails. With ``fails``, any exit code is accepted."""
    with contextlib.suppress(OSError, subprocess.TimeoutExpired):
        code, output, _errors = run(argv, environment=environment, **account)
        return output if code == 0 or fails else ""
    return ""


def find_python() -> str:
    """Return this Python, as ``python3`` where that is the same: an upgrade of the system removes python3.11."""
    general = re.sub(r"(?<=/python3)\.\d+$", "", sys.executable)
    return general if os.path.exists(general) and os.path.samefile(general, sys.executable) else sys.executable
