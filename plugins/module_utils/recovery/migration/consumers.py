# SPDX-License-Identifier: GPL-3.0-or-later
"""The warning for consumers that have read from a new cluster which is then given up."""

from __future__ import annotations


def warn_of_checkpoints(new_name: str, fork: int | None) -> str:
    """Say what consumers need before they read from the old cluster again. ``fork``: where its log ends, if known.

    5.0.11 accepts a subscription from beyond the end of its log, and delivers nothing up to that position (measured).
    """
    where = f"at position {fork}" if fork else "where the old log ends"
    return (
        f"The logs of the two clusters diverge {where}. Stop every consumer that has read from {new_name}, and reset "
        "any checkpoint beyond that position, or beyond the old end of its stream. Otherwise the consumer skips "
        "events without an error"
    )
