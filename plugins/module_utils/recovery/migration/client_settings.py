# SPDX-License-Identifier: GPL-3.0-or-later
"""What concerns the clients of the new cluster, and is not among the deployed options of its nodes."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ...common.dry_runs import read_only
from ...config import settings
from ...config.certificates.checks import is_valid_for
from ...config.certificates.sets import Certificates
from ...deploy.plan.server import CLIENT_TCP_PORT

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan
    from ..backup.trial_start import Software


class ClientSettings(t.NamedTuple):
    """``name``: the DNS name that the operator moves to the new hosts.

    ``passwords``: the users for whom the switch sets a password that is not known to be their old one. None if they
    use an undefined variable, as in a run without the vault.
    """

    name: str = ""
    passwords: t.Sequence[str] | None = ()


def read_inventory(
    plan: Plan, old_login: tuple[str, str], users: t.Sequence[t.Mapping[str, t.Any]] | None
) -> ClientSettings:
    """Return the settings of the new cluster. ``users``: the entries for es_user that the switch applies, if known."""
    logins = {(str(user.get("name")), str(user["password"])) for user in users or () if user.get("password")}
    names = {name for name, _password in logins - {old_login}}
    names |= {str(user.get("name")) for user in users or () if user.get("generate_password")}
    passwords = None if users is None else sorted(names)
    return ClientSettings(plan.get("client_name", ""), passwords)


def find_plugin_port(found: settings.Settings) -> int | None:
    """Return the port of the licensed TCP plugin; 0 if the plugin is off, and None if that is not known."""
    is_on = found.is_on("TcpPlugin.EnableExternalTcp")
    if not is_on:
        return None if is_on is None else 0
    for name in ("NodeTcpPortAdvertiseAs", "NodeTcpPort"):
        port = found.find(f"TcpPlugin.{name}")
        if isinstance(port, settings.Found) and port.value.isdecimal() and int(port.value):
            return int(port.value)
    return CLIENT_TCP_PORT


@read_only
def read_plugin_port(config: str, software: Software) -> int | None:
    """Do as ``find_plugin_port``, with the files of a node on this host."""
    home = os.path.dirname(software.executable)
    return find_plugin_port(settings.read_settings(software.version, config, software.environment, home=home))


@read_only
def lacks_name(certificate: str, name: str) -> bool:
    """Tell whether a certificate file of this host is known not to cover a name. Only PEM can be read."""
    try:
        leaf = Certificates({}, Path(certificate).read_text(encoding="ascii", errors="replace")).leaf
    except OSError:
        return False
    return leaf is not None and not is_valid_for(leaf, name)
