# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - migrate playbook - before it holds or copies anything, says which clients the options of the new cluster would cut off. The rehearsal and the switch end
    with a connection string for each protocol, and with what the applications need.
  - migrate and upgrade_plan playbooks - find TCP clients in the sockets and logs of Windows hosts too.
  - With discovery by seeds, new certificates cover ``eventstore_cluster_dns`` if it is set. Existing certificates are kept.
bugfixes:
  - migrate playbook - refuses a switch that would cut off a known TCP client, unless ``accept_loss`` has ``migration-clients``.
  - migrate playbook - refuses a ``ChunkSize`` that the old log does not have. The new nodes would have exited during or after the switch.
  - migrate playbook - the way back gives the position at which the logs diverge. Consumers with a later checkpoint skip events unless it is reset.
