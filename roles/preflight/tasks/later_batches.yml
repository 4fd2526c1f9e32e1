# SPDX-License-Identifier: GPL-3.0-or-later
---
# With serial, a new node may start only if no planned node has data. Each machine gets its full check in its own batch.
- name: Inspect the hosts of later batches
  eventstore.cluster.es_preflight:
    plan: "{{ preflight_plan.hosts[item] | combine({'dns': none, 'provider': preflight_plan.provider, 'version': preflight_plan.version}) }}"
  loop: "{{ ansible_play_hosts | difference(ansible_play_batch) | intersect(preflight_plan.hosts | list) }}"
  when: hostvars[item].preflight_look is undefined
  delegate_to: "{{ item }}"
  ignore_unreachable: true # its data are not known then
  failed_when: false # nor after a failure, which its own batch reports
  register: preflight_later
  run_once: true

# Without its planned address it is another machine: delegation misses where ansible_host is made of inventory_hostname.
- name: Record which of their nodes have data
  ansible.builtin.set_fact:
    preflight_look:
      nodes: "{{ item.nodes }}"
  loop: "{{ preflight_later.results | selectattr('nodes', 'defined') }}"
  loop_control:
    label: "{{ item.item }}"
  when: "'address-absent' not in item.problems | map(attribute='code')"
  delegate_to: "{{ item.item }}"
  delegate_facts: true
  run_once: true
