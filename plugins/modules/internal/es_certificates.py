#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_certificates
short_description: Internal - Install the certificates of a node on its host
version_added: 2.0.0
description:
  - Installs the certificate, the key and the trusted CAs of a node from 20.6 on, all of them or none.
  - Reads the plan from the variable C(preflight_plan), and the files from the directory C(eventstore_certificates) on
    the controller, which has the layout of the vendor's C(es-gencert-cli). C(ansible-vault) can encrypt files and keys.
  - Checks the certificates of all hosts before it changes any of them. Fails if a node would not start with its
    certificate, or if the other nodes would reject it. C(--what-if) of the servers finds none of these errors.
  - Then tries the certificate on all running nodes, from its own host. Fails if a node accepts the present
    certificate but not the new one. In that case, use the playbook C(eventstore.cluster.renew_certificates).
  - If the controller has C(ca/ca.key), this CA signs a certificate for each host without files there. The key
    of the host is sent to it and never written to a disk of the controller. For Windows, the controller keeps it
    in C(/dev/shm) during the task, or else in its temporary directory.
  - A running node uses new files only after a reload or a restart.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.attributes.files
attributes:
  platform: {platforms: "linux, windows"}
  diff_mode: {details: "Shows subjects, names and dates, and never a key."}
options:
  state:
    description:
      - V(present) installs the certificates on the host.
      - V(checked) checks the files on the controller for all hosts of the plan. Use it with C(run_once).
      - V(tried) tries the present certificate of the host on all running nodes, and changes nothing.
      - V(authority) creates your own CA on the controller if there is none. Use it with C(run_once), and encrypt
        its key V(ca/ca.key) with C(ansible-vault) afterwards.
      - V(checked) and V(authority) connect to no host.
      - V(secrets) lists the keys and other files with secrets that are left after a removal, and changes nothing.
    type: str
    choices: [present, checked, tried, authority, secrets]
    default: present
  part:
    description:
      - V(all) installs exactly the files of the controller.
      - V(authorities) adds the CAs, and keeps the certificate and the other CAs of the host.
      - V(certificate) replaces the certificate, and keeps the other CAs of the host.
      - A host without a certificate always gets everything.
    type: str
    choices: [all, authorities, certificate]
    default: all
  renew_days:
    description: A certificate that the CA on the controller has signed is replaced if it expires within this many days.
    type: int
    default: 30
  directory:
    description: The directory for the certificates. It becomes a link to a directory next to it, with V(node.crt),
      V(node.key) and V(ca).
    type: path
  authorities:
    description: The content of each file in V(ca), by its name. With this option, the module uses the directory,
      certificate, key, owner and peers of the task. Otherwise it takes them from the plan.
    type: dict
  certificate:
    description: The certificate of the node, followed by those of intermediate CAs, in PEM form.
    type: str
  key:
    description: The key of the certificate, in PEM form. By default the host keeps its key.
    type: str
  key_password:
    description: The password of the key, C(CertificatePrivateKeyPassword) of the node.
    type: str
  owner:
    description: The user that runs the node. Only this user can read the key.
    type: str
  group:
    description: The group of O(owner).
    type: str
  search:
    description: Internal. Where O(state=secrets) looks; the action plugin takes this from the plan.
    type: dict
    version_added: 2.10.0
  peers:
    description: The other nodes of the cluster, on which the certificate is tried.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The name of the node, for messages.
        type: str
        required: true
      address:
        description: Its address, with the HTTP port.
        type: str
        required: true
      server_name:
        description: The name or address that its certificate must carry.
        type: str
        required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
certificate:
  description: The certificate of the node, as in C(views) of M(eventstore.cluster.es_gossip_facts); null if the host
    has none.
  returned: success
  type: dict
fault:
  description: Why the node would not start with its certificate, or an empty string.
  returned: with O(state=tried)
  type: str
keyless:
  description: Hosts whose certificate is on the controller without its key.
  returned: with O(state=checked)
  type: list
  elements: str
  version_added: 2.1.0
removable:
  description: The files with secrets that the collection has written, and that the controller can replace.
  returned: with O(state=secrets)
  type: list
  elements: str
  version_added: 2.10.0
kept:
  description: The other files and directories with secrets.
  returned: with O(state=secrets)
  type: list
  elements: str
  version_added: 2.10.0
refused_by:
  description: For each running node, why a connection with this certificate fails, or an empty string.
  returned: if it was tried
  type: dict
  sample: {node2: "", node3: does not trust the CA that signed it}
"""

import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.common.errors import ConfigError, Playbook, Remedy
from ...module_utils.common.http.certificate import CertificateFacts
from ...module_utils.config import leftovers
from ...module_utils.config.certificates import installed, sets, trial
from ...module_utils.config.certificates.sets import Certificates
from ...module_utils.host import accounts
from ...module_utils.host.module import finish, get_tmpdir

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "state": {"choices": ["present", "checked", "tried", "authority", "secrets"], "default": "present"},
    "part": {"choices": list(sets.PARTS), "default": sets.ALL},
    "renew_days": {"type": "int", "default": 30},
    "directory": {"type": "path"},
    "authorities": {"type": "dict"},
    "certificate": {},
    "key": {"no_log": True},
    "key_password": {"no_log": True},
    "owner": {},
    "group": {},
    "search": {"type": "dict"},
    "peers": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": {name: {"required": True} for name in ("name", "address", "server_name")},
    },
}


RULES: dict[str, t.Any] = {
    "required_if": [("state", "present", ("directory", "authorities")), ("state", "tried", ("directory",))]
}


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Try the installed certificate on the other nodes, or replace it with the one of the task."""
    params = module.params
    if params["state"] == "secrets" and params["search"]:
        return {"changed": False, **leftovers.find(params["search"])}
    if params["state"] in ("checked", "authority", "secrets"):
        raise ConfigError("this state needs a plan", where="state", hint="Run the role preflight first")
    directory = os.path.abspath(params["directory"])
    there = installed.read(directory)
    if params["state"] == "present":
        return _replace(module, directory, there)
    present = Certificates.of(installed.mask_keys(there))
    fault = installed.find_installed_fault(directory, params["key_password"])
    return {
        "changed": False,
        "certificate": _describe(present),
        "present": present._asdict(),
        "fault": fault if present.leaf else "",
        "is_usable": not fault and installed.is_private(directory, _find_owner(module)),
        "refused_by": {} if fault else _try_on_peers(module, directory),
    }


def _replace(module: AnsibleModule, directory: str, there: dict[str, str]) -> dict[str, t.Any]:
    params, present = module.params, Certificates.of(there)
    given = Certificates(params["authorities"], params["certificate"] or present.bundle)
    is_usable = not installed.find_installed_fault(directory, params["key_password"])
    wanted = sets.compute_next_set(present if is_usable else None, given, params["part"])
    is_kept = is_usable and wanted.leaf == present.leaf
    key = (None if is_kept else params["key"]) or there.get(sets.KEY, "")
    if not key:
        raise ConfigError(
            f"there is no key for the {wanted.leaf or 'certificate'}: neither this host nor the controller has one",
            where=os.path.join(directory, sets.KEY),
            hint=f"Nothing was changed. Put {sets.KEY} next to {sets.BUNDLE} on the controller",
        )
    files = {**wanted.files(), sets.KEY: key}
    changed = files != there or not installed.is_private(directory, _find_owner(module))
    new_root = sets.find_new_root(present.bundle, wanted.bundle)
    # In a dry run, the step before this one has not given the other nodes the new root.
    keeps_trust = is_usable and not (new_root and module.check_mode and params["part"] == sets.CERTIFICATE)
    return {
        "changed": changed,
        "warnings": [_warn_of_new_root(new_root)] if new_root else [],
        "certificate": _describe(wanted),
        "refused_by": _install(module, directory, files, keeps_trust=keeps_trust) if changed else {},
        "diff": {"before": present.lines(), "after": wanted.lines()},
    }


def _warn_of_new_root(subject: str) -> str:
    return (
        f"The new certificates are from another root CA, {subject}. Clients must trust that root before the nodes "
        "serve them: a client that trusts only the old root cannot connect. See 'Rotating the CA' in the manual"
    )


def _install(module: AnsibleModule, directory: str, files: dict[str, str], *, keeps_trust: bool) -> dict[str, str]:
    """Try the files and install them. Return the refusals of the other nodes.

    ``keeps_trust``: fail instead if one of these nodes accepts the present certificate.
    """
    parent, name = os.path.split(directory)
    if module.check_mode:
        parent = get_tmpdir(module)
    else:
        installed.require_replaceable(directory)
    installed.refuse_removal(directory, files)
    with installed.stage_certificates(
        parent, name, files, (-1, -1) if module.check_mode else _find_owner(module)
    ) as fresh:
        fault = installed.find_installed_fault(fresh, module.params["key_password"]).replace(fresh, directory)
        if fault:
            raise ConfigError(
                f"its node would not start: {fault}",
                where=directory,
                hint="Nothing was changed. Without a key on the controller, the host keeps its own key",
            )
        refused = _try_on_peers(module, fresh)
        if keeps_trust and any(refused.values()):
            _refuse_worse(_try_on_peers(module, directory), refused)
        if not module.check_mode:
            installed.use(directory, fresh)
    return refused


def _try_on_peers(module: AnsibleModule, directory: str) -> dict[str, str]:
    params = module.params
    return trial.find_peer_refusals(directory, get_tmpdir(module), params["peers"], params["key_password"])


def _refuse_worse(before: dict[str, str], after: dict[str, str]) -> None:
    """Raise ConfigError if a node accepts the present certificate, but not the new one."""
    for name, why in after.items():
        if why and before.get(name) == "":
            raise ConfigError(
                f"{name} accepts the present certificate of this host, but not the new one: {name} {why}",
                hint="Nothing was changed. To keep the CA, get its key or certificates from whoever deployed the "
                "cluster. To replace it, keep the old root certificate in the folder ca, next to the new one",
                remedies=[Remedy("When all clients trust the new root", Playbook("renew_certificates"))],
            )


def _find_owner(module: AnsibleModule) -> tuple[int, int]:
    return accounts.resolve_ids(module.params["owner"], module.params["group"], check_mode=module.check_mode)


def _describe(certificates: Certificates) -> CertificateFacts | None:
    return certificates.leaf.facts() if certificates.leaf else None


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    finish(module, lambda: run(module))


if __name__ == "__main__":
    main()
