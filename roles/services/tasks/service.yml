# SPDX-License-Identifier: GPL-3.0-or-later
---
# Stops, starts and restarts. A deployment does not use this file: es_machine in deploy.yml calls es_service.
# services_redefine: the parts of an installed service that the caller deploys. Without it, the unit stays as it is.
# services_trial: the caller runs this in check mode, to learn whether a later stop would be refused.
- name: "{{ ('Check that the services of this host could be ' if services_trial | default(false)
    else 'Make sure that the services of this host are ') ~ services_state }}"
  eventstore.cluster.es_service:
    name: "{{ item }}"
    kind: "{{ __services_one.kind }}"
    state: "{{ services_state }}"
    provider: "{{ __services_one.provider }}"
    version: "{{ __services_one.version }}"
    executable: "{{ __services_one.executable }}"
    wrapper: "{{ __services_one.wrapper | default(omit) }}"
    config: "{{ __services_one.config }}"
    arguments: "{{ __services_one.arguments }}"
    environment: "{{ __services_one.environment }}"
    user: "{{ __services_one.user | default(omit) }}"
    group: "{{ __services_one.group | default(omit) }}"
    run_dir: "{{ __services_one.run_dir | default(omit) }}"
    timeout: "{{ __services_one.timeout }}"
    enabled: "{{ __services_one.enabled | default(omit) }}"
    reset_connections: "{{ eventstore_reset_connections | default(omit) }}"
    writable: "{{ __services_writable + services_writable }}"
    redefine: "{{ __services_redefine }}"
    cluster: "{{ __services_cluster }}"
    replaces: "{{ (services_replaces | default({}))[item] | default(omit) }}"
    start_empty: "{{ start_empty is defined and inventory_hostname in lookup('eventstore.cluster.es_option', 'start_empty') }}"
    upgrade: "{{ __services_upgrade if services_previous | default({}) else omit }}"
  loop: "{{ services_only | default(__services_names) }}" # names only: Ansible shows the items of a loop with -v and in errors
  register: services_results
  changed_when: services_results is changed and not services_trial | default(false)
