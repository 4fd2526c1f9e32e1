# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolves names with the system's resolver within a time limit. It uses threads, as getaddrinfo has no timeout."""

from __future__ import annotations

import queue
import socket
import threading
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ..endpoint import is_ip

MAX_THREADS = 64


class Unresolved(t.NamedTuple):
    """The reason why a name did not resolve to exactly one address."""

    text: str


def lookup(name: str, timeout_s: float) -> list[str]:
    """Return all addresses of a name; OSError says why there is none, TimeoutError that there was no answer.

    A resolver that is waiting for AAAA records, which a broken name server never gives, is asked for A alone.
    """
    answers: queue.Queue[list[str] | OSError] = queue.Queue()

    def ask(family: int) -> None:
        try:
            found = socket.getaddrinfo(name, None, family=family, type=socket.SOCK_STREAM)
            answers.put([str(entry[4][0]).partition("%")[0] for entry in found])
        except (OSError, UnicodeError) as error:
            answers.put(error if isinstance(error, OSError) else OSError(str(error)))

    end, waiting, errors = time.monotonic() + timeout_s, 0, []
    for family, until in ((socket.AF_UNSPEC, end - timeout_s / 2), (socket.AF_INET, end)):
        # The default of resolv.conf is 5 s for each server and try.
        threading.Thread(target=ask, args=(family,), daemon=True).start()
        waiting += 1
        while waiting:
            try:
                answer = answers.get(timeout=max(0.0, until - time.monotonic()))
            except queue.Empty:
                break
            if isinstance(answer, list):
                return answer
            errors.append(answer)
            waiting -= 1
    raise errors[0] if errors else TimeoutError


def resolve_hosts(hosts: t.Iterable[str], timeout_s: float) -> dict[str, str | Unresolved]:
    """Resolve each of ``hosts`` to one address; an IP address stays as it is."""
    end = time.monotonic() + timeout_s

    def address(host: str) -> str | Unresolved:
        """Resolve a host, to an IPv4 address where there is one, as most servers listen on nothing else."""
        try:
            every = list(dict.fromkeys(lookup(host, max(0.0, end - time.monotonic()))))
        except TimeoutError:
            return Unresolved(f"the system's resolver gave no answer within {timeout_s:g} s")
        except OSError as error:
            return Unresolved(error.strerror or str(error))
        chosen = [address for address in every if ":" not in address] or every
        if len(chosen) > 1:
            return Unresolved(f"it has the addresses {', '.join(chosen[:10])}, and an endpoint is one server")
        return chosen[0]

    found: dict[str, str | Unresolved] = {host: host for host in hosts if is_ip(host)}
    missing = sorted({*hosts} - found.keys())
    with ThreadPoolExecutor(MAX_THREADS) as pool:
        return {**found, **dict(zip(missing, pool.map(address, missing)))}
