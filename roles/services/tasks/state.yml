# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_tasks: plan.yml
  vars:
    __preflight_like: "{{ {'started': 'start', 'stopped': 'stop'}.get(services_state, '') }}"

- name: Start, stop or restart the services of this host
  ansible.builtin.import_tasks: service.yml
  vars:
    services_redefine: "{{ ['environment'] if services_state == 'restarted' else [] }}"

- name: Finish the creation of a new cluster
  ansible.builtin.import_tasks: first_access.yml
