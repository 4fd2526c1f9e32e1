#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_servers
short_description: Internal - Read how the Event Store servers of a host were started
version_added: 2.0.0
description:
  - Finds running managers and database nodes by their configuration files, and reads the command line, file,
    environment and account of each. Changes nothing.
  - If another service runs a node, such as that of the vendor's package, the options are those that the node printed
    when it started, to the journal or to its own log, wherever they came from.
  - On Linux, recognizes only the built-in manager.
  - On Windows, reads the options from the command line, the file and the registry. With O(nodes), says only whether
    they run, and whether a migration holds them.
  - Leaves out the values of options and variables that hold secrets.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: "linux, windows"}
options:
  ip:
    description: The C(IntIp) of the servers, from 20.6 on their C(ReplicationIp) or C(NodeIp). Required without
      O(nodes).
    type: str
  search:
    description: If no server has O(ip), and all servers of the host have one other address, return those.
    type: bool
    default: false
    version_added: 2.1.0
  nodes:
    description: The nodes that the plan has on this host, without their options and environment, which can contain
      secrets and are not sent to it. The module then returns RV(problems) and RV(nodes) instead of RV(servers), and
      reads the rest of the plan from the variable C(preflight_plan). A host that cannot be reached, or does not
      answer within 12 s, then has the problem C(not-looked-at).
    type: list
    elements: dict
    version_added: 2.1.0
  unmanaged:
    description: A node that somebody else runs, to compare with the one that answers. Set by the action plugin.
    type: dict
    version_added: 2.6.0
  replicas:
    description: With O(nodes), the C(epoch_id) and C(writer_checkpoint) of each read-only replica, by its name. Each
      voter in RV(nodes) then has C(replicated_until), the Unix time before which each replica has all its events.
      The action plugin asks the replicas of the plan for this.
    type: dict
    version_added: 2.3.0
  jobs:
    description: With O(nodes), whether RV(problems) also has the jobs that will not run as the inventory says.
    type: bool
    default: false
    version_added: 2.5.0
  gossip:
    description: The options of a task of M(eventstore.cluster.es_gossip_facts) without endpoints, whose work the
      module then does.
    type: dict
    version_added: 2.8.0
  gossip_password:
    description: The password of that task.
    type: str
    version_added: 2.8.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
problems:
  description: The services that would start one of O(nodes) a second time at the next boot, as in the fact
    C(es_gossip). On Linux also the nodes that are deployed at another address than the planned one.
  returned: with O(nodes)
  type: list
  elements: dict
  version_added: 2.1.0
is_silent:
  description: That the host did not answer.
  returned: with O(nodes), if it is true
  type: bool
  version_added: 2.3.0
lost_logs:
  description: The C(pid), C(directory) and file C(names) of each of O(nodes) that runs with a deleted log.
  returned: with O(nodes)
  type: list
  elements: dict
  version_added: 2.3.0
leaving_nodes:
  description: Internal. As RV(nodes), for the nodes that the plan no longer has.
  returned: with O(nodes), for a host with C(eventstore_leaving) that answers
  type: list
  elements: dict
  version_added: 2.12.0
partner_nodes:
  description: As RV(nodes), and in place of all other values. Empty if the host could not be inspected.
  returned: with O(nodes), for a host of the other cluster of a migration
  type: list
  elements: dict
  version_added: 2.11.0
roles:
  description: The role with which each node of the cluster is deployed on a Linux host; null if it is unknown.
  returned: with O(nodes)
  type: dict
  version_added: 2.3.0
noted:
  description: What the host has recorded about its backups and scheduled jobs, as M(eventstore.cluster.es_backup_info)
    returns it.
  returned: with O(nodes)
  type: dict
  version_added: 2.10.0
elsewhere:
  description: If RV(servers) is empty, the addresses of the servers that run on the host; an empty string for a
    server without an address in its options.
  returned: without O(nodes)
  type: list
  elements: str
  version_added: 2.1.0
volume:
  description: The variables of an unmanaged node, as far as they are known.
  returned: if RV(containers) has exactly one node, which is not known to be part of a cluster
  type: dict
  version_added: 2.6.0
containers:
  description: If RV(servers) is empty, a sentence for each database node that runs in a container, with the directory
    of its data.
  returned: without O(nodes)
  type: list
  elements: str
  version_added: 2.3.0
without_systemd:
  description: What to do about a node that others have started on a host without systemd; empty if there is none.
  returned: without O(nodes)
  type: str
  version_added: 2.11.0
stopped:
  description: Other services that are enabled and do not run their node, with the directory of its data.
  returned: without O(nodes)
  type: list
  elements: str
  version_added: 2.1.0
nodes:
  description: What M(eventstore.cluster.es_preflight) returns for O(nodes), such as why they do not run.
  returned: with O(nodes)
  type: list
  elements: dict
  version_added: 2.1.0
servers:
  description:
    - The servers, database nodes first.
    - A node that another service runs also has C(service) (its unit and package), C(version), C(data) (the directory of
      the database that it has open) and C(authorities) (the certificates that it trusts).
    - From its unit it has C(directives) (limits, dependencies and other settings that a unit of this collection lacks),
      C(variables) (names of further variables that may hold secrets), C(dependants) (units that cannot run without it)
      and C(followers) (units that start it or wait for it). C(real) has the targets of C(Db), C(Index) and C(Log).
    - C(shared) says why that unit is not the node's own, as cron or a supervisor is not; otherwise it is empty.
  returned: without O(nodes)
  type: list
  elements: dict
  sample:
    - kind: database
      name: database
      config: /etc/eventstore/database.yaml
      options: {Db: /var/lib/eventstore, IntIp: 192.168.1.11}
      environment: {}
      secrets: []
      command: [/opt/eventstore/4.1.4/eventstored, --config, /etc/eventstore/database.yaml]
      unit: es-orders.service
      user: eventstore
      group: eventstore
      watchdog: []
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.common.errors import EventStoreError
from ...module_utils.host.module import finish, require_yaml
from ...module_utils.host.payload import compile_once


def read_notes(nodes: list[t.Any]) -> dict[str, t.Any]:
    """Return the results of the scheduled jobs, and the space that set-aside data holds."""
    # Imported here, after compile_once.
    from ...module_utils.database import old_data
    from ...module_utils.recovery.jobs import results

    try:
        noted = results.describe_jobs(nodes[0]["options"]["Db"])
        if noted and (old := old_data.measure(nodes))["bytes"]:
            noted["old_data"] = old
    except (OSError, EventStoreError):  # as without become: the jobs are unknown, and the rest still counts
        return {}
    return noted


def find_servers(params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Find the servers with an address, the unmanaged node, or the cluster of this host's node."""
    # Imported here, after compile_once.
    from ...module_utils.deploy.checks import attach
    from ...module_utils.deploy.find_servers import describe_volume, report_stopped_services, search_servers
    from ...module_utils.service import local_cluster

    if params.get("gossip"):
        return local_cluster.run({**params["gossip"], "password": params["gossip_password"]})
    if given := params.get("unmanaged"):
        seen = attach.inspect(given, registers=given["registers"])
        return {"changed": False, **seen, "noted": read_notes([{"options": {"Db": given["data"]}}])}
    found = search_servers(params["ip"], search=params["search"])
    volume = describe_volume(params["ip"]) if found["containers"] else None
    return {"changed": False, **found, "stopped": report_stopped_services(), **({"volume": volume} if volume else {})}


def run(params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Find the servers with an address, or inspect the planned nodes."""
    # Imported here, after compile_once.
    from ...module_utils.database.replica_lag import date_replicas
    from ...module_utils.deploy.checks.corruption import add_corruption
    from ...module_utils.deploy.checks.dotnet import get_planned_version
    from ...module_utils.deploy.checks.preflight import find_full_disks, inspect_nodes
    from ...module_utils.deploy.checks.restarts import find_start_faults
    from ...module_utils.deploy.deployed.reading import read_record
    from ...module_utils.deploy.deployed.types import follow_configs
    from ...module_utils.service.running import lost_log
    from ...module_utils.service.units.planned import find_second_services

    nodes = params["nodes"]
    if nodes is None:
        return find_servers(params)
    machine: t.Any = {"nodes": nodes, **nodes[0]} if nodes else {}
    record = read_record(machine, get_planned_version(machine), {}) if "software" in machine else None
    if record:
        machine = follow_configs(machine, record)
        nodes = machine["nodes"]
    inspected: list[dict[str, t.Any]] = [dict(node) for node in inspect_nodes(machine)] if nodes else []
    voters = {
        node["name"]: node["options"]["Db"] for node in nodes if params.get("replicas") and node["role"] == "voting"
    }
    add_corruption(inspected, record)
    for node in inspected:
        if node["name"] in voters:
            node["replicated_until"] = date_replicas(voters[node["name"]], params["replicas"])
    # A node that runs reports its own disk.
    down = [node for node, seen in zip(nodes, inspected) if not seen["running"] or seen.get("reason")]
    problems = [*find_second_services(nodes), *find_full_disks(down), *find_start_faults(record)]
    return {
        **({"deployed": record} if record else {}),
        "changed": False,
        "problems": [problem.facts() for problem in problems],
        "lost_logs": [lost._asdict() for node in nodes for lost in lost_log.find_of_node(node["config"])],
        "nodes": inspected,
        "noted": read_notes(nodes) if inspected else {},
    }


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "ip": {"type": "str"},
            "search": {"type": "bool", "default": False},
            "nodes": {"type": "list", "elements": "dict"},
            "replicas": {"type": "dict"},
            "unmanaged": {"type": "dict"},
            "jobs": {"type": "bool", "default": False},
            "gossip": {"type": "dict"},
            "gossip_password": {"type": "str", "no_log": True},
        },
        required_one_of=[("ip", "nodes", "unmanaged", "gossip")],
        supports_check_mode=True,
    )
    require_yaml(module)
    compile_once()
    finish(module, lambda: run(module.params))


if __name__ == "__main__":
    main()
