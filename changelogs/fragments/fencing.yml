# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    Data loss: ``promote -e fence=firewall`` accepted rules that blocked nothing, because an earlier rule accepted the connection or their chain was never reached.
    The check now follows the rules in order, also covers the ``ansible_host`` of each lost host, and warns about other source addresses before any node stops.
  - >-
    Data loss: with an archive, either site could overwrite the other's log. A failover now always needs ``archive_closed``, and cannot be abandoned with ``start_empty``.
  - promote - the certificates that are signed for a fence keep all names and addresses of the certificates that they replace.
