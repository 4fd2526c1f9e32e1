# SPDX-License-Identifier: GPL-3.0-or-later
"""What the collection tells es_service beyond the options that users can set. It travels in the option ``internal``."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ..common import transport
from ..common.errors import FormatError, ServiceError
from ..common.playbooks.table import Operation
from .advice import Reader
from .states import Part, Step


class ShutOut(t.TypedDict):
    """The bans of a cluster.

    ``changes``: see ``providers/shut_out.py``. ``admit``: the addresses and names of the inventory, which win.
    ``ports``: those of the cluster's servers.
    """

    changes: dict[str, int]
    admit: list[str]
    ports: list[int]


class AsNode(t.NamedTuple):
    """Asks ``host`` to prepare the stop itself, with the node's certificate. ``PlannedStop`` describes the fields.

    ``is_decided``: the subscriptions have been checked for all hosts of a forced stop.
    """

    host: str
    leaving: t.Sequence[str] = ()
    batch: t.Sequence[str] = ()
    may_skip: t.Sequence[str] = ()
    unfiltered: t.Sequence[str] = ()
    is_exempt: bool = False
    is_decided: bool = False


@dataclass(frozen=True)
class TaskContext:
    """With the defaults, it is a user's own task."""

    # From the playbook
    redefine: t.Sequence[Part] | None = None  # what may change in an installed service; None: the task defines it
    is_maintenance: bool = False  # the host will be away for a while, so all other nodes must be in sync
    is_playbooks_hold: bool = False  # cluster.hold names a playbook
    hold_arguments: t.Mapping[str, str] = field(default_factory=dict)  # the options that finish the operation
    # From the action: how the task is run
    step: Step | None = None
    run_s: float = 0.0  # for how long the run of Ansible has lasted
    reader: Reader | None = None  # set for an operator's own task for an installed service
    as_node: AsNode | None = None
    generated_variables: t.Sequence[str] = ()  # the names in ``environment`` that are not the operator's
    hold_limit: str = ""  # the --limit of the run
    hold_owner: str = ""  # set if this run has held the nodes
    # From the action: what the play has seen
    data: t.Mapping[str, object] = field(default_factory=dict)  # of each node
    starting: t.Sequence[str] = ()  # the hosts that start their nodes at the same time
    corrupt: t.Sequence[str] = ()  # the nodes with a corrupt chunk
    gone: t.Sequence[str] = ()  # the addresses of the hosts that leave, or are declared lost
    shut_out: ShutOut | None = None
    may_ask: bool = False  # no preflight has seen the other hosts, so the module may end with a Question about them
    others: t.Mapping[str, bool | None] | None = None  # the answer: whether each node has data

    @classmethod
    def read(cls, arguments: t.Mapping[str, t.Any]) -> TaskContext:
        """Return the context in the arguments of a task."""
        if not arguments.get("internal"):
            return cls()
        try:
            context = transport.decode(arguments["internal"]["context"])
        except (FormatError, KeyError, TypeError):
            context = None
        if not isinstance(context, cls):
            raise ServiceError("only the collection sets this option", where="internal", hint="Remove it from the task")
        return context

    def to_option(self) -> dict[str, str]:
        """Return the option ``internal``. It is a dictionary, because Ansible up to 2.18 would parse bare JSON."""
        return {"context": transport.encode(self)}

    def add_to(self, arguments: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        """Return the arguments of a task with this context in place of their own."""
        return {**arguments, "internal": self.to_option()}

    @property
    def is_rehearsal(self) -> bool:
        return self.step is Step.REHEARSE

    def name_operation(self, hold: str) -> Operation:
        """Return what the option ``cluster.hold`` of the same task stands for."""
        return Operation(hold, self.is_playbooks_hold)
