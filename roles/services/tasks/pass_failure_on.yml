# SPDX-License-Identifier: GPL-3.0-or-later
---
# The end of a rescue that only cleans up. Ansible has shown the error, so it is not repeated; quorum/tasks/failed.yml reads the note.
- name: Record the failure
  ansible.builtin.set_fact:
    services_failure:
      task: "{{ ansible_failed_task.name }}"
      error: "{{ ansible_failed_result | eventstore.cluster.es_problems }}"
      codes: "{{ ansible_failed_result.results | default([ansible_failed_result]) | map(attribute='codes', default=[]) | flatten | unique }}"
  when: ansible_failed_task.name != 'Pass the failure on'

- name: Pass the failure on
  ansible.builtin.fail:
    msg: "The task '{{ services_failure.task }}' has failed. Its error is above.{{ services_where | default('') }}{{ services_codes }}"
  vars:
    services_codes: "{{ ' [' ~ services_failure.codes | join(', ') ~ ']' if services_failure.codes else '' }}" # for an operator's rescue
