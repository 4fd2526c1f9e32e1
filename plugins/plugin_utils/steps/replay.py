# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of playbook replay_parked. It never reads event data, and needs a user of the group $admins or $ops."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.admin.groups import Name
from ...module_utils.cluster.admin.names import quote_name
from ...module_utils.cluster.admin.replay import Replay
from ...module_utils.common import server_traits
from ...module_utils.common.errors import ConfigError
from ..common.playbook_options import Given, read_given
from ..common.terminal import show

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def run(task: Task) -> StepResult:
    """Replay the parked messages of one persistent subscription, which must have a connected consumer."""
    given = read_given(task.variables, task._templar)
    name, limit, start = _read_name(given), _read_count(given, "replay_limit"), _read_count(given, "replay_from")
    cluster, login = task.plan["cluster"], task.read_login()
    trust = task.load_trust(cluster["tls"])
    admin = Admin.of(nodes.find_living_nodes(cluster["endpoints"], trust), trust, login.user, login.password)
    if server_traits.traits(admin.version).managers:
        raise ConfigError(f"version {admin.version} cannot replay in batches", hint="Use the web UI")
    replay = Replay(nodes.ClusterPoller(cluster["endpoints"], cluster["cluster_size"], trust), admin, name, show)
    numbers, left = replay.run(limit=limit, start=start, check=task.is_dry_run)
    if numbers:
        verb = "would replay" if task.is_dry_run else "replayed"
        show(f"{name}: {verb} {len(numbers)} of {len(numbers) + left} parked messages, from number {numbers.start}")
    else:
        show(f"{name} has no parked messages")
    return {"changed": bool(numbers), "replayed": len(numbers), "warnings": sorted(replay.warnings)}


def _read_name(given: Given) -> Name:
    stream, group = given.read("replay_stream"), given.read("replay_group")
    if not (stream and group):
        hint = "Set replay_stream and replay_group. Put a name that contains $ in single quotes"
        raise ConfigError("expected the names of a stream and a group", hint=hint)
    quote_name(stream, "stream")
    quote_name(group, "group")
    return Name(stream, group)


def _read_count(given: Given, option: str) -> int | None:
    if given.resolve(option) == "":  # as from an unset shell variable, which must not replay every message
        raise ConfigError("expected a whole number, 1 or more, got an empty value", where=option)
    number = given.read(option)
    if number is not None and (number < 1 or number % 1):
        raise ConfigError(f"expected a whole number, 1 or more, got {number}", where=option)
    return t.cast("int | None", number)
