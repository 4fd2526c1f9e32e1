# SPDX-License-Identifier: GPL-3.0-or-later
"""The hold of a migration names the new cluster, and no earlier release offers to release it."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from tests import releases

CONFIG = str(Path(__file__).parent / "stored/2.11.0/migration-hold/database.yaml")
MIGRATION = holds.Migration("new", "orders", "orders26", ("192.0.2.11:2113", "192.0.2.12:2113"))
ASK_TO_RELEASE = """
import importlib, sys
holds = importlib.import_module("ansible_collections.eventstore.cluster.plugins.module_utils." + sys.argv[1])
nodes = {"old1/database": holds.read(sys.argv[2]).facts()}
(problem,) = holds.find_holds(nodes, operation="migrate", released=["old1"])
print(problem.text, problem.hint)
"""


def test_the_stored_hold_is_read_and_still_written_that_way(tmp_path: Path) -> None:
    hold = holds.read_hold(CONFIG)
    assert (hold.migration, hold.owner, hold.may_be_released) == (MIGRATION, "alice@controller:4242:old1", False)
    assert "migrate -e eventstore_inventory_group=new -e stop_cluster=orders`" in boot.find_obstacle(CONFIG)
    config = str(tmp_path / "database.yaml")
    holds.acquire(config, "migrate", hold.owner, arguments=MIGRATION.to_arguments(), version="3.4.0")
    written = Path(f"{config}.hold").read_text().replace(holds.read_hold(config).since, hold.since)
    assert written == Path(f"{CONFIG}.hold").read_text()


def test_a_hold_of_2_10_belongs_to_any_cluster_of_its_group(tmp_path: Path) -> None:
    arguments = {"eventstore_inventory_group": "new", "stop_cluster": "orders"}
    content = {"operation": "migrate", "owner": "alice", "since": "noon", "arguments": arguments}
    (tmp_path / "a.yaml.hold").write_text(json.dumps(content))
    found = holds.read_hold(str(tmp_path / "a.yaml")).migration
    assert (found.is_other_than(MIGRATION), found.is_other_than(MIGRATION._replace(group="trial"))) == (False, True)


@pytest.mark.parametrize(
    ("release", "module"),
    [("2.3.0", "starting.unfinished"), ("2.9.0", "service.starting.holds"), ("2.10.0", "service.starting.holds")],
)
def test_an_earlier_release_keeps_the_hold(tmp_path: Path, release: str, module: str) -> None:
    releases.write_files(release, tmp_path / "ansible_collections/eventstore/cluster", "plugins/module_utils")
    command = [sys.executable, "-S", "-E", "-c", ASK_TO_RELEASE, module, CONFIG]
    said = subprocess.check_output(command, cwd=tmp_path, text=True)
    assert "use release 2.11.0 or later" in said
    assert "release_hold" not in said
