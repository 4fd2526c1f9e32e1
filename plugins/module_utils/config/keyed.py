# SPDX-License-Identifier: GPL-3.0-or-later
"""The layers of servers from 21.6 on: a YAML file, the environment, the command line.

Measured on 23.10.6, 24.10.4 and 26.1.0. In the environment each variable with the prefix is an option, also an empty
one. Up to 23.10 all names are options; from 24.6 on a name can be in a section, of which the server checks nothing.
"""

from __future__ import annotations

import glob
import json
import os
import re
import typing as t

from ..common import server_traits
from ..common.errors import ConfigError, Problem
from . import document, file_text
from .effective import Given, Layers

if t.TYPE_CHECKING:
    from .options import Option, OptionSet

YAML, JSON, ENVIRONMENT, COMMAND_LINE = "Yaml", "Json", "Environment Variables", "Command Line"
# What a server of the new name says of layers with the old one.
OLD_ENVIRONMENT, OLD_COMMAND_LINE = f"Event Store {ENVIRONMENT}", f"Event Store {COMMAND_LINE}"
_ROOTS = {"EVENTSTORE_": "eventstore", "KURRENTDB_": "kurrentdb"}
# What a group matches is kept: a string, a comment without an end, and a comma that follows no value.
_STRING = r'("(?:[^"\\]|\\.)*"?)'
_COMMENT = re.compile(rf"{_STRING}|//[^\r\n]*|/\*.*?\*/|(/\*.*)", re.DOTALL)
_TRAILING_COMMA = re.compile(rf"{_STRING}|([\[{{]\s*,)|,(?=\s*[\]}}])")


def read(
    layers: Layers,
    file: str | None,
    where: str,
    environment: t.Mapping[str, str],
    arguments: t.Sequence[str],
    home: str = "",
) -> None:
    """Add what the text of a file, the environment and the command line give.

    ``home``: the directory of the program, if the JSON files of this host are to be read too.
    """
    is_json_weakest = layers.options.traits.file_overrides_json
    if home and is_json_weakest:
        _read_json_files(layers, home)
    if file is not None:
        _read_file(layers, file, where)
    if home and not is_json_weakest:
        _read_json_files(layers, home)
    _read_environment(layers, environment)
    _read_command_line(layers, arguments)


def find_config_file(options: OptionSet, arguments: t.Sequence[str], environment: t.Mapping[str, str]) -> str | None:
    """Return the configuration file that the command line or the environment chooses."""
    layers = Layers(options)
    read(layers, None, "", environment, arguments)
    chosen = [given.text for given in layers.given if given.option.name == "Config"]
    return chosen[-1] if chosen else None


def check_json_options(options: OptionSet, home: str) -> t.Iterator[Problem]:
    """Report options, such as another Db, that nodes installed in ``home`` read from other files than their own.

    These hold for all nodes of a machine, and up to 25.1 they are stronger than the file of a node.
    """
    for path in list_json_files(options.traits, home):
        try:
            settings = _read_json_options(options, path)
        except ConfigError as error:
            yield Problem("other-options", error.problem, error.hint, path)
            continue
        for name, _value in settings:
            yield Problem(
                "other-options",
                "every node of this host reads this option, and most versions prefer it to the node's own file",
                "Remove it there, and set it in eventstore_database_options",
                f"{path}, {name}",
            )


def list_json_files(traits: server_traits.Traits, home: str) -> list[str]:
    """List the JSON files that a node that is installed in ``home`` reads on Linux, the weakest first."""
    paths = []
    for folder in list_json_folders(traits, home):
        paths += sorted(glob.glob(f"{glob.escape(folder)}/*.json"))
    return paths


def list_json_folders(traits: server_traits.Traits, home: str) -> list[str]:
    """List the folders whose JSON files a node that is installed in ``home`` reads on Linux, the weakest first."""
    if traits.reader != server_traits.SECTIONS:
        return []
    parents = dict.fromkeys((home, "/etc/eventstore", os.path.dirname(traits.config)))
    return [f"{parent}/config" for parent in parents if parent]


def to_strict_json(text: str) -> str:
    """Replace comments and trailing commas, which .NET allows, with spaces. An error keeps its line and column."""

    def blank(match: re.Match[str]) -> str:
        return match[0] if match.lastindex else re.sub(r"[^\n]", " ", match[0])

    return _TRAILING_COMMA.sub(blank, _COMMENT.sub(blank, text))


def _read_json_options(options: OptionSet, path: str) -> list[tuple[str, object]]:
    """Return the name and the value of each option in a JSON file."""
    try:
        content = json.loads(to_strict_json(file_text.read(path)))
    except ValueError as error:
        raise ConfigError(f"not valid JSON: {error}", where=path, hint="Correct the file, or remove it") from None
    settings = _list_json_settings(content, [_ROOTS[prefix] for prefix in options.traits.prefixes])
    return [(name, value) for name, value in settings if _is_read_as_option(options, name, value)]


def _read_json_files(layers: Layers, home: str) -> None:
    for path in list_json_files(layers.options.traits, home):
        for name, value in _read_json_options(layers.options, path):
            option = _find_option(layers.options, name)
            if not option:
                layers.unknown.append((name, f"{path}, {name}"))
            elif value is not None:
                text = ",".join(map(str, value)) if isinstance(value, list) else str(value)
                layers.given.append(Given(option, text, text, JSON, f"{path}, {name}"))


def _list_json_settings(content: object, roots: t.Sequence[str]) -> t.Iterator[tuple[str, object]]:
    """Yield the name and the value of each setting that the server reads from a JSON file."""
    if not isinstance(content, dict):
        return
    for key, value in content.items():
        if key.lower() in roots:
            if isinstance(value, dict):
                yield from value.items()
        elif len(roots) > 1:  # KurrentDB takes names without a root, too
            yield key, value


def _is_read_as_option(options: OptionSet, name: str, value: object) -> bool:
    """Tell whether the server takes a JSON setting for an option, known or not, rather than for a section."""
    option = _find_option(options, name)
    if option:
        return option.name.lower() == name.lower()
    return not isinstance(value, (dict, list)) and ":" not in name


def _has_sections(options: OptionSet) -> bool:
    return options.traits.reader == server_traits.SECTIONS


def _find_option(options: OptionSet, name: str) -> Option | None:
    return options.find(re.sub("[-_]", "", name.rpartition(":")[2]))


def _add_section(layers: Layers, name: str, where: str) -> None:
    """Record a section that the server does not know; the server itself ignores it silently."""
    problem = layers.options.section_problem(name)
    if problem:
        layers.ignored.append(f"{where}: the server ignores it and what is below it: {problem}")


def _read_file(layers: Layers, text: str, where: str) -> None:
    has_sections = _has_sections(layers.options)
    read = document.read(text.removeprefix("\ufeff"), where=where, keyed=True)
    layers.ignored += read.ignored
    for name, line in read.sections:
        _add_section(layers, name, f"{where}, line {line}, {name}")
    for item in read.items:
        place = f"{where}, line {item.line}, {item.key}"
        option = _find_option(layers.options, item.key)
        if item.key.lower() == "config":
            layers.ignored.append(f"{place}: not followed; --config or the environment chooses the file")
        elif option and option.name.lower() == item.key.lower():
            raw = item.raw if isinstance(item.raw, str) else (", " if has_sections else ",").join(item.raw)
            # The YAML reader of 21.10 to 23.10 takes 1_000 for a number.
            text = raw.replace("_", "") if option.type in ("int", "int64") and not has_sections else raw
            layers.given.append(Given(option, text, raw, YAML, place))
        elif has_sections and (":" in item.key or option):  # without a word
            meant = f"; write {option.name}" if option else ""
            layers.ignored.append(f"{place}: the server accepts this spelling and does nothing with it{meant}")
        elif has_sections and isinstance(item.raw, tuple):
            _add_section(layers, item.key, place)
        else:
            layers.unknown.append((item.key, place))


def _read_environment(layers: Layers, environment: t.Mapping[str, str]) -> None:
    has_sections, prefixes = _has_sections(layers.options), layers.options.traits.prefixes
    for prefix, variable in ((prefix, variable) for prefix in reversed(prefixes) for variable in environment):
        if not variable.upper().startswith(prefix):
            continue
        where = f"environment variable {variable}"
        name = variable[len(prefix) :].lstrip("_")
        option = _find_option(layers.options, name)
        if not has_sections and not variable.startswith(prefix):
            layers.ignored.append(f"{where}: not read; the server requires the prefix {prefix} in capital letters")
        elif has_sections and "__" in name:
            _add_section(layers, name.partition("__")[0].replace("_", ""), where)
        elif option:
            source = ENVIRONMENT if prefix == prefixes[0] else OLD_ENVIRONMENT
            layers.given.append(Given(option, environment[variable], environment[variable], source, where))
        else:
            layers.unknown.append(("".join(map(str.capitalize, name.split("_"))), where))


def _read_command_line(layers: Layers, arguments: t.Sequence[str]) -> None:
    has_sections = _has_sections(layers.options)
    roots = [_ROOTS[prefix] for prefix in layers.options.traits.prefixes]
    given = []
    for name, value in split_arguments(arguments):
        where = f"command line, {name}"
        root, colon, inner = name.partition(":") if has_sections else ("", "", "")
        bare = inner if colon else name
        option = layers.options.find(re.sub("[-_]", "", bare))
        if value is None:
            layers.ignored.append(f"command line: {name} has no dash before it and is no value of an option")
        elif colon and root.lower() not in roots:
            _add_section(layers, root, where)
        elif ":" in inner:
            _add_section(layers, inner.partition(":")[0], where)
        elif option:
            is_old = colon and root.lower() != roots[0]
            given.append(Given(option, value, value, OLD_COMMAND_LINE if is_old else COMMAND_LINE, where))
        else:
            layers.unknown.append((bare, where))
    # With the old root they are weaker, wherever they are.
    layers.given += sorted(given, key=lambda setting: setting.source != OLD_COMMAND_LINE)


def split_arguments(arguments: t.Sequence[str]) -> t.Iterator[tuple[str, str | None]]:
    """Yield the name and the value of each option; the value is None for a word that the server ignores."""
    if "" in arguments:
        raise ConfigError("an empty argument; the server crashes", where="command line", hint="Remove it")
    words = list(arguments)
    while words:
        word = words.pop(0)
        name, equals, value = word.partition("=")
        is_named = word.startswith(("-", "/"))
        name = name.lstrip("-") if name.startswith("-") else name.removeprefix("/")
        if equals:
            yield name, value
        elif not is_named:
            yield f"word {len(arguments) - len(words)}", None
        elif name[-1:] in ("+", "-") and name[:-1]:
            yield name[:-1], "true" if name[-1] == "+" else "false"
        elif not words or words[0].startswith("-"):
            yield name, "true"
        else:
            yield name, words.pop(0)
