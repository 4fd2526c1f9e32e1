# SPDX-License-Identifier: GPL-3.0-or-later
"""A planned switchover runs the hooks of eventstore_turn around each change of a role."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.support.lab_site import Site


@pytest.mark.slow
def test_hooks_run_for_the_two_hosts_that_swap_roles(tmp_path: Path) -> None:
    hooks = {when: [f"{tmp_path}/{when}.yml"] for when in ("before", "after")}
    for when, (path,) in hooks.items():
        task = {"ansible.builtin.shell": f"echo {when} {{{{ inventory_hostname }}}} >> {tmp_path}/ran"}
        Path(path).write_text(json.dumps([task]))
    site = Site(
        tmp_path, "127.0.244", eventstore_version="24.10.4", eventstore_tls="insecure", eventstore_discovery="seeds"
    )
    site.set_host("node4", eventstore_role="read_only")
    try:
        site.deploy()
        site.change(eventstore_turn=hooks)
        site.set_host("node1", eventstore_role="read_only")
        site.set_host("node4", eventstore_role="voting")
        site.done("playbooks/promote.yml")
    finally:
        site.remove()
    assert (tmp_path / "ran").read_text().splitlines() == ["before node1", "after node1", "before node4", "after node4"]
