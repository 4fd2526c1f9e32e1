# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - scale and replace - they print the new connection string.
  - A printed connection string with addresses and TLS comes with the note that the client on Node.js 26 needs ``eventstore_advertise_host``.
bugfixes:
  - The printed connection string has ``keepAliveInterval=10000&keepAliveTimeout=10000``. Add both to the strings of your applications, because the vendor's
    Python client otherwise hangs for as long as the leader's host is off.
