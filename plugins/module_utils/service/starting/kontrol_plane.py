# SPDX-License-Identifier: GPL-3.0-or-later
"""The refusal of the Kontrol Plane, which has its own members and majority. No stop was ever measured with it."""

from __future__ import annotations

from ...common.errors import Problem

SWITCHES = ("IsKontrolPlaneNode", "IsDataPlaneNode")


def report(finding: str, where: str) -> Problem:
    """Build the refusal; ``finding`` begins the sentence."""
    return Problem(
        "kontrol-plane",
        f"{finding} the Kontrol Plane, which this collection does not support: it could not tell whether a node may "
        "stop",
        f"Remove {' and '.join(SWITCHES)}. If nodes run with them, all must be stopped before the first one starts "
        "without them",
        where,
    )
