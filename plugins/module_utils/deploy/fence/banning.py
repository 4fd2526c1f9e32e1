# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller calls on a host to put the bans of replaced hosts in force."""

from __future__ import annotations

import typing as t

from ...service.context import ShutOut
from ...service.providers import shut_out, systemd
from ...service.states import ServiceOutcome
from ..software import nftables


class Outcome(t.NamedTuple):
    """The text of the changed files, before and after, and what the host cannot ban."""

    is_changed: bool
    before: str
    after: str
    gap: shut_out.Gap | None = None
    has_systemd: bool = True


def deny_addresses(services: t.Sequence[str], provider: str, change: ShutOut, *, check: bool = False) -> Outcome:
    """Let these services shut out the banned addresses, and install nftables if they need it."""
    if not systemd.runs(provider):
        return Outcome(False, "", "", has_systemd=False)
    result = ServiceOutcome()
    gaps = [_apply(service, change, result, check=check) for service in services]
    return Outcome(result.changed, result.before, result.after, next(filter(None, gaps), None))


def _apply(service: str, change: ShutOut, result: ServiceOutcome, *, check: bool) -> shut_out.Gap | None:
    gap = shut_out.apply(service, change, result, is_dry_run=check)
    if not gap or gap.reason is not shut_out.NO_NFT:
        return gap
    if failure := nftables.install(download_only=check):
        return gap._replace(reason=f"nftables cannot be installed: {failure}")
    result.change("the package nftables", "absent\n", "installed\n")
    return None if check else shut_out.apply(service, change, result, is_dry_run=False)
