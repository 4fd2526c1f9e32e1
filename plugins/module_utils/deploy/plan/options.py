# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and check the operator's settings for the servers: free options, and ``eventstore_environment``.

Up to 21.2 servers silently ignore most mistakes in their environment. Later ones do not start with a mistake;
``starts`` checks that.
"""

from __future__ import annotations

import difflib
import re
import typing as t
from dataclasses import replace

from ...common import server_traits
from ...common.errors import ConfigError, Problem
from ...common.paths import explain_bad_path
from ...common.sentences import group_by_statement
from ...config import checks, renamed_options
from ...config.layers import PREFIX, find_referenced_variable
from ...config.options import Option, OptionSet, option_set
from ...config.translation import translate_options
from ...config.values import plain
from ...service.starting import kontrol_plane
from .requested_version import NAME as VERSION
from .server import name_options_variable
from .starts import PLANNED
from .variables import HostVariables

VARIABLE = "eventstore_environment"
# The options that say where a server and its data are, and what its part in the cluster is.
LOCATING = PLANNED | {"Db", "MemDb", "ClusterSize", "ReadOnlyReplica", "Insecure", *kontrol_plane.SWITCHES}
COMMAND_LINE_ONLY = {
    "Config": "the server ignores it there (measured on 3.4.0)",
    **dict.fromkeys(("Help", "Version", "WhatIf"), "the server would only print, and exit"),
}


def read_options(
    server: str, kind: str, variables: HostVariables, given: t.Mapping[str, t.Any], problems: list[Problem]
) -> tuple[dict[str, t.Any], tuple[str, ...]]:
    """Return the free options as typed values under this version's names, and notes about those that were renamed.

    Adds their problems to ``problems``.
    """
    has_own = any(node["name"] == server and node.get("options") for node in variables["nodes"])
    place, variable = f"{variables.host}/{server}", name_options_variable(kind, server, has_own_options=has_own)
    options = option_set(kind, variables["version"])
    given, changes = translate_options(options, given)
    notes = tuple(map(str, changes))
    sections: list[str] = []
    try:
        checked = checks.check(options, given, refuse_unknown=False, later_sections=sections)
    except ConfigError as error:
        locating, wrong = _read_locating_options(options, given, windows=variables.windows)
        problems.append(Problem("wrong-option", error.problem, f"Fix it in {variable}", place, subject=wrong))
        return locating, notes
    problems += [Problem("wrong-option", why, f"Fix it in {variable}", place, subject=VERSION) for why in sections]
    for name, why in checked.unknown.items():
        subject = VERSION if renamed_options.is_dispensable(options, name) else ""
        problems.append(Problem("unknown-option", why, f"Fix it in {variable}", place, subject=subject))
    for name, value in checked.values.items():
        if name in COMMAND_LINE_ONLY:
            text = f"{name} cannot be in a file: {COMMAND_LINE_ONLY[name]}"
            problems.append(Problem("wrong-option", text, f"Remove {name} from {variable}", place))
        option = options.find(name)
        if option and (wrong := _check_path(option, value, windows=variables.windows)):
            problems.append(Problem("wrong-option", f"{name} {wrong}", f"Fix it in {variable}", place, subject=name))
    # Of unknown ones nothing is known, their type neither, and the plan cannot be used.
    known = (name for name in checked.values if options.find(name) or name not in checked.unknown)
    return {name: plain(checked.values[name]) for name in known}, notes


def _check_path(option: Option, value: object, *, windows: bool) -> str:
    return explain_bad_path(str(value), windows=windows) if option.path and value else ""


def _read_locating_options(
    options: OptionSet, given: t.Mapping[str, t.Any], *, windows: bool
) -> tuple[dict[str, t.Any], str]:
    """Return the options in ``LOCATING`` and ""; or no options, and the name of one of them that is wrong."""
    found: dict[str, t.Any] = {}
    for name, value in given.items():
        option = options.find(str(name))
        if option is None or option.name not in LOCATING:
            continue
        if option.name in found or _check_path(option, value, windows=windows):
            return {}, option.name
        try:
            found[option.name] = plain(checks.check_value(option, value, options.traits))
        except ValueError:
            return {}, option.name
    return found, ""


def check_environment(inventory: t.Sequence[HostVariables]) -> list[Problem]:
    """Return the problems of the variables, each once for all machines that have it, without any secret value."""
    found = []
    for variables in inventory:
        # The nodes of a manager have its environment.
        kinds = ("database", "manager") if variables["cluster_mode"] == "managers" else ("database",)
        tables = [option_set(kind, variables["version"]) for kind in kinds]
        for name, given in variables["environment"].items():
            found.append((_check_variable(variables, tables, str(name), given), variables.host))
    return [replace(problem, where=", ".join(hosts)) for problem, hosts in group_by_statement(found).items() if problem]


def _check_variable(variables: HostVariables, tables: list[OptionSet], name: str, given: object) -> Problem | None:
    if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", name):
        return Problem("wrong-value", f"{VARIABLE} has {name!r}, which is not a valid variable name", "Fix the name")
    if not isinstance(given, str) or "\n" in given or "\0" in given:
        return Problem("wrong-value", f"{name} in {VARIABLE} is not a single-line string", "Put the value in quotes")
    if tables[0].keyed:
        return _check_prefix(variables["version"], name)
    option = next((known for table in tables for known in table if known.environment_name == name), None)
    if option is None:
        return _report_ignored(tables, name)
    remove = f"Remove {name} from {VARIABLE}"
    if option.name in COMMAND_LINE_ONLY:
        return Problem("config-variable", f"{VARIABLE} sets {name}: {COMMAND_LINE_ONLY[option.name]}", remove)
    if not given:
        text = f"{name} in {VARIABLE} is empty, so the server treats it as not set"
        return Problem("environment-ignored", text, remove)
    problem = _check_value(variables, option, given)
    return Problem("environment-value", f"{name} in {VARIABLE}: {problem}", f"Correct {name}") if problem else None


def _check_prefix(version: str, name: str) -> Problem | None:
    """Refuse a variable of KurrentDB for a version of EventStoreDB, which does not read it."""
    read, every = (
        server_traits.traits(release).prefixes
        for release in (version, server_traits.find_newest_sample(server_traits.KURRENT))
    )
    if not name.upper().startswith(every) or name.upper().startswith(read):
        return None
    text = f"{name} in {VARIABLE} is not read by {version}"
    return Problem("environment-ignored", text, f"Begin the name with {read[0]}", subject=name)


def _report_ignored(tables: list[OptionSet], name: str) -> Problem | None:
    known = [option.environment_name for table in tables for option in table]
    if name.upper().startswith(PREFIX):
        meant = renamed_options.suggest_option(tables[0], name[len(PREFIX) :], lambda option: option.environment_name)
        hint = f"{meant[0].upper()}{meant[1:]}" if meant else f"Remove {name} from {VARIABLE}"
        text = f"{name} in {VARIABLE} is unknown to the server, which ignores it"
        return Problem("environment-ignored", text, hint, subject=name)
    close = difflib.get_close_matches(name.upper(), known, 1, 0.85)
    if close:
        return Problem(
            "environment-ignored", f"{name} in {VARIABLE} is not read by the server", f"Write {close[0]}", subject=name
        )
    return None


def _check_value(variables: HostVariables, option: Option, given: str) -> str:
    """Return why the server does not start with the value, or reads another one; "" if the value is good."""
    named = find_referenced_variable(variables["version"], given)
    if named:
        given = variables["environment"].get(named, "")
        if not isinstance(given, str) or not given:
            return f"{named} is not set, so {option.name} would get the server's default"
    try:
        checks.check_value(option, given, server_traits.traits(variables["version"]))
    except ValueError as error:
        return str(error)
    wrong = explain_bad_path(given, windows=variables.windows) if option.path else ""
    return f"the path {wrong}" if wrong else ""
