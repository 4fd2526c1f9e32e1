# SPDX-License-Identifier: GPL-3.0-or-later
"""The one parser of host lists in playbook options."""

from __future__ import annotations

import typing as t


def parse_hosts(value: object) -> list[str]:
    """Read a list, or names separated by commas or spaces. A mapping is a user's registered result, and names none."""
    if value is None or value is False or isinstance(value, t.Mapping):
        return []
    if isinstance(value, (list, tuple)):
        return list(dict.fromkeys(name for item in value for name in parse_hosts(item)))
    return list(dict.fromkeys(str(value).replace(",", " ").split()))
