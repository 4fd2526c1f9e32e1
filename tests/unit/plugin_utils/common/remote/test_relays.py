# SPDX-License-Identifier: GPL-3.0-or-later
"""The program that a machine gets, run by a real Python in a real shell, and the limits of the wait for it."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from types import SimpleNamespace

import psutil
import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import relay
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import limits, notes, relays


class Connection:
    """Runs commands here, after ``before``."""

    transport = "ssh"  # as Mitogen's has it, too

    def __init__(self, before: str, timeout: int) -> None:
        self.before, self._options = before, {"host": "es1", "timeout": timeout}
        self._play_context = SimpleNamespace()

    def has_option(self, name: str) -> bool:
        return name in self._options

    def get_option(self, name: str) -> object:
        return self._options.get(name, "")

    def shell(self, *_arguments: str) -> list[str]:
        return ["sh", "-c", f'{self.before}; eval "$0"']

    def exec_command(self, command: str, in_data: bytes, *, sudoable: bool) -> tuple[int, bytes, bytes]:
        assert not sudoable
        done = subprocess.run([*self.shell(), command], input=in_data, capture_output=True, check=False)
        return done.returncode, done.stdout, done.stderr


class OpenSSH(Connection):
    __module__ = "ansible.plugins.connection.ssh"
    _build_command = Connection.shell
    exec_command = None


@pytest.fixture(params=[OpenSSH, Connection])
def machine(request, monkeypatch, tmp_path):
    """``machine(before)``: its Python has the standard library only, and does not know this collection."""
    monkeypatch.setattr(notes.constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    made = []

    def make(before: str = ":", timeout: int = 0) -> relays.Relay:
        login = SimpleNamespace(host="es1", address="es1", python=f"{sys.executable} -S")
        login.connection = lambda: request.param(before, timeout)
        made.append(relays.Relay(login))
        return made[-1]

    yield make
    for one in made:
        one.close()


def has_ended(pid: int) -> bool:
    end = time.monotonic() + 30
    while time.monotonic() < end:
        try:
            if psutil.Process(pid).status() == psutil.STATUS_ZOMBIE:
                return True
        except psutil.NoSuchProcess:
            return True
        time.sleep(0.01)
    return False


def test_it_answers_after_what_a_login_prints(machine):
    talkative = machine("printf 'Welcome\\nno end of line'")
    talkative.hello(60)
    assert talkative.ask("knock", 60, endpoints=[]) == []


def test_the_reason_of_a_failed_login_is_kept_for_later_tasks(machine):
    refusing = machine("echo 'Permission denied (publickey).' >&2; echo 'Connection closed by UNKNOWN' >&2; exit 255")
    with pytest.raises(relays.Down, match=r"^Permission denied \(publickey\)$"):
        refusing.hello(60)
    assert notes.read_down_reason("es1") == "Permission denied (publickey)"


def test_a_login_that_hangs_is_ended(machine):
    before = set(psutil.Process().children())
    with pytest.raises(relays.Down, match="no answer within 1 s"):
        machine("exec sleep 600").hello(1)
    assert all(has_ended(child.pid) for child in set(psutil.Process().children()) - before)


def test_a_login_may_take_as_long_as_the_timeout_of_ansible_allows(machine, monkeypatch):
    monkeypatch.setattr(relays, "LOGIN_S", 0.01)
    monkeypatch.setattr(relays, "SHORT_LOGIN_S", 0.01)
    notes.mark_slow("es1")
    slow = machine("sleep 0.3", timeout=60)
    slow.hello()
    assert slow.is_up


def test_what_comes_too_late_is_not_sent():
    assert relay.answer({"work": "send", "not_after": time.time() - 1})["late"]


def test_a_limit_ends_the_program_and_leaves_the_timeout_of_the_task():
    signal.setitimer(signal.ITIMER_REAL, 1000)
    try:
        program = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
        with pytest.raises(limits.TimeIsUp), limits.limit_time(0.2):
            os.waitpid(program.pid, 0)
        assert program.wait(30) == -signal.SIGTERM
        assert 900 < signal.getitimer(signal.ITIMER_REAL)[0] < 1000
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def test_the_addresses_of_a_machine_are_those_that_the_kernel_delivers_to_it():
    table = """Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
           |-- 127.0.0.1
              /32 host LOCAL
           |-- 192.168.1.0
              /24 link UNICAST
           |-- 192.168.1.11
              /32 host LOCAL
        |-- 192.168.1.255
           /32 link BROADCAST
"""
    assert relay.parse_local_addresses(table + table.replace("Main", "Local")) == ["192.168.1.11"]
