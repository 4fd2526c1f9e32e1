# SPDX-License-Identifier: GPL-3.0-or-later
"""Kills work at each of its steps: a process of its own ends before its first, second, … change of a file."""

from __future__ import annotations

import os
import sys
import typing as t

CHANGES = ("os.chmod", "os.chown", "os.link", "os.mkdir", "os.remove", "os.rename", "os.rmdir", "os.truncate", "open")
KILLED = 9


def each_kill(work: t.Callable[[], object]) -> t.Iterator[int]:
    """Give 1, 2, … each time after ``work`` was killed before that change, until it comes to its end."""
    number = 0
    while True:
        number += 1
        child = os.fork()
        if not child:
            _work(work, number)
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        assert code in (0, KILLED), f"the work has failed, after {number - 1} changes"
        if not code:
            return
        yield number


def _work(work: t.Callable[[], object], number: int) -> t.NoReturn:
    """In the child: no handler and no ``finally`` runs when it is killed, as with a signal."""
    left = number

    def count(event: str, arguments: tuple[t.Any, ...]) -> None:
        nonlocal left
        if event in CHANGES and (event != "open" or _writes(arguments)):
            left -= 1
            if not left:
                os._exit(KILLED)

    try:
        sys.addaudithook(count)
        work()
    except BaseException:
        sys.excepthook(*sys.exc_info())
        os._exit(1)
    os._exit(0)


def _writes(arguments: tuple[t.Any, ...]) -> bool:
    flags = arguments[2]
    return isinstance(flags, int) and bool(flags & (os.O_WRONLY | os.O_RDWR))
