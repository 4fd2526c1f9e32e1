# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the metadata of a stream as old and new servers do (StreamMetadata.cs)."""

from __future__ import annotations

import codecs
import functools
import typing as t

from ....database.log.deletions import TRUNCATE_BEFORE, parse_metadata
from ....database.log.records import JSON, LARGEST_NUMBERS, Record

_LIMITS = (TRUNCATE_BEFORE, "$maxCount", "$maxAge")
_INTEGERS = (*_LIMITS, "$cacheControl")
_REMEMBERED_BYTES = 1024  # most streams have the same short metadata, which need to be parsed only once


class Metadata(t.NamedTuple):
    """One version of a stream's metadata. A limit of 0 is none. ``is_old``: release 3 wrote it.

    ``is_invalid``: projections cannot parse it. ``is_public``: its ACL admits clients without a user.
    """

    truncate_before: int = 0
    max_count: int = 0
    max_age_s: int = 0
    is_public: bool = False
    is_invalid: bool = False
    has_json_flag: bool = True
    is_old: bool = False

    @property
    def has_limit(self) -> bool:
        return bool(self.truncate_before or self.max_count or self.max_age_s)


def read_metadata(event: Record) -> Metadata:
    """Read an event of a metadata stream."""
    parse = _parse_short if event.size <= _REMEMBERED_BYTES else _parse
    return parse(event.data, bool(event.flags & JSON), event.version == 0)


def admits_everyone(acl: object) -> bool:
    """Tell whether an ACL gives a permission to ``$all``, which up to 22.10 includes clients without a user."""
    roles = acl.values() if isinstance(acl, dict) else ()
    return any("$all" in (role if isinstance(role, list) else [role]) for role in roles)


def _parse(data: bytes, has_json_flag: bool, is_old: bool) -> Metadata:
    content = parse_metadata(data)
    if not isinstance(content, dict) or not all(_is_integer(content.get(name, 0)) for name in _INTEGERS):
        return Metadata(is_invalid=True)  # the server ignores all of it
    truncate_before, max_count, max_age_s = (max(0, content.get(name, 0)) for name in _LIMITS)
    is_public = has_json_flag and admits_everyone(content.get("$acl"))
    has_mark = data.startswith(codecs.BOM_UTF8)
    return Metadata(truncate_before, max_count, max_age_s, is_public, has_mark, has_json_flag, is_old)


_parse_short = functools.lru_cache(maxsize=1024)(_parse)


def _is_integer(value: object) -> bool:
    if not isinstance(value, int) or isinstance(value, bool):
        return False
    return -LARGEST_NUMBERS[1] - 1 <= value <= LARGEST_NUMBERS[1]
