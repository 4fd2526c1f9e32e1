# SPDX-License-Identifier: GPL-3.0-or-later
"""Corrects the advice of a refused start for --limit. To a module, an excluded host looks like one that is lost."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import read_remedy
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.deploy.plan.sizes import ON_ALL_MACHINES


def spare_excluded_hosts(failure: dict[str, t.Any], plan: t.Any, hosts: t.Collection[str]) -> dict[str, t.Any]:
    """Return a failure without its offer to give up the data that were not seen. ``hosts``: those within --limit."""
    remedies = failure.get("remedies") or []
    offers = [each for each in remedies if _gives_up_unseen_data(each)]
    if not offers or not plan:
        return failure
    excluded = [host for host in plan["hosts"] if host not in hosts and host not in list_lost(plan)]
    if not excluded:
        return failure
    kept = [each for each in remedies if each not in offers]
    advice = f"--limit leaves out {', '.join(excluded)}"
    if any(command.get("without_limit") for each in kept for command in each["commands"]):  # no host was seen with data
        advice += ". Only a cluster that has never run may be deployed host by host, with the option new_cluster"
    else:
        advice += f". {ON_ALL_MACHINES}"
        kept.append(ON_ALL_MACHINES.facts())
    text = failure["msg"]
    for offer in offers:
        text = text.replace(str(read_remedy(offer)), advice)
    return {**failure, "msg": text, "remedies": kept}


def _gives_up_unseen_data(remedy: t.Mapping[str, t.Any]) -> bool:
    return any(command.get("again") and "new_cluster" in command["variables"] for command in remedy["commands"])
