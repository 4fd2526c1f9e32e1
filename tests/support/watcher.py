# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks at database nodes from outside, with HTTP clients of its own: how many are down at once, what is lost.

python -m tests.support.watcher watched.json 192.168.1.11:2113 192.168.1.12:2113    # until SIGTERM
python -m tests.support.watcher watched.json --append 192.168.1.11:2113    # also appends events
python -m tests.support.watcher watched.json --append --ca certificates/ca 192.168.1.11:2113    # over TLS
"""

from __future__ import annotations

import argparse
import contextlib
import http.client
import json
import signal
import ssl
import threading
import time
import typing as t
import uuid
from pathlib import Path

from tests.support.logins import Login

SAMPLE_S = 0.05
CONNECTION_LIFE_S = 1.0
PAGE = 500  # events
_ADMIN = Login(password="changeit")  # noqa: S106 -- the default of every server
IN_SYNC = ("master", "slave", "leader", "follower")


class Watcher:
    """Samples every node every ``pause_s``, each in a thread of its own.

    A node is down from the first connection that is refused or broken until it is in sync again. One that
    does not answer in time is not: this computer may just be busy. Neither is one in an election.
    """

    def __init__(
        self, addresses: t.Sequence[str], tls: ssl.SSLContext | None = None, pause_s: float = SAMPLE_S
    ) -> None:
        self._client = _Client(addresses, tls, 2)
        self._pause_s = pause_s
        self.outages: list[tuple[str, float, float]] = []  # address, from, to
        self._down: dict[str, float] = {}
        self._lock = threading.Lock()
        self._over = threading.Event()
        self.worst = 0
        self.worst_nodes: list[str] = []
        self.samples = 0
        self._threads = [threading.Thread(target=self._watch, args=(each,), daemon=True) for each in addresses]

    def __enter__(self) -> Watcher:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join()
        self._client.close()

    def is_down(self, address: str = "") -> bool:
        with self._lock:
            return address in self._down if address else bool(self._down)

    def since(self, address: str) -> float:
        """When the node that is down went down."""
        with self._lock:
            return self._down[address]

    def _watch(self, address: str) -> None:
        while not self._over.wait(self._pause_s):
            state = _state(address, self._client)
            now = time.monotonic()
            with self._lock:
                self.samples += 1
                if state is None and address not in self._down:
                    self._down[address] = now
                    if len(self._down) > self.worst:
                        self.worst, self.worst_nodes = len(self._down), sorted(self._down)
                elif state in IN_SYNC and address in self._down:
                    self.outages.append((address, self._down.pop(address), now))


def _connect(address: str, tls: ssl.SSLContext | None, timeout_s: float = 5) -> http.client.HTTPConnection:
    if tls:
        return http.client.HTTPSConnection(address, timeout=timeout_s, context=tls)
    return http.client.HTTPConnection(address, timeout=timeout_s)


class _Client:
    """Connects anew after an error, and every second.

    Only a TLS handshake shows that a node's renewed certificate is trusted, but one for each request takes half a core.
    """

    def __init__(self, addresses: t.Sequence[str], tls: ssl.SSLContext | None, timeout_s: float) -> None:
        self._connections = {address: _connect(address, tls, timeout_s) for address in addresses}
        self._opened_at = dict.fromkeys(addresses, 0.0)

    def request(self, address: str, method: str, path: str, **options: t.Any) -> tuple[int, bytes]:
        connection = self._connections[address]
        if time.monotonic() - self._opened_at[address] > CONNECTION_LIFE_S:
            connection.close()
            self._opened_at[address] = time.monotonic()
        with contextlib.ExitStack() as closing:
            closing.callback(connection.close)  # the next request opens it again
            connection.request(method, path, **options)
            response = connection.getresponse()
            body = response.read()
            closing.pop_all()
            return response.status, body

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()


def _state(address: str, client: _Client) -> str | None:
    """What the node says it is; None if nothing listens there, empty if it says nothing in time."""
    try:
        _status, body = client.request(address, "GET", "/info")
        return str(json.loads(body).get("state", ""))
    except (ConnectionError, http.client.HTTPException):
        return None
    except (OSError, ValueError):
        return ""


class Writer:
    """Appends all the time, to one node after the other, and keeps what was acknowledged and what was not.

    ``tls``: for nodes with certificates. Without a ``login``, nodes that want a user get admin's default password.
    """

    def __init__(
        self,
        addresses: t.Sequence[str],
        tls: ssl.SSLContext | None = None,
        pause_s: float = 0.02,
        login: Login | None = None,
    ) -> None:
        self._client = _Client(addresses, tls, 5)
        self._addresses = list(addresses)
        self._pause_s = pause_s
        self._tls = tls
        self._login = login or _ADMIN
        self._user = self._login.headers if tls or login else {}
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)
        self.acknowledged: list[str] = []
        self.refused: list[str] = []
        self.longest_gap_s = 0.0
        self.pauses: list[tuple[float, float]] = []  # from, to: between two that were acknowledged

    def __enter__(self) -> Writer:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._over.set()
        self._thread.join()
        self._client.close()

    def _write(self) -> None:
        last = time.monotonic()
        number = 0
        while not self._over.wait(self._pause_s):
            event_id = str(uuid.uuid4())
            address = self._addresses[number % len(self._addresses)]
            number += 1
            if self._append(address, event_id):
                now = time.monotonic()
                self.longest_gap_s = max(self.longest_gap_s, now - last)
                self.pauses.append((last, now))
                last = now
                self.acknowledged.append(event_id)
            else:
                self.refused.append(address)

    def lost(self, address: str) -> set[str]:
        """The acknowledged events that the node does not have."""
        found: set[str] = set()
        headers = {"Accept": "application/json", **self._user}
        start = 0
        while True:
            connection = _connect(address, self._tls)
            connection.request("GET", f"/streams/watched/{start}/forward/{PAGE}?embed=body", headers=headers)
            events = json.load(connection.getresponse())["entries"]
            connection.close()
            found.update(event["eventId"] for event in events)
            start += PAGE
            if not events:
                return set(self.acknowledged) - found

    def _append(self, address: str, event_id: str) -> bool:
        body = json.dumps([{"eventId": event_id, "eventType": "watched", "data": {}}])
        headers = {"Content-Type": "application/vnd.eventstore.events+json", **self._user}
        try:
            status, _answer = self._client.request(address, "POST", "/streams/watched", body=body, headers=headers)
            if status == 401:  # from 5.0.2 on
                self._user = self._login.headers
            return status == 201
        except (OSError, http.client.HTTPException):
            return False


def locate_longest_pause(writers: t.Iterable[Writer]) -> tuple[float, float]:
    """Return the start and the end of the longest time in which none of these writers had an event acknowledged."""
    times = sorted(moment for writer in writers for pause in writer.pauses for moment in pause)
    return max(zip(times, times[1:]), key=lambda pause: pause[1] - pause[0], default=(0.0, 0.0))


def find_longest_pause(writers: t.Iterable[Writer]) -> float:
    """Return the seconds of that time."""
    began, ended = locate_longest_pause(writers)
    return ended - began


def trusting(folder: Path) -> ssl.SSLContext:
    """A client that trusts every CA that is in the folder now."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    for path in folder.glob("*.crt"):
        context.load_verify_locations(path)
    return context


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.support.watcher")
    parser.add_argument("output", type=Path)
    parser.add_argument("--ca", type=Path, help="folder of the CAs that are trusted")
    parser.add_argument("--append", action="store_true", help="append events, and look in the end which are lost")
    parser.add_argument("nodes", nargs="+", metavar="IP:PORT")
    options = parser.parse_args()
    tls = trusting(options.ca) if options.ca else None
    writer = Writer(options.nodes, tls)
    watcher = Watcher(options.nodes, tls)
    with writer if options.append else contextlib.nullcontext(), watcher:
        signal.sigwait([signal.SIGTERM])
    outages = [{"node": node, "seconds": round(until - since, 1)} for node, since, until in watcher.outages]
    found = {"worst": watcher.worst, "nodes": watcher.worst_nodes, "outages": outages, "samples": watcher.samples}
    if options.append:
        found["acknowledged"] = len(writer.acknowledged)
        found["longest_gap_s"] = round(writer.longest_gap_s, 1)
        found["lost"] = sorted(set().union(*map(writer.lost, options.nodes)))
    whole = options.output.with_suffix(".new")
    whole.write_text(json.dumps(found))
    whole.rename(options.output)


if __name__ == "__main__":
    # Before any thread is started, so that it reaches the one that waits for it.
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    main()
