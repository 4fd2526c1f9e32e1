# SPDX-License-Identifier: GPL-3.0-or-later
"""A uid without an account, as in a container, has a number for a name and is no reason to fail."""

from __future__ import annotations

import os
import pwd
import subprocess
import sys
import tempfile

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts
from ansible_collections.eventstore.cluster.plugins.module_utils.host.accounts import is_denied, is_unwritable

NOBODYS = 424242


def test_what_has_no_name_goes_by_its_number(monkeypatch):
    assert accounts.get_user_name(0) == subprocess.check_output(["/usr/bin/id", "-un", "0"], text=True).strip()
    assert (accounts.get_user_name(NOBODYS), accounts.get_group_name(NOBODYS)) == ("424242", "424242")
    monkeypatch.setattr(os, "geteuid", lambda: NOBODYS)
    monkeypatch.setenv("HOME", "/srv/of/it")
    own = accounts.get_own_account()
    assert (own.pw_name, own.pw_uid, own.pw_gid, own.pw_dir) == ("424242", NOBODYS, os.getegid(), "/srv/of/it")


CHILD = """
import os, types
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import daemon
from ansible_collections.eventstore.cluster.plugins.module_utils.service import task

os.setgid(424242)
os.setuid(424242)
made = daemon._choose_user_and_environment(types.SimpleNamespace(user=None, group=None, environment={}))
given = {"name": "a", "owner": None, "settle": 0, "wait": 0, "stall": 0}
cluster = task.make_peers({"cluster": given, "state": "stopped", "timeout": 60})
print(made["env"]["USER"], made["env"]["HOME"], cluster is not None)
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can be another")
def test_a_service_is_started_and_stopped_under_such_a_uid():
    with pytest.raises(KeyError):
        pwd.getpwuid(NOBODYS)
    environment = {"PATH": os.defpath, "PYTHONPATH": os.pathsep.join(sys.path)}
    done = subprocess.run([sys.executable, "-c", CHILD], env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert done.stdout.split() == ["424242", "/", "True"]


@pytest.mark.parametrize("home", ["/home/es", "/root", "{}/absent", "{}"])
def test_services_write_to_a_home_that_is_the_accounts_own(monkeypatch, tmp_path, home):
    home = home.format(tmp_path)
    for uid, found in ((os.geteuid(), home if home == str(tmp_path) else ""), (NOBODYS, "")):
        account = pwd.struct_passwd(("es", "*", uid, os.getegid(), "", home, "/bin/sh"))
        monkeypatch.setattr(accounts.pwd, "getpwnam", lambda _name, account=account: account)
        assert accounts.open_home("es") == found


# ----------------------------------------------------------------------------------------------------------------------
# Whether the account of a service can read its configuration.


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another account")
def test_a_private_file_is_denied_until_it_has_the_group_of_the_account() -> None:
    with tempfile.NamedTemporaryFile(dir="/tmp") as file:
        os.chmod(file.name, 0o640)
        assert is_denied(file.name, "nobody", None)
        assert not is_denied(file.name, "nobody", "root")
        os.chown(file.name, 0, pwd.getpwnam("nobody").pw_gid)
        assert not is_denied(file.name, "nobody", None)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another account")
def test_the_directory_above_decides_too(monkeypatch: pytest.MonkeyPatch) -> None:
    with tempfile.TemporaryDirectory(dir="/tmp") as folder, tempfile.NamedTemporaryFile(dir=folder) as file:
        os.chmod(file.name, 0o644)
        assert is_denied(file.name, "nobody", None)
        assert is_unwritable(f"{folder}/new/index", "nobody", None)
        assert not is_unwritable(folder, "no-such-account", None)
        with monkeypatch.context() as sandbox:
            sandbox.setattr(os, "access", lambda _path, _mode: False)
            assert not is_unwritable(folder, "nobody", None)
        os.chown(folder, pwd.getpwnam("nobody").pw_uid, -1)
        assert not is_denied(file.name, "nobody", None)
        assert not is_unwritable(f"{folder}/new/index", "nobody", None)
