# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease on stopping nodes of a cluster: each manager grants it to one owner at a time, a majority decides.

It is kept in memory. A manager that was restarted has forgotten it; the others have not, and no one else gets a
majority of them while only one manager at a time is restarted. What an expired or forgotten lease no longer keeps
apart, the guard does: it counts the nodes that are down.
"""

from __future__ import annotations

import json
import secrets
import typing as t
from concurrent.futures import Future, ThreadPoolExecutor, as_completed, wait
from dataclasses import dataclass, field

from ...common.errors import GossipError, Problem, ServiceError
from ...common.http import client
from ...common.untrusted_input import make_printable, parse_json

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint

PATH = "/lease"
MAX_S = 3600.0
TIMEOUT_S = 2.0
# Margin: a lease outlives the next renewal of its holder by this much.
LEASE_S = 60.0
HEADERS = {"Content-Type": "application/json", "Accept": "application/json"}


@dataclass(frozen=True)
class Lease:
    """A lease that ``owner`` has held for ``held_s`` seconds and keeps for ``left_s`` more; free without an owner."""

    owner: str = ""
    held_s: float = 0.0
    left_s: float = 0.0

    def to_wire(self) -> dict[str, object]:
        return {"owner": self.owner, "held_s": round(self.held_s, 1), "left_s": round(self.left_s, 1)}

    def __str__(self) -> str:
        return f"{self.owner} has held it for {self.held_s:.0f} s; it expires in {self.left_s:.0f} s"


@dataclass(frozen=True)
class Request:
    """A request to a manager: to grant or extend the lease for so many seconds; 0 releases it.

    ``token``: the secret of the owner, whose name everyone may read. ``renew``: only a lease that is still held is made
    longer. ``breaks``: ends the lease of this owner without its token; only an operator sends it.
    """

    owner: str
    seconds: float
    token: str = field(default="", repr=False)
    renew: bool = False
    breaks: bool = False

    def to_wire(self) -> dict[str, object]:
        return {
            "owner": self.owner,
            "seconds": self.seconds,
            "token": self.token,
            "renew": self.renew,
            "break": self.breaks,
        }


class LeaseHeld(ServiceError):
    """Another owner has the lease, or too few managers answer."""


@dataclass
class _Answers:
    """The managers' answers: how many granted the lease, its other owner, the errors, how many have no leases."""

    granted: int = 0
    other: Lease | None = None
    silent: list[str] = field(default_factory=list)
    without_leases: int = 0


class LeaseClient:
    """A client that acquires the lease from a majority of the managers, renews it and releases it."""

    def __init__(
        self, managers: t.Sequence[Endpoint], owner: str, *, cluster: str, refused: str = "not stopped"
    ) -> None:
        self._refused = refused  # what a refusal begins with
        self._managers = list(managers)
        self._needed = len(self._managers) // 2 + 1
        self._owner = owner
        # Everyone may read the owner's name; what was lent to this process only this process makes longer or ends.
        self._token = secrets.token_hex(16)
        self._cluster = cluster
        self._asked: list[Future[tuple[int, Lease]]] = []

    def take(self, seconds: float) -> bool:
        """Acquire or extend the lease, or raise LeaseHeld. Return False if the managers do not support leases."""
        answers = self._ask_all(Request(self._owner, seconds, self._token))
        if answers.granted >= self._needed:
            return True
        if not answers.other and answers.granted + answers.without_leases >= self._needed:
            return False
        self.release()
        other, silent = answers.other, answers.silent
        where = f"restart lock of {self._cluster}"
        if other:
            hint = f"Wait for it. If that run was killed and left its restart lock, set break_lease: '{other.owner}'"
            hint += " (in a task, under the option cluster)"
            raise LeaseHeld.of(
                Problem("lease-held", f"{self._refused}: another stop is in progress: {other}", hint, where)
            )
        refusing = f"{len(silent)} of {len(self._managers)} managers grant no restart lock"
        text = f"{self._refused}: {refusing}: {'; '.join(silent)}"
        hint = f"A majority of the managers, {self._needed}, must grant it: start them first"
        raise LeaseHeld.of(Problem("no-lease", text, hint, where))

    def renew(self, seconds: float) -> bool:
        """Extend the lease; return False unless a majority of the managers confirms that it was never lost."""
        answers = self._ask_all(Request(self._owner, seconds, self._token, renew=True))
        without = 0 if answers.other else answers.without_leases
        return answers.granted + without >= self._needed

    def release(self) -> None:
        """Release the own lease. A manager that does not get the request lets it expire."""
        wait(self._asked)  # a slow manager would lend it after this
        self._ask_all(Request(self._owner, 0, self._token))

    def end(self, owner: str) -> None:
        """Break the lease of another owner, on the operator's word."""
        self._ask_all(Request(owner, 0, breaks=True))

    def _ask_all(self, request: Request) -> _Answers:
        answers = _Answers()
        pool = ThreadPoolExecutor(len(self._managers))
        now = [pool.submit(_post, manager, request) for manager in self._managers]
        self._asked += now
        for asked in as_completed(now):
            try:
                status, lease = asked.result()
            except GossipError as error:
                answers.silent.append(str(error))
                continue
            answers.granted += status == 200
            answers.without_leases += status == 404
            # It has no owner: it was renewed, but this manager has forgotten it, or has let it expire.
            answers.other = lease if status == 409 and lease.owner else answers.other
            if request.seconds and answers.granted >= self._needed:
                break  # a machine that is down is not waited for
        pool.shutdown(wait=False)
        return answers


def _post(manager: Endpoint, request: Request) -> tuple[int, Lease]:
    body = json.dumps(request.to_wire()).encode()
    answer = client.send("POST", manager, PATH, body=body, headers=HEADERS, timeout_s=TIMEOUT_S)
    where = f"http://{manager}{PATH}"
    if answer.status == 404:  # a manager of an earlier release, or not the built-in one
        return answer.status, Lease()
    if answer.status not in (200, 409):
        # A manager says in words why it refuses, which address and which option.
        reason = make_printable(answer.body.decode("utf-8", "replace").strip(), 500)
        raise GossipError(reason or f"expected a restart lock, got status {answer.status}", where=where)
    try:
        data = parse_json(answer.body)
        return answer.status, Lease(str(data["owner"]), float(data["held_s"]), float(data["left_s"]))
    except (ValueError, KeyError, TypeError):
        raise GossipError("expected a restart lock, got something else", where=where) from None
