# SPDX-License-Identifier: GPL-3.0-or-later
"""Routes the requests of one task, and finds the machines of the inventory on which its servers run."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import threading
import typing as t

from ....module_utils.common.endpoint import Endpoint
from ....module_utils.common.errors import ConfigError
from ....module_utils.common.http import client, sweep
from ..inventory_variables import read_inventory
from .logins import HostVars, Login
from .relays import Relay
from .router import AUTO, CHOICES, VARIABLE, Router

# The variables that tell the address of a machine if no endpoint names its host.
_ADDRESSES = ("eventstore_int_ip", "eventstore_ext_ip", "eventstore_advertise_host", "ansible_host")

# The relays of this process, which runs one task: the steps of a task share their logins.
_RELAYS: dict[str, Relay | None] = {}
_LOCK = threading.RLock()


class Inventory:
    """The ``router.Machines`` of a task on ``host``. ``entries`` gives the endpoints of the task or the plan."""

    def __init__(self, host: str, hostvars: HostVars, entries: t.Callable[[], t.Iterable[t.Any]]) -> None:
        self._host, self._hostvars, self._entries = host, hostvars, entries
        self._context = contextvars.copy_context()  # for threads that the task starts without it

    def relays(self, endpoints: t.Sequence[Endpoint]) -> list[Relay]:
        """Return the machines of all servers that the task knows; without any, the host of the task."""
        with _LOCK:
            hosts = [*self._hosts.values(), *filter(None, map(self._find_host, endpoints))] or [self._host]
            ordered = sorted(dict.fromkeys(hosts), key=lambda host: host != self._host)
            return [machine for machine in map(self._get_relay, ordered) if machine]

    def own(self, endpoint: Endpoint) -> Relay | None:
        with _LOCK:
            host = self._find_host(endpoint)
            return self._get_relay(host) if host else None

    def _find_host(self, endpoint: Endpoint) -> str:
        """Return the host of an endpoint; by the address alone for other ports, such as the exporter's."""
        by_address = (host for known, host in self._hosts.items() if known.host == endpoint.host)
        return self._hosts.get(endpoint) or next(by_address, "")

    @functools.cached_property
    def _hosts(self) -> dict[Endpoint, str]:
        return self._context.copy().run(self._read_hosts)

    def _read_hosts(self) -> dict[Endpoint, str]:
        hosts = {}
        for entry in self._entries():
            given = entry if isinstance(entry, t.Mapping) else {"address": entry}
            with contextlib.suppress(ValueError):  # the module says what is wrong
                endpoint = Endpoint.parse(str(given.get("address")), names=True)
                named = str(given.get("host") or "")
                is_known = named and named in self._hostvars
                hosts[endpoint] = named if is_known else self._by_address.get(endpoint.host, "")
        return {endpoint: host for endpoint, host in hosts.items() if host}

    @functools.cached_property
    def _by_address(self) -> dict[str, str]:
        hosts = {}
        for host, reader in read_inventory(self._hostvars, in_task=True):
            hosts[host] = host
            for name in _ADDRESSES:
                with contextlib.suppress(Exception):  # a template of any host of the inventory can raise anything
                    if address := reader.read(name):
                        hosts.setdefault(str(address), host)
        return hosts

    def _get_relay(self, host: str) -> Relay | None:
        if host not in _RELAYS:
            _RELAYS[host] = self._context.copy().run(self._make_relay, host)
        return _RELAYS[host]

    def _make_relay(self, host: str) -> Relay | None:
        with contextlib.suppress(Exception):  # no such host, or its variables fail: its own tasks say so
            login = Login(host, self._hostvars)
            return Relay(login) if login.is_remote_posix else None
        return None


@contextlib.contextmanager
def route_requests(inventory: Inventory, choice: t.Callable[[], object]) -> t.Iterator[None]:
    """Route all HTTP requests of this process while the block runs. ``choice`` gives VARIABLE, if it is set."""
    outer = client.detour

    @functools.cache
    def router() -> Router:
        value = choice() or AUTO
        if str(value).lower() not in CHOICES:
            raise ConfigError(f"expected one of {', '.join(CHOICES)}, got {value!r}", where=VARIABLE)
        return Router(inventory, str(value).lower())

    client.detour = router
    if outer is None:
        sweep.shared = {}
    try:
        yield
    finally:
        client.detour = outer
        if outer is None:
            _close_connections()


def _close_connections() -> None:
    shared, sweep.shared = sweep.shared or {}, None
    for idle in shared.values():
        sweep.close_all(idle)
    with _LOCK:
        for machine in filter(None, _RELAYS.values()):
            machine.close()
        _RELAYS.clear()
