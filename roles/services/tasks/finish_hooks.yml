# SPDX-License-Identifier: GPL-3.0-or-later
---
# Include this file, do not import it: the other hosts must stay outside of the blocks, or Ansible sends them into a rescue too.
# All hosts run confirm_hooks.yml afterwards.
- name: Record which hosts wait for these hooks
  ansible.builtin.set_fact:
    services_waiting_for_hooks: "{{ ansible_play_hosts }}"

- name: Finish the hooks of an earlier run
  any_errors_fatal: true # no other host may be taken out of service
  block:
    - name: Try the hooks after the restart alone
      any_errors_fatal: false # Ansible would fail the other hosts even though the failure is rescued
      when: services_hooks.files.before | default([]) | length > 0 or services_hooks.can_defer | default(false)
      block:
        - name: Run the hooks after the restart
          ansible.builtin.include_tasks: after_hooks.yml # an import would overwrite services_hooks even if it is skipped
      rescue:
        # Ansible keeps both variables, and does not set them if an include fails.
        - name: Keep this failure out of the report of a later one
          ansible.builtin.set_fact:
            ansible_failed_task: {}
            ansible_failed_result: {failed: true, msg: see the output of Ansible}

    - name: Repeat both kinds of hooks, because those after the restart can depend on the others
      ansible.builtin.include_tasks: repeat_hooks.yml
      when:
        - services_hooks.is_unfinished | default(true)
        - services_turns_are_over | default(false) or not services_hooks.can_defer | default(false)

    # They may need the restart itself, as a test of the new version does.
    - name: Leave the hooks to this host's turn, which the earlier run did not get to
      ansible.builtin.set_fact:
        services_hooks: "{{ services_hooks | combine({'can_defer': false}) }}"
      when: services_hooks.is_unfinished
  rescue:
    - name: Report that the hooks are still unfinished
      eventstore.cluster.es_refuse:
        msg: The 'after' hooks that an earlier run left unfinished on {{ inventory_hostname }} have failed again. The error is above.
        remedies: "{{ services_hooks.remedies | default([]) }}"
