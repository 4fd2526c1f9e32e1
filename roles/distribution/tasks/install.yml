# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the account of the services
  eventstore.cluster.es_step:
    run: deploy.prepare_software
    copy_of: "{{ distribution_copy_of | default(omit, true) }}"
  register: __distribution_prepared

- name: Install the server and the manager, and create their directories
  eventstore.cluster.es_distribution:
    home: "{{ __distribution_call.home }}"
    executable: "{{ __distribution_call.executable }}"
    src: "{{ __distribution_call.src | default(omit) }}"
    url: "{{ __distribution_planned.archive if __distribution_prepared.has_url else omit }}" # it can hold a token
    package: "{{ __distribution_call.package | default(omit) }}"
    copy_of: "{{ __distribution_call.copy_of | default(omit) }}"
    checksum: "{{ __distribution_call.checksum | default(omit) }}"
    keep_versions: "{{ __distribution_call.keep_versions | default(omit) }}"
    programs: "{{ __distribution_call.programs }}"
    config_dir: "{{ __distribution_call.config_dir }}"
    directories: "{{ __distribution_call.directories }}"
    owner: "{{ __distribution_call.owner | default(omit) }}"
    group: "{{ __distribution_call.group | default(omit) }}"
  vars:
    __distribution_call: "{{ __distribution_prepared.arguments }}"
    __distribution_planned: "{{ preflight_plan.hosts[inventory_hostname].software }}"
    __distribution_deploys: true # see plugin_utils/steps/named_tasks.py
  when: __distribution_prepared.is_needed
