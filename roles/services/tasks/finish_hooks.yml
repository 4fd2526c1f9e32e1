# SPDX-License-Identifier: GPL-3.0-or-later
---
# Include this file, do not import it: the other hosts must stay outside of the blocks, or Ansible sends them into a rescue too.
# All hosts run confirm_hooks.yml afterwards.
#
# before_hooks.yml writes a marker on the host, and after_hooks.yml removes it. A run that finds one tries the hooks "after":
# - If they succeed, it goes on.
# - If they fail, it repeats "before" and "after" together, and stops if that fails too.
# - If they fail, the earlier run had failed in a hook "before", and the host still needs its restart, it leaves the hooks until
#   that restart. With upgrade_pause, it repeats both kinds at once, because it may never reach that host.
# - If it has other hooks "after" than the marker names, it warns, and leaves the marker for a run that has them.
- name: Record which hosts wait for these hooks
  eventstore.cluster.es_step: {run: hooks.resume}
  register: services_resumed
  any_errors_fatal: true

- name: Finish the hooks of an earlier run
  any_errors_fatal: true # no other host may be taken out of service
  block:
    - name: Try the hooks after the restart alone
      any_errors_fatal: false # Ansible would fail the other hosts even though the failure is rescued
      when: services_resumed.tries_after
      block:
        - name: Run the hooks after the restart
          ansible.builtin.include_tasks: after_hooks.yml # an import would overwrite services_hooks even if it is skipped
      rescue:
        # Ansible keeps both variables, and does not set them if an include fails.
        - name: Keep this failure out of the report of a later one
          ansible.builtin.set_fact:
            ansible_failed_task: {}
            ansible_failed_result: {}

    - name: Decide whether the hooks are repeated, or wait for this host's turn
      eventstore.cluster.es_step:
        run: hooks.review
        are_turns_over: "{{ services_turns_are_over | default(false) }}"
      register: services_hooks

    - name: Repeat both kinds of hooks, because those after the restart can depend on the others
      ansible.builtin.include_tasks: repeat_hooks.yml
      when: services_hooks.repeats
  rescue:
    - name: Report that the hooks are still unfinished
      eventstore.cluster.es_step: {run: hooks.give_up}
