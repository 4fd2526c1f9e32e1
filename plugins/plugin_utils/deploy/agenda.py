# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of the playbooks that playbook apply imports may run, and what they have done. ``steps/apply.py`` decides.

Only the first of these *parts* may run at once. Each later one waits for the summary of the one before it.
"""

from __future__ import annotations

import enum
import typing as t
from dataclasses import dataclass, field

from ...module_utils.deploy.reports import summary
from ...module_utils.deploy.reports.result import Due
from ..common import ansible_internals
from ..common.remote import notes
from ..service import service_calls

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ..common.action import Action

VARIABLE = "__apply_part"  # each import names its playbook in it
_NOTE = "agenda"  # not a typed note, which would end with its playbook


class Part(enum.Enum):
    """The playbooks, in their order."""

    UPGRADE = "rolling_upgrade"
    SCALE = "scale"
    SITE = "site"
    RESTART = "rolling_restart"
    DEFINITIONS = "definitions"


@dataclass
class Agenda:
    """``due``: why each part runs. ``released``: those that may run, or have. The rest is from their summaries."""

    play: str = field(default_factory=ansible_internals.identify_play)  # that which has inspected the hosts
    due: dict[Part, Due] = field(default_factory=dict)
    released: list[Part] = field(default_factory=list)
    has_hooks_left: bool = False  # of an earlier run, which playbook rolling_restart finishes
    lines: dict[Part, list[str]] = field(default_factory=dict)
    gossip: GossipFacts | None = None
    has_changes: bool = False

    @property
    def is_finished(self) -> bool:
        """Whether each part has handed in its summary. Playbook definitions has none, and comes last."""
        return all(part in self.lines or part is Part.DEFINITIONS for part in self.due)

    def add(self, part: Part, reason: str, hosts: t.Iterable[str] = ()) -> None:
        self.due[part] = Due(part.value, reason, list(hosts))

    def describe(self) -> list[Due]:
        return [self.due[part] for part in self.list_parts()]

    def list_parts(self) -> list[Part]:
        return [part for part in Part if part in self.due]


def store(agenda: Agenda) -> None:
    notes.store(_NOTE, agenda)


def load() -> Agenda:
    return t.cast("Agenda | None", notes.load(_NOTE)) or Agenda()


def find_part(variables: t.Mapping[str, t.Any]) -> Part | None:
    """Return the part to which a play or a task belongs; None outside of playbook apply."""
    return Part(str(variables[VARIABLE])) if VARIABLE in variables else None


def takes_over_inspection(part: Part | None) -> bool:
    """Tell whether this is playbook site, and nothing has run since playbook apply planned and inspected for it."""
    return part is Part.SITE and load().released[:1] == [part]


def is_skipped(part: Part, *, is_planning: bool) -> bool:
    """Tell whether a play is to have no hosts. ``is_planning``: it is the play of check_group.yml."""
    return part not in load().released or (is_planning and takes_over_inspection(part))


def take_summary(action: Action, gossip: GossipFacts, lines: t.Sequence[str], *, has_changes: bool) -> bool:
    """Keep the summary of a part that has succeeded for the end of the run, and release the next part.

    Return False if the caller has to print it: outside of playbook apply, or if a host has failed.
    """
    part, hosts = find_part(action.variables), action.variables["ansible_play_hosts_all"]
    if part is None or len(action.variables["ansible_play_hosts"]) < len(hosts):
        return False
    agenda = load()
    results = {host: service_calls.get_registered(action.variables["hostvars"][host]) for host in hosts}
    pending = summary.list_pending_restarts(results, is_dry_run=action.is_dry_run)
    outdated = [summary.RESTART]  # nobody has to start it
    if part is Part.SITE and not action.is_dry_run:
        _follow_pending_restarts(agenda, is_pending=bool(pending))
        outdated = pending
    agenda.lines[part] = [line for line in lines if line not in outdated]
    agenda.gossip = gossip
    agenda.has_changes |= has_changes
    if not action.is_dry_run:  # in which the next part would not find the results of this one
        order = agenda.list_parts()
        agenda.released = order[: order.index(part) + 2]
    store(agenda)
    return True


def _follow_pending_restarts(agenda: Agenda, *, is_pending: bool) -> None:
    """Replace the forecast with what playbook site has found."""
    if is_pending and Part.RESTART not in agenda.due:
        agenda.add(Part.RESTART, "site has found a pending restart")
    elif not (is_pending or agenda.has_hooks_left):
        agenda.due.pop(Part.RESTART, None)
