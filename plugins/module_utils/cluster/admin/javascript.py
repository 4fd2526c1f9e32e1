# SPDX-License-Identifier: GPL-3.0-or-later
"""Separates the code of a projection's query from its comments and literals."""

from __future__ import annotations

import re

_COMMENT = re.compile(r"/\*.*?\*/|//[^\n]*", re.DOTALL)
_STRING = re.compile(r"""'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`""", re.DOTALL)
_PATTERN = re.compile(r"/(?:\\.|\[(?:\\.|[^]\\\n])*\]|[^/\\[\n])+/")
_WORD = re.compile(r"[\w$]+|\+\+|--")
# A slash begins a regular expression after these, and is a division after anything else.
_BEFORE_PATTERN = frozenset(["", *"(,=:[!&|?{};+-*%<>~^", "return", "typeof", "case", "in", "of", "else"])


def extract_code(query: str) -> str:
    """Return the query with a blank for each comment, and an empty string for each string and regular expression."""
    parts, previous, at = [], "", 0
    while at < len(query):
        comment = _COMMENT.match(query, at)
        literal = _STRING.match(query, at) or (_PATTERN.match(query, at) if previous in _BEFORE_PATTERN else None)
        match = comment or literal or _WORD.match(query, at)
        text = match[0] if match else query[at]
        parts.append(" " if comment else "''" if literal else text)
        previous, at = parts[-1].strip() or previous, at + len(text)
    return "".join(parts)
