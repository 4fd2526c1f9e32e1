# SPDX-License-Identifier: GPL-3.0-or-later
"""A host, which is an IP address or a name, and a port."""

from __future__ import annotations

import functools
import ipaddress
import re
import typing as t

from .errors import FormatError
from .untrusted_input import parse_number

# RFC 1123, and the underscore that containers have in their names. Only digits and dots would be a broken address.
_LABEL = re.compile(r"(?!-)[A-Za-z0-9_-]{1,63}(?<!-)\Z", re.ASCII)
_MAX_NAME = 253
_NO_NAMES = "names are not accepted here"


class Endpoint(t.NamedTuple):
    """A host and a port; compares, sorts and hashes as a pair."""

    host: str
    port: int

    @classmethod
    def parse(cls, text: str, *, names: bool = False) -> Endpoint:
        """Read ``192.168.1.11:2113``, ``[::1]:2113``, and with ``names`` ``node1.example.org:2113``.

        Without ``names`` only addresses, as 3.x to 5.x know nothing else. FormatError says what is wrong with the text.
        """
        host, colon, port = text.rpartition(":")
        if not colon:
            raise FormatError(f"{text!r} has no port; write it as {'HOST' if names else 'IP'}:PORT")
        host = host[1:-1] if host.startswith("[") and host.endswith("]") else host
        if not (is_ip(host) or (names and is_name(host))):
            what = "an IP address or a name" if names else "an IP address"
            why = "IPv6 is written as [IP]:PORT" if text.count(":") != 1 else "" if names else _NO_NAMES
            raise FormatError(f"{text!r} does not begin with {what}{f'; {why}' if why else ''}")
        try:
            return cls(host, parse_number(port, 1, 65535))
        except FormatError:
            raise FormatError(f"{text!r} does not end in a port from 1 to 65535") from None

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


@functools.lru_cache(maxsize=4096)  # reading the endpoints asks it, and then each query of them
def is_ip(host: str) -> bool:
    """Tell whether the host is an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def rank_address(host: str) -> tuple[int, int, str]:
    """Return a sort key that orders addresses as numbers, and puts names last."""
    if not is_ip(host):
        return 7, 0, host
    address = ipaddress.ip_address(host)
    return address.version, int(address), ""


def is_any(ip: str) -> bool:
    """Tell whether the address is a wildcard such as 0.0.0.0, which other machines cannot connect to."""
    return is_ip(ip) and ipaddress.ip_address(ip).is_unspecified


def is_name(host: str) -> bool:
    """Tell whether the host is a valid DNS name, and not an address."""
    labels = host.rstrip(".").split(".") if len(host) <= _MAX_NAME else []
    return bool(labels) and all(map(_LABEL.match, labels)) and not labels[-1].isdigit()
