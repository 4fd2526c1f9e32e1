# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of a cluster's health that need more than gossip."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.health import Health
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook, Problem, Remedy
from tests.doubles.gossip.answers import ok

# ----------------------------------------------------------------------------------------------------------------------
# The free space that nodes report, by their version.


@pytest.mark.parametrize(
    ("version", "codes"),
    [
        *(("24.2.0", ["disk-full"]), ("24.6.0", []), ("24.10.1.1712", [])),
        *(("24.10.2", ["disk-full"]), ("26.1.2", ["disk-full"]), ("", ["disk-full"])),
    ],
)
def test_versions_that_report_the_disk_of_the_root_directory_are_left_out(version, codes):
    health, stats = Health(), ok({"sys": {"drive": {"/": {"availableBytes": 1}}}})
    health.add_disks([Target(Endpoint("10.0.0.1", 2113), "n1/database")], [stats], {"10.0.0.1:2113": version})
    assert [problem.code for problem in health.problems] == codes
    assert bool(health.free) == bool(codes)


# ----------------------------------------------------------------------------------------------------------------------
# A single node has no other one to move the leader to.


def test_a_restart_replaces_the_switchover_in_the_text_too() -> None:
    move = Remedy("If it persists", Playbook("move_leader"))
    hint = health._advise_single_node(Problem("projections-unknown", "no answer", "Wait", remedies=[move]), "a").hint
    assert (hint.count("If it persists"), "move_leader" in hint, "stop_cluster=a" in hint) == (1, False, True)
