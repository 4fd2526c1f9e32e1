# SPDX-License-Identifier: GPL-3.0-or-later
---
# Copies the node __backup_choice. If it is corrupt or lags, or its host is unreachable, this file includes itself for the next node.
- name: Try one node
  vars:
    __backup_host: "{{ __backup_choice.name.split('/') | first }}"
    __backup_result: "{{ hostvars[__backup_host].backup_made }}"
    # After corruption was found, no error may prevent the last attempt, which keeps the corrupt data.
    __backup_must_continue: "{{ not __backup_choice.is_last and __backup_tried.values() is any }}"
  block:
    - name: Read what is deployed
      ansible.builtin.include_role:
        name: eventstore.cluster.preflight
        tasks_from: look.yml
        apply: {ignore_unreachable: true}
      when: inventory_hostname == __backup_host and preflight_playbook | default('') == 'backup'

    - name: Use the directories of the node, also before or during a move
      ansible.builtin.set_fact:
        preflight_plan: "{{ preflight_plan | eventstore.cluster.es_deployed_plan(preflight_playbook | default('scavenge'), [__backup_host], hostvars) }}"
        backup_node: "{{ __backup_choice.name }}"
      run_once: true
      no_log: true # the plan holds every option, secret ones too

    - name: Back up the node
      eventstore.cluster.es_backup:
        name: "{{ backup_node }}"
        data: "{{ backup_options.Db }}"
        index: "{{ backup_options.Index | default(omit) }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        keep: "{{ eventstore_backup_keep | default(omit) }}"
        fetch: "{{ eventstore_backup_fetch | default(omit) }}"
        repository: "{{ (preflight_plan.hosts[inventory_hostname].config_dir ~ '/repository.json') if eventstore_backup_repository | default('') else omit }}"
        local: "{{ (eventstore_backup_dir | default('', true) or eventstore_backup_send | default('', true)) | length > 0 }}"
        claim: "{{ claim_repository | default(omit) if preflight_playbook | default('') == 'backup' else omit }}"
        event: "{{ backup_event.event }}"
        current: true
        skip_corrupt: "{{ not __backup_choice.is_last }}"
        skip_lagging: "{{ not __backup_choice.is_last }}"
        cluster: "{{ preflight_plan.cluster | combine({'break_lease': break_lease | default(none)}) }}"
      vars:
        backup_options: "{{ (preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', backup_node.split('/') | last) | first).options }}"
      register: backup_made
      ignore_errors: "{{ __backup_must_continue }}"
      ignore_unreachable: "{{ not __backup_choice.is_last }}"
      when: inventory_hostname == __backup_host

    - name: Choose another node
      ansible.builtin.set_fact:
        __backup_choice: "{{ ansible_facts.es_gossip
          | eventstore.cluster.es_backup_node(__backup_hosts | default(ansible_play_hosts, true), true, __backup_all, __backup_stored) }}"
        __backup_tried: "{{ __backup_all }}"
      vars:
        __backup_all: "{{ __backup_tried | combine({backup_node: 'corrupt_file' in __backup_result}) }}"
      when:
        - not __backup_choice.is_last and __backup_host in ansible_play_hosts
        - "'corrupt_file' in __backup_result or 'is_lagging' in __backup_result or __backup_result is unreachable
          or (__backup_result is failed and __backup_must_continue | bool)"
      register: __backup_again
      run_once: true

- name: Back up that node
  ansible.builtin.include_tasks: back_up_node.yml
  when: __backup_again is not skipped
