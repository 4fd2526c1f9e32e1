# SPDX-License-Identifier: GPL-3.0-or-later
---
# For the playbooks scale and replace.
- name: Plan the cluster, with the hosts that leave
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan
  vars:
    preflight_with_leaving: true

- name: Choose the first step
  ansible.builtin.import_tasks: scale_choose.yml

- name: Check that the secrets are this cluster's own
  eventstore.cluster.es_step: {run: changing_hosts.check_secrets}
  run_once: true

# After the inspection of the hosts, whose fence says which common name counts.
- name: Check the certificates of all hosts
  ansible.builtin.import_role:
    name: eventstore.cluster.certificates
    tasks_from: check

- name: Check that no pending change requires a full stop
  eventstore.cluster.es_step: {run: scale.refuse_staged}
  run_once: true

- name: Check that the leader can be asked to resign
  eventstore.cluster.es_step: {run: scale.try_hand_over}
  when: scale_step.hands_over
  run_once: true

- name: Check that the conversion can be finished
  ansible.builtin.include_tasks: scale_check_conversion.yml
  when: scale_step.will_convert

- name: Check that the new hosts can get their certificates and files
  eventstore.cluster.es_step: {run: scale.try_new_host}
  check_mode: true
  diff: false
  changed_when: false
  when: inventory_hostname in scale_step.joining

- name: Check that the firewall of each host can admit the others
  eventstore.cluster.es_step: {run: scale.try_firewall}
  check_mode: true
  diff: false
  changed_when: false

- name: Check that each host can ban the replaced hosts
  eventstore.cluster.es_step: {run: bans.try_shut_out}
  check_mode: true
  diff: false
  changed_when: false
  when: inventory_hostname not in scale_step.left and not ansible_check_mode

- name: Check the hooks before the first stop
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: check_hooks.yml
  vars:
    services_has_turn: "{{ not scale_step.is_done }}"

- name: Install the software on the new hosts
  eventstore.cluster.es_step: {run: scale.install_early}

- name: Open the firewall to all hosts
  eventstore.cluster.es_step: {run: scale.open_firewall}

# Before the new node starts, because its copy of the data can take hours.
- name: Shut out the addresses of replaced hosts, and admit those of the inventory
  eventstore.cluster.es_step: {run: bans.shut_out}
  when: inventory_hostname not in scale_step.left

# An interrupted run can have stopped a node whose service would start again with its host.
- name: Remove the services of hosts that have left
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: service
  vars:
    services_state: absent
  when: inventory_hostname in scale_step.left

- name: Finish the hooks of an earlier run
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  when:
    - services_hooks.is_unfinished | default(false)
    - preflight_look.running | length > 0 or inventory_hostname in scale_step.left

- name: Stop if a host has dropped out during these hooks
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: confirm_hooks.yml

- name: Run each step
  ansible.builtin.include_tasks: scale_step.yml
  when: not (scale_step.is_done or ansible_check_mode)

- name: Finish the hooks of a host that was stopped when this run began
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  vars:
    services_turns_are_over: true
  when: services_hooks.is_unfinished | default(false)

- name: Remove the timers and the exporter of hosts that have left
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: remove_jobs
  when: inventory_hostname in scale_step.removed

- name: Take the secrets from the hosts that have left
  when: scale_step.removed | length > 0
  block:
    - name: Store the generated secrets on the hosts that stay
      eventstore.cluster.es_step: {run: changing_hosts.keep_secrets}

    - name: Remove the node's key and the generated secrets
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: remove_secrets
      when: inventory_hostname in scale_step.removed

    - name: Remove the generated secrets from the data disk
      eventstore.cluster.es_step: {run: changing_hosts.remove_spare}
      when: inventory_hostname in scale_step.removed

- name: Close the firewall to the hosts that have left, and remove theirs
  eventstore.cluster.es_step: {run: scale.close_firewall}
  when: scale_step.is_done

- name: Give the other hosts the new seeds, which needs no restart
  eventstore.cluster.es_step: {run: bans.write_seeds}
  when: scale_step.is_done

- name: Set up the exporter and the timers for the new size
  eventstore.cluster.es_step: {run: scale.update_jobs}
  when: scale_step.is_done

- name: Wait until the nodes are in sync, or say what a dry run would do
  eventstore.cluster.es_step: {run: scale.finish}
  run_once: true
