# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rolling restart of the lab's three machines costs beside the nodes' own times from stop to in sync.

``python tests/bench/rolling.py``; both are measured from outside, from the first stop to the last node in sync.
Exit 1 when more than one node was down at once, a write gap is longer than an election, or the roll takes longer than
the bar.
"""

from __future__ import annotations

import pathlib
import sys
import tempfile

ROOT = pathlib.Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from tests.support.lab_site import Site
from tests.support.watcher import Watcher, Writer

NET = "127.0.97"
ELECTION_S = 5.5  # the longest that was measured on 3.4.0
BAR = 1.3
# A lab node is back after 0.6 s, a real 3.4.0 with a tiny database 3.1 to 7.3 s after its start (measured).
OPENING_S = 4.0


def main() -> int:
    nodes = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
    with tempfile.TemporaryDirectory(prefix="bench-rolling-") as folder:
        site = Site(pathlib.Path(folder), NET, eventstore_environment={"LAB_OPENING_S": str(OPENING_S)})
        try:
            site.deploy()
            with Watcher(nodes) as watcher, Writer(nodes) as writer:
                done = site.play("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1")
        finally:
            site.remove()
    if done.returncode:
        raise SystemExit(done.stdout + done.stderr)
    own = [end - start for _address, start, end in watcher.outages]
    roll = watcher.outages[-1][2] - watcher.outages[0][1]
    print(f"opening the database is made to take {OPENING_S:g} s")
    print(f"own times, stop to in sync   {', '.join(f'{each:.2f}' for each in own)} s")
    print(f"first stop to last in sync   {roll:6.2f} s  {roll / sum(own):4.2f} x their sum  (bar {BAR:g})")
    print(f"longest write gap            {writer.longest_gap_s:6.2f} s  (bar {ELECTION_S:g} s)")
    print(f"down at once                 {watcher.worst:6}")
    return int(watcher.worst > 1 or writer.longest_gap_s > ELECTION_S or roll / sum(own) > BAR)


if __name__ == "__main__":
    sys.exit(main())
