# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start this host's services again if it is reachable
  ansible.builtin.import_tasks: service.yml
  vars:
    services_state: started
    services_writable: "{{ services_moves | default([]) | map(attribute='from') }}" # its configuration can name either
  ignore_unreachable: true

- name: Report the failure
  ansible.builtin.import_tasks: pass_failure_on.yml
