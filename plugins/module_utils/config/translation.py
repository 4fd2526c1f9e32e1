# SPDX-License-Identifier: GPL-3.0-or-later
"""Options under the names of other versions, as a server from 20.6 on has them.

An inventory serves the version that runs and the one to upgrade to. Measured: a file of 22.10 with a TCP port does not
start 24.10, one with any name of 22.10 does not start 26.1, and one with the names of 23.10 does not start 22.10.
What cannot be said in the new version keeps its name here, and ``checks.check`` refuses it.
"""

from __future__ import annotations

import typing as t

from ..common import server_traits
from .options import OptionSet, flatten_name, list_all_options, option_set
from .renamed_options import CLIENT_TCP, TCP_SECTION, find_present_option, is_of_any_version

# What a server can do without, and why. Sources: the vendor's upgrade guides, and its changelog.
_LEFT_OUT = {
    "a majority of ClusterSize acknowledges, regardless of its value": (
        *("PrepareCount", "CommitCount", "PrepareAckCount", "CommitAckCount"),
    ),
    "there is one HTTP port": ("IntHttpPort", "IntHttpPortAdvertiseAs"),
    "the server has no such choice": (
        *("AddInterfacePrefixes", "IntHttpPrefixes", "ExtHttpPrefixes", "BetterOrdering", "Defines", "Force"),
        *("MonoMinThreadpoolSize", "StructuredLog", "GossipOnSingleNode", "OptimizeIndexMerge", "AlwaysKeepScavenged"),
        "DisableFirstLevelHttpAuthorization",
    ),
}


class Change(t.NamedTuple):
    """The option ``given`` is written as ``name``, or left out where that is empty; ``why`` is the reason."""

    given: str
    name: str
    why: str

    def __str__(self) -> str:
        return f"{self.given} is {f'written as {self.name}' if self.name else 'left out'}: {self.why}"


def translate_options(options: OptionSet, given: t.Mapping[str, t.Any]) -> tuple[dict[str, t.Any], list[Change]]:
    """Translate ``given`` to the option names of this version, and list the changes.

    What this version does not have is left out without a word where it has its default.
    """
    if options.traits.managers:
        return dict(given), []
    result: dict[str, t.Any] = {}
    given, changes = _lift_tcp_section(options, given)
    canonical = {flatten_name(name) for name in given}
    for name, value in given.items():
        option, is_opposite = find_present_option(options, name)
        written = option.name if option else ""
        why = "" if _is_default(name, value) else _explain_omission(options, name, given)
        if written and flatten_name(written) != flatten_name(name) and flatten_name(written) in canonical:
            changes.append(Change(name, "", f"{written} is set too"))
        elif written and flatten_name(written) != flatten_name(name):
            result[written] = _negate(value) if is_opposite else value
            opposite = ", with the opposite value" if is_opposite else ""
            changes.append(Change(name, written, f"{options.version} has it under this name{opposite}"))
        elif why:
            changes.append(Change(name, "", why))
        elif options.find(name) or not _is_default(name, value):
            result[name] = value
    return result, changes


def _lift_tcp_section(options: OptionSet, given: t.Mapping[str, t.Any]) -> tuple[dict[str, t.Any], list[Change]]:
    """Turn the settings of the TCP plugin into options, for a version that serves TCP itself."""
    lifted, changes = dict(given), []
    for name, section in given.items():
        if flatten_name(name) == TCP_SECTION and isinstance(section, dict) and section and options.find(CLIENT_TCP[0]):
            del lifted[name]
            lifted = {**section, **lifted}
            changes.append(Change(name, ", ".join(section), f"{options.version} serves TCP without a plugin"))
    return lifted, changes


def translate_environment(version: str, given: t.Mapping[str, str]) -> tuple[dict[str, str], list[Change]]:
    """Rename or leave out the variables of other versions, and list the changes. A misspelt variable stays."""
    options = option_set("database", version)
    result, changes = {}, []
    for variable, value in given.items():
        written, is_opposite = _translate_variable(options, variable)
        if written == variable:
            result[variable] = value
        elif not written or written in given:
            changes.append(Change(variable, "", f"{version} does not have it"))
        else:
            result[written] = str(_negate(value)) if is_opposite else value
            changes.append(Change(variable, written, f"{version} has it under this name"))
    return result, changes


def _translate_variable(options: OptionSet, variable: str) -> tuple[str, bool]:
    """Return this version's name of a variable, or "" if it has none, and whether it takes the opposite value."""
    first, _separator, rest = variable.upper().partition("_")
    section, is_nested, setting = rest.lstrip("_").partition("__")
    prefix, name = f"{first}_", section.replace("_", "")
    if prefix not in server_traits.traits(server_traits.RELEASES[-1]).prefixes or not is_of_any_version(name):
        return variable, False
    is_read = prefix in options.traits.prefixes
    if is_nested and flatten_name(name) == TCP_SECTION and not options.sections:
        name = setting.replace("_", "")
    elif is_nested:
        if not options.sections:
            return "", False
        return variable if is_read else options.traits.prefixes[0] + variable[len(prefix) :], False
    elif is_read and options.find(name):
        return variable, False
    option, is_opposite = find_present_option(options, name)
    return option.environment_name if option else "", is_opposite


def _explain_omission(options: OptionSet, name: str, given: t.Mapping[str, t.Any]) -> str:
    """Explain why an option that this version lacks can be left out; empty if that would lose something."""
    key = flatten_name(name)
    if options.find(name):
        return ""
    switched_on = any(
        flatten_name(other) == flatten_name(CLIENT_TCP[0]) and _negate(on) is False for other, on in given.items()
    )
    if key in map(flatten_name, CLIENT_TCP) and not switched_on:
        return f"{options.version} has no TCP for clients, and it was not switched on"
    return next((why for why, names in _LEFT_OUT.items() if key in map(flatten_name, names)), "")


def _negate(value: object) -> object:
    return {"true": False, "false": True}.get(str(value).lower(), value)


def _is_default(name: str, value: object) -> bool:
    """Tell whether the value is the default of this option in any version that has or had it."""
    options = (option for option in list_all_options("database") if flatten_name(option.name) == flatten_name(name))
    defaults = (default for option in options for default in (option.default, *option.later.values()))
    return any(str(default).lower() == str(value).lower() for default in defaults)
