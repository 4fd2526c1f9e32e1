# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_pipelining: false # Ansible's default, with which the arguments of each module are written to the host
eventstore_environment: {APP_TOKEN: secret-of-the-application}
eventstore_admin_password: secret-of-admin
eventstore_users: [{name: ops, password: secret-of-ops}]
expected_markers: [/etc/eventstore/database.yaml.first-passwords]
