# SPDX-License-Identifier: GPL-3.0-or-later
---
# The new host gets no configuration yet, so nothing can start its node.
- name: Install the software and the certificates on the second host
  eventstore.cluster.es_machine:
    parts: [software, certificates]
  when: inventory_hostname == scaling_step.host

- name: Back up the single node
  eventstore.cluster.es_backup:
    name: "{{ inventory_hostname }}/{{ __scaling_node.name }}"
    data: "{{ __scaling_node.options.Db }}"
    index: "{{ __scaling_node.options.Index | default(omit) }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    keep: "{{ eventstore_backup_keep | default(omit) }}"
    cluster: "{{ preflight_plan.cluster | combine({'break_lease': break_lease | default(none)}) }}"
  register: scaling_backup
  when: inventory_hostname in scaling_step.others

- name: Copy the backup to the second host
  eventstore.cluster.es_restore:
    <<: &backup
      name: "{{ inventory_hostname }}/{{ __scaling_node.name }}"
      backup: "{{ hostvars[scaling_step.others[0]].scaling_backup.directory | basename }}"
      path: "{{ eventstore_backup_dir | default(omit) }}"
      data: "{{ __scaling_node.options.Db }}"
      index: "{{ __scaling_node.options.Index | default(omit) }}"
      version: "{{ preflight_plan.version }}"
      cluster: "{{ preflight_plan.cluster }}"
    state: received
    origin:
      host: "{{ scaling_step.others[0] }}"
      path: "{{ hostvars[scaling_step.others[0]].scaling_backup.directory | dirname | dirname }}"
  register: scaling_received
  when: inventory_hostname == scaling_step.host

- name: Copy the backup to the controller, if the hosts are not reached with OpenSSH
  eventstore.cluster.es_restore:
    <<: *backup
    state: fetched
    fetch: "{{ __scaling_relay }}"
  when: inventory_hostname in scaling_step.others and not hostvars[scaling_step.host].scaling_received.received

- name: Restore the backup on the second host
  eventstore.cluster.es_restore:
    <<: *backup
    fetch: "{{ __scaling_relay }}"
  when: inventory_hostname == scaling_step.host
