# SPDX-License-Identifier: GPL-3.0-or-later
# Database nodes of 22.10 with certificates of a CA on the controller.
---
ansible:
  playbooks:
    prepare: prepare.yml
    verify: verify.yml
