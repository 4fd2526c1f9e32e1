# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks restore and clone. With --limit, the other nodes keep all events, so that nothing has to be noted.
- name: Decide whether this restore begins or continues
  ansible.builtin.set_fact:
    restore_step: "{{ {'history': '', 'is_put': false, 'problems': []} if restore_is_partial else preflight_plan
      | eventstore.cluster.es_restore_step(hostvars, backup_name | default(''), again=restore_again | default(''), until=restore_until | default(''),
      clone=services_hold == 'clone') }}"
  vars:
    restore_is_partial: "{{ preflight_plan.hosts | difference(ansible_play_hosts_all) | length > 0 }}"
  run_once: true

- name: Check that this backup was not restored before
  ansible.builtin.fail:
    msg: "{{ restore_step.problems | eventstore.cluster.es_problems }}"
  when: restore_step.problems | length > 0
  run_once: true
