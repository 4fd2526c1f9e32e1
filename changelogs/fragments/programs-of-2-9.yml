# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service - a play may again delete or replace the data of a stopped node, with a warning. A missing disk, or a mount over the data, is still refused. So
    is another database on a member whose former peers still run. The
    node's note in ``/var/lib/eventstore.cluster`` now records the mount, and earlier releases cannot read it.
  - adopt playbook - the inventory also loads if ``eventstore_inventory_group`` is ``all`` or a parent of ``eventstore``. A host that is left out no longer
    joins ``eventstore`` through the selected group.
  - rolling_upgrade playbook - warns of a node that already has the new version, but has not had the index rebuild that this version needs.
  - site playbook - only warns if the certificate of a new single node has no subject, or a common name that is not a valid DNS name.
