# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the page of metrics from the manager's table; --check compares it."""

from __future__ import annotations

import sys
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "collections"), str(ROOT)]

from es_manager.metrics import METRICS  # noqa: E402 -- needs the path

PAGE = ROOT / "docs/docsite/rst/metrics.rst"

HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/generate/metrics.py from es_manager/metrics.py.

.. _ansible_collections.eventstore.cluster.docsite.metrics:

Metrics and alerts
==================

Each built-in manager serves these metrics at ``/metrics`` on its external port, and in clusters without managers the
exporter. `The guide <monitoring.rst>`__ says how to collect them.
"""
SERVED = """\
Metrics of the nodes themselves
-------------------------------

Nodes serve these, with many others, at their own ``/metrics``. Their names begin with ``eventstore_``, and from 25.0 on
with ``kurrentdb_``; alerts and dashboard find both.

.. list-table::
   :header-rows: 1

   * - Name
     - Labels
     - Since
     - Meaning
   * - ``…_statuses``
     - name, status
     - 23.10
     - The latest is the current one: Leader or Follower of a node.
   * - ``…_projection_status``
     - projection, status
     - 24.10
     - 1 for the status of each projection; Faulted is told from 24.10.5 on. Only the leader's count: a former leader
       can go on with old ones. On 24.10, a faulted projection that was removed stays until the node restarts.
   * - ``…_persistent_sub_parked_messages``
     - event_stream_id, group_name
     - 24.10
     - Messages that no consumer could process. Only the leader's count. After an election it is 0 for a group that
       has no checkpoint yet, although the messages are still parked.
   * - ``…_projection_running``
     - projection
     - 24.10
     - 1 while the projection is running, even if it is stalled.
   * - ``…_projection_progress``
     - projection
     - 24.10
     - From 0 to 1. It freezes in a stall.
   * - ``…_projection_events_processed_after_restart_total``
     - projection
     - 24.10
     - Events processed since the projection was last started.
   * - ``…_persistent_sub_items_processed``
     - event_stream_id, group_name
     - 24.10
     - Deliveries, including retries. On 26.1 the name ends in ``_total``.
   * - ``…_persistent_sub_in_flight_messages``
     - event_stream_id, group_name
     - 24.10
     - Messages that were delivered and not yet acknowledged.
   * - ``…_persistent_sub_last_known_event_number``
     - event_stream_id, group_name
     - 24.10
     - The last event that the group has read. For ``$all`` the name ends in ``commit_position``.
   * - ``…_persistent_sub_checkpointed_event_number``
     - event_stream_id, group_name
     - 24.10
     - The checkpoint of the group. For ``$all`` the name ends in ``commit_position``.
   * - ``…_proc_mem_bytes``
     - kind
     - 24.10
     - Memory of the process.
   * - ``…_sys_mem_bytes``
     - kind
     - 24.10
     - Memory of the host.
   * - ``…_gc_pause_duration_max_seconds``
     - range
     - 24.10
     - Longest garbage collection pause in the last seconds.
   * - ``…_writer_flush_duration_max_seconds``
     - range
     - 24.10
     - Longest flush to the disk in the last seconds.
   * - ``…_queue_queueing_duration_max_seconds``
     - name, range
     - 23.10
     - Longest time that a message has waited in a queue, in the last seconds.
"""
ALERTS = """\
Alerts
------

`alerts.yml <../../../examples/prometheus/alerts.yml>`__ has each alert's condition, and says what to do when it fires.
"""


def page() -> str:
    """The page: the tables of the metrics, and a link to the alerts."""
    metrics = [(f"``{each.name}``", each.kind, ", ".join(each.labels), each.servers, each.help) for each in METRICS]
    parts = [
        HEAD,
        "Metrics\n-------\n",
        _table(("Name", "Type", "Labels", "Servers", "Meaning"), metrics),
        SERVED,
        ALERTS,
    ]
    return "\n".join(parts)


def _table(head: t.Sequence[str], rows: t.Iterable[t.Sequence[str]]) -> str:
    lines = [".. list-table::", "   :header-rows: 1", ""]
    for row in (head, *rows):
        lines += [f"   {'* -' if number == 0 else '  -'} {cell}".rstrip() for number, cell in enumerate(row)]
    return "\n".join(lines) + "\n"


def main() -> int:
    text = page()
    if sys.argv[1:] != ["--check"]:
        PAGE.write_text(text, encoding="utf-8")
    elif PAGE.read_text(encoding="utf-8") != text:
        print(f"{PAGE.name}: not what the table says; run python scripts/generate/metrics.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
