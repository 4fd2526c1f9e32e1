# SPDX-License-Identifier: GPL-3.0-or-later
# What is done is done to the machine of the leader, $VICTIM: the worst choice.
# quorum and problems: what es_gossip_facts has to say during the fault; of the problems, these at least.
# replaced: which of the two processes on the machine have another pid afterwards.
---
faults_log: /run/lab-hosts/acknowledged.txt
faults_clients: "{{ preflight_plan.endpoints | selectattr('kind', 'eq', 'database') | map(attribute='address') | join(' ') }}"
fault_processes: >-
  machine exec $VICTIM pgrep -af /opt/eventstore/ | sed -nE 's/^([0-9]+) [^ ]+ [^ ]*\/(es-manager|eventstored).*/\2 \1/p'
fault_state:
  has_quorum: "{{ ansible_facts.es_gossip.has_quorum }}"
  can_lose: "{{ ansible_facts.es_gossip.can_lose }}"
  nodes: "{{ ansible_facts.es_gossip.nodes_by_state }}"
  problems: "{{ ansible_facts.es_gossip.problems | map(attribute='code') | unique | join(', ') }}"
  appended: "{{ lookup('ansible.builtin.file', faults_log, errors='ignore') | default('', true) | regex_findall('\n') | length }}"
  at: "{{ '%H:%M:%S' | strftime }}"

faults:
  - name: the node is killed
    inflict: machine exec $VICTIM pkill -KILL -f '^[^ ]+ [^ ]+/eventstored '
    quorum: true
    problems: []
    replaced: [eventstored]

  - name: the manager is killed
    inflict: machine exec $VICTIM pkill -KILL -f '^[^ ]+ [^ ]+/es-manager.pyz '
    quorum: true
    problems: []
    replaced: [es-manager]

  - name: manager and node are killed
    inflict: machine exec $VICTIM pkill -KILL -f 'es-manager.pyz|eventstored'
    quorum: true
    problems: []
    replaced: [es-manager, eventstored]

  - name: the machine loses its power
    inflict: machine kill $VICTIM
    quorum: true
    problems: [no-answer]
    repair: machine start $VICTIM
    replaced: [es-manager, eventstored]

  - name: the machine hangs
    inflict: machine freeze $VICTIM
    quorum: true
    problems: [no-answer]
    repair: machine thaw $VICTIM
    replaced: []

  - name: the machine is cut off from the others
    inflict: machine cut $VICTIM
    quorum: true
    problems: [cut-off]
    repair: machine heal $VICTIM
    replaced: []

  - name: all machines start while DNS is dead
    inflict: machine dns && machine kill node1 node2 node3 && machine start node1 node2 node3
    quorum: false
    problems: [never-formed]
    repair: machine dns cluster1.eventstore.local=192.168.1.11,192.168.1.12,192.168.1.13
    replaced: [es-manager, eventstored]

  - name: the data disk is full
    inflict: machine full-disk $VICTIM
    quorum: true
    problems: [no-answer]
    repair: machine free-disk $VICTIM
    replaced: [eventstored]

  - name: the clock is five minutes ahead
    inflict: machine clock $VICTIM 300 && machine exec $VICTIM systemctl restart es-cluster1
    quorum: true
    problems: [clock-skew]
    repair: machine clock $VICTIM 0 && machine exec $VICTIM systemctl restart es-cluster1
    replaced: [es-manager, eventstored]

  - name: the node refuses to start
    inflict: machine exec $VICTIM sh -c 'echo ClusterSiez:\ 3 >>/etc/eventstore/database.yaml && systemctl restart es-cluster1'
    quorum: true
    problems: [no-answer]
    repair: machine exec $VICTIM sh -c 'sed -i /ClusterSiez/d /etc/eventstore/database.yaml && systemctl restart es-cluster1'
    replaced: [es-manager, eventstored]

# What is written to such a node is acknowledged by it alone, and is lost. Its data have to go before it comes back: else it
# wins with its later epoch, and the others refuse to cut off what they have acknowledged.
faults_without_appends:
  - name: the node believes that it is a separate cluster # without its data it is started only if it is named
    inflict: machine exec $VICTIM sh -c 'sed -i s/ClusterSize:.3/ClusterSize:\ 1/ /etc/eventstore/database.yaml && systemctl restart es-cluster1'
    quorum: false
    problems: [cluster-size-one]
    repair: >-
      machine exec $VICTIM sh -ec 'systemctl stop es-cluster1; sed -i "s/ClusterSize:.1/ClusterSize: 3/" /etc/eventstore/database.yaml;
      rm -r /var/lib/eventstore/*' && ansible-playbook -i $MOLECULE_PROJECT_DIRECTORY/molecule/shared/inventory.yml
      -i $MOLECULE_SCENARIO_DIRECTORY/inventory.yml $MOLECULE_PROJECT_DIRECTORY/playbooks/start.yml -e start_empty=$VICTIM
    replaced: [es-manager, eventstored]
