# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the progress of a module while it runs on a host; ``module_utils/common/meter.py`` is the other end."""

from __future__ import annotations

import contextlib
import functools
import secrets
import threading
import time
import typing as t

from ...module_utils.common import meter
from ...module_utils.common.http.relay import read_progress
from ...module_utils.common.untrusted_input import make_printable
from .remote.limits import Job, TimeIsUp
from .remote.logins import HostVars, Login
from .remote.relays import Relay

ANSWER_S = 2.0


@contextlib.contextmanager
def watch(host: str, hostvars: HostVars, show: t.Callable[[str], None]) -> t.Iterator[dict[str, str]]:
    """Poll the module that the block runs, and yield the environment that it needs. A quick module is never polled."""
    name, began, over = f"es-progress-{secrets.token_hex(8)}", time.monotonic(), threading.Event()
    opened = contextlib.ExitStack()

    @functools.cache
    def connect() -> t.Callable[[], str]:
        login = Login(host, hostvars)
        if not login.is_remote_posix:
            return lambda: read_progress(name, ANSWER_S)
        relay = opened.enter_context(contextlib.closing(Relay(login, notes_failures=False)))
        return lambda: str(relay.ask("progress", ANSWER_S, name=name))

    def follow() -> None:
        due, shown_at, last_mark, last_news = began + meter.FIRST_LINE_S, began, "", ""
        while not over.wait(due - time.monotonic()):
            asked_at, answer = time.monotonic(), ""
            with contextlib.suppress(Exception):  # a connection plugin can raise anything; the task reports it
                answer = connect()()
            text, _break, mark = answer.rpartition("\n")
            line, _break, news = text.partition("\n")
            if mark and mark != last_mark:
                last_mark = mark
                meter.note_progress()
            has_news = news not in ("", last_news)
            if (has_news or asked_at >= shown_at + meter.SILENCE_S) and not over.is_set():
                shown_at, last_news = asked_at, news
                show(
                    make_printable(line if news else "", 300)
                    or f"running for {meter.format_duration(asked_at - began)}"
                )
            due = min(asked_at + meter.LINE_S, shown_at + meter.SILENCE_S)

    job = Job(follow)
    try:
        yield {meter.VARIABLE: name}
        meter.note_progress()  # the module has ended
    finally:
        over.set()
        with opened, contextlib.suppress(TimeIsUp):
            job.result(ANSWER_S)
