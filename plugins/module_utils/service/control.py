# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Brings one service to a state, with any provider: checks first, then acts, then verifies."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import typing as t
from dataclasses import replace
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.config.secret import mask_command
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service import (
    data,
    exit_reasons,
    holds,
    lost_log,
    packaged,
    process_tree,
    readiness,
    reload,
    states,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.admission import Admission
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Outcome
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import last_data
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import joining, permission
from ansible_collections.eventstore.cluster.plugins.module_utils.versions import is_release
from ansible_collections.eventstore.cluster.plugins.module_utils.wait import wait_until

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.processes import Running
    from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import StopPolicy

# How long the kernel may take to remove a killed process.
KILL_TIMEOUT_S = 10.0
# A node that truncates its database exits once and comes back (measured on 3.4.0); one that keeps exiting does not.
STARTS = 4
# How long a node that was started may take until it has made its database, before it opens a port.
DATABASE_TIMEOUT_S = 5.0
# By then, a node that cannot start has exited several times; one with a large database is still opening it.
NODES_TIMEOUT_S = 20.0
OUTPUT_LINES = 10  # of a service that failed, for the operator
# A chunk or a checkpoint is missing or does not fit. Of a missing chunk, 3.4.0 says only the second (measured).
CORRUPT = re.compile("Corrupt database detected|Could not find any chunk")
DAMAGED = "data-damaged"


class Control:
    """One service as it runs, and what it takes to bring it to a state.

    ``cluster``: the servers that permit a stop. ``enabled``: whether the service starts with the machine; None leaves
    that as it is.
    """

    def __init__(
        self,
        running: Running,
        *,
        cluster: StopPolicy | None = None,
        check_mode: bool = False,
        enabled: bool | None = None,
        start_empty: bool = False,
    ) -> None:
        self.running = running
        self._definition = running.definition
        self._provider = running.provider
        self._cluster = cluster
        self._check_mode = check_mode
        self._enabled = enabled
        self._start_empty = start_empty
        self._admission = Admission(running, cluster, check_mode=check_mode)
        self._later: list[data.Place] = []
        self._starts: dict[tuple[str, ...], set[tuple[int, int | None]]] = {}
        known = readiness.get_tls_identity(running.effective) if cluster and running.effective else None
        if cluster and known:
            cluster.introduce(known)

    def bring_to(self, state: str) -> Outcome:
        """Bring the service to ``state``, a choice of the option of that name; raise ServiceError if that fails."""
        present = None if state in ("stopped", "reloaded") else state != "absent"
        with contextlib.ExitStack() as held:
            if not self._check_mode:
                held.enter_context(self._provider.lock(create=state in states.PRESENT))
            result = Outcome()
            active, main = self._provider.is_active(), self._provider.pid()
            pids = self.running.pids()
            steps = states.choose_steps(state, is_up=main is not None, runs=active or bool(pids))
            self._refuse_contradictions(main, pids)
            if state != "installed":
                lost_log.refuse(pids, self._definition.name)
            comes_back = state == "stopped" and bool(self._cluster and self._cluster.hold)
            if comes_back or state in ("started", "restarted"):
                self._admission.refuse_held()
            self._refuse_start(result, pids, steps, comes_back=comes_back)
            if not steps.ends:
                self.prepare(result, present=present)
            permitted = self._take_down(result, held, steps, comes_back=comes_back)
            if steps.ends:  # what is to go is removed after the stop
                self._cancel_restart()
                self.install(result, present=present, enabled=self._enabled)
            if state == "absent":
                self._leave_notes(result)
            if steps.starts:
                self.begin(result, permitted, joins=not steps.stops or self._start_empty)
            elif main is not None and state == "started":
                self._start_or_move_aside(result, lambda: self._check_running(result, main), joins=True)
            elif state == "reloaded":
                self._reload(result, main)
            return result

    def _refuse_start(self, result: Outcome, pids: t.Sequence[int], steps: states.Steps, *, comes_back: bool) -> None:
        """Raise ServiceError if a start would fail: that of this task, or a later one if the service ``comes_back``."""
        if steps.starts:
            self._refuse_obstacles(result, pids, stops=steps.stops)
            if steps.stops and not self._start_empty:  # of the nodes that a boot has refused
                self._refuse_strays()
        elif comes_back and steps.stops:
            self._refuse_obstacles(None, pids, stops=True)

    def _take_down(
        self, result: Outcome, held: contextlib.ExitStack, steps: states.Steps, *, comes_back: bool
    ) -> permission.Permission:
        """Stop the service and hold its nodes, as far as the steps ask for it, and add its new state to the diff."""
        if steps.stops:
            after = "stopped\n" if steps.ends else "running, started again\n"
            result.change(self._definition.name, "running\n", after)
            return self._stop_with_permission(result, held, comes_back=comes_back)
        if comes_back:
            self._admission.hold()
        elif steps.starts:
            result.change(self._definition.name, "stopped\n", "running\n")
        return permission.Permission()

    def _stop_with_permission(
        self, result: Outcome, held: contextlib.ExitStack, *, comes_back: bool
    ) -> permission.Permission:
        """Stop the service when the cluster permits it; the permission lasts as long as ``held``."""
        result.warnings += self._warn_of_scavenges(self.running.pids())
        # It may take its whole timeout to stop, and again to start.
        hold_s = 2 * self._definition.timeout_s + KILL_TIMEOUT_S
        nodes = self.running.nodes()
        permitted = held.enter_context(
            permission.permit(self._cluster, nodes, hold_s=hold_s, check_mode=self._check_mode)
        )
        # Before the stop, so that no kill leaves the node stopped and free.
        newly_held = self._admission.hold() if comes_back else []

        def confirm() -> None:
            try:
                permitted.confirm()
            except ServiceError:
                for config in newly_held:
                    holds.release(config)
                raise

        self.stop(result, confirm)
        result.warnings += permitted.warnings
        return permitted

    def _cancel_restart(self) -> None:
        if not self._check_mode:
            self._provider.cancel_restart()

    def _leave_notes(self, result: Outcome) -> None:
        """Release the holds of a removed service, and note where its data are, as its configuration goes next."""
        self._admission.release(result)
        if self._check_mode:
            return
        for place in self.running.places():
            if place.config and not place.in_memory and not data.noted(place.config) and data.find(place.db):
                data.note(place.config, os.path.realpath(place.db))

    def refuse_held(self) -> None:
        """Raise ServiceError if an operation holds a node."""
        self._admission.refuse_held()

    def refuse_unfit_data(self) -> None:
        """Raise ServiceError if the data of a stopped node are gone, or are not the database of the other nodes."""
        losses = [loss for place in self.running.places() for loss in data.losses(place)]
        for problem in losses or [problem for _place, problem in self._find_strays()]:
            raise ServiceError.of(problem)

    def prepare(self, result: Outcome, *, present: bool | None) -> None:
        """Install the service before anything is stopped."""
        self.install(result, present=present, enabled=self._enabled)

    def begin(self, result: Outcome, permitted: permission.Permission, *, joins: bool) -> None:
        """Start the service, and wait until its nodes are back. ``joins``: none of its processes has run until now."""
        self._start_or_move_aside(result, lambda: self.start(result), joins=joins)
        result.seen = permitted.wait_until_back(self.check_crash_loop)

    def check_crash_loop(self) -> str:
        """Return a message if the service or one of its nodes does not come back or keeps exiting, else ""."""
        problem = self._revive() if self._definition.kind == "database" else ""
        if problem:
            return problem
        for command in self.running.node_commands or [list(self._definition.argv)]:
            seen = self._starts.setdefault(tuple(command), set())
            seen.update((pid, procfs.start_time(pid)) for pid in procfs.find(command))
            if len(seen) >= STARTS:
                return f"{' '.join(mask_command(command))} was started {len(seen)} times and exited again"
        return ""

    def _revive(self) -> str:
        """Start a node that exited to truncate its log, if no provider does; return a message if it stays down."""
        active = self._provider.is_active()
        if self._provider.pid() is not None:
            return ""
        end = exit_reasons.read(self._provider.output())
        if end.final:
            self._provider.stop()  # it would be started again and again
        elif active or end.again:
            if not active:
                self._provider.start()
            return ""
        return f"it exited: {end.reason or 'it printed no reason'}{end.hint and f'. {end.hint}'}"

    # -- steps -----------------------------------------------------------------------------------------------------

    def _refuse_contradictions(self, main: int | None, members: t.Sequence[int]) -> None:
        """Raise ServiceError if kind or provider of the task are not those of the running service."""
        if self._cluster and self._cluster.override:
            return
        name, kind = self._definition.name, self._definition.kind
        managers = [pid for pid in members if process_tree.is_manager(pid)]
        wrong = managers[:1] if kind == "database" else [main] if main is not None and not managers else []
        if wrong:
            runs = "is the built-in manager" if managers else "is not the built-in manager, so it counts as a node"
            raise ServiceError(
                f"kind is {kind}, but {procfs.describe(wrong[0])} {runs}",
                where=name,
                hint="Nothing was changed. Set kind and name of the running service",
            )
        others = self._provider.find_contradictions(members)
        if others:
            raise ServiceError(
                others[0], where=name, hint="Nothing was changed. Set provider and name of the running service"
            )

    def _refuse_obstacles(self, result: Outcome | None, members: t.Sequence[int], *, stops: bool) -> None:
        """Raise ServiceError if the service could not start. Without ``result`` it starts after work on its data."""
        definition = self._definition
        if self.running.effective:
            readiness.make_contact(self.running.effective)  # which refuses a port of 0
        problems = self._provider.obstacles(check_mode=self._check_mode)
        problems += self._check_program()
        # What is not stopped before is in the way, but for nodes that outlived a manager: the next one adopts them.
        own = {pid for pid in members if stops or (definition.kind == "manager" and not process_tree.is_manager(pid))}
        nodes = self.running.list_planned_nodes()
        problems += self._check_ports(nodes, own)
        problems += self._check_other_processes(own)
        for node in nodes:
            problems += readiness.find_other_writers(node.db, config=node.config, own=own)
            if node.effective and not (result and self._check_mode):  # an earlier task may bring the files
                problems += filter(None, [readiness.check_certificate(node.effective)])
        problems += self._check_surplus(stops=stops)
        if result:
            problems += self._check_lost_data(result)
        problems += self._check_other_options()
        if problems:
            raise ServiceError(
                "; ".join(dict.fromkeys(problems)),
                where=f"{definition.name} cannot be started",
                hint="Nothing was changed",
            )
        if not stops:
            self._refuse_new()

    def _check_program(self) -> list[str]:
        """Report an executable that cannot be run."""
        definition = self._definition
        program = Path(definition.program)
        if not program.is_absolute():
            return [f"the executable {program} is not an absolute path"]
        if not program.is_file():  # in check mode, an earlier task may bring it
            return [] if self._check_mode else [f"the executable {program} does not exist"]
        if definition.program == definition.argv[0] and not os.access(program, os.X_OK):
            return [f"the executable {program} is not executable (chmod 0755 {program})"]
        return []

    def _check_ports(self, nodes: t.Sequence[data.Place], own: t.Container[int]) -> list[str]:
        """Report the ports on which the manager or a node could not listen. The ``own`` processes free theirs."""
        name, running = self._definition.name, self.running
        problems = []
        if self._definition.kind == "manager" and running.effective:
            problems += readiness.find_port_obstacles(running.effective, name=name, config=running.config, own=own)
        for node in nodes:
            if node.effective:
                problems += readiness.find_port_obstacles(node.effective, name=name, config=node.config, own=own)
        return problems

    def _check_other_processes(self, own: t.Container[int]) -> list[str]:
        """Report other processes with the service's files: the server refuses no second process on its database."""
        return [
            f"{procfs.describe(pid)} runs with a configuration file of {self._definition.name}; stop it, or use "
            "state: restarted"
            for pid in self.running.find_with_same_files()
            if pid not in own
        ]

    def _check_other_options(self) -> list[str]:
        """Report options that a node from 20.6 on would read from other files than its own."""
        if not self._definition.is_dotnet:
            return []
        from ansible_collections.eventstore.cluster.plugins.module_utils.config import keyed

        problems = keyed.check_json_options(self.running.options, os.path.dirname(self._definition.program))
        return [f"{problem.where}: {problem.text}. {problem.hint}" for problem in problems]

    def _refuse_new(self) -> None:
        """Raise ServiceError if nodes without data could outvote others. Next to nodes with data, they start later."""
        voting = [place for place in self.running.places() if place.votes and not place.in_memory]
        new = [place for place in voting if data.has_data(place) is False]
        if not self._cluster or not new:
            return
        alone = len(new) == len(voting)
        try:
            joining.refuse_new(self._cluster, self._admission.name_nodes(new), check_mode=self._check_mode, alone=alone)
        except ServiceError:
            if alone or any(data.find(place.db) for place in new):  # of files without data, no note would hold it back
                raise
            self._later = new

    def _start_later(self, result: Outcome) -> None:
        """Let the manager start the nodes that it was kept from, once the others have quorum."""
        try:
            if self._cluster and self._later:
                joining.refuse_new(self._cluster, self._admission.name_nodes(self._later), check_mode=False)
            for place in self._later:
                last_data.forget_directory(place.config)
        except ServiceError as refusal:
            result.warnings.append(f"{refusal}. {data.EMPTY_HINT}")

    def _check_surplus(self, *, stops: bool) -> list[str]:
        """Report a node for which the cluster has no place, or none with its new ClusterSize."""
        effective = self.running.effective
        if not self._cluster or not effective or self._definition.kind != "database":
            return []
        if "ReadOnlyReplica" in effective and effective.value("ReadOnlyReplica"):
            return []
        own, size = addresses.list_known_addresses(effective.by_name), effective.value("ClusterSize")
        before = (self.running.nodes().cluster_size or size) if stops else 0
        return [] if before == size else list(filter(None, [joining.explain_surplus(self._cluster, own, size, before)]))

    def install(self, result: Outcome, *, present: bool | None, enabled: bool | None) -> None:
        self._provider.install(result, present=present, enabled=enabled, check_mode=self._check_mode)

    def _find_stopped(self) -> list[data.Place]:
        """Find the nodes of the service that have no database open."""
        pids = self.running.pids()
        return [place for place in self.running.places() if not data.find_open_databases(place.config, pids)]

    def _find_strays(self) -> t.Iterator[tuple[data.Place, Problem]]:
        """Yield the nodes that would join with other data; with start_empty also those that run."""
        return self._admission.find_strays(self.running.places() if self._start_empty else self._find_stopped())

    def _refuse_strays(self) -> None:
        for _place, problem in self._find_strays():
            raise ServiceError.of(problem)

    def start(self, result: Outcome) -> None:
        if self._check_mode:
            self._admission.release(result)
            return
        with self._give_up_lost_data(result):
            self._admission.admit(self.running.places())
            self._admission.release(result)
            for place in self._later:  # as if its data were lost
                data.note(place.config, place.db)
            self._provider.start()
            self._wait_until_ready(result, self._provider.pid(), fresh=True)
            self._start_later(result)
            self._wait_for_nodes(result)
            self._note_data(result, timeout_s=DATABASE_TIMEOUT_S)
        lost_log.refuse(self.running.pids(), self._definition.name)

    def _start_or_move_aside(self, result: Outcome, start: t.Callable[[], None], *, joins: bool) -> None:
        """Call ``start``. With start_empty, move aside a database that prevents it; the node then copies all data."""
        try:
            if joins:
                self._refuse_strays()
            start()
        except ServiceError as failure:
            if not self._start_empty or not {DAMAGED, identity.TWO, "data-newer", "data-exchanged"} & {*failure.codes}:
                raise
            joining.refuse_to_empty(self._cluster, self.running.nodes())
            places = [place for place, _problem in self._find_strays()] or self.running.places()
            for place in places:
                result.change(place.db, f"the database of {place.name}\n", "")
            if self._check_mode:
                return
            self.stop(result)  # what starts it again and again
            from ansible_collections.eventstore.cluster.plugins.module_utils.backup import move_aside  # rarely used

            for place in places:
                result.warnings.append(
                    f"{place.name} gets all data from the other nodes. What was left of its own is in "
                    f"{move_aside.put_aside(place.db, place.index)}; remove that directory when the node is in sync"
                )
            self.start(result)

    def _wait_until_ready(self, result: Outcome, pid: int | None, *, fresh: bool) -> None:
        name, timeout_s = self._definition.name, self._definition.timeout_s
        started = procfs.start_time(pid) if pid else None

        def ended() -> bool:
            return pid is None or started is None or not procfs.is_running(pid, started)

        def observe() -> readiness.Readiness | None:
            if ended():
                return None
            seen = self.running.inspect()
            if fresh and seen.outdated:  # it has read its file only now
                return replace(seen, problem=seen.outdated)
            return None if fresh and seen.problem and self._lives_on() else seen

        waited = wait_until(observe, lambda seen: seen is None or not seen.problem, timeout_s=timeout_s)
        if waited.last is None:
            if pid is not None and not ended():
                _send_signal(pid, signal.SIGKILL)  # it has said that it exits, and would only be in the way
                wait_until(ended, bool, timeout_s=KILL_TIMEOUT_S)
            if fresh and exit_reasons.read(self._provider.output()).again and not self.check_crash_loop():
                provider = self._provider
                again = wait_until(lambda: provider.pid() if provider.is_active() else None, bool, timeout_s=timeout_s)
                self._wait_until_ready(result, again.last, fresh=True)
                return
            raise self._explain_failure(f"it exited within {waited.elapsed_s:.1f} s")
        if waited.last.problem:
            raise self._explain_failure(
                f"pid {pid} runs, but within {timeout_s:g} s {name} did not answer as a {self._definition.kind} "
                f"service does: {waited.last.problem}. It was left running. {readiness.SLOW}; if not, restart it "
                "(state: restarted)"
            )
        result.answer = waited.last.answer
        result.reload_needed += filter(None, [waited.last.outdated])
        if fresh and not self.running.options.traits.managers:
            self.refuse_other_version(waited.last.answer)

    def _wait_for_nodes(self, result: Outcome) -> None:
        """Raise ServiceError if no node of a manager starts: the manager answers whatever its nodes do."""
        commands = self.running.node_commands
        if not commands:
            return

        def observe() -> dict[str, str]:
            return (
                {}
                if self.running.nodes_listen()
                else {"": "", **exit_reasons.read_manager_output(self._provider.output())}
            )

        waited = wait_until(observe, lambda seen: not seen or len(seen) > len(commands), timeout_s=NODES_TIMEOUT_S)
        problems = [f"node {name} {what}" for name, what in waited.last.items() if name]
        if len(problems) < len(commands):  # the others may be what the quorum needs
            result.warnings += problems
            return
        if all(map(CORRUPT.search, problems)):
            raise self._explain_damage("; ".join(problems))
        raise ServiceError("; ".join(problems), where=self._definition.name, hint="Fix this; the manager starts them")

    def refuse_other_version(self, answer: t.Mapping[str, t.Any]) -> None:
        """Raise ServiceError if the node answers in another version, which has other options and behaviour."""
        running_version, wanted = answer.get("version", ""), self.running.options.version
        if not is_release(running_version, wanted):
            raise ServiceError(
                f"it answers as {running_version}, and not as {wanted}",
                where=answer["url"],
                hint=f"Install {wanted}, or set version (eventstore_version) to that of the installed software",
            )

    def _lives_on(self) -> bool:
        """Tell whether a node of 3.x has given up and does not exit; later versions exit within seconds."""
        is_old = self._definition.kind == "database" and not self.running.options.traits.orderly_sigterm
        return is_old and readiness.SAYS_IT_EXITS in self._provider.output()

    def _explain_failure(self, problem: str) -> ServiceError:
        output = self._provider.output()
        end = exit_reasons.read(output)
        problem = f"{problem}: {end.reason}" if end.reason else problem
        last = "\n".join(exit_reasons.select_last_lines(output, OUTPUT_LINES))
        hint = f"Its last output:\n{last}" if last else "It printed nothing"
        if CORRUPT.search(output):
            return self._explain_damage(problem, f". {hint}")
        hint = f"{end.hint}. {hint}" if end.hint else hint
        return ServiceError(problem, where=self._definition.name, hint=hint)

    def _explain_damage(self, problem: str, output: str = "") -> ServiceError:
        return ServiceError.of(
            Problem(
                DAMAGED,
                f"{problem}. A part of its database is missing or damaged",
                f"{data.EMPTY_HINT}. What is left of the data is moved aside{output}",
                self._definition.name,
            )
        )

    def _check_running(self, result: Outcome, pid: int) -> None:
        if self._start_empty:  # a manager that runs has not started a node whose data are gone
            self._check_lost_data(result)  # fails where the others have no quorum
        with self._give_up_lost_data(result) as starts_empty:
            is_let_in = self._admission.admit(self._find_stopped())
            is_let_in |= self._admission.release(result)
            if not self._check_mode:
                self._provider.adopt(pid)
                # Until the manager looks again, its last word is why it has not started the node.
                self._note_data(result, timeout_s=NODES_TIMEOUT_S if starts_empty or is_let_in else 0.0)
            self._compare(result, pid)

    def _compare(self, result: Outcome, pid: int) -> None:
        if not self.running.effective:  # check mode, and the configuration is not there
            return
        reasons = self.running.find_restart_reasons(pid)
        if not reasons:
            self._wait_until_ready(result, pid, fresh=False)
            if not self._check_mode:
                self._wait_for_nodes(result)
            return
        # It runs with what it was started with, so it may rightly be elsewhere than the files say now.
        seen = self.running.inspect()
        result.answer = seen.answer
        result.reload_needed += filter(None, [seen.outdated])
        if seen.problem:
            result.warnings.append(
                f"{self._definition.name}: {seen.problem}; it must be restarted: {'; '.join(reasons)}"
            )

    def _reload(self, result: Outcome, pid: int | None) -> None:
        reload.refuse(self.running, pid)
        result.change(self._definition.name, "running\n", "running, with its files read again\n")
        if not self._check_mode:
            result.answer = reload.run(self.running, t.cast("int", pid)).answer

    def _warn_of_scavenges(self, pids: t.Sequence[int]) -> list[str]:
        """Return a warning for each scavenge that a stop interrupts."""
        return [
            f"{place.name} of {self._definition.name} on {os.uname().nodename} is being scavenged, and its stop "
            "interrupts that. Start the scavenge again afterwards (playbook eventstore.cluster.scavenge)"
            for place in self.running.places()
            if data.is_scavenged(place, pids)
        ]

    def stop(self, result: Outcome, confirm: t.Callable[[], None] = lambda: None) -> None:
        """Stop all processes of the service. ``confirm`` is called right before the first signal."""
        if self._check_mode:
            return
        active, main = self._provider.is_active(), self._provider.pid()
        members: dict[int, int | None] = {}
        asked: set[int] = set()

        def alive() -> list[int]:
            for pid in self.running.pids():
                members.setdefault(pid, procfs.start_time(pid))
            return [pid for pid, started in members.items() if started and procfs.is_running(pid, started)]

        def end(pids: list[int]) -> list[int]:
            # A manager takes its nodes along; of one that crashed they are still there.
            if main not in pids:
                for pid in set(pids) - asked:
                    asked.add(pid)
                    _send_signal(pid, signal.SIGTERM)
            return pids

        def observe() -> list[int]:
            return end(alive())

        def is_over(alive: list[int]) -> bool:
            return not alive and not self._provider.is_active()

        found = alive()
        lost_log.refuse(found, self._definition.name)
        try:
            confirm()
            if active:
                self._provider.stop()
            else:
                end(found)
        finally:
            signal.alarm(0)  # see StopPolicy
        timeout_s = self._definition.timeout_s
        waited = wait_until(observe, is_over, timeout_s=timeout_s)
        if not waited.ok:
            for pid in waited.last:
                process = procfs.describe(pid)
                result.warnings.append(
                    f"{self._definition.name}: {process} did not exit within {timeout_s:g} s and was killed"
                )
                _send_signal(pid, signal.SIGKILL)
            waited = wait_until(observe, is_over, timeout_s=KILL_TIMEOUT_S)
        if not waited.ok:
            left = ", ".join(procfs.describe(pid) for pid in waited.last) or self._provider.status()
            raise ServiceError(f"it cannot be stopped: {left}", where=self._definition.name)

    # -- data --------------------------------------------------------------------------------------------------------

    def _find_losses(self) -> list[tuple[data.Place, Problem]]:
        """Find the data that nodes would be started without."""
        pids = self.running.pids()
        return [
            (place, loss)
            for place in self.running.places()
            for loss in (
                *data.losses(place, data.find_open_databases(place.config, pids)),
                *packaged.find_forgotten_data(place),
            )
        ]

    def _check_lost_data(self, result: Outcome) -> list[str]:
        """Report the nodes that must not start without their data, unless start_empty lets the others fill them."""
        losses = self._find_losses()
        if losses and self._start_empty:
            joining.refuse_to_empty(self._cluster, self.running.nodes())
            return []
        problems = [f"{loss.text}. {loss.hint}" for _place, loss in losses]
        others = len(self.running.places()) - len({place for place, _loss in losses})
        if self._definition.kind == "manager" and others and not self.running.pids():
            # It does not start such a node itself, and the others may be what the quorum needs.
            result.warnings += problems
            return []
        return problems

    @contextlib.contextmanager
    def _give_up_lost_data(self, result: Outcome) -> t.Iterator[bool]:
        """Let nodes start without their lost data, with start_empty. A node that fails gets its note back."""
        losses = self._find_losses() if self._start_empty else []
        lost = {place.config: was for place, _loss in losses if (was := data.noted(place.config))}
        with contextlib.ExitStack() as given_up:
            for config, was in lost.items():
                result.change(str(data.note_path(config)), f"{was}\n", "")
                if not self._check_mode:
                    given_up.enter_context(last_data.given_up(config))
            try:
                yield bool(lost)
            finally:
                if lost and not self._check_mode:
                    self._note_data(result, timeout_s=NODES_TIMEOUT_S)

    def _note_data(self, result: Outcome, timeout_s: float = 0.0) -> None:
        """Note where each node has its database, so that no later start is on an empty directory."""

        def note() -> bool:
            pids = self.running.pids()
            waits = False
            for place in self.running.places():
                used = data.find_open_databases(place.config, pids)
                for directory in used:
                    self._admission.record(place, directory)
                waits |= not used and not place.in_memory
            return not waits

        try:
            wait_until(note, bool, timeout_s=timeout_s)
        except ServiceError as error:
            result.warnings.append(f"{self._definition.name}: the directory of its data is not recorded: {error}")


def _send_signal(pid: int, number: signal.Signals) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


__all__ = ["Control"]
