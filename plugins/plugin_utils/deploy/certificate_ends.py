# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells playbook status when the CA ends, and which certificates end before it although they need not."""

from __future__ import annotations

import time
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import EventStoreError
from ...module_utils.common.http import tls
from ...module_utils.common.http.certificate import parse_pem_blocks
from ...module_utils.common.times import parse_iso
from ...module_utils.config.certificates import lifetime
from ..common import kept_authority

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.common.errors import Problem
    from ..common.action import Action


def check(action: Action, gossip: GossipFacts) -> t.Iterator[Problem]:
    """Of several trusted CAs, the one that ends last counts: the others are about to go, or belong to the system."""
    plan, now = action.plan, time.time()
    if not plan["tls"]:
        return
    try:
        folder = action._find_needle("files", plan["tls"]["ca"])
        trusted = parse_pem_blocks(tls.read_ca_certificates(folder)).values()
    except (AnsibleError, EventStoreError):  # the query of the nodes has said so
        return
    authority, is_generated = max(trusted, key=lambda each: each.ends), kept_authority.is_kept(folder)
    if lifetime.ends_soon(authority, now):
        yield lifetime.report_end(authority, plan["version"], now, is_generated=is_generated)
    if not is_generated or len(trusted) > 1:  # an unfinished rotation replaces the certificates
        return
    served = {view["host"]: view["certificate"] for view in gossip["views"]}
    for host, certificate in served.items():
        ends = parse_iso(certificate["not_after"]).timestamp() if certificate else 0
        if now < ends < authority.ends:
            yield lifetime.report_early_end(host, ends - now)
