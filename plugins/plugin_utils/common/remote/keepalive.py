# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Limits how long OpenSSH waits for a host that has lost power. TCP alone takes 15 minutes to give up."""

from __future__ import annotations

import contextlib
import hashlib
import re
import subprocess
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes

# 40 s with the default ServerAliveCountMax. sshd answers keepalives itself, so a long, silent task is not affected.
_OPTIONS = "-o ServerAliveInterval=10"
ANSWER_S = 20.0
_READ_S = 3.0  # for ssh to read its configuration; a wrapper may do more, and hang


def enable(connection: t.Any) -> None:
    """Turn on keepalives for the ssh connections that this plugin opens, unless the user has configured them."""
    if ansible_internals.is_openssh(connection):
        given = connection.get_option("ssh_extra_args") or ""
        if _OPTIONS not in given and not _has_interval(connection):
            connection.set_option("ssh_extra_args", f"{given} {_OPTIONS}".strip())


def _has_interval(connection: t.Any) -> bool:
    """Ask ssh whether its configuration has a ServerAliveInterval for this host, which an argument would override."""
    argv = ansible_internals.build_ssh(connection, "-G")
    note = "interval " + hashlib.sha256(b"\0".join(argv)).hexdigest()
    found = notes.read(note)
    if found is None:
        try:
            done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, timeout=_READ_S, check=False)
            found = bool(re.search(rb"^serveraliveinterval [1-9]", done.stdout, re.MULTILINE))
        except (OSError, subprocess.TimeoutExpired):  # the task reports an ssh that does not work
            found = False
        notes.write(note, found)
    return bool(found)


def retire_dead_connection(connection: t.Any, host: str) -> None:
    """Stop using a shared connection that does not answer: another program may have opened it without keepalives.

    Its sessions continue. The task then logs in again, which Ansible's own timeout limits.
    """
    note = f"answered {host}"
    if time.time() < (notes.read(note) or 0):
        return
    with contextlib.suppress(OSError):  # no ssh, which the task reports
        is_shared = _run(ansible_internals.build_ssh(connection, "-O", "check")) == 0
        patience_s = max(ANSWER_S, connection.get_option("timeout") or 0)
        if (
            is_shared
            and _run([*ansible_internals.build_ssh(connection, "-T", "-o", "BatchMode=yes"), b"exit"], patience_s)
            is None
        ):
            _run(ansible_internals.build_ssh(connection, "-O", "stop"))
    notes.write(note, time.time() + ANSWER_S)


def _run(argv: t.Sequence[bytes], seconds: float = ANSWER_S) -> int | None:
    null = subprocess.DEVNULL
    try:
        return subprocess.run(argv, stdin=null, stdout=null, stderr=null, timeout=seconds, check=False).returncode
    except subprocess.TimeoutExpired:
        return None
