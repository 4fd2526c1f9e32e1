# SPDX-License-Identifier: GPL-3.0-or-later
"""The work of es_gossip_facts for a task without endpoints, which finds them from the database node on this host."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ..cluster.gossip import facts
from ..common.dry_runs import read_only
from ..common.endpoint import Endpoint
from ..common.errors import ConfigError, ServiceError
from ..common.http import names, sweep, tls
from ..config import document
from ..config.certificates import loading
from .running import discovery
from .units import installed


@read_only
def list_endpoints(params: t.Mapping[str, t.Any], host: str) -> list[dict[str, str]]:
    """List the endpoints, so that the controller can name their hosts. ``params``: the options of the task."""
    return _add_addresses(_complete(params, host)["endpoints"])


@read_only
def gather(params: t.Mapping[str, t.Any], host: str) -> dict[str, t.Any]:
    """Return the result of a task whose endpoints are those of ``list_endpoints``."""
    completed = _complete(params, host)
    try:
        gossip = facts.gather({**completed, "for_clients": True})
        return {"changed": False, "ansible_facts": {"es_gossip": gossip}}
    except facts.ConditionNotMet as error:
        return facts.build_not_met_result(error, params["fail"])


def _complete(params: t.Mapping[str, t.Any], host: str) -> dict[str, t.Any]:
    """Return the options with the endpoints, the size and the CAs of the node's cluster; those that are given win."""
    document.require_yaml()
    unit = installed.find_only_node()
    with contextlib.suppress(OSError):
        os.chdir(unit.start.directory)  # the node resolves the relative paths of its options there
    found = installed.discover(unit, installed.find_version(unit, of_next_start=False))
    if not found.endpoints:
        problem = "the database node of this host does not answer, and its configuration names no other node"
        raise ServiceError(problem, hint="Set the option endpoints or cluster")
    completed = {
        **params,
        "endpoints": params["endpoints"] or found.list_endpoints(host),
        "cluster_size": params["cluster_size"] or found.size or None,
    }
    if found.ca_paths and not params["tls"]:
        trust = tls.build_context_from_pem(found.read_cas())
        access: sweep.Access | None = sweep.Access(trust, params["user"] or "", params["password"] or "")
    else:
        access = facts.read_access(params)
    if access and access.context and found.identity and not params["try_default_password"]:
        with contextlib.suppress(OSError, ValueError, ConfigError):  # it matters only if gossip is closed
            loading.load_identity(access.context, *found.identity)
    return {**completed, "access": access}


def _add_addresses(endpoints: t.Sequence[t.Mapping[str, str]]) -> list[dict[str, str]]:
    """Give each endpoint its IP address as ``internal``, because the controller may be unable to resolve its name."""
    parsed = [Endpoint.parse(entry["address"], names=True) for entry in endpoints]
    resolved = names.resolve_hosts({address.host for address in parsed}, discovery.TIMEOUT_S)
    completed = []
    for entry, address in zip(endpoints, parsed):
        ip = resolved[address.host]
        completed.append({**entry, "internal": str(Endpoint(ip, address.port) if isinstance(ip, str) else address)})
    return completed
