# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks restore and clone, after preview.yml. With restore_until, it derives and verifies the backup cut_backup on one machine, while the cluster runs.
- name: Derive a backup that ends at restore_until
  when: restore_until is defined and not ansible_check_mode
  vars:
    cut_host: "{{ restore_choice.offer.machine or ansible_play_hosts | select('in', cut_able) | first }}"
    cut_able: "{{ preflight_plan.hosts | dict2items | selectattr('value.nodes') | map(attribute='key') }}"
    cut_machine: "{{ preflight_plan.hosts[inventory_hostname] }}"
  block:
    - name: Cut a copy of the log
      eventstore.cluster.es_cut:
        step: derive
        cluster: "{{ restore_cluster }}"
        target: "{{ preflight_plan.cluster_name }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        fetch: "{{ eventstore_backup_fetch | default('backups') }}"
        data: "{{ cut_machine.nodes | map(attribute='options.Db') }}"
        offer: "{{ restore_choice.offer }}"
        version: "{{ preflight_plan.version }}"
      when: inventory_hostname == cut_host
      register: cut_made

    - name: Start a node with that copy
      eventstore.cluster.es_backup_proof:
        path: "{{ eventstore_backup_dir | default(omit) }}"
        cluster: "{{ restore_cluster }}"
        backup: "{{ cut_made.backup }}"
        executable: "{{ cut_machine.software.home }}/{{ cut_machine.software.executable }}"
        version: "{{ preflight_plan.version }}"
        # Without Db, this does not count as the machine's last verification.
        options: "{{ cut_machine.nodes[0].options | dict2items | rejectattr('key', 'eq', 'Db') | items2dict }}"
        timeout: "{{ backup_timeout | default(omit) }}"
      when: inventory_hostname == cut_host

    - name: Take that copy for the restore
      ansible.builtin.set_fact:
        cut_backup: "{{ hostvars[cut_host].cut_made.backup }}"
      run_once: true
