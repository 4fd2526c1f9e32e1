# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_replay, on the controller."""

from __future__ import annotations

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.admin.groups import Name
from ...module_utils.cluster.admin.names import quote_name
from ...module_utils.cluster.admin.replay import Replay
from ...module_utils.cluster.gossip import query
from ...module_utils.common import server_traits
from ...module_utils.common.errors import ConfigError
from ...plugin_utils.common.action import USER, Arguments, ControllerAction, Result, Spec
from ...plugin_utils.common.terminal import show

ARGUMENTS: Spec = {
    "stream": {"type": "str", "required": True},
    "group": {"type": "str", "required": True},
    "limit": {"type": "int"},
    "start": {"type": "int"},
}


class ActionModule(ControllerAction):
    """Replays the parked messages of one persistent subscription."""

    spec = query.PARTS | USER | ARGUMENTS
    rules = query.RULES

    def work(self, params: Arguments) -> Result:
        _check_arguments(params)
        trust = self.load_trust(params["tls"])
        living = nodes.find_living_nodes(params["endpoints"], trust)
        admin = Admin.of(living, trust, params["user"], params["password"] or "")
        if server_traits.traits(admin.version).managers:
            raise ConfigError(f"version {admin.version} cannot replay in batches", hint="Use the web UI")
        name, check = Name(params["stream"], params["group"]), bool(self._task.check_mode)
        replay = Replay(nodes.ClusterPoller(params["endpoints"], params["cluster_size"], trust), admin, name, show)
        numbers, left = replay.run(limit=params["limit"], start=params["start"], check=check)
        if numbers:
            verb = "would replay" if check else "replayed"
            show(f"{name}: {verb} {len(numbers)} of {len(numbers) + left} parked messages, from number {numbers.start}")
        else:
            show(f"{name} has no parked messages")
        return {"changed": bool(numbers), "replayed": len(numbers), "warnings": sorted(replay.warnings)}


def _check_arguments(params: Arguments) -> None:
    if not (params["stream"] and params["group"]):
        hint = "Set replay_stream and replay_group. Put a name that contains $ in single quotes"
        raise ConfigError("expected the names of a stream and a group", hint=hint)
    for option in ("stream", "group"):
        quote_name(params[option], option)
    for option in ("limit", "start"):
        if params[option] is not None and params[option] < 1:
            raise ConfigError(f"expected 1 or more, got {params[option]}", where=option)
