# SPDX-License-Identifier: GPL-3.0-or-later
---
# In the last turn, more than one machine is left only if another node became leader in the meantime.
- name: Take over this host
  block:
    - name: Restart this host
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: in_turn
      vars:
        services_state: restarted
        services_redefine: [environment]
        services_only: "{{ rolling_services | default(__rolling_wanted) }}"
  rescue:
    - name: Show the cluster, and stop the playbook
      ansible.builtin.include_role:
        name: eventstore.cluster.quorum
        tasks_from: failed
      vars:
        quorum_done: "{{ 'restarted' if rolling_all | default('') else 'restarted as needed' }}"
        quorum_reached: "{{ __rolling_plan.wanted | dict2items | rejectattr('value') | map(attribute='key') }}"
