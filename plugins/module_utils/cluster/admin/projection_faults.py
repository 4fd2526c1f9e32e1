# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults of a projection that return each time it is enabled, and their cures (measured on 24.10.14 and 26.0.3).

The server gives the reason of a fault only as text. A reason that is not listed here may pass, and never justifies a
reset.
"""

from __future__ import annotations

import re
import typing as t

SEE_MANUAL = 'See "A projection faults again" in the manual'


class LastingFault(t.NamedTuple):
    """A fault that enabling cannot cure. ``pattern`` matches the server's reason."""

    pattern: str
    cure: str
    allows_reset: bool = True  # false if a reset helps only after a step that the collection cannot verify

    @property
    def advice(self) -> str:
        return f"Enabling it again does not help. {self.cure}. {SEE_MANUAL}"


OUTPUT_DELETED = LastingFault(
    r"is deleted\. Cannot emit events", "Change the query to emit to another stream, and reset the projection"
)
_FAULTS = (
    LastingFault(
        r"An event emitted in recovery",
        "If its query was changed, put the former one back. Otherwise correct the query, and reset the projection",
    ),
    # Without "managed by projection", the server also says this after a write has merely timed out.
    LastingFault(
        r"managed by projection \S+ has been written to from the outside",
        "Stop the client that writes to that stream, soft-delete the stream, and only then reset the projection",
        allows_reset=False,
    ),
    OUTPUT_DELETED,
)


def find_lasting_fault(reason: str) -> LastingFault | None:
    """Return the fault that the server's reason describes; None if enabling the projection may cure it."""
    return next((fault for fault in _FAULTS if re.search(fault.pattern, reason)), None)
