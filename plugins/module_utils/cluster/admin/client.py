# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests that need a user of the database: sent as this user to trusted nodes only, each within a deadline.

Nodes answer 401 to a wrong password on any URL, also on those that are open to all (measured on 3.4.0 to 26.1.0), and
401, never 403, to a user without permission. So a user is sent only where one is needed, and a 401 is examined.
"""

from __future__ import annotations

import json
import typing as t

from ...common import server_traits
from ...common.errors import GossipError, Playbook, Problem, Remedy
from ...common.http import client
from ...common.http.sweep import TIMEOUT, Access, Request, Result, Sweeper
from ...common.untrusted_input import make_printable, parse_json
from ...common.wait import wait_until
from ..gossip.default_password import CURRENT, OAUTH, USERS, accepts_default_password, find_external_authentication

if t.TYPE_CHECKING:
    import ssl

    from ..gossip.view import Target

_Admin = t.TypeVar("_Admin", bound="Admin")
TIMEOUT_S = 5.0
CHANGE_S = 30.0  # a projection writes a checkpoint before it stops
EVENTS = {"Content-Type": "application/vnd.eventstore.events+json"}
AGAIN = "Run it again"
_IF_AGAIN = Remedy("If it persists", Playbook("status"))


class Change(t.NamedTuple):
    """One request, and a description of what it changes. A string as ``body`` is sent as it is, all else as JSON."""

    method: str
    path: str
    body: object
    text: str


class Unauthorized(GossipError):
    """A node has answered 401."""


class Admin:
    """One user of the database, whose name and password requests carry. The password is in no text and no repr.

    ``tls``: the CAs that are trusted; None for plain HTTP. ``version``: of the nodes, where it is known.
    """

    version = ""

    @classmethod
    def of(
        cls: type[_Admin], nodes: t.Sequence[Target], tls: ssl.SSLContext | None, user: str, password: str
    ) -> _Admin:
        """Return the user for requests to these nodes; an anonymous one if they run with Insecure (from 20.6 on)."""
        version = fetch_versions(nodes, tls)[0]
        needs_user = tls is not None or not server_traits.traits(version).tls
        admin = cls(tls, user, password) if needs_user else cls(None)
        if needs_user and not password:
            raise admin.refusal(nodes[0])
        admin.version = version
        return admin

    def __init__(self, tls: ssl.SSLContext | None, user: str = "", password: str = "") -> None:
        self._tls = tls
        self.log_in(user, password)

    def log_in(self, user: str, password: str) -> None:
        """Send this user from now on; none without a password."""
        self.user = user if password else ""
        self._access = Access(self._tls, self.user, password)

    def get(
        self, targets: t.Sequence[Target], path: str, *, as_user: bool = True, timeout_s: float = TIMEOUT_S
    ) -> list[Result]:
        """GET ``path`` of all at once; a result for each, in their order. ``as_user``: also where all may ask."""
        requests = [Request(target.address, path, target.server_name, as_user=as_user) for target in targets]
        with Sweeper(self._access, shares=True) as sweeper:
            return sweeper.sweep(requests, timeout_s=timeout_s)

    def get_paths(self, target: Target, paths: t.Sequence[str], *, timeout_s: float = TIMEOUT_S) -> list[Result]:
        """GET all ``paths`` from one node, and return a result for each, in order.

        ``timeout_s`` is for all requests together. Those that it cuts off are repeated while the node answers others.
        """
        results: dict[str, Result] = {}
        unread = list(dict.fromkeys(paths))
        with Sweeper(self._access, shares=True) as sweeper:
            while unread:
                requests = [Request(target.address, path, target.server_name, as_user=True) for path in unread]
                results.update(zip(unread, sweeper.sweep(requests, timeout_s=timeout_s)))
                late = [path for path in unread if results[path].error == TIMEOUT]
                unread = late if len(late) < len(unread) else []
        return [results[path] for path in paths]

    def ask(self, target: Target, path: str, *, patience_s: float = 0.0) -> t.Any:
        """Return a node's parsed answer to GET ``path``, None for 404. Raise GossipError for any other failure.

        ``patience_s``: how long to retry while the node does not answer, as after an election.
        """
        result = wait_until(
            lambda: self.get([target], path)[0],
            lambda result: result.status not in (0, 503),
            timeout_s=patience_s,
        ).last
        if result.status == 404:
            return None
        if result.status == 401:
            raise self.refusal(target, f"GET {path}")
        if result.error:
            raise GossipError(f"GET {path}: {result.text}", where=target.label, hint="Run it again after an election")
        return parse_json(result.body)

    def knows_password(self, target: Target) -> bool:
        """Tell whether the node accepts this user and password; GossipError if it says neither yes nor no."""
        result = self.get([target], CURRENT)[0]
        if result.status == 404:
            raise GossipError(
                "this node has no users",
                where=target.label,
                hint="With AuthenticationType, users are managed elsewhere. From 20.6 on, nodes with Insecure "
                "accept everyone: set eventstore_tls to certificates, or restrict network access to the "
                "nodes",
            )
        if result.status not in (200, 401):
            raise GossipError(result.text, where=target.label)
        return result.status == 200

    def require_password(self, target: Target) -> None:
        """Raise GossipError if the node rejects this user and password, or does not answer.

        With LDAP a node has no ``/users``, but it checks the password before it says so.
        """
        result = self.get([target], CURRENT)[0]
        if result.status == 401:
            raise self.refusal(target)
        if result.status not in (200, 404):
            raise GossipError(result.text, where=target.label)

    def send(
        self,
        method: str,
        target: Target,
        path: str,
        body: object = None,
        *,
        headers: t.Mapping[str, str] | None = None,
        timeout_s: float = TIMEOUT_S,
    ) -> client.Answer:
        """Send one request that may change something. Raise GossipError if there is no answer, or a 401."""
        # Without Accept, nodes from 20.6 on answer text to some and JSON to others (measured).
        sent = {"Accept": "application/json", "Content-Type": "application/json", **self._access.headers}
        answer = client.send(
            method,
            target.address,
            path,
            body=b"" if body is None else (body if isinstance(body, str) else json.dumps(body)).encode(),
            headers={**sent, **(headers or {})},
            timeout_s=timeout_s,
            tls=self._tls,
            server_name=target.server_name,
        )
        if answer.status == 401:
            raise self.refusal(target, f"{method} {path}")
        return answer

    def change(self, target: Target, change: Change, hint: str = AGAIN) -> None:
        """Send a change; raise GossipError if the node does not accept it."""
        headers = EVENTS if change.path.startswith("/streams/") else None
        try:
            answer = self.send(change.method, target, change.path, change.body, headers=headers, timeout_s=CHANGE_S)
        except GossipError as error:
            kind = Unauthorized if isinstance(error, Unauthorized) else GossipError
            raise kind(error.problem, where=error.where, hint=error.hint or hint, remedies=[_IF_AGAIN]) from None
        if answer.status not in (200, 201):
            body = make_printable(answer.body.decode("utf-8", "replace"), 300)
            raise GossipError(
                f"{change.method} {change.path}: HTTP status {answer.status} {body}".rstrip(),
                where=target.label,
                hint=hint,
                remedies=[_IF_AGAIN],
            )

    def refusal(self, target: Target, asked: str = "") -> GossipError:
        """Return the error that explains a node's 401. ``asked``: the request, unless it only tested the password."""
        current = self.get([target], CURRENT)[0] if self.user and asked else None
        if current and current.status == 200:
            groups = parse_json(current.body).get("data", {}).get("groups") or ["none"]
            names = make_printable(", ".join(map(str, groups)))
            text = f"user {self.user} has no permission to {asked}; its groups are {names}"
            hint = "Set eventstore_admin_user to a user in the group $admins"
        elif current and current.status == 404:
            text = f"user {self.user} has no permission to {asked}"
            hint = "Set eventstore_admin_user to a user to whom LdapGroupRoles gives the role $admins"
        elif self.user and find_external_authentication(target, self._tls, TIMEOUT_S) == OAUTH:
            text = "the node uses OAuth and accepts only tokens, which this collection cannot send"
            hint = "Remove eventstore_admin_password, and use the vendor's tools for what needs a user of the database"
        elif self.user:
            text = f"the password of user {self.user} is wrong, or there is no such user, or it is disabled"
            hint = (
                "Correct eventstore_admin_password and eventstore_admin_user. In a new cluster, users exist only "
                "after the first election"
            )
        else:
            text = "this needs a user of the database"
            hint = "Set eventstore_admin_password, and eventstore_admin_user if the user is not admin"
        return Unauthorized(text, where=target.label, hint=hint)

    def report_refusal(self, target: Target) -> Problem:
        """Report a node's 401 to a check that goes on without the answer, such as one right after the deployment."""
        is_refused = self.user in USERS and self.get([target], CURRENT)[0].status == 401
        is_internal = is_refused and not find_external_authentication(target, self._tls, TIMEOUT_S)
        if is_internal and accepts_default_password(target, self._tls, self.user, TIMEOUT_S):
            text = f"not asked, because user {self.user} still has the default password"
            return Problem("options-unknown", text, "", target.label, [Remedy("To set it", Playbook("users"))])
        return self.refusal(target).as_problem("options-unknown")


def fetch_versions(nodes: t.Sequence[Target], tls: ssl.SSLContext | None) -> list[str]:
    """Return the versions of the nodes that answer; GossipError if none does."""
    infos = Admin(tls).get(nodes, "/info")
    found = [str(parse_json(info.body)["esVersion"]) for info in infos if not info.error]
    if not found:
        raise GossipError(f"GET /info: {infos[0].text}", where=nodes[0].label)
    return found
