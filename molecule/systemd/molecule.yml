# SPDX-License-Identifier: GPL-3.0-or-later
# The vendor page's Example 1: a manager and a database node on each of three machines, one interface, a DNS name.
# make test-all runs this scenario. Check mode is in the others.
---
ansible:
  playbooks:
    verify: verify.yml
    side_effect: side_effect.yml
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, side_effect, destroy]
