# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps what the account of an installed service relies on: its URL reservations, and access to its programs."""

from __future__ import annotations

import ntpath
import typing as t

from ...module_utils.config.plan_types import MachinePlan
from ...module_utils.config.state_types import DeployedServers, HostState
from ...module_utils.host.windows import acl, nssm, script, services, urlacl

if t.TYPE_CHECKING:
    from ..common.windows_host import WindowsHost


def inspect(host: WindowsHost, machine: MachinePlan, deployed: DeployedServers) -> HostState:
    """Return ``own_account`` and ``kept_urls`` of a host that has a service of this cluster."""
    servers = (*deployed["managers"], *deployed["nodes"])
    name = next((server["service"] for server in servers if server["is_ours"] and server["service"]), "")
    account = host.read_registry(f"{nssm.SERVICES}\\{name}").get("ObjectName", "") if name else ""
    if not account:
        return {}
    known = services.identify_account(services.Settings(account=account))
    if known == services.LOCAL_SYSTEM == machine["user"]:  # it listens without a reservation
        return {"kept_urls": machine["urlacls"]}
    reserved = {entry.url.key: entry.sddl for entry in urlacl.parse_show(host.run(*urlacl.SHOW).output) if entry.url}
    kept = []
    for url in machine["urlacls"]:
        sddl = reserved.get(urlacl.parse_url(url).key, "")
        if acl.may_local_service_listen(sddl) if known else _may_be_for_own_account(sddl):
            kept.append(url)
    # Only the service control manager reads a dot as the name of this computer.
    return {"kept_urls": kept} if known else {"kept_urls": kept, "own_account": account.removeprefix(".\\")}


def _may_be_for_own_account(sddl: str) -> bool:
    """Tell whether a reservation names anyone but LOCAL SERVICE. The groups of an account are not known here."""
    return any(entry.kind == "A" and entry.sid != acl.LOCAL_SERVICE for entry in acl.parse_entries(sddl) or ())


def open_software(host: WindowsHost, account: str, home: str) -> bool:
    """Let an account run the version in ``home``, and write its logs there. Tell whether that was a change."""
    sid = urlacl.find_known_sid(account) or host.ask(script.query_sid(account), expected="SID", where=f"user {account}")
    commands = []
    # The logs come first: they would inherit an entry for the account, which only lets it read.
    for path, is_written in ((ntpath.join(home, "logs"), True), (home, False)):
        said = host.say(script.query_permissions(path), where=path)
        if said.kind == "SDDL" and sid not in (entry.sid for entry in acl.parse_entries(said.value) or ()):
            commands.append(acl.grant(path, writable=is_written, sid=sid))
    if commands:
        host.change_in_order(commands)
    return bool(commands)
