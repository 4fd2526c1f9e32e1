# SPDX-License-Identifier: GPL-3.0-or-later
---
# Include this file for the stopped hosts that start next, and then import upgrade_progress.yml for all hosts.
- name: Start this host in the new version, and record a failure
  block:
    # Where they stayed, a reboot would start the previous version again.
    - name: Remove the managers, which the new version does not have
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: remove.yml
      vars:
        preflight_plan: "{{ upgrade_previous.plan }}"
        services_kept: "{{ upgrade_previous.plan.hosts[inventory_hostname].nodes | map(attribute='config') }}"
      when: inventory_hostname in upgrade_previous.losing_managers

    - name: Start the services in the new version
      eventstore.cluster.es_step: {run: upgrade.start}
      register: services_results
  rescue:
    - name: Record why the start failed
      eventstore.cluster.es_step: {run: upgrade.record_failure}
