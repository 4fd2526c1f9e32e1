# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The new playbook ``repair`` replaces only the corrupt files of a node, from another node or a backup. It also resets wrong checkpoints and cuts a torn log.
bugfixes:
  - "Data loss: a node with an empty ``truncate.chk`` was started, and deleted its log. Playbooks, the built-in manager and the systemd unit now keep it down.
    Run ``site`` to update the units; this change requires no restart."
  - "``start`` and ``status`` now diagnose a failing node from its files, and report ``data-damaged`` with the file's name, also for a wrong checksum, a torn
    last record and a wrong checkpoint."
  - "``start_empty`` now works whatever error the node exits with, and fails unless the node joins the cluster or is seen to catch up."
  - "``recover`` no longer moves the data of a read-only replica aside unless ``start_empty`` names it."
  - With systemd 252, a failed start showed the first lines of the journal instead of the last, and a normal truncation was reported as a failure.
  - The built-in manager now logs the exit reason of a node, even if the node goes on logging.
