# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the remedies for the author of a handler, who may use no playbook of the collection."""

from __future__ import annotations

import contextlib
import shlex
import typing as t

from ..common.errors import SEE_STATUS, Again, Playbook, Remedy, Shell, adapt_remedies

_CONTROLLER = "the controller"


class Reader(t.NamedTuple):
    """Whoever reads the failure of a task for ``service``.

    ``command``: an ad hoc command that reaches the host, without its module. ``has_plan``: the inventory has the
    variables that the playbooks need.
    """

    service: str
    command: t.Sequence[str]
    has_plan: bool

    def adapt(self, remedy: Remedy) -> Remedy | str:
        """Return a remedy that works, or a sentence if no command does. Adapting it again changes nothing."""
        for command in remedy.commands:
            if isinstance(command, Again) and "new_cluster" in command.variables:
                return remedy.introduce(f"add cluster: {{new: {command.variables['new_cluster']}}} to the task")
        playbooks = [command for command in remedy.commands if isinstance(command, Playbook)]
        if self.has_plan or not playbooks or playbooks[0].name == "adopt":
            return remedy
        if remedy.facts() == SEE_STATUS.facts():
            return Remedy(remedy.purpose, self._call("es_gossip_facts"))
        if remedy.facts()["commands"] == [Playbook("start").facts()]:
            return Remedy(remedy.purpose, self._call("es_service", "-a", f"name={self.service} state=started"))
        if playbooks[0].name == "status":
            status = Shell(_CONTROLLER, f"{str(playbooks[0]).strip('`')} -i adopted.yml")
            return Remedy(remedy.purpose, Playbook("adopt"), status)
        return f"{remedy.purpose}: the playbook {playbooks[0].name} does that, but only after adopt and take_over"

    def _call(self, module: str, *more: str) -> Shell:
        return Shell(_CONTROLLER, shlex.join([*self.command, "-m", f"eventstore.cluster.{module}", *more]))


def address(reader: Reader | None) -> t.ContextManager[None]:
    """Make all errors for this reader, if there is one."""
    return adapt_remedies(reader.adapt) if reader else contextlib.nullcontext()
