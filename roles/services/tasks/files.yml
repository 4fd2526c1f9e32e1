# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set up the backup repository and the firewall, and store the generated secrets
  eventstore.cluster.es_step:
    run: deploy.prepare_files
    suffix: "{{ services_suffix }}"
    starts: "{{ __services_starts | default(false) }}"
  register: __services_prepared

- name: Derive the configuration from the plan
  eventstore.cluster.es_step: {run: deploy.describe_files}
  when: __services_prepared.is_needed
  register: __services_configuration
  no_log: true # options can be secrets

# The files are those of the nodes, and of the manager with its list of nodes. Either all of them change, or none does.
- name: Write the server configuration
  eventstore.cluster.es_config:
    version: "{{ __services_configuration.version }}"
    files: "{{ __services_configuration.files }}"
    exclusive: "{{ __services_configuration.exclusive }}"
    backup: "{{ __services_configuration.backup }}"
  vars: &deploying
    __services_deploys: true # see plugin_utils/steps/named_tasks.py
  when: __services_prepared.is_needed

- name: Reserve the URLs of the servers, on Windows before version 20.6
  eventstore.cluster.es_urlacl:
    urls: "{{ __services_prepared.urls }}"
    user: "{{ __services_prepared.user | default(omit) }}"
  vars: *deploying
  when: __services_prepared.urls | length > 0
