# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends the requests of a controller from this machine: one line of JSON asks, one line answers.

The controller sends this file and those that it imports on stdin, so nothing is written on the machine, and passwords
are in no command line. It needs the standard library only.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import json
import re
import socket
import ssl
import sys
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ..endpoint import Endpoint
from ..errors import GossipError
from . import client, names, sweep, tls

Message = dict[str, t.Any]

# The beginning of each answer: the files of a login may print something, too.
MARK = b"eventstore-relay "
# What comes of a connection to a port, the least first.
SILENT, REFUSED, OPEN = 0, 1, 2


def knock(endpoint: Endpoint, timeout_s: float) -> int:
    """Connect, and send nothing."""
    try:
        socket.create_connection(endpoint, timeout_s).close()
    except ConnectionRefusedError:
        return REFUSED
    except (OSError, UnicodeError):
        return SILENT
    return OPEN


def read_progress(name: str, timeout_s: float) -> str:
    """Return the progress line of the module that listens under this name (see ``meter``); empty if none does."""
    with socket.socket(socket.AF_UNIX) as module, contextlib.suppress(OSError):
        module.settimeout(timeout_s)
        module.connect(f"\0{name}")
        return module.recv(4096).decode(errors="replace")
    return ""


def pack_record(record: t.Any) -> Message:
    """Convert a result of a sweep, or an answer, to the types of JSON."""
    fields = record._asdict().items()
    return {name: {"base64": encode(value)} if isinstance(value, bytes) else [value] for name, value in fields}


def unpack_record(fields: Message) -> Message:
    """Restore the fields of a record from what ``packed`` returned."""
    return {
        name: base64.b64decode(value["base64"]) if isinstance(value, dict) else value[0]
        for name, value in fields.items()
    }


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


@functools.lru_cache(maxsize=8)
def _build_context(authorities: str | None) -> ssl.SSLContext | None:
    """Rebuild the TLS context from what ``tls.get_trusted_cas`` returned."""
    if authorities is None:
        return None
    return tls.build_context_from_pem(authorities) if authorities else tls.build_unverified_context()


def _knock(asked: Message) -> list[int]:
    with ThreadPoolExecutor(sweep.MAX_THREADS) as pool:
        return list(pool.map(lambda pair: knock(Endpoint(*pair), asked["timeout_s"]), asked["endpoints"]))


def _sweep(asked: Message) -> list[Message]:
    access = sweep.Access(_build_context(asked["authorities"]))
    access.headers = asked["headers"]
    requests = [sweep.Request(Endpoint(*endpoint), *rest) for endpoint, *rest in asked["requests"]]
    with sweep.Sweeper(access) as sweeper:
        return [pack_record(result) for result in sweeper.sweep(requests, timeout_s=asked["timeout_s"])]


def _send(asked: Message) -> Message:
    try:
        answer = client.send(
            asked["method"],
            Endpoint(*asked["endpoint"]),
            asked["path"],
            body=base64.b64decode(asked["body"]),
            headers=asked["headers"],
            timeout_s=asked["timeout_s"],
            tls=_build_context(asked["authorities"]),
            server_name=asked["server_name"],
        )
    except GossipError as error:
        return {"problem": error.problem, "where": error.where}
    return {"answer": pack_record(answer)}


def _lookup(asked: Message) -> list[str]:
    with contextlib.suppress(OSError):
        return names.lookup(asked["name"], asked["timeout_s"])
    return []


def _list_addresses(asked: Message) -> Message:
    """List the IPv4 addresses of this machine, and those that its resolver has for some names."""
    found = names.resolve_hosts(asked["names"], asked["timeout_s"])
    resolved = {name: address for name, address in found.items() if isinstance(address, str)}
    with open("/proc/net/fib_trie", encoding="ascii") as table:
        own = parse_local_addresses(table.read())
    deployed = find_deployed_addresses(asked.get("files", ()), asked.get("ports", ()))
    return {"own": own, "resolved": resolved, "deployed": deployed}


def find_deployed_addresses(files: t.Iterable[str], ports: t.Container[str]) -> list[str]:
    """Find the internal addresses of nodes in their files. An account that may not read them sees who listens."""
    found = []
    try:
        for path in files:
            with contextlib.suppress(FileNotFoundError), open(path, encoding="utf-8", errors="replace") as config:
                found += re.findall(r"(?m)^(?:Int|Replication)Ip: *\W?([0-9.]+)", config.read())
    except OSError:
        with open("/proc/net/tcp", encoding="ascii") as table:
            return parse_listening_addresses(table.read(), ports)
    return found


def parse_listening_addresses(table: str, ports: t.Container[str]) -> list[str]:
    """Read from /proc/net/tcp the addresses at which something listens on one of these ports."""
    listening = re.findall(r"(?m)^ *\d+: (\w{8}):(\w{4}) \w+:\w+ 0A ", table)
    return [
        socket.inet_ntoa(int(address, 16).to_bytes(4, sys.byteorder))
        for address, port in listening
        if str(int(port, 16)) in ports
    ]


def parse_local_addresses(fib_trie: str) -> list[str]:
    """Read this machine's own addresses from /proc/net/fib_trie, without loopback and link-local ones."""
    found, address = [], ""
    for words in map(str.split, fib_trie.splitlines()):
        if words[:1] == ["|--"]:
            address = words[1]
        elif words[:3] == ["/32", "host", "LOCAL"] and not address.startswith(("127.", "169.254.")):
            found.append(address)
    return list(dict.fromkeys(found))


_WORK: dict[str, t.Callable[[Message], object]] = {
    "hello": lambda _asked: None,
    "knock": _knock,
    "sweep": _sweep,
    "send": _send,
    "lookup": _lookup,
    "addresses": _list_addresses,
    "progress": lambda asked: read_progress(asked["name"], asked["timeout_s"]),
}


def answer(asked: Message) -> Message:
    """Do the work, unless its time is over: a machine that thaws must not tell a leader to resign hours later."""
    if time.time() > asked.get("not_after", float("inf")):
        return {"clock": time.time(), "late": True}
    done = _WORK[asked["work"]](asked)
    return {"clock": time.time(), "done": done}


def serve() -> None:
    """Answer until stdin ends."""
    for line in sys.stdin.buffer:
        sys.stdout.buffer.write(b"\n" + MARK + json.dumps(answer(json.loads(line))).encode() + b"\n")
        sys.stdout.buffer.flush()
