# SPDX-License-Identifier: GPL-3.0-or-later
"""The watchdog: starts database nodes, restarts them after every exit, and adopts those that outlived their manager.

The server does not refuse a second process on its Db directory: both run and write (measured on 3.4.0). So before
a start it is made sure that the node does not run already, regardless of what happened to the manager before:

* one manager per state file: a lock that the kernel drops when its holder dies, and a child not before its exec;
* the state file says which process is which node, by pid, start time and boot, so a recycled pid is no node;
* a manager that died between starting a node and writing that down left a process with the node's command line or at
  least its configuration file, which is looked for; what else holds the node's address is in the way.
"""

from __future__ import annotations

import asyncio
import collections
import contextlib
import functools
import logging
import re
import signal
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client
from ansible_collections.eventstore.cluster.plugins.module_utils.common.secret import mask_command
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import SAYS_IT_EXITS
from es_manager import conditions, output
from es_manager.background_tasks import described, lasting
from es_manager.process import POLL_S, STOP_GRACE_S, AddressHeldError, Node, Process, Running, find_running, look_for

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from es_manager.state import State

log = logging.getLogger("es-manager")

# The pauses before the first, second, … start after exits in quick succession; the last one for all further.
PAUSES_S = (0.0, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 30.0)
RAN_WELL_S = 60.0
PING_INTERVAL_S = 10.0
PING_TIMEOUT_S = 5.0
SILENT_AFTER_S = 60.0
DATA_INTERVAL_S = 2.0
# A start that was not possible is no failure of the node: it is tried again soon, without end.
LONGEST_RETRY_S = 4.0
# A node that says that it exits has this long to do so.
EXIT_GRACE_S = 5.0


class Restarts:
    """The restart policy of a node: a growing pause after each exit, and no restart once the failure budget is spent.

    Every exit that was not asked for counts, exit code 0 too: the server exits with it after truncating its database,
    but also after a wrong option (measured on 3.4.0).
    """

    def __init__(self, *, failure_count: int, time_window_s: int) -> None:
        self._failure_count = failure_count if time_window_s >= 0 else -1
        self._time_window_s = time_window_s
        self._failures: collections.deque[float] = collections.deque()
        self._quick_ends = 0

    def ended(self, *, started: float, now: float) -> float | None:
        """Record an exit, and return the pause in seconds before the next start; None to give the node up."""
        self._failures.append(now)
        while self._failures[0] < now - max(self._time_window_s, 0):
            self._failures.popleft()
        if 0 <= self._failure_count <= len(self._failures):
            return None
        if now - started >= RAN_WELL_S:
            self._quick_ends = 0
        return self._pause()

    def not_started(self) -> float:
        """The pause before the next try: nothing ran, so the budget is not touched."""
        return min(self._pause(), LONGEST_RETRY_S)

    def _pause(self) -> float:
        pause = PAUSES_S[min(self._quick_ends, len(PAUSES_S) - 1)]
        self._quick_ends += 1
        return pause


class Supervisor:
    """Keeps the nodes running: ``await start()``, later ``await stop()``. ``nodes`` has what is known of each."""

    def __init__(
        self,
        nodes: t.Iterable[Node],
        *,
        state: State,
        failure_count: int = -1,
        time_window_s: int = -1,
        patience: int = -1,
        on_change: t.Callable[[], None] = lambda: None,
        ask_peers: t.Callable[[Node], t.Awaitable[str]] | None = None,
    ) -> None:
        self.nodes = list(nodes)
        self._state = state
        self._failure_count = failure_count
        self._time_window_s = time_window_s
        self._patience = patience
        self._on_change = on_change
        self._ask_peers = ask_peers  # for a reason against the first start of a node
        self._tasks: list[asyncio.Task[None]] = []
        self._stopping = asyncio.Event()

    async def start(self) -> None:
        """Adopt or start every node; returns when each had its first start."""
        recorded = {running.command: running for running in reversed(self._state.load())}
        known = [recorded.pop(node.command, None) for node in self.nodes]
        await asyncio.gather(*map(self._stop_unnamed, recorded.values()))
        self._tasks = [asyncio.create_task(self._keep_running(node, record)) for node, record in zip(self.nodes, known)]
        await asyncio.sleep(0)

    async def failed(self) -> None:
        """Raise what ended the watch over a node, as soon as it ends. A node that is given up ends it without error."""
        if self._tasks:
            done, _pending = await asyncio.wait(self._tasks, return_when=asyncio.FIRST_EXCEPTION)
            for task in done:
                task.result()
        await asyncio.Event().wait()

    async def stop(self) -> None:
        """Stop every node with SIGTERM, and kill those that still run after the grace period."""
        self._stopping.set()
        for node in self.nodes:
            if node.process:
                node.process.send(signal.SIGTERM)
        if not self._tasks:
            return
        _done, pending = await asyncio.wait(self._tasks, timeout=STOP_GRACE_S)
        if pending:
            for node in self.nodes:
                if node.process:
                    log.warning("node %s did not stop within %g s: killed", node.name, STOP_GRACE_S)
                    node.process.send(signal.SIGKILL)
            await asyncio.wait(pending)

    async def _stop_unnamed(self, running: Running) -> None:
        """Stop a node of an earlier manager that the watchdog file no longer names with this very command."""
        log.warning(
            "stopping pid %d, which belongs to no listed node: %s", running.pid, " ".join(mask_command(running.command))
        )
        process = Process(running)
        process.send(signal.SIGTERM)
        try:
            await asyncio.wait_for(process.wait(), STOP_GRACE_S)
        except asyncio.TimeoutError:
            process.send(signal.SIGKILL)
            await process.wait()

    async def _keep_running(self, node: Node, recorded: Running | None) -> None:
        """Start the node again after each exit. An error does not end this: the node would stay down unnoticed."""
        restarts = Restarts(failure_count=self._failure_count, time_window_s=self._time_window_s)
        last = conditions.End()
        failures = 0
        is_new = True
        while node.process or not self._stopping.is_set():
            started = time.monotonic()
            try:
                if not recorded and not node.process:
                    is_new |= await self._wait_until_possible(node, last)  # it may have been started by hand
                    if self._stopping.is_set():
                        return
                # A start at once has no time to look for one that someone else started; in a pause there was.
                process = node.process or self._adopt_or_start(node, recorded, look=is_new)
                how = await self._watch_until_exit(node, process)
            except Exception as error:  # no descriptor, no memory, a full disk, or what no one foresaw
                pause_s = restarts.not_started()
                doing = "watched" if node.process else "started"
                log.error("node %s cannot be %s: %s; tried again in %g s", node.name, doing, described(error), pause_s)
                is_new = True
                failures = 0 if isinstance(error, AddressHeldError) else failures + 1
                if failures == self._patience:
                    # A new manager has new descriptors and adopts what runs. Only a unit makes one.
                    raise ServiceError(f"node {node.name} could not be watched {failures} times: {error}") from error
                await asyncio.sleep(POLL_S)
            else:
                failures = 0
                if self._stopping.is_set():
                    log.info("node %s stopped: %s", node.name, how)
                    return
                now = time.monotonic()
                pause = restarts.ended(started=started, now=now)
                self._report_exit(node, process, how, now - started, pause)
                node.exit_code = process.exit_code
                had_started = now - started >= RAN_WELL_S
                last = conditions.end(node.output, max(process.running.said, 0), had_started=had_started)
                if pause is None:
                    return
                node.restarts += 1
                pause_s, is_new = pause, pause > 0
            recorded = None
            await self._pause_unless_stopped(pause_s)

    async def _pause_unless_stopped(self, pause_s: float) -> None:
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._stopping.wait(), pause_s)

    async def _wait_until_possible(self, node: Node, last: conditions.End) -> bool:
        """Wait until nothing prevents a start, such as a full or unmounted disk. Return whether there was a wait."""
        told = ""
        while not self._stopping.is_set():
            of_peers = await self._ask_peers(node) if self._ask_peers and not node.restarts else ""
            problem = conditions.obstacle(node, last) or of_peers
            if not problem or find_running(node.command):
                break
            if problem != told:
                log.error("node %s is not started: %s", node.name, problem)
            told = problem
            node.is_held = True
            await self._pause_unless_stopped(DATA_INTERVAL_S)
        node.is_held = False
        if told and not self._stopping.is_set():
            log.info("node %s can be started: nothing is in its way any more", node.name)
        return bool(told)

    def _adopt_or_start(self, node: Node, recorded: Running | None, *, look: bool) -> Process:
        """Adopt the node or start it."""
        running = recorded or (look_for(node) if look else None)
        node.process = process = Process(running) if running else Process.start(node)
        process.marks = output.marks(node.log)
        log.info(
            "node %s %s, pid %d: %s",
            node.name,
            "was running and is adopted" if running else "started",
            process.running.pid,
            " ".join(mask_command(node.command)),
        )
        self._save()
        return process

    async def _watch_until_exit(self, node: Node, process: Process) -> str:
        """Watch a node until it exits, and return its exit code or signal in words."""
        work = {"check": self._stop_if_given_up, **({"ping": self._watch_answers} if node.endpoint else {})}
        watching = [
            asyncio.create_task(lasting(f"the {name} of node {node.name}", functools.partial(watch, node, process)))
            for name, watch in work.items()
        ]
        try:
            how = await process.wait()
        finally:
            for task in watching:
                task.cancel()
        node.process, node.stats = None, {}
        self._save()
        self._on_change()
        return how

    def _report_exit(self, node: Node, process: Process, how: str, ran_s: float, pause_s: float | None) -> None:
        since = max(process.running.said, 0)
        if pause_s is None:
            log.error(
                "node %s failed %d times within %d s, the last time after %.1f s (%s): given up. Its last output: %s. "
                "Fix the cause (its output is in %s), then restart this manager",
                node.name,
                self._failure_count,
                self._time_window_s,
                ran_s,
                how,
                output.last_lines(node.output),
                node.output,
            )
            return
        when = f"in {pause_s:g} s" if pause_s else "at once"
        # Killed, it had no time to say why.
        if process.gave_up and how.startswith("signal"):
            when += f". It had given up: {process.gave_up}"
        elif not how.startswith("signal"):
            logs = {path: process.marks.get(path, 0) for path in output.marks(node.log)}
            truncates = output.says(output.TRUNCATION, {node.output: since, **logs})
            when += ". It truncates its database to what the leader has" if truncates else ""
            when += f". Its last output: {process.gave_up or output.last_lines(node.output, since=since)}"
        elif output.says([SAYS_IT_EXITS], {node.output: since}):  # Mono can abort while it shuts down
            when += f". It had given up: {output.last_lines(node.output, since=since)}"
        log.warning("node %s exited after %.1f s (%s): started again %s", node.name, ran_s, how, when)

    def _save(self) -> None:
        self._state.save(node.process.running for node in self.nodes if node.process)

    async def _stop_if_given_up(self, node: Node, process: Process) -> None:
        """Stop a node that prints that it exits, but keeps running: it never recovers (measured on 3.4.0)."""
        said = process.running.said
        if said < 0:  # adopted, and no one knows which of the lines are its own
            said = output.size(node.output)
        process.gave_up = await output.given_up(node.output, said)
        await asyncio.sleep(EXIT_GRACE_S)
        log.error(
            "node %s has given up, but its process, pid %d, still runs: %s. The manager restarts the node. %s",
            node.name,
            process.running.pid,
            process.gave_up,
            _advise_on_port(node) if re.search("(?i)address|listen", process.gave_up) else "",
        )
        process.send(signal.SIGTERM)
        await asyncio.sleep(STOP_GRACE_S)  # its exit cancels this task
        process.send(signal.SIGKILL)

    async def _watch_answers(self, node: Node, process: Process) -> None:
        """Warn once about a node that does not answer: a server that cannot listen keeps running (measured on 3.4.0).

        Kill it if the operator wants that: a leader that hangs stays leader (for 58 s and more, on 5.0.11).
        """
        endpoint = t.cast("Endpoint", node.endpoint)
        answered = time.monotonic()
        warned = has_answered = False
        while True:
            await asyncio.sleep(PING_INTERVAL_S)
            try:
                answer = await client.request("GET", endpoint, "/stats", timeout_s=PING_TIMEOUT_S)
            except GossipError as error:
                node.stats = {}
                silent_s = time.monotonic() - answered
                if has_answered and 0 < node.silence_limit_s <= silent_s:
                    log.error(
                        "node %s has not answered for %.0f s (%s): the manager kills it, as WatchdogSilenceLimit says",
                        node.name,
                        silent_s,
                        error,
                    )
                    process.send(signal.SIGKILL)  # what hangs hears nothing else
                    await asyncio.sleep(STOP_GRACE_S)  # its exit cancels this task
                elif not warned and silent_s >= SILENT_AFTER_S:
                    warned = True
                    log.warning(
                        "node %s runs, but its HTTP address has not answered for %.0f s (%s). It keeps running. Check "
                        "whether its port or address is in use, or the node is busy. Its last output: %s",
                        node.name,
                        silent_s,
                        error,
                        output.last_lines(node.output),
                    )
            else:
                if warned:
                    log.info("node %s answers at http://%s", node.name, endpoint)
                answered, warned, has_answered = time.monotonic(), False, True
                node.stats = output.stats(answer.body)


def _advise_on_port(node: Node) -> str:
    """Return a hint that names the process on the node's port, if this user may see it."""
    pid = procfs.find_holder(node.endpoint) if node.endpoint else None
    if pid is None:
        return "Check which process uses its ports (ss -ltnp), and that its addresses are on this host (ip addr)"
    return f"{node.endpoint} is held by process {pid} ({' '.join(procfs.read_masked_command(pid))}): stop that process"
