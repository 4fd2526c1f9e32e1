# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes run without the stream existence filter, unless the inventory sets its size."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

SIZE = "StreamExistenceFilterSize"


@pytest.mark.parametrize(
    ("version", "given", "written"),
    [
        ("5.0.11", {}, None),
        ("20.10.6", {}, None),
        ("21.10.0", {}, 0),
        ("26.1.0", {}, 0),
        ("26.1.0", {"database_options": {SIZE: 1000000}}, 1000000),
        ("26.1.0", {"database_options": {SIZE.lower(): 1000000}}, 1000000),
        ("26.1.0", {"nodes": [{"name": "database", "options": {SIZE: 1000000}}]}, 1000000),
        ("24.10.14", {"environment": {"EVENTSTORE_STREAM_EXISTENCE_FILTER_SIZE": "1000000"}}, None),
        ("26.1.0", {"environment": {"KURRENTDB_STREAM_EXISTENCE_FILTER_SIZE": "1000000"}}, None),
    ],
)
def test_the_planned_size(version: str, given: dict[str, t.Any], written: int | None) -> None:
    variables = {"version": version, "cluster_name": "orders", "discovery": "seeds", "int_ip": "10.0.0.1", **given}
    made = plan({"es1": {f"eventstore_{name}": value for name, value in variables.items()}})
    assert made["problems"] == []
    assert made["hosts"]["es1"]["nodes"][0]["options"].get(SIZE) == written
