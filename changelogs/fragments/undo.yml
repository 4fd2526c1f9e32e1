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
