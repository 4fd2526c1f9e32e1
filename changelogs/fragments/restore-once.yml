# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - >-
    ``restore`` no longer brings the passwords of production back into a clone. It refuses a point before the end of the clone, a backup of another cluster and
    an import of unknown origin (error code ``clone-passwords``), and prints the ``clone`` command for that state. If an earlier release has made such a restore,
    clone again, and delete the old data and the backups that the clone has had since.
minor_changes:
  - >-
    ``users`` and ``definitions`` give a scheduled scavenge the new password of the administrator, so ``site`` is no longer needed for that. They fail if they
    have changed that password and cannot log in to a host with this job.
bugfixes:
  - >-
    A ``restore`` or ``clone`` that stood still while a second one finished replaced the data again, and discarded the events written in between. It now fails
    before it stops a node (error code ``overtaken``). So do ``repair``, ``promote``, ``migrate`` and ``move_data``.
  - >-
    ``restore`` records its end only after it has regained the login, set the users and updated the jobs. If it is interrupted before that, the same command
    finishes it. An interrupted rebuild could leave a cluster to which no playbook could log in.
  - >-
    ``backup_name=latest`` no longer selects the old backup of a restore that was interrupted after its nodes had started. If the latest backup is another one,
    ``restore`` and ``clone`` refuse, and print the commands for both.
  - After ``migrate`` with generated secrets, the scheduled scavenge of the new cluster failed with a wrong password.
