# SPDX-License-Identifier: GPL-3.0-or-later
"""The options firewall_peers and firewall_clients of es_service, which make the same rules as playbook site."""

from __future__ import annotations

import ipaddress
import typing as t

from ...module_utils.common.errors import ServiceError
from ...module_utils.deploy.replication_port import changing, decisions, own_service
from ...module_utils.deploy.replication_port.table import locate_unit
from ...module_utils.service.states import State
from ..common import host_calls
from ..common.action import Arguments, HostAction, Result
from ..common.modules import require_success

PEERS, CLIENTS = own_service.OPTION, "firewall_clients"
_SPEC = {name: {"type": "list", "elements": "str"} for name in (PEERS, CLIENTS)}


class Sources(t.NamedTuple):
    peers: t.Sequence[str]
    clients: t.Sequence[str] | None  # None leaves their rule as it is


def read_sources(action: HostAction, arguments: Arguments) -> Sources | None:
    """Return the addresses that a task admits; None if it leaves the firewall alone. Refuse any wrong value."""
    given = {name: arguments[name] for name in _SPEC if arguments.get(name) is not None}
    if not given:
        return None
    given = action.validate_arguments(given, _SPEC)
    if not given[PEERS]:
        raise _refuse(PEERS, "expected the addresses of all hosts of the cluster", "List them")
    if given[CLIENTS] is not None and not action.is_on_windows:
        raise _refuse(CLIENTS, "the ports for clients are opened on Windows only", "Remove the option")
    if arguments.get("state") != State.ABSENT and not (arguments.get("executable") and arguments.get("config")):
        raise _refuse(PEERS, "the option is for a task that defines its service", "Add executable and config")
    for name, sources in given.items():
        if wrong := [repr(source) for source in sources or () if not _is_source(source)]:
            text = f"expected addresses, networks such as 10.1.0.0/16, or any, got {', '.join(wrong)}"
            raise _refuse(name, text, "Correct the option")
    return Sources(given[PEERS], given[CLIENTS])


def _refuse(option: str, text: str, advice: str) -> ServiceError:
    return ServiceError(text, where=option, hint=f"Nothing was changed. {advice}")


def _is_source(text: str) -> bool:
    try:
        return text.lower() == "any" or bool(ipaddress.ip_network(text))
    except ValueError:
        return False


def close_on_linux(action: HostAction, ports: Result, sources: Sources) -> Result:
    """Bring the table to ``sources``. ``ports``: the result of Step.READ_PORTS."""
    service, check = require_success(ports)["service"], action.is_dry_run
    closed = decisions.select_ports(ports["listeners"])
    change = host_calls.call(action, own_service.close, service, closed, sources.peers, ports["seeds"], check=check)
    return _report(service, change)


def remove_on_linux(action: HostAction, service: str) -> Result:
    return _report(service, host_calls.call(action, changing.remove, service, check=action.is_dry_run))


def _report(service: str, change: changing.Change) -> Result:
    path = str(locate_unit(service))
    diff = {"before": change.before, "after": change.after, "before_header": path, "after_header": path}
    return {"changed": change.is_changed, "diff": diff}


def add_result(result: Result, of_firewall: Result) -> Result:
    """Return the result of the service with the change of its firewall."""
    if not of_firewall["changed"]:
        return result
    diffs = [diff for diff in (of_firewall["diff"], result.get("diff")) if diff]
    if result.get("failed") and "msg" in result:
        result = {**result, "msg": result["msg"].replace("Nothing was changed", "Only the firewall was changed")}
    return {**result, "changed": True, "diff": diffs}
