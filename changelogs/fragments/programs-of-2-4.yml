# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - A run without the variables of a scheduled job keeps that job and its settings, and warns, so that a forgotten file of variables does not end the backups.
    To remove a job, set its schedule to an empty string. Only the timer of the scavenge is still removed when its variable is not defined.
  - site - Warns that it starts a stopped timer also if the timer's file changes, as it does after an update of the collection.
