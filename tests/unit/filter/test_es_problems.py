# SPDX-License-Identifier: GPL-3.0-or-later
"""Problems as text."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.filter.es_problems import es_problems


def test_a_problem_comes_once():
    problem = {"code": "port-taken", "text": "it is taken", "hint": "Stop it", "where": "node2"}
    assert es_problems([problem, problem]) == "- port-taken: node2: it is taken. Stop it."
