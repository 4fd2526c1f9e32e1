# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start this host's services again if it is reachable
  ansible.builtin.import_tasks: service.yml
  vars:
    services_state: started
    # Its configuration can name either directory. But a node that was down has had no first copy, so the new one may not exist.
    __services_is_uncopied: "{{ services_is_down | default(false) and (services_patched is undefined or services_patched is failed) }}"
    services_unmoved: "{{ services_moves if __services_is_uncopied else [] }}"
    services_writable: "{{ [] if __services_is_uncopied else services_moves | default([]) | map(attribute='from') }}"
  ignore_unreachable: true

- name: Report the failure
  ansible.builtin.import_tasks: pass_failure_on.yml
