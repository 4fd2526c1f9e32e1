# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of other versions: what this one calls them, and what to say of those that it does not have."""

from __future__ import annotations

import difflib
import functools
import re
import typing as t
from dataclasses import replace

from ..common import server_traits
from .options import Option, OptionSet, flatten_name, list_all_options, option_set

# What 20.6 renamed; the second ones have the opposite value too. What 23.10 renamed is in the generated table.
_RENAMED = {
    "ExtHttpPort": "HttpPort",
    "ExtHttpPortAdvertiseAs": "HttpPortAdvertiseAs",
    "ExtIpAdvertiseAs": "ExtHostAdvertiseAs",
    "IntIpAdvertiseAs": "IntHostAdvertiseAs",
}
_OPPOSITE = {"AdminOnExt": "DisableAdminUi", "GossipOnExt": "DisableGossipOnHttp", "StatsOnExt": "DisableStatsOnHttp"}

# TCP for clients, the switch first. From 24.x on it is a plugin, with which the server exits if it has no licence.
CLIENT_TCP = (
    *("EnableExternalTcp", "DisableExternalTcpTls", "AdvertiseTcpPortToClientAs"),
    *("ExtTcpPort", "ExtTcpPortAdvertiseAs", "ExtTcpHeartbeatInterval", "ExtTcpHeartbeatTimeout"),
    *("NodeTcpPort", "NodeTcpPortAdvertiseAs", "NodeHeartbeatInterval", "NodeHeartbeatTimeout"),
)
TCP_SECTION = flatten_name("TcpPlugin")  # its settings have the names of those options

_INSTEAD = {
    "IntHttpPort": "there is one HTTP port",
    "IntHttpPortAdvertiseAs": "there is one HTTP port",
    "UseInternalSsl": "write Insecure, with the opposite value",
    "CertificatePrivateKeyFile": "CertificateFile contains the key too (PKCS #12)",
    "CertificatePrivateKeyPassword": "up to 5.x, write CertificatePassword",
    **dict.fromkeys(CLIENT_TCP, "from 24.x on TCP for clients needs a licence, and is set in the section TcpPlugin"),
}


def find_present_option(options: OptionSet, name: str) -> tuple[Option | None, bool]:
    """Find this version's option for a name of any version, and tell whether it takes the opposite value."""
    for old, new in _OPPOSITE.items():
        option = options.find({flatten_name(old): new, flatten_name(new): old}.get(flatten_name(name), ""))
        if option:
            return option, True
    there = [option for alias in list_names(name) if (option := options.find(alias))]
    certain = [option for option in there if not options.doubt(option)]
    return next(iter([*certain, *there]), None), False


def list_names(name: str) -> tuple[str, ...]:
    """List the names that an option has had, the newest first."""
    return _group_names().get(flatten_name(name), (name,))


def is_of_any_version(name: str) -> bool:
    """Tell whether the database nodes of some version have this option or section, so that it is no typo."""
    newest = option_set("database", server_traits.RELEASES[-1])
    return bool(_find(list_all_options("database"), name)) or not newest.section_problem(name)


def is_dispensable(options: OptionSet, name: str) -> bool:
    """Tell whether only other versions have an option or section, and this one has no other way to say the same."""
    has_counterpart = find_present_option(options, name)[0] or flatten_name(name) == TCP_SECTION
    return is_of_any_version(name) and not has_counterpart


def extend_for_file(options: OptionSet, unknown: t.Iterable[str]) -> OptionSet:
    """Add the ``unknown`` options of a file that another version may have written.

    Those that were renamed keep their types, and also count under this version's names. All others are strings.
    """
    renamed, others = [], []
    for name in unknown:
        option = _find(list_all_options(options.kind), name) if flatten_name(name) in _group_names() else None
        if option:
            present, _is_opposite = find_present_option(options, name)
            renamed.append(replace(option, renamed=present.name if present else ""))
        else:
            others.append(name)
    return OptionSet(options.kind, options.version, [*options, *renamed]).extended(others)


@functools.cache
def _group_names() -> dict[str, tuple[str, ...]]:
    """Map each name, normalized by ``flat``, to all names of the same option, the newest first."""
    found = {}
    for old in list_all_options("database"):
        if old.renamed:
            group = (old.renamed, old.name, *(legacy for legacy, new in _RENAMED.items() if new == old.name))
            found.update({flatten_name(alias): group for alias in group})
    return found


def suggest_option(options: OptionSet, name: str, spell: t.Callable[[Option], str] = lambda option: option.name) -> str:
    """Return a hint for a name, in any spelling, that is not an option of this version; "" if there is none."""
    name = re.sub("[-_ ]", "", name)
    option, is_opposite = find_present_option(options, name)
    if option:
        return f"write {spell(option)}{', with the opposite value' if is_opposite else ''}"
    other_kind = "manager" if options.kind == "database" else "database"
    if options.traits.managers and _find(list_all_options(other_kind), name):
        return f"it is one of a {other_kind} node"
    known = _find(
        list_all_options("database")[:: -1 if options.traits.managers else 1], name
    )  # those up to 5.x are the last
    if not known:
        close = difflib.get_close_matches(
            flatten_name(name), [flatten_name(candidate.name) for candidate in options], 1
        )
        nearest = options.find(close[0]) if close else None
        return f"did you mean {spell(nearest)}?" if nearest else ""
    when = f"it was removed after {known.until}"
    if not server_traits.has(options.version, known.since):
        patches = "".join(f", in {patch.rpartition('.')[0]} from {patch} on" for patch in known.earlier)
        when = f"it is available from {known.since} on{patches}"
    return f"{when}{f'; {_INSTEAD[known.name]}' if known.name in _INSTEAD else ''}"


def _find(options: t.Iterable[Option], name: str) -> Option | None:
    return next((option for option in options if flatten_name(option.name) == flatten_name(name)), None)
