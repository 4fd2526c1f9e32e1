# SPDX-License-Identifier: GPL-3.0-or-later
"""How a server is started, and the options that it gets from all its sources.

``read_process`` tells this of a running server, and ``units/unit_start.py`` of a unit's next start.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import shutil
import typing as t
from dataclasses import dataclass, field, replace
from pathlib import Path

from ...common import server_traits
from ...common.errors import ConfigError, EventStoreError
from ...config import document, file_text, layers
from ...config.effective import DEFAULT, Effective
from ...config.options import VERSIONS, OptionSet, option_set
from ...host import mono, procfs

OPTION_VARIABLE = re.compile(
    f"(?:{'|'.join(server_traits.traits(server_traits.SAMPLES[-1]).prefixes)})_*(.+)", re.IGNORECASE
)


_LAST, _BEFORE = (
    server_traits.traits(server_traits.find_newest_sample(family))
    for family in (server_traits.KURRENT, server_traits.ESDB)
)
# Program of a node -> what it reads where nothing else is chosen, as by the vendor's packages: the first that exists.
DEFAULT_FILES = {_BEFORE.executable: [_BEFORE.config], _LAST.executable: [_LAST.config, _BEFORE.config]}
DEFAULT_FILES[mono.ASSEMBLY] = DEFAULT_FILES[mono.LAUNCHER]


@dataclass
class Start:
    """One start of a server. ``command`` is empty if no server is seen to be started."""

    command: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    directory: str = "/"
    user: str | None = None
    group: str | None = None
    # False if only a shell or systemd could work out the command and the directory.
    is_plain: bool = True
    # The variables whose values the files do not tell.
    unknown: set[str] = field(default_factory=set)
    # The unit, its drop-ins and its files of variables; its scripts; and the files that could not be read.
    files: list[Path] = field(default_factory=list)
    scripts: list[Path] = field(default_factory=list)
    unreadable: list[Path] = field(default_factory=list)
    # The paths without which a plain script exits.
    needed: list[str] = field(default_factory=list)
    # The values of each directive in the unit's section [Service].
    directives: t.Mapping[str, t.Sequence[str]] = field(default_factory=dict)

    @property
    def is_certain(self) -> bool:
        """True if the command and all variables that set options are facts."""
        return self.is_plain and not any(map(OPTION_VARIABLE.match, self.unknown))

    @property
    def program(self) -> str:
        return self.command[0] if self.command else ""

    @property
    def arguments(self) -> list[str]:
        return skip_program(self.command)

    @property
    def home(self) -> str:
        """The directory of the program, behind the link of a package; empty if there is no program."""
        return os.path.dirname(os.path.realpath(self.program)) if os.path.isabs(self.program) else ""

    def find_config(self, options: OptionSet | None = None) -> str:
        """Return the file that a node reads; empty if there is none. ``options``: those of its version, if known."""
        if options:
            chosen = layers.find_config_file(options, self.arguments, self.environment)
        else:
            named = (self.environment.get(f"{prefix}CONFIG") for prefix in _LAST.prefixes)
            chosen = parse_config_argument(self.command) or next(filter(None, named), None)
        if chosen:
            return os.path.join(self.directory, chosen)
        defaults = DEFAULT_FILES.get(os.path.basename(self.program), DEFAULT_FILES[_LAST.executable])
        return next(filter(os.path.isfile, defaults), "")

    def read_options(
        self, options: OptionSet, config: str, *, text: str | None = None, checked: bool = True
    ) -> Effective:
        """Return the options from all sources. Raise ConfigError if they are unreadable or, if ``checked``, invalid.

        ``text``: the content of ``config``, if it has been read already or is still elsewhere.
        """
        effective = layers.effective(
            options,
            file=read_config(config) if text is None else text,
            file_name=config,
            environment=self.environment,
            arguments=self.arguments,
            checked=checked,
            home=self.home,
        )
        return _apply_former_default(effective) if self.home else effective

    def guess_options(self, config: str | None, kind: str = "database") -> Effective | None:
        """Do as ``read_options`` for an unknown version; None if no version would start."""
        try:
            text = read_config(config or "")
            names = _read_keys(text, config or "") if text else []
        except (OSError, EventStoreError):
            return None
        executable = os.path.basename(self.program) if is_node_program(self.program) else ""
        for options in _choose_option_sets(kind, names, self.environment, self.arguments, executable):
            with contextlib.suppress(OSError, EventStoreError):  # what one version refuses, another one starts with
                unknown = [name for name in names if not options.find(name)]
                return self.read_options(options.extended(unknown), config or "", text=text)
        return None

    def resolve_program(self, program: str) -> str:
        """Resolve the path of a program as a shell would, and that of an assembly as Mono would."""
        if "/" in program or program == mono.ASSEMBLY:
            return os.path.normpath(os.path.join(self.directory, program))
        return shutil.which(program, path=self.environment.get("PATH")) or program


def read_process(pid: int) -> Start:
    """Read how a running server was started, without the interpreter before a node's program."""
    start = Start(environment=procfs.environment(pid), directory=procfs.directory(pid) or "/")
    words = mono.skip_runtime(procfs.command_line(pid))
    if words[1:] and is_node_program(words[1]):
        words = words[1:]
    if words:
        start.command = [start.resolve_program(words[0]), *words[1:]]
    return start


def is_node_program(path: str) -> bool:
    return os.path.basename(path) in DEFAULT_FILES


def read_config(path: str) -> str | None:
    """Return the text of a configuration file; None without a path. Raise ConfigError if it is missing."""
    if not path:
        return None
    text = file_text.read_if_exists(Path(path))
    if text is None:
        raise ConfigError("the configuration file is missing", where=path, hint="Nothing was changed")
    return text


def _apply_former_default(effective: Effective) -> Effective:
    """Without Db, KurrentDB uses the directory of EventStoreDB if only that exists (measured on 26.0 and 26.1)."""
    setting = effective.get("Db")
    if not setting or (setting.source, setting.value) != (DEFAULT, _LAST.db):
        return effective
    if os.path.isdir(_LAST.db) or not os.path.isdir(_BEFORE.db):
        return effective
    former = replace(setting, value=_BEFORE.db, raw=_BEFORE.db)
    return Effective(effective.options, {**effective, "Db": former}, effective.ignored)


def parse_config_argument(command: t.Sequence[str]) -> str | None:
    """Return the configuration file that a command line chooses, as it stands there."""
    words = skip_program(command)
    if not any("config" in word.lower() for word in words):  # most processes of a machine
        return None
    try:
        return layers.find_config_file(option_set("database", VERSIONS[-1]), words)
    except EventStoreError:
        return None


def skip_program(command: t.Sequence[str]) -> list[str]:
    return list(itertools.dropwhile(lambda word: not word.startswith("-"), mono.skip_runtime(command)))


def _read_keys(text: str, path: str) -> list[str]:
    """Return the keys of a file that some version reads."""
    try:
        items = document.read(text, where=path).items
    except ConfigError:
        items = document.read(text, where=path, keyed=True).items
    return [item.key for item in items]


def _choose_option_sets(
    kind: str, names: t.Iterable[str], environment: t.Mapping[str, str], arguments: t.Iterable[str], executable: str
) -> list[OptionSet]:
    """Choose the option sets that know the most of a server's options: nothing says which version a process is."""
    given = _normalize_names(names, environment, arguments)
    newest = option_set(kind, VERSIONS[-1])  # it has all options of those before
    if kind == "manager" or executable == mono.ASSEMBLY or (not executable and all(map(newest.find, given))):
        return [newest]
    later = [version for version in reversed(server_traits.SAMPLES) if not server_traits.traits(version).managers]
    sets = [newest, *(option_set(kind, version) for version in later)]
    sets = [options for options in sets if options.traits.executable == executable] or sets
    known = {options: sum(1 for name in given if options.find(name)) for options in sets}
    return [options for options in known if known[options] == max(known.values())]


def _normalize_names(names: t.Iterable[str], environment: t.Mapping[str, str], arguments: t.Iterable[str]) -> set[str]:
    """Return the option names of a file, an environment and a command line in one spelling."""
    given = {name.lower() for name in names}
    given |= {match[1].replace("_", "").lower() for match in map(OPTION_VARIABLE.match, environment) if match}
    given |= {re.sub("[-_]", "", word.partition("=")[0]).lower() for word in arguments if word.startswith("-")}
    return given
