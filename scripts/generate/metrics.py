# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the page of metrics from the manager's table and the alert rules; --check compares it."""

from __future__ import annotations

import re
import sys
import textwrap
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "collections"), str(ROOT)]

from es_manager.metrics import METRICS  # noqa: E402 -- needs the path

PAGE = ROOT / "docs/docsite/rst/metrics.rst"
RULES = ROOT / "examples/prometheus/alerts.yml"

HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/generate/metrics.py from es_manager/metrics.py and examples/prometheus/alerts.yml.

.. _ansible_collections.eventstore.cluster.docsite.metrics:

Metrics and alerts
==================

This page lists the metrics, and the `alerts <#alerts>`__ that use them. `Monitoring <monitoring.rst>`__ says how to
collect them.

The exporter on each host serves the metrics of the first table at ``/metrics``. In a cluster with managers, each
manager serves them on its external port instead.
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
     - The node's states, such as Leader and Follower. The one with the latest time stamp is the current state.
   * - ``…_projection_status``
     - projection, status
     - 24.10
     - 1 for the status of each projection. Faults appear from 24.10.5 on. Trust only the leader's values, because a
       former leader can keep old ones. On 24.10, a faulted projection that was removed stays until the node restarts.
   * - ``…_persistent_sub_parked_messages``
     - event_stream_id, group_name
     - 24.10
     - Messages that no consumer could process. Trust only the leader's value. After an election it is 0 for a group
       that has no checkpoint yet, although the messages are still parked.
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

These are the rules in `alerts.yml <../../../examples/prometheus/alerts.yml>`__. In a message, Prometheus replaces
the words in capitals with the value and the labels.
"""


def page() -> str:
    """The page: the tables of the metrics, and the alerts."""
    metrics = [(f"``{each.name}``", each.kind, ", ".join(each.labels), each.servers, each.help) for each in METRICS]
    parts = [
        HEAD,
        "Metrics\n-------\n",
        _table(("Name", "Type", "Labels", "Servers", "Meaning"), metrics),
        SERVED,
        ALERTS,
    ]
    for group in yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"]:
        parts += [_describe_alert(rule) for rule in group["rules"]]
    return "\n".join(parts)


def _describe_alert(rule: t.Mapping[str, t.Any]) -> str:
    """Return an entry of a definition list: when the alert fires, its message and advice, and its condition."""
    delay = "at once" if rule["for"] == "0m" else f"after {rule['for']}"
    title = f"``{rule['alert']}`` ({rule['labels']['severity']}, {delay})"
    notes = rule["annotations"]
    text = _replace_templates(f"{notes['summary']}. {notes['description']}")
    body = textwrap.fill(text, 160, initial_indent="  ", subsequent_indent="  ", break_on_hyphens=False)
    condition = textwrap.fill(" ".join(rule["expr"].split()), 96, break_on_hyphens=False, break_long_words=False)
    return f"{title}\n{body}\n\n  .. code-block:: text\n\n{textwrap.indent(condition, ' ' * 6)}\n"


def _replace_templates(text: str) -> str:
    """Put placeholders in place of Prometheus's templates. Of a choice, the branch ``else`` is the usual one."""
    text = re.sub(r"\{\{ if .*?\{\{ else \}\}(.*?)\{\{ end \}\}", r"\1", text)
    text = re.sub(r"\{\{ \$labels\.(\w+) \}\}", lambda found: found[1].upper(), text)
    return re.sub(r"\{\{ \$value.*?\}\}B?", "VALUE", text)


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
