# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls with which a test shows that a playbook or a role does its work, and that its dry run does none.

``tests/rules/test_everything_runs.py`` looks for these calls in the tests of CI.
"""

from __future__ import annotations

import abc
import typing as t

State = t.Mapping[str, object]


class Rehearsals(abc.ABC):
    """Hosts on which a test runs playbooks."""

    @abc.abstractmethod
    def play(self, playbook: str, *arguments: str) -> str:
        """Run a playbook of the collection, which must succeed, and return its output."""

    @abc.abstractmethod
    def read_state(self) -> State:
        """Return all that a playbook could change, and nothing that changes by itself."""

    def rehearse(self, playbook: str, *arguments: str) -> str:
        """Make a dry run, which must change nothing, and then a real one, which must change something."""
        before = self.read_state()
        self._leave_unchanged(before, playbook, *arguments, "--check", "--diff")
        output = self.play(playbook, *arguments)
        assert self.read_state() != before, f"{playbook} had nothing to change:\n{output}"
        return output

    def observe(self, playbook: str, *arguments: str) -> str:
        """Run a playbook that only reads."""
        return self._leave_unchanged(self.read_state(), playbook, *arguments)

    def _leave_unchanged(self, before: State, playbook: str, *arguments: str) -> str:
        output = self.play(playbook, *arguments)
        after = self.read_state()
        changed = sorted(name for name in {*before, *after} if before.get(name) != after.get(name))
        assert not changed, f"{playbook} {' '.join(arguments)} has changed {changed}:\n{output}"
        return output
