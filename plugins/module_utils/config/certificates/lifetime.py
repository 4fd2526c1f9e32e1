# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports the end of a CA, which no renewal moves, and certificates that end before their generated CA."""

from __future__ import annotations

import typing as t

from ...common import server_traits
from ...common.errors import Playbook, Problem, Remedy
from ...common.http.certificate import format_time_left

if t.TYPE_CHECKING:
    from ...common.http.certificate import Certificate

AUTHORITY_ENDS, ENDS_EARLY = "authority-ends", "certificate-ends-early"
BY_HAND = "see 'Rotating the CA' in the manual"
_WARNING_S = 365 * 86400  # every client needs the next CA, which takes its time


def ends_soon(authority: Certificate, now: float) -> bool:
    return authority.ends - now < min(_WARNING_S, authority.lifetime_s / 3)


def can_rotate(authority: Certificate, version: str, now: float) -> bool:
    """Tell whether a generated CA can be replaced without locking out a client that can connect now."""
    return server_traits.traits(version).sends_intermediates or authority.ends <= now


def report_end(authority: Certificate, version: str, now: float, *, is_generated: bool) -> Problem:
    left_s = authority.ends - now
    when = f"expires in {format_time_left(left_s)}" if left_s > 0 else "has expired"
    text = f"the CA {authority.common_name or authority.subject} {when}, and no certificate of a node outlasts it"
    if is_generated and can_rotate(authority, version, now):
        remedy = Remedy("To replace it", Playbook("rotate_secrets"))
        return Problem(AUTHORITY_ENDS, text, "Every client needs the next CA", remedies=[remedy])
    return Problem(AUTHORITY_ENDS, text, f"Every client needs the next CA. To replace it, {BY_HAND}")


def report_early_end(host: str, left_s: float) -> Problem:
    text = f"its certificate expires in {format_time_left(left_s)}, and nothing renews it by itself"
    remedy = Remedy("To let it last as long as the CA, without a restart", Playbook("site"))
    return Problem(ENDS_EARLY, text, "", host, [remedy])
