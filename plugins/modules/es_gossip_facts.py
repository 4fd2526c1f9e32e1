#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_gossip_facts
short_description: Query all servers of a cluster and report whether it has quorum
version_added: 1.0.0
description:
  - Returns the state of a cluster as the fact C(es_gossip), with its leader, followers, quorum and problems.
  - The task needs no option on a Linux host with exactly one node, if it runs as root. The module then finds the
    endpoints, the cluster size and the CAs from that node, and sends the queries from there, with the node's
    certificate. If the node is stopped, its seeds are asked.
  - With O(endpoints) or O(cluster), the module runs on the controller by default, without a connection to the host of
    the task, so it works for Windows hosts too. If the controller cannot reach the servers, a Linux host of the cluster
    relays the queries; see the variable C(eventstore_query_from).
  - All servers are queried in parallel, and their answers are cross-checked. The cluster has quorum if exactly one node
    reports itself as leader, and enough nodes that this leader knows report themselves as in sync with it. The result
    is therefore correct even if a dead leader is still listed, a frozen leader looks alive to others, a seed was never
    reached, or a node runs as a separate cluster.
  - Works with 3.x to 26.2, over plain HTTP or with O(tls).
options:
  endpoints:
    description:
      - The servers to query, if O(cluster) is not given. Give all nodes, the cluster's DNS name with a port, or one or
        more managers. The plan of P(eventstore.cluster.es_plan#filter) contains a list of all servers.
      - If all endpoints are managers, the module also queries the servers that they list. Set O(cluster_size) then,
        because gossip forgets a node 30 minutes after its failure.
      - Only nodes that answer count towards the quorum. If those that were not queried or could not be read might
        complete it, the module warns with the cause, and reports the problem C(quorum-unknown).
      - Each is a string C(HOST:PORT), or a dictionary with C(address) and optionally C(name) (for messages),
        C(host), C(kind), C(internal), C(server_name) and C(cluster_size).
      - C(host) is the name of the server's host in the inventory. The facts repeat it, so that a condition can compare
        it with C(inventory_hostname). By default it is the one host that has the address, according to the inventory,
        gathered facts or DNS. If there is none or several, C(host) stays empty and the module warns.
      - C(address) is the HTTP address, the external one if a node has two. A name with several IP addresses stands for
        all of them, unless the entry has C(name), C(host) or C(internal). If the controller cannot resolve a name, a
        Linux host of the cluster does.
      - C(kind) is C(database) or C(manager). By default it is detected from the response.
      - C(internal) is the address that identifies a server in gossip, up to 5.x the internal HTTP address and later the
        advertised one. Set it if it might not appear in any response, for example for a node that may be down.
      - C(server_name) is the name or IP address that the node's certificate must cover, if that is not the host of
        C(address). It may cover C(cluster_dns) instead, if that is given too. Only with O(tls).
      - C(cluster_size) is the C(ClusterSize) with which the node runs, if that is not O(cluster_size), for example
        while the size of a cluster changes.
    type: list
    elements: raw
  cluster_size:
    description: The cluster size, as C(ClusterSize) in the configuration of the nodes. By default, the module counts
      the voting nodes in O(endpoints) and in gossip. Gossip does not show a wrong C(ClusterSize), so set the intended
      value.
    type: int
  tls:
    description: Use TLS, which nodes from 20.6 on need unless they run with C(Insecure). The certificate of each node
      must be signed by O(tls.ca), and cover the host of the endpoint or its C(server_name). This check cannot be
      switched off. With O(endpoints), no client certificate is sent.
    type: dict
    version_added: 2.0.0
    suboptions:
      ca:
        description:
          - A file with certificates of CAs in PEM or DER form, or a directory with such files whose names end
            in C(.crt), C(.cert), C(.cer), C(.pem) or C(.der). The CAs of the system are not trusted.
          - It is read on the host that sends the queries; see O(from). On the controller, a relative path is looked
            up like that of a file to copy, and in the current directory.
        type: path
        required: true
  user:
    description: Any user of the database, even without a group, for nodes that do not allow anonymous gossip requests
      (C(OverrideAnonymousEndpointAccessForGossip) is C(false)). Only with O(tls). The credentials are sent only to
      trusted nodes, and only to a URL that has answered 401 without them. Nodes refuse a wrong password even where
      anonymous access is allowed.
    type: str
    version_added: 2.0.0
  password:
    description: The password of O(user).
    type: str
    version_added: 2.0.0
  timeout:
    description: Timeout in seconds for one poll of all endpoints.
    type: float
    default: 2.0
  until:
    description:
      - Poll until this condition is true.
      - V(none) polls once and never fails because of the cluster's state. Some advice is harmful if it is wrong
        (C(several-masters), C(cluster-size-one), C(gossip-not-ready), C(master-silent)). Before it gives such advice,
        the module keeps polling for a few seconds to see whether the problem persists.
      - While the logs of the nodes differ, the module polls for up to 7 seconds more to see whether they keep up with
        the leader's. Only V(answered) does not wait for that.
      - V(answered) requires that every given endpoint answers.
      - V(quorum) requires RV(ansible_facts.es_gossip.has_quorum).
      - V(healthy) requires RV(ansible_facts.es_gossip.healthy).
      - V(steady) requires a stable cluster. It is healthy, and since the previous poll there was no election, and no
        node started, exited or stopped answering. Use it with O(settle) to wait after a change.
    type: str
    choices: [none, answered, quorum, healthy, steady]
    default: none
  await_election:
    description:
      - Whether O(until=none) waits up to 15 seconds for an election to finish, which in a single poll looks like a lost
        quorum. Use it if later tasks depend on the leader or the quorum.
      - The module does not wait if the nodes that answer follow one leader, or are too few to elect one.
    type: bool
    default: false
    version_added: 2.1.0
  wait_timeout:
    description: Seconds to wait for O(until). After a change, nodes can disagree for up to 15 seconds.
    type: float
    default: 60.0
  copying:
    description: Whether to wait longer than O(wait_timeout) while a node is catching up and making progress. On the
      controller, the module then prints the progress after each O(wait_timeout).
    type: bool
    default: false
    version_added: 2.1.0
  settle:
    description: Seconds for which O(until) must be true without interruption.
    type: float
    default: 0.0
  watch:
    description: Seconds to keep polling. RV(ansible_facts.es_gossip.watched) contains the events of this period; the
      other facts come from the last poll. Cannot be combined with O(until), which also records events while it waits.
    type: float
    default: 0.0
    version_added: 2.0.0
  fail:
    description: Whether the task fails if O(until) is not met. If not, RV(not_met) says why, and the facts are
      returned.
    type: bool
    default: true
    version_added: 2.0.0
  try_default_password:
    description: Whether to try the default password, V(changeit), on the leader, once each for C(admin) and C(ops). If
      that works, RV(ansible_facts.es_gossip.problems) contains the warning C(default-password).
    type: bool
    default: false
    version_added: 2.0.0
  from:
    description: The host that sends the queries. V(target) is for networks in which the servers are reachable only
      from the hosts, and needs Python on the host. If the task explicitly sets V(controller), the queries are never
      relayed.
    type: str
    choices: [controller, target]
    default: controller
  cluster: {version_added: 2.1.0}
extends_documentation_fragment:
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
  - eventstore.cluster.attributes.facts
attributes:
  diff_mode: {support: none}
  platform:
    platforms: all
    details: On Windows hosts only with O(from=controller).
"""

EXAMPLES = r"""
# Needs root (become), and a Linux host with one node. The module only warns if it can read no node, so the task checks
# the result itself.
- name: Query the cluster of this host's node
  eventstore.cluster.es_gossip_facts:
  run_once: true
  register: seen
  failed_when: seen is failed or not seen.ansible_facts.es_gossip.has_quorum

# This task and the next use the facts of the first.
- name: Run a task on the followers only
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} is a follower"
  when: inventory_hostname in ansible_facts.es_gossip.followers

# The condition is true on all hosts of a play at the same time: examples/conditional.yml chooses one host.
- name: Fail if the cluster cannot lose a node
  ansible.builtin.fail:
    msg: "The cluster cannot lose a node. {{ ansible_facts.es_gossip.problems | map(attribute='text') | join('; ') }}"
  when: ansible_facts.es_gossip.can_lose < 1
  run_once: true

# Needs the inventory of the playbooks, from which the plan has the addresses and the CA.
- name: Wait until the cluster is healthy and stable
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ (groups.eventstore | eventstore.cluster.es_plan(hostvars)).cluster }}"
    until: steady
    settle: 5
  run_once: true

# Needs nodes with TLS, whose certificates have these names. Leave out server_name if they have the addresses.
- name: Wait for the quorum of three nodes, as a user
  eventstore.cluster.es_gossip_facts:
    endpoints:
      - {host: node1, address: "192.168.1.11:2113", server_name: node1.example.org}
      - {host: node2, address: "192.168.1.12:2113", server_name: node2.example.org}
      - {host: node3, address: "192.168.1.13:2113", server_name: node3.example.org}
    cluster_size: 3
    tls:
      ca: certificates/ca
    user: ops
    password: "{{ vault_ops_password }}"
    until: quorum
  run_once: true

# Needs root and a node on the host, like the first example.
- name: Watch the cluster for one minute, and fail if it had no leader, or two at the same time
  eventstore.cluster.es_gossip_facts:
    watch: 60
  run_once: true
  register: seen
  failed_when: >-
    seen is failed or seen.ansible_facts.es_gossip.watched.masters | length == 0
    or seen.ansible_facts.es_gossip.watched.two_masters | length > 0

# Needs managers, which exist up to 5.0.
# The cluster's DNS name works too, such as cluster1.eventstore.local:30778.
- name: Wait for the quorum of a manager's cluster
  eventstore.cluster.es_gossip_facts:
    endpoints: [192.168.1.11:30778]
    cluster_size: 3
    until: quorum
  run_once: true
"""

RETURN = r"""
not_met:
  description: Why O(until) was not met.
  returned: with O(fail=false), if it was not met
  type: str
  sample: "until: quorum: the cluster has no quorum, 60.0 s after the first of 6 endpoints was asked"
  version_added: 2.0.0
ansible_facts:
  description: The facts. If O(until) is not met in time, the task fails with the problems in its message, and returns
    the last facts.
  returned: if the endpoints are valid
  type: dict
  contains:
    es_gossip:
      description: The state of the cluster.
      type: dict
      contains:
        has_quorum:
          description: Whether one leader and enough nodes in sync with it answer and agree. It is also V(false) if the
            quorum is unknown, or if the leader's log stands still.
          type: bool
        is_stalled:
          description: Whether a majority follows one leader, and there is no quorum only because logs do not keep up.
            Such a cluster takes writes again as soon as they move.
          type: bool
          version_added: 2.12.0
        healthy:
          description: Whether the cluster has quorum, all answers agree, and RV(ansible_facts.es_gossip.problems)
            contains only warnings (C(clock-skew), C(versions-differ), C(old-member), C(unreached-seed),
            C(replica-lagging), C(certificate-ends-soon), C(default-password)). The playbook C(status) also
            checks disks and projections.
          type: bool
        agreed:
          description: Whether all answers show the same live nodes in the same states, with one leader.
          type: bool
        can_lose:
          description: The number of nodes in sync that can stop without a loss of quorum.
          type: int
        cluster_size:
          description: The cluster size, from which the quorum is computed.
          type: int
        quorum_size:
          description: The number of nodes that must be in sync, including the leader.
          type: int
        leader:
          description: The name of the leader's host in the inventory. It is empty if there is no leader, or if its host
            is unknown; see O(endpoints).
          type: str
          sample: node1
          version_added: 3.0.0
        followers:
          description: The names of the other hosts that have a follower in sync. Read-only replicas are no followers.
            The list is empty if RV(ansible_facts.es_gossip.leader) is.
          type: list
          elements: str
          sample: [node2, node3]
          version_added: 3.0.0
        master:
          description: The leader's node, or null. Up to 5.x, C(address) is the external address, as that of the other
            servers is, even if the internal one was queried.
          type: dict
          sample: {name: node1/database, host: node1, address: "192.168.1.11:2113", internal: "192.168.1.11:2112"}
        members:
          description:
            - All nodes, in the order of O(endpoints), then nodes that are only in gossip.
            - C(asked) says whether the node is one of O(endpoints), C(answers) whether it answers, and C(is_alive)
              whether any server lists it as alive. C(lag_bytes) is null if it is unknown, and C(free_bytes) until
              the role C(quorum) or a playbook has read it.
            - C(in_sync) is true for the leader and its followers, unless a node's log does not keep up (C(lagging),
              C(leader-stuck)), or the node is too old to replicate from the leader.
            - C(is_replica) says whether it is a read-only replica, and is null if no gossip lists the
              node. C(lag_s) is a replica's lag in seconds, measured like C(loss_s) in
              RV(ansible_facts.es_gossip.standby).
          type: list
          elements: dict
          sample:
            - {name: node1/database, host: node1, address: "192.168.1.11:2113", internal: "192.168.1.11:2112",
               state: Master, is_alive: true, asked: true, answers: true, in_sync: true, lag_bytes: 0,
               es_version: 3.4.0.0, instance_id: c0c063f9-481d-41e2-aee3-309a9b61c87f,
               time_stamp: "2026-11-22T22:46:08.7874Z", last_commit_position: 1591, writer_checkpoint: 17102,
               chaser_checkpoint: 17102, epoch_number: 1, epoch_id: 1d1ebd7c-12dc-412a-a5b2-aa387e00598c,
               node_priority: 0, free_bytes: null, is_replica: false, lag_s: null}
        managers:
          description: All managers in O(endpoints) or in gossip.
          type: list
          elements: dict
          sample:
            - {name: node1/manager, host: node1, address: "192.168.1.11:30778", internal: "192.168.1.11:30777",
               is_alive: true, asked: true, answers: true}
        standby:
          description:
            - The read-only replicas, or null if there are none. C(replicas) is their number, and C(answering) the
              number of those that answer.
            - C(loss_s) is the data that would be lost if all voters failed now (the current RPO). It is an upper bound,
              in seconds, on the age of the oldest write missing from the replica C(best). 0 means that no write is
              missing.
            - Both are null if there is not exactly one leader, if no replica answers, or if none has reached the
              leader's position from the first poll. The module waits up to 2 seconds for that, or for the duration of
              O(watch).
          type: dict
          sample: {replicas: 3, answering: 3, best: node4/database, loss_s: 0.05}
          version_added: 2.3.0
        unresolved_seeds:
          description: Seeds that a server lists and no server has reached yet.
          type: list
          elements: str
        nodes_by_state:
          description: Names of the nodes by state, as the servers call it. That is C(Leader) and C(Follower), or up to
            5.x C(Master) and C(Slave). Nodes that do not answer, or are dead, are C(Unreachable).
          type: dict
          sample: {Master: [node1/database], Slave: [node2/database, node3/database]}
        clock_skew_s:
          description: The largest difference between the clocks of two servers, in seconds.
          type: float
        views:
          description:
            - The answer of each endpoint. C(error) is empty or one of C(refused), C(unreachable), C(timeout),
              C(closed), C(not_http), C(too_long), C(status), C(not_gossip) and C(not_itself); with names C(unresolved);
              with TLS C(untrusted), C(wrong_name), C(expired), C(not_yet_valid), C(handshake), C(plain_http) and
              C(is_tls).
            - C(certificate) is the certificate of the node with O(tls), even if it is not trusted, else null.
            - C(is_unreached) is internal.
          type: list
          elements: dict
          sample:
            - {name: node1/database, host: node1, kind: database, address: "192.168.1.11:2113", ok: true, error: "",
               text: "", status: 200, is_unreached: false, seconds: 0.0021, state: Master, masters: [node1/database],
               clock_offset_s: -0.204,
               certificate: {subject: CN=eventstoredb-node, names: [192.168.1.11, node1.example.org],
                 not_before: "2026-11-22T00:00:00Z", not_after: "2027-11-22T00:00:00Z",
                 thumbprint: 5F1C0CDB0A4B8A0FF3C0B0EFB5D8B1A9F0C7E0B2,
                 usages: [digitalSignature, keyEncipherment, serverAuth, clientAuth]}}
        watched:
          description:
            - Events from the first poll of O(watch) or O(until) to the last.
            - C(calm_s) is how long the cluster has been stable at the last poll, which means quorum under one leader
              and epoch, and no node that started, exited or stopped answering. C(elections) counts new epochs and
              changes of the leader. C(two_masters_s) is the longest uninterrupted time with two leaders (split brain),
              and C(two_masters) names them. C(no_quorum_s) is the longest time without quorum.
            - C(restarted) lists nodes with a new process, C(ended) nodes that reported their shutdown, for example to
              truncate their data. A node is listed once for each event.
          type: dict
          sample: {began: "2026-11-28T11:54:55Z", seconds: 30.041, sweeps: 274, calm_s: 12.196, elections: 2,
            epochs: [4, 5, 6], masters: [node1/database, node2/database], two_masters_s: 1.538,
            two_masters: [node1/database, node2/database], no_quorum_s: 2.84, restarted: [node1/database],
            ended: [node1/database]}
          version_added: 2.0.0
        problems:
          description: The problems, the most important first. C(hint) is the remedy.
          type: list
          elements: dict
          sample:
            - code: no-answer
              text: "node3/database (192.168.1.13:2113) does not answer: connection refused"
              hint: Nothing is listening on 192.168.1.13:2113. Check on node3 that the database node is running
              where: ""
"""

from ..module_utils.host.payload import compile_once

if __name__ == "__main__":  # on a host, before the other imports
    compile_once()

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.cluster.gossip import query
from ..module_utils.cluster.gossip.facts import ARGUMENT_SPEC, ConditionNotMet, build_not_met_result, gather
from ..module_utils.common.errors import EventStoreError


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True, **query.RULES)
    try:
        gossip = gather({**query.expand_cluster_option(module.params), "for_clients": True})
        module.exit_json(changed=False, ansible_facts={"es_gossip": gossip})
    except ConditionNotMet as error:
        result = build_not_met_result(error, module.params["fail"])
        if result.pop("failed", False):
            module.fail_json(**result)
        module.exit_json(**result)
    except EventStoreError as error:
        module.fail_json(msg=str(error))


if __name__ == "__main__":
    main()
