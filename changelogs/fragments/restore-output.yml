# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - restore, clone - a restore of three hosts prints fewer than 80 lines instead of about 150, because the steps share a few tasks. With fewer forks than hosts,
    each step still has a task of its own. ``ANSIBLE_TASK_TIMEOUT`` now has to allow for the copying, the stop and the start together.
