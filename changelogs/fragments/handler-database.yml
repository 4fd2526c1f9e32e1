# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service - without ``executable``, a task could succeed on an empty database, which accepts the default password. It now recognises a database by its
    content, and fails after a mount over the data or a wrong ``Db``, also if ``stopped`` or a package has stopped the node.
  - es_service - a leader whose data were copied to another directory is no longer stopped for having another database.
  - es_service - a single node is restarted if it hangs and its configuration has changed, or if it uses the Kontrol Plane.
  - es_service - a node that becomes a cluster of one is also stopped if its start script writes the configuration.
  - es_service - a rolling restart fails once a majority of the nodes has restarted without finding a leader.
  - es_service - ``started`` only warns of a node that ran before the play and makes no progress, so that a later task can repair it.
  - es_service - a property that ``systemctl set-property`` has set is no longer reported as a pending restart.
  - es_service and the playbooks - with systemd 243 to 247, as on Debian 11, a node was stopped although systemd would refuse its unit. Newer versions did not
    judge a drop-in that the task was about to write.
  - site, start, restore - a drop-in that lets the node write to another directory no longer causes ``not-writable-in-unit``. ``restore``, ``repair`` and
    ``patch`` make that check before they stop a node.
