# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the options of a running node that differ from its plan, and says how to apply the planned ones."""

from __future__ import annotations

import re
import typing as t

from ..common.errors import FormatError, Playbook, Problem, Remedy
from ..common.untrusted_input import make_printable
from ..config import filter_state, seeds, stream_filter, values
from .fence import record

if t.TYPE_CHECKING:
    from ..config.effective import Effective, Setting

# Of the class of change of an option, see config.options.CHANGES.
_SITE = Playbook("site")
_OR_KEEP = "Update the inventory to match the node, or apply the inventory's value"
# How an option changes -> the hint and the remedy.
REMEDIES = {
    "none": ("It has no effect on a running node", Remedy("To update the configuration file", _SITE)),
    "reload": ("The node reloads this option on SIGHUP or restart", Remedy("To update the configuration file", _SITE)),
    "restart": (_OR_KEEP, Remedy("To restart it with the inventory's value", _SITE, Playbook("rolling_restart"))),
    "cluster": (
        f"All nodes need the same value. {_OR_KEEP}",
        Remedy("To stage the inventory's value for a full cluster restart", _SITE),
    ),
}
SEEDS = (
    "The node has not found its cluster, and reads its seeds only when it starts",
    Remedy("To restart it with the inventory's seeds", _SITE, Playbook("rolling_restart")),
)
# With another directory, the node would begin without its data or build its index again.
_DATA = frozenset({"Db", "Index"})
DATA = "Update the inventory to match the node: with the inventory's directory, the node would start without its data"
_FOREIGN = (
    "Another service runs this node. Update the inventory to match the node, or change the node's own configuration "
    "and restart it"
)
_FOR_THE_START = ("Help", "Version", "WhatIf", "Config")
_COMPUTED = ("QuorumSize", "PrepareAckCount", "CommitAckCount")  # from ClusterSize (measured on 21.10.11)
_SKIPPED = frozenset({*_FOR_THE_START, *_COMPUTED})
_DISCOVERY = frozenset({"DiscoverViaDns", "ClusterDns", "ClusterGossipPort"})  # a single node looks for no others


def find_drift(
    planned: Effective,
    running: t.Sequence[t.Mapping[str, t.Any]],
    where: str,
    *,
    has_joined: bool = False,
    is_foreign: bool = False,
) -> list[Problem]:
    """A problem for each option that differs. ``running``: the answer of ``GET /info/options``.

    ``has_joined``: the node has found its cluster, so the seeds with which it started no longer matter.
    ``is_foreign``: another service runs it, so playbook site does not write its configuration.
    """
    problems = []
    sizes = {str(reported.get("value")) for reported in running if reported.get("name") == "ClusterSize"}
    is_single = sizes == {"1"} and planned.value("ClusterSize") == 1
    skipped = _SKIPPED | _DISCOVERY if is_single else _SKIPPED
    if has_joined:
        skipped |= {seeds.OPTION}
    for reported in running:
        name, text = str(reported.get("name")), str(reported.get("value") or "")
        setting = planned.get(name)
        if setting is None or name in skipped or setting.option.secret or _is_same(planned, setting, text):
            continue
        if name == record.OPTION and text.startswith(record.NAME_PREFIX):  # playbook promote has chosen it
            continue
        if name == stream_filter.OPTION and setting.value == stream_filter.OFF:
            problems.append(_report_filter(where, is_foreign=is_foreign))
            continue
        problems.append(_report_option(name, text, setting, where, is_foreign=is_foreign))
    return problems


def _report_option(name: str, text: str, setting: Setting, where: str, *, is_foreign: bool) -> Problem:
    """Report a node that runs with the value ``text`` instead of the planned ``setting``."""
    running, planned = make_printable(text) or "unset", make_printable(setting.raw) or "unset"
    shown = f"runs with {name} {running}, but the inventory has {planned}"
    if name in _DATA:
        return Problem("drift", shown, DATA, where)
    if is_foreign:
        return Problem("drift", shown, _FOREIGN, where)
    hint, remedy = SEEDS if name == seeds.OPTION else REMEDIES[setting.change]
    return Problem("drift", shown, hint, where, [remedy])


def _report_filter(where: str, *, is_foreign: bool) -> Problem:
    """Report a node that runs with the filter, although its plan turns it off."""
    hint = "A restart hides events that are already misnumbered, so first save any that verify_data lists"
    remedy = Remedy("To turn it off, in this order", Playbook("verify_data"), _SITE, Playbook("rolling_restart"))
    if is_foreign:
        hint += (
            f". Another service runs this node, so then set {stream_filter.OPTION}: {stream_filter.OFF} in its own "
            "configuration, and restart one node at a time, as es_config and es_service do in a play of your own"
        )
        remedy = Remedy("To list those events", Playbook("verify_data"))
    return Problem(
        filter_state.STILL_ON,
        "still runs with the stream existence filter, which can hide streams and misnumber their events",
        hint,
        where,
        [remedy],
    )


def _is_same(planned: Effective, setting: Setting, text: str) -> bool:
    if isinstance(setting.value, tuple):
        # Nodes up to 5.x show a list without what separates it (measured).
        shown, items = re.sub(r"[\s,;]", "", text), list(map(str, setting.value))
        if setting.option.name == seeds.OPTION:  # in any order
            return len(shown) == sum(map(len, items)) and all(item in shown for item in items)
        return "".join(items) == shown
    if not text:
        return not setting.raw
    try:
        return values.parse(setting.option, text, planned.options.traits) == setting.value
    except FormatError:
        return text == setting.raw
