# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses options and values that the server would misread, before they are written."""

from __future__ import annotations

import ipaddress
import re
import typing as t
import unicodedata
from dataclasses import dataclass

from ..common import server_traits
from ..common.endpoint import Endpoint, is_ip
from ..common.errors import ConfigError
from . import renamed_options
from .options import Option, OptionSet, Value
from .values import LIMITS

DNS_NAME = r"[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*\.?"
_WINDOWS_PATH = re.compile(r"[A-Za-z]:[\\/]|\\\\[^\\/]+[\\/]")


@dataclass(frozen=True)
class Checked:
    """Checked options. ``values``: by canonical name, in the order given; ``unknown``: name -> why it is unknown."""

    values: dict[str, Value]
    unknown: dict[str, str]


def check(
    options: OptionSet,
    wanted: t.Mapping[str, object],
    *,
    where: str = "options",
    refuse_unknown: bool = True,
    later_sections: list[str] | None = None,
) -> Checked:
    """Check every wanted option and value; ConfigError lists all problems.

    With AllowUnknownOptions the server passes over what it does not know, so nothing is said of it here.
    With ``later_sections``, the sections of later versions are left out, and their problems go into that list.
    """
    permits = _permits_unknown(options, wanted)
    values: dict[str, Value] = {}
    unknown: dict[str, str] = {}
    problems: list[str] = []
    for key, given in wanted.items():
        name = str(key)
        option = options.find(name)
        if isinstance(given, dict) and not option:
            wrong = "" if permits else options.section_problem(name)
            if wrong:
                wrong = f"{name}: has settings below it, but is {wrong}"
                if later_sections is not None and renamed_options.is_dispensable(options, name):
                    later_sections.append(wrong)
                    continue
                problems.append(wrong)
            values[name] = given
            continue
        why = _explain_unknown(options, name, option)
        if why and (option or not permits):
            unknown[name] = why
        written = option.name if option else name
        if written in values:
            problems.append(f"{written} is set twice, the second time as {name}; keep one")
        try:
            values[written] = check_value(option, given, options.traits) if option else _check_any(given)
        except ValueError as error:
            problems.append(f"{name}: {error}")
            values[written] = None
    # If another option is wrong too, unknown names are always reported: both may be slips of the same hand.
    if problems or refuse_unknown:
        problems = [*unknown.values(), *problems]
    if problems:
        raise ConfigError(_join_problems(problems), where=where)
    return Checked(values, unknown)


def _join_problems(problems: t.Sequence[str]) -> str:
    if len(problems) == 1:
        return problems[0]
    return " ".join(f"{number}) {problem}" for number, problem in enumerate(problems, 1))


def _permits_unknown(options: OptionSet, wanted: t.Mapping[str, object]) -> bool:
    option = options.find("AllowUnknownOptions")
    return any(
        option and options.find(str(name)) is option and str(given).lower() == "true" for name, given in wanted.items()
    )


def _explain_unknown(options: OptionSet, name: str, option: Option | None) -> str:
    if option:
        return f"{name} is an option of the built-in manager, but not of the vendor's" if option.builtin else ""
    meant = renamed_options.suggest_option(options, name)
    return f"{name} is not an option of a {options.kind} node {options.version}{f'; {meant}' if meant else ''}"


def check_value(option: Option, given: object, traits: server_traits.Traits) -> Value:
    """Return the value to write for ``option``; ValueError says what is wrong and what to write."""
    if option.environment_only:
        raise ValueError("can only be set by an environment variable; the server does not start with it in a file")
    if given is None:
        raise ValueError("has no value; remove the option, or write '' for an empty string")
    return _CHECKS[option.type](option, given, traits)


def _check_any(given: object) -> Value:
    """Check the value of an unknown option: the server takes scalars and lists of scalars."""
    if isinstance(given, (bool, int, float)):
        return given
    if isinstance(given, (list, tuple)):
        return _check_items(given)
    return _check_text(given)


def _check_bool(_option: Option, given: object, traits: server_traits.Traits) -> bool:
    text = str(given).lower()
    if isinstance(given, (bool, str)) and text in ("true", "false"):
        return text == "true"
    would = f"the server would read {str(text not in ('false', '0')).lower()} (only false and 0 are false)"
    is_strict = traits.reader != server_traits.RAGS
    raise ValueError(f"{given!r} is not true or false; {'the server does not start with it' if is_strict else would}")


def _check_int(option: Option, given: object, _traits: server_traits.Traits) -> int:
    if isinstance(given, str) and re.fullmatch(r"-?[0-9]+", given):
        given = int(given)
    if isinstance(given, bool) or not isinstance(given, int):
        raise ValueError(f"{given!r} is not an integer")
    limit = LIMITS[option.type]
    if not -limit <= given < limit:
        raise ValueError(f"{given} is too large for the server; expected {-limit} to {limit - 1}")
    if "Port" in option.name:
        lowest = 0 if option.default == 0 else 1
        if not lowest <= given <= 65535:
            raise ValueError(f"{given} is not a port; expected {lowest} to 65535")
    if option.name == "ClusterSize" and (given < 1 or given % 2 == 0):
        raise ValueError(
            f"{given} is not a cluster size; use 1, 3, 5, …: an even number of nodes tolerates no more failures than"
            " the odd number below it"
        )
    return given


def _check_double(_option: Option, given: object, _traits: server_traits.Traits) -> float:
    number: object = given
    if isinstance(given, str) and re.fullmatch(r"-?[0-9]+(\.[0-9]+)?", given):
        number = float(given)
    if isinstance(number, bool) or not isinstance(number, (int, float)) or not abs(number) < 1e15:
        raise ValueError(f"{given!r} is not a number")
    return number


def _check_ip(_option: Option, given: object, traits: server_traits.Traits) -> str:
    text = _check_text(given)
    hint = "write an address such as 192.168.1.11, because the server does not resolve names here"
    if is_ip(text):
        if traits.names_as_addresses or ":" not in text:
            return str(ipaddress.ip_address(text))
        hint = "3.x to 5.x have no IPv6 seeds, so nodes could not find each other"
    raise ValueError(f"{text!r} is not an IP{'' if traits.names_as_addresses else 'v4'} address; {hint}")


def _check_endpoints(option: Option, given: object, traits: server_traits.Traits) -> tuple[Endpoint, ...]:
    endpoints = []
    for text in _check_strings(option, given, traits):
        try:
            endpoint = Endpoint.parse(text, names=traits.names_as_addresses)
        except ValueError as error:
            example = "es1.example.org:2113" if traits.names_as_addresses else "192.168.1.11:30777"
            raise ValueError(f"{error}; an entry has the form {example}") from None
        if ":" in endpoint.host:
            raise ValueError(f"{text!r} is IPv6, which the server does not read in {option.name}")
        endpoints.append(endpoint)
    return tuple(endpoints)


def _check_strings(_option: Option, given: object, _traits: server_traits.Traits) -> tuple[str, ...]:
    if isinstance(given, str):
        given = given.split(",") if given else []
    if not isinstance(given, (list, tuple)):
        raise ValueError(f"{given!r} is not a list")
    return _check_items(given)


def _check_items(items: t.Sequence[object]) -> tuple[str, ...]:
    texts = tuple(_check_text(item) for item in items)
    for text in texts:
        if text != text.strip() or not text:
            raise ValueError(f"the entry {text!r} is empty, or has a space at its start or end, which the server keeps")
        if "," in text:
            raise ValueError(f"the entry {text!r} has a comma, so the server would split it")
    return texts


def find_dns_name_problem(text: str) -> str:
    """Say why the string is not a DNS name; "" if it is. The server resolves the whole string, even a list."""
    if not text.strip() or re.fullmatch(DNS_NAME, text):
        return ""  # that it is empty is a matter of other options
    several = "; set one name, with a record for each host" if re.search("[,; ]", text) else ""
    return f"{text!r} is not a DNS name{several}"


def _check_string(option: Option, given: object, _traits: server_traits.Traits) -> str:
    text = _check_text(given, secret=option.secret)
    if option.name == "ClusterDns" and find_dns_name_problem(text):
        raise ValueError(find_dns_name_problem(text))
    if option.path:
        _check_path(option, text)
    return text


def _check_text(given: object, *, secret: bool = False) -> str:
    shown = "the value" if secret else repr(given)
    if not isinstance(given, str):
        raise ValueError(f"{shown} is not a string; put it in quotes")
    if any(unicodedata.category(char) in ("Cc", "Cs", "Zl", "Zp") or char in "\ufeff\ufffe\uffff" for char in given):
        raise ValueError(
            f"{shown} has a control character or a line break; a Windows path in double quotes gets one from its"
            " backslashes: write it in single quotes or without quotes"
        )
    return given


def _check_path(option: Option, text: str) -> None:
    if not text and option.default in ("", None):
        return
    if text.startswith("~"):
        raise ValueError(f"{text!r} begins with ~, which the server does not expand; write the absolute path")
    if text[:1] in ("'", '"'):
        raise ValueError(f"{text!r} contains quotes; remove them")
    if not text.startswith("/") and not _WINDOWS_PATH.match(text):
        raise ValueError(
            f"{text!r} is not an absolute path; a node may be started from any directory,"
            r" so write /srv/eventstore or d:\eventstore"
        )


def _check_enum(option: Option, given: object, _traits: server_traits.Traits) -> str:
    for name in option.allowed:
        if isinstance(given, str) and given.lower() == name.lower():
            return name
    raise ValueError(f"{given!r} is not one of {', '.join(option.allowed)}")


_CHECKS: dict[str, t.Callable[[Option, object, server_traits.Traits], Value]] = {
    "bool": _check_bool,
    "int": _check_int,
    "int64": _check_int,
    "double": _check_double,
    "ip": _check_ip,
    "endpoint[]": _check_endpoints,
    "string": _check_string,
    "string[]": _check_strings,
    "enum": _check_enum,
}
