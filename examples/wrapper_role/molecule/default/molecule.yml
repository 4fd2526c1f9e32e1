# SPDX-License-Identifier: GPL-3.0-or-later
---
prerun: false
dependency:
  name: galaxy
  enabled: false
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
scenario:
  test_sequence: [converge, idempotence, verify, destroy]
