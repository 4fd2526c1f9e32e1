# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook scavenge from 22.10 on: every node ends at one new scavenge point, also one that has lost its progress."""

from __future__ import annotations

import os
import re
import shutil

import pytest

from tests.support.lab_site import HOSTS, Site


@pytest.mark.skipif(bool(os.environ.get("ARCHIVE")), reason="reads the stand-in's lines of scavenge points")
@pytest.mark.parametrize("cluster", ["modern"], indirect=True)
def test_one_node_writes_a_new_point_and_the_others_follow(cluster: Site) -> None:
    def points(host: str) -> list[tuple[str, str]]:
        logs = "".join(path.read_text() for path in sorted((cluster.lab / host / "log").rglob("log[0-9]*.json")))
        return re.findall(r"(Using existing|Adding new) scavenge point (\d+)", logs)

    cluster.settled("playbooks/scavenge.yml")
    for host in HOSTS:
        shutil.rmtree(cluster.lab / host / "data/index/scavenging")  # as after a restore
    old = max(int(points(host)[-1][1]) for host in HOSTS)
    cluster.done("playbooks/scavenge.yml")
    new = str(old + 1)
    assert sorted(points(host)[-1] for host in HOSTS) == [("Adding new", new), *[("Using existing", new)] * 2]
