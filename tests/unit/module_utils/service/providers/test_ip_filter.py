# SPDX-License-Identifier: GPL-3.0-or-later
"""How the answers of the probes are judged. tests/integration/hosts/test_replace.py asks the kernel."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import ip_filter

ADDRESS = "192.0.2.13"
REFUSED, SENT, FAILED = f"{ADDRESS}\ndone\n", "done\n", ""
STATE = {"LoadState": "loaded", "ControlGroup": "/es", "Slice": "db.slice", "IPAddressAllow": "192.0.2.0/24"}


@pytest.mark.parametrize(
    ("inside", "beside", "outside", "coming", "is_denied"),
    [
        pytest.param(REFUSED, SENT, SENT, [], True, id="the running service counts"),
        pytest.param(SENT, REFUSED, SENT, [], False, id="also against it"),
        pytest.param(FAILED, REFUSED, SENT, [], True, id="its control group has gone"),
        pytest.param(SENT, REFUSED, SENT, [ADDRESS], True, id="a dry run"),
        pytest.param(FAILED, FAILED, SENT, [], False, id="no probe runs"),
        pytest.param(REFUSED, REFUSED, REFUSED, [], False, id="a firewall drops UDP"),
        pytest.param(REFUSED, REFUSED, FAILED, [], False, id="that is not known"),
    ],
)
def test_only_a_refusal_by_the_rules_of_the_service_counts(
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    inside: str,
    beside: str,
    outside: str,
    coming: list[str],
    is_denied: bool,
) -> None:
    def said(*command: str) -> str:
        if command[0] == "systemd-run":
            assert {"--slice=db.slice", "--property=IPAddressAllow=192.0.2.0/24"} <= set(command)
            assert (f"--property=IPAddressDeny={ADDRESS}" in command) == bool(coming)
        return {"sh": inside, "systemd-run": beside}.get(command[0], outside)

    (tmp_path / "cgroup.controllers").touch()
    monkeypatch.setattr(ip_filter, "CGROUPS", [tmp_path])
    monkeypatch.setattr(ip_filter.systemd, "show", lambda *_given: {**STATE, "IPAddressDeny": ""})
    monkeypatch.setattr(ip_filter.programs, "said", said)
    assert ip_filter.list_passing("es", [ADDRESS], coming=coming) == ([] if is_denied else [ADDRESS])
