# SPDX-License-Identifier: GPL-3.0-or-later
"""A timer whose scavenge cannot read the log learns that another host has had the stream existence filter."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import job_timers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import filter_signs, timers
from tests.doubles.steps import make_task

ENCRYPTED = {"options": {"Transform": "aes-gcm"}, "environment": {}}
FORMERLY_ENCRYPTED = {"options": {"EncryptionAtRest": {"Enabled": True}}, "environment": {}}
ARCHIVED = {"options": {}, "environment": {"KURRENTDB_ARCHIVE__ENABLED": "true"}}
PLAIN = {"options": {"StreamExistenceFilterSize": 0}, "environment": {}}


@pytest.mark.parametrize(
    ("node", "schedule", "was_used", "is_told"),
    [
        (ENCRYPTED, "Sun 04:00", True, True),
        (FORMERLY_ENCRYPTED, "Sun 04:00", True, True),
        (ARCHIVED, "Sun 04:00", True, True),
        (ENCRYPTED, "Sun 04:00", False, False),
        (ENCRYPTED, "", True, False),
        (PLAIN, "Sun 04:00", True, False),
    ],
)
def test_what_the_timer_is_told(node: object, schedule: str, was_used: bool, is_told: bool, monkeypatch) -> None:
    monkeypatch.setattr(filter_signs, "was_used", lambda _action: was_used)
    monkeypatch.setattr(job_timers, "set_up", set_up := mock.Mock())
    plan = {"hosts": {"es1": {"nodes": [node]}}}
    timers.write(make_task({"preflight_plan": plan, "eventstore_scavenge_schedule": schedule}))
    assert set_up.call_args.kwargs["filter_was_used"] is is_told
