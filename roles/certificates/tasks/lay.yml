# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the certificates of this host's nodes
  eventstore.cluster.es_step:
    run: certificates.install
    part: "{{ certificates_part }}"
    renew_days: "{{ certificates_renew_days }}"
  when: preflight_plan.hosts[inventory_hostname].certificates is mapping
