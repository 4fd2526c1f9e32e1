# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node answers over HTTP, as measured on 3.4.0."""

from __future__ import annotations

import asyncio
import dataclasses
import os
import re
import resource
import typing as t
from html import escape

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members, membership
from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from lab.node.access import is_permitted
from lab.node.appends import HANG_S, IN_TIME, Appends
from lab.node.users import ADMINS, OPS, User, Users, UsersWeb, credentials, first_users
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from lab.node.node import Node
    from lab.node.scavenge import Scavenges

# Up to 4.1 anyone may list users and read streams, and a scavenge has no id.
USERS_ARE_HIDDEN = HAS_SCAVENGE_IDS = bool(server_traits.has(VERSION, "5.0.0"))
COMMON_HEADERS = {
    "Cache-Control": "max-age=0, no-cache, must-revalidate",
    "Vary": "Accept",
    "Access-Control-Allow-Origin": "*",
    "Server": "EventStore-Lab",
}
UNAUTHORIZED = Response(401, {"WWW-Authenticate": 'Basic realm="ES"'})

Answering = t.Callable[[Request], t.Awaitable[Response]]


class Web:
    """The answers of one listener; ``side`` is Int or Ext. Both sides have the same scavenges."""

    def __init__(self, node: Node, side: str, scavenges: Scavenges, log: t.Callable[[str], None]) -> None:
        self._node = node
        self._is_internal = side == "Int"
        self._side, self._values = side, node.options.by_name
        self._appends = appends = Appends(node, "ES-RequireMaster")
        self._users = Users(node, first_users())
        self._users_web = UsersWeb(self._users, reads_are_open=not USERS_ARE_HIDDEN)
        self._hides_streams = USERS_ARE_HIDDEN and not node.options.value("DisableFirstLevelHttpAuthorization")
        self._scavenges = scavenges
        self._log = log
        self._routes: dict[str, dict[str, Answering]] = {
            "/ping": {"GET": self._ping},
            "/info": {"GET": self._info},
            "/info/options": {"GET": self._options},
        }
        if self._has("GossipOnExt"):
            posts = {"POST": self._gossip_post} if self._is_internal else {}
            self._routes["/gossip"] = {"GET": self._gossip, "OPTIONS": self._allow, **posts}
        if self._has("StatsOnExt"):
            self._routes["/stats"] = {"GET": self._stats}
        if self._has("AdminOnExt"):
            self._routes["/"] = {"GET": self._home}
            self._routes["/admin/shutdown"] = {"POST": self._shutdown}
            self._routes["/admin/scavenge"] = {"POST": self._scavenge}
        if self._is_internal:
            self._routes["/lab/raft"] = {"POST": appends.raft}
            self._routes["/lab/append"] = {"POST": appends.append}

    def _has(self, option: str) -> bool:
        return self._is_internal or self._node.options.value(option)

    async def handle(self, request: Request) -> Response:
        host = re.sub(":[0-9]*$", "", request.headers.get("host", ""))  # of the port, Mono takes no notice
        if not addresses.answers_to(self._values, self._side, host):
            return Response(400, {"Content-Type": "text/html"}, b"<h1>Bad Request (Invalid host)</h1>")
        if credentials(request) and not self._asking(request):
            return UNAUTHORIZED  # on every path, also where none are needed
        if request.path.startswith("/streams/") and not self._may_use_stream(request):
            return UNAUTHORIZED
        if request.path == "/projections/any" and VERSION == "3.4.0":  # later versions answer 404
            return await asyncio.sleep(10, Response(408))
        methods = self._routes.get(request.path)
        if methods is None and request.path.startswith("/streams/"):
            methods = {"GET": self._appends.read, "POST": self._appends.write}
        if methods is None and re.match("/users(/|$)", request.path):
            methods = {request.method: self._answer_about_users}
        if methods is None:
            return Response(404)
        answering = methods.get(request.method)
        if answering is None:
            return Response(405, {"Allow": ", ".join(sorted(methods))})
        response = await answering(request)
        return dataclasses.replace(response, headers={**COMMON_HEADERS, **response.headers})

    # -- about the node ----------------------------------------------------------------------------------------------

    async def _home(self, request: Request) -> Response:
        return Response(302, {"Location": f"http://{request.local}/web/index.html"})

    async def _allow(self, _request: Request) -> Response:
        return Response(200)

    async def _ping(self, _request: Request) -> Response:
        return Response.of_json({"msgTypeId": 166, "text": "Ping request successfully handled"})

    async def _info(self, _request: Request) -> Response:
        state = self._node.state.lower()
        return Response.of_json({"esVersion": f"{VERSION}.0", "state": state, "projectionsMode": "None"})

    async def _options(self, request: Request) -> Response:
        if not self._groups(request) & ({ADMINS, OPS} if USERS_ARE_HIDDEN else {ADMINS}):
            return UNAUTHORIZED
        return Response.of_json(
            [
                {"name": name, "description": "", "group": "", "value": "" if s.option.secret else _shown(s.value)}
                for name, s in self._node.options.items()
            ]
        )

    async def _stats(self, _request: Request) -> Response:
        usage = resource.getrusage(resource.RUSAGE_SELF)
        node = self._node
        proc = {"id": os.getpid(), "mem": usage.ru_maxrss * 1024, "cpuSeconds": usage.ru_utime + usage.ru_stime}
        written = {"writerCheckpoint": node.disk.end, "chaserCheckpoint": node.disk.chaser.position}
        return Response.of_json({"proc": proc, "es": written})

    async def _shutdown(self, request: Request) -> Response:
        if "content-length" not in request.headers:
            return Response(411)
        if not self._groups(request):
            return UNAUTHORIZED
        self._node.shut_down()
        return Response(200)

    async def _scavenge(self, request: Request) -> Response:
        """Up to 4.1 the answer says nothing, not even that one runs already."""
        if "content-length" not in request.headers:
            return Response(411)
        if not self._groups(request):
            return UNAUTHORIZED
        self._log("Request scavenging because /admin/scavenge request has been received.")
        started = self._scavenges.start()
        if not HAS_SCAVENGE_IDS:
            return Response(200)
        if "json" not in request.headers.get("accept", ""):
            return Response.of_text("EventStore.Core.Messages.ScavengeResultDto")
        return Response.of_json({"scavengeId": started or self._scavenges.current})

    async def _answer_about_users(self, request: Request) -> Response:
        response = await self._users_web.answer(request, self._asking(request))
        return UNAUTHORIZED if response == Response(401) else response

    def _asking(self, request: Request) -> User | None:
        given = credentials(request)
        return self._users.authenticate(*given) if given else None

    def _may_use_stream(self, request: Request) -> bool:
        user = self._asking(request)
        return bool(user or not self._hides_streams) and is_permitted(self._node.streams, request, user)

    def _groups(self, request: Request) -> set[str]:
        """The groups of who asks that give rights over the node."""
        user = self._asking(request)
        return {ADMINS, OPS} & set(user.groups) if user else set()

    # -- gossip ------------------------------------------------------------------------------------------------------

    async def _gossip(self, request: Request) -> Response:
        kind = _gossip_format(request)
        if isinstance(kind, int):
            return Response(kind)
        return await self._cluster(kind)

    async def _gossip_post(self, request: Request) -> Response:
        if "content-type" not in request.headers:
            return Response(415)
        if self._node.gossip_works.is_set():
            try:
                if members.parse_object(request.body, where=f"POST of {request.peer}"):
                    self._node.receive_gossip(members.parse(request.body, where=f"POST of {request.peer}"))
            except GossipError as error:
                return Response.of_text(str(error), 400)
        return await self._cluster("json")

    async def _cluster(self, kind: str) -> Response:
        """Before the seeds are known, and on a single node always, no one answers in the server."""
        try:
            await asyncio.wait_for(self._node.gossip_works.wait(), HANG_S)
        except asyncio.TimeoutError:
            return IN_TIME
        data = membership.render(self._node.own_info())
        if kind == "xml":
            body = '<?xml version="1.0" encoding="utf-8"?>' + _xml("ClusterInfoDto", data, "MemberInfoDto")
            return Response(200, {"Content-Type": "application/xml; charset=utf-8"}, body.encode())
        response = Response.of_json(data)
        if kind == "text":
            return dataclasses.replace(response, headers={"Content-Type": "text/plain; charset=utf-8"})
        return response


def _shown(value: object) -> str:
    """As the server shows an effective value; a list without any separator (measured)."""
    if isinstance(value, tuple):
        return "".join(str(item) for item in value)
    return "" if value is None else str(value)


def _gossip_format(request: Request) -> str | int:
    """The format to answer in, or the status of a refusal, as measured."""
    if "format" in request.query:
        wanted = request.query["format"]
        return wanted if wanted in ("json", "xml", "text") else 406 if wanted == "atom" else 500
    accept = request.headers.get("accept", "").split(",")[0].partition(";")[0].strip().lower()
    kinds = {"application/xml": "xml", "text/xml": "xml", "text/plain": "text"}
    if accept in ("", "*/*", "application/*", "application/json"):
        return "json"
    return kinds.get(accept, 406)


def _xml(name: str, value: object, item: str = "") -> str:
    if isinstance(value, dict):
        content = "".join(_xml(key[0].upper() + key[1:], inner, item) for key, inner in value.items())
    elif isinstance(value, list):
        content = "".join(_xml(item, inner) for inner in value)
    else:
        content = escape(str(value).lower() if isinstance(value, bool) else str(value), quote=False)
    return f"<{name}>{content}</{name}>"
