# SPDX-License-Identifier: GPL-3.0-or-later
"""The clients write events all the time, and note which nodes are down. They are slow, to leave the processors free."""

from __future__ import annotations

import http.client
import json
import threading
import time
import typing as t
import uuid

from tests.faults.soak.invariants import Ack
from tests.faults.soak.steps import MACHINES
from tests.support.logins import Login
from tests.support.watcher import IN_SYNC

STREAM = "/streams/soak"
DOWN = "down"
HEADERS = {"Accept": "application/json", "Content-Type": "application/vnd.eventstore.events+json"}


def find_address(machine: str) -> str:
    return f"192.168.1.1{machine[-1]}"


class Clients:
    """``rounds`` has the nodes that were down, each second, without those in ``excused``: the soak has hit them."""

    def __init__(self, login: Login) -> None:
        self.use(login)
        self.acks: list[Ack] = []
        self.rounds: list[set[str]] = []
        self.excused: set[str] = set()
        self.pause_s = 0.4
        self.writing = threading.Lock()

    def use(self, login: Login) -> None:
        self.login, self.trust = login, login.load_trust()

    def start(self) -> None:
        for work in (self._write, self._watch):
            threading.Thread(target=work, daemon=True).start()

    def ask_state(self, machine: str) -> str:
        """Return the state of a node, DOWN if nothing listens, and nothing if it does not answer in time."""
        try:
            return str(json.loads(self._request(machine, "/info")[1]).get("state", "")).lower()
        except ConnectionRefusedError:
            return DOWN
        except (OSError, ValueError, http.client.HTTPException):
            return ""

    def is_in_sync(self, machine: str) -> bool:
        return self.ask_state(machine) in IN_SYNC

    def read(self, machine: str) -> set[str]:
        """Return the events that a node shows, or none if it does not answer."""
        events: list[str] = []
        try:
            while page := json.loads(self._request(machine, f"{STREAM}?from={len(events)}&count=1000")[1])["events"]:
                events += [event["eventId"] for event in page]
        except (OSError, ValueError, http.client.HTTPException):
            return set()
        return set(events)

    def _request(self, machine: str, path: str, body: str | None = None) -> tuple[http.client.HTTPResponse, bytes]:
        address = f"{find_address(machine)}:2113"
        connection: t.Any = http.client.HTTPConnection(address, timeout=5)
        if self.trust:
            connection = http.client.HTTPSConnection(address, timeout=5, context=self.trust)
        try:
            connection.request("POST" if body else "GET", path, body, {**HEADERS, **self.login.headers})
            response = connection.getresponse()
            return response, response.read()
        finally:
            connection.close()

    def _write(self) -> None:
        attempt, event = 0, str(uuid.uuid4())
        while True:
            time.sleep(self.pause_s)
            attempt += 1
            body = json.dumps([{"eventId": event, "eventType": "soak", "data": {}}])
            with self.writing:
                try:
                    response, _ = self._request(MACHINES[attempt % len(MACHINES)], STREAM, body)
                except (OSError, http.client.HTTPException):
                    continue
                if response.status == 201:
                    self.acks.append(Ack(event, int(response.headers["Location"].rpartition("/")[2])))
                    event = str(uuid.uuid4())

    def _watch(self) -> None:
        while True:
            time.sleep(0.7)
            excused = set(self.excused)
            down = {machine for machine in MACHINES if self.ask_state(machine) == DOWN}
            self.rounds.append(down - excused - self.excused)
