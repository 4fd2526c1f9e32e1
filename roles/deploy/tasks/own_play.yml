# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Deploy the cluster as playbook site does
  vars: # not in vars/main.yml, from where later roles of the play would get them
    preflight_playbook: site
  block:
    - name: Check the play
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: play.yml

    - name: Plan the cluster
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: plan.yml
      vars:
        __preflight_anew: true
        __preflight_like: site
      ignore_errors: false # the play may have it, and the next task would then deploy what was refused

    - name: Deploy the cluster
      ansible.builtin.import_tasks: deploy.yml
