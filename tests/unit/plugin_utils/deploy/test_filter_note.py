# SPDX-License-Identifier: GPL-3.0-or-later
"""A host learns that any node has the stream existence filter, or had it until this run."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import filter_note

OFF, ON = {"StreamExistenceFilterSize": 0}, {"StreamExistenceFilterSize": 1000}


@pytest.mark.parametrize(
    ("planned", "deployed", "is_told"), [(OFF, OFF, False), (ON, OFF, True), (OFF, ON, True), (OFF, {}, True)]
)
def test_the_filter_of_another_host_counts(planned: dict[str, int], deployed: dict[str, int], is_told: bool) -> None:
    task = mock.Mock(host="es1", is_on_windows=False)
    hosts = {"es1": {"nodes": [{"options": OFF}]}, "es2": {"nodes": [{"options": planned}]}}
    task.plan = {"version": "24.10.14", "hosts": hosts}
    task.preflight_results = {
        host: {"deployed": {"nodes": [{"is_ours": True, "db": "/db", "version": "24.10.14", "options": options}]}}
        for host, options in (("es1", OFF), ("es2", deployed))
    }
    filter_note.update(task)
    assert task.call.called == is_told
