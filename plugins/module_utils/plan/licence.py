# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Tell whether a planned node has a licence key, and whether it needs one to be part of a cluster.

From 26.2 on, a node of a cluster shuts down without the entitlement MULTI_NODE_CLUSTER; a single node does not. That
was read in the vendor's MultiNodeClusterLicenseMonitor.cs, not measured. Only the vendor can tell what a key includes.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Options, ServicePlan

SET_KEY = "Set LicenseKey in the section Licensing of eventstore_database_options"
LAST_WITHOUT = "26.0 (long-term) and 26.1 are the last series that run as a cluster without a licence"


def get_nested_setting(options: Options, path: str) -> t.Any:
    """Return the value at a path such as ``Licensing.LicenseKey``, ignoring case; None if there is none."""
    found: t.Any = options
    for name in path.lower().split("."):
        found = {str(key).lower(): value for key, value in found.items()} if isinstance(found, dict) else {}
        found = found.get(name)
    return found


def has_key(node: ServicePlan) -> bool:
    """Tell whether the options or the environment of the node have a key that is not blank."""
    keys = [get_nested_setting(node["options"], "Licensing.LicenseKey")]
    keys += [value for name, value in node["environment"].items() if name.upper().endswith("_LICENSING__LICENSE_KEY")]
    return any(str(key or "").strip() for key in keys)


def shuts_down(version: str, node: ServicePlan) -> bool:
    """Tell whether the node would shut down with this version, because it is one of several and has no key."""
    is_in_cluster = str(get_nested_setting(node["options"], "ClusterSize") or 1) != "1"
    return server_traits.traits(version).licensed_clusters and is_in_cluster and not has_key(node)


__all__ = ["LAST_WITHOUT", "SET_KEY", "get_nested_setting", "has_key", "shuts_down"]
