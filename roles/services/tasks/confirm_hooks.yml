# SPDX-License-Identifier: GPL-3.0-or-later
---
# On all hosts, after finish_hooks.yml. A host that becomes unreachable in the first attempt there does not stop the others.
- name: Check that no host has dropped out while hooks were finished
  eventstore.cluster.es_refuse:
    msg: "{{ services_dropped | join(', ') }} dropped out while the hooks of an earlier run were being finished. The error is above.
      When the cause is fixed, run the playbook again."
  vars:
    services_dropped: "{{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='services_waiting_for_hooks', default=[]) | flatten
      | intersect(ansible_play_hosts_all) | difference(ansible_play_hosts) | sort }}"
  when:
    - ansible_play_hosts | length < ansible_play_hosts_all | length
    - services_dropped | length > 0
  any_errors_fatal: true
