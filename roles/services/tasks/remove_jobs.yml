# SPDX-License-Identifier: GPL-3.0-or-later
---
# What runs beside the services of a machine, after they have been removed.
- name: Remove the timers of this host
  eventstore.cluster.es_step: {run: timers.remove}

- name: Remove the settings of the backup repository, whose backups stay
  eventstore.cluster.es_step: {run: repository.remove}

- name: Remove the needrestart exceptions
  eventstore.cluster.es_config:
    path: /etc/needrestart/conf.d/{{ item }}.conf
    state: absent
  loop: "{{ __services_names }}"
  when: __services_host.platform == 'linux'

- name: Remove the metrics exporter
  eventstore.cluster.es_step: {run: deploy_services.remove_exporter}
  when: __services_host.exporter is mapping
