# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks restore and clone, after find_backup.yml. With --limit, the other nodes keep all events, so that nothing has to be noted.
- name: Decide whether this restore begins or continues
  ansible.builtin.set_fact:
    restore_source: "{{ restore_named }}"
    restore_step: "{{ {'history': '', 'is_put': false, 'problems': []} if restore_others else preflight_plan
      | eventstore.cluster.es_restore_step(hostvars, restore_named, again=restore_again | default(''), until=restore_until | default(''),
      clone=services_hold == 'clone') }}"
  vars:
    restore_named: "{{ restore_source if clone_backup is defined else restore_backup }}"
  run_once: true

- name: Check that this backup was not restored before
  eventstore.cluster.es_refuse:
    problems: "{{ restore_step.problems }}"
  when: restore_step.problems | length > 0
  run_once: true
