# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    Data loss: after a clock had been ahead, ``restore_until`` could choose the log that an earlier restore had discarded, and drop all newer events.
  - >-
    ``restore_until`` no longer brings back events that were scavenged or redacted before the target. Where it has to use older chunks, the preview warns.
    It also warns about the schema registry and secondary indexes.
  - >-
    Data loss: from 22.10 on, ``scavenge`` could remove events whose soft delete, ``$tb``, ``$maxCount`` or ``$maxAge`` had been undone after an earlier
    scavenge began. It now refuses, unless ``scavenge_discard_undeleted`` is set, and ``inspect`` warns of a scavenge point after a deletion.
  - >-
    ``inspect`` and ``restore_until`` read a log up to a torn or corrupt record instead of refusing it, and prefer an intact log. ``inspect`` also prefers the
    least scavenged node.
  - >-
    ``inspect`` shows the events that a pending truncation will delete, says when the start of the log is archived, is not misled by a wrong timestamp, and
    no longer reads a date or a Unix time as a position. It lists truncations of link streams, metadata that are not strict JSON, and long names in full.
  - >-
    ``restore_until`` accepts a time between the last write and a later backup. If no local log has the time, it gets a backup from off-site storage.
minor_changes:
  - >-
    All time options share one grammar. ``inspect`` accepts durations such as ``90m``, dates, and times without a zone, which are in UTC. Positions can be
    written as ``C:73418/P:73418``. ``restore_until`` still needs a time zone.
  - >-
    Previews and loss reports count the events of clients separately from those of projections, and list the deletions that a restore applies again.
  - >-
    ``inspect`` shows progress, ends on Ctrl-C, lists single events with ``show=events``, and exports much faster. ``backups`` and ``restore_until`` read a
    chunk that several backups share only once.
