# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the task of a public module count as a part of a deployment, if a role marks it with ``__ROLE_deploys``.

Its change then reaches the summary of the play, the diff of a new host is short, and its failure names a missing role.
"""

from __future__ import annotations

import typing as t

from ...module_utils.deploy.reports.new_host_diff import Subject
from ...module_utils.host.coordination import ModuleFailed
from ..common import ansible_internals
from ..common.action import HostAction, Result
from ..common.modules import require_success
from ..deploy import restarts
from ..deploy.work import Work
from . import own_play


class DeployingAction(HostAction):
    """The action of a public module that the deploying roles call. ``changes``: what its module changes."""

    changes: t.ClassVar[Subject] = Subject.SERVICES

    def act(self) -> Result:
        role = next((role for role in own_play.ROLES if f"__{role}_deploys" in self.variables), None)
        if role is None or self._task.action != ansible_internals.find_task().action:  # a step reports for itself
            return super().act()
        # Up to ansible-core 2.18, an option that the role omits also loses its value from module_defaults.
        self._task.args = self.apply_defaults(self._task.action, self._task.args)
        try:
            with own_play.guard(self, role):
                result = require_success(super().act())
        except ModuleFailed as failure:
            return failure.result
        work, module = Work(self), self._task.action.rpartition(".")[2]
        work.add(self.changes, result, module)
        if self.is_dry_run and work.has_changes:
            restarts.note_unwritten(self, module, result)
        diff = work.summarize().get("diff")
        return {**result, "diff": diff} if diff else result
