# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster on loopback as users get it: with generated secrets, the default ACL, and TLS from 20.6 on."""

from __future__ import annotations

import json
import subprocess
import typing as t
from pathlib import Path

from tests.support import lab_site
from tests.support.lab_site import Site
from tests.support.logins import Login, fetch_login
from tests.support.watcher import Watcher, Writer

# For a version from 20.6 on. The tests' clients read and write events over HTTP.
MODERN: dict[str, t.Any] = {
    "eventstore_version": "24.10.4",
    "eventstore_discovery": "seeds",
    "eventstore_database_options": {"EnableAtomPubOverHttp": True},
}
_LEADERS, _FOLLOWERS = ("leader", "master"), ("follower", "slave")


def ask(login: Login, address: str, path: str, *arguments: str) -> tuple[int, str]:
    return lab_site.curl(f"{login.scheme}://{address}{path}", *login.curl_options, *arguments)


def append(login: Login, address: str, event_id: str, *arguments: str) -> int:
    return lab_site.append(address, event_id, *login.curl_options, *arguments, scheme=login.scheme)


def stored(login: Login, address: str) -> str:
    return lab_site.stored(address, *login.curl_options, scheme=login.scheme)


def log_in(address: str, *logins: Login) -> list[int]:
    """Return the status with which a node answers each login."""
    return [ask(login, address, "/users/$current")[0] for login in logins]


class DefaultSite(Site):
    """Its clients have the ``login`` for which a playbook last printed the commands."""

    def __init__(self, folder: Path, net: str, **variables: t.Any) -> None:
        super().__init__(folder, net, **{**dict.fromkeys(lab_site.OPEN), **variables})
        self.login = Login(password=variables.get("eventstore_admin_password", ""))

    def play(self, playbook: str, *arguments: str, **options: t.Any) -> subprocess.CompletedProcess[str]:
        done = super().play(playbook, *arguments, **options)
        if done.returncode == 0 and Path(playbook).stem != "status":  # which only repeats the commands
            self.login = fetch_login(done.stdout, self.folder, self.login, home=self.folder / "controller")
        return done

    def curl(self, address: str, path: str, *arguments: str) -> tuple[int, str]:
        return ask(self.login, address, path, *arguments)

    def append(self, address: str, event_id: str, *arguments: str) -> int:
        return append(self.login, address, event_id, *arguments)

    def stored(self, address: str) -> str:
        return stored(self.login, address)

    def ask_info(self, address: str) -> dict[str, t.Any]:
        """Return what a node says about itself; nothing if it does not answer."""
        anonymous = self.login._replace(password="")  # a node without a leader may be unable to check a password
        status, body = ask(anonymous, address, "/info")
        return t.cast("dict[str, t.Any]", json.loads(body)) if status == 200 else {}

    def ask_state(self, address: str) -> str:
        return str(self.ask_info(address).get("state", "")).lower()

    def master(self) -> str:
        return next(address for address in self.nodes if self.ask_state(address) in _LEADERS)

    def has_leader(self, followers: int = 2, addresses: t.Sequence[str] = ()) -> bool:
        """Tell whether one node leads and so many follow, in their own words."""
        states = [self.ask_state(address) for address in addresses or self.nodes]
        return [sum(state in kind for state in states) for kind in (_LEADERS, _FOLLOWERS)] == [1, followers]

    def make_watcher(self, addresses: t.Sequence[str] = ()) -> Watcher:
        return Watcher(addresses or self.nodes, self.login.load_trust())

    def make_writer(self, addresses: t.Sequence[str] = ()) -> Writer:
        return Writer(addresses or self.nodes, self.login.load_trust(), login=self.login)
