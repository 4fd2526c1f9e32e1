# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that runs is adopted by its gossip alone, and site then finds it as the inventory says.

Other options, ports and names: tests/unit/module_utils/deploy/plan/test_adopt.py.
"""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from tests.support.lab_site import Site, changed


@pytest.fixture
def gossip(cluster: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    """The cluster as one that no inventory describes."""
    cluster.need_managers()  # no other process tells the run directory, which differs in the lab only
    local = {"ansible_connection": "'local'", "ansible_python_interpreter": f"'{cluster.folder}/python'"}
    plugin = {
        "plugin": "eventstore.cluster.gossip",
        "endpoints": [f"{cluster.net}.12:30778"],
        "compose": local,
    }
    monkeypatch.setattr(cluster, "inventory", tmp_path / "orders.gossip.yml")
    cluster.inventory.write_text(yaml.safe_dump(plugin))
    return cluster


PASSWORD = ("-e", "eventstore_admin_password=changeit")


@pytest.mark.usefixtures("sole_user_of_all_configs")
@pytest.mark.slow  # the take-over scenario adopts a cluster too
def test_site_finds_the_adopted_cluster_unchanged(gossip: Site, tmp_path: Path) -> None:
    adopted = tmp_path / "adopted.yml"
    done = gossip.play("playbooks/adopt.yml", *PASSWORD, "-e", f"adopt_inventory={adopted}")
    assert done.returncode == 0, done.stdout + done.stderr
    assert set(changed(done.stdout.replace(f"{gossip.net}.", "node")).values()) == {0}
    text = adopted.read_text()
    assert "# - drift" not in text
    said = yaml.safe_load(text)["eventstore"]
    assert list(said["hosts"]) == [f"{gossip.net}.{last}" for last in (11, 12, 13)]
    assert said["vars"]["eventstore_version"] == gossip.version
    assert "# - eventstore_archive and its checksum" in text
    gossip.inventory = adopted
    checked = gossip.play("playbooks/site.yml", "--check", "--diff")
    assert checked.returncode == 0, checked.stdout + checked.stderr + text
    assert list(changed(checked.stdout.replace(f"{gossip.net}.", "node")).values()) == [0] * 3, checked.stdout + text
    assert "it has quorum, 3 of 3 nodes in sync" in checked.stdout


@pytest.mark.slow  # unit/module_utils/deploy/plan/test_adopt.py
def test_an_option_that_no_node_runs_with_yet_is_named(gossip: Site, tmp_path: Path) -> None:
    config = gossip.folder / ".lab/node2/config/database.yaml"
    before = config.read_text()
    try:
        config.write_text(f"{before}StatsPeriodSec: 77\n")
        gossip.done("playbooks/adopt.yml", *PASSWORD, "-e", f"adopt_inventory={tmp_path}/adopted.yml")
    finally:
        config.write_text(before)
    named = [line for line in (tmp_path / "adopted.yml").read_text().splitlines() if line.startswith("# - drift")]
    assert [line.partition(" Update the inventory to match the node,")[0] for line in named] == [
        f"# - drift: {gossip.net}.12/database: runs with StatsPeriodSec 30, but the inventory has 77."
    ]
