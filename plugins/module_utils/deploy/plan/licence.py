# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell whether a planned node has a licence key, and whether it needs one to be part of a cluster.

From 26.2 on, a node of a cluster shuts down without the entitlement MULTI_NODE_CLUSTER; a single node does not. That
was read in the vendor's MultiNodeClusterLicenseMonitor.cs, not measured. Only the vendor can tell what a key includes.
The plan does not see the JSON files of the machines.
"""

from __future__ import annotations

import typing as t

from ...common import server_traits
from ...common.errors import Playbook, Remedy
from ...config.settings import Found, Settings, build_settings

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan, ServicePlan

SET_KEY = "Set LicenseKey in the section Licensing of eventstore_database_options, even if a JSON file has it too"
LAST_WITHOUT = "26.0 (long-term) and 26.1 are the last series that run as a cluster without a licence"
SCALE_DOWN = Remedy(
    "A single node needs no licence. To keep only one, set eventstore_leaving: true for the other hosts, and first",
    Playbook("scale"),
)
EXITS = "the node would start, and then exit"
# The values of a setting that choose a licensed plugin, and what happens without a key. They were read in the vendor's
# manual and in the requiredEntitlements of its plugins, not measured.
_LICENSED_VALUES = {
    "AuthenticationType": (("ldaps", "oauth"), EXITS),
    "AuthorizationType": (("legacy-authorization-with-stream-authorization-disabled",), EXITS),
    "Authorization.DefaultPolicyType": (("streampolicy",), "only administrators could read and write streams"),
}


def read_planned_settings(version: str, node: ServicePlan) -> Settings:
    """Join the planned options and the planned environment of a node."""
    return build_settings(version, node["options"], node["environment"], where="eventstore_database_options")


def has_plugins(version: str, node: ServicePlan) -> bool:
    """Tell whether the node may use the plugins that need a licence (SingleNodeFallbackLicenseProvider.cs)."""
    is_free = not server_traits.traits(version).licensed_single_nodes and not _is_in_cluster(node)
    return is_free or read_planned_settings(version, node).has_licence_key


def list_licensed_values(version: str, settings: Settings) -> t.Iterator[tuple[str, str, str]]:
    """Yield each setting whose value needs a licence, that value, and what happens without one."""
    if not server_traits.traits(version).licence_keys or settings.is_on("Insecure"):  # which loads none of them
        return
    for name, (values, harm) in _LICENSED_VALUES.items():
        found = settings.find(name)
        if isinstance(found, Found) and found.value.strip().lower() in values:
            yield name, found.value.strip(), harm


def shuts_down(version: str, node: ServicePlan) -> bool:
    """Tell whether the node would shut down with this version, because it is one of several and has no key."""
    needs_key = server_traits.traits(version).licensed_clusters and _is_in_cluster(node)
    return needs_key and not read_planned_settings(version, node).has_licence_key


def lacks_key(plan: Plan, version: str) -> bool:
    """Tell whether a planned node would shut down with this version."""
    return any(shuts_down(version, node) for machine in plan["hosts"].values() for node in machine["nodes"])


def _is_in_cluster(node: ServicePlan) -> bool:
    return str(node["options"].get("ClusterSize") or 1) != "1"
