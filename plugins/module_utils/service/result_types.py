# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of es_service, key by key. The module's page describes those that reach a play."""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from ..cluster.gossip.timeline import Watched
    from ..common.errors import RemedyFacts
    from .stopping.cluster_options import Servers


class Process(t.TypedDict):
    pid: int
    command: t.Sequence[str]
    listening: list[str]


class HandOverReport(t.TypedDict):
    """What the host has done before a stop with the node's certificate. ``lines`` are for the terminal."""

    warnings: list[str]
    cost: str
    watched: Watched | None
    moved: str
    lines: list[str]
    needs_password: bool


class AnyResult(t.TypedDict, total=False):
    """The keys of Ansible itself, and those of any error of the collection."""

    changed: bool
    failed: bool
    unreachable: bool
    msg: str
    warnings: list[str]
    diff: dict[str, str]
    codes: list[str]
    remedies: list[RemedyFacts]


class ServiceResult(AnyResult, total=False):
    """The result of a task, or of its rehearsal. A failure has few of these keys."""

    status: str
    pid: int | None
    restart_needed: list[str]
    reload_needed: list[str]
    stop_all_needed: list[str]
    answer: dict[str, t.Any]
    # After a restart in a cluster
    seen: dict[str, t.Any]
    watched: dict[str, t.Any]  # the action plugin moves it here from ``seen``
    # Only on Linux
    processes: list[Process]
    unit: str
    # Only on Windows
    start_mode: str
    recovery: list[str]
    commands: list[str]
    # Only for the action plugin, which removes them
    handed_over: HandOverReport
    is_alone: bool
    is_outside: bool


class NamedResult(ServiceResult):
    item: str  # the name of the service


class ServicesResult(AnyResult, total=False):
    """The variable ``services_results``."""

    results: list[NamedResult]


class DiscoveryResult(AnyResult, total=False):
    """The result of the step ``discover``. It has no ``cluster`` if the task defines its service."""

    kind: str
    version: str
    cluster: Servers
    is_running: bool
    uptime_s: float | None
    is_in_cluster: bool
    is_leader: bool
    needs_password: bool
