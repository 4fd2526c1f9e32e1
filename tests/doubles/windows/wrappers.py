# SPDX-License-Identifier: GPL-3.0-or-later
"""What a wrapper starts: NSSM by its values in the registry, any other one by the key ``starts`` of its service.

The options of the node are gathered as it would: from its file, its environment and its command line.
"""

from __future__ import annotations

import codecs
import ntpath
import re
import typing as t

import yaml

from tests.doubles.windows import registry
from tests.doubles.windows.machine import Machine

NSSM = b"MZ This stands in for NSSM; tests.doubles.windows does what it would do.\r\n"


def find_values(machine: Machine, name: str, service: dict[str, t.Any], program: str) -> dict[str, t.Any] | None:
    """Application, AppParameters and so on of a service; None if its program is no wrapper."""
    is_nssm = machine.path(program).is_file() and machine.get(program).startswith(NSSM)
    return registry.read(machine, f"{registry.SERVICES}{name}\\Parameters") if is_nssm else service.get("starts")


def gather_options(machine: Machine, values: dict[str, t.Any]) -> dict[str, t.Any]:
    """The options of the node, with absolute paths. By default its data and its logs are next to its program."""
    home = ntpath.dirname(values["Application"])
    directory = values.get("AppDirectory", home)
    pairs = [line.removeprefix("EVENTSTORE_").split("=", 1) for line in values.get("AppEnvironmentExtra", [])]
    pairs = [pair for pair, line in zip(pairs, values.get("AppEnvironmentExtra", [])) if line.startswith("EVENTSTORE_")]
    given = read_system_options(machine) | _convert(pairs) | read_arguments(values.get("AppParameters", ""))
    options = {"Db": ntpath.join(home, "data"), "Log": ntpath.join(home, "logs")}
    if "Config" in given:
        content = machine.get(_resolve(directory, given.pop("Config")))
        options |= yaml.safe_load(decode(content))
    options |= given
    return options | {name: _resolve(directory, options[name]) for name in ("Db", "Log", "Index") if name in options}


def decode(content: bytes) -> str:
    return content.decode("utf-16" if content.startswith(codecs.BOM_UTF16_LE) else "utf-8-sig")


def read_arguments(line: str) -> dict[str, t.Any]:
    found = re.findall(r'--([a-z-]+)[= ](?:"([^"]*)"|(\S+))', line)
    return _convert([name, quoted or bare] for name, quoted, bare in found)


def read_system_options(machine: Machine) -> dict[str, t.Any]:
    """The options that the variables of the system give to each node."""
    variables = registry.read(machine, registry.VARIABLES).items()
    return _convert([name.partition("_")[2], text] for name, text in variables if name.startswith("EVENTSTORE_"))


def _convert(pairs: t.Iterable[t.Sequence[str]]) -> dict[str, t.Any]:
    return {re.sub("[-_]", "", name.title()): yaml.safe_load(text) for name, text in pairs}


def _resolve(directory: str, path: str) -> str:
    return ntpath.normpath(ntpath.join(directory, path))
