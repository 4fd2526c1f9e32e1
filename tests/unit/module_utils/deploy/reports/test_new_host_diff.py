# SPDX-License-Identifier: GPL-3.0-or-later
"""The short diff of a first deployment summarises additions, and nothing else."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.new_host_diff import (
    Step,
    Subject,
    shorten,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome

UNIT = "/etc/systemd/system/es.service"


def write(module, subject, *paths, before=""):
    diffs = [{"before_header": path, "after_header": path, "before": before, "after": "new\n"} for path in paths]
    return Step(module, subject, {"diff": diffs})


def start(old_unit=""):
    outcome = ServiceOutcome()
    outcome.change(UNIT, old_unit, "[Unit]\n")
    outcome.change("es", "stopped\n", "running\n")
    return Step(
        "es_service", Subject.SERVICES, {"unit": UNIT, "diff": {"before": outcome.before, "after": outcome.after}}
    )


def install(*removed):
    after = {"versions": ["/opt/es/26.0.4"], "programs": [], "directories": ["/var/lib/es"]}
    diff = {"before": {"versions": list(removed)}, "after": after}
    return Step("es_distribution", Subject.SOFTWARE, {"removed": list(removed), "diff": diff})


CONFIGURATION = write("es_config", Subject.CONFIGURATION, "/etc/es/database.yaml")


def test_each_subject_has_one_line():
    steps = [install(), CONFIGURATION, start(), write("", Subject.TIMERS, *(f"/units/{n}" for n in "abcd"))]
    (summary,) = shorten("es2", steps, shows_configuration=False)
    assert summary["prepared"].splitlines() == [
        "New on es2 (-v shows the full diff):",
        "+ the software: /opt/es/26.0.4, /var/lib/es",
        "+ the configuration: /etc/es/database.yaml",
        f"+ the services: {UNIT}",
        "+ the timers: /units/{a,b,c,d}",
    ]


def test_on_a_deployed_host_only_new_files_are_summarised():
    started = Step(
        "es_service", Subject.SERVICES, {"unit": UNIT, "diff": {"before": "es:\nno\n", "after": "es:\nup\n"}}
    )
    shown = [install(), CONFIGURATION, started, write("", Subject.FIREWALL, "/etc/rules")]
    shown.append(write("", Subject.TIMERS, "/etc/es/jobs.json", before="keep: 417\n"))
    steps = [*shown, start(), write("", Subject.TIMERS, "/units/a", "/units/b")]
    *kept, summary = shorten("es2", steps, shows_configuration=True, is_new_host=False)
    assert len(kept) == len(shown)
    assert summary["prepared"].splitlines()[1:] == [f"+ the services: {UNIT}", "+ the timers: /units/a, /units/b"]


def test_the_first_host_shows_its_configuration():
    shown, summary = shorten("es1", [CONFIGURATION, start()], shows_configuration=True)
    assert shown == CONFIGURATION.result["diff"][0]
    assert "configuration" not in summary["prepared"]


@pytest.mark.parametrize(
    "step",
    [
        install("/opt/es/24.10.4"),
        start("[Unit]\nOld=1\n"),
        write("es_config", Subject.CONFIGURATION, "/a", before="old\n"),
    ],
)
def test_what_is_replaced_or_removed_keeps_its_full_diff(step):
    diff = step.result["diff"]
    assert shorten("es2", [step], shows_configuration=False) == (diff if isinstance(diff, list) else [diff])
