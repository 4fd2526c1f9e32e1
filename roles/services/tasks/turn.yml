# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start, stop or restart the services of this host, between the hooks
  ansible.builtin.import_tasks: take_turn.yml
  vars:
    services_decides: turn.begin
    services_work: service.yml

- name: Finish the creation of a new cluster
  ansible.builtin.import_tasks: first_access.yml
