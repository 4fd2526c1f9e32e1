# SPDX-License-Identifier: GPL-3.0-or-later
"""Work that lasts for as long as the manager runs: no task ends unseen."""

from __future__ import annotations

import asyncio
import logging
import signal
import traceback
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError

log = logging.getLogger("es-manager")

AGAIN_S = 1.0


async def lasting(name: str, work: t.Callable[[], t.Awaitable[object]]) -> None:
    """Run ``work`` again after every error, until it returns."""
    while True:
        try:
            await work()
            return
        except Exception as error:  # any error: to do without the work is worse
            log.error("%s failed: %s; tried again in %g s", name, described(error), AGAIN_S)
        await asyncio.sleep(AGAIN_S)


def signalled() -> asyncio.Event:
    """Return an event that SIGTERM or SIGINT sets."""
    stopped = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stopped.set)
    return stopped


async def until_stopped(stopped: asyncio.Event, *work: t.Awaitable[object]) -> None:
    """Run the work until ``stopped`` is set.

    Raise ServiceError as soon as any work ends: the unit then starts another manager, which adopts the nodes.
    """
    asked: asyncio.Future[t.Any] = asyncio.ensure_future(stopped.wait())
    others: list[asyncio.Future[t.Any]] = [asyncio.ensure_future(awaitable) for awaitable in work]
    try:
        await asyncio.wait([asked, *others], return_when=asyncio.FIRST_COMPLETED)
        if asked.done():
            return
        for task in others:
            if task.done():
                task.result()
        raise ServiceError("a background task of the manager ended unexpectedly")
    finally:
        for task in (asked, *others):
            task.cancel()
        await asyncio.gather(asked, *others, return_exceptions=True)


def described(error: BaseException) -> str:
    """Describe an error in one line; an unexpected one with its file and line."""
    if isinstance(error, (EventStoreError, OSError)):
        return str(error)
    frames = traceback.extract_tb(error.__traceback__)[-1:]
    places = [f" ({Path(frame.filename).name}, line {frame.lineno})" for frame in frames]
    return f"{type(error).__name__}: {error}{''.join(places)}"
