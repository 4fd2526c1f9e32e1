# SPDX-License-Identifier: GPL-3.0-or-later
"""``make lab FAMILY=24.10``: three nodes over TLS with an authority made on the spot."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.support.lab_site import Site, changed, curl

pytestmark = pytest.mark.slow
NET = "127.0.45"


@pytest.mark.parametrize(("family", "version"), [("23.10", "23.10.6.0"), ("26.1", "26.1.0")])
def test_the_lab_of_another_series_is_deployed_twice(tmp_path: Path, family: str, version: str) -> None:
    site = Site(tmp_path, NET, family=family)
    try:
        site.deploy()
        again = site.deploy()
        assert set(changed(again.stdout).values()) == {0}, again.stdout
        trusted = ("--cacert", str(site.lab / "certificates/ca/ca.crt"))
        states = []
        for last in (11, 12, 13):
            status, body = curl(f"https://{NET}.{last}:2113/info", *trusted)
            assert status == 200
            assert json.loads(body)["esVersion"] == version
            states.append(json.loads(body)["state"])
        assert sorted(states) == ["follower", "follower", "leader"]
        assert curl(f"https://{NET}.11:2113/info")[0] == 0, "trusted without the authority"
    finally:
        site.remove()
