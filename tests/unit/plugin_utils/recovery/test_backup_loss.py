# SPDX-License-Identifier: GPL-3.0-or-later
"""Status says what the loss of all hosts would cost."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups


def summarize(**ages):
    found = {host: {"last": {"uploaded": {"name": "", "age": age}}} for host, age in ages.items()}
    return backups.summarize({"es3": {"last": {}}, **found}, [], is_scheduled=True)[3:]


def test_the_host_that_is_furthest_behind_counts():
    assert summarize() == []
    assert summarize(es1=2.0, es2=8.2) == [
        ("Loss of all hosts", "would cost at most 8 s of events (es2)", overview.GOOD)
    ]
    assert summarize(es1=2.0, es2=61.0)[0].tone == overview.DOUBTFUL
    assert summarize(es1=2.0, es2=60.0)[0].tone == overview.GOOD
