# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - backup_verify - the test node ran as root if root owned the backup's files, as after ``cp -r``. It now runs as the owner of the host's data.
    If only root can work in the backup directory, as on an SMB share without ``uid=``, ``backup_verify`` and ``clone`` use a copy on the data disk.
  - remove - left the node's private key on the host, which gives full access to the cluster until its certificate expires, and saved copies of
    configuration files with their secrets. It now deletes them, and names the secrets that it keeps because the controller cannot replace them.
    On hosts that you removed earlier, delete ``.certs-*`` and ``*~`` in the configuration directory, by default ``/etc/eventstore``.
