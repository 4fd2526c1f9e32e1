# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_tasks: plan.yml

- name: Start, stop or restart the services of this host
  ansible.builtin.import_tasks: service.yml
