# SPDX-License-Identifier: GPL-3.0-or-later
# Twelve months of a cluster, with clients writing all the time: a patch night each, backups and scavenges by timers, four renewals of the certificates,
# another CA, a machine that is lost, and two upgrades. The clocks stay as they are; what the machines have noted gets older.
---
ansible:
  playbooks:
    prepare: ../modern/prepare.yml
    side_effect: side_effect.yml
scenario:
  test_sequence: [destroy, create, prepare, converge, side_effect, destroy]
