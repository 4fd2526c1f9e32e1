# SPDX-License-Identifier: GPL-3.0-or-later
"""The manager's HTTP server: it shows gossip on both ports, and accepts gossip on the internal one.

Routes, headers and status codes are those of a 3.4.0 database node (measured); it answers in JSON only. The internal
port also grants the lease on stopping nodes, and the external one has metrics for Prometheus, which no server has.
"""

from __future__ import annotations

import asyncio
import errno
import logging
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members, membership
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import (
    Budget,
    HttpServer,
    Request,
    Response,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import lease
from es_manager import histories, leases, metrics

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from es_manager.trust import Trust

log = logging.getLogger("es-manager")

HEADERS = {
    "Cache-Control": "max-age=0, no-cache, must-revalidate",
    "Vary": "Accept",
    "Access-Control-Allow-Origin": "*",
}
# Of one connection, as Mono's listener (measured: "Keep-Alive: timeout=15,max=100").
MAX_REQUESTS = 100
# All bodies of more than a few KB at one time. Gossip of a cluster has some KB.
BODIES_BYTES = 4 * 1024 * 1024

Routes = dict[tuple[str, str], t.Callable[[Request], Response]]


class GossipServer:
    """Serves the membership on both endpoints of the manager; of an exporter, ``internal`` is None."""

    def __init__(
        self,
        trust: Trust,
        internal: Endpoint | None,
        external: Endpoint,
        metrics_text: t.Callable[[], str] = str,
        list_histories: t.Callable[[], list[str]] = list,
    ) -> None:
        self._trust = trust
        self._internal = internal
        self._leases = leases.LeaseTable(clock=time.monotonic)
        both: Routes = {
            ("GET", "/gossip"): self._show,
            ("GET", "/ping"): lambda _: Response.of_json({"text": "Ping request successfully handled"}),
        }
        self._on_internal: Routes = {
            **both,
            ("POST", "/gossip"): self._receive,
            ("GET", histories.PATH): lambda _: Response.of_json(list_histories()),
            ("GET", lease.PATH): lambda _: Response.of_json(self._leases.holder().to_wire()),
            ("POST", lease.PATH): self._handle_lease,
        }
        served = {"Content-Type": metrics.CONTENT_TYPE}
        self._on_external: Routes = {
            **both,
            ("GET", "/metrics"): lambda _: Response(200, served, metrics_text().encode()),
        }
        budget = Budget(BODIES_BYTES)

        def serve(at: Endpoint) -> HttpServer:
            return HttpServer(at, self._answer, max_requests=MAX_REQUESTS, wants_body=self._wants_body, budget=budget)

        self._servers = {**({"Int": serve(internal)} if internal else {}), "Ext": serve(external)}

    async def start(self) -> None:
        """Listen; ServiceError names the option whose address or port cannot be had."""
        for prefix, server in self._servers.items():
            try:
                await server.start()
            except OSError as error:  # noqa: PERF203 -- two servers
                await self.stop()
                raise _explain_listen_error(prefix, server.endpoint, error) from None

    async def failed(self) -> None:
        """Wait until one of the servers cannot listen any more; OSError says why."""
        await asyncio.gather(*(server.failed() for server in self._servers.values()))

    async def stop(self) -> None:
        for server in self._servers.values():
            await server.stop()

    def _get_routes(self, request: Request) -> Routes:
        return self._on_internal if request.local == self._internal else self._on_external

    def _find_refusal(self, request: Request) -> Response | None:
        """Return the response to a request with a wrong path, method, peer or content type, or to OPTIONS."""
        allowed = [method for method, path in self._get_routes(request) if path == request.path]
        if not allowed:
            return Response.of_text("Not found", 404)
        allowed.append("OPTIONS")
        if request.method == "OPTIONS":
            return Response(200, {"Access-Control-Allow-Methods": ", ".join(allowed)})
        if request.method not in allowed:
            refusal = Response.of_text(f"{request.method} is not allowed here", 405)
            return Response(405, {**refusal.headers, "Allow": ", ".join(allowed)}, refusal.body)
        if request.path == lease.PATH and not self._trust.is_machine(request.peer.host):
            return Response.of_text(_explain_no_lease(request.peer.host), 403)
        kind = request.headers.get("content-type", "").partition(";")[0].strip().lower()
        if request.method == "POST" and kind != "application/json":
            return Response.of_text("What is posted here must be application/json", 415)
        return None

    def _wants_body(self, request: Request) -> bool:
        return request.method == "POST" and self._find_refusal(request) is None

    async def _answer(self, request: Request) -> Response:
        answer = self._find_refusal(request) or self._get_routes(request)[request.method, request.path](request)
        return Response(answer.status, {**answer.headers, **HEADERS}, answer.body)

    def _show(self, _request: Request) -> Response:
        return Response.of_json(membership.render(self._trust.info()))

    def _receive(self, request: Request) -> Response:
        try:
            info = members.parse(request.body, where=f"gossip from {request.peer.host}")
            self._trust.posted(info, request.peer.host)
        except GossipError as error:
            return Response.of_text(str(error), 400)
        return self._show(request)

    def _handle_lease(self, request: Request) -> Response:
        try:
            asked = leases.parse(request.body)
        except ValueError as error:
            return Response.of_text(f"Not a request for the restart lock: {error}", 400)
        granted = self._leases.ask(asked)
        if granted:
            did = f"has for {asked.seconds:g} s" if asked.seconds else "lost" if asked.breaks else "gave back"
            log.info("%s %s the restart lock", asked.owner, did)
        return Response.of_json(self._leases.holder().to_wire(), 200 if granted else 409)


def _explain_no_lease(ip: str) -> str:
    return (
        f"{ip} is not permitted to use the restart lock: it is not this host, a seed or an address of "
        f"the DNS name of this manager, or in its option LeaseClients. If {ip} is a host of the cluster, add it: "
        f"eventstore_environment: {{EVENTSTORE_LEASE_CLIENTS: {ip}}}"
    )


def _explain_listen_error(prefix: str, endpoint: Endpoint, error: OSError) -> ServiceError:
    """Return the error for an endpoint on which the manager cannot listen. ``prefix``: ``Int`` or ``Ext``."""
    if error.errno == errno.EADDRINUSE:
        pid = procfs.find_holder(endpoint)
        by = f"process {pid} ({' '.join(procfs.read_masked_command(pid))})" if pid else "another process"
        return ServiceError(
            f"{endpoint} is in use by {by}", where=f"{prefix}HttpPort", hint="Stop the process, or set another port"
        )
    if error.errno == errno.EADDRNOTAVAIL:
        return ServiceError(
            f"{endpoint.host} is not an address of this host",
            where=f"{prefix}Ip",
            hint="Set an address of this host",
        )
    return ServiceError(f"cannot listen on {endpoint}: {error.strerror}", where=f"{prefix}HttpPort")
