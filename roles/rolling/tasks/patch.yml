# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1, as its last role.
- name: Finish the hooks of an earlier run, unless that is done
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: resume_hooks.yml
  when: services_hooks is undefined

- name: Skip this host if it is up to date
  ansible.builtin.meta: end_batch
  when: not rolling_patch | bool or inventory_hostname in __rolling_patched

- name: Take over this host
  block:
    - name: Ask which node is leader
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
        await_election: true
        await_logs: false # the stop judges them

    - name: Defer the leader's host
      when:
        - not rolling_last_turn | bool
        - (ansible_facts.es_gossip.master or {}).host | default('') == inventory_hostname
      block:
        # The name is that under which role services registers a machine's turn.
        - name: Record that the leader's host is deferred # noqa: var-naming[no-role-prefix]
          ansible.builtin.set_fact:
            services_patched: {postponed: true}

        - name: Skip the leader's host
          ansible.builtin.meta: end_batch

    - name: Update this host
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: "{{ 'turn' if eventstore_turn | default({}) | list | difference(['patch']) else 'patch' }}" # without hooks, none is skipped
      vars:
        services_middle: patch.yml
  rescue:
    - name: Show the cluster, and stop the playbook
      ansible.builtin.import_tasks: patch_failed.yml
