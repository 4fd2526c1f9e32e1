# SPDX-License-Identifier: GPL-3.0-or-later
---
# For update.yml, which has just asked the guard. A task that names ansible.windows would need that collection on Linux, too.
- name: Reboot Windows
  eventstore.cluster.es_patch:
    update: false
    installed: "{{ services_patched.updates }}"
    # Windows installs a part of the updates while it boots.
    reboot_timeout: "{{ lookup('eventstore.cluster.es_option', 'patch_reboot_timeout') | default(1800, true) | int }}"

- name: Check that no update is pending after the reboot
  ansible.builtin.fail:
    msg: "Windows still asks for a reboot before it installs {{ services_patched.after_reboot | join(', ') }}. Read the history of Windows Update."
  when:
    - services_patched.after_reboot | length > 0
    - services_has_rebooted | default(false)

- name: Install the updates that had to wait for the reboot
  ansible.builtin.include_tasks: update.yml
  vars:
    services_has_rebooted: true
  when: services_patched.after_reboot | length > 0
