# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes from Python what it lacks on macOS: /proc, and the names that only Linux has."""

from __future__ import annotations

import builtins
import errno
import importlib
import io
import os
import re
import typing as t

ONLY_LINUX = {
    "errno": "EUCLEAN|EBADE|EBADFD|EREMOTEIO|ENOMEDIUM|EMEDIUMTYPE|ENONET|ENOKEY|EKEY.*",
    "fcntl": "F_[GS]ET(PIPE_SZ|LEASE|SIG)|F_.*SEAL.*|FICLONE.*",
    "os": "O_(PATH|TMPFILE|DIRECT|NOATIME|LARGEFILE)|(POSIX_FADV|RWF|MFD|CLONE)_.*|ST_NO(EXEC|DEV|ATIME)|posix_fa.*"
    "|fdatasync|memfd_create|.*xattr|sched_[gs]etaffinity|pidfd_open|copy_file_range|splice|pipe2|eventfd.*"
    "|[gs]etres[ug]id|getrandom|waitid|setns|unshare",
    "resource": "prlimit|RUSAGE_THREAD",
    "select": "epoll|EPOLL.*|POLLRDHUP",
    "signal": "SIGRTM..|SIGPWR|sigtimedwait|sigwaitinfo|pidfd_send_signal",
    "socket": "AF_(NETLINK|PACKET)|SO_PEERCRED|SOCK_(CLOEXEC|NONBLOCK)|MSG_(NOSIGNAL|MORE)"
    "|TCP_(KEEPIDLE|USER_TIMEOUT|CORK|QUICKACK|INFO)",
    "time": "CLOCK_(BOOTTIME|TAI)",
}


def hide_proc(function: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
    def call(*given: t.Any, **named: t.Any) -> t.Any:
        if given and f"{given[0]}/".startswith("/proc/"):
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(given[0]))
        return function(*given, **named)

    return call


def pretend() -> None:
    """Call this first in a new process, because other modules examine these names when they are imported."""
    for module, pattern in ONLY_LINUX.items():
        names = vars(importlib.import_module(module))
        for name in [name for name in names if re.fullmatch(pattern, name)]:
            del names[name]
    for name in ("open", "stat", "lstat", "listdir", "scandir", "readlink"):
        setattr(os, name, hide_proc(getattr(os, name)))
    builtins.open = io.open = hide_proc(open)
