# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks a running node for what its log cannot tell: clients, deleted streams and projections."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path
from urllib.parse import quote

from ....cluster.admin import projections
from ....cluster.admin.client import Admin
from ....cluster.gossip.view import Target
from ....common.dry_runs import read_only
from ....common.endpoint import Endpoint
from ....common.errors import FormatError
from ....common.untrusted_input import parse_json
from ....common.versions import is_newer
from . import catalog
from .clients import Client, find_on_host
from .log_checks import name_skipped_event

if t.TYPE_CHECKING:
    from ....common.http.sweep import Result

GONE = 410
MANY_S = 30.0  # for all requests about the streams or the groups together
_GENERATED_NAME = re.compile(r"ES-[0-9a-f-]{36}")  # the library makes one up for each connection without a name
_IN_FLIGHT = "totalInFlightMessages"
_Entry = dict[str, t.Any]


class Question(t.TypedDict):
    """What ``ask_own_node`` needs to know of a node. ``log``: the directory of its text logs, if that is known."""

    name: str
    address: str
    version: str
    is_leader: bool
    deleted: list[str]
    groups: list[tuple[str, str, int]] | None
    tcp_port: int
    tls_port: int
    log: str | None


class NodeAnswers(t.TypedDict):
    """What one node has told. ``found``: problem code -> names."""

    clients: list[Client]
    found: dict[str, list[str]]
    unchecked: list[str]


def ask_node(
    target: Target,
    admin: Admin,
    version: str,
    *,
    deleted: t.Sequence[str] = (),
    groups: t.Sequence[tuple[str, str, int]] | None = None,
    is_leader: bool = False,
) -> NodeAnswers:
    """Ask a node, and note what it does not answer. ``deleted`` and ``groups``: as a scan of the log returns them.

    Without ``groups``, the node's own statistics tell which of them are behind.
    """
    node = _Node(target, admin)
    found = {catalog.DELETED_STREAM_IS_BACK.code: node.find_revived(deleted)}
    clients = node.list_connections(version)
    if is_leader:
        clients += node.list_consumers()
        if is_newer(catalog.SUBSCRIPTION_SKIPS.since, version):
            behind = node.find_groups_behind() if groups is None else node.find_unacknowledged(groups)
            found[catalog.SUBSCRIPTION_SKIPS.code] = behind
        found[catalog.PROJECTIONS_REPLAY.code] = node.find_projections_behind()
    return NodeAnswers(clients=clients, found=found, unchecked=list(dict.fromkeys(node.unchecked)))


@read_only
def ask_own_node(question: Question, user: str, password: str) -> NodeAnswers:
    """Ask a node of this host, and add the clients that the host's sockets and the node's text logs show."""
    target = Target(Endpoint.parse(question["address"], names=True), question["name"])
    admin = Admin(None, user, password)
    deleted, groups = question["deleted"], question["groups"]
    answers = ask_node(
        target, admin, question["version"], deleted=deleted, groups=groups, is_leader=question["is_leader"]
    )
    return add_own_clients(question, answers)


def ask_for_clients(target: Target, admin: Admin, version: str) -> NodeAnswers:
    """Ask a node of 20.6 to 23.10 for its TCP clients."""
    node = _Node(target, admin)
    return NodeAnswers(clients=node.list_connections(version), found={}, unchecked=node.unchecked)


@read_only
def add_own_clients(question: Question, answers: NodeAnswers) -> NodeAnswers:
    """Return the answers of a node of this host, with the clients in the host's sockets and the node's logs."""
    log = question["log"]
    try:
        answers["clients"] += find_on_host(question["tcp_port"], Path(log) if log else None, question["tls_port"])
    except OSError as error:
        answers["unchecked"].append(f"The TCP clients in the log of {question['name']}: {error}")
    if not log:
        answers["unchecked"].append("The TCP clients in the server's log, whose directory the inventory does not name")
    return answers


class _Node:
    def __init__(self, target: Target, admin: Admin) -> None:
        self._target, self._admin = target, admin
        self.unchecked: list[str] = []

    def find_revived(self, deleted: t.Sequence[str]) -> list[str]:
        """Return the streams that the node does not report as deleted. After a scavenge, it finds no such stream."""
        paths = [f"/streams/{quote(name, safe='')}/head/backward/1" for name in deleted]
        revived = []
        for name, result in zip(deleted, self._admin.get_paths(self._target, paths, timeout_s=MANY_S)):
            if result.status in (200, 404):
                revived.append(name)
            elif result.status != GONE:
                self._note("Whether hard-deleted streams are still deleted", result)
        return revived

    def list_connections(self, version: str) -> list[Client]:
        result = self._admin.get([self._target], "/stats/tcp", as_user=False)[0]
        if result.status == 404:  # as on 3.4
            return []
        clients = []
        for entry in _list_entries(self._parse("The names of TCP clients", result)):
            if entry.get("isExternalConnection"):
                name = str(entry.get("clientConnectionName") or "")
                is_old = not name if is_newer(version, "4.0.9") else None  # measured from 4.1 on
                address = _drop_port(entry.get("remoteEndPoint"))
                clients.append(Client(address=address, name=_GENERATED_NAME.sub("", name), is_old=is_old))
                if "isSslConnection" in entry:
                    clients[-1]["has_tls"] = bool(entry["isSslConnection"])
        return clients

    def list_consumers(self) -> list[Client]:
        listed = _list_entries(self._get("The consumers of subscriptions", "/subscriptions"))
        groups = [(each.get("eventStreamId"), each.get("groupName")) for each in listed if each.get("connectionCount")]
        clients = []
        for info in self._get_groups("The consumers of subscriptions", groups):
            addresses = [_drop_port(each.get("from")) for each in _list_entries(info.get("connections"))]
            clients += [Client(address=address, name="", is_old=None) for address in addresses if address]
        return clients

    def find_unacknowledged(self, groups: t.Sequence[tuple[str, str, int]]) -> list[str]:
        """Return the groups that wait for an acknowledgement, although their checkpoint is the last event."""
        infos = self._get_groups("Unacknowledged events of subscriptions", [group[:2] for group in groups])
        return [
            name_skipped_event(f"{stream}::{name}", number)
            for (stream, name, number), info in zip(groups, infos)
            if info.get(_IN_FLIGHT) or info.get("retryBufferCount")
        ]

    def find_groups_behind(self) -> list[str]:
        behind = []
        for each in _list_entries(self._get("Unacknowledged events of subscriptions", "/subscriptions")):
            checkpoint, last = each.get("lastProcessedEventNumber"), each.get("lastKnownEventNumber")
            if isinstance(checkpoint, int) and checkpoint >= 0 and (checkpoint != last or each.get(_IN_FLIGHT)):
                behind.append(name_skipped_event(f"{each.get('eventStreamId')}::{each.get('groupName')}", checkpoint))
        return behind

    def find_projections_behind(self) -> list[str]:
        if projections.are_off(self._admin.get([self._target], "/info", as_user=False)[0].body):
            return []
        listed = self._get("The checkpoints of projections", projections.PATH)
        return [
            str(each.get("name"))
            for each in _list_entries(listed.get("projections") if isinstance(listed, dict) else None)
            if str(each.get("status")).startswith("Running") and each.get("lastCheckpoint") != each.get("position")
        ]

    def _get_groups(self, subject: str, groups: t.Sequence[tuple[object, object]]) -> list[_Entry]:
        paths = [f"/subscriptions/{quote(str(stream), '$')}/{quote(str(name), '$')}/info" for stream, name in groups]
        results = self._admin.get_paths(self._target, paths, timeout_s=MANY_S)
        infos = (self._parse(subject, result) for result in results)
        return [info if isinstance(info, dict) else {} for info in infos]

    def _get(self, subject: str, path: str) -> object:
        result = self._admin.get([self._target], path)[0]
        return None if result.status == 404 else self._parse(subject, result)

    def _parse(self, subject: str, result: Result) -> object:
        if result.error:
            self._note(subject, result)
            return None
        try:
            return parse_json(result.body)
        except FormatError:
            self._note(subject, result._replace(text="its answer is not JSON"))
            return None

    def _note(self, subject: str, result: Result) -> None:
        if result.status != 401:
            reason = f"{self._target.title}: {result.text}"
        elif self._admin.user:
            reason = f"the nodes refuse user {self._admin.user}. Correct eventstore_admin_password"
        else:
            reason = "that needs eventstore_admin_password, which is sent without TLS only on a Linux host"
        self.unchecked.append(f"{subject}: {reason}")


def _list_entries(value: object) -> list[_Entry]:
    return [entry for entry in value if isinstance(entry, dict)] if isinstance(value, list) else []


def _drop_port(endpoint: object) -> str:
    return str(endpoint).rpartition(":")[0].strip("[]")
