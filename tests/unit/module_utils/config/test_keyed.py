# SPDX-License-Identifier: GPL-3.0-or-later
"""JSON is read as .NET reads a configuration file."""

from __future__ import annotations

import json

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import keyed


def test_comments_and_trailing_commas_are_ignored_outside_strings() -> None:
    text = '// a "quote\n{"a": "http://b/*,]\\"", /* c\n // */ "d": [1, 2, ], // e\n}'
    assert json.loads(keyed.to_strict_json(text)) == {"a": 'http://b/*,]"', "d": [1, 2]}


@pytest.mark.parametrize("text", ["{,}", "[1,,]", "{} /* open", '{"open', "# comment\n{}", "[1/**/2]"])
def test_other_mistakes_stay_in_their_line(text: str) -> None:
    with pytest.raises(ValueError, match="line 2"):
        json.loads(keyed.to_strict_json(f"/*\n*/{text}"))
