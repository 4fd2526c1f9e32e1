# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers of another cluster are neither rebooted nor taken for leftovers."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import other_clusters

OWN = {"service": "es-orders", "config": "/etc/a.yaml", "is_ours": True, "running": False, "starts_at_boot": False}
OTHER = {**OWN, "service": "es-bills", "is_ours": False}


@pytest.mark.parametrize("kind", ["nodes", "managers"])
def test_each_running_server_of_another_cluster_prevents_a_reboot(kind: str) -> None:
    running = [{**server, "running": True} for server in (OWN, OTHER, OTHER, {**OTHER, "service": ""})]
    looks = {"es1": {}, "es2": {"deployed": {kind: [OTHER]}}, "es3": {"deployed": {kind: running}}}
    found = [(problem.where, problem.text.split()[0]) for problem in other_clusters.check_reboots(looks)]
    assert found == [("es3", "es-bills"), ("es3", "/etc/a.yaml")]


@pytest.mark.parametrize(
    ("own", "other", "left_over"),
    [
        ({}, {}, ["es-bills"]),
        ({}, {"running": True}, []),
        ({}, {"starts_at_boot": True}, []),
        ({}, {"config": "/etc/b.yaml"}, []),
        ({"service": ""}, {}, []),
    ],
)
def test_only_an_idle_service_with_the_file_of_an_own_one_is_left_over(
    own: t.Any, other: t.Any, left_over: list[str]
) -> None:
    assert other_clusters.list_left_over_services({"nodes": [OWN | own], "managers": [OTHER | other]}) == left_over
