# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site - ends by saying what the backup repository has, or that it began a new one. If the backups are of another database than the nodes have, it advises a
    restore before clients write.
  - site - ``eventstore_rclone_archive`` and ``eventstore_rclone_archive_checksum`` install rclone from a file on the controller.
  - site - ``eventstore_backup_environment`` gives rclone a proxy or a private CA, in playbooks and jobs alike. Without it, ``site`` stores those of its login.
  - site - warns of a remote's options that rclone ignores, and refuses a new misspelling of one that protects the backups, such as ``server_side_encryption``.
  - site - ``eventstore_backup_remotes`` accepts sections of ``rclone.conf``, JSON text and empty values. A byte order mark before the passphrase is ignored.
bugfixes:
  - site - a repository that can only be read causes a warning. It prevented the rebuilding of lost hosts.
  - site - refuses a package of rclone that is too old before installing it, also in a dry run.
  - site - no longer begins a repository inside another if ``eventstore_backup_repository`` ends with the name of the cluster.
  - restore - with rclone 1.60, ``repository_as_of`` no longer calls an intact backup corrupt.
  - backup - with rclone 1.60, an upload to a versioned bucket no longer needs the right to read versions.
  - restore - downloading or deleting a few files in a bucket no longer lists their whole directory.
