# SPDX-License-Identifier: GPL-3.0-or-later
"""The start of a node from 20.6 on: whether its options allow one is predicted by ``config.layers``, as for a playbook.

How it ends: 0 after an orderly stop, a truncation or as a surplus node; the codes of ``server_traits`` for wrong
options; 143 for SIGTERM before HTTP answers; 134 where the runtime of the server crashes.
"""

from __future__ import annotations

import asyncio
import os
import pwd
import resource
import signal
import sys
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import HttpServer
from ansible_collections.eventstore.cluster.plugins.module_utils.config import file_text, layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import DEFAULT, Refused, Setting
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from lab.node import index
from lab.node.failures import AFTERWARDS, CORRUPT, DamagedLog, Terminating, UnexpectedContent
from lab.node.modern import former_defaults, json_options, licences, secondary_indexes, tls, truncation
from lab.node.modern.log import ERROR, FATAL, WARNING, Log
from lab.node.modern.node import ModernNode, newest_names
from lab.node.modern.series import series
from lab.node.modern.web import ModernWeb, Replication
from lab.node.scavenge import Scavenges
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective

TRAITS = server_traits.traits(VERSION)
STAND_IN = "This is the lab's stand-in for a database node; it is no database."
MAX_BODY_BYTES = 4 * 1024 * 1024
EARLY_END = 128 + signal.SIGTERM
# Where the lab's own name server is. The servers know no such variable, and none with their prefix may be unknown.
NAMESERVERS = "LAB_NAMESERVERS"
OPENING = "LAB_OPENING_S"
START_LINES = 600  # a real node prints its first error at line 466 to 579
LICENCE_S = 1.0  # measured: before it led
REFUSING = "lab-refuses"
INSECURE = """
==============================================================================================================
INSECURE MODE IS ON. THIS MODE IS *NOT* RECOMMENDED FOR PRODUCTION USE.
INSECURE MODE WILL DISABLE ALL AUTHENTICATION, AUTHORIZATION AND TRANSPORT SECURITY FOR ALL CLIENTS AND NODES.
==============================================================================================================
"""
EXITING = "Exiting with exit code: {code}.\nExit reason: {reason}"
# Of these the first line of a refusal has the reason, in these words; of all others it stands in the next one.
_IN_ONE_LINE = {
    "CertificateFile": "A certificate is required unless insecure mode (--insecure) is set.",
    "ReadOnlyReplica": "This node cannot be configured as a Read Only Replica as these node types are only supported "
    "in a clustered configuration.",
    "Archiver": "The Archiver node must also be a Read Only Replica.",
    "GossipSeed": "DNS discovery is disabled, but no gossip seed endpoints have been specified.",
}


class Refusal(Exception):
    """The process ends with ``code`` after its reason has been logged."""

    def __init__(self, code: int) -> None:
        super().__init__(code)
        self.code = code


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_unused: os._exit(EARLY_END))
    code = run(sys.argv[1:], os.environ, Path(sys.argv[0]).resolve().parent)
    if code == server_traits.CRASH:
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        os.kill(os.getpid(), signal.SIGABRT)
    return code


def run(arguments: t.Sequence[str], environment: t.Mapping[str, str], home: Path) -> int:
    """Start with these options. ``home`` is the program's folder, from which relative paths of files count."""
    named = series(VERSION)
    log = Log(named)
    try:
        effective = read(arguments, environment, home)
    except ConfigError as error:
        return _refuse(error, log)
    if effective.value("Help"):
        print("\n".join(["Options:", *(f"    {option.flag}" for option in effective.options), "", STAND_IN]))
        return 0
    if effective.value("Version"):
        if named.logs_version and os.path.isdir(effective.value("Log")):  # a lab must not make one in /var/log
            log.open(newest_names(effective))
            log(STAND_IN)
        print(f"{named.name} version {VERSION}{'.0' if named.four_numbers else ''} (EventStore-Lab). {STAND_IN}")
        return 0

    def reread() -> dict[str, t.Any]:
        """For a reload: an option that is not known is no matter then."""
        return newest_names(read([*arguments, "--allow-unknown-options"], environment, home))

    return _run(effective, log, reread)


def read(arguments: t.Sequence[str], environment: t.Mapping[str, str], home: Path) -> Effective:
    """The options of the start; ConfigError where the server ends."""
    options = option_set("database", VERSION)
    chosen = layers.find_config_file(options, arguments, environment)
    path = home / (chosen or former_defaults.choose(TRAITS.config))
    text = None
    if chosen or path.is_file():
        try:
            text = "" if chosen == os.devnull else file_text.read(path)
        except OSError:
            raise ConfigError("the configuration file was not found and is not optional", where=str(path)) from None

    def join(weakest: t.Sequence[str], checked: bool) -> Effective:
        given = [*weakest, *arguments]
        return layers.effective(
            options, file=text, file_name=str(path), environment=environment, arguments=given, checked=checked
        )

    return former_defaults.apply(json_options.add(join, VERSION, home))


def _refuse(error: ConfigError, log: Log) -> int:
    """Say why, where the server says it, and end as it ends."""
    refused = error if isinstance(error, Refused) else None
    if TRAITS.reader == server_traits.RAGS and (not refused or refused.unknown):
        print(f"Error while parsing options: {error}", file=sys.stderr)
    elif not refused and TRAITS.unreadable_file == server_traits.CRASH:
        print(f"Unhandled exception. System.IO.InvalidDataException: {error}", file=sys.stderr, flush=True)
    elif refused and refused.unknown:
        for name in refused.unknown:
            log(f"The option {log.quoted(name)} is not a known option.", FATAL)
        log("Found unknown options. To continue anyway, set AllowUnknownOptions to true.", FATAL)
    elif not refused or (refused.option in _IN_ONE_LINE and "several" not in refused.problem):
        log(f"Invalid Configuration: {_IN_ONE_LINE.get(refused.option if refused else '', error)}", FATAL)
    else:
        log("Host terminated unexpectedly.", FATAL, exception=f"System.ArgumentException: {error}")
    return TRAITS.refused_option if refused else TRAITS.unreadable_file


def _run(effective: Effective, log: Log, reread: t.Callable[[], dict[str, t.Any]]) -> int:
    named = newest_names(effective)
    log.open(named)
    log(STAND_IN)
    log(f"{'DB' if TRAITS.family == server_traits.KURRENT else 'ES'} VERSION: {VERSION} (EventStore-Lab)")
    log(dump(effective))
    if effective.value("WhatIf"):
        return 0
    print(*(f"    setting {number}" for number in range(len(effective), START_LINES)), sep="\n", flush=True)
    if named["Insecure"]:
        log(INSECURE, WARNING)
    try:
        return asyncio.run(_serve(effective, named, log, reread))
    except tls.Refused as refused:
        line = f"Invalid Configuration: {refused.line}" if refused.line else "Host terminated unexpectedly."
        log(line, FATAL, exception=refused.exception)
        return TRAITS.failed_start
    except Refusal as refusal:
        return refusal.code
    except Terminating as error:
        return _terminate(str(error), log)
    except DamagedLog as error:
        corrupt = f"EventStore.Core.Exceptions.CorruptDatabaseException: {CORRUPT}\n ---> {error}"
        exception = f"System.Exception: {error}" if isinstance(error, UnexpectedContent) else corrupt
        log("Hosting failed to start", ERROR, exception=exception)
        log("Exiting", FATAL, exception=exception)
        return TRAITS.failed_start
    except (EventStoreError, OSError) as error:
        log("Host terminated unexpectedly.", FATAL, exception=f"System.IO.IOException: {error}")
        return TRAITS.failed_start


def _terminate(reason: str, log: Log) -> int:
    log(reason.splitlines()[0], FATAL)
    log(EXITING.format(code=1, reason=reason), ERROR, source="Application")
    for line in AFTERWARDS:
        log(line)
    return 1


def dump(effective: Effective) -> str:
    """The list of options that a server logs at each start."""

    def group(heading: str, settings: t.Iterable[Setting]) -> list[str]:
        lines = []
        for setting in settings:
            shown = "********" if setting.option.secret else setting.raw
            lines.append(f"         {setting.option.title + ':':<53}{shown} ({setting.source})")
        return [heading, *lines, ""]

    given = [setting for setting in effective.values() if setting.source != DEFAULT]
    defaults = [setting for setting in effective.values() if setting.source == DEFAULT]
    return "\n".join(["", *group("MODIFIED OPTIONS:", given), *group("DEFAULT OPTIONS:", defaults)])


async def _serve(
    effective: Effective, named: dict[str, t.Any], log: Log, reread: t.Callable[[], dict[str, t.Any]]
) -> int:
    identity = None if named["Insecure"] else tls.load(named, log, TRAITS)
    if TRAITS.needs_home and not os.path.isdir(pwd.getpwuid(os.geteuid()).pw_dir):  # where the lock of Db would be
        raise OSError("The system cannot open the device or file specified. : 'Global\\ESDB-HASHED'")
    refusing = Path(named["Db"]) / REFUSING
    if refusing.is_file() and VERSION in refusing.read_text(encoding="utf-8").split():
        log(
            "Host terminated unexpectedly.",
            FATAL,
            exception=f"{refusing} says that {VERSION} cannot read this database",
        )
        raise Refusal(TRAITS.failed_start)
    if not secondary_indexes.open_file(Path(named["Db"]), VERSION):
        log("Exiting", FATAL, exception=secondary_indexes.BINDER_ERROR)
        raise Refusal(1)
    if index.is_fatal(index.find_directory(named["Db"], named["Index"]), VERSION):
        log("Host terminated unexpectedly.", FATAL, exception=index.FIRST_FORMAT_ERROR)
        raise Refusal(TRAITS.failed_start)
    await asyncio.sleep(float(os.environ.get(OPENING, "0")))
    if truncation.truncate(Path(named["Db"]), named["MaxTruncation"], log) and TRAITS.truncations > 1:
        log("Truncation successful. Shutting down.")
        log(EXITING.format(code=0, reason=log.quoted("Shutting down after successful truncation.")))
        return 0
    nameservers = [text for text in os.environ.get(NAMESERVERS, "").split(",") if text]
    node = ModernNode(effective, nameservers, log, identity, reread)
    servers: list[HttpServer] = []
    try:
        await _listen(node, named, servers, log)
        loop = asyncio.get_running_loop()
        for sign in (signal.SIGTERM, signal.SIGINT, signal.SIGQUIT):
            loop.add_signal_handler(sign, node.stopped)
        if TRAITS.sighup_reloads and signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
            loop.add_signal_handler(signal.SIGHUP, node.reload, "the SIGHUP signal has been received.")
        node.start()
        closing = loop.create_task(_close_to_clients(node, servers[0]))
        unlicensed = licences.missing(named["Config"], effective.options.sections, node.authentication)
        if unlicensed and licences.answer(named["Db"]).status != 200:
            loop.call_later(LICENCE_S, node.end_without_licence, unlicensed)
        code, reason = await node.exit
        closing.cancel()
    finally:
        for server in servers:
            await server.stop()
        await node.stop()
    log(f"{node.title} IS SHUT DOWN.", source="ClusterVNodeController")
    if "terminating" in reason:
        return _terminate(reason, log)
    if reason:
        log(EXITING.format(code=code, reason=log.quoted(reason)))
    return code


async def _close_to_clients(node: ModernNode, server: HttpServer) -> None:
    await node.is_deaf.wait()
    await server.stop()


async def _listen(node: ModernNode, named: dict[str, t.Any], servers: list[HttpServer], log: Log) -> None:
    """The HTTP port, and in a cluster the port for replication."""
    web = ModernWeb(node, Scavenges(node, log))
    listening = [(Endpoint(named["NodeIp"], named["NodePort"]), web.handle)]
    if node.is_cluster:
        listening.append((Endpoint(named["ReplicationIp"], named["ReplicationPort"]), Replication(node).handle))
    for endpoint, handler in listening:
        server = HttpServer(endpoint, handler, max_body_bytes=MAX_BODY_BYTES, tls=node.served)
        try:
            await server.start()
        except OSError as error:
            text = f"Failed to bind to address {node.scheme}://{endpoint}: {(error.strerror or '').lower()}."
            log("Hosting failed to start", ERROR, exception=f"System.IO.IOException: {text}")
            log("Exiting", FATAL, exception=f"System.IO.IOException: {text}")
            raise Refusal(TRAITS.failed_start) from None
        servers.append(server)
