# SPDX-License-Identifier: GPL-3.0-or-later
---
# The running servers are not affected.
- name: Install the version and write its configuration next to the one in use
  eventstore.cluster.es_step:
    run: upgrade.stage
    copy_of: "{{ distribution_copy_of | default(omit, true) }}"
  when: inventory_hostname in upgrade_decision.changing

- name: Note which projections run, and where the log ends
  eventstore.cluster.es_step: {run: upgrade.write_note}
