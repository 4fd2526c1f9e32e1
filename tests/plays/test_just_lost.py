# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes list a host as alive for some seconds after it has died. A playbook with lost waits for that to end."""

from __future__ import annotations

import itertools
from pathlib import Path

import pytest

from tests.doubles.gossip.picture import body, picture
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.support.lab_site import Site

NET = "127.0.246"


@pytest.mark.slow
@pytest.mark.parametrize(("stale_answers", "is_refused"), [(3, False), (1000, True)])
def test_stale_gossip_is_waited_for(tmp_path: Path, stale_answers: int, is_refused: bool) -> None:
    answers = itertools.count()

    def gossip() -> bytes:
        third = "Slave" if next(answers) < stale_answers else "Slave dead"
        return body(picture(f"{NET}.11:2112", {f"{NET}.11": "Master", f"{NET}.13": third}))

    site = Site(tmp_path, NET, eventstore_archive_checksum=f"sha256:{'0' * 64}")
    with ScriptedCluster() as cluster:
        cluster.answer(f"{NET}.11:2113", "/gossip", Act(body=gossip))
        done = site.play("playbooks/check_group.yml", "-e", "check_playbook=scale lost=node3")
    said = done.stdout + done.stderr
    assert (bool(done.returncode), "lost-node-runs" in said) == (is_refused, is_refused), said
    assert next(answers) > 3
