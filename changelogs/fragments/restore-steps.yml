# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - restore, clone - each step is a task of its own, whatever the number of forks, so a failure names its step.
    Steps that a run does not need are left out.
  - The controller no longer keeps packed modules in the collection's ``__pycache__``.
bugfixes:
  - restore, clone - Ansible's ``task_timeout`` applies to each step again, and not to the copy, the stop and the start together.
  - restore, clone - no longer fail if the controller's home directory is on NFS.
