# SPDX-License-Identifier: GPL-3.0-or-later
---
collections:
  - name: URL # the git repository of the collection, which is not on Ansible Galaxy
    type: git
