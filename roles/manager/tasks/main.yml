# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write and start the services of this host
  ansible.builtin.import_role:
    name: eventstore.cluster.services

- name: Return the results
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: former_names
