#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# This file has to run with Python 3.6, to say that it is too old; so it imports the rest of the collection late.

DOCUMENTATION = r"""
module: es_preflight
short_description: Internal - Check that a host can run its part of an Event Store cluster
version_added: 1.0.0
description:
  - Checks one host before anything is written to it. Looks at addresses, ports, accounts, directories, disk space,
    existing files, the clock, and the DNS name of the cluster as this host resolves it.
  - Changes nothing, and returns problems instead of failing, so that a play can show those of all hosts together.
options:
  plan:
    description: The part of the plan for this host, which is C(hosts[inventory_hostname]) from
      P(eventstore.cluster.es_plan#filter), plus C(dns) and C(provider) of the whole plan. Options and environment of
      the servers, which can contain secrets, are not sent to the host.
    type: dict
  certificates:
    description: Whether to check that the host has a key for its certificate if the controller has none.
    type: bool
    default: false
    version_added: 2.1.0
  together:
    description: Use this instead of O(plan), in a task with C(run_once), after this module has been registered as
      C(preflight_look) for each host. The module then asks every node of the cluster and fails if the answers and
      these results say that nothing may be changed. It reads the plan from the variable C(preflight_plan), and returns
      the fact C(es_gossip).
    type: dict
    version_added: 2.1.0
    suboptions:
      certificates:
        description: Whether to check the certificates of all hosts first.
        type: bool
        default: false
      last_version: &text
        description: As for P(eventstore.cluster.es_machine_problems#filter).
        type: str
        default: ""
      accepted: *text
      new_cluster: *text
      playbook:
        description: As for P(eventstore.cluster.es_machine_problems#filter).
        type: str
        default: ""
        version_added: 2.3.0
      hold:
        description: The operation of this play. It may continue the holds of a killed run of the same operation.
        type: str
        default: ""
      release_hold:
        description: Names of hosts, separated by commas, whose nodes may start although an operation holds them.
        type: str
        default: ""
      other_version: &flag
        description: As for P(eventstore.cluster.es_machine_problems#filter).
        type: bool
        default: false
      only_version: *flag
      may_stage:
        description: Whether to return RV(staging) instead of failing, if options must change on all nodes together.
          That needs a cluster on Linux with all nodes in sync, and all of its hosts in the play.
        type: bool
        default: false
        version_added: 2.2.0
  controller_time:
    description: Unix time of the controller, to compare the host's clock with. Set by the action plugin.
    type: float
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: "linux, windows"}
notes:
  - On Windows, does not check accounts, firewalls, or permissions of directories.
  - Not tested on Windows itself, but with Ansible's Windows connections against a simulated host.
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
problems:
  description: Problems that block the deployment.
  returned: always
  type: list
  elements: dict
  contains:
    code:
      description: The code of the problem.
      type: str
      sample: port-taken
    text:
      description: What was expected and what was found.
      type: str
      sample: 192.168.1.11:2113 is taken by process 4711 (python3 -m http.server)
    hint:
      description: What to do.
      type: str
      sample: Stop process 4711, or plan another port
    where:
      description: The host, and the file or address if the text does not name it.
      type: str
      sample: node1
      version_added: 2.0.0
notes:
  description: Advice that does not block the deployment.
  returned: always
  type: list
  elements: str
full_disks:
  description: Problems of disks that have no space for the next chunk of a database. RV(notes) has them too. They do
    not block a deployment, but a rolling restart skips the host, and an upgrade is refused.
  returned: always
  type: list
  elements: dict
  version_added: 2.1.0
software_installed:
  description: Whether the node's program of the planned version is installed.
  returned: always
  type: bool
unreached_peers:
  description: Problems with C(host), another host of the plan whose ports neither answer nor refuse connections.
    They matter only if that host is running. Always empty on Windows.
  returned: always
  type: list
  elements: dict
absent_user:
  description: The account of the services if it has to be created, otherwise null.
  returned: always
  type: str
absent_group:
  description: The group of the services if it has to be created, otherwise null.
  returned: always
  type: str
absent_home:
  description: The home directory for RV(absent_user), to which its services can write, otherwise null.
  returned: always
  type: str
  version_added: 2.0.0
running:
  description: The planned services that are running, found by their configuration files.
  returned: always
  type: list
  elements: dict
  sample: [{service: es-cluster1, config: /etc/eventstore/manager.yaml, pid: 4711}]
others:
  description: For each planned node that another service runs or has run, the name of that service.
  returned: always
  type: dict
  version_added: 2.10.0
nodes:
  description:
    - For each planned database node its C(name), whether it is C(running), and C(cluster_size), the ClusterSize of its
      process or else of its configuration file, or null.
    - C(has_data) says whether the node has written data. It is null if the node had data, and they are not in its data
      directory.
    - C(epoch) is the position of the last election in its log.
    - C(database) is the ID of its database, which all nodes of a cluster share, and C(log_end) the end of its log. The
      ID is empty if it cannot be read, for example from encrypted data. Both are missing if there are no data.
      C(log_end) and C(epoch) are null if the disk cannot read a checkpoint or the first chunk.
    - On Linux also C(history), which differs between data from before and after a restore, and C(hold), with
      C(operation), C(owner) and C(since), if a playbook keeps the node stopped. C(restore) names a restore that has not
      finished.
    - C(is_exchanged) is there, and true, if the node ran last with other data.
    - C(lost_mark) has the recorded mark of data that have none. C(restored_at) says when an unfinished restore has
      replaced the data. C(restore_may_have_ended) is true if an earlier release recorded that restore, since a power
      cut could bring its record back.
    - C(insecure) is the option Insecure of its configuration file, or null without a file. It tells whether
      nodes from 20.6 on use TLS.
    - On Windows also C(checkpoints), the files V(epoch.chk) and V(writer.chk) in base64, or null.
    - On Linux also C(reason), why the node does not run or keeps exiting, if its manager or the node has printed that.
  returned: always
  type: list
  elements: dict
  sample:
    - {name: database, running: true, cluster_size: 3, insecure: false, has_data: true,
       database: 7f3c1f0e-7e53-4a8e-9a60-4bd8e0f4a1f2, log_end: 158983}
  version_added: 2.0.0
deployed:
  description:
    - The record of the host, with the lists C(nodes) and C(managers). They have the servers of this cluster, also if
      the plan does not, and those of other clusters, for which C(is_ours) is false.
    - Each has C(name), C(service), C(config), C(running), C(starts_at_boot) and C(version), and what its next start
      would read, C(options) without defaults and secrets, C(address), C(internal), C(role), C(db), C(index), C(log) and
      C(archive). Null means unknown; if the options cannot be read, C(unknown) says why.
    - On Linux it has C(common_name) if the nodes have a certificate in PEM form, and after a promotion C(fence), with
      C(kind), C(value), C(time), and the lost hosts as C(against).
  returned: always
  type: dict
  version_added: 2.3.0
ca_files:
  description: The certificates of the CAs that the collection has installed on the host.
  returned: on Linux
  type: list
  elements: str
  sample: [/etc/eventstore/certs/ca/ca.crt]
  version_added: 2.3.0
lost_home:
  description: Internal. The home directory of the services' account if it has to be created again, otherwise empty.
  returned: on Linux
  type: str
  version_added: 2.12.0
start_faults:
  description: Internal. The problems that would keep a running server from starting again.
  returned: on Linux
  type: list
  elements: dict
  version_added: 2.12.0
has_other_node:
  description: Whether a database node that is not one of the planned services listens on a planned port.
  returned: on Linux
  type: bool
  version_added: 2.1.0
stop_all_needed:
  description: Options of running servers that the plan changes, and that all nodes must change together.
  returned: always
  type: list
  elements: str
  sample: [IntHttpPort]
  version_added: 2.1.0
staged_files:
  description: The configuration files that playbook C(site) has staged for the next start of the whole cluster.
  returned: on Linux
  type: list
  elements: str
  sample: [/etc/eventstore/database.yaml.staged]
  version_added: 2.2.0
absent:
  description: Internal. For each host with a node that is not in sync, V(down), V(hung) or V(outside).
  returned: with O(together), in a playbook that stops one host at a time
  type: dict
  version_added: 2.12.0
staging:
  description: Why the play may only stage its files, and how they are deployed; empty if it may write them.
  returned: with O(together)
  type: str
  version_added: 2.2.0
last_versions:
  description: The version that each planned service runs or last ran, from its unit or pid file. For a service with
    data but without such a file, the installed version, if it is not the planned one. Services whose version is unknown
    are left out.
  returned: always
  type: dict
  sample: {es-cluster1: 3.4.0}
hook_marker:
  description: The file that says that a run has not finished the C(after) hooks; empty if there is none.
  returned: on Linux
  type: str
  version_added: 2.7.0
first_passwords_marker:
  description: The file that says that playbook C(site) created the cluster with passwords; empty if there is none.
  returned: on Linux
  type: str
  version_added: 2.4.0
own_account:
  description: Internal. The account of the installed services, missing unless the playbooks leave it as it is.
  returned: on Windows
  type: str
  version_added: 2.10.0
kept_urls:
  description: Internal. The planned URLs whose reservations serve the installed services; missing on a new host.
  returned: on Windows
  type: list
  elements: str
  version_added: 2.10.0
full_stop_mark:
  description: The marker file of a full stop upgrade to the planned version.
  returned: always
  type: str
  sample: /etc/eventstore/database.yaml.4.0.3.full-stop
full_stop_begun:
  description: Whether the marker file exists, because a full stop upgrade has started and has not finished.
  returned: always
  type: bool
"""

import importlib.util
import platform
import sys
import typing as t

from ansible.module_utils.basic import AnsibleModule

OLDEST_PYTHON = (3, 9)
ARGUMENTS: "dict[str, dict[str, t.Any]]" = {
    "plan": {"type": "dict"},
    "controller_time": {"type": "float"},
    "certificates": {"type": "bool", "default": False},
    "together": {
        "type": "dict",
        "options": {
            "certificates": {"type": "bool", "default": False},
            "last_version": {"type": "str", "default": ""},
            "other_version": {"type": "bool", "default": False},
            "only_version": {"type": "bool", "default": False},
            "may_stage": {"type": "bool", "default": False},
            "accepted": {"type": "str", "default": ""},
            "new_cluster": {"type": "str", "default": ""},
            "playbook": {"type": "str", "default": ""},
            "hold": {"type": "str", "default": ""},
            "release_hold": {"type": "str", "default": ""},
        },
    },
}
RULES = {"required_one_of": [("plan", "together")], "mutually_exclusive": [("plan", "together")]}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    is_old = sys.version_info < OLDEST_PYTHON
    if is_old or importlib.util.find_spec("yaml") is None:
        python = {"path": sys.executable, "version": platform.python_version(), "is_old": is_old}
        module.exit_json(changed=False, problems=[], notes=[], python=python)

    from ...module_utils.host.payload import compile_once

    compile_once()
    from ...module_utils.deploy.checks.preflight import inspect
    from ...module_utils.host.module import finish

    plan, time = module.params["plan"], module.params["controller_time"]
    finish(module, lambda: {"changed": False, **inspect(plan, controller_time=time)})


if __name__ == "__main__":
    main()
