# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Ask every node which version it runs
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
  run_once: true

- name: Check that every host is reachable and no node runs the previous version
  ansible.builtin.include_tasks: status.yml

# Alone it cannot elect a leader or accept writes. If it fails, the other machines can return to the old version.
- name: Start the first host alone
  ansible.builtin.include_tasks: bring.yml
  vars:
    upgrade_brought: "{{ __upgrade_status.first }}"

- name: Start the other hosts
  ansible.builtin.include_tasks: bring.yml
  vars:
    upgrade_brought: "{{ ansible_play_hosts_all | difference(__upgrade_status.first) }}"

- name: Record that the full stop has finished
  eventstore.cluster.es_config:
    path: "{{ preflight_look.full_stop_mark }}"
    state: absent

- name: Let the continuous backup ask the nodes with or without TLS, as they answer now
  eventstore.cluster.es_timers:
  when: eventstore_continuous_backup | default('', true) is truthy(convert_bool=true)
