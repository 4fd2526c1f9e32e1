# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the version and write its configuration next to the one in use
  eventstore.cluster.es_machine:
    parts: [software, certificates, files]
    copy_of: "{{ distribution_copy_of | default(omit, true) }}"
    suffix: ".{{ __upgrade_version }}"
  when: __upgrade_waits
