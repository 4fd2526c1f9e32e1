# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration that release 2.10.0 has left in any phase can be finished or taken back.

The archive has the hosts of that release's simulation, with their holds, records and copies, at each of these moments.
"""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD
from tests.faults.simulation import reader
from tests.faults.simulation.ledger import State
from tests.faults.simulation.migrations import BACK, SWITCH, Migration, read_records

ARCHIVE = Path(__file__).with_name("stored") / "2.10.0/migrating/files.tar.xz"
# The clusters that run after a reboot, and those whose projections are stopped.
MOMENTS = {
    "receiving": ([OLD], []),  # with chunks in .migration-incoming
    "indexing": ([OLD], []),  # with .migration-trial
    "copying": ([OLD], []),
    "switching": ([], [OLD]),
    "started": ([NEW], [OLD, NEW]),
    "finished": ([NEW], [OLD]),
    "returning": ([], [OLD]),
    "abandoned": ([OLD], []),
}


def load(world: Migration, moment: str) -> None:
    """Give the hosts the stored files, and take what is in their logs as acknowledged."""
    for cluster in world.clusters.values():
        for node in cluster.nodes:
            cluster.stop(node)
            shutil.rmtree(node.db)
    unpack = ["/bin/tar", "-xf", ARCHIVE, "--no-same-owner", "--strip-components=2", "-C", world.machines.root]
    subprocess.run([*unpack, f"./{moment}"], check=True)
    world.machines.now += 3600
    world.has_switched = record.read(world.new.nodes[0].config).fork is not None
    for cluster in [world.old, world.new] if world.has_switched else [world.old]:
        records = read_records(cluster.nodes[0])
        cluster.ledger.current = State(State(), records, reader.read_streams(records))


@pytest.mark.parametrize("target", [NEW, OLD])
@pytest.mark.parametrize("moment", MOMENTS)
def test_either_cluster_can_be_reached_with_all_events(tmp_path: Path, moment: str, target: str) -> None:
    running, paused = MOMENTS[moment]
    world = Migration(str(tmp_path), seed=1)
    load(world, moment)
    world.paused |= dict.fromkeys(paused, True)
    with world.install():
        world.reboot()
        assert [name for name, cluster in world.clusters.items() if cluster.running] == running
        if target == OLD or moment == "returning":  # a return has to finish before the next switch
            world.play(BACK)
        if target == NEW:
            world.play(SWITCH)
        world.check_serves(target)
    if target == NEW:
        assert list(tmp_path.glob("*/data/.migration-*")) == []
