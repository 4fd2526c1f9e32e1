# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks restore and clone. Changes nothing. Finds what is kept of restore_backup, or of the logs of restore_cluster before restore_until, and what the
# nodes lose by that. restore_preview.lines say so.
- name: Check that all nodes go back together
  eventstore.cluster.es_refuse:
    msg: >-
      Nothing was restored. The other nodes would give these machines all later events again.
    remedies:
      - purpose: To take all nodes back
        commands: [{again: true, without_limit: true}]
  when: restore_until is defined and restore_others | default([]) | length > 0
  run_once: true

- name: Find out what this restore does
  when: restore_others | default([]) | length == 0
  block:
    - name: Read the logs of each machine
      eventstore.cluster.es_cut:
        <<: &asked
          cluster: "{{ restore_cluster }}"
          target: "{{ preflight_plan.cluster_name }}"
          backup: "{{ restore_backup }}"
          until: "{{ restore_until | string if restore_until is defined else omit }}"
        step: survey
        path: "{{ eventstore_backup_dir | default(omit) }}"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') }}"
      register: restore_survey

    - name: Choose the log to restore
      eventstore.cluster.es_cut:
        <<: *asked
        step: choose
        fetch: "{{ eventstore_backup_fetch | default('backups') }}"
        history: "{{ restore_step.history }}"
        registered: restore_survey
      register: restore_choice
      run_once: true

    - name: Count the events that would be dropped
      eventstore.cluster.es_cut:
        step: compare
        cluster: "{{ restore_cluster }}"
        data: ["{{ restore_choice.longest.directory }}"]
        offer: "{{ restore_choice.offer }}"
      when: inventory_hostname == restore_choice.longest.machine | default('')
      register: restore_loss

    - name: Note what this restore does
      ansible.builtin.set_fact:
        restore_preview:
          lines: "{{ restore_choice.lines + restore_counted.lines | default([]) }}"
          counted: "{{ restore_counted }}"
      vars:
        restore_counted: "{{ hostvars[restore_choice.longest.machine].restore_loss if restore_choice.longest is defined else {} }}"
      run_once: true

    - name: Show what this restore does
      eventstore.cluster.es_report:
        outcome: "{{ restore_preview.lines }}"
      when: ansible_check_mode or stop_cluster | default('') == preflight_plan.cluster_name # else the refusal shows it
      run_once: true
