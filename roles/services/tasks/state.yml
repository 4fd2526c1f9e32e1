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

# An include, for the same reason as in plan.yml.
- name: Set the passwords and users of a new cluster, if it has quorum
  ansible.builtin.include_tasks: access.yml
  vars:
    __services_only_first: true
  when: services_state == 'started'
