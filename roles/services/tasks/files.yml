# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the server configuration
  eventstore.cluster.es_machine:
    parts: [files]
    suffix: "{{ services_suffix }}"
