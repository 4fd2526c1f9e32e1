# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the backup from the controller
  ansible.builtin.file:
    path: "{{ __scaling_relay }}"
    state: absent
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  delegate_to: localhost
  run_once: true

- name: Start the second node, which cannot elect a leader by itself
  when: inventory_hostname == scaling_step.host
  block:
    - name: Give its data the history of the single node
      eventstore.cluster.es_promotion:
        state: marked
        history: "{{ scaling_step.history }}"

    - name: Write its configuration
      eventstore.cluster.es_machine:
        parts: [software, certificates, files]

    - name: Start it
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service.yml
      vars:
        services_state: started
        services_redefine: [all]
        services_override: "" # with it, es_service would not check the ClusterSize
