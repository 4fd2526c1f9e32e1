# SPDX-License-Identifier: GPL-3.0-or-later
"""How the answers and the log of one series look, where that tells a client or an operator apart.

What a deployment has to know of a version is in ``server_traits``.
Measured on 20.10.6, 21.10.11, 22.10.5, 23.10.6, 24.10.4, 26.1.0.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits


@dataclass(frozen=True)
class Series:
    """The defaults are those of 20.10."""

    name: str = "EventStoreDB"
    four_numbers: bool = True  # 23.10.6.0
    names_in_quotes: bool = True  # in the log, whose lines do not say what wrote them
    message_ids: bool = True  # msgTypeId in JSON
    gossip_shows_versions: bool = False
    gossip_shows_tcp_port: bool = False  # also where TCP is off
    statistics_are_open: bool = True
    streams_are_open: bool = True  # to a client without a user, as far as the ACL allows
    metrics: str = ""  # how their names begin; "" for none
    current_scavenge: bool = False
    last_scavenge: bool = False
    auto_scavenge: bool = False  # it says whether it scavenges by itself
    chosen_live_code: bool = False
    not_found: tuple[str, ...] = ()  # by GET, though POST finds them; elsewhere that is 405
    options_say_source: bool = False
    shown_as_majority: tuple[str, ...] = ("QuorumSize", "PrepareAckCount", "CommitAckCount")  # in /info/options
    health_checks_password: bool = False
    licences: bool = False  # it has /license
    login_page: bool = False  # to which the 401 of /license points
    logs_version: bool = False  # --version opens the log like a start
    users_of: str = "Event Store"  # how the full names of admin and ops begin
    old_leader_returns: bool = True  # after it resigned, now and then


_CHANGES: tuple[tuple[str, dict[str, t.Any]], ...] = (
    ("22.10.0", {"gossip_shows_tcp_port": True, "current_scavenge": True}),
    ("23.6.0", {"streams_are_open": False}),
    ("23.10.0", {"shown_as_majority": ()}),
    ("23.10.0", {"gossip_shows_versions": True, "statistics_are_open": False, "metrics": "eventstore"}),
    (
        "24.2.0",
        {
            "four_numbers": False,
            "names_in_quotes": False,
            "message_ids": False,
            "gossip_shows_tcp_port": False,
            "last_scavenge": True,
            "chosen_live_code": True,
            "not_found": ("/admin/shutdown", "/admin/scavenge"),
            "options_say_source": True,
            "old_leader_returns": False,
        },
    ),
    ("24.10.0", {"licences": True}),
    ("25.0.0", {"name": "KurrentDB", "metrics": "kurrentdb", "users_of": "KurrentDB"}),
    ("26.0.0", {"login_page": True, "logs_version": True}),
    ("26.1.0", {"auto_scavenge": True, "health_checks_password": True, "not_found": ("/admin/scavenge",)}),
)


def series(version: str) -> Series:
    """How a server of this version answers."""
    found = Series()
    for since, change in _CHANGES:
        if server_traits.has(version, since):
            found = replace(found, **change)
    return found
