# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    migrate - a stream could look absent on the new cluster, and then take a second event 0, if its explicit transaction was waiting for its commit when the
    preparation copied the log. A stream existence filter that an earlier release has prepared is now built again. If you have switched to 21.10 or later with
    release 2.11.0, and your clients used explicit transactions, rebuild the filter on one node at a time. Stop the node, delete the directory
    ``stream-existence`` in its index directory, start the node, and wait until ``status`` passes. That makes such a stream visible, but does not undo a second
    event 0.
  - >-
    migrate - a step of the outage that hangs, as on a stalled disk, kept both clusters down without a limit. It now fails after 90 seconds without progress,
    which ``eventstore_service_timeout`` raises, and the run rolls back. Meanwhile the output says whether clients can write. The way back waits two minutes
    for an election instead of five, and longer only while an old node works on opening its database.
  - >-
    migrate - a rollback gave up at once if the controller had lost its link to the hosts. It now waits up to two minutes for the hosts that it needs, and names
    those that stay silent.
  - >-
    migrate - a failed run said that neither cluster takes writes although it could not see one of them. It now says that this cluster may be taking writes. If
    the new cluster stays in use, the run lists what is still off and what the applications need. Each command has a line of its own.
  - migrate - a switch now catches up until little is left before it stops the old cluster, and its estimate of the outage counts what is left.
minor_changes:
  - migrate - every preparation and switch warns if the old cluster could not form again after its stop, for example because its DNS name was moved.
  - migrate - before the copy, the run prints how much data will pass through the controller.
