# SPDX-License-Identifier: GPL-3.0-or-later
"""What it takes to ask one node for its options. Code that only reads a node need not import the checks of a stop."""

from __future__ import annotations

import contextlib

from ...common.errors import FormatError
from ...common.untrusted_input import parse_json

OPTIONS = "/info/options"

# Certificate, key and password of the key. A PKCS #12 file has the key itself, and then that one is empty.
Identity = tuple[str, str, str]


def parse_options(body: bytes) -> dict[str, str]:
    """Map the name of each option in an answer of ``GET /info/options``, in lower case, to its value."""
    with contextlib.suppress(FormatError, TypeError, KeyError, AttributeError):
        return {option["name"].lower(): str(option.get("value") or "") for option in parse_json(body)}
    return {}


def parse_cluster_size(body: bytes) -> int | None:
    """Return the ClusterSize in an answer of ``GET /info/options``."""
    with contextlib.suppress(ValueError):
        return int(parse_options(body).get("clustersize", ""))
    return None
