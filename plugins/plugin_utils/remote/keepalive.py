# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Limits how long OpenSSH waits for a host that has lost power. TCP alone takes 15 minutes to give up."""

from __future__ import annotations

import contextlib
import subprocess
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.plugin_utils import internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.remote import notes

# 40 s with the default ServerAliveCountMax, which users can raise in ~/.ssh/config. sshd answers keepalives itself, so
# a long, silent task is not affected. The first value of an option wins, and this comes after the user's ssh_args.
_OPTIONS = "-o ServerAliveInterval=10"
ANSWER_S = 20.0


def enable(connection: t.Any) -> None:
    """Turn on keepalives for the ssh connections that this plugin opens."""
    if internals.is_openssh(connection):
        given = connection.get_option("ssh_extra_args") or ""
        if _OPTIONS not in given:
            connection.set_option("ssh_extra_args", f"{given} {_OPTIONS}".strip())


def retire_dead_connection(connection: t.Any, host: str) -> None:
    """Stop using a shared connection that does not answer: another program may have opened it without keepalives.

    Its sessions continue. The task then logs in again, which Ansible's own timeout limits.
    """
    note = f"answered {host}"
    if time.time() < (notes.read(note) or 0):
        return
    with contextlib.suppress(OSError):  # no ssh, which the task reports
        is_shared = _run(internals.build_ssh(connection, "-O", "check")) == 0
        patience_s = max(ANSWER_S, connection.get_option("timeout") or 0)
        if (
            is_shared
            and _run([*internals.build_ssh(connection, "-T", "-o", "BatchMode=yes"), b"exit"], patience_s) is None
        ):
            _run(internals.build_ssh(connection, "-O", "stop"))
    notes.write(note, time.time() + ANSWER_S)


def _run(argv: t.Sequence[bytes], seconds: float = ANSWER_S) -> int | None:
    null = subprocess.DEVNULL
    try:
        return subprocess.run(argv, stdin=null, stdout=null, stderr=null, timeout=seconds, check=False).returncode
    except subprocess.TimeoutExpired:
        return None


__all__ = ["enable", "retire_dead_connection"]
