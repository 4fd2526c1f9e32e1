# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways in which a server fails on corrupt files, in its words (measured on 3.4.0, 24.10.14 and 26.1.0)."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError

CORRUPT = "Corrupt database detected."


class DamagedLog(EventStoreError):
    """The database cannot be opened. The server prints CORRUPT, and the detail on the next line."""


class UnexpectedContent(DamagedLog):
    """A plain exception while the database is opened, without the word "corrupt"."""


class Terminating(DamagedLog):
    """A thread ends the server, which prints ``Exit reason:`` and keeps logging."""


def name_chunk(number: int) -> str:
    return f"chunk #{number}-{number} (chunk-{number:06}.000000)"


def fail_verification(number: int) -> Terminating:
    return Terminating(f"Verification of {name_chunk(number)} failed, terminating server...")


def fail_chaser(problem: str, number: int) -> Terminating:
    return Terminating(f"Error in StorageChaser. Terminating...\nError: {problem} in {name_chunk(number)}.")


# What a server logs between its exit reason and its exit.
AFTERWARDS = ("ELECTIONS: (V=2) SHIFT TO LEADER ELECTION.", "Persistent Subscriptions have been stopped.") * 6
