# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the protocols of the two clusters, and says which applications a switch cuts off and what the others need.

An old server shows the addresses of its TCP clients, but neither their libraries nor any HTTP client. So only a TCP
client that was seen can refuse a switch, and everything else is a warning.
"""

from __future__ import annotations

import contextlib
import enum
import typing as t

from ...common import server_traits
from ...common.endpoint import Endpoint
from ...common.errors import Again, Playbook, Problem, Remedy, join_list
from ...common.untrusted_input import make_printable
from ...config.settings import build_settings
from ...deploy.plan.clients import (
    CONNECT,
    Access,
    format_connection,
    format_tcp_connection,
    read_access,
    warn_of_addresses,
)
from ...deploy.upgrade.obstacles import catalog, clients
from ...deploy.upgrade.obstacles.assessment import ACCEPT
from ...deploy.upgrade.obstacles.clients import Client
from ...host.coordination import ModuleFailed
from . import client_settings
from .client_settings import ClientSettings

if t.TYPE_CHECKING:
    from ...deploy.upgrade.obstacles.node_checks import NodeAnswers
    from .hosts import Hosts, MigrationNode
    from .situation import Situation

CLIENTS = "migration-clients"
# Findings of an upgrade whose advice ignores the options of the new nodes. This file says what applies instead.
REPLACED = (catalog.TCP_CLIENTS.code, catalog.OLD_TCP_CLIENTS.code, catalog.ANONYMOUS.code)
_APPLY = Remedy("To apply changes of eventstore_database_options", Playbook("site"))


class TcpPort(enum.Enum):
    """The two kinds of ports for TCP clients, as a message describes them."""

    PLAIN = "without TLS"
    TLS = "with TLS"


class Side(t.NamedTuple):
    """A cluster as its clients see it. ``nodes``: the voters, any of which can become the leader, by name."""

    name: str
    version: str
    nodes: t.Mapping[str, Access]

    def name_lacking(self, offers: t.Callable[[Access], object]) -> str:
        """Name the nodes that do not offer something, or the cluster if none does; empty if all do."""
        lacking = [name for name, access in self.nodes.items() if not offers(access)]
        return self.name if len(lacking) == len(self.nodes) else ", ".join(lacking)


class Applications(t.NamedTuple):
    """``seen``: the TCP clients of the old cluster. ``uncovered``: new nodes whose certificates lack the DNS name."""

    old: Side
    new: Side
    settings: ClientSettings = ClientSettings()
    seen: t.Sequence[Client] = ()
    uncovered: t.Sequence[str] = ()

    def add_clients(self, answers: t.Iterable[NodeAnswers]) -> Applications:
        """Return a copy that also has the clients of which the old nodes have told."""
        seen = list(self.seen)
        for answer in answers:
            seen += answer["clients"]
        return self._replace(seen=seen)

    def omit_new_users(self, existing: t.Collection[str]) -> Applications:
        """Return a copy that names only the passwords of these users. No application has that of a new one."""
        if not (existing and self.settings.passwords):
            return self
        passwords = [name for name in self.settings.passwords if name in existing]
        return self._replace(settings=self.settings._replace(passwords=passwords))

    # -- who is cut off ------------------------------------------------------------------------------------------------

    def list_refusals(self, accepted: t.Sequence[str]) -> list[Problem]:
        """Return the problem of a switch that would cut off known clients, unless the operator has confirmed that."""
        cut_off = self._list_cut_off()
        if not cut_off or CLIENTS in accepted:
            return []
        text = f"{self.new.name} cannot serve these TCP clients of {self.old.name}: {_name_clients(cut_off)}"
        again = Again({ACCEPT: join_list([*accepted, CLIENTS])})
        confirm = Remedy("If they change at the switch, or are only health checks", again)
        hint = f"{self.old.name} still takes writes. {self._advise_on_tcp()}"
        return [Problem(CLIENTS, text, hint, remedies=[_APPLY, confirm])]

    def list_warnings(self) -> list[str]:
        """Say which kinds of clients the new cluster does not serve, and what would keep them."""
        warnings = []
        if lacking := self.new.name_lacking(lambda node: node.has_atompub):
            warnings.append(
                f"HTTP clients will get 404, because AtomPub is off on {lacking}. The old server does not show "
                "whether there are any. To keep them, set EnableAtomPubOverHttp: true."
            )
        if gaps := self._find_tcp_gaps():
            cut_off = _name_clients(self._list_cut_off())
            who = f"That cuts off {cut_off}" if cut_off else "No such client was seen, but one may connect only rarely"
            warnings.append(f"{self._describe_tcp_gaps(gaps)}. {who}. {self._advise_on_tcp()}.")
        if warnings:
            warnings[-1] += f" {_APPLY}"
        if self.uncovered:
            early = {"renew_days": "400"}  # longer than a certificate lasts
            held = Remedy("To renew them while the nodes are held", Playbook("site", early))
            running = Remedy("While they run", Playbook("renew_certificates", early))
            warnings.append(
                f"Clients that use {self.settings.name} with TLS will reject the certificates of "
                f"{', '.join(self.uncovered)}, which lack that name. {held}. {running}"
            )
        return warnings

    def describe_clients(self) -> list[str]:
        """Return the lines with all known clients and the warnings."""
        lines = [f"TCP clients of {self.old.name}: {_name_clients(self.seen)}."] if self.seen else []
        if warnings := self.list_warnings():
            lines += [f"Clients that {self.new.name} does not serve:", *(f"- {text}" for text in warnings)]
        return lines

    def advise_on_switch(self, switch: Playbook) -> list[str]:
        """Return the last lines of a rehearsal that has found no reason to refuse the switch."""
        if not self.list_warnings():
            return [f"No finding prevents the switch. To switch: {switch}"]
        return [
            f"The data are ready, but {self.new.name} does not serve every kind of client: see above.",
            f"If no application depends on that, to switch: {switch}",
        ]

    def _list_old_kinds(self) -> set[TcpPort]:
        """Return the kinds of TCP ports that the old cluster has."""
        kinds = set()
        for node in self.old.nodes.values():
            if node.plain_tcp:
                kinds.add(TcpPort.PLAIN)
            if node.tls_tcp:
                kinds.add(TcpPort.TLS)
        return kinds

    def _find_tcp_gaps(self) -> dict[TcpPort, str]:
        """Map each kind of port that the old cluster has, but some new nodes lack, to the names of those nodes."""
        lacking = {
            TcpPort.PLAIN: self.new.name_lacking(lambda node: node.plain_tcp),
            TcpPort.TLS: self.new.name_lacking(lambda node: node.tls_tcp),
        }
        old_kinds = self._list_old_kinds()
        return {kind: names for kind, names in lacking.items() if names and kind in old_kinds}

    def _list_cut_off(self) -> list[Client]:
        """List the clients for which no port is left that they may have used."""
        gaps, kinds, cut_off = self._find_tcp_gaps(), self._list_old_kinds(), []
        for client in self.seen:
            possible = kinds
            if "has_tls" in client:
                possible = {TcpPort.TLS if client["has_tls"] else TcpPort.PLAIN}
            if possible <= gaps.keys():
                cut_off.append(client)
        return cut_off

    def _describe_tcp_gaps(self, gaps: t.Mapping[TcpPort, str]) -> str:
        if lacking := self.new.name_lacking(format_tcp_connection):
            return f"TCP clients cannot connect, because TCP is off on {lacking}"
        return ". ".join(f"TCP clients {kind.value} cannot connect to {lacking}" for kind, lacking in gaps.items())

    def _advise_on_tcp(self) -> str:
        version = self.new.version
        if not server_traits.traits(version).tls:
            return "Give the new nodes the ExtSecureTcpPort and DisableInsecureTCP of the old ones"
        if self.new.name_lacking(format_tcp_connection):
            return clients.advise_tcp_options(version)
        if TcpPort.TLS in self._find_tcp_gaps():
            return "Turn off TLS in these clients, or use certificates without DisableExternalTcpTls"
        cure = "use 23.10 with" if server_traits.has(version, clients.TCP_LICENSED) else "set"
        return f"Turn on TLS in these clients, or {cure} DisableExternalTcpTls: true"

    # -- what the others need ------------------------------------------------------------------------------------------

    def describe_changes(self, *, has_switched: bool) -> list[str]:
        """Return the lines that tell the operator what to do for the applications."""
        nodes, name = list(self.new.nodes.values()), self.settings.name
        first, *others = self._list_connections(nodes)
        steps = []
        if name:
            steps.append(f"Point {name} at {', '.join(dict.fromkeys(node.http.host for node in nodes))}")
        steps.append("Restart every application. Most libraries give up during the outage, or keep the old address")
        steps += self._list_security_changes(nodes[0])
        steps += warn_of_addresses(nodes)
        if nodes[0].has_grpc and not self.new.name_lacking(format_tcp_connection):
            steps += self._list_tcp_changes()
        return [
            f"What to do for the applications {'now' if has_switched else 'after the switch'}:",
            f"- {CONNECT}: {first}",
            *(f"  or with: {other}" for other in others),
            *(f"- {step}." for step in steps),
        ]

    def _list_connections(self, nodes: t.Sequence[Access]) -> t.Iterator[str]:
        first, name = nodes[0], self.settings.name
        yield f"{format_connection(nodes)} ({'gRPC' if first.has_grpc else 'TCP'})"
        if first.has_grpc and not self.new.name_lacking(format_tcp_connection):
            yield f"{format_tcp_connection(first, name)} (TCP {'without' if first.plain_tcp else 'with'} TLS)"
        if all(node.has_atompub for node in nodes):
            # Up to 5.x, a node answers only to the names in its HTTP prefixes.
            address = Endpoint(name, first.http.port) if name and first.has_grpc else first.http
            yield f"{'https' if first.has_tls else 'http'}://{address} (HTTP)"

    def _list_security_changes(self, node: Access) -> t.Iterator[str]:
        if not node.has_users:
            yield f"{self.new.name} is insecure, so users and ACLs end: anyone who reaches it can read and delete data"
            return
        if node.has_tls:
            yield (
                f"Port {node.http.port} serves only HTTPS, also for discovery. Let the clients trust the CA of "
                f"{self.new.name}"
            )
        if node.has_tls and node.has_atompub:
            yield "Let HTTP clients send their password with the first request, because the server does not ask for it"
        if self.settings.passwords is None:
            yield "The new passwords are unknown, because they use an undefined variable. The switch needs their vault"
        elif self.settings.passwords:
            users = ", ".join(self.settings.passwords)
            yield f"The new inventory replaces the password of {users}. Update applications that have the old one"
        options = {each.anonymous_option for each in self.new.nodes.values()}
        for option in options - {"", *(each.anonymous_option for each in self.old.nodes.values())}:
            yield f"Give each client a user, or set {option}: true"

    def _list_tcp_changes(self) -> t.Iterator[str]:
        if len(self.old.nodes) > 1:
            yield clients.DISCOVERY
        if limits := clients.list_library_limits(self.old.version, self.new.version):
            yield from limits
            if old := _name_clients(client for client in self.seen if client["is_old"]):
                yield f"These clients have such an old library: {old}"
            if not server_traits.has(self.old.version, "4.0.0"):
                yield "Later libraries cannot connect to 3.4, so update them at the switch, or migrate to 21.10 instead"


def inspect(now: Situation, hosts: Hosts, answers: t.Sequence[NodeAnswers] = ()) -> Applications:
    """Describe both clusters as they are deployed. What a new host cannot tell is taken from the inventory."""
    settings, new, uncovered = hosts.read_client_settings(), {}, []
    has_clients = any(answer["clients"] for answer in answers)
    for node in now.new.nodes:
        if not node.is_voter:
            continue
        port = _find_plugin_port(node, hosts, has_clients=has_clients)
        new[node.name] = read_access(now.new.version, node.options, port)
        if settings.name and new[node.name].has_tls and (path := node.options.get("CertificateFile")):
            with contextlib.suppress(ModuleFailed):
                if hosts.call(node.host, client_settings.lacks_name, path, settings.name):
                    uncovered.append(node.name)
    old = {node.name: read_access(now.old.version, node.options) for node in now.old.nodes}
    sides = Side(now.old.name, now.old.version, old), Side(now.new.name, now.new.version, new)
    return Applications(*sides, settings, uncovered=uncovered).add_clients(answers)


def _find_plugin_port(node: MigrationNode, hosts: Hosts, *, has_clients: bool) -> int:
    software = hosts.describe_software(node)
    if not server_traits.has(software.version, clients.TCP_LICENSED):
        return 0
    planned = client_settings.find_plugin_port(build_settings(software.version, software.options, software.environment))
    if planned or has_clients:
        with contextlib.suppress(ModuleFailed):
            deployed = hosts.call(node.host, client_settings.read_plugin_port, node.config, software)
            if deployed is not None:
                return deployed
    return planned or 0


def _name_clients(found: t.Iterable[Client]) -> str:
    return ", ".join(make_printable(clients.name_client(client)) for client in clients.merge_clients(found))
