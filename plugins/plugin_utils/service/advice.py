# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Corrects the advice of es_service for an inventory without the variables that the collection's playbooks need."""

from __future__ import annotations

import shlex
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    SEE_STATUS,
    Again,
    Playbook,
    Remedy,
    Shell,
    read_remedy,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import IN_PLAYBOOKS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import read_command_line

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result

_CONTROLLER = "the controller"
_OF_A_PLAN = ("preflight_plan", "eventstore_version", "eventstore_cluster_name", "eventstore_int_ip")


class Reader(t.NamedTuple):
    """Whoever reads the failure of a task for ``service`` on ``host``. ``variables``: those of the task."""

    host: str
    service: str
    variables: t.Mapping[str, t.Any]
    becomes: bool

    def correct(self, failure: Result) -> Result:
        """Return a failure whose remedies work for this reader."""
        if "codes" not in failure:
            return failure
        text, remedies = failure["msg"].replace(IN_PLAYBOOKS, ""), []
        for remedy in map(read_remedy, failure.get("remedies", ())):
            working = self._adapt(remedy)
            text = text.replace(str(remedy), str(working))
            if isinstance(working, Remedy):
                remedies.append(working.facts())
        corrected = {**failure, "msg": text, "remedies": remedies}
        corrected.pop("exception", None)  # from 2.19 on, Ansible would print the original message from it
        if not remedies:
            del corrected["remedies"]
        return corrected

    def _adapt(self, remedy: Remedy) -> Remedy | str:
        """Return a remedy that works, or a sentence if no command does."""
        for command in remedy.commands:
            if isinstance(command, Again) and "new_cluster" in command.variables:
                option = f"add cluster: {{new: {command.variables['new_cluster']}}} to the task"
                return str(remedy).replace(str(command), option)
        playbooks = [command for command in remedy.commands if isinstance(command, Playbook)]
        if not playbooks or any(name in self.variables for name in _OF_A_PLAN):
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
        access = list(read_command_line().access)
        if "-i" not in access:
            for source in self.variables.get("ansible_inventory_sources", ()):
                access += ["-i", str(source)]
        if self.becomes and "-b" not in access:
            access.append("-b")
        words = ["ansible", self.host, *access, "-m", f"eventstore.cluster.{module}", *more]
        return Shell(_CONTROLLER, shlex.join(words))
