# SPDX-License-Identifier: GPL-3.0-or-later
"""Which connections a Windows host takes for the claim of another stop, and how its answer is read."""

from __future__ import annotations

import re

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import claim
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.claim import ROOT_PORTS


def find_pattern(*own: Endpoint) -> re.Pattern[str]:
    return re.compile(claim.build_claim(own, {}, 0, ["stop"]).split("'")[1])


def test_a_rival_is_an_open_connection_to_the_node_from_a_port_that_linux_claims_from() -> None:
    rival = find_pattern(Endpoint("10.0.0.1", 2113), Endpoint("::", 2112))
    assert [port for port in range(1100) if rival.search(f"CloseWait 10.0.0.1:2113 10.0.0.2:{port}")] == [*ROOT_PORTS]
    assert rival.search("Established [::1]:2112 [::2]:700")
    assert not rival.search("Established 10.0.0.9:2113 10.0.0.2:700")
    assert not rival.search("Established 10.0.0.1:2113 10.0.0.2:60000")
    assert not rival.search("TimeWait 10.0.0.1:2113 10.0.0.2:700")
    assert not find_pattern().search("Established 10.0.0.1:2113 10.0.0.2:700")


def test_the_stop_runs_inside_all_connections_and_has_a_deadline() -> None:
    links = {600: Endpoint("a", 1), 601: Endpoint("b", 2)}
    text = claim.build_claim([], links, claim.to_ticks("1970-01-01T00:00:00", 10), ["disable", "stop"])
    assert text.startswith("EsLink 601 'b' 2 { EsLink 600 'a' 1 { EsClaim ")
    assert text.endswith(" 621355968100000000 { disable; stop } } }")


def test_only_the_answers_of_a_claim_are_understood() -> None:
    assert claim.read("ES1:CLAIMED\r\nES1:RC:0") == (claim.CLAIMED, "ES1:RC:0")
    assert claim.read("ES1:RIVALS:Established a:1 c:700,CloseWait a:1 b:701") == (claim.RIVALS, "b, c")
    assert claim.read("ES1:ERROR:1|no route") == (claim.BLOCKED, "no route")
    assert claim.read("ES1:LATE") == (claim.LATE, "")
    assert claim.read("ES1:OK") is claim.read("") is None
