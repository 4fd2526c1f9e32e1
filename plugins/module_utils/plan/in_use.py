# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""What a node's configuration file in use says of the cluster, regardless of the plan."""

from __future__ import annotations

import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document, layers, values
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS, Option, OptionSet
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import EventStoreError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan


def cluster_size(text: str | None) -> int | None:
    """The ClusterSize that a node started with this text as its configuration file has; None if it cannot be read."""
    return t.cast("int | None", _value(text, Option("ClusterSize", "int", 1)))


def insecure(text: str | None) -> bool | None:
    """Whether such a node runs without TLS, if it is of 20.6 or later; None if the text cannot be read."""
    return t.cast("bool | None", _value(text, Option("Insecure", "bool", False)))


_ELSEWHERE = ("ClusterSize", "Insecure")  # they have checks of their own, which say more


def together(options: OptionSet) -> list[str]:
    """The options for which a node that changes alone does not find the others."""
    return [option.name for option in options if option.change == "cluster" and option.name not in _ELSEWHERE]


def changes_together(text: str | None, planned: t.Mapping[str, t.Any], options: OptionSet) -> list[str]:
    """Those of them with another value in the plan than in the file in use."""
    try:
        now, then = (layers.effective(options, file=each) for each in (text, document.to_text(planned)))
    except EventStoreError:  # a file of another version, or a damaged one, of which others tell
        return []
    return [name for name in together(options) if text and then.value(name) != now.value(name)]


def problems(plan: Plan, looks: t.Mapping[str, t.Mapping[str, t.Any]]) -> t.Iterator[Problem]:
    """Why the files must not be written while nodes run: a crash would start one of them alone with the new value."""
    changes = {host: look["stop_all_needed"] for host, look in looks.items() if look.get("stop_all_needed")}
    names = dict.fromkeys(name for found in changes.values() for name in found)
    if changes:
        yield Problem(
            "changes-together",
            f"{', '.join(names)} must change on all nodes together, but servers run on {', '.join(changes)}. One that "
            "is started again alone would not find the others",
            f"Nothing was changed. Run playbook eventstore.cluster.stop with -e stop_cluster={plan['cluster_name']}, "
            "then this one again: no client can read or write until the end",
        )


def _value(text: str | None, option: Option) -> object:
    if text is None or document.is_blank(text):
        return None
    try:
        # A key in another case is the same option for servers of every version, one with dashes for some.
        items = document.read(text, where="", keyed=True).items
        found = [item for item in items if re.sub("[-_]", "", item.key).lower() == option.name.lower()]
        read = server_traits.traits(VERSIONS[0])
        return values.parse(option, document.joined(found[0].raw), read) if found else option.default
    except EventStoreError:
        return None


__all__ = ["changes_together", "cluster_size", "insecure", "problems", "together"]
