#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_clone
short_description: Internal - Prepare a backup of one cluster for another cluster
version_added: 2.1.0
description:
  - Starts the installed node with a backup that M(eventstore.cluster.es_backup) made of another cluster, as a cluster
    of one that only this host can reach. Changes the users there, stops the node, and makes a backup of its data.
  - No password of the first cluster works in the new backup, unless O(users) has it. Connectors and scheduled scavenges
    do not run meanwhile.
  - The playbook C(eventstore.cluster.clone) then restores the new backup on all hosts.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.nodes.alone
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.nodes.users
attributes:
  check_mode: {details: Only checks that the backup exists and that O(version) can read it.}
  diff_mode: {support: none}
options:
  name:
    description: The C(name) of a node of this host in O(cluster.endpoints), whose certificate is used.
    type: str
    required: true
  source:
    description: The name of the cluster that was backed up.
    type: str
    required: true
  backup:
    description: The name of the backup.
    type: str
    required: true
  draft:
    description: Private to the playbook. Describes the files of O(backup) that the node has staged from a repository.
    type: str
    default: ""
    version_added: 2.5.0
  fetch:
    description: A directory on the controller with backups, for a backup that O(path) does not have.
    type: str
  environment:
    description: The environment of a node of the cluster. The module uses the variables for licence and encryption.
    type: dict
    default: {}
    version_added: 2.3.0
  options:
    description: The options of the node O(name). The module uses its certificates, its licence and the owner of its
      C(Db).
    type: dict
    required: true
  user:
    description: A user of the group C($admins) in the backup.
    type: str
    default: admin
  password:
    description: The new password of O(user). Required if the nodes have users.
    type: str
  backup_password:
    description: The password of O(user) in the backup. By default O(password).
    type: str
  users:
    description: Other users who can log in, as for M(eventstore.cluster.es_user). All users without a password here are
      disabled.
  cluster: {required: true}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
backup:
  description: The name of the new backup.
  returned: success, except in check mode
  type: str
  sample: 20261219T081512Z-clone
changes:
  description: What was changed for which user.
  returned: success, except in check mode
  type: list
  elements: str
  sample: ["ops: disabled"]
"""

import typing as t

from ...module_utils.cluster.admin import users
from ...module_utils.cluster.gossip import query
from ...module_utils.common import server_traits
from ...module_utils.common.errors import ConfigError
from ...module_utils.common.http import tls
from ...module_utils.host.module import DiscreetModule, finish, require_yaml
from ...module_utils.recovery.backup import source_node, store, trial_start
from ...module_utils.recovery.backup.node_backup import leave_out_misread_index, require_readable
from ...module_utils.recovery.restore.staging import clone

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    **trial_start.ARGUMENTS,
    "name": {"type": "str", "required": True},
    "source": {"type": "str", "required": True},
    "backup": {"type": "str", "required": True},
    "draft": {"type": "str", "default": ""},
    "fetch": {"type": "str"},  # read by the action plugin
    "options": {"type": "dict", "required": True},
    "user": {"type": "str", "default": "admin"},
    "password": {"type": "str", "no_log": True},
    "backup_password": {"type": "str", "no_log": True},
    "users": {"type": "list", "elements": "dict", "default": [], "options": users.SPEC},
    "cluster": query.CLUSTER,
}


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Make a copy of the backup with the users of the new cluster, and return the result of the module."""
    access = read_access(params)
    software = trial_start.Software(params["executable"], params["version"], params["options"], params["environment"])
    if params["draft"]:  # the plan has checked the version and the keys
        if check:
            return {"changed": True}
        cluster = params["cluster"]["name"]
        staged, changes = clone.make_from_draft(params["draft"], cluster, software, access, params["timeout"])
        return {"changed": True, "backup": staged.name, "changes": changes, "blueprint": staged.pack()}
    backups = store.Store(params["path"], params["source"])
    with store.leave_unmarked(is_dry_run=check):
        backup = source_node.require_backup(backups, params["backup"])
    require_readable(backup, params["version"])
    leave_out_misread_index(backup, params["version"])
    warnings = clone.require_keys(backup, software)
    if check:
        return {"changed": True, **({"warnings": warnings} if warnings else {})}
    target = store.Store(params["path"], params["cluster"]["name"])
    made, changes = clone.make(backup, target, software, access, params["timeout"])
    return {"changed": True, "backup": made.name, "changes": changes}


def read_access(params: t.Mapping[str, t.Any]) -> clone.Access | None:
    """Return the logins for changing the users; None for nodes without users (from 20.6 on, without TLS)."""
    given = params["cluster"]
    if server_traits.traits(params["version"]).tls and not given["tls"]:
        return None
    if not params["password"]:
        raise ConfigError(
            f"the new password of {params['user']} is missing",
            where="password",
            hint="Nothing was cloned. Set eventstore_admin_password in the inventory of the cluster that gets the data",
        )
    wanted = [users.Wanted(params["user"], params["password"]), *users.read(params["users"], params["user"])]
    users.require_readable(wanted, [params["version"]])
    node = next(
        target for target in query.read_endpoints(given["endpoints"], names=True) if target.name == params["name"]
    )
    return clone.Access(
        admin=wanted[0],
        password=params["backup_password"] or params["password"],
        users=wanted[1:],
        tls=tls.build_context_from_pem(given["tls"]["ca"]) if given["tls"] else None,
        server_name=node.server_name or node.address.host,
    )


def main() -> None:
    module = DiscreetModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    require_yaml(module)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
