# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Do to the machines what happens to machines
  hosts: localhost
  gather_facts: false
  vars_files: [faults.yml]
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    VICTIM: "{{ fault_victim | default('') }}"
    PYTHONPATH: "{{ lookup('ansible.builtin.env', 'LAB') | dirname }}"
  tasks:
    - name: Plan the cluster
      ansible.builtin.set_fact:
        preflight_plan: "{{ groups['eventstore'] | eventstore.cluster.es_plan(hostvars) }}"

    - name: Append events all the time
      ansible.builtin.shell: |
        python3 -m tests.support.writer append {{ faults_log }} {{ faults_clients }} </dev/null >/dev/null 2>&1 &
        echo $!
      changed_when: true
      register: faults_writer

    - name: One fault after the other
      ansible.builtin.include_tasks: fault.yml
      loop: "{{ faults }}"
      loop_control:
        loop_var: fault
        label: "{{ fault.name }}"
      when: fault.name is search(lookup('ansible.builtin.env', 'FAULTS'))

    - name: Stop appending
      ansible.builtin.command: kill {{ faults_writer.stdout }}
      changed_when: true

    - name: Nothing that was acknowledged is lost, on any node
      ansible.builtin.command: python3 -m tests.support.writer check {{ faults_log }} {{ faults_clients }}
      changed_when: false
      register: faults_check
      until: faults_check is succeeded  # the last event reaches the followers a moment after it was acknowledged
      retries: 5
      delay: 1

    - name: Faults that lose what is appended
      ansible.builtin.include_tasks: fault.yml
      loop: "{{ faults_without_appends }}"
      loop_control:
        loop_var: fault
        label: "{{ fault.name }}"
      when: fault.name is search(lookup('ansible.builtin.env', 'FAULTS'))

    - name: Show before, during and after
      ansible.builtin.debug:
        msg: "{{ faults_figures | default([]) }}"

    - name: Everything was as it had to be
      ansible.builtin.fail:
        msg: "{{ faults_failed }}"
      when: faults_failed is defined
