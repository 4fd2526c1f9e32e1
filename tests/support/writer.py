# SPDX-License-Identifier: GPL-3.0-or-later
"""Append events one after the other to any of several nodes, note what was acknowledged, and look for it later.

python -m tests.support.writer append acknowledged.txt 192.168.1.11:2113 192.168.1.12:2113    # until SIGTERM
python -m tests.support.writer check acknowledged.txt 192.168.1.11:2113 192.168.1.12:2113     # 1 if an event is lost
"""

from __future__ import annotations

import argparse
import http.client
import json
import signal
import sys
import time
import typing as t
import uuid
from pathlib import Path

from tests.support.logins import Login, load_login

STREAM = "/streams/writer"
EVENTS = "application/vnd.eventstore.events+json"
# Without Accept, a real node of 3.4.0 answers a read with 406.
HEADERS = {"Content-Type": EVENTS, "Accept": "application/json", "Connection": "close"}
TIMEOUT_S = 5.0
PAGE = 500
ANONYMOUS = Login()


def request(node: str, method: str, path: str, body: str | None = None, login: Login = ANONYMOUS) -> tuple[int, bytes]:
    """Status and body; status 0 where no answer came."""
    connection = http.client.HTTPConnection(node, timeout=TIMEOUT_S)
    if login.ca_file:
        connection = http.client.HTTPSConnection(node, timeout=TIMEOUT_S, context=login.load_trust())
    try:
        connection.request(method, path, body, {**HEADERS, **login.headers})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException):
        return 0, b""
    finally:
        connection.close()


def append(log: t.TextIO, nodes: t.Sequence[str], stopped: t.Callable[[], bool], login: Login = ANONYMOUS) -> None:
    """Write a line with time and id for each acknowledged event. What is not acknowledged is sent again with its id."""
    attempt = 0
    while not stopped():
        event = str(uuid.uuid4())
        body = json.dumps([{"eventId": event, "eventType": "written", "data": {}}])
        while not stopped():
            attempt += 1
            if request(nodes[attempt % len(nodes)], "POST", STREAM, body, login)[0] == 201:
                log.write(f"{time.time():.3f} {event}\n")
                log.flush()
                break
            time.sleep(0.05)
        time.sleep(0.02)


def read(node: str, login: Login = ANONYMOUS) -> list[str]:
    """The ids of all events that a node has."""
    events: list[str] = []
    while True:
        status, body = request(node, "GET", f"{STREAM}/{len(events)}/forward/{PAGE}?embed=body", login=login)
        if status != 200:
            raise OSError(f"{login.scheme}://{node}{STREAM} answered {status or 'nothing'} in place of 200")
        page = [event["eventId"] for event in reversed(json.loads(body)["entries"])]  # the newest is first
        if not page:
            return events
        events += page


def check(log: Path, nodes: t.Sequence[str], login: Login = ANONYMOUS) -> list[str]:
    """What is wrong: acknowledged events that a node lacks or has twice."""
    acknowledged = [line.split()[1] for line in log.read_text(encoding="ascii").splitlines()]
    wrong = []
    for node in nodes:
        events = read(node, login)
        lost = set(acknowledged) - set(events)
        wrong += [f"{node} has lost {event}, which was acknowledged" for event in sorted(lost)]
        if len(events) != len(set(events)):
            wrong.append(f"{node} has {len(events) - len(set(events))} events twice")
    return wrong


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.support.writer", description=__doc__.splitlines()[0])
    parser.add_argument("command", choices=("append", "check"))
    parser.add_argument("log", type=Path)
    parser.add_argument("nodes", nargs="+", metavar="IP:PORT")
    parser.add_argument("--login", type=load_login, default=ANONYMOUS, help="a file of tests.support.logins")
    options = parser.parse_args()
    if options.command == "append":
        stop: list[int] = []
        signal.signal(signal.SIGTERM, lambda number, _frame: stop.append(number))
        with options.log.open("a", encoding="ascii") as log:
            append(log, options.nodes, lambda: bool(stop), options.login)
        return 0
    wrong = check(options.log, options.nodes, options.login)
    print(*wrong, sep="\n", end="\n" if wrong else "")
    print(f"{len(options.log.read_text(encoding='ascii').splitlines())} acknowledged, {len(wrong)} problems")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
