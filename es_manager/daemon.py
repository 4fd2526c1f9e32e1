# SPDX-License-Identifier: GPL-3.0-or-later
"""The manager as a service: options, log, signals, and the order in which its parts start and stop."""

from __future__ import annotations

import asyncio
import logging
import os
import sys
import time
import typing as t
import uuid
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import Member
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.membership import utc_now
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.replication import Replication
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document, whatif
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from es_manager import VERSION, exporter, histories, logs, options, retention, rounds
from es_manager.background_tasks import described, lasting, signalled, until_stopped
from es_manager.metrics import Metrics
from es_manager.server import GossipServer
from es_manager.state import State
from es_manager.supervisor import Supervisor
from es_manager.trust import Trust

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective
    from es_manager.process import Node

log = logging.getLogger("es-manager")

MAX_LOG_BYTES = 10 * 1024 * 1024
LOG_FILES = 3
PATIENCE = 20  # tries to start or watch a node; the pauses between them make a minute


def main(arguments: t.Sequence[str]) -> int:
    """Run until SIGTERM or SIGINT. 0: stopped, or only asked; 1: it cannot run here; 2: the options are wrong."""
    if not document.HAS_YAML:
        print(f"es-manager: PyYAML is missing for {sys.executable}. Install it there", file=sys.stderr)
        return 2
    try:
        effective = options.load(arguments, os.environ)
        if effective.value("Help"):
            print(_format_usage())
            return 0
        if effective.value("Version"):
            print(f"es-manager {VERSION}, the manager built into the Ansible collection eventstore.cluster")
            return 0
        if effective.value("WhatIf"):
            print(whatif.render(effective), end="")
            print("".join(f"es-manager: {line}\n" for line in effective.ignored), end="", file=sys.stderr)
            return 0
        if effective.value("IntHttpPort") == 0 and not effective.value("EnableWatchdog"):
            log_dir, work = "", exporter.run(effective)
        else:
            options.check(effective)
            nodes, warnings = options.nodes(effective, os.environ)
            log_dir, work = effective.value("Log"), _run(effective, nodes, [*effective.ignored, *warnings])
    except EventStoreError as error:
        print(f"es-manager: {error}", file=sys.stderr)
        return 2
    try:
        _set_up_log(log_dir)
        asyncio.run(work)
    except Exception as error:  # in one line of the log, where the operator looks
        log.error("es-manager exits: %s", described(error))
        return 1
    return 0


async def _run(effective: Effective, nodes: list[Node], warnings: list[str]) -> None:
    """Make all checks before the first node starts; answer gossip until the last node stopped."""
    value = effective.value
    stopped = signalled()
    internal, external = options.endpoints(effective)
    trust = Trust(Member.manager(str(uuid.uuid4()), utc_now(), internal, external), options.lease_clients(effective))
    supervisor = None
    if value("EnableWatchdog"):
        name = Path(value("WatchdogConfig")).name
        state = State(Path(value("WatchdogState") or options.directory(effective) / f"{name}.state"))
        state.lock()
        supervisor = Supervisor(
            nodes,
            state=state,
            failure_count=value("WatchdogFailureCount"),
            time_window_s=value("WatchdogFailureTimeWindow"),
            # Set by systemd (systemd.exec(5)); without a unit nothing would start another manager.
            patience=PATIENCE if "INVOCATION_ID" in os.environ else -1,
            on_change=trust.stir,
            ask_peers=lambda node: histories.find_later_restore(effective, node),
        )
    metrics, logs = Metrics(nodes), Replication()

    def render_metrics() -> str:
        logs.add_gossip(trust.members.values(), time.monotonic())
        return metrics.text(trust.members.values(), trust.clock_skew_s, behind=logs.list_behind())

    server = GossipServer(trust, internal, external, render_metrics, lambda: histories.list_running(nodes))
    await server.start()
    log.info("es-manager %s, pid %d, serves gossip on %s and %s", VERSION, os.getpid(), internal, external)
    for line in warnings:
        log.warning("%s", line)
    if not value("DiscoverViaDns"):
        trust.found(value("GossipSeed"))
    if supervisor:
        await supervisor.start()
    try:
        watching = [supervisor.failed()] if supervisor else []
        await until_stopped(stopped, server.failed(), *watching, *_build_background_tasks(effective, trust, nodes))
        log.info("es-manager was asked to stop")
        if supervisor:
            await supervisor.stop()
    finally:
        await server.stop()
    log.info("es-manager stopped")


def _build_background_tasks(
    effective: Effective, trust: Trust, nodes: list[Node]
) -> t.Iterator[t.Coroutine[t.Any, t.Any, None]]:
    """Yield the endless background tasks. Their errors never stop the manager: the watchdog works without them."""
    value = effective.value
    interval_s, timeout_s = value("GossipIntervalMs") / 1000, value("GossipTimeoutMs") / 1000
    yield lasting("gossip", lambda: rounds.gossip(trust, value("IntIp"), interval_s, timeout_s))
    if value("DiscoverViaDns"):
        name, port, nameservers = value("ClusterDns"), value("ClusterGossipPort"), value("Nameservers")
        yield lasting("discovery", lambda: rounds.discover(trust, name, port, nameservers))
    if value("LogDays"):
        directories = {node.log for node in nodes if node.log}
        yield lasting("the removal of old logs", lambda: retention.keep(directories, value("LogDays")))


def _set_up_log(directory: str) -> None:
    logging.raiseExceptions = False  # that standard error fails can be told to no one
    handlers: list[logging.Handler] = [logging.StreamHandler()]
    root = logging.getLogger()
    root.setLevel(logging.INFO)
    bounded = logs.Bounded(clock=time.monotonic)
    try:
        if directory:
            path = Path(directory, "es-manager.log")
            path.parent.mkdir(parents=True, exist_ok=True)
            handlers.append(logs.File(path, maxBytes=MAX_LOG_BYTES, backupCount=LOG_FILES, encoding="utf-8"))
    except OSError as error:
        raise ServiceError(f"the log cannot be written: {error}", where="Log", hint="Create it for this user") from None
    finally:
        for handler in handlers:
            handler.setFormatter(logs.Plain())
            handler.addFilter(bounded)
            root.addHandler(handler)


def _format_usage() -> str:
    lines = [
        "Usage: es-manager --config FILE [options]",
        "       es-manager check --help",
        "       es-manager job --help",
        "       es-manager inspect --help",
        "       es-manager verify --help",
        "",
        "Options, also as YAML in FILE and in the environment:",
    ]
    lines += [f"  {option.flag:30} {option.environment_name}" for option in option_set("manager", options.VERSION)]
    return "\n".join(lines)
