# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service and the role services - a hold of your own is no longer taken for the playbook of the same name. With the name ``migrate`` or ``scale`` it could
    not be released, and with ``restore`` a forced stop skipped the check of the subscriptions. No message advises a playbook named after your hold.
breaking_changes:
  - es_service and the role services - a task whose ``hold`` has the name of a playbook no longer starts the nodes which that playbook holds. Run the playbook
    again, or use ``release_hold``.
