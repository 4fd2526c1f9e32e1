# SPDX-License-Identifier: GPL-3.0-or-later
# Machines that back up and scavenge the cluster by themselves, without a controller.
---
ansible:
  playbooks:
    side_effect: side_effect.yml
scenario:
  test_sequence: [destroy, create, prepare, check, converge, side_effect, destroy]
