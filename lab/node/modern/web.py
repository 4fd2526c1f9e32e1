# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node from 20.6 on answers over HTTP, with the codes that 23.10.6, 24.10.4 and 26.1.0 were measured to give."""

from __future__ import annotations

import asyncio
import os
import re
import resource
import typing as t
import uuid
from dataclasses import replace

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members
from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node.access import is_permitted
from lab.node.appends import Appends
from lab.node.disk import drive
from lab.node.modern import licences
from lab.node.modern.gossip import render, render_between_nodes
from lab.node.modern.projections import Projections
from lab.node.modern.subscriptions import Subscriptions
from lab.node.users import ADMINS, OPS, User, UsersWeb, credentials
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo
    from lab.node.modern.node import ModernNode
    from lab.node.scavenge import Scavenges

# Who may ask: anyone; any user; operators; administrators; other nodes.
OPEN, USER, OPERATOR, ADMIN, NODE = range(5)
NODE_GROUP = "system"
# Who is asked nothing, on an insecure node, and a node with its certificate.
SYSTEM = User("system", "system", (NODE_GROUP, ADMINS), "", "", "")
MASK = "********"
JSON, TEXT = "application/json", "text/plain"
ATOM = "application/vnd.eventstore.atom+json"

Answering = t.Callable[[Request], t.Awaitable[Response]]


class Route(t.NamedTuple):
    """``path``: a pattern; ``kinds``: the content types that it has."""

    method: str
    path: str
    access: int
    answer: Answering
    kinds: tuple[str, ...] = (JSON,)


class ModernWeb:
    """The answers of the one HTTP port."""

    def __init__(self, node: ModernNode, scavenges: Scavenges) -> None:
        self._node, self._named, self._series = node, node.named, node.series
        self._is_insecure: bool = node.named["Insecure"]
        self._authentication = node.authentication
        self._scavenges = scavenges
        self._appends = Appends(node, "ES-RequireLeader")
        self._projections = Projections(node)
        self._subscriptions = Subscriptions(node)
        self._users = node.users
        self._unread = server_traits.traits(VERSION).unread_in_passwords
        self._users_web = UsersWeb(node.users, message_ids=self._series.message_ids, is_modern=True)
        self._routes = [*self._always(), *self._by_options()]

    def _always(self) -> t.Iterator[Route]:
        yield Route("GET", "/ping", OPEN, self._ping)
        yield Route("GET", "/info", OPEN, self._info)
        yield Route("OPTIONS", "/info", OPEN, self._nothing)
        yield Route("GET", "/info/options", OPERATOR, self._options)
        subscriptions = self._subscriptions.answer
        yield Route("GET", "/subscriptions(/[^/]+/[^/]+/info)?", USER, subscriptions)
        parked = "/subscriptions/viewparkedmessages/[^/]+/[^/]+/(head/backward|[0-9]+/forward)/1"
        yield Route("GET", parked, USER, subscriptions, ("application/vnd.eventstore.competingatom+json",))
        yield Route("POST", "/subscriptions/[^/]+/[^/]+/replayParked", OPERATOR, subscriptions)
        yield Route("PUT", "/lab/subscriptions/[^/]+/[^/]+", OPERATOR, subscriptions)
        for method in ("PUT", "POST", "DELETE"):
            yield Route(method, "/subscriptions/[^/]+/[^/]+", OPERATOR, subscriptions)
        yield Route("GET", "/sys/subsystems", OPERATOR, self._empty_list)
        if self._series.licences:
            yield Route("GET", "/license", OPEN, self._licence)
        yield Route("POST", "/lab/gossip", NODE, self._gossip_of_node)

    def _by_options(self) -> t.Iterator[Route]:
        named, series = self._named, self._series
        if not named["DisableGossipOnHttp"]:
            is_hidden = not named.get("OverrideAnonymousEndpointAccessForGossip", True)
            access = USER if is_hidden and not named["AllowAnonymousEndpointAccess"] else OPEN
            yield Route("GET", "/gossip", access, self._gossip)
        if not named["DisableStatsOnHttp"]:
            access = OPEN if series.statistics_are_open or named.get("AllowAnonymousEndpointAccess") else USER
            yield Route("GET", "/stats(/.*)?", access, self._stats)
            if series.metrics:
                yield Route("GET", "/metrics", access, self._metrics, (TEXT,))
        if not named["DisableAdminUi"]:
            yield from self._administration()
        if str(named["RunProjections"]).lower() != "none":
            answer = self._projections.answer
            yield Route("GET", "/projections/(any|continuous|all-non-transient)", USER, answer)
            yield Route("GET", "/projection/[^/]+(/statistics|/query)?", USER, answer)
            yield Route("GET", "/projection/[^/]+/config", OPERATOR, answer)
            yield Route("POST", "/projections/(restart|continuous)", OPERATOR, answer)
            yield Route("POST", "/projection/[^/]+/command/(enable|disable|reset|abort)", OPERATOR, answer)
            yield Route("PUT", "/projection/[^/]+/(query|config)", OPERATOR, answer)
            yield Route("DELETE", "/projection/[^/]+", OPERATOR, answer)
        if self._authentication == "internal":
            for method in ("GET", "POST", "PUT", "DELETE"):
                yield Route(method, r"/users(/[^/]*(/command/(change-password|reset-password|disable|enable))?)?", OPEN,
                            self._answer_about_users)  # fmt: skip
        if named["EnableAtomPubOverHttp"]:
            groups = r"\$persistentSubscriptionConfig/head"
            yield Route("GET", f"/streams/{groups}", ADMIN, self._subscriptions.show_configuration)
            access = OPEN if series.streams_are_open or named.get("AllowAnonymousStreamAccess") else USER
            yield Route("GET", f"/streams/(?!{groups}$).+", access, self._appends.read, (JSON, TEXT, ATOM))
            yield Route("POST", "/streams/.+", access, self._appends.write, (JSON, TEXT))

    def _administration(self) -> t.Iterator[Route]:
        both = (JSON, TEXT)
        yield Route("GET", "/|/web", OPEN, self._home, both)
        yield Route("GET", "/web/index.html", OPEN, self._page, (JSON, "text/html"))
        yield Route("GET", "/admin/login", USER, self._login)
        yield Route("POST", "/admin/shutdown", OPERATOR, self._shutdown, both)
        yield Route("POST", "/admin/reloadconfig", OPERATOR, self._reload, both)
        yield Route("POST", "/admin/mergeindexes", OPERATOR, self._merge, both)
        yield Route("POST", "/admin/node/resign", OPERATOR, self._resign, both)
        yield Route("POST", "/admin/node/priority/[^/]+", OPERATOR, self._priority, both)
        yield Route("POST", "/admin/scavenge", OPERATOR, self._scavenge, both)
        if self._series.current_scavenge:
            yield Route("GET", "/admin/scavenge/current", OPERATOR, self._current_scavenge, both)
        if self._series.auto_scavenge:
            yield Route("GET", "/auto-scavenge/enabled", USER, self._auto_scavenge, both)
        if self._series.last_scavenge:
            yield Route("GET", "/admin/scavenge/last", OPERATOR, self._last_scavenge, both)
        yield Route("DELETE", "/admin/scavenge/[^/]+", OPERATOR, self._stop_scavenge, both)

    async def handle(self, request: Request) -> Response:
        if request.path == "/health/live":
            return self._health(request)
        asking = self._asking(request)
        if asking is None and credentials(request, self._unread):
            return Response(401)  # also where none are needed, and where nothing is
        found = [route for route in self._routes if re.fullmatch(route.path, request.path)]
        fitting = [route for route in found if route.method == request.method]
        if not fitting:
            return Response(self._no_route(request, bool(found)))
        (route,) = fitting
        if not _accepts(request, route.kinds):
            return Response(406)
        if not _may(asking, route.access):
            return Response(401)
        if request.path.startswith("/streams/") and not is_permitted(self._node.streams, request, asking):
            return Response(401)
        return await route.answer(request)

    def _asking(self, request: Request) -> User | None:
        """Who asks: a user, a node by its certificate, or None for no one."""
        given = None if self._is_insecure else credentials(request, self._unread)
        if given is not None:
            # The users that the first leader creates stand for those of an LDAP directory. OAuth takes only tokens.
            return None if self._authentication == "oauth" else self._users.authenticate(*given)
        return SYSTEM if self._is_insecure or self._node.is_node(request.certificate) else None

    def _no_route(self, request: Request, has_other_method: bool) -> int:
        is_hidden = request.method == "GET" and request.path in self._series.not_found
        return 405 if has_other_method and not is_hidden else 404

    def _health(self, request: Request) -> Response:
        if request.method not in ("GET", "HEAD"):
            return Response(404 if self._series.health_checks_password else 405)
        given = credentials(request, self._unread)
        is_checked = self._series.health_checks_password and not self._is_insecure
        if is_checked and given and not self._users.authenticate(*given):
            return Response(401)
        if not self._node.is_ready:
            return Response(503)
        chosen = request.query.get("liveCode", "") if self._series.chosen_live_code else ""
        return Response(int(chosen) if re.fullmatch("2[0-9][0-9]", chosen) else 204)

    # -- about the node ----------------------------------------------------------------------------------------------

    async def _nothing(self, _request: Request) -> Response:
        return Response(200)

    async def _empty_list(self, _request: Request) -> Response:
        return Response.of_json([])

    async def _home(self, request: Request) -> Response:
        where = f"{self._node.scheme}://{request.local}/web/index.html"
        return replace(Response.of_text("Moved", 302), headers={"Location": where})

    async def _page(self, _request: Request) -> Response:
        text = "<!DOCTYPE html><title>EventStore-Lab</title><p>This is a stand-in for a database node."
        return Response(200, {"Content-Type": "text/html; charset=utf-8"}, text.encode())

    def _with_id(self, body: dict[str, t.Any], number: int) -> Response:
        return Response.of_json(
            {**body, **({"msgTypeId": number} if self._series.message_ids else {}), "label": "Http"}
        )

    async def _ping(self, _request: Request) -> Response:
        return self._with_id({"text": "Ping request successfully handled"}, 123)

    async def _info(self, _request: Request) -> Response:
        version = self._node.membership.own.es_version
        kind = licences.AUTHENTICATIONS.get(self._authentication, self._authentication)
        has_two = self._node.traits.family == server_traits.KURRENT
        return Response.of_json(
            {
                **({"dbVersion": version} if has_two else {}),
                "esVersion": version,
                "state": self._node.state.lower(),
                "features": {
                    "projections": str(self._named["RunProjections"]).lower() != "none",
                    "userManagement": self._authentication == "internal",
                    "atomPub": self._named["EnableAtomPubOverHttp"],
                },
                "authentication": {"type": kind, "properties": []},
            }
        )

    async def _options(self, _request: Request) -> Response:
        listed = []
        for name, setting in self._node.options.items():
            if name == "GossipSeed" and self._series.options_say_source and not setting.raw:
                continue
            shown: dict[str, t.Any] = {
                "name": name,
                "description": "",
                "group": "",
                "value": MASK if setting.option.secret else setting.raw,
            }
            if name in self._series.shown_as_majority:
                shown["value"] = str(self._named["ClusterSize"] // 2 + 1)
            if self._series.options_say_source:
                shown |= {"configurationSource": setting.source, "deprecationMessage": None, "schema": {}}
            else:
                shown |= {"possibleValues": list(setting.option.allowed) or None}
            listed.append(shown)
        return Response.of_json(listed)

    async def _licence(self, request: Request) -> Response:
        if self._asking(request):
            return licences.answer(self._named["Db"])
        page = f"{self._node.scheme}://{request.local}/ui/login?ReturnUrl=%2Flicense"
        return Response(401, {"Location": page} if self._series.login_page else {})

    async def _stats(self, request: Request) -> Response:
        usage = resource.getrusage(resource.RUSAGE_SELF)
        disk = self._node.disk
        data: t.Any = {
            "proc": {"id": os.getpid(), "mem": usage.ru_maxrss * 1024, "cpu": -1.0, "threadsCount": -1},
            "sys": {"cpu": -1.0, "drive": drive(self._named["Db"])},
            "es": {"checksum": disk.end, "writer": {}, "queue": {}},
        }
        for part in request.path.split("/")[2:]:
            data = [] if part in ("tcp", "replication") else data.get(part) if isinstance(data, dict) else None
        return Response(404) if data is None else Response.of_json(data)

    async def _metrics(self, _request: Request) -> Response:
        name, disk = self._series.metrics, self._node.disk
        lines = [f"# TYPE {name}_checkpoints gauge"]
        for kind, position in (("writer", disk.end), ("replication", disk.chaser.position)):
            lines.append(f'{name}_checkpoints{{name="{kind}",read="non-flushed"}} {position}')
        body = "\n".join([*lines, "# EOF", ""]).encode()
        return Response(200, {"Content-Type": "text/plain; charset=utf-8; version=0.0.4"}, body)

    # -- gossip ------------------------------------------------------------------------------------------------------

    async def _gossip(self, _request: Request) -> Response:
        return Response.of_json(render(self._node.show_info(), self._node.traits.gossip, self._series))

    async def _gossip_of_node(self, request: Request) -> Response:
        try:
            info = members.parse(request.body, where=f"gossip of {request.peer}")
            if not self._node.is_node(request.certificate, info.server.host):
                info = _without_life(info)  # it cannot be called, even if it says otherwise
            self._node.receive_gossip(info)
        except GossipError as error:
            return Response.of_text(str(error), 400)
        return Response.of_json(render_between_nodes(self._node.exchange_info()))

    # -- administration ----------------------------------------------------------------------------------------------

    async def _login(self, request: Request) -> Response:
        asking = self._asking(request) or SYSTEM
        shown = {key: value for key, value in asking.shown().items() if key != "disabled"}
        return self._with_id({"data": {**shown, "fullName": asking.login}, "success": True}, 262)

    async def _shutdown(self, _request: Request) -> Response:
        self._node.shut_down()
        return Response(200)

    async def _reload(self, _request: Request) -> Response:
        """Always 200, before anything is read: what came of it is in the log alone."""
        asyncio.get_running_loop().call_soon(self._node.reload, "a request has been received on /admin/reloadconfig.")
        return Response(200)

    async def _resign(self, _request: Request) -> Response:
        self._node.resign()
        return Response(200)

    async def _priority(self, request: Request) -> Response:
        number = request.path.rpartition("/")[2]
        if not re.fullmatch("-?[0-9]{1,9}", number):
            return _refused("nodePriority must be an integer.")
        self._node.priority = int(number)
        return Response(200)

    async def _merge(self, request: Request) -> Response:
        return _told(request, mergeIndexesId=str(uuid.uuid4()))

    async def _scavenge(self, request: Request) -> Response:
        problem = _scavenge_problem(request.query)
        if problem:
            return _refused(problem)
        started = self._scavenges.start(sync_only=request.query.get("syncOnly", "").lower() == "true")
        if not started:
            return Response.of_text("Scavenge is already running", 400)
        return _told(request, scavengeId=started)

    async def _current_scavenge(self, request: Request) -> Response:
        current = self._scavenges.current
        return _told(request, scavengeId=current, scavengeLink=f"/admin/scavenge/{current}" if current else "")

    async def _last_scavenge(self, request: Request) -> Response:
        last, result = self._scavenges.last, self._scavenges.result
        link = "" if last == members.EMPTY_ID else f"/admin/scavenge/{last}"
        return _told(request, scavengeId=last, scavengeLink=link, scavengeResult=result)

    async def _auto_scavenge(self, _request: Request) -> Response:
        """There is no licence."""
        return Response.of_json({"enabled": False})

    async def _stop_scavenge(self, request: Request) -> Response:
        wanted = request.path.rpartition("/")[2]
        if not await self._scavenges.stop(wanted):
            return Response.of_text("Scavenge Id does not exist", 404)
        return Response.of_json(wanted)

    async def _answer_about_users(self, request: Request) -> Response:
        asking = self._asking(request)
        if asking is SYSTEM and not self._node.leads:  # a real follower sends it on, without the certificate
            return Response(401)
        return await self._users_web.answer(request, asking)


class Replication:
    """What nodes send each other on a separate port, which no client uses."""

    def __init__(self, node: ModernNode) -> None:
        self._node = node
        self._appends = Appends(node, "")

    async def handle(self, request: Request) -> Response:
        if not self._node.is_node(request.certificate, keeps_denial=False):  # a real node would dial again
            return Response(401)
        # Real nodes elect over the HTTP port, and no leader dials: under its former port, a node is not reached at all.
        if request.headers.get("host", "").rpartition(":")[2] != str(self._node.membership.own.key.port):
            return Response(404)
        if self._node.state == "CatchingUp":
            await asyncio.sleep(self._node.copying_s)
        if request.path == "/lab/append":
            return await self._appends.append(request)
        return await self._appends.raft(request, self._is_sender) if request.path == "/lab/raft" else Response(404)

    def _is_sender(self, request: Request, name: str) -> bool:
        """Real followers dial their leader, so that the certificate of the leader has to carry its name."""
        return self._node.is_node(request.certificate, Endpoint.parse(name, names=True).host)


def _without_life(info: ClusterInfo) -> ClusterInfo:
    """The same, with its sender as a dead member."""
    listed = (replace(each, is_alive=False) if each.key == info.server else each for each in info.members)
    return replace(info, members=tuple(listed))


def _may(asking: User | None, access: int) -> bool:
    """There is no 403: who lacks a right gets 401."""
    groups = set(asking.groups) if asking else set()
    needed = {OPERATOR: {ADMINS, OPS, NODE_GROUP}, ADMIN: {ADMINS, NODE_GROUP}, NODE: {NODE_GROUP}}
    return access == OPEN or (asking is not None if access == USER else bool(groups & needed[access]))


def _accepts(request: Request, kinds: t.Sequence[str]) -> bool:
    """Whether one of the content types is wanted. Of browsers that want HTML the servers want to know nothing."""
    wanted = [each.partition(";")[0].strip().lower() for each in request.headers.get("accept", "*/*").split(",")]
    return any(
        each in ("", "*/*", *kinds) or each == f"{kind.partition('/')[0]}/*" for each in wanted for kind in kinds
    )


def _told(request: Request, **fields: str) -> Response:
    """JSON only where it is asked for; else text, with the names in capitals."""
    if JSON in request.headers.get("accept", ""):
        return Response.of_json(fields)
    return Response.of_text(", ".join(f"{name[0].upper()}{name[1:]}: {value}" for name, value in fields.items()))


def _refused(text: str) -> Response:
    return Response(400, {"Content-Type": TEXT}, text.encode())


def _scavenge_problem(query: t.Mapping[str, str]) -> str:
    """The server's words for a parameter that it does not take, in the order in which it looks."""

    def is_number(name: str, default: str, least: int) -> bool:
        text = query.get(name, default)
        return re.fullmatch("-?[0-9]{1,9}", text) is not None and int(text) >= least

    throttle = query.get("throttlePercent", "100")
    if not is_number("startFromChunk", "0", 0):
        return "startFromChunk must be a positive integer"
    if not is_number("threads", "1", 1):
        return "threads must be a 1 or above"
    if not is_number("threshold", "0", -(10**9)):
        return "threshold must be an integer"
    if not re.fullmatch("[0-9]{1,3}", throttle) or not 1 <= int(throttle) <= 100:
        return "throttlePercent must be between 1 and 100 inclusive"
    if int(throttle) != 100 and int(query.get("threads", "1")) > 1:
        return "throttlePercent must be 100 for a multi-threaded scavenge"
    if query.get("syncOnly", "false").lower() not in ("true", "false"):
        return "syncOnly must be a boolean"
    return ""
