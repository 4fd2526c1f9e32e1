# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""What the versions of an upgrade make of the configuration that is planned for the machines."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers, renamed_options
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS, OptionSet, option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.config.translation import translated
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.plan import licence, starts
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.server import planned_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import MachinePlan, Options, ServicePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.sentences import grouped
from ansible_collections.eventstore.cluster.plugins.module_utils.versions import Version


def findings(hosts: t.Mapping[str, MachinePlan], start: Version, ends: t.Iterable[Version]) -> list[str]:
    """What each of the versions ``ends`` does not know, or reads otherwise than the one before it, as sentences."""
    said: list[tuple[str, str]] = []
    for end in ends:
        for server, service in planned_servers(hosts):
            said += ((f"{end}: {text}", server.label) for text in _of(server.kind, str(start), str(end), service))
        start = end
    return [f"{text} ({', '.join(servers)})" for text, servers in grouped(said).items()]


def _of(kind: str, start: str, end: str, server: ServicePlan) -> t.Iterator[str]:
    """What the version ``end`` makes of one server's configuration."""
    options = option_set("database", end)
    if not options.traits.managers:
        if kind == "database":
            yield from _translated(options, option_set(kind, start), server)
            if licence.shuts_down(end, server):
                yield "the node shuts down, because a cluster needs a licence and none is set"
        return
    options = option_set(kind, end)
    yield from _unknown(options, server["options"])
    yield from _references(options, start, server["environment"])


def _translated(options: OptionSet, before: OptionSet, server: ServicePlan) -> t.Iterator[str]:
    """From 20.x on: new names, which the plan writes by itself, and what it cannot write.

    A server from 21.6 on does not start with a variable that is no option of it.
    """
    was, _changes = translated(before, server["options"])
    written, changes = translated(options, was)
    names = [f"{each.given} -> {each.name}" for each in changes if each.name]
    if names:
        yield f"new names, which the plan writes: {', '.join(names)}"
    yield from (f"the plan leaves {each.given} out: {each.why}" for each in changes if not each.name)
    for name in written:
        if not options.find(name) and name not in options.sections:
            yield f"the server does not start with {name}; {renamed_options.meant(options, name)}"
    if before.keyed and not _refusal(before.version, server):
        refusal = _refusal(options.version, t.cast("ServicePlan", {**server, "options": written}))
        if refusal and refusal.where:
            yield f"the server does not start with {refusal.where}: {refusal.problem}. {refusal.hint}"
    for option in before:
        if option.environment_name in server["environment"] and not options.find(option.name):
            meant = renamed_options.meant(options, option.name)
            yield f"the server does not start with the variable {option.environment_name}; {meant}"


def _refusal(version: str, server: ServicePlan) -> ConfigError | None:
    """Why a node would not start, by what only its values tell."""
    try:
        starts.planned(version, server)
    except ConfigError as error:
        return error
    return None


def _unknown(options: OptionSet, configured: Options) -> t.Iterator[str]:
    latest = option_set(options.kind, VERSIONS[-1])
    for name in configured:
        option = latest.find(name)
        if option and not options.find(name):
            yield (
                f"the server refuses {option.name}, which is available from {option.since} on: configure it after "
                "this hop"
            )


def _references(options: OptionSet, start: str, environment: t.Mapping[str, str]) -> t.Iterator[str]:
    names = {option.environment_name for option in options}
    for name, value in environment.items():
        is_new = layers.reference(options.version, str(value)) and not layers.reference(start, str(value))
        if name in names and is_new:
            yield f"the environment variable {name} was the text {value}; from 5.0 on it is the value of that variable"


__all__ = ["findings"]
