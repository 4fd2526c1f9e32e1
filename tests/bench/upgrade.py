# SPDX-License-Identifier: GPL-3.0-or-later
"""What the check of projections adds to an upgrade, on three stand-in nodes with 50 projections under writes.

``python tests/bench/upgrade.py [ROUNDS]``. Each round notes the projections under the old leader, and makes the
switchover and the check; no node restarts. Of the projections, five each are slow once, idle and lagging. Exit 1 after
a false alarm, a second election, or more than 15 s beyond the time to catch up.
"""

from __future__ import annotations

import random
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.upgrade_checks import Upgrade
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.upgrade_nodes import Nodes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.switchover import Operator
from lab.node.modern.projections import FAULTS
from tests.integration.lab.modern_nodes import ModernNodes, build
from tests.support.watcher import Writer

OLD, NEW = "24.10.14", "26.0.4"
IPS = [f"127.0.196.{number}" for number in (1, 2, 3)]
NAMES = [f"p{number}" for number in range(50)]
INVENTORY = {"eventstore_version": NEW, "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
PLAN = plan({f"es{ip[-1]}": {**INVENTORY, "eventstore_int_ip": ip} for ip in IPS})


def read_epoch(lab: ModernNodes) -> int:
    return max(member["epochNumber"] for member in lab.ask(1, "/gossip").json()["members"])


def measure(lab: ModernNodes, nodes: Nodes, seed: int) -> bool:
    chance = random.Random(seed)
    picked, lag_s = chance.sample(NAMES, 15), chance.randint(2, 8)
    words = [*picked[:5], *(f"idle:{name}" for name in picked[5:10]), *(f"lag:{name}={lag_s}" for name in picked[10:])]
    nodes.move_leader(OLD)
    for number in (2, 3):
        (lab.directory / str(number) / "db" / FAULTS).write_text(" ".join(words))
    note = Upgrade(PLAN, nodes, Note(OLD, NEW)).review(has_begun=False)
    epoch, began = read_epoch(lab), time.monotonic()
    Upgrade(PLAN, nodes, note).check_before_last("es1")  # a false alarm raises an error
    added_s, elections = time.monotonic() - began - lag_s, read_epoch(lab) - epoch
    print(f"round {seed}: {lag_s} s to catch up, {added_s:.1f} s more with the switchover, {elections} election")
    return sorted(note.projections or ()) == sorted(NAMES) and 0 < added_s <= 15 and elections == 1


def main(folder: Path, rounds: int) -> bool:
    lab = ModernNodes(build(OLD, folder / OLD), folder, IPS, RunProjections="All", EnableAtomPubOverHttp=True)
    try:
        lab.start(1)
        lab.program = build(NEW, folder / NEW)
        lab.start(2, 3)
        lab.wait_healthy()
        nodes = Nodes(PLAN["cluster"], None, Operator({}, None, AdminLogin()), 15)
        Upgrade(PLAN, nodes, Note(OLD, NEW)).review(has_begun=False)  # waits until the leader answers
        for name in NAMES:
            lab.ask(lab.leader(), f"/projections/continuous?name={name}", "POST", body=b"fromAll()")
        with Writer([f"{ip}:2113" for ip in IPS]):
            results = [measure(lab, nodes, seed) for seed in range(rounds)]
        return all(results)
    finally:
        lab.close()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(not main(Path(temporary), int(sys.argv[1]) if sys.argv[1:] else 3))
