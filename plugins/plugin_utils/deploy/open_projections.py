# SPDX-License-Identifier: GPL-3.0-or-later
"""From 20.6 to 22.10, the streams of projections show all events to clients without a user, despite any ACL.

No run brings a closed cluster into that state unless the inventory accepts it. One that is open already is operated as
before, and playbook status fails for it. The exception is playbook restore, which starts no node with a log beforehand.
"""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils.cluster.admin import access
from ...module_utils.cluster.admin.nodes import find_living_nodes
from ...module_utils.common.errors import ConfigError, EventStoreError, Problem
from ...module_utils.database import identity
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.deploy.plan.starts import compute_effective_options
from ...module_utils.recovery.migration import record
from ..common.action import Action, TaskFailure
from ..common.inventory_variables import Reader

if t.TYPE_CHECKING:
    import ssl

    from ...module_utils.cluster.gossip.view import Target
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.config.state_types import DeployedServer, HostStates

_OPTION = "RunProjections"


def require_closed(action: Action, running: Plan) -> None:
    """Refuse a plan that opens a closed cluster. ``running``: the plan with the version and TLS that run now."""
    plan, looks = action.plan, action.preflight_results
    deployed = _list_deployed(looks)
    if not _can_be_open(plan) or _is_accepted(Reader.of(action)):
        return
    # The streams that projections have written on 5.x stay, even if they are turned off since.
    is_from_other_version = any(node["version"] and not _has_open_version(node) for node in deployed)
    has_projections = _has_projections(plan, [node["options"] or {} for node in deployed])
    if not (has_projections or (is_from_other_version and _may_have_links(action, running))):
        return
    if any(map(_is_open_or_insecure, deployed)):
        return
    if any(look.get("full_stop_begun") for look in looks.values()):  # which has passed this check, and has to finish
        return
    if not (_awaits_migration(action) or _serves_strangers(action, running)):
        _refuse(plan)


def require_closed_copy(action: Action, old: Plan, new: Plan, options: t.Iterable[t.Mapping[str, object]]) -> None:
    """Refuse a migration that opens a closed database. ``options``: those of each node of both clusters."""
    inventory = Reader.of_host(next(iter(new["hosts"])), action.variables["hostvars"])
    if not _can_be_open(new) or _is_accepted(inventory):
        return
    if (_has_projections(new, options) or _may_have_links(action, old)) and not _serves_strangers(action, old):
        _refuse(new)


def must_stay_closed(action: Action) -> bool:
    """Tell whether this cluster may get no log in which projections have run."""
    if not _can_be_open(action.plan) or _is_accepted(Reader.of(action)):
        return False
    if any(map(_is_open_or_insecure, _list_deployed(action.preflight_results))):
        return False
    return not _ask(action, action.plan, access.shows_links_to_strangers)


def check(action: Action, looks: HostStates) -> list[Problem]:
    """Return the problem of deployed nodes whose projections get around the ACL, unless the inventory accepts it."""
    nodes = list(filter(_has_open_version, _list_deployed(looks)))
    if not nodes or _is_accepted(Reader.of(action)):
        return []
    if not (any(map(_is_open, nodes)) or _ask(action, action.plan, access.shows_links_to_strangers)):
        return []
    return [access.report_open_projections(str(nodes[0]["version"]), is_planned=False)]


def _refuse(plan: Plan) -> t.NoReturn:
    problem = access.report_open_projections(plan["version"], is_planned=True)
    raise TaskFailure.of([problem.facts()], "Nothing was changed:")


def _list_deployed(looks: HostStates) -> list[DeployedServer]:
    return [node for look in looks.values() for node in list_own_nodes(look)]


def _is_on(mode: object) -> bool:
    return str(mode).lower() != "none"


def _has_open_version(node: DeployedServer) -> bool:
    options, version = node["options"] or {}, node["version"]
    if not version or options.get("Insecure"):  # the inventory of an insecure cluster says that it has no ACL
        return False
    return access.has_open_projections(version)


def _is_open(node: DeployedServer) -> bool:
    return _has_open_version(node) and _is_on((node["options"] or {}).get(_OPTION))


def _is_open_or_insecure(node: DeployedServer) -> bool:
    return _is_open(node) or bool((node["options"] or {}).get("Insecure"))


def _can_be_open(plan: Plan) -> bool:
    return bool(plan["tls"]) and access.has_open_projections(plan["version"])


def _has_projections(plan: Plan, present: t.Iterable[t.Mapping[str, object]]) -> bool:
    """Tell whether projections are planned, or are on. ``present``: the nodes' options now."""
    version = plan["version"]
    nodes = [node for machine in plan["hosts"].values() for node in machine["nodes"]]
    try:
        planned = [compute_effective_options(version, node).value(_OPTION) for node in nodes]
    except ConfigError:  # no node would start with these options, and other checks say so
        return False
    return any(map(_is_on, [*planned, *(options.get(_OPTION) for options in present)]))


def _is_accepted(inventory: Reader) -> bool:
    if inventory.read_if_defined(access.ACCEPT_PROJECTIONS) is True:
        return True
    try:
        return access.lets_anyone_read(inventory.read(access.ACL) or {})
    except (AnsibleError, ConfigError):  # other checks say what is wrong with it
        return False


def _awaits_migration(action: Action) -> bool:
    """Tell whether playbook migrate is to replace the database. It then judges by the old cluster's ACL."""
    phases = {node.get("migration_phase") for node in identity.index_seen_nodes(action.preflight_results).values()}
    has_switched = not phases.isdisjoint((record.STARTED, record.FINISHED))
    return bool(Reader.of(action).read_if_defined("eventstore_migrate_from")) and not has_switched


def _serves_strangers(action: Action, plan: Plan) -> bool:
    return _ask(action, plan, access.serves_strangers)


def _may_have_links(action: Action, plan: Plan) -> bool:
    return _ask(action, plan, access.may_show_links_to_strangers)


def _ask(action: Action, plan: Plan, question: t.Callable[[Target, ssl.SSLContext | None], bool]) -> bool:
    """Ask the running nodes as a client without a user. Return False if they do not answer."""
    try:
        trust = action.load_trust(plan["tls"])
        return question(find_living_nodes(plan["endpoints"], trust)[0], trust)
    except (AnsibleError, EventStoreError):
        return False
