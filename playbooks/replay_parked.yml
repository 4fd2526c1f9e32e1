# SPDX-License-Identifier: GPL-3.0-or-later
---
# Replays the parked messages of one persistent subscription, in batches. With --check it only counts them.
#   -e replay_stream=<stream>   the stream of the subscription
#   -e replay_group=<group>     the name of the group
#   -e replay_limit=<number>    replays only this many, oldest first
#   -e replay_from=<number>     replays again from this number, which an interrupted run has printed
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: replay_parked

- name: Replay parked messages
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Replay the messages and wait for their acknowledgements
      eventstore.cluster.es_step: {run: replay.run}
      run_once: true
