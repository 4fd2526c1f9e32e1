# SPDX-License-Identifier: GPL-3.0-or-later
---
# Sets the users of the database, and replaces the default passwords. Works over HTTP only, and changes only what differs.
#   eventstore_admin_password   password of eventstore_admin_user; replaces the default password
#   eventstore_users            the users, including ops, as in option users of es_user; keep both variables in a vault
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: users

- name: Set the users of the database
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: false
  tasks:
    - name: Set the users
      ansible.builtin.import_tasks: tasks/users.yml

    - name: Show the result
      eventstore.cluster.es_report:
        outcome: "{{ [users_shown or 'The users are as they should be', users_advice if users_rotated and users_scheduled else [],
          users_pending if users_set.restart_required else []] | flatten }}"
      vars:
        users_pending: "Restart required for the changes to {{ users_set.restart_required | join(', ') }}. See the warning above."
        users_advice: >-
          The scheduled scavenge has its own copy of the password. Set eventstore_admin_password to the new one, and run
          `ansible-playbook eventstore.cluster.site`.
        users_rotated: "{{ eventstore_users | default([], true) | selectattr('name', 'eq', eventstore_admin_user | default('admin'))
          | map(attribute='password', default='') | select | map('string') | reject('eq', eventstore_admin_password | default('') | string)
          | list | length > 0 }}"
        users_scheduled: "{{ preflight_plan.hosts | map('extract', hostvars) | map(attribute='eventstore_scavenge_schedule', default='') | select | list
          | length > 0 }}"
        users_shown: "{{ users_set.changes | map('regex_replace', ' password$', ' password set') | map('regex_replace', '^([^:]+): ', users_told) }}"
        users_told: "{{ '\\1 would be changed: ' if ansible_check_mode else '\\1: ' }}"
      run_once: true
