# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - scale and replace - they print the new connection string.
  - A printed connection string with addresses and TLS comes with the note that the client on Node.js 26 needs ``eventstore_advertise_host``.
bugfixes:
  - The printed connection string has ``keepAliveInterval=10000&keepAliveTimeout=10000``. Add both to the strings of your applications, because the vendor's
    Python client otherwise hangs for as long as the leader's host is off.
  - A host that becomes unreachable during its turn ends the run with the summary, which names the hosts that are done, and says whether a hook may have left
    this one drained. The exit code is then 2 instead of 4.
  - scavenge - if the host that makes the backup becomes unreachable, another one makes it.
  - Printed commands work with a space or a quote in a path.
breaking_changes:
  - status - it fails with ``former-host-runs`` while a replaced or leaving host runs a node apart from the cluster, because that node turns clients away. It
    fails with ``old-site-runs`` also if the hosts of the old site have ``eventstore_leaving``, or are not in the inventory. Switch such hosts off, or disable
    their services.
