# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``cluster`` of es_service, as one value."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, fields, replace


class Servers(t.TypedDict, total=False):
    """The keys of the option that a task can leave to the host to find."""

    name: str
    endpoints: t.Sequence[t.Any]
    cluster_size: int | None
    tls: t.Mapping[str, str]


@dataclass(frozen=True)
class ClusterOptions:
    """The module's documentation describes the fields. The times are in seconds."""

    name: str = ""
    endpoints: t.Sequence[t.Any] | None = None
    cluster_size: int | None = None
    tls: t.Mapping[str, str] | None = None
    settle: float = 0.0
    wait: float = 0.0
    stall: float = 0.0
    calm: float = 0.0
    # What the operator has asked for
    whole: bool = False
    override: str = ""
    new: str = ""
    break_lease: str = ""
    release_hold: bool = False
    # The operation, and who runs it
    hold: str = ""
    owner: str = ""

    @classmethod
    def parse(cls, given: t.Mapping[str, t.Any]) -> ClusterOptions:
        """Read the option, in which a key without a value means its default."""
        return cls(**{each.name: given[each.name] for each in fields(cls) if given.get(each.name) is not None})

    def complete(self, name: str, endpoints: t.Sequence[t.Any], cluster_size: int | None) -> ClusterOptions:
        """Add what was found on the host. What the task gives wins."""
        return replace(
            self,
            name=self.name or name,
            endpoints=endpoints if self.endpoints is None else self.endpoints,
            cluster_size=cluster_size if self.cluster_size is None else self.cluster_size,
        )

    def describe_servers(self) -> Servers:
        servers: Servers = {"name": self.name, "endpoints": self.endpoints or [], "cluster_size": self.cluster_size}
        if self.tls:
            servers["tls"] = self.tls
        return servers
