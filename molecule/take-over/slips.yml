# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: An empty name gives nothing back
  ansible.builtin.command: "{{ owner_play }}/take_over.yml -e take_over_back="
  changed_when: false
  register: owner_empty
  failed_when: owner_empty.rc == 0 or owner_empty.stdout is not search('take_over_back is empty')

- name: A removal with a mistyped name is refused
  ansible.builtin.command: "{{ owner_play }}/remove.yml --limit n3 -e stop_cluster=ordres"
  changed_when: false
  register: owner_mistyped
  failed_when: owner_mistyped.rc == 0 or owner_mistyped.stdout is not search('Nothing was stopped')

- name: Its machine still makes backups
  ansible.builtin.command: machine exec n3 systemctl is-active es-orders-job-backup.timer
  changed_when: false

- name: The inventory of another cluster does not say that it has stopped these nodes
  ansible.builtin.shell: |
    sed 's/cluster_name: orders/cluster_name: staging/; s/es-orders/es-staging/' {{ owner_folder }}/orders.yml >{{ owner_folder }}/staging.yml
    {{ owner_play | replace('orders.yml', 'staging.yml') }}/stop.yml -e stop_cluster=staging
  changed_when: false
  register: owner_other
  failed_when: owner_other.rc == 0 or owner_other.stdout is not search('es-orders-database, a service of another cluster')

- name: A copy of the inventory with another name does not replace their data
  ansible.builtin.shell: |
    sed 's/cluster_name: orders/cluster_name: staging\n    eventstore_clone_of: orders/' {{ owner_folder }}/orders.yml >{{ owner_folder }}/staging.yml
    {{ owner_play | replace('orders.yml', 'staging.yml') }}/clone.yml -e stop_cluster=staging -e backup_name=any
  changed_when: false
  register: owner_copy
  failed_when: owner_copy.rc == 0 or owner_copy.stdout is not search('other-cluster. n1. .* belongs to the service es-orders-database')
