# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that no host is left out, and wait until the nodes are in sync
  eventstore.cluster.es_step: {run: full_stop.await_sync}
  run_once: true

- name: Check that the services of all hosts can be stopped, and started again
  eventstore.cluster.es_step: {run: full_stop.try_stop}
  any_errors_fatal: true

- name: Record that the full stop began from a healthy cluster
  eventstore.cluster.es_step: {run: full_stop.mark}
  any_errors_fatal: true # a host that has failed would keep running, and the others would stay down

- name: Stop the services of the previous version on all hosts except the leader's
  eventstore.cluster.es_step: {run: full_stop.stop, leader: false}

- name: Stop the services of the leader's host
  eventstore.cluster.es_step: {run: full_stop.stop, leader: true}

- name: Ask every node which version it runs
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
  run_once: true

- name: Check that every host is reachable and no node runs the previous version
  ansible.builtin.import_tasks: upgrade_progress.yml

- name: Choose the host that starts first
  eventstore.cluster.es_step: {run: full_stop.choose_first}
  register: upgrade_first
  run_once: true

# Alone it cannot elect a leader or accept writes. If it fails, the other hosts can return to the old version.
- name: Start the first host alone
  ansible.builtin.include_tasks: upgrade_start.yml
  when: inventory_hostname in upgrade_first.hosts

- name: Check that it has not failed
  ansible.builtin.import_tasks: upgrade_progress.yml

- name: Start the other hosts
  ansible.builtin.include_tasks: upgrade_start.yml
  when: inventory_hostname not in upgrade_first.hosts

- name: Check that none of them has failed
  ansible.builtin.import_tasks: upgrade_progress.yml

- name: Record that the full stop has finished
  eventstore.cluster.es_step: {run: full_stop.unmark}

- name: Let the continuous backup ask the nodes with or without TLS, as they answer now
  eventstore.cluster.es_step: {run: timers.update_continuous_backup}
