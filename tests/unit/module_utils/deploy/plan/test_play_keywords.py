# SPDX-License-Identifier: GPL-3.0-or-later
"""Only the keywords that cannot work are refused. tests/plays/test_variable_precedence.py has them in real plays."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.play_keywords import Play, check_keywords

HOSTS = ["es1", "es2", "es3"]
PLAIN = Play("linear", HOSTS, HOSTS, [], HOSTS, is_group_guessed=False, is_delegated=False, deploys_all=False)


@pytest.mark.parametrize(
    ("changes", "named"),
    [
        ({"deploys_all": True}, ""),
        ({"strategy": "mitogen_linear"}, ""),
        ({"strategy": "ansible.builtin.free", "left_out": ["es2"], "deploys_all": True}, "the strategy"),
        ({"strategy": "host_pinned"}, "the strategy"),
        ({"strategy": "free", "batch": ["es1"]}, ""),
        ({"batch": ["es1"]}, ""),
        ({"batch": ["es1"], "deploys_all": True}, "serial"),
        ({"is_delegated": True}, "delegate_to"),
        ({"left_out": ["es1"]}, ""),
        ({"left_out": ["es1"], "deploys_all": True}, "when"),
        ({"left_out": ["es1"], "is_group_guessed": True}, "when"),
        ({"left_out": ["web"]}, "when"),
    ],
)
def test_a_keyword_is_refused_by_name(changes: dict[str, t.Any], named: str) -> None:
    assert [named in problem.text for problem in check_keywords(PLAIN._replace(**changes))] == [True] * bool(named)
