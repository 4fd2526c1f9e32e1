# SPDX-License-Identifier: GPL-3.0-or-later
"""Watches one run of a playbook: it injects the faults, and checks what holds for every playbook."""

from __future__ import annotations

import contextlib
import enum
import re
import typing as t

from tests.faults.simulation import oracle
from tests.faults.simulation.machines import File, Killed, list_files
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import Again, Failure
from tests.faults.simulation.reader import Violation
from tests.faults.simulation.world import World

# The files of databases, live, set aside or backed up. Hidden directories hold unfinished work.
_NAMES = r"chunk-[\d.]+|(writer|chaser|epoch|truncate)\.chk|indexmap|[\da-f-]{36}|log-history|backup\.json"
_DATA = re.compile(rf"(/[^./][^/]*)*/({_NAMES})")


class Kill(t.NamedTuple):
    """Ends a run after so many changes of files, counted from the beginning of a step."""

    step: str
    changes: int


class Meanwhile(t.NamedTuple):
    """Something that the cluster does just before a step."""

    step: str
    happen: t.Callable[[World], None]


class Overtaking(t.NamedTuple):
    """Another run, which begins and ends while this one stands still before its task of this number."""

    task: int
    happen: t.Callable[[], object]


class End(enum.Enum):
    DONE = "done"
    KILLED = "killed"
    REFUSED = "refused"
    FAILED = "failed"  # after it had deleted what the operator gave up


class Outcome(t.NamedTuple):
    end: End
    codes: t.AbstractSet[str] = frozenset()
    message: str = ""
    commands: t.Sequence[Again] = ()  # with which the refusal tells the operator to try again

    @property
    def suggested(self) -> t.Mapping[str, str]:
        """The options of the first command."""
        return self.commands[0].variables if self.commands else {}


class Watch:
    """The services of one run. It fails if a running node's files change, a refusal changes any, or a chunk vanishes.

    ``may_delete``: the nodes whose old data the operator has given up. ``copies``: what a killed run has made.
    """

    def __init__(self, world: World, kill: Kill | None = None, meanwhile: Meanwhile | None = None) -> None:
        self.world, self._kill, self._meanwhile = world, kill, meanwhile
        self.may_delete: t.Container[Node] = ()
        self.copies: t.Container[File] = ()
        self.steps: list[str] = []
        self.overtaking: Overtaking | None = None
        self._task_count, self._is_overtaken = 0, False
        self._files: dict[Node, dict[str, File]] = {}

    def run(self, playbook: t.Callable[[], object]) -> Outcome:
        world = self.world
        world.machines.now += 2
        self._files = {node: _list_data(node) for node in world.cluster.present}
        half_done = [node for node in self._files if not node.runs and world.product.is_in_operation(node)]
        try:
            playbook()
            outcome = Outcome(End.DONE)
        except Killed:
            outcome = Outcome(End.KILLED, message=f"in step {self.steps[-1]}")
            world.count("kill")
        except Failure as failure:
            end = End.FAILED if "discard" in self.steps else End.REFUSED
            outcome = Outcome(end, failure.codes, str(failure), failure.commands)
        finally:
            world.machines.kill_after(None)
        world.tell(f"{outcome.end.value} {outcome.message}")
        for node in world.cluster.present:
            # Before it stages its own files, a run finishes the exchange of an interrupted one.
            if node.runs or (outcome.end is End.REFUSED and not (node in half_done and "stage" in self.steps)):
                self._require_unchanged(node, f"although the run was {outcome.end.value}")
            else:
                self._require_old_chunks(node)
        world.machines.now += 2
        world.cluster.settle()
        return outcome

    def list_copies(self) -> set[File]:
        """List the files that this run has made on nodes which it has not started."""
        stopped = [node for node in self._files if not node.runs]
        return {file for node in stopped for file in {*_list_data(node).values()} - {*self._files[node].values()}}

    def begin_task(self) -> None:
        if self.overtaking and self.overtaking.task == self._task_count:
            self.world.tell(f"the run stands still before its task {self._task_count}")
            self.overtaking.happen()
            self._files = {node: _list_data(node) for node in self.world.cluster.present}
            self._is_overtaken = True
        self._task_count += 1

    def announce(self, step: str) -> None:
        if step in self.steps[-1:]:
            return
        self.steps.append(step)
        cluster = self.world.cluster
        if not cluster.leader and len(cluster.voters) >= cluster.quorum:
            with self._let_servers_work():
                cluster.settle()
        if self._meanwhile and self._meanwhile.step == step:
            self.world.tell(f"before step {step}:")
            with self._let_servers_work():
                self._meanwhile.happen(self.world)
            self.world.count("activity during a run")
            self._meanwhile = None
        if self._kill and self._kill.step == step:
            self.world.machines.kill_after(self._kill.changes)
            self._kill = None

    def stop(self, node: Node) -> None:
        if node.runs:
            self._require_unchanged(node, "while the node ran")
            if self._is_overtaken:
                raise Violation(f"{node.host} was stopped by a run whose work another one had done")
        self.world.cluster.stop(node)

    def start(self, node: Node) -> None:
        if not node.runs:
            self._require_old_chunks(node)
            with self._let_servers_work():
                self.world.start(node)
                self.check_start(node)
                self.world.cluster.settle()

    def check_start(self, node: Node) -> None:
        """Require that a node starts with the beginning of the cluster's log."""
        if node.data.end:
            oracle.check_database(node.db, node.data, self.world.cluster.ledger.current.find_before(node.data.end))

    @contextlib.contextmanager
    def _let_servers_work(self) -> t.Iterator[None]:
        before = self.world.cluster.running
        for node in before:
            self._require_unchanged(node, "while the node ran")
        with self.world.machines.suspend_kill():
            yield
        self._files.update({node: _list_data(node) for node in {*before, *self.world.cluster.running}})

    def _require_unchanged(self, node: Node, when: str) -> None:
        changed = sorted({path for path, _file in _list_data(node).items() ^ self._files[node].items()})
        if self.world.layout.has_repository:  # a backup may have been downloaded
            changed = [path for path in changed if path in self._files[node] or not path.startswith(node.backups)]
        if changed:
            raise Violation(f"{changed[0]} has changed {when}")

    def _require_old_chunks(self, node: Node) -> None:
        present = set(list_files(node.home).values())
        for path, file in self._files[node].items():
            is_given_up = file in self.copies or (node in self.may_delete and path.startswith(node.db))
            if "/chunk-" in path and file not in present and not is_given_up:
                raise Violation(f"{path} was deleted or overwritten")


def _list_data(node: Node) -> dict[str, File]:
    return {path: file for path, file in list_files(node.home).items() if _DATA.fullmatch(path, len(node.home))}
