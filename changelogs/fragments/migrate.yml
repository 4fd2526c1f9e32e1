# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    migrate - a stream could look absent on the new cluster, and then take a second event 0, if its explicit transaction was waiting for its commit when the
    preparation copied the log. A stream existence filter that an earlier release has prepared is now built again. If you have switched to 21.10 or later with
    release 2.11.0, and your clients used explicit transactions, rebuild the filter on one node at a time. Stop the node, delete the directory
    ``stream-existence`` in its index directory, start the node, and wait until ``status`` passes. That makes such a stream visible, but does not undo a second
    event 0.
