# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of an es_service task, as one value."""

from __future__ import annotations

import os
import socket
import typing as t
from dataclasses import dataclass, field, fields, replace

from ..common.playbooks.table import Operation
from ..host import accounts
from .context import TaskContext
from .starting.survey import Survey
from .states import STOPS, Kind, ProviderName, State
from .stopping.cluster_options import ClusterOptions
from .stopping.peers import ClusterClient

# The defaults of the times in the option ``cluster``, in seconds.
TIMES = {"settle": 2.0, "wait": 15.0, "stall": 120.0, "calm": 2.0}


class Output(t.Protocol):
    """What a task tells Ansible even if it fails."""

    def warn(self, warning: str, /) -> None:
        """Show a warning."""

    def hide(self, values: t.Iterable[str], /) -> None:
        """Mask these values in the log and in the result."""


@dataclass(frozen=True)
class ServiceOptions:
    """The module's documentation describes the fields.

    ``written``: the options that the task itself has. Without ``has_cluster``, ``cluster`` has only the defaults.
    """

    name: str = ""
    kind: Kind = Kind.OMITTED
    state: State = State.STARTED
    provider: ProviderName = ProviderName.AUTO
    enabled: bool | None = None
    daemon_reload: bool = False
    executable: str = ""
    wrapper: str = ""
    config: str = ""
    version: str = ""
    arguments: t.Sequence[str] = ()
    environment: t.Mapping[str, str] = field(default_factory=dict)
    user: str | None = None
    group: str | None = None
    run_dir: str = "/run/eventstore"
    writable: t.Sequence[str] = ()
    timeout: int = 60
    reset_connections: bool = True
    replaces: str = ""
    start_empty: bool = False
    cluster: ClusterOptions = field(default_factory=lambda: ClusterOptions.parse(TIMES))
    has_cluster: bool = False
    context: TaskContext = field(default_factory=TaskContext)
    upgrade: t.Mapping[str, t.Any] | None = None
    is_dry_run: bool = False
    written: t.Collection[str] = ()

    @classmethod
    def parse(
        cls, params: t.Mapping[str, t.Any], *, is_dry_run: bool = False, written: t.Collection[str] = ()
    ) -> ServiceOptions:
        """Read the arguments of a task, which Ansible has validated."""
        given = {each.name: params[each.name] for each in fields(cls) if params.get(each.name) is not None}
        given["environment"] = {str(name): str(value) for name, value in given.get("environment", {}).items()}
        for name, choice in (("kind", Kind), ("state", State), ("provider", ProviderName)):
            if name in given:
                given[name] = choice(given[name])
        given["has_cluster"] = "cluster" in given
        given["cluster"] = ClusterOptions.parse({**TIMES, **given.get("cluster", {})})
        context = TaskContext.read(params)
        return cls(**given, context=context, is_dry_run=is_dry_run or context.is_rehearsal, written=written)

    @property
    def operation(self) -> Operation:
        return self.context.name_operation(self.cluster.hold)

    @property
    def host(self) -> str:
        """This host as the endpoints name it; empty unless the controller has said it."""
        return self.context.as_node.host if self.context.as_node else ""

    @property
    def retires_unit(self) -> bool:
        """True if the task switches its unit off for good, as when another unit has taken its place."""
        return self.state == State.ABSENT or (self.state == State.STOPPED and self.enabled is False)

    def make_survey(self) -> Survey | None:
        """Return what the controller has found on the other hosts; None if a preflight has seen them."""
        if not self.context.may_ask:
            return None
        name, stall_s = self.cluster.name or self.name, max(self.cluster.stall, self.timeout)
        return Survey(self.context.others, name, self.cluster.new == name, self.cluster.wait, stall_s)

    def make_peers(self, *more: t.Any) -> ClusterClient | None:
        """Do as ``connect`` with the task's own option ``cluster``; None if it has none."""
        return self.connect(self.cluster, *more) if self.has_cluster else None

    def connect(self, cluster: ClusterOptions, *more: t.Any) -> ClusterClient | None:
        """Make the client for a cluster if the task stops or starts nodes, else None. ``more`` is passed on."""
        if self.state not in (*STOPS, State.STARTED):
            return None
        owner = cluster.owner or f"{accounts.get_user_name(os.geteuid())}@{socket.gethostname()}:{os.getpid()}"
        completed = replace(
            cluster, name=cluster.name or self.name, owner=owner, stall=max(cluster.stall, self.timeout)
        )
        return ClusterClient(completed, *more, context=self.context)
