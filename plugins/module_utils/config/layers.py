# SPDX-License-Identifier: GPL-3.0-or-later
"""The four layers: defaults < configuration file < environment < command line, decided as the server decides.

The functions below read those of servers up to 21.2; ``keyed`` those of later ones.
"""

from __future__ import annotations

import re
import typing as t

from ..common import server_traits
from ..common.errors import ConfigError
from . import document, keyed, renamed_options, start
from .effective import Effective, Given, Layers, Refused
from .options import OptionSet

CONFIG_FILE = "Config File"
FILES = (CONFIG_FILE, keyed.YAML)
ENVIRONMENT = "Environment Variable"
COMMAND_LINE = "Command Line"

PREFIX = "EVENTSTORE_"
_REFERENCE = re.compile(r"\$\{env:(\w+)\}")


def effective(
    options: OptionSet,
    *,
    file: str | None = None,
    file_name: str = "",
    environment: t.Mapping[str, str] | None = None,
    arguments: t.Sequence[str] = (),
    checked: bool = True,
    home: str = "",
) -> Effective:
    """Compute the options of a node that is started with these layers. ``file``: its configuration file's content.

    ConfigError where the server refuses or crashes, with place and remedy; ``Refused`` where it does so for an
    option. Unless ``checked``, unknown options and values that keep the server from starting are let pass.
    ``home``: the directory of the program, if the JSON files of this host count too.
    """
    layers = read(options, file, file_name, environment or {}, arguments, home)
    if not checked:
        return layers.effective()
    result, refusals = examine(layers)
    if refusals:
        raise refusals[0]
    return result


def read(
    options: OptionSet,
    file: str | None,
    file_name: str,
    environment: t.Mapping[str, str],
    arguments: t.Sequence[str],
    home: str = "",
) -> Layers:
    """Read the layers without judging their names and values; ConfigError if the server cannot read one at all."""
    layers = Layers(options)
    if options.keyed:
        keyed.read(layers, file, file_name or "the configuration file", environment, arguments, home)
    else:
        if file is not None:
            _read_file(layers, file, file_name)
        _read_environment(layers, environment)
        _read_command_line(layers, arguments)
    return layers


def examine(layers: Layers) -> tuple[Effective, list[Refused]]:
    """Return the options, and every reason why the server refuses them. An invalid value counts as the default."""
    try:
        result = layers.effective()
    except Refused as invalid:
        layers.given = [given for given in layers.given if given.option.name != invalid.option]
        result, others = examine(layers)
        return result, [invalid, *others]
    if result.value("Help") or result.value("Version"):
        return result, []
    refusals = list(start.find_refusals(result))
    if layers.unknown and not result.value("AllowUnknownOptions"):
        return result, [_build_unknown_error(layers.options, layers.unknown), *refusals]
    result.ignored += tuple(
        f"{where}: not an option that {layers.options.version} knows; AllowUnknownOptions lets the server ignore it"
        for _name, where in layers.unknown
    )
    return result, refusals


def _build_unknown_error(options: OptionSet, unknown: t.Sequence[tuple[str, str]]) -> Refused:
    meant = [renamed_options.suggest_option(options, name) for name, _where in unknown]
    told = [f"nor is {where}{f'; {advice}' if advice else ''}" for (_name, where), advice in zip(unknown, meant)]
    told[0] = f"not an option of a {options.kind} node {options.version}{f'; {meant[0]}' if meant[0] else ''}"
    hint = f"Correct or remove it{', or set AllowUnknownOptions' if options.find('AllowUnknownOptions') else ''}"
    names = tuple(name for name, _where in unknown)
    return Refused("; ".join(told), where=unknown[0][1], hint=hint, option=names[0], unknown=names)


def find_config_file(
    options: OptionSet, arguments: t.Sequence[str], environment: t.Mapping[str, str] | None = None
) -> str | None:
    """Return the file that ``--config`` chooses; from 21.6 on an environment variable can choose it too."""
    if options.keyed:
        return keyed.find_config_file(options, arguments, environment or {})
    for name, value in _split_arguments(options, arguments):
        # The server looks the word up before it removes dashes: --con-fig sets the option and chooses no file.
        if name.lower() == "config" and value not in (None, "", "+", "-"):
            return value
    return None


def _read_file(layers: Layers, text: str, file_name: str) -> None:
    options, where = layers.options, file_name or "the configuration file"
    found = document.read(text, where=where)
    layers.ignored += found.ignored
    for item in reversed(found.items):  # of two spellings the first one counts
        place = f"{where}, line {item.line}, {item.key}"
        option = options.find(item.key)
        if not option:
            layers.unknown.append((item.key, place))
        elif option.name == "Config":
            layers.ignored.append(f"{place}: ignored; only --config on the command line sets a file")
        else:
            raw = item.raw if isinstance(item.raw, str) else f"[ {', '.join(item.raw)} ]" if item.raw else ""
            layers.given.append(Given(option, document.join_raw_list(item.raw), raw, CONFIG_FILE, place))
    config = options.find("Config")
    if file_name and config:
        layers.given.append(Given(config, file_name, file_name, CONFIG_FILE, where))


def _read_environment(layers: Layers, environment: t.Mapping[str, str]) -> None:
    options = layers.options
    names = {option.environment_name: option for option in options}
    for variable, text in environment.items():
        where = f"environment variable {variable}"
        option = names.get(variable)
        if not option:
            if variable.upper().startswith(PREFIX):
                meant = renamed_options.suggest_option(
                    options, variable[len(PREFIX) :], lambda option: option.environment_name
                )
                layers.ignored.append(f"{where}: not known to the server{f'; {meant}' if meant else ''}")
            continue
        if not text:
            layers.ignored.append(f"{where}: empty, so the server treats it as not set")
            continue
        if option.name == "Config":
            layers.ignored.append(
                f"{where}: the server does not read this file; only --config on the command line does"
            )
        named = find_referenced_variable(options.version, text)
        if named and not environment.get(named):
            raise ConfigError(
                f"{named} is not set; {option.name} would get the server's default without a message",
                where=where,
                hint=f"Set {named}",
            )
        text = environment[named] if named else text
        layers.given.append(Given(option, text, text, ENVIRONMENT, where))


def find_referenced_variable(version: str, text: str) -> str:
    """Return the variable that ``text`` refers to as ``${env:NAME}``; empty if the server takes ``text`` literally."""
    match = _REFERENCE.fullmatch(text) if server_traits.traits(version).references else None
    return match[1] if match else ""


def _read_command_line(layers: Layers, arguments: t.Sequence[str]) -> None:
    names = set()
    given = []
    for name, value in _split_arguments(layers.options, arguments):
        where = f"command line, --{name.partition('=')[0]}"  # with one dash and =, the value is a part of the name
        option = layers.options.find(name)
        if value is None:
            layers.ignored.append(f"command line: {name} has no dash before it and is no value of an option")
            continue
        if name.lower() in names:
            raise ConfigError("is set twice, so the server crashes", where=where, hint="Set it once")
        names.add(name.lower())
        text = {"": "True", "+": "True", "-": "False"}.get(value, value)
        if "=" in name:
            raise ConfigError(
                "not an option with = after one dash, or with a value that ends in + or -",
                where=where,
                hint=f"Write {where.rpartition(' ')[2]} VALUE",
            )
        if not option:
            layers.unknown.append((name, where))
        elif text != value and option.type != "bool":
            problem = f"{option.name} has no value; the server reads {text} and cannot convert it"
            raise ConfigError(problem, where=where, hint=f"Write {option.flag} VALUE, or remove it")
        else:
            given.append(Given(option, text, text, COMMAND_LINE, where))
    layers.given += reversed(given)  # of two spellings the first one counts


def _split_arguments(options: OptionSet, arguments: t.Sequence[str]) -> t.Iterator[tuple[str, str | None]]:
    """Yield the name and the value of each option; the value is None for a word that the server ignores.

    Source: CommandLine.cs; 3.4.0 was measured to do the same.
    """
    words = list(arguments)
    while words:
        word = words.pop(0)
        name = word.lstrip("-")
        option = options.find(name)
        if not word.startswith("-"):
            yield f"word {len(arguments) - len(words)}", None
        elif not word.strip("-+"):
            raise ConfigError(
                f"{word!r} is not an option, so the server crashes", where="command line", hint="Remove it"
            )
        elif word.startswith("--") and word[-1] in "+-":
            yield name[:-1], word[-1]
        elif word.startswith("--") and "=" in word:
            name, _equals, value = name.partition("=")
            yield name, value
        elif words and option and option.type == "bool" and words[0].lower() not in ("true", "false", "0", "1"):
            yield name, "true"
        else:
            yield name, words.pop(0) if words else ""
