# SPDX-License-Identifier: GPL-3.0-or-later
"""Get the generated login and CA of a cluster as the manual says: with the commands that its playbooks print.

python -m tests.support.logins login.json <output    # for clients that are programs of their own
"""

from __future__ import annotations

import base64
import json
import os
import re
import shlex
import ssl
import sys
import typing as t
from pathlib import Path

from tests.support.ansible_runs import run_ansible

_SHOW_LOGIN = re.compile(r"^To see the login: (.*)", re.MULTILINE)
_FETCH_CA = re.compile(r"^To get the CA for clients: (.*)", re.MULTILINE)
_LOGIN = re.compile(r"^(\w+):([0-9a-f]{32})$", re.MULTILINE)


class Login(t.NamedTuple):
    """What a client needs. It has no ``password`` for an insecure cluster, and no ``ca_file`` without TLS."""

    user: str = "admin"
    password: str = ""
    ca_file: Path | None = None

    @property
    def scheme(self) -> str:
        return "https" if self.ca_file else "http"

    @property
    def headers(self) -> dict[str, str]:
        encoded = base64.b64encode(f"{self.user}:{self.password}".encode()).decode()
        return {"Authorization": f"Basic {encoded}"} if self.password else {}

    @property
    def curl_options(self) -> tuple[str, ...]:
        user = ("--user", f"{self.user}:{self.password}") if self.password else ()
        return (*user, "--cacert", str(self.ca_file)) if self.ca_file else user

    def with_default_password(self, user: str = "admin") -> Login:
        """Return the login that a server has when it is new, and that a deployment must have closed."""
        return self._replace(user=user, password="changeit")  # noqa: S106 - the vendor publishes it

    def load_trust(self) -> ssl.SSLContext | None:
        return ssl.create_default_context(cafile=self.ca_file) if self.ca_file else None


def fetch_login(output: str, folder: Path, known: Login | None = None, **how: t.Any) -> Login:
    """Run the commands in the output of a playbook, in a ``folder`` that gets ca.crt.

    What the output has no command for is taken from ``known``, such as a password that the inventory sets.
    The other keywords are those of ``run_ansible``.
    """

    def run(line: str) -> str:
        done = run_ansible(*shlex.split(line), cwd=folder, **how)
        assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
        return done.stdout

    login = known or Login()
    if command := _SHOW_LOGIN.search(output):
        ((user, password),) = _LOGIN.findall(run(command[1]))
        assert password not in output, "the playbook has printed the generated password"
        login = login._replace(user=user, password=password)
    if command := _FETCH_CA.search(output):
        run(command[1])
        login = login._replace(ca_file=folder / "ca.crt")
    return login


def load_login(path: str) -> Login:
    """Read the file that this program writes."""
    user, password, ca_file = json.loads(Path(path).read_text("utf-8"))
    return Login(user, password, Path(ca_file) if ca_file else None)


if __name__ == "__main__":
    file = Path(sys.argv[1]).resolve()
    fetched = fetch_login(sys.stdin.read(), file.parent, environment=os.environ)  # with the scenario's ansible.cfg
    assert fetched.password, "the output has no command that shows a login"
    file.write_text(json.dumps(fetched, default=str), "utf-8")
