# SPDX-License-Identifier: GPL-3.0-or-later
# Nodes of 24.10 without certificates. While events are appended, a lost machine comes back with an empty disk, and another one takes the place of one that
# never returns.
---
ansible:
  playbooks:
    side_effect: side_effect.yml
scenario:
  test_sequence: [destroy, create, prepare, check, converge, idempotence, verify, side_effect, destroy]
