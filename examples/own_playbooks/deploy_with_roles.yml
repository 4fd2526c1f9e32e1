# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Deploy the cluster
  hosts: eventstore
  gather_facts: false
  roles:
    - eventstore.cluster.deploy
