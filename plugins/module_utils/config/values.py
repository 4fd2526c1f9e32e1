# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts the string of an option to its value, as the server does."""

from __future__ import annotations

import ipaddress
import re
import socket
import typing as t

from ..common import server_traits
from ..common.endpoint import Endpoint
from ..common.errors import FormatError
from .options import Option, Value

_INTEGER = re.compile(r"[\t-\r ]*([+-]?[0-9]+)[\t-\r ]*")
LIMITS = {"int": 2**31, "int64": 2**63}
# What to write where the server cannot read a value.
_EXPECTED = {
    "bool": "Write true or false",
    "int": "Write an integer",
    "int64": "Write an integer",
    "double": "Write a number",
    "ip": "Write an IPv4 address; names are not resolved here",
    "endpoint[]": "Write IP:PORT with an IPv4 address, several as ['192.168.1.11:30777', '192.168.1.12:30777'] or with "
    "commas and no spaces",
    "enum": "Write one of the values of the option",
}


def parse(option: Option, raw: str, traits: server_traits.Traits) -> Value:
    """Convert ``raw`` as the server does; a list comes here as the server sees it, joined by commas.

    FormatError where the server refuses the text. Lists are tuples, ``endpoint[]`` a tuple of Endpoint. ``traits``: of
    the server that reads it.
    """
    is_new = traits.reader != server_traits.RAGS or (option.type == "endpoint[]" and traits.names_as_addresses)
    try:
        return (_KEYED if is_new else _READERS)[option.type](option, raw)
    except (ValueError, OSError):
        shown = "" if option.secret else f" {raw!r}"
        raise FormatError(f"the server cannot read the value{shown}", hint=_EXPECTED[option.type]) from None


def _parse_int(option: Option, raw: str) -> int:
    match = _INTEGER.fullmatch(raw)
    limit = LIMITS[option.type]
    number = int(match[1]) if match else limit
    if not -limit <= number < limit:
        raise ValueError
    return number


def _parse_double(_option: Option, raw: str) -> float:
    if "_" in raw:  # separates digits in Python; in .NET the comma does
        raise ValueError
    return float(raw.replace(",", ""))


def _parse_ip(_option: Option, raw: str) -> str:
    if ":" in raw:
        return str(ipaddress.IPv6Address(raw))
    if not re.fullmatch(r"[0-9A-Fa-fxX.]+", raw):  # inet_aton ignores what follows a space
        raise ValueError
    return socket.inet_ntoa(socket.inet_aton(raw))


def _parse_strings(_option: Option, raw: str) -> tuple[str, ...]:
    return tuple(raw.split(",")) if raw.strip() else ()


def _parse_endpoint(option: Option, raw: str) -> Endpoint:
    """Split at each colon, first part an address, second a port, the rest unread: no names and no IPv6."""
    ip, colon, rest = raw.partition(":")
    match = _INTEGER.fullmatch(rest.partition(":")[0])
    if not colon or not match or not 0 <= int(match[1]) <= 65535:
        raise ValueError
    return Endpoint(_parse_ip(option, ip), int(match[1]))


def _parse_enum(option: Option, raw: str) -> str:
    names = {name.lower(): name for name in option.allowed}
    names.update((str(number), name) for number, name in enumerate(option.allowed))
    name = names.get(raw.strip().lower())
    if name is None:
        raise ValueError
    return name


_READERS: dict[str, t.Callable[[Option, str], Value]] = {
    "bool": lambda _option, raw: raw.lower() != "false" and raw != "0",
    "int": _parse_int,
    "int64": _parse_int,
    "double": _parse_double,
    "ip": _parse_ip,
    "endpoint[]": lambda option, raw: tuple(_parse_endpoint(option, item) for item in _parse_strings(option, raw)),
    "string": lambda _option, raw: raw,
    "string[]": _parse_strings,
    "enum": _parse_enum,
}


# -- from 21.6 on --------------------------------------------------------------------------------------------------


def _parse_keyed_bool(_option: Option, raw: str) -> bool:
    if raw.strip().lower() not in ("true", "false"):
        raise ValueError
    return raw.strip().lower() == "true"


def _parse_keyed_int(option: Option, raw: str) -> int:
    """Parse a number like .NET's converter: decimal, or hexadecimal after 0x, # or &h."""
    match = re.fullmatch(r"(?:0[xX]|#|&[hH])([0-9A-Fa-f]{1,16})", raw.strip())
    return _parse_int(option, str(int(match[1], 16))) if match else _parse_int(option, raw)


def _parse_keyed_endpoint(text: str) -> Endpoint:
    """Parse HOST:PORT with a name or an IPv4 address; IPv6 is refused in any form."""
    host, colon, port = text.rpartition(":")
    if not colon or not re.fullmatch(r"[^:/\[\]; \t]+", host) or not re.fullmatch(r"[0-9]{1,5}", port):
        raise ValueError
    if int(port) > 65535:
        raise ValueError
    return Endpoint(host, int(port))


_KEYED: dict[str, t.Callable[[Option, str], Value]] = {
    **_READERS,
    "bool": _parse_keyed_bool,
    "int": _parse_keyed_int,
    "int64": _parse_keyed_int,
    # Spaces and empty entries do not count.
    "endpoint[]": lambda _option, raw: tuple(
        _parse_keyed_endpoint(item.strip()) for item in raw.split(",") if item.strip()
    ),
}


def plain(value: Value) -> bool | int | float | str | list[str] | dict[str, t.Any] | None:
    """Convert ``value`` to the types of JSON."""
    return [str(item) for item in value] if isinstance(value, tuple) else value
