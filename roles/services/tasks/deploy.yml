# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the configuration of this host
  ansible.builtin.import_tasks: files.yml
  vars:
    services_suffix: ""
    __services_starts: true

- name: Prepare the start of the services
  eventstore.cluster.es_step: {run: deploy_services.prepare}
  register: __services_start

- name: Tell the metrics exporter which nodes to watch
  eventstore.cluster.es_watchdog:
    path: "{{ __services_start.watchdog.path }}"
    nodes: "{{ __services_start.watchdog.nodes }}"
  vars:
    __services_deploys: true # see plugin_utils/steps/named_tasks.py
  when: __services_start.watchdog | length > 0

# It restarts nothing. A node that runs with other files has restart_needed in its result.
- name: Install and start the manager, or else each node
  eventstore.cluster.es_service:
    name: "{{ item }}"
    state: "{{ __services_call.state }}"
    kind: "{{ __services_call.kind }}"
    provider: "{{ __services_call.provider }}"
    version: "{{ __services_call.version }}"
    executable: "{{ __services_call.executable }}"
    wrapper: "{{ __services_call.wrapper | default(omit) }}"
    config: "{{ __services_call.config }}"
    arguments: "{{ __services_call.arguments }}"
    environment: "{{ (__services_planned | selectattr('service', 'eq', item) | first).environment }}" # it can hold secrets
    user: "{{ __services_call.user | default(omit) }}"
    group: "{{ __services_call.group | default(omit) }}"
    writable: "{{ __services_call.writable }}"
    run_dir: "{{ __services_call.run_dir | default(omit) }}"
    enabled: "{{ __services_call.enabled | default(omit) }}"
    timeout: "{{ __services_call.timeout | default(omit) }}"
    reset_connections: "{{ __services_call.reset_connections | default(omit) }}"
    internal: "{{ __services_call.internal }}"
    cluster: "{{ __services_call.cluster | default(omit) }}"
    start_empty: "{{ __services_call.start_empty }}"
  loop: "{{ __services_start.services | list }}"
  vars:
    __services_call: "{{ __services_start.services[item] }}"
    __services_own: "{{ preflight_plan.hosts[inventory_hostname] }}"
    __services_planned: "{{ [__services_own.manager] if __services_own.manager else __services_own.nodes }}"
    __services_deploys: true
  register: services_results

- name: Reload what needs no restart, and set up the exporter and the timers
  eventstore.cluster.es_step: {run: deploy_services.finish}
  register: __services_finished

- name: Keep the results for the summary of the play
  ansible.builtin.set_fact:
    services_results: "{{ __services_finished.summary }}"
