# SPDX-License-Identifier: GPL-3.0-or-later
---
# Replaces the certificates of a running cluster with those in eventstore_certificates, without a restart. Clients can keep writing. After an interruption, run
# it again.
#   -e renew_days=<days>   also replaces certificates signed by your own CA that are valid for fewer days (default: 30)
# To change the CA, put its new root certificate next to the old one, make all clients trust it, and run this. Then remove the old one and run this again.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: renew_certificates

- name: Distribute the trusted CAs to all nodes
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  vars: &deployed
    certificates_keep_account: true # another account in the inventory stays pending
  tasks:
    - name: Check that no other service runs this cluster's nodes
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: others
      any_errors_fatal: false # the next task ends the play, and says how to continue

    - name: Check that no host has dropped out
      eventstore.cluster.es_refuse:
        msg: "{{ __renew_dropped | join(', ') }} could not be checked. The error is above. Nothing was changed."
        remedies:
          - purpose: To renew the certificates of the other hosts
            commands: [{again: true, limit: "{{ ansible_play_hosts }}"}]
      vars:
        __renew_dropped: "{{ ansible_play_hosts_all | reject('in', ansible_play_hosts) }}"
      when: __renew_dropped | length > 0
      run_once: true

    - name: Check the certificates of all hosts
      ansible.builtin.import_role:
        name: eventstore.cluster.certificates
        tasks_from: check

    - name: Query every node
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
        await_election: true
      register: renew_before
      run_once: true

    # Without a quorum there is nothing to lose, and nodes whose certificates have expired need new ones at once.
    - name: Install the CAs on each host
      ansible.builtin.import_role:
        name: eventstore.cluster.certificates
        tasks_from: lay
      vars:
        certificates_part: "{{ 'authorities' if ansible_facts.es_gossip.has_quorum or ansible_facts.es_gossip.is_stalled else 'all' }}"

    - name: Find the nodes that need a reload
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service

    - name: Reload these nodes
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: reload

- name: Replace the certificates one by one
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  serial: 1
  vars: *deployed
  tasks:
    - name: Replace the certificate of this host
      ansible.builtin.import_role:
        name: eventstore.cluster.certificates
        tasks_from: lay
      vars:
        certificates_part: certificate
        certificates_renew_days: "{{ lookup('eventstore.cluster.es_option', 'renew_days') | round(0, 'ceil') | int }}"

    - name: Reload this node
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service
      vars:
        services_state: reloaded
      when: certificates_result is changed and not ansible_check_mode

- name: Remove trust in the old CAs
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  vars: *deployed
  tasks:
    - name: Remove CAs that are no longer in the folder
      ansible.builtin.import_role:
        name: eventstore.cluster.certificates
        tasks_from: lay
      vars:
        # In a dry run, the nodes have not got the new root, and would refuse the new certificate.
        certificates_part: "{{ 'certificate' if ansible_check_mode and certificates_result is changed else 'all' }}"

    - name: Check that each node serves its certificate, and trusts the CAs of the host
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service

    - name: Reload the nodes that serve an old certificate
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: reload

    - name: Wait until the nodes are in sync
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_timeout: 180 # nodes that had lost each other elect a leader first

    - name: Check that each node serves its certificate
      eventstore.cluster.es_refuse:
        msg: >-
          {{ renew_others | join(', ') }}: the host has a new certificate, but its node serves another one. Run this playbook again. If it fails again, read
          the log of the node.
      vars:
        renew_asked: "{{ ansible_facts.es_gossip }}"
        <<: &compared # machines whose nodes did not serve the certificate of the machine when they were asked
          renew_seen: "{{ renew_asked.views | selectattr('certificate') }}"
          renew_served: "{{ renew_seen | map(attribute='host') | zip(renew_seen | map(attribute='certificate.thumbprint')) | map('join', ' ') }}"
          renew_planned: "{{ preflight_plan.hosts | dict2items | selectattr('value.certificates') }}"
          renew_machines: "{{ renew_planned | map(attribute='key') | select('in', ansible_play_hosts) }}"
          renew_files: "{{ renew_machines | map('extract', hostvars, ['certificates_result', 'certificate']) }}"
          renew_wanted: "{{ renew_machines | zip(renew_files | map(attribute='thumbprint')) | map('join', ' ') }}"
          renew_others: "{{ renew_wanted | reject('in', renew_served) | map('split') | map('first') }}"
      when:
        - renew_others | length > 0
        - not ansible_check_mode
      run_once: true

    - name: Show which certificates are new
      eventstore.cluster.es_report:
        outcome:
          - "{{ preflight_plan.cluster_name }}: {{ renew_done if renew_others | length > 0 else renew_nothing if renew_machines | length > 0
            else 'nothing to renew: the collection manages no certificates on these hosts' }}"
      vars:
        <<: *compared
        renew_asked: "{{ renew_before.ansible_facts.es_gossip }}"
        renew_done: "{{ 'would be renewed' if ansible_check_mode else 'renewed' }} on {{ renew_others | join(', ') }}"
        renew_left: "{{ (renew_files | map(attribute='not_after') | min | to_datetime('%Y-%m-%dT%H:%M:%SZ') - now(utc=true)).days }}"
        renew_nothing: >-
          nothing to renew: {{ renew_left }} days left. To replace certificates earlier, put new ones into eventstore_certificates; those of your own CA
          are signed again by the same command with `-e renew_days={{ renew_left | int + 2 }}`
      run_once: true
