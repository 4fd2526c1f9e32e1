# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of streams, groups, projections and users as parts of a URL."""

from __future__ import annotations

import re
from urllib.parse import quote

from ...common.errors import ConfigError

_ESCAPE = re.compile("%[0-9A-Fa-f]{2}")


def quote_name(name: str, where: str) -> str:
    """The name as one part of a path; ConfigError for a name that a node would take for another one.

    Nodes decode a path twice (measured on 24.10.14 and 26.1.0), so ``a%2Fb`` would reach ``a/b``.
    """
    if not name.strip():
        raise ConfigError("a name is empty", where=where, hint="Nothing was changed. Write the name")
    escape = _ESCAPE.search(name)
    if escape:
        raise ConfigError(
            f"nodes read {escape[0]} in {name} as another character, so requests would reach another name",
            where=where,
            hint="Nothing was changed. Write the name without URL encoding, or manage this one with a gRPC client",
        )
    return quote(name, safe="$")
