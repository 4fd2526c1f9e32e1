# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the planned configuration of the machines against each version of an upgrade."""

from __future__ import annotations

import typing as t

from ...common import server_traits, space
from ...common.errors import ConfigError, Problem
from ...common.sentences import group_by_statement
from ...common.versions import Version
from ...config import addresses, layers, renamed_options
from ...config.options import VERSIONS, OptionSet, option_set
from ...config.plan_types import MachinePlan, Options, ServicePlan
from ...config.translation import translate_options
from ..plan import licence, starts
from ..plan.server import list_planned_servers

OBEYS_CHUNK_SIZE = "24.6.0"  # by the source; 23.10.8 ignores the option, and 24.10.14 obeys it (measured)


def check_upgrade_configuration(
    hosts: t.Mapping[str, MachinePlan], start: Version, ends: t.Iterable[Version]
) -> list[str]:
    """Return sentences about the options that a version of ``ends`` does not know, or reads in a new way.

    Each names the first version that it concerns.
    """
    first: dict[tuple[str, str], Version] = {}
    for end in ends:
        for server, service in list_planned_servers(hosts):
            for text in _check_server(server.kind, str(start), str(end), service):
                first.setdefault((text, server.label), end)
        start = end
    reported = [(f"{version}: {text}", label) for (text, label), version in first.items()]
    return [f"{text} ({', '.join(servers)})" for text, servers in group_by_statement(reported).items()]


def check_chunk_sizes(
    version: str, host: str, nodes: t.Sequence[ServicePlan], sizes: t.Sequence[int]
) -> t.Iterator[Problem]:
    """Refuse a ChunkSize that the data do not have, if this version obeys the option.

    ``sizes``: those of the chunks of each node; 0 if unknown.
    """
    if not server_traits.has(version, OBEYS_CHUNK_SIZE):
        return
    for node, size in zip(nodes, sizes):
        planned = starts.compute_effective_options(version, node).value("ChunkSize")
        if size and planned not in (size, space.CHUNK_BYTES):
            yield Problem(
                "chunk-size-differs",
                f"ChunkSize is {planned}, but the chunks have {size} bytes, so {version} would call them corrupt",
                "Remove ChunkSize from the inventory" if size == space.CHUNK_BYTES else f"Set ChunkSize to {size}",
                host,
            )


def _check_server(kind: str, start: str, end: str, server: ServicePlan) -> t.Iterator[str]:
    """Yield the findings of one hop about the configuration of one server."""
    options = option_set("database", end)
    if not options.traits.managers:
        if kind == "database":
            yield from _check_translation(options, option_set(kind, start), server)
            yield from _check_single_address(server["options"])
            if licence.shuts_down(end, server):
                yield "the node shuts down, because a cluster needs a licence and none is set"
        return
    options = option_set(kind, end)
    yield from _check_unknown_options(options, server["options"])
    yield from _check_references(options, start, server["environment"])


def _check_single_address(options: Options) -> t.Iterator[str]:
    """From 20.6 on, a single node on 0.0.0.0 needs an address to advertise. Earlier versions refuse that variable."""
    is_everywhere = options.get("ExtIp") == addresses.ANY_IP and not options.get("ExtIpAdvertiseAs")
    if is_everywhere and addresses.is_old_single_node(options):
        yield (
            f"the node listens on {addresses.ANY_IP}, so set eventstore_advertise_host: {options['IntIp']} for this "
            "upgrade, after its backup"
        )


def _check_translation(options: OptionSet, before: OptionSet, server: ServicePlan) -> t.Iterator[str]:
    """Yield the findings from 20.x on: new names, which the plan writes by itself, and options it cannot write.

    A server from 21.6 on does not start with a variable that is no option of it.
    """
    was, _changes = translate_options(before, server["options"])
    written, changes = translate_options(options, was)
    names = [f"{change.given} -> {change.name}" for change in changes if change.name]
    if names:
        yield f"the upgrade renames these options for you: {', '.join(names)}"
    yield from (f"{change.given} is omitted: {change.why}" for change in changes if not change.name)
    unknown = [name for name in written if not options.find(name) and options.section_problem(name)]
    advised = [(renamed_options.suggest_option(options, name), name) for name in unknown]
    for advice, refused in group_by_statement(advised).items():
        yield f"the server does not start with {' or '.join(refused)}; {advice}"
    if before.keyed and not _find_start_error(before.version, server):
        rest = {name: value for name, value in written.items() if name not in unknown}
        refusal = _find_start_error(options.version, t.cast("ServicePlan", {**server, "options": rest}))
        if refusal and refusal.where:
            yield f"the server does not start with {refusal.where}: {refusal.problem}. {refusal.hint}"
    for option in before:
        if option.environment_name in server["environment"] and not options.find(option.name):
            meant = renamed_options.suggest_option(options, option.name)
            yield f"the server does not start with the variable {option.environment_name}; {meant}"


def _find_start_error(version: str, server: ServicePlan) -> ConfigError | None:
    """Return the error with which a node of this version would reject its configuration; None if it starts."""
    try:
        starts.compute_effective_options(version, server)
    except ConfigError as error:
        return error
    return None


def _check_unknown_options(options: OptionSet, configured: Options) -> t.Iterator[str]:
    latest = option_set(options.kind, VERSIONS[-1])
    for name in configured:
        option = latest.find(name)
        if option and not options.find(name):
            yield (
                f"the server refuses {option.name}, which is available from {option.since} on: configure it only then"
            )


def _check_references(options: OptionSet, start: str, environment: t.Mapping[str, str]) -> t.Iterator[str]:
    names = {option.environment_name for option in options}
    for name, value in environment.items():
        is_new = layers.find_referenced_variable(options.version, str(value)) and not layers.find_referenced_variable(
            start, str(value)
        )
        if name in names and is_new:
            yield f"the environment variable {name} was the string {value}; from 5.0 on it is that variable's value"
