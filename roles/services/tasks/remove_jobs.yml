# SPDX-License-Identifier: GPL-3.0-or-later
---
# What runs beside the services of a machine, after they have been removed.
- name: Remove the timers of this host
  eventstore.cluster.es_step: {run: timers.remove}
  when: __services_has_timers or __services_may_have_timers

- name: Remove the settings of the backup repository, whose backups stay
  eventstore.cluster.es_step: {run: repository.remove}

- name: Remove the needrestart exceptions
  eventstore.cluster.es_config:
    path: /etc/needrestart/conf.d/{{ item }}.conf
    state: absent
  loop: "{{ __services_names }}"
  when: __services_host.platform == 'linux'

- name: Remove the metrics exporter
  ansible.builtin.include_tasks: exporter_absent.yml
  when: __services_host.exporter is mapping
