# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the files on all hosts
  any_errors_fatal: true # no node starts unless all machines have their files
  block:
    - name: Check the hosts as playbook site does
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_certificates: true
        preflight_only_version: false
        preflight_playbook: site

    - name: Install the software, and write the files
      eventstore.cluster.es_step: {run: deploy.install}

- name: Start the services, and remove the staged files
  ansible.builtin.import_tasks: deploy.yml
