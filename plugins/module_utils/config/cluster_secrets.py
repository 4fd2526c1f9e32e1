# SPDX-License-Identifier: GPL-3.0-or-later
"""The file cluster.secrets, in which each Linux host keeps what was generated for its cluster.

Its first line is the login as USER:PASSWORD, so that ``head`` shows no more than that. A JSON object follows.
"""

from __future__ import annotations

import json
import re
import secrets
from dataclasses import asdict, dataclass

from ..common.errors import FormatError
from ..common.untrusted_input import parse_json

FILE = "cluster.secrets"
MODE = 0o600
# The common name of a CA that this collection has created is that of its cluster, and a random mark.
_AUTHORITY_NAME = re.compile(r"(.+) CA [0-9a-f]{8}")
_CLUSTER_CHARACTERS = 52  # a common name has 64 at most
_KEYS = ("first_admin_password", "first_ops_password", "ca_certificate", "ca_key", "cluster")


@dataclass(frozen=True, repr=False)
class Secrets:
    """The generated secrets of a cluster. A part that the inventory supplies is empty.

    From 23.6 on, the first leader gives admin and ops the two first passwords in place of the default one.
    ``cluster``: the name that the cluster had when they were generated.
    """

    user: str = ""
    password: str = ""
    first_admin_password: str = ""
    first_ops_password: str = ""
    ca_certificate: str = ""
    ca_key: str = ""
    cluster: str = ""

    def __bool__(self) -> bool:
        return any(asdict(self).values())

    def format(self) -> str:
        """Return the text of the file."""
        login = f"{self.user}:{self.password}" if self.password else ""
        return f"{login}\n{json.dumps({key: getattr(self, key) for key in _KEYS})}\n"


def parse(text: str) -> Secrets:
    """Read the text of the file. Raise FormatError, which quotes none of it, if it is damaged."""
    login, _newline, rest = text.partition("\n")
    user, _colon, password = login.partition(":")
    try:
        found = parse_json(rest)
    except FormatError:
        found = None
    values = [found.get(key) for key in _KEYS] if isinstance(found, dict) else [None]
    if (login and not (user and password)) or not all(isinstance(value, str) for value in values):
        raise FormatError("expected a line with the login, and then a JSON object", where=FILE)
    return Secrets(user, password, *map(str, values))


def make_password() -> str:
    """Return 128 random bits, in characters that every version and every connection string accepts."""
    return secrets.token_hex(16)


def make_authority_name(cluster: str) -> str:
    """Return the common name for a new CA. Of two CAs with one name, OpenSSL can take the wrong one."""
    return f"{cluster[:_CLUSTER_CHARACTERS]} CA {secrets.token_hex(4)}"


def read_authority_owner(common_name: str, cluster: str) -> str:
    """Return the cluster for which a CA was created, which may be ``cluster``; "" for a CA from elsewhere."""
    found = _AUTHORITY_NAME.fullmatch(common_name)
    if not found:
        return ""
    return cluster if found[1] == cluster[:_CLUSTER_CHARACTERS] else found[1]
