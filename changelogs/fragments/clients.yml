# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - scale and replace - they print the new connection string.
  - A printed connection string with addresses and TLS comes with the note that the client on Node.js 26 needs ``eventstore_advertise_host``.
bugfixes:
  - The printed connection string has ``keepAliveInterval=10000&keepAliveTimeout=10000``. Add both to the strings of your applications, because the vendor's
    Python client otherwise hangs for as long as the leader's host is off.
breaking_changes:
  - status - it fails with ``former-host-runs`` while a replaced or leaving host runs a node apart from the cluster, because that node turns clients away. It
    fails with ``old-site-runs`` also if the hosts of the old site have ``eventstore_leaving``, or are not in the inventory. Switch such hosts off, or disable
    their services.
