# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses for each server whether the controller asks it, or a machine of the cluster does so for the controller.

The first task of a run that asks a server finds the way, and notes it for the later ones. The controller connects to
the port; only if that fails, or takes long, a machine tries too, and the one that gets further wins.

A password that TLS does not protect goes through a machine, and so through Ansible's connection.
"""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import threading
import time
import typing as t
from concurrent import futures

from ansible.utils.display import Display

from ....module_utils.common.errors import Again, GossipError, Remedy
from ....module_utils.common.http import client, relay, tls
from ....module_utils.common.http.sweep import UNREACHABLE, Request, Result, Sweeper
from ....module_utils.common.sentences import group_by_statement
from . import notes
from .limits import Job
from .relays import SHORT_LOGIN_S, Down, Relay

if t.TYPE_CHECKING:
    from ....module_utils.common.endpoint import Endpoint

VARIABLE = "eventstore_query_from"
AUTO, CONTROLLER, MACHINES = CHOICES = ("auto", "controller", "machines")
# A third way beside CONTROLLER and MACHINES: only the server's own machine reaches it, as when the network is cut.
OWN = "own host"

# A controller that connects sooner than this logs in nowhere.
HEAD_START_S = 0.25
KNOCK_S = 1.0
# A controller that reaches other servers spends no more than this on those that are silent.
FINDING_S = 2.0
# After so long, the other machines are tried beside the first.
NEXT_LOGIN_S = 1.0

PLAIN = (
    "The controller sends passwords over plain HTTP, because nodes up to 5.x have no TLS for it, and the inventory has "
    "no remote Linux host of this cluster to relay them. Run this only where no one else can read the network between "
    f"the controller and the nodes, and confirm that with {VARIABLE}: {CONTROLLER}"
)
_ONLY_RELAYED = "Without TLS, a password travels only through Ansible's connection"
_UNRELAYED = Remedy("To send it unencrypted from the controller", Again({VARIABLE: CONTROLLER}))


class Machines(t.Protocol):
    """The machines that can ask for the controller."""

    def relays(self, endpoints: t.Sequence[Endpoint]) -> list[Relay]:
        """Return the machines of the cluster of these servers, the preferred one first."""

    def own(self, endpoint: Endpoint) -> Relay | None:
        """Return the machine on which a server runs."""


class Router:
    """Sends each request the way that works; a ``client.Detour``. ``choice``: the value of VARIABLE.

    ``guards_password``: the choice is not the operator's, but that for a password without TLS.
    """

    def __init__(self, machines: Machines, choice: str, *, guards_password: bool = False) -> None:
        self._machines, self._choice, self._guards_password = machines, choice, guards_password
        self._ways: dict[Endpoint, str] = {}
        self._lock = threading.RLock()

    def sweep(self, sweeper: Sweeper, requests: t.Sequence[Request], timeout_s: float) -> list[Result]:
        """Send each request its way, and return the results in the same order."""
        endpoints = list(dict.fromkeys(request.endpoint for request in requests))
        if sweeper.user and not sweeper.tls and self._must_relay_password(endpoints):
            return self._relaying.sweep(sweeper, requests, timeout_s)
        ways = self._find_ways(endpoints)
        if set(ways.values()) <= {CONTROLLER}:
            return self._add_reason(sweeper.sweep_from_here(requests, timeout_s), endpoints)
        groups = group_by_statement(
            ((ways[request.endpoint], request.endpoint if ways[request.endpoint] == OWN else None), request)
            for request in requests
        )
        jobs = [
            (group, Job(functools.partial(self._sweep_by, way, sweeper, group, timeout_s)))
            for (way, _own), group in groups.items()
        ]
        results = {request: result for group, job in jobs for request, result in zip(group, job.result())}
        return [results[request] for request in requests]

    def send(self, message: client.Message) -> client.Answer:
        """Send one request, and only once: a machine that fails meanwhile may have passed it on."""
        if "Authorization" in message.headers and not message.tls and self._must_relay_password([message.endpoint]):
            return self._relaying.send(message)
        way = self._find_ways([message.endpoint])[message.endpoint]
        machine = None if way == CONTROLLER else self._choose_machine(way, [message.endpoint])
        if machine is None:
            if self._choice == MACHINES:
                why = self._explain_no_relay([message.endpoint])
                raise GossipError(self._add_way_out(why), where=message.url)
            return client.send_from_here(message)
        fields: dict[str, t.Any] = {**message._asdict(), "body": relay.encode(message.body), "tls": None}
        try:
            done = machine.ask("send", authorities=tls.get_trusted_cas(message.tls), **fields)
        except Down as error:
            raise GossipError(f"no answer through {machine.host}: {error}", where=message.url) from None
        if "problem" in done:
            raise GossipError(f"{done['problem']} (asked from {machine.host})", where=done["where"])
        return client.Answer(**relay.unpack_record(done["answer"]))

    def lookup(self, endpoint: Endpoint, timeout_s: float) -> list[str]:
        """Return the IP addresses that a machine has for the name of an endpoint; none if no machine can be asked."""
        if self._choice == CONTROLLER:
            return []
        return self._ask_any([endpoint], "lookup", timeout_s, name=endpoint.host)

    # Passwords without TLS

    @functools.cached_property
    def _relaying(self) -> Router:
        return Router(self._machines, MACHINES, guards_password=True)

    def _must_relay_password(self, endpoints: t.Sequence[Endpoint]) -> bool:
        """Tell whether only a machine may send a password to these servers. Machines that are down count too."""
        if self._choice != AUTO or all(map(_is_loopback, endpoints)):
            return False
        if self._machines.relays(endpoints):
            return True
        Display().warning(PLAIN)
        return False

    def _add_way_out(self, failure: str) -> str:
        """Put the remedy into the text, which is all that the callers of a request pass on."""
        return f"{failure}. {_ONLY_RELAYED}. {_UNRELAYED}" if self._guards_password else failure

    # Finding the way

    def _find_ways(self, endpoints: t.Sequence[Endpoint]) -> dict[Endpoint, str]:
        if self._choice == CONTROLLER:
            return dict.fromkeys(endpoints, CONTROLLER)
        with self._lock:
            for endpoint in endpoints:
                way = self._ways.get(endpoint) or notes.read(f"way {endpoint}")
                if self._choice == MACHINES and way != OWN:
                    way = MACHINES
                if way:
                    self._ways[endpoint] = way
            unknown = [endpoint for endpoint in endpoints if endpoint not in self._ways]
            if unknown and self._machines.relays(endpoints):
                self._try_both(unknown, endpoints)
            return {endpoint: self._ways.get(endpoint, CONTROLLER) for endpoint in endpoints}

    def _note(self, endpoint: Endpoint, way: str) -> None:
        self._ways[endpoint] = way
        if self._choice == AUTO or way == OWN:
            notes.write(f"way {endpoint}", way)

    def _try_both(self, unknown: t.Sequence[Endpoint], endpoints: t.Sequence[Endpoint]) -> None:
        """Try from here and from a machine, and note the ways. A port that refuses both is tried again later.

        The refusal may be that of a firewall.
        """
        end = time.monotonic() + FINDING_S
        knocks = {endpoint: Job(functools.partial(relay.knock, endpoint, FINDING_S)).future for endpoint in unknown}
        futures.wait(knocks.values(), HEAD_START_S)

        def from_here(endpoint: Endpoint) -> int:
            return knocks[endpoint].result() if knocks[endpoint].done() else relay.SILENT

        def find_open_ports() -> set[int]:
            known = {endpoint.port for endpoint in endpoints if self._ways.get(endpoint) == CONTROLLER}
            return known | {endpoint.port for endpoint in unknown if from_here(endpoint) == relay.OPEN}

        def is_reached(endpoint: Endpoint) -> bool:
            return from_here(endpoint) >= (relay.REFUSED if endpoint.port in find_open_ports() else relay.OPEN)

        doubtful = [endpoint for endpoint in unknown if not is_reached(endpoint)]
        from_there: dict[Endpoint, int] = {}
        if doubtful:
            asking = Job(functools.partial(self._knock_from_a_machine, doubtful, endpoints)).future
            while not asking.done() and not all(map(is_reached, doubtful)):
                if find_open_ports() and time.monotonic() >= end:
                    break
                futures.wait([asking], 0.02)
            from_there = asking.result() if asking.done() else {}
        for endpoint in unknown:
            if from_there.get(endpoint, relay.SILENT) > from_here(endpoint):
                self._note(endpoint, MACHINES)
            elif is_reached(endpoint) or endpoint.port in find_open_ports():
                self._note(endpoint, CONTROLLER)
            elif from_there and from_here(endpoint) == relay.SILENT:
                self._note(endpoint, MACHINES)

    def _knock_from_a_machine(
        self, doubtful: t.Sequence[Endpoint], endpoints: t.Sequence[Endpoint]
    ) -> dict[Endpoint, int]:
        """Return how far a machine gets with each ``doubtful`` server; nothing if no machine can be used."""
        return dict(zip(doubtful, self._ask_any(endpoints, "knock", KNOCK_S, endpoints=doubtful)))

    def _ask_any(self, servers: t.Sequence[Endpoint], work: str, timeout_s: float, **asked: object) -> list[t.Any]:
        """Return the answer of the first machine of these servers that gives one; an empty list if none does."""
        for _attempt in self._machines.relays(servers):
            machine = self._log_in_to_any(servers)
            if machine is None:
                break
            with contextlib.suppress(Down):
                return list(machine.ask(work, timeout_s, **asked))
        return []

    # Choosing a machine

    def _choose_machine(self, way: str, endpoints: t.Sequence[Endpoint]) -> Relay | None:
        return (self._log_in_to_own(endpoints[0]) if way == OWN else None) or self._log_in_to_any(endpoints)

    def _log_in_to_own(self, endpoint: Endpoint) -> Relay | None:
        machine = self._machines.own(endpoint)
        if machine is None or (
            not machine.is_up and (notes.read_down_reason(machine.host) or notes.is_slow(machine.host))
        ):
            return None
        try:
            machine.hello(SHORT_LOGIN_S)
        except Down:
            return None
        return machine

    def _log_in_to_any(self, endpoints: t.Sequence[Endpoint]) -> Relay | None:
        """Return the first machine that accepts the login; the one that did so last has a head start."""
        machines = self._machines.relays(endpoints)
        last = notes.read("last machine")
        machines.sort(key=lambda machine: (not machine.is_up, notes.is_slow(machine.host), machine.host != last))
        if machines and machines[0].is_up:
            return machines[0]
        waiting = [machine for machine in machines if not notes.read_down_reason(machine.host)]
        logins: dict[futures.Future[None], Relay] = {}
        for batch, seconds in ((waiting[:1], NEXT_LOGIN_S), (waiting[1:], None)):
            for machine in batch:
                machine.prepare()
            logins |= {Job(machine.hello).future: machine for machine in batch}
            with contextlib.suppress(futures.TimeoutError):
                for login in futures.as_completed(logins, seconds):
                    if not login.exception():
                        notes.write("last machine", logins[login].host)
                        return logins[login]
        return None

    # Sweeping

    def _sweep_by(self, way: str, sweeper: Sweeper, requests: t.Sequence[Request], timeout_s: float) -> list[Result]:
        endpoints = list(dict.fromkeys(request.endpoint for request in requests))
        attempts = 0 if way == CONTROLLER else len(self._machines.relays(endpoints))
        for _attempt in range(attempts):
            machine = self._choose_machine(way, endpoints)
            if machine is None:
                break
            with contextlib.suppress(Down):
                results = dict(zip(requests, _sweep_from(machine, sweeper, requests, timeout_s)))
                results |= self._sweep_from_own_machines(machine, sweeper, results, timeout_s)
                return [results[request] for request in requests]
        if self._choice == MACHINES:
            why = self._explain_no_relay(endpoints)
            text = self._add_way_out(f"it was not asked, because {why or 'no host could'}")
            unasked = Result(error=UNREACHABLE, text=text if self._guards_password else "it was not asked", detour=why)
            return [unasked for _request in requests]
        return self._add_reason(sweeper.sweep_from_here(requests, timeout_s), endpoints)

    def _sweep_from_own_machines(
        self, asker: Relay, sweeper: Sweeper, results: t.Mapping[Request, Result], timeout_s: float
    ) -> dict[Request, Result]:
        """Ask the servers that ``asker`` does not reach from their own machines: it may be the one that is cut off."""

        def ask(endpoint: Endpoint, requests: list[Request]) -> dict[Request, Result]:
            machine = self._log_in_to_own(endpoint)
            if machine is None or machine is asker:
                return {}
            with contextlib.suppress(Down):
                again = dict(zip(requests, _sweep_from(machine, sweeper, requests, timeout_s)))
                if not all(result.is_unreached for result in again.values()):
                    self._note(endpoint, OWN)
                    return again
            return {}

        silent = group_by_statement(
            (request.endpoint, request) for request, result in results.items() if result.is_unreached
        )
        for machine in filter(None, map(self._machines.own, silent)):
            machine.prepare()
        jobs = [Job(functools.partial(ask, endpoint, requests)) for endpoint, requests in silent.items()]
        return {request: result for job in jobs for request, result in job.result().items()}

    def _add_reason(self, results: list[Result], endpoints: t.Sequence[Endpoint]) -> list[Result]:
        """Add to the controller's own results the reason why no machine asked instead."""
        if not any(result.is_unreached for result in results):
            return results
        why = self._explain_no_relay(endpoints)
        return [result._replace(detour=why) if result.is_unreached else result for result in results]

    def _explain_no_relay(self, endpoints: t.Sequence[Endpoint]) -> str:
        if self._choice == CONTROLLER:
            return f"only the controller may ask (from, or {VARIABLE})"
        hosts = [machine.host for machine in self._machines.relays(endpoints)]
        if not hosts:
            return "the inventory has no other Linux host of this cluster that could ask"
        reasons = group_by_statement((notes.read_down_reason(host), host) for host in hosts)
        if "" in reasons:
            return ""
        listed = "; ".join(f"{', '.join(names)}: {why}" for why, names in reasons.items())
        return f"no host could ask for the controller ({listed})"


def _is_loopback(endpoint: Endpoint) -> bool:
    try:
        return ipaddress.ip_address(endpoint.host).is_loopback
    except ValueError:
        return endpoint.host == "localhost"


def _sweep_from(machine: Relay, sweeper: Sweeper, requests: t.Sequence[Request], timeout_s: float) -> list[Result]:
    done = machine.ask(
        "sweep", timeout_s, requests=requests, authorities=tls.get_trusted_cas(sweeper.tls), headers=sweeper.user
    )
    results = [Result(**relay.unpack_record(fields)) for fields in done]
    detour = f"{machine.host} asked for the controller"
    return [result._replace(time=machine.here(result.time), detour=detour) for result in results]
