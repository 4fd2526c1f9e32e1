# SPDX-License-Identifier: GPL-3.0-or-later
# A stop that would cost the quorum needs the cluster's name in stop_cluster.
---
- name: Stop the nodes
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: state
  vars:
    services_state: stopped
