# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_service - the option ``firewall_peers`` closes the replication port as ``site`` does. On Windows, ``firewall_clients`` opens the ports for clients.
breaking_changes:
  - The example plays ``deploy_on_linux.yml`` and ``deploy_on_windows.yml`` need ``admin_password``, and the latter also ``clients``. They replace the default
    passwords, shut out anonymous clients, and close the replication port. A cluster from an earlier copy of these plays is open to everyone who reaches it.
    To close it, give your applications users, add these to the last two tasks, and run the new play. It restarts no node.
  - es_config - from server 21.10 on, a node's new file gets ``StreamExistenceFilterSize=0`` unless the task gives a size, because that filter can hide streams.
    To keep the filter in new files, give the size 256000000. Existing files stay as they are. To turn it off there, first check the log for misnumbered events
    with ``verify_data``, then give the size 0 and restart the nodes.
