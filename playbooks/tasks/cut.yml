# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook clone, which needs a backup to replace the passwords in: derives and verifies one that ends at restore_until.
- name: Cut a copy of the log
  eventstore.cluster.es_cut:
    step: derive
    cluster: "{{ eventstore_clone_of }}"
    target: "{{ preflight_plan.cluster_name }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    fetch: "{{ eventstore_backup_fetch | default('backups') }}"
    data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') }}"
    offer: "{{ __restore_plan.offer }}"
    version: "{{ preflight_plan.version }}"
  register: __clone_cut

- name: Start a node with that copy
  eventstore.cluster.es_backup_proof:
    path: "{{ eventstore_backup_dir | default(omit) }}"
    cluster: "{{ eventstore_clone_of }}"
    backup: "{{ __clone_cut.backup }}"
    executable: "{{ preflight_plan.hosts[inventory_hostname].software.home }}/{{ preflight_plan.hosts[inventory_hostname].software.executable }}"
    version: "{{ preflight_plan.version }}"
    # Without Db, this does not count as the machine's last verification.
    options: "{{ preflight_plan.hosts[inventory_hostname].nodes[0].options | dict2items | rejectattr('key', 'eq', 'Db') | items2dict }}"
    environment: "{{ preflight_plan.hosts[inventory_hostname].nodes[0].environment }}"
    timeout: "{{ lookup('eventstore.cluster.es_option', 'backup_timeout') if backup_timeout is defined else omit }}"
