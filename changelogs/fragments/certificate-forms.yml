# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site - certificates that the collection issues cover ``eventstore_cluster_dns``, so that clients can discover the cluster by that name. Existing
    certificates get it at their next renewal.
bugfixes:
  - es_service, site, rolling_upgrade - refuse a certificate that nodes reject from 23.10 on, because it has no subject or its common name is not a valid
    DNS name, such as ``orders_node``. Before 23.10, ``site`` warns with ``certificate-common-name``.
  - "es_service, site - refuse a PKCS #12 file with an RSA key and the root certificate, and a PKCS #8 key before 23.6.
    The node was stopped, and could not start."
  - site - accepts a key file that begins with a byte order mark, as the server does.
  - es_service - ``reloaded`` accepts a new CA or common name under ``serial`` again. A refusal says that the node would load the files at its next start,
    and prints the command that reloads all nodes.
