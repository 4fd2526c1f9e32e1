# SPDX-License-Identifier: GPL-3.0-or-later
# Three voters and three read-only replicas of 26.1 with TLS, under writers. The votes move to the second site and back. Then the first site is cut off and
# goes on writing, the second is promoted, the link returns, and the first site becomes the standby. tests/support/second_site.py does and checks each part.
---
ansible:
  cfg:
    defaults:
      forks: 10
  playbooks:
    prepare: ../modern/prepare.yml
    side_effect: side_effect.yml
scenario:
  test_sequence: [destroy, create, prepare, converge, side_effect, destroy]
