# SPDX-License-Identifier: GPL-3.0-or-later
"""One concurrent sweep of GET requests over many endpoints, with one deadline for all of them, and a thread for each.

Over TLS the handshake is nearly all of the cost (measured), so connections stay open there for the next sweep.
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import socket
import ssl
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ..endpoint import Endpoint
from ..untrusted_input import make_printable
from . import client, names, tls
from .client import NO_ANSWER, Answer, Connection, Deadline, TooLong

# The kinds of failure.
REFUSED, UNREACHABLE, TIMEOUT, CLOSED = "refused", "unreachable", "timeout", "closed"
NOT_HTTP, TOO_LONG, STATUS = "not_http", "too_long", "status"
UNRESOLVED = "unresolved"
IS_TLS = "is_tls"  # it was asked over plain HTTP

# Two requests to each node of the largest clusters, and less than macOS lets a process open.
MAX_THREADS = 128
# Many requests to one server share a few connections, and so a few TLS handshakes.
THREADS_PER_SERVER = 8

Idle = dict[tuple[Endpoint, str], list[Connection]]
# Set while a task runs on the controller: the connections of the sweepers with ``shares``, by the CAs that they trust.
shared: dict[str | None, Idle] | None = None


class Request(t.NamedTuple):
    """A GET of ``path`` from ``endpoint``; over TLS the certificate must carry ``server_name``, or else the host.

    ``as_user``: the user goes with it at once, and not only after a 401: to try a password, or where all need a user.
    """

    endpoint: Endpoint
    path: str
    server_name: str = ""
    as_user: bool = False

    @property
    def name(self) -> str:
        return self.server_name or self.endpoint.host


class Access:
    """The credentials of queries: the CAs to trust over TLS, and the user to send if a URL requires one.

    The password is in no repr, and over TLS goes only to servers that are trusted; ``headers`` carry it. Without
    ``context`` it goes over plain HTTP, as the users of 3.x to 5.x have to send it.
    """

    def __init__(self, context: ssl.SSLContext | None, user: str = "", password: str = "") -> None:
        self.context = context
        credentials = base64.b64encode(f"{user}:{password}".encode()).decode()
        self.headers = {"Authorization": f"Basic {credentials}"} if user else {}


class Result(t.NamedTuple):
    """A whole body (``error`` is empty), or the kind of failure and its ``text``.

    ``seconds``: from the start of the connection to the end of the answer; ``time``: the clock at that end; ``server``:
    what the answer says of the program, where its status is not 200; ``certificate``: over TLS, trusted or not, in DER
    form; ``detour``: which machine asked for the controller, or why none did; ``was_connected``: the failure came after
    the server had accepted the connection.
    """

    body: bytes = b""
    error: str = ""
    text: str = ""
    status: int = 0
    seconds: float = 0.0
    time: float = 0.0
    server: str = ""
    certificate: bytes = b""
    detour: str = ""
    was_connected: bool = False

    @property
    def is_unreached(self) -> bool:
        """Whether nothing came back, not even a refusal: such a failure says nothing about the server."""
        return self.error in (UNREACHABLE, UNRESOLVED) or (self.error == TIMEOUT and not self.was_connected)


def close_all(idle: Idle) -> None:
    while idle:
        for connection in idle.popitem()[1]:
            connection.close()


class Sweeper:
    """Sends sweeps one after the other, over TLS on connections that stay open in between.

    ``with Sweeper(access) as sweeper: sweeper.sweep(requests, timeout_s=2.0)``. Without ``access`` it asks over plain
    HTTP. A connection that stays open shows the certificate of its beginning. So ``shares`` is only for queries that
    do not examine the server's certificate; and it is not for a context with a certificate of its own.
    """

    def __init__(self, access: Access | None = None, *, shares: bool = False) -> None:
        self.tls = access.context if access else None
        self.user = access.headers if access else {}
        self._needs_user: set[Request] = set()
        self._addresses: dict[str, str | names.Unresolved] = {}
        self._own: Idle = {}
        self._open = self._own
        if shares and shared is not None:
            self._open = shared.setdefault(tls.get_trusted_cas(self.tls), {})

    def __enter__(self) -> Sweeper:
        return self

    def __exit__(self, *_exc: object) -> None:
        close_all(self._own)

    def sweep(self, requests: t.Sequence[Request], *, timeout_s: float) -> list[Result]:
        """Send all requests at once; a result for each, in their order, within ``timeout_s`` altogether."""
        if client.detour:
            return client.detour().sweep(self, requests, timeout_s)
        return self.sweep_from_here(requests, timeout_s)

    def sweep_from_here(self, requests: t.Sequence[Request], timeout_s: float) -> list[Result]:
        """Send all requests like ``sweep``, always from this machine."""
        deadlines = [Deadline(timeout_s) for _request in requests]
        hosts = {request.endpoint.host for request in requests}
        missing = [host for host in hosts if not isinstance(self._addresses.get(host), str)]
        self._addresses.update(names.resolve_hosts(missing, timeout_s))
        servers = len({request.endpoint for request in requests})
        with ThreadPoolExecutor(THREADS_PER_SERVER if servers == 1 else MAX_THREADS) as pool:
            return list(pool.map(self._fetch, requests, deadlines))

    def _fetch(self, request: Request, deadline: Deadline) -> Result:
        started = time.monotonic()
        address = self._addresses[request.endpoint.host]
        if isinstance(address, names.Unresolved):
            result = Result(error=UNRESOLVED, text=f"the name {request.endpoint.host} gives no address: {address.text}")
        else:
            server = Endpoint(address, request.endpoint.port)
            try:
                result = self._ask(request, server, deadline)
            except NO_ANSWER as error:
                result = self._diagnose(error, request, server, deadline)
        return result._replace(seconds=time.monotonic() - started, time=time.time())

    def _ask(self, request: Request, server: Endpoint, deadline: Deadline) -> Result:
        """Send one request and return the result of its whole answer, or raise one of NO_ANSWER."""
        # By address and not by name: http.sys and Mono's listener answer 400 to a Host without a URL reservation.
        end = "keep-alive" if self.tls else "close"
        headers = {"Host": str(server), "Accept": "application/json", "Connection": end}
        is_user = request.as_user or request in self._needs_user
        idle, kept = self._open.setdefault((request.endpoint, request.name), []), None
        with contextlib.suppress(IndexError):
            kept = idle.pop()
        connection = kept or Connection(server, deadline, tls=self.tls, server_name=request.name)
        deadline.certificate = connection.certificate
        try:
            answer = connection.ask("GET", request.path, {**headers, **(self.user if is_user else {})}, deadline)
        except NO_ANSWER:
            connection.close()
            if kept is None:
                raise
            return self._ask(request, server, deadline)  # the server had closed it in the meantime
        if answer.stays_open and self.tls:
            idle.append(connection)
        else:
            connection.close()
        if answer.status == 401 and self.user and not is_user:
            # Only now, and from now on: a wrong user is refused even where all may ask.
            self._needs_user.add(request)
            return self._ask(request, server, deadline)
        return _read(answer, connection.certificate)

    def _diagnose(self, error: Exception, request: Request, server: Endpoint, deadline: Deadline) -> Result:
        """Classify a failure; a second connection shows an untrusted certificate, or another protocol."""
        kind, text = _classify(error, deadline)
        was_connected = deadline.is_connected
        with contextlib.suppress(*NO_ANSWER):  # then the first failure tells more
            if kind in tls.MISTRUSTED or (kind == CLOSED and not self.tls):
                with Connection(server, deadline, tls=tls.build_unverified_context(), server_name=request.name) as seen:
                    deadline.certificate = seen.certificate
                if not self.tls:
                    kind, text = IS_TLS, "it speaks TLS, but was asked over plain HTTP"
            if getattr(error, "reason", "") == "WRONG_VERSION_NUMBER":
                with Connection(server, deadline) as plain:
                    plain.ask("GET", "/", {"Host": str(server), "Connection": "close"}, deadline)
                    kind, text = tls.PLAIN_HTTP, "it speaks plain HTTP, but was asked over TLS"
        return Result(error=kind, text=text, certificate=deadline.certificate, was_connected=was_connected)


def _read(answer: Answer, certificate: bytes) -> Result:
    if answer.status == 200:
        return Result(answer.body, status=200, certificate=certificate)
    server = make_printable(answer.headers.get("server", ""), 80)
    text = f"HTTP status {make_printable(f'{answer.status} {answer.reason}'.rstrip(), 80)}"
    text += f", from {server}" if server else ""
    return Result(error=STATUS, text=text, status=answer.status, server=server, certificate=certificate)


def _classify(error: Exception, deadline: Deadline) -> tuple[str, str]:
    if isinstance(error, (socket.timeout, TimeoutError)):
        return TIMEOUT, str(deadline)
    if isinstance(error, ssl.SSLEOFError):
        return CLOSED, "the connection was closed in the TLS handshake"
    if isinstance(error, ssl.SSLError):
        return tls.classify_tls_error(error)
    if isinstance(error, TooLong):
        return TOO_LONG, str(error)
    if isinstance(error, http.client.IncompleteRead):
        return CLOSED, "the connection was closed in the middle of the answer"
    if isinstance(error, ConnectionRefusedError):
        return REFUSED, "connection refused"
    if isinstance(error, ConnectionError):
        return CLOSED, "the connection was closed without an answer"
    if isinstance(error, OSError):
        return UNREACHABLE, error.strerror or str(error)
    return NOT_HTTP, f"not an HTTP answer: {make_printable(str(error), 60)}"
