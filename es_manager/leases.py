# SPDX-License-Identifier: GPL-3.0-or-later
"""Grants the lease on stopping nodes: to one owner at a time, and only as long as the owner renews it."""

from __future__ import annotations

import hmac
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import MAX_S, Lease, Request

MAX_OWNER = 200
MAX_TOKEN = 64


class LeaseTable:
    """The state of the lease at one manager."""

    def __init__(self, *, clock: t.Callable[[], float]) -> None:
        self._clock = clock
        self._owner = self._token = ""
        self._since = self._until = 0.0

    def holder(self) -> Lease:
        now = self._clock()
        if not self._owner or now >= self._until:
            return Lease()
        return Lease(self._owner, now - self._since, self._until - now)

    def ask(self, request: Request) -> bool:
        """Grant, renew or release the lease. Return False if another owner has it, or if there is none to renew."""
        holder = self.holder()
        is_owner = holder.owner == request.owner and (request.breaks or self._is_token(request.token))
        if not (is_owner or (not holder.owner and not request.renew)):
            return False
        now = self._clock()
        if not holder.owner:
            self._since = now
        self._owner, self._token, self._until = request.owner, request.token, now + request.seconds
        return True

    def _is_token(self, token: str) -> bool:
        return hmac.compare_digest(self._token.encode(), token.encode())


def parse(body: bytes) -> Request:
    """Read what is posted; FormatError says what was expected."""
    data = parse_json(body)
    if not isinstance(data, dict):
        raise FormatError("expected a JSON object")
    owner, seconds, token = data.get("owner"), data.get("seconds"), data.get("token", "")
    if not isinstance(owner, str) or not owner.isprintable() or not 0 < len(owner) <= MAX_OWNER:
        raise FormatError(f"expected an owner of 1 to {MAX_OWNER} printable characters")
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)) or not 0 <= seconds <= MAX_S:
        raise FormatError(f"expected seconds from 0 to {MAX_S:g}")
    if not isinstance(token, str) or not token.isprintable() or len(token) > MAX_TOKEN:
        raise FormatError(f"expected a token of at most {MAX_TOKEN} printable characters")
    renew, breaks = data.get("renew", False), data.get("break", False)
    if not isinstance(renew, bool) or not isinstance(breaks, bool) or (breaks and (seconds or renew)):
        raise FormatError("expected true or false for renew and break, and break only with 0 seconds")
    return Request(owner, float(seconds), token, renew, breaks)
