# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    scavenge, es_scavenge - from server 21.10 on, a scavenge is refused while the log has misnumbered events that ``accept_misnumbered`` does not cover. The
    first scavenge of each node reads its whole log for that. Run ``site``, so that scheduled scavenges get the check. If ``verify_data`` lists such events,
    save them, put ``accept_misnumbered`` into the inventory, and run ``site`` again. A log on Windows or with encryption cannot be checked. If it has had the
    stream existence filter, pass the value that the error gives, or turn the filter off and delete ``stream-existence`` in the index directory.
  - >-
    status - fails with ``stream-filter-on`` while a node runs with the stream existence filter and the inventory does not ask for it. Run ``verify_data``, save
    any misnumbered events, and then run ``site`` and ``rolling_restart``.
  - >-
    backup_verify, clone, migrate - the temporary node runs in a private network, and never as root. Where no such network can be created, as without root, a
    node that needs no login is refused. So is that of ``migrate`` to server 26.2 or later. Run as root, or set ``expose_test_node=true``.
  - >-
    backup_export - ``backup_name=latest`` takes the newest backup of all hosts, as ``restore`` does. If a host that keeps backups does not answer, name the backup.
security_fixes:
  - inspect - only its owner can read the HTML report. Run ``chmod 600`` on earlier ones.
  - >-
    backup, backup_export, inspect - git ignores fetched backups and exports. Check with ``git ls-files`` that you have not committed earlier ones, because a
    backup has all events and the hashes of the passwords.
bugfixes:
  - >-
    site - a clone that cannot write to the repository gets no jobs that would, so that its ``status`` no longer fails from the first night. Run ``site`` on it to
    remove them.
  - status - a good backup on any host ends the failure of the job ``backup``.
  - scavenge - a run is repeated once if the server fails because the log's first scavenge point has reached it late.
  - A task that was killed on its host says so, instead of "Module result deserialization failed".
