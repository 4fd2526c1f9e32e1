# SPDX-License-Identifier: GPL-3.0-or-later
# Your own tasks, such as those for the data disk or for monitoring, go before and after the import.
---
- name: Deploy the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.deploy
