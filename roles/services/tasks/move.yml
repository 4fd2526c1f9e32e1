# SPDX-License-Identifier: GPL-3.0-or-later
---
# The work of a turn in playbook move_data, and the same for a host whose nodes are down already.
- name: Move the data while the services are stopped
  block:
    - name: Stop the services of this host, if all other nodes are in sync
      eventstore.cluster.es_step: {run: move.stop}
      register: services_results

    - name: Copy the rest of the data to the planned directories
      eventstore.cluster.es_step: {run: move.copy_rest}

    - name: Write the server configuration
      eventstore.cluster.es_step: {run: deploy.write_files}

    - name: Point the timers at the new directories
      eventstore.cluster.es_step: {run: timers.set_up, only_if_used: true}
  rescue:
    - name: Start this host's services again if it is reachable
      eventstore.cluster.es_step: {run: move.start_after_failure}
      register: services_results
      ignore_unreachable: true

    - name: Pass the failure on
      eventstore.cluster.es_step: {run: turn.pass_on}

- name: Start the services, and wait until their nodes are in sync
  eventstore.cluster.es_step: {run: move.rejoin}
  register: services_results
