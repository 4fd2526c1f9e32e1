# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports the health of the cluster to Nagios, Icinga and Zabbix, as ``status`` judges it: ``es-manager check``.

Output and exit codes: https://www.monitoring-plugins.org/doc/guidelines.html.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import os
import shutil
import signal
import sys
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import projections
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.health import Health
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import machines, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.advice_generated import ADVICE
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.replication import Replication
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.report import report
from ansible_collections.eventstore.cluster.plugins.module_utils.common import space
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    EventStoreError,
    GossipError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import (
    make_printable,
    parse_json,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from es_manager import contacts

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.types import ClusterFacts

OK, WARNING, CRITICAL, UNKNOWN = range(4)
WORDS = ("OK", "WARNING", "CRITICAL", "UNKNOWN")
MAX_TEXT = 1000
# Names are resolved, some servers are asked for all, and these are asked twice; the rest is for the program's start.
STEPS = 5
JOBS = Path("/etc/eventstore/jobs.json")


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> t.NoReturn:
        self.exit(UNKNOWN, f"{message}. Run it with --help")

    def exit(self, status: int = UNKNOWN, message: str | None = None) -> t.NoReturn:  # noqa: ARG002 -- --help has 0
        """Exit with UNKNOWN and print to standard output, as monitoring expects for a wrong command line."""
        if message:
            print(f"UNKNOWN: {message.strip()}")
        raise SystemExit(UNKNOWN)


def main(arguments: t.Sequence[str]) -> int:
    """Print one line; the exit code is its first word."""
    options = _parse(arguments)
    _limit_time(options.timeout)
    try:
        status, text = _check_backups(options) if options.backups else _check(options)
    except Exception as error:  # any error: 1 would be a warning of the cluster
        status, text = UNKNOWN, str(error) if isinstance(error, EventStoreError) else repr(error)
    signal.setitimer(signal.ITIMER_REAL, 0)
    print(f"{WORDS[status]}: {text}")
    return status


def _parse(arguments: t.Sequence[str]) -> argparse.Namespace:
    parser = _Parser(
        prog="es-manager check",
        allow_abbrev=False,
        description="Checks the cluster. Exit codes: 0 healthy, 1 it has problems, 2 no quorum, 3 the check failed.",
    )
    parser.add_argument("endpoints", nargs="*", metavar="HOST:PORT", help="HTTP address of each node")
    parser.add_argument("--config", metavar="FILE", help="in place of addresses: file of a manager or node")
    parser.add_argument("--ca", metavar="PATH", help="from 20.6 on: the CAs' certificates, a file or a folder")
    parser.add_argument(
        "--timeout", type=float, default=10, metavar="SECONDS", help="for the whole check (default: 10)"
    )
    parser.add_argument(
        "--unreachable",
        choices=("critical", "unknown"),
        default="critical",
        help="the result if too few nodes are reached and trusted to know the quorum (default: critical)",
    )
    parser.add_argument(
        "--backups",
        action="store_true",
        help=f"exit with 2 if the backups of this host do not work. Reads {JOBS}, or that file beside --config",
    )
    options = parser.parse_args(arguments)
    options.jobs = Path(options.config).parent / JOBS.name if options.config else JOBS
    if options.backups and options.config and Path(options.config) == options.jobs:
        options.config = None
    if (options.config and options.endpoints) or not (options.config or options.endpoints or options.backups):
        parser.error("expected either --config FILE or the addresses of the nodes")
    if options.config and not document.HAS_YAML:
        parser.error(f"PyYAML is missing for {sys.executable}: install it, or pass addresses in place of --config")
    if not 0 < options.timeout < 3600:
        parser.error(f"--timeout is {options.timeout:g}, expected seconds from 0 to 3600")
    return options


def _limit_time(timeout_s: float) -> None:
    """Make the program exit after ``timeout_s``, no matter what it is waiting for."""

    def end(*_signal: object) -> None:
        os.write(1, f"UNKNOWN: no result within {timeout_s:g} s\n".encode())
        os._exit(UNKNOWN)

    signal.signal(signal.SIGALRM, end)
    signal.setitimer(signal.ITIMER_REAL, timeout_s)


def _check_backups(options: argparse.Namespace) -> tuple[int, str]:
    """Judge the backups of this host, and also the cluster if the options name it."""
    # Imported here, because the program compiles its code at each start.
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import health

    try:
        settings = parse_json(options.jobs.read_bytes())
    except OSError as error:
        hint = "Run this as root on a host with scheduled backups. If the file is elsewhere, name it with --config"
        raise ConfigError(str(error.strerror), where=str(options.jobs), hint=hint) from None
    faults = health.list_faults(settings)
    text = f"the backups of this host do not work: {'; '.join(faults)}" if faults else "the backups of this host work"
    status, text = OK, make_printable(text.replace("|", "/"), MAX_TEXT)
    if options.config or options.endpoints:
        status, of_cluster = _check(options)
        text += f"; {of_cluster}"
    return CRITICAL if faults else status, text


def _check(options: argparse.Namespace) -> tuple[int, str]:
    """Query the cluster that the command line names, and return the exit code and the line to print."""
    timeout_s = options.timeout / STEPS
    if options.config:
        asked = contacts.read(options.config, timeout_s)
    else:
        asked = contacts.Contacts(machines.resolve_endpoint_entries(options.endpoints, timeout_s=timeout_s))
    if options.ca:
        asked = dataclasses.replace(asked, ca=options.ca)
    cluster = look(asked, timeout_s)
    logs = Replication()
    facts = report(cluster, now=time.monotonic(), replication=logs)
    disks_and_projections = beyond_gossip(cluster, asked, timeout_s)
    left_s = _find_time_left(timeout_s)
    if logs.is_open(replicas=True) and left_s > 0:
        facts = _follow_logs(cluster, asked, logs, timeout_s, left_s)
    status_if_unreachable = WORDS.index(options.unreachable.upper())
    return judge(disks_and_projections.added_to(facts), status_if_unreachable)


def _find_time_left(timeout_s: float) -> float:
    """Return for how long the check may still begin queries, the last of which may time out."""
    return signal.getitimer(signal.ITIMER_REAL)[0] - timeout_s - 0.5


def _follow_logs(
    first: view.ClusterView, asked: contacts.Contacts, logs: Replication, timeout_s: float, left_s: float
) -> ClusterFacts:
    """Ask the same servers again until it is known which logs keep up, for at most ``left_s``."""
    targets = [each.target for each in first.views]
    with asked.sweeper() as sweeper:

        def observe() -> ClusterFacts:
            cluster = view.ClusterView(query.ask(targets, timeout_s, sweeper), asked.cluster_size)
            return report(cluster, now=time.monotonic(), replication=logs)

        return wait_until(observe, lambda _facts: not logs.is_open(replicas=True), timeout_s=left_s).last


def look(asked: contacts.Contacts, timeout_s: float) -> view.ClusterView:
    """Query all servers of the cluster, and return their view of it."""
    known = asked.known
    with asked.sweeper() as sweeper:
        # Without it the known servers do not answer, or are a cluster of one, which does not gossip.
        with contextlib.suppress(GossipError):
            known = machines.find(known, timeout_s, sweeper)
        views = query.ask(query.read_endpoints(known, names=True), timeout_s, sweeper)
    return view.ClusterView(views, asked.cluster_size)


def beyond_gossip(cluster: view.ClusterView, asked: contacts.Contacts, timeout_s: float) -> Health:
    """Find full disks and stalled projections, from what nodes tell without a user and from the local disks."""
    nodes = [node.target for node in cluster.asked if node.target and node.answers]
    master = cluster.master and cluster.master.answers and cluster.master.target
    requests = [sweep.Request(node.address, "/stats", node.server_name) for node in nodes]
    requests += [sweep.Request(master.address, "/info", master.server_name)] if master else []
    with asked.sweeper() as sweeper:
        answers = sweeper.sweep(requests, timeout_s=timeout_s) if requests else []
    health = Health()
    versions = {str(node.target.address): node.view.es_version for node in cluster.asked if node.target and node.view}
    health.add_disks(nodes, answers, versions)
    if not health.free:
        for path in asked.data:
            with contextlib.suppress(OSError):  # it is mounted later, or belongs to others
                tight = space.check_free_space(shutil.disk_usage(path).free, str(path))
                health.problems += [tight] if tight else []
    if master and not answers[-1].error and not projections.are_off(answers[-1].body):
        with asked.sweeper() as sweeper:
            _check_projections(health, sweeper, master, timeout_s)
    return health


def _check_projections(health: Health, sweeper: sweep.Sweeper, leader: view.Target, timeout_s: float) -> None:
    """Find faulted projections, and stalled ones if enough of the check's time is left to be sure."""
    request = sweep.Request(leader.address, projections.PATH, leader.server_name)

    def sample() -> projections.Found:
        return projections.parse(sweeper.sweep([request], timeout_s=timeout_s)[0].body)

    found = sample() or []
    watch_s = min(projections.WATCH_S, _find_time_left(timeout_s))
    stalled = projections.watch_for_stalls(found, sample, watch_s) if watch_s >= projections.SHORTEST_WATCH_S else []
    health.add_projections(found, stalled, (), watch_s)


def judge(gossip: ClusterFacts, unreachable: int = CRITICAL) -> tuple[int, str]:
    """The status, and the text with the performance data."""
    is_hidden = overview.is_hidden(gossip)
    status = OK if gossip["healthy"] else WARNING if gossip["has_quorum"] else unreachable if is_hidden else CRITICAL
    parts = [f"{overview.format_quorum_verdict(gossip)}, {overview.format_node_counts(gossip)}"]
    parts += [
        f"{problem['code']}: {problem['text']}" for problem in gossip["problems"] if problem["code"] not in ADVICE
    ]
    text = make_printable("; ".join(parts).replace("|", "/"), MAX_TEXT)
    in_sync = "U" if status == UNKNOWN else sum(node["in_sync"] for node in gossip["members"])  # U: not determined
    lags = [node["lag_bytes"] for node in gossip["members"] if node["lag_bytes"] is not None]
    data = [
        f"in_sync={in_sync};;;0;{gossip['cluster_size']}",
        *([f"lag={max(lags)}B"] if lags else []),
        f"clock_skew={gossip['clock_skew_s']}s",
    ]
    return status, f"{text} | {' '.join(data)}"
