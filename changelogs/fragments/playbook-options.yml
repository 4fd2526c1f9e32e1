# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbooks validate their options before they connect to a host, and suggest the right name for a misspelt one. The playbook reference lists all options.
  - A refusal is printed once, as plain text. Suggested commands include the inventory and login arguments, and never a secret.
  - inspect playbook - ``before`` is a new name for ``until``, which Ansible warns about as reserved.
  - Internal plugins and their options are private if they were added after 2.3.0.
bugfixes:
  - "Data loss: scavenge playbook - a misspelt ``scavenge_stop``, or the value ``y``, started a scavenge, and ``scavenge_backup=y`` skipped the backup."
  - "Data loss: restore playbook - ``restore_target_time`` was ignored, so the whole backup was restored. It is now rejected in favour of ``restore_until``."
  - An option whose value contains a space is rejected instead of being cut short.
  - "``start_empty`` and ``release_hold`` accept a list, and spaces after commas."
  - Your own inventory variables and registered results, such as ``restore_to`` or ``lost``, no longer stop a playbook.
  - Over OpenSSH, playbooks give up on a dead host within a minute instead of 15.
  - The advice for a restore that was interrupted under 2.2.0 or earlier no longer suggests a command that cannot finish it.
