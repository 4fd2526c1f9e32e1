# SPDX-License-Identifier: GPL-3.0-or-later
---
# Deploys the cluster of the inventory, and waits until it has quorum. The next run changes only what differs, and restarts no running node.
# If an option must change on all nodes together, it only stages the files: playbooks stop and start then deploy them.
# New nodes that playbook migrate holds get their changes, and stay down.
#   -e start_empty=<host>           starts a machine without its data, if the other nodes have quorum
#   -e new_cluster=<cluster name>   lets new machines form a cluster although others may have data, which they lose when they return
#   -e renew_days=<days>            as for playbook renew_certificates, but only for nodes that playbook migrate holds
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: site

- name: Deploy the cluster and wait until it has quorum
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    preflight_playbook: site
  tasks:
    - name: Check the hosts
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_certificates: true
        preflight_may_stage: true
        preflight_sets_up: [repository, timers, passwords]

    - name: Install the software, write the files and start the services
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: deploy
      vars:
        services_parts: "{{ ['staged'] if preflight_together.staging
          else ['software', 'certificates', 'files', 'held' if 'migration' in preflight_together else 'services'] }}"

    - name: Wait until the cluster is healthy
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: healthy
        quorum_version: true
        quorum_done: "{{ 'staged' if preflight_together.staging else 'deployed' }}"
        quorum_outcome: "{{ [preflight_together.staging] | select if ansible_play_hosts_all | difference(ansible_play_hosts) | length == 0 else [] }}"
