# SPDX-License-Identifier: GPL-3.0-or-later
"""Users and their passwords over HTTP, as measured on 3.4.0, 4.1.4, 5.0.11, 23.10.6, 24.10.4 and 26.1.0.

A user is the last event of the stream ``$user-LOGIN``, so that all nodes have the same users.
"""

from __future__ import annotations

import asyncio
import base64
import binascii
import hashlib
import json
import os
import re
import secrets
import typing as t
import uuid
from dataclasses import dataclass, replace
from datetime import datetime, timezone

from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node.streams import to_payload

if t.TYPE_CHECKING:
    from lab.node.node import Node

ADMINS, OPS = "$admins", "$ops"
PREFIX = "$user-"
FIRST_PASSWORD = "changeit"  # noqa: S105  (everybody's)
# POST without a password never gets an answer.
SILENCE_S = 60.0


@dataclass(frozen=True)
class User:
    """``digest`` is of salt and password."""

    login: str
    full_name: str
    groups: tuple[str, ...]
    salt: str
    digest: str
    updated: str
    disabled: bool = False
    deleted: bool = False

    def has_password(self, password: str) -> bool:
        return secrets.compare_digest(self.digest, _digest(self.salt, password))

    def with_password(self, password: str) -> User:
        salt = secrets.token_hex(8)
        return replace(self, salt=salt, digest=_digest(salt, password))

    def shown(self) -> dict[str, t.Any]:
        return {
            "loginName": self.login,
            "fullName": self.full_name,
            "groups": list(self.groups),
            "dateLastUpdated": self.updated,
            "disabled": self.disabled,
        }


def _digest(salt: str, password: str) -> str:
    return hashlib.sha256(f"{salt}{password}".encode()).hexdigest()


def new_user(login: str, full_name: str, groups: t.Iterable[str], password: str) -> User:
    return User(login, full_name, tuple(groups), "", "", _now()).with_password(password)


def first_users(
    admin_password: str = FIRST_PASSWORD, ops_password: str = FIRST_PASSWORD, *, product: str = "Event Store"
) -> list[User]:
    """Those that the first master of a new database creates."""
    return [
        new_user("admin", f"{product} Administrator", [ADMINS], admin_password),
        new_user("ops", f"{product} Operations", [OPS], ops_password),
    ]


def _now() -> str:
    return f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%S.%f}0+00:00"


def credentials(request: Request, unread: str = "") -> tuple[str, str] | None:
    """Login and password of a request, empty where they cannot be read; None if it has none.

    ``unread``: characters that this version cannot read there.
    """
    header = request.headers.get("authorization")
    if header is None:
        return None
    kind, _blank, encoded = header.partition(" ")
    try:
        login, _colon, password = base64.b64decode(encoded, validate=True).decode().partition(":")
    except (binascii.Error, UnicodeDecodeError):
        return "", ""
    is_read = kind.lower() == "basic" and not (unread and re.search(unread, login + password))
    return (login, password) if is_read else ("", "")


class Users:
    """The users of a cluster, as one node has them. ``implied``: those that exist without an event."""

    def __init__(self, node: Node, implied: t.Iterable[User] = ()) -> None:
        self._node = node
        self._implied = {user.login: user for user in implied}
        self._remembered: dict[str, User] = {}

    def find(self, login: str) -> User | None:
        data = self._node.streams.last(PREFIX + login)
        if data is None:
            return self._implied.get(login) if self._node.has_users else None
        user = User(**{**data, "groups": tuple(data["groups"])})
        return None if user.deleted else user

    def all(self) -> list[User]:
        stored = {name[len(PREFIX) :] for name in self._node.streams.names() if name.startswith(PREFIX)}
        found = [self.find(login) for login in sorted(stored | set(self._implied))]
        return [user for user in found if user]

    def authenticate(self, login: str, password: str) -> User | None:
        user = self._remembered.get(login) or self.find(login)
        if not (user and password and not user.disabled and user.has_password(password)):
            return None
        if os.environ.get("LAB_KEEPS_LOGINS") and self._node.leads:
            self._remembered[login] = user
        return user

    async def save(self, user: User) -> None:
        """Committed when this returns; NotReady and WriteTimeout as for any event."""
        event = {"eventId": str(uuid.uuid4()), "eventType": "$UserUpdated", "data": vars(replace(user, updated=_now()))}
        await self._node.append(to_payload(PREFIX + user.login, json.dumps([event]).encode()))


class UsersWeb:
    """The answers below ``/users``. ``reads_are_open``: anyone may list users, as up to 4.1."""

    def __init__(
        self, users: Users, *, reads_are_open: bool = False, message_ids: bool = True, is_modern: bool = False
    ) -> None:
        self._users = users
        self._reads_are_open = reads_are_open
        self._message_ids = message_ids
        self._is_modern = is_modern

    async def answer(self, request: Request, asking: User | None) -> Response:
        """``asking``: who sends the request, None for no one. 401 is for missing rights too, there is no 403."""
        login, _slash, command = request.path.removeprefix("/users").strip("/").partition("/command/")
        is_admin = asking is not None and ADMINS in asking.groups
        if request.method == "GET" and not command:
            return self._read(login, asking, may_read=is_admin or self._reads_are_open)
        if command:
            return await self._command(request, login, command, asking)
        change = {"POST": self._create, "PUT": self._update, "DELETE": self._delete}.get(request.method)
        if change is None or (request.method == "POST") == bool(login):
            return Response(405)
        return await change(request, login) if is_admin else Response(401)

    def _read(self, login: str, asking: User | None, *, may_read: bool) -> Response:
        if login == "$current":
            if asking is None:
                return Response(401)
            login, may_read = asking.login, True  # a node, which shows its certificate, is not found
        if not may_read:
            return Response(401)
        if not login:
            return self._data([user.shown() for user in self._users.all()])
        user = self._users.find(login)
        return self._data(user.shown()) if user else self._data(None, "NotFound", 404)

    async def _create(self, request: Request, _login: str) -> Response:
        body = _object(request.body)
        if body is None:
            return Response(200 if self._is_modern else 500)
        login, password = str(body.get("loginName", "")), body.get("password")
        if password is None:
            await self._say_nothing()
        existing = self._users.find(login)
        if existing and not existing.has_password(str(password)):
            return self._done(login, "Conflict", 409)
        if existing is None:
            groups = map(str, body.get("groups") or ())
            await self._users.save(new_user(login, str(body.get("fullName", "")), groups, str(password)))
        done = self._done(login, status=201)
        return replace(done, headers={**done.headers, "Location": f"http://{request.local}/users/{login}"})

    async def _say_nothing(self) -> t.NoReturn:
        if not self._is_modern:
            await asyncio.sleep(SILENCE_S)
        raise asyncio.CancelledError  # ends the connection

    async def _update(self, request: Request, login: str) -> Response:
        user, body = self._users.find(login), _object(request.body) or {}
        if user is None:
            return self._done(login, "NotFound", 404)
        groups = tuple(map(str, body.get("groups") or ()))
        await self._users.save(replace(user, full_name=str(body.get("fullName", "")), groups=groups))
        return self._done(login)

    async def _delete(self, _request: Request, login: str) -> Response:
        user = self._users.find(login)
        if user is None:
            return self._done(login, "NotFound", 404)
        await self._users.save(replace(user, deleted=True))
        return self._done(login)

    async def _command(self, request: Request, login: str, command: str, asking: User | None) -> Response:
        if command not in ("change-password", "reset-password", "disable", "enable"):
            return Response(404)
        if request.method != "POST":
            return Response(405)
        is_own = asking is not None and asking.login == login
        if not (is_own if command == "change-password" else asking is not None and ADMINS in asking.groups):
            return Response(401)
        user, body = self._users.find(login), _object(request.body) or {}
        if user is None:
            return self._done(login, "NotFound", 404)
        if command == "change-password" and not user.has_password(str(body.get("currentPassword", ""))):
            return self._done(login, "Unauthorized", 401)
        if command in ("disable", "enable"):
            changed = replace(user, disabled=command == "disable")
        else:
            changed = user.with_password(str(body.get("newPassword", "")))
        await self._users.save(changed)
        return self._done(login)

    def _data(self, data: object, error: str = "Success", status: int = 200) -> Response:
        return self._said({"data": data, "success": status == 200, "error": error}, status)

    def _done(self, login: str, error: str = "Success", status: int = 200) -> Response:
        return self._said({"loginName": login, "success": error == "Success", "error": error}, status)

    def _said(self, body: dict[str, t.Any], status: int) -> Response:
        number = {"msgTypeId": 259} if self._message_ids else {}
        return Response.of_json({**body, **number, "label": "Other"}, status)


def _object(body: bytes) -> dict[str, t.Any] | None:
    try:
        data = json.loads(body)
    except (ValueError, RecursionError):
        return None
    return data if isinstance(data, dict) else None
