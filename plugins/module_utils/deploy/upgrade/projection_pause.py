# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops the projections for a hop that needs it, and enables them again.

Their names are in the hosts' note before the first one stops, and the note stays until they run again.
"""

from __future__ import annotations

import typing as t
from urllib.parse import quote

from ...cluster.admin import projection_commands, projections
from ...cluster.admin.client import Unauthorized
from ...cluster.admin.projection_commands import DISABLE, ENABLE
from ...common.errors import Again, GossipError, Remedy, UpgradeError
from ...common.untrusted_input import make_printable
from ...common.wait import wait_until
from .way_back import advise_to_ignore

BY_HAND = "See upgrade.rst#stopping-the-projections"
# Sends a method and a path to the present leader, as a user. Returns the status and the body, or 0 and the reason.
Send = t.Callable[[str, str], tuple[int, str]]


class ProjectionPause(t.NamedTuple):
    """``ignored``: the projections that need not obey."""

    send: Send
    ignored: t.Sequence[str] = ()

    def list_running(self) -> list[str]:
        """Return the projections that run or are starting. Raise GossipError if the leader does not list them."""
        found = wait_until(self._read, bool, timeout_s=projections.CONFIRM_S).last
        if found is None:
            raise GossipError("no leader has listed them")
        return [each.name for each in found if not (each.has_ended or each.is_stuck or "Faulted" in each.status)]

    def disable(self, names: t.Sequence[str]) -> None:
        """Wait until each has stopped, and so has written a checkpoint. Raise UpgradeError if one has not."""
        wanted = [name for name in names if name not in self.ignored]
        self._require("stopped", self._command(DISABLE, wanted) if wanted else {})

    def enable(self, names: t.Sequence[str]) -> list[str]:
        """Enable them, and return lines that say so. Raise UpgradeError if one exists and does not run."""
        late = self._command(ENABLE, names)
        listed = self._read() if late and not set(late) <= set(self.ignored) else None
        existing = {each.name for each in listed} if listed else set(late)  # a query ends with its leader
        self._require("started again", {name: state for name, state in late.items() if name in existing})
        return projection_commands.describe_enabled(names, late)

    def _command(self, command: str, names: t.Sequence[str]) -> dict[str, str]:
        def send(name: str) -> None:
            self._ask("POST", f"/projection/{quote(name, safe='')}/command/{command}")

        return projection_commands.bring_about(command, names, self._read, send)

    def _require(self, done: str, late: t.Mapping[str, str]) -> None:
        if names := [name for name in late if name not in self.ignored]:
            states = "; ".join(make_printable(f"{name} ({late[name]})") for name in names)
            remedies = [Remedy("To try again", Again()), advise_to_ignore([*self.ignored, *names])]
            raise UpgradeError(f"These projections have not {done}: {states}", hint=BY_HAND, remedies=remedies)

    def _read(self) -> projections.Found:
        """Return None for an empty list too: a leader that has loaded its projections lists the standard ones."""
        status, body = self._ask("GET", projections.PATH)
        return (projections.parse(body.encode()) or None) if status == 200 else None

    def _ask(self, method: str, path: str) -> tuple[int, str]:
        status, body = self.send(method, path)
        if status == 401:
            raise Unauthorized(
                "eventstore_admin_password is not that of an administrator",
                hint="Set it, so that the upgrade can stop and enable the projections",
            )
        return status, body
