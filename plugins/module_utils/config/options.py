# SPDX-License-Identifier: GPL-3.0-or-later
"""Every option of database nodes and of managers: name, type, default, spellings.

Those of database nodes are in ``node_options_generated``.
"""

from __future__ import annotations

import difflib
import functools
import re
import typing as t
from dataclasses import dataclass, field, replace

from ..common import server_traits
from ..common.endpoint import Endpoint
from ..common.errors import ConfigError
from ..common.secret import is_secret_option
from . import node_options_generated

VERSIONS = ("3.4.0", "4.0.3", "4.1.4", "5.0.11")
KINDS = ("database", "manager")

# As Python has it.
Value = t.Union[bool, int, float, str, tuple[str, ...], tuple[Endpoint, ...], dict[str, t.Any], None]

# What it takes until a changed option counts: nothing, a signal, a restart of the one server; or the agreement of the
# whole cluster, because others look for it, count by it or talk to it under the old value. 3.x-5.x read every option
# once, at their start, and none on a signal: "reload" is for later ones.
CHANGES = ("none", "reload", "restart", "cluster")

# The server's rule for environment names and for the titles of its dump: DisableHTTPCaching -> DISABLE HTTP CACHING.
# The commercial LDAP plugin reads this section of the node's file itself, also where the server knows no sections.
LDAP_SECTION = "LdapsAuth"
_WORD_BOUNDARY = re.compile(r"(?<=[A-Z])(?=[A-Z][a-z])|(?<=[^A-Z])(?=[A-Z])|(?<=[A-Za-z])(?=[^A-Za-z])")


@dataclass(frozen=True)
class Option:
    """One option. ``builtin``: only the collection's own manager has it. ``change`` is one of CHANGES.

    ``since``: the version that it came with, or where ``after`` says which one had it not yet, the first one seen with
    it; ``until``: the last series with it; ``earlier``: patches with which older series got it too. ``default`` of a
    path is the one on Linux; ``later``: versions from which on it is another one; ``more``: versions from which on more
    is ``allowed``. ``renamed``: the name to write from the version ``deprecated`` on. ``environment_only``: a server
    that finds it elsewhere does not start. ``also``: single releases that had it before ``since``.
    """

    name: str
    type: str  # bool int int64 double ip endpoint[] string string[] enum
    default: object
    allowed: tuple[str, ...] = ()
    secret: bool = False
    since: str = "3.4.0"
    after: str = ""
    until: str = ""
    earlier: tuple[str, ...] = ()
    also: tuple[str, ...] = ()
    later: t.Mapping[str, object] = field(default_factory=dict, hash=False)
    more: t.Mapping[str, t.Sequence[str]] = field(default_factory=dict, hash=False)
    renamed: str = ""
    deprecated: str = ""
    environment_only: bool = False
    builtin: bool = False
    path: bool = False
    change: str = "restart"

    @functools.cached_property
    def environment_name(self) -> str:
        return "EVENTSTORE_" + _WORD_BOUNDARY.sub("_", self.name).upper()

    @property
    def title(self) -> str:
        return _WORD_BOUNDARY.sub(" ", self.name).upper()

    @property
    def flag(self) -> str:
        return "--" + _WORD_BOUNDARY.sub("-", self.name).lower()


class OptionSet:
    """The options of one kind of node in one version, in the order of the server's own declaration."""

    def __init__(self, kind: str, version: str, options: t.Iterable[Option]) -> None:
        self.kind = kind
        self.version = version
        self.traits = server_traits.traits(version)
        self.keyed = self.traits.reader != server_traits.RAGS
        self._options = {flatten_name(option.name): option for option in options}

    def __iter__(self) -> t.Iterator[Option]:
        return iter(self._options.values())

    def find(self, name: str) -> Option | None:
        """Find the option that ``name`` stands for in a file or on a command line; case and dashes do not count."""
        return self._options.get(flatten_name(name))

    def doubt(self, option: Option) -> str:
        """Return a warning if this version may lack the option; empty if it is known to have it."""
        if _has(option, self.version) is not None:
            return ""
        return (
            f"version {self.version} may not support {option.name}, and would then fail to start: the option is missing"
            f" in {option.after} and present in {option.since}"
        )

    @property
    def sections(self) -> list[str]:
        """The keys of a file below which the server and its plugins have settings."""
        if self.traits.reader != server_traits.SECTIONS:
            return []
        return [
            name
            for since, names in node_options_generated.SECTIONS.items()
            if server_traits.has(self.version, since)
            for name in names
        ]

    def section_problem(self, name: str) -> str:
        """Say why settings below this key have no effect; empty if they have one."""
        known = self.sections or ([LDAP_SECTION] if self.kind == "database" else [])
        if name.lower() in map(str.lower, known):
            return ""
        if name.lower() == "plugins" and self.sections:
            return f"not a section that {self.version} reads; move its settings to the top level"
        close = difflib.get_close_matches(name, known, 1)
        return f"not a section that {self.version} knows{f'; did you mean {close[0]}?' if close else ''}"

    def extended(self, names: t.Iterable[str]) -> OptionSet:
        """Return a copy with more options, which are taken as strings because nothing is known of them."""
        more = (Option(name, "string", None, secret=is_secret_option(name)) for name in names)
        return OptionSet(self.kind, self.version, [*self, *more])


@functools.cache
def option_set(kind: str, version: str) -> OptionSet:
    """Return the options of ``kind`` (``database`` or ``manager``) in any supported ``version``.

    Options that may have come only with a later release are included: see ``doubt``.
    """
    if kind == "manager" and not server_traits.traits(version).managers:
        raise ConfigError(
            f"{version} has no manager: there are none from 20.x on",
            hint="Set kind: database, or a version from 3.x to 5.x",
        )
    there = (option for option in list_all_options(kind) if _has(option, version) is not False)
    return OptionSet(kind, version, (_adapt_to_version(option, version) for option in there))


@functools.cache
def list_all_options(kind: str) -> tuple[Option, ...]:
    """Return the options that any version of this kind of node has or had."""
    if kind not in KINDS:
        raise ConfigError(f"the kind of node is {kind!r}, expected {' or '.join(KINDS)}")
    if kind == "manager":
        return _MANAGER
    return tuple(
        Option(name, type_, _freeze(default), **{fact: _freeze(value) for fact, value in more.items()})
        for name, type_, default, more in node_options_generated.OPTIONS
    )


def _freeze(value: t.Any) -> t.Any:
    return tuple(value) if isinstance(value, list) else value


def _has(option: Option, version: str) -> bool | None:
    if version in option.also:
        return True
    return server_traits.has(version, option.since, after=option.after, until=option.until, earlier=option.earlier)


def _adapt_to_version(option: Option, version: str) -> Option:
    if option.change == "reload" and server_traits.traits(version).managers:
        option = replace(option, change="restart")
    for since, default in option.later.items():
        if server_traits.has(version, since):
            option = replace(option, default=default)
    for since, allowed in option.more.items():
        if server_traits.has(version, since):
            option = replace(option, allowed=(*option.allowed, *allowed))
    return option


def flatten_name(name: str) -> str:
    """Normalize an option's name as the server does to compare it: lower case, without dashes."""
    return name.replace("-", "").lower()


# The manager is closed source: documents name these options, Opts.cs (3.4.0 to 5.0.11) their defaults. WatchdogState
# and the two failure options are known from Opts.cs alone; GossipSeed and the two gossip times are inferred.
_MANAGER = (
    Option("Help", "bool", False, change="none"),
    Option("Version", "bool", False, change="none"),
    Option("Log", "string", None, path=True),
    Option("Config", "string", "", path=True),
    Option("WhatIf", "bool", False, change="none"),
    Option("IntIp", "ip", "127.0.0.1", change="cluster"),
    Option("ExtIp", "ip", "127.0.0.1"),
    Option("IntHttpPort", "int", 30777, change="cluster"),
    Option("ExtHttpPort", "int", 30778),
    Option("DiscoverViaDns", "bool", True),
    Option("ClusterDns", "string", "fake.dns"),
    Option("ClusterGossipPort", "int", 30777),
    Option("GossipSeed", "endpoint[]", ()),
    Option("GossipIntervalMs", "int", 1000),
    Option("GossipTimeoutMs", "int", 500),
    Option("EnableWatchdog", "bool", True),
    Option("WatchdogConfig", "string", "", path=True),
    Option("WatchdogState", "string", "", path=True),
    Option("WatchdogFailureTimeWindow", "int", -1),
    Option("WatchdogFailureCount", "int", -1),
    # What the built-in manager starts, and the DNS servers (IP:port) it asks in place of the system's resolver.
    Option("NodeExecutable", "string", "", path=True, builtin=True),
    Option("Nameservers", "string[]", (), builtin=True),
    # Addresses and networks that may use the lease, next to the cluster's machines.
    Option("LeaseClients", "string[]", (), builtin=True),
    # For the exporter: the number of read-only replicas in the inventory, as gossip forgets the dead.
    Option("Replicas", "int", 0, builtin=True),
    # After how many days it removes the logs of its nodes; 0: never.
    Option("LogDays", "int", 0, builtin=True),
    # After how many seconds without an answer it kills a node that has answered before, and starts it again; 0: never.
    Option("WatchdogSilenceLimit", "int", 0, builtin=True),
)
