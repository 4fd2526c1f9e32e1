# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes as an administrator meets them: users with passwords that each node knows a moment later than the master.

Answers as measured on 3.4.0, 4.1.4, 23.10.6 and 24.10.4. They hold no data, and elect no master.
"""

from __future__ import annotations

import base64
import copy
import json
import ssl
import tempfile
import threading
import time
import typing as t
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.doubles import certificates
from tests.doubles.admin import definitions
from tests.doubles.gossip import picture

Answer = tuple[int, t.Any]
UNAUTHORIZED: Answer = (401, None)


@dataclass
class User:
    """As a node keeps it; ``is_disabled`` ones cannot log in."""

    password: str
    groups: list[str]
    full_name: str = ""
    is_disabled: bool = False

    def shown(self, login: str) -> dict[str, t.Any]:
        return {
            "loginName": login,
            "fullName": self.full_name,
            "groups": self.groups,
            "dateLastUpdated": "2026-11-28T09:31:19.0Z",
            "disabled": self.is_disabled,
        }


class Asked(t.NamedTuple):
    """One request; ``user`` is empty where it came without one."""

    ip: str
    method: str
    path: str
    user: str


@dataclass
class Nodes:
    """``with Nodes({"127.0.116.1": "Master", …}) as nodes``; they listen on port 2113.

    ``is_modern``: as from 20.6 on, over TLS with ``ca``, or without it as with Insecure. ``lag_s``: how much later than
    the master a node knows a change. ``remembered``: the nodes that keep each user as it was at its first login, as a
    leader or a former leader of 20.10.6 does, and these users. A restart forgets them.
    """

    states: dict[str, str]
    is_modern: bool = False
    has_tls: bool = False
    lag_s: dict[str, float] = field(default_factory=dict)
    asked: list[Asked] = field(default_factory=list)
    acknowledges: bool = True
    version: str = "3.4.0.0"  # unless is_modern
    modern_version: str = "24.10.4"
    remembered: dict[str, dict[str, User]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.users = {"admin": User("changeit", ["$admins"]), "ops": User("changeit", ["$ops"])}
        self._history: list[tuple[float, dict[str, User]]] = [(0.0, copy.deepcopy(self.users))]
        self._servers: list[ThreadingHTTPServer] = []
        self.events: list[tuple[float, t.Any]] = []
        self.definitions = definitions.Definitions()
        self.features: dict[str, bool] = {}
        self.policy = ""  # the type of stream policy, if one was chosen

    def __enter__(self) -> Nodes:
        for ip in self.states:
            server = ThreadingHTTPServer((ip, 2113), self._handler(ip))
            server.daemon_threads = True
            if self.has_tls:
                server.socket = _context(ip).wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            self._servers.append(server)
        return self

    def __exit__(self, *_exc: object) -> None:
        for server in self._servers:
            server.shutdown()
            server.server_close()

    @property
    def endpoints(self) -> list[str]:
        return [f"{ip}:2113" for ip in self.states]

    def changes(self) -> list[str]:
        """The requests that were to change something."""
        return [f"{each.method} {each.path}" for each in self.asked if each.method != "GET"]

    def forget_history(self) -> None:
        """All nodes know ``users`` as they are."""
        self._history = [(0.0, copy.deepcopy(self.users))]

    def known_at(self, ip: str) -> dict[str, User]:
        """The users as this node knows them now."""
        now = time.monotonic() - self.lag_s.get(ip, 0.0)
        return [users for since, users in self._history if since <= now][-1]

    def answer(self, asked: Asked, password: str, body: t.Any) -> Answer:
        """What a node answers: a status, and an object or None for an empty body."""
        known = self.known_at(asked.ip)
        user = self._check_login(asked.ip, asked.user, password)
        if user and self.remembered and asked.path.startswith("/users/"):  # forwarded, and checked again
            leader = next(ip for ip, state in self.states.items() if state == "Leader")
            user = self._check_login(leader, asked.user, password)
        has_users = not self.is_modern or self.has_tls
        if asked.user and has_users and not user:
            return UNAUTHORIZED  # also where everyone may ask
        open_to_all = {"/gossip": self._gossip, "/info": self._info}
        if asked.path in open_to_all:
            return 200, open_to_all[asked.path](asked.ip)
        if asked.path == "/info/options":
            return 200, [{"name": name, "value": str(value)} for name, value in self.definitions.named.items()]
        if asked.path.startswith(definitions.PATHS):
            return self.definitions.answer(asked.method, asked.path, body)
        if asked.path.startswith("/streams/"):
            return self._streams(asked, body)
        if not asked.path.startswith("/users/") or not has_users:
            return 404, None
        if user and asked.path == "/users/$current":
            known = {**known, asked.user: user}
        return self._users(asked, known, bool(user and "$admins" in user.groups), body)

    def _check_login(self, ip: str, name: str, password: str) -> User | None:
        remembered = self.remembered.get(ip, {})
        user = remembered.get(name) or self.known_at(ip).get(name)
        if not user or user.is_disabled or user.password != password or not password:
            return None
        return remembered.setdefault(name, user)

    def _gossip(self, ip: str) -> t.Any:
        if self.is_modern:
            return json.loads(picture.modern_body(ip, self.states))
        return json.loads(picture.body(picture.picture(f"{ip}:2112", self.states)))

    def _info(self, ip: str) -> t.Any:
        version = self.modern_version if self.is_modern else self.version
        return {"esVersion": version, "state": self.states[ip].split()[0].lower(), "features": self.features}

    def _streams(self, asked: Asked, body: t.Any) -> Answer:
        """Events over HTTP; ``acknowledges``: whether a majority would have them."""
        if asked.path.startswith("/streams/$authorization-policy-settings"):
            entries = [{"data": json.dumps({"streamAccessPolicyType": self.policy})}]
            return (200, {"entries": entries}) if self.policy else (404, None)
        if asked.path.endswith(("/metadata", "/$users-password-notifications")):
            return 201, None
        if self.is_modern:
            return 404, None  # without EnableAtomPubOverHttp
        if asked.method == "POST":
            if not self.acknowledges:
                return 500, None
            self.events.append((time.monotonic(), body[0]["data"]))
            return 201, None
        since, data = self.events[int(asked.path.rpartition("/")[2])]
        return (200, data) if since + self.lag_s.get(asked.ip, 0.0) <= time.monotonic() else (404, None)

    def _users(self, asked: Asked, known: dict[str, User], is_admin: bool, body: dict[str, t.Any] | None) -> Answer:
        login, _slash, command = asked.path.removeprefix("/users/").partition("/command/")
        if asked.method == "GET" and login == "$current":
            return (200, {"data": known[asked.user].shown(asked.user)}) if asked.user else UNAUTHORIZED
        if not is_admin and (asked.method != "GET" or self.is_modern):
            return UNAUTHORIZED
        if asked.method == "GET" and not login:
            return 200, {"data": [user.shown(name) for name, user in known.items()]}
        if asked.method == "GET":
            return (200, {"data": known[login].shown(login)}) if login in known else (404, {"error": "NotFound"})
        status = self._change(asked.method, login, command, body or {})
        self._history.append((time.monotonic(), copy.deepcopy(self.users)))
        return status, {"loginName": login, "success": status < 300}

    def _change(self, method: str, login: str, command: str, body: dict[str, t.Any]) -> int:
        if method == "POST" and not login:
            if body["loginName"] in self.users:
                return 409
            self.users[body["loginName"]] = User(body["password"], body["groups"], body["fullName"])
            return 201
        if login not in self.users:
            return 404
        user = self.users[login]
        if method == "DELETE":
            del self.users[login]
        elif method == "PUT":
            user.full_name, user.groups = body["fullName"], body["groups"]
        elif command == "reset-password":
            user.password = body["newPassword"]
        else:
            user.is_disabled = {"disable": True, "enable": False}[command]
        return 200

    def _handler(nodes, ip: str) -> type[BaseHTTPRequestHandler]:
        class Handler(BaseHTTPRequestHandler):
            def _answer(self) -> None:
                given = self.headers.get("Authorization", "").partition("Basic ")[2]
                user, _colon, password = base64.b64decode(given).decode().partition(":")
                raw = self.rfile.read(int(self.headers.get("Content-Length", "0")))
                asked = Asked(ip, self.command, self.path, user)
                nodes.asked.append(asked)
                is_json = raw[:1] in (b"{", b"[")
                status, body = nodes.answer(asked, password, json.loads(raw) if is_json else raw.decode())
                content = b"" if body is None else json.dumps(body).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(content)))
                if status == 201:
                    self.send_header("Location", f"http://{ip}:2113{asked.path}/{len(nodes.events) - 1}")
                self.end_headers()
                self.wfile.write(content)

            do_GET = do_POST = do_PUT = do_DELETE = _answer

            def log_message(self, *_arguments: object) -> None:
                """Tests look at ``asked``."""

        return Handler


def _context(ip: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    with tempfile.NamedTemporaryFile() as file:
        file.write(certificates.leaf(ip).pem)
        file.flush()
        context.load_cert_chain(file.name)
    return context
