# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the operator's updates
  ansible.builtin.include_tasks: "{{ services_file }}"
  loop: "{{ services_updates.files.patch | default([]) }}"
  loop_control:
    loop_var: services_file

- name: Install operating system updates and check whether a reboot is required
  eventstore.cluster.es_patch:
    update: "{{ eventstore_turn.patch | default([]) | length == 0 }}"
  register: services_patched

# A reboot keeps the node down, so es_service asks the cluster again.
- name: Make sure that the services are still stopped
  ansible.builtin.import_tasks: service.yml
  vars:
    services_state: stopped
    services_whole: true
  when: services_patched.reboot | length > 0

- name: Reboot the host
  ansible.builtin.reboot:
    reboot_timeout: "{{ lookup('eventstore.cluster.es_option', 'patch_reboot_timeout') | default(600, true) | int }}"
  when:
    - services_patched.reboot | length > 0
    - __services_host.platform == 'linux'

- name: Reboot a Windows host
  ansible.builtin.include_tasks: reboot_windows.yml
  when:
    - services_patched.reboot | length > 0
    - __services_host.platform == 'windows'
