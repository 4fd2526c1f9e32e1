# SPDX-License-Identifier: GPL-3.0-or-later
# Database nodes of 22.10 with certificates of a CA on the controller. While events are appended, another node becomes the leader, a new
# CA replaces the old one, and the cluster is upgraded to 26.1.
---
ansible:
  playbooks:
    prepare: prepare.yml
    verify: verify.yml
    side_effect: side_effect.yml
scenario:
  test_sequence: [destroy, create, prepare, check, converge, idempotence, side_effect, verify, destroy]
