# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set the users
  eventstore.cluster.es_user:
    cluster: "{{ preflight_plan.cluster }}"
    user: "{{ eventstore_admin_user | default(omit) }}"
    password: "{{ eventstore_admin_password | default('') }}"
    users: "{{ eventstore_users | default([]) }}"
  register: users_set
  run_once: true

- name: Check that no default password works
  eventstore.cluster.es_refuse:
    msg: >-
      {{ users_set.default_passwords | join(' and ') }}: the password is still changeit, which everyone knows.
      Add {{ users_set.default_passwords | join(' and ') }} with another password to eventstore_users, and run this again.
  when: users_set.default_passwords | length > 0
  run_once: true
