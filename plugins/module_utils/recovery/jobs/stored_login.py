# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the login in the settings of a host's jobs, which each reads when it starts, and in a job that runs."""

from __future__ import annotations

import contextlib
import json
import typing as t

from ...cluster.admin.client import Admin, Unauthorized
from ...common.errors import FormatError
from ...common.paths import join
from ...common.untrusted_input import parse_json
from ...config import cluster_secrets
from ...host.files import atomic

if t.TYPE_CHECKING:
    from ...common.http.client import Answer
    from ...common.http.sweep import Result
    from ...config.plan_types import MachinePlan


class FollowingAdmin(Admin):
    """The user of a job, which can outlast a rotation. If a node refuses it, it takes the login that replaces it.

    ``config_dir``: where the host keeps its secrets; empty outside a job.
    """

    config_dir = ""

    def log_in(self, user: str, password: str) -> None:
        super().log_in(user, password)
        self._login = f"{user}:{password}"

    def get(self, *arguments: t.Any, **keywords: t.Any) -> list[Result]:
        results = super().get(*arguments, **keywords)
        if any(result.status == 401 for result in results) and self._follow():
            return super().get(*arguments, **keywords)
        return results

    def send(self, *arguments: t.Any, **keywords: t.Any) -> Answer:
        login = self._login
        try:
            return super().send(*arguments, **keywords)
        except Unauthorized:  # to explain that, it has called get
            if self._login == login:
                raise
        return super().send(*arguments, **keywords)

    def _follow(self) -> bool:
        """Take the login that the host keeps if the present one is a former one, and tell whether that was so."""
        if not self.config_dir:
            return False
        with contextlib.suppress(FormatError, OSError):
            kept = cluster_secrets.parse(atomic.read_text(join(self.config_dir, cluster_secrets.FILE)) or "")
            if kept.password and self._login in kept.former_logins:
                self.log_in(kept.user, kept.password)
                return True
        return False


def locate(machine: MachinePlan) -> str:
    """Return the path of the file with the settings of a host's jobs."""
    return join(machine["config_dir"], "jobs.json")


def replace(config: str, user: str, password: str, *, replaces_user: bool, check: bool) -> bool:
    """Write a login into the file ``config`` if a job there has one, and tell whether that was another.

    Without ``replaces_user``, a job of another user stays as it is: an operator can run a playbook as themselves.
    """
    try:
        stored = parse_json(atomic.read_text(config) or "")
    except FormatError:  # the host has no jobs, or none that can run, which playbook status reports
        return False
    if not (isinstance(stored, dict) and stored.get("password") and (replaces_user or stored.get("user") == user)):
        return False
    wanted = {**stored, "user": user, "password": password}
    if wanted != stored and not check:
        atomic.write(config, f"{json.dumps(wanted, indent=1, sort_keys=True)}\n".encode(), mode=0o600)
    return wanted != stored
