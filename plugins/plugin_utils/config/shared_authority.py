# SPDX-License-Identifier: GPL-3.0-or-later
"""Warns if the nodes of two clusters accept each other's certificates.

A node gives all rights, without a password, to any certificate that has a trusted CA and the common name of the nodes.
The other cluster is found in the inventory or, if it has an inventory of its own, in the name of the CA.
"""

from __future__ import annotations

import contextlib
import os
import shlex
import typing as t
from pathlib import Path

from ansible.errors import AnsibleError

from ...module_utils.common import server_traits
from ...module_utils.common.errors import Playbook, Problem, Remedy
from ...module_utils.common.http import tls
from ...module_utils.config.certificates import checks, sets
from ...module_utils.config.options import flatten_name
from ...module_utils.deploy.plan.variables import PREFIX, VARIABLES
from ..common.inventory_variables import Reader, read_inventory
from ..common.remote.logins import HostVars
from . import certificate_folder, certificates

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan


class _Cluster(t.NamedTuple):
    """A cluster as one of its hosts describes it. ``source``: eventstore_certificates. ``options``: of its node."""

    name: str
    host: str
    source: str
    options: t.Mapping[str, t.Any]

    def get_option(self, name: str) -> str:
        for key, value in self.options.items():
            if flatten_name(key) == flatten_name(name):
                return str(value or "")
        return ""


class _Trust(t.NamedTuple):
    """``roots``: the content of each CA's file, by path. ``signers``: the paths of those that sign for the nodes."""

    folder: str
    roots: dict[str, bytes]
    signers: list[str]
    common_name: str
    accepted_name: str


class SharedAuthority:
    """Compares the certificates of a plan with those of other clusters. It reads no key, which may be vaulted."""

    def __init__(self, find_needle: t.Callable[[str, str], str], read: t.Callable[[str], bytes]) -> None:
        self._find_needle, self._read = find_needle, read

    def check(self, plan: Plan, hostvars: HostVars) -> list[Problem]:
        """Return a problem for each CA that makes the nodes of this plan pass for those of another cluster."""
        planned = [
            _Cluster(plan["cluster_name"], host, machine["certificates"]["source"], machine["nodes"][0]["options"])
            for host, machine in plan["hosts"].items()
            if machine["certificates"]
        ]
        if not planned:
            return []
        cluster, trust = planned[0], self._read_trust(planned[0])
        others = {other.name: self._read_trust(other) for other in _list_other_clusters(plan, hostvars)}
        problems = []
        for path in trust.signers:
            owner = certificate_folder.read_owner(trust.roots[path], cluster.name)
            sharing = [name for name, theirs in others.items() if _is_shared(trust.roots[path], trust, theirs)]
            # The common name of a cluster in another inventory is not known, but most have the default.
            if owner not in ("", cluster.name, *others) and trust.common_name == checks.COMMON_NAME:
                sharing.append(owner)
            if sharing and owner == cluster.name:
                problems.append(_advise_others(cluster, path, sharing))
            elif sharing:
                problems.append(_advise_own_ca(cluster, trust.folder, path, sharing))
        return problems

    def _read_trust(self, cluster: _Cluster) -> _Trust:
        folder = certificate_folder.locate_folder(cluster.source, self._find_needle)
        roots = {}
        for path in map(str, sorted(Path(folder, sets.FOLDER).glob("*"))):
            if path.endswith(tls.ENDINGS) and (content := self._read_certificates(path)):
                roots[path] = content
        reserved = cluster.get_option("CertificateReservedNodeCommonName")
        bundle = self._read_certificates(os.path.join(folder, cluster.host, sets.BUNDLE))
        if bundle:
            issuers = {each.issuer for each in certificates.certificates(bundle)}
            signers = [path for path, root in roots.items() if certificates.certificates(root)[0].subject in issuers]
            name = certificates.common_name(bundle)
        else:
            signers = [path for path in roots if os.path.basename(path) == certificate_folder.AUTHORITY]
            name = reserved or checks.COMMON_NAME
        return _Trust(folder, roots, signers, name, reserved or name)

    def _read_certificates(self, path: str) -> bytes:
        """Return the content of a file with certificates, or nothing. Other checks say why a file is unusable."""
        try:
            content = self._read(path) if os.path.isfile(path) else b""
        except (AnsibleError, OSError):
            return b""
        return content if certificates.certificates(content) else b""


def _is_shared(root: bytes, ours: _Trust, theirs: _Trust) -> bool:
    trusted = [certificates.certificates(each)[0] for each in theirs.roots.values()]
    if certificates.certificates(root)[0] not in trusted:
        return False
    return sets.is_accepted(ours.common_name, theirs.accepted_name) or sets.is_accepted(
        theirs.common_name, ours.accepted_name
    )


def _list_other_clusters(plan: Plan, hostvars: HostVars) -> list[_Cluster]:
    """List the other clusters of the inventory that get their certificates from the controller."""
    found: dict[str, _Cluster] = {}
    for host, variables in read_inventory(hostvars, in_task=False):
        with contextlib.suppress(Exception):  # a template of any host of the inventory can raise anything
            name = str(_get_variable(variables, "cluster_name"))
            if host in plan["hosts"] or name == plan["cluster_name"] or name in found or not _has_tls(variables):
                continue
            options = dict(_get_variable(variables, "database_options") or {})
            cluster = _Cluster(name, host, str(_get_variable(variables, "certificates")), options)
            if not cluster.get_option("CertificateFile"):
                found[name] = cluster
    return list(found.values())


def _has_tls(variables: Reader) -> bool:
    """Tell whether a host has a node with TLS. Other hosts may inherit a version, but have no cluster name or group."""
    if not variables.read(f"{PREFIX}cluster_name") and "eventstore" not in (variables.read("group_names") or ()):
        return False
    version = variables.read(f"{PREFIX}version")
    return bool(version and server_traits.traits(str(version)).tls) and _get_variable(variables, "tls") != "insecure"


def _get_variable(variables: Reader, suffix: str) -> t.Any:
    name = f"{PREFIX}{suffix}"
    return variables.read(name) or VARIABLES[name].get("default")


def _describe_danger(cluster: _Cluster, others: t.Sequence[str]) -> str:
    return (
        f"{cluster.name} shares this CA and the common name of its certificates with {', '.join(others)}, so the key "
        "of a node of one cluster has all rights in the other"
    )


def _format_setting(cluster: _Cluster, name: str) -> str:
    return f"`{PREFIX}certificates: {os.path.join(cluster.source, name)}`"


def _advise_others(cluster: _Cluster, path: str, others: t.Sequence[str]) -> Problem:
    """Advise the cluster for which the CA was created. It keeps the CA, so that its clients need no change."""
    hint = (
        f"Give {others[0]} a CA of its own, with {_format_setting(cluster, others[0])} in its inventory. If its "
        "nodes are already deployed, follow the steps in the manual's section 'Separating clusters that share a CA'"
    )
    return Problem(checks.SHARED_AUTHORITY, _describe_danger(cluster, others), hint, path)


def _advise_own_ca(cluster: _Cluster, folder: str, path: str, others: t.Sequence[str]) -> Problem:
    """Advise a rotation of the CA in a new directory. The check for unused CAs then advises its last step."""
    copy = Path(folder, cluster.name, sets.FOLDER, f"shared{Path(path).suffix}")
    hint = (
        f"To separate them, set {_format_setting(cluster, cluster.name)} for the hosts of {cluster.name}. If its nodes "
        "are already deployed, they must trust the old CA during the change, so copy it on the controller: "
        f"`{shlex.join(['mkdir', '-p', str(copy.parent)])} && {shlex.join(['cp', path, str(copy)])}`"
    )
    remedies = [
        Remedy("Then create the new CA", Playbook("certificates", {"new_ca": "true"})),
        Remedy("When the clients trust it, renew the certificates of deployed nodes", Playbook("renew_certificates")),
    ]
    return Problem(checks.SHARED_AUTHORITY, _describe_danger(cluster, others), hint, path, remedies)
