# SPDX-License-Identifier: GPL-3.0-or-later
"""One node of the simulation that writes and scavenges, and a tool that copies its files in any order meanwhile."""

from __future__ import annotations

import contextlib
import random
import shutil
import types
import typing as t
from pathlib import Path

from tests.faults.simulation.cluster import Cluster
from tests.faults.simulation.node import Node, Release

YEAR_2023 = 1_700_000_000


class LiveNode:
    """A running node, whose ``cluster.ledger`` has all that was ever written."""

    def __init__(self, root: Path, release: Release, rng: random.Random) -> None:
        self.node, self._rng = Node(str(root), "es1", release, rng, is_voter=True), rng
        self.db = Path(self.node.db)
        clock: t.Any = types.SimpleNamespace(now=YEAR_2023)
        self.cluster = Cluster([self.node], clock, rng)
        self.node.start()
        self.cluster.settle()

    def write(self) -> None:
        """Write a batch, or sometimes delete a stream or elect the node again."""
        stream, dice, state = b"orders-%d" % self._rng.randrange(3), self._rng.random(), self.cluster.ledger.current
        if dice < 0.1:
            self.cluster.elect()
        elif dice < 0.25 and stream in state.streams and stream not in state.softly_deleted:
            self.cluster.delete_softly(stream)
        else:
            self.cluster.write(stream, [self._rng.randrange(20, 400) for _event in range(self._rng.randint(1, 4))])
        self.cluster.replicate()

    def scavenge(self) -> None:
        """Remove the deleted events, and perhaps merge chunks."""
        if self.node.release.is_recent:
            self.cluster.write_scavenge_point()
            self.cluster.replicate()
        self.node.scavenge(self.node.data.end)

    def copy_while_working(self, target: Path, *, scavenges: bool) -> None:
        """Copy the files of the log one by one. Some tools list the directory once, and others after each file."""
        target.mkdir()
        lists_again, waiting = self._rng.random() < 0.5, self._list_files()
        done: set[Path] = set()
        scavenge_at = self._rng.randrange(len(waiting)) if scavenges else -1
        while waiting:
            for _write in range(self._rng.randrange(2)):
                self.write()
            if len(done) == scavenge_at:
                self.scavenge()
            path = waiting.pop(self._rng.randrange(len(waiting)))
            with contextlib.suppress(FileNotFoundError):  # the scavenge has replaced it
                shutil.copy(path, target)
            done.add(path)
            if lists_again:
                waiting = [path for path in self._list_files() if path not in done]

    def _list_files(self) -> list[Path]:
        return sorted(path for path in self.db.iterdir() if path.is_file())
