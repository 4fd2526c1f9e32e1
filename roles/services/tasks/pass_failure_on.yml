# SPDX-License-Identifier: GPL-3.0-or-later
---
# The end of a rescue that only cleans up. Ansible has shown the error, so it is not repeated; quorum/tasks/failed.yml reads the note.
- name: Record the failure
  ansible.builtin.set_fact:
    services_failure:
      # A task of a hook may have no name.
      task: "{{ ansible_failed_task.name | default(ansible_failed_task.action, true) if ansible_failed_task | default({}) else '' }}"
      error: "{{ services_failed | eventstore.cluster.es_problems }}"
      codes: "{{ services_failed.results | default([services_failed]) | map(attribute='codes', default=[]) | flatten | unique }}"
  vars:
    # Ansible sets neither variable if an include fails, or if any_errors_fatal sends a host into the rescue for another's failure.
    services_failed: "{{ ansible_failed_result | default({'failed': true, 'msg': 'see the output of Ansible'}) }}"
  when: ansible_failed_task.name | default('') != 'Pass the failure on'

- name: Pass the failure on
  ansible.builtin.fail:
    msg: "{{ services_what }} has failed. Its error is above.{{ services_where | default('') }}{{ services_codes }}"
  vars:
    services_what: "{{ \"The task '\" ~ services_failure.task ~ \"'\" if services_failure.task else services_unnamed }}"
    services_unnamed: "{{ 'An include or another host' if ansible_play_batch | difference([inventory_hostname]) else 'An include' }}"
    services_codes: "{{ ' [' ~ services_failure.codes | join(', ') ~ ']' if services_failure.codes else '' }}" # for an operator's rescue
