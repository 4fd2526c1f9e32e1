# SPDX-License-Identifier: GPL-3.0-or-later
"""HTTP requests by http.client, each with a deadline for all of it, and answers that are whole and bounded."""

from __future__ import annotations

import contextlib
import functools
import http.client
import io
import socket
import ssl
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ..endpoint import Endpoint
from ..errors import GossipError
from ..untrusted_input import make_printable

MAX_BODY_BYTES = 4 * 1024 * 1024
# What comes out where there is no such answer.
NO_ANSWER = (http.client.HTTPException, OSError, ValueError)
# For those who must not be blocked; the threads are made when they are needed.
_THREADS = ThreadPoolExecutor(64, thread_name_prefix="http")


class TooLong(http.client.HTTPException):
    """The body of the answer is longer than MAX_BODY_BYTES."""


class Answer(t.NamedTuple):
    """A whole answer of any status; names of headers in lower case. ``stays_open``: the next request may follow."""

    status: int
    reason: str
    headers: dict[str, str]
    body: bytes
    stays_open: bool = False


class Message(t.NamedTuple):
    """One request, as ``send`` takes it."""

    method: str
    endpoint: Endpoint
    path: str
    body: bytes
    headers: dict[str, str]
    timeout_s: float
    local_ip: str | None
    tls: ssl.SSLContext | None
    server_name: str

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://{self.endpoint}{self.path}"

    def __repr__(self) -> str:
        return f"{self.method} {self.url}"  # the headers hold a password


class Detour(t.Protocol):
    """Takes all requests of this process, and sends them from here or from another machine."""

    def send(self, message: Message) -> Answer:
        """Send one request, with the result of ``send_from_here``."""

    def sweep(self, sweeper: t.Any, requests: t.Any, timeout_s: float) -> list[t.Any]:
        """Make one sweep, with the results of ``Sweeper.sweep_from_here``."""

    def lookup(self, endpoint: Endpoint, timeout_s: float) -> list[str]:
        """Return the IP addresses that another machine has for the name of an endpoint; none if that fails."""


# Set while a task runs on the controller, which may reach the machines by ssh alone.
detour: t.Callable[[], Detour] | None = None


class Deadline:
    """The time limit of a request; ``stage`` is how far it has come, ``certificate`` what the server presented."""

    def __init__(self, timeout_s: float) -> None:
        self.stage = "not asked"
        self.is_connected = False
        self.certificate = b""
        self._timeout_s = timeout_s
        self._end = time.monotonic() + timeout_s

    def left(self) -> float:
        """Return the seconds that are left, never 0; raise socket.timeout if the time is over."""
        left = self._end - time.monotonic()
        if left <= 0:
            raise socket.timeout
        return left

    def __str__(self) -> str:
        return f"{self.stage} within {self._timeout_s:g} s"


class _Incoming(io.RawIOBase):
    """A stand-in for a socket, for http.client: it reads only until the deadline, however slowly the bytes come."""

    def __init__(self, connection: socket.socket, deadline: Deadline) -> None:
        super().__init__()
        self._socket, self._deadline = connection, deadline

    def makefile(self, _mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: t.Any) -> int:
        self._socket.settimeout(self._deadline.left())
        return self._socket.recv_into(buffer)


class Connection:
    """A connection to one server, over TLS if there is a context; ``certificate`` is the server's, in DER form."""

    def __init__(
        self,
        server: Endpoint,
        deadline: Deadline,
        *,
        tls: ssl.SSLContext | None = None,
        server_name: str = "",
        local_ip: str | None = None,
    ) -> None:
        self.certificate = b""
        *names, last = server_name.split(",")  # any of them will do; OpenSSL verifies one in each handshake
        for name in names:
            with contextlib.suppress(ssl.SSLCertVerificationError):
                self._connect(server, deadline, tls, name, local_ip)
                return
        self._connect(server, deadline, tls, last, local_ip)

    def _connect(
        self, server: Endpoint, deadline: Deadline, tls: ssl.SSLContext | None, name: str, local_ip: str | None
    ) -> None:
        timeout_s = deadline.left()
        deadline.stage, deadline.is_connected = "no connection", False
        self._socket = socket.create_connection(server, timeout_s, (local_ip, 0) if local_ip else None)
        if tls:
            # Or else the request waits a round trip for the acknowledgement of the handshake's last message.
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            deadline.stage, deadline.is_connected = "connected, but no whole TLS handshake", True
            self._socket.settimeout(deadline.left())
            self._socket = secured = tls.wrap_socket(self._socket, server_hostname=name.rstrip("."))
            self.certificate = secured.getpeercert(True) or b""

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_exc: object) -> None:
        self.close()

    def close(self) -> None:
        self._socket.close()

    def ask(
        self, method: str, path: str, headers: t.Mapping[str, str], deadline: Deadline, *, body: bytes = b""
    ) -> Answer:
        """Send a request and read its answer; one of NO_ANSWER where that does not come whole."""
        deadline.stage, deadline.is_connected = "connected, but no whole answer", True
        lines = [f"{method} {path} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
        self._socket.settimeout(deadline.left())
        self._socket.sendall("\r\n".join(lines).encode("latin-1") + b"\r\n\r\n" + body)
        return read(_Incoming(self._socket, deadline), method)


def read(source: _Incoming, method: str = "GET") -> Answer:
    """Read a whole answer, or raise one of NO_ANSWER."""
    response = http.client.HTTPResponse(t.cast("socket.socket", source), method=method)
    response.begin()
    body = response.read(MAX_BODY_BYTES + 1)
    if len(body) > MAX_BODY_BYTES:
        raise TooLong(f"more than {MAX_BODY_BYTES} bytes")
    if response.length:
        raise http.client.IncompleteRead(body, response.length)
    headers = {name.lower(): value for name, value in response.headers.items()}
    return Answer(response.status, response.reason, headers, body, not response.will_close)


def send(
    method: str,
    endpoint: Endpoint,
    path: str,
    *,
    body: bytes = b"",
    headers: t.Mapping[str, str] | None = None,
    timeout_s: float,
    local_ip: str | None = None,
    tls: ssl.SSLContext | None = None,
    server_name: str = "",
) -> Answer:
    """Send one request on its own connection and read the whole answer.

    With ``tls`` the certificate has to carry ``server_name``, or else the endpoint's host. GossipError when there is no
    whole, well-formed answer within ``timeout_s``.
    """
    message = Message(method, endpoint, path, body, dict(headers or {}), timeout_s, local_ip, tls, server_name)
    return detour().send(message) if detour else send_from_here(message)


def send_from_here(message: Message) -> Answer:
    """Send one request like ``send``, always from this machine."""
    endpoint, timeout_s = message.endpoint, message.timeout_s
    fields = {"Host": str(endpoint), "Content-Length": str(len(message.body)), "Connection": "close", **message.headers}
    deadline = Deadline(timeout_s)
    try:
        name = message.server_name or endpoint.host
        with Connection(endpoint, deadline, tls=message.tls, server_name=name, local_ip=message.local_ip) as connection:
            return connection.ask(message.method, message.path, fields, deadline, body=message.body)
    except NO_ANSWER as error:
        why = f"no answer within {timeout_s:g} s" if isinstance(error, socket.timeout) else f"no answer: {error}"
        raise GossipError(make_printable(why), where=message.url) from error


async def request(method: str, endpoint: Endpoint, path: str, **options: t.Any) -> Answer:
    """Send one request like ``send``, for programs on asyncio."""
    import asyncio

    work = functools.partial(send, method, endpoint, path, **options)
    return await asyncio.get_running_loop().run_in_executor(_THREADS, work)
