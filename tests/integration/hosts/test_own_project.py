# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator's own project on hosts with systemd. Faster: plays/test_own_playbooks.py."""

from __future__ import annotations

import pytest

from tests.doubles.hosts.company import in_a_box
from tests.integration.hosts.own_project import EXAMPLES, STORIES


@pytest.mark.slow
@pytest.mark.parametrize("story", STORIES)
def test_the_examples_work_as_they_are_printed(story: str) -> None:
    if story == "runner":
        pytest.importorskip("ansible_runner")
    status = in_a_box("-m", "tests.integration.hosts.own_project", story, depends="")
    if status == 77:
        pytest.skip("this computer cannot make machines")
    assert status == 0


def test_the_stories_leave_out_no_example() -> None:
    assert (len(EXAMPLES["es_service"]), len(EXAMPLES["es_gossip_facts"])) == (8, 7), "add it to own_project.py"
