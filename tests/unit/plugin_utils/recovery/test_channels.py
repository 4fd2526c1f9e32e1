# SPDX-License-Identifier: GPL-3.0-or-later
"""The bytes of a transfer arrive unchanged or it fails, whatever ssh does. test_transfer.py has real processes."""

from __future__ import annotations

import io
import json
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import ssh_process
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import channels

READY, END = b"es-transfer is ready\n", b'es-transfer>{"end": true}\n'
PROGRESS, WRITE = b'es-transfer>{"done": 1}\n', {"operation": "write"}
PROMPT = b"Password:"


class Pipe(io.BytesIO):
    def fileno(self) -> int:
        return -1


class Ssh:
    """Stands in for the process and its pipes, and fails on a call that would block.

    ``output``: what each read gives. No bytes mean its end, and None that one ``select`` finds nothing to read.
    ``room``: for each of the next writes, whether the pipe has room.
    """

    def __init__(self) -> None:
        self.output: list[bytes | None] = []
        self.room: list[bool] = []
        self.logins: list[list[t.Any]] = []
        self.received, self.errors, self.running, self.selects = b"", b"", 0, 0
        self.is_broken = self.is_writable = False
        self.is_blocking = True

    def start(self, argv: list[t.Any], *, stderr: t.IO[bytes], start_new_session: bool, **_more: object) -> Ssh:
        assert start_new_session, "ssh could ask a question on the terminal"
        stderr.write(self.errors)
        self.stdin, self.stdout = Pipe(), Pipe()
        self.logins.append(argv)
        self.running += 1
        return self

    def select(self, readers: list[Pipe], writers: list[Pipe], *_more: object) -> tuple[list[Pipe], ...]:
        self.selects += 1
        assert self.running
        assert self.selects < 500, "the transfer does not end"
        self.is_readable = bool(self.output) and self.output[0] is not None
        if not self.is_readable:
            del self.output[:1]
        self.is_writable = bool(writers) and (not self.room or self.room.pop(0))
        return readers * self.is_readable, writers * self.is_writable, []

    def read(self, _descriptor: int, _count: int) -> bytes | None:
        assert self.is_readable
        return self.output[0] and self.output.pop(0)

    def write(self, _descriptor: int, block: memoryview) -> int:
        assert self.is_writable
        assert not self.is_blocking
        if self.is_broken:
            raise BrokenPipeError
        self.received += block[:65536]
        return len(block[:65536])

    def set_blocking(self, _descriptor: int, is_blocking: bool) -> None:
        self.is_blocking = is_blocking

    def terminate(self) -> None:
        self.running -= 1
        if self.output[:1] == [b""]:
            self.output.pop(0)

    def wait(self, _seconds: float) -> None:
        pass


@pytest.fixture
def ssh(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Ssh]:
    made = Ssh()
    monkeypatch.setattr(ssh_process.subprocess, "Popen", made.start)
    monkeypatch.setattr(ssh_process, "select", made)
    monkeypatch.setattr(ssh_process, "os", made)
    monkeypatch.setattr(channels.transfer_agent, "widen_pipe", lambda _descriptor: None)
    monkeypatch.setattr(channels.programs, "said", lambda *_words: "")
    monkeypatch.setattr(channels.ansible_internals, "build_ssh", lambda _connection, *flags: ["ssh", *flags])
    yield made
    assert (made.running, made.stdin.closed, made.stdout.closed) == (0, True, True)


def run(payload: t.Iterable[bytes] = (), become: object = None) -> list[t.Any]:
    return list(channels.Stream(["ssh"], "agent", become, 1).run(WRITE, payload))


def make_sudo(user: str | None = "root", password: str = "") -> SimpleNamespace:
    return SimpleNamespace(
        name="sudo",
        get_option={"become_user": user, "become_pass": password}.get,
        expect_prompt=lambda: bool(password),
        check_password_prompt=lambda output: PROMPT in output,
        build_become_command=lambda command, _shell: f"sudo {command}",
    )


def connect(become: object, **options: object) -> mock.Mock:
    connection = mock.Mock(get_option={"timeout": 1, **options}.get)
    channels.open_stream(connection, become, "python3")
    return connection


@pytest.mark.parametrize("size", [1, 1000])
def test_data_arrive_unchanged_in_any_pieces_even_if_they_look_like_a_message(ssh: Ssh, size: int) -> None:
    output = b'Welcome\nes-transfer>{"length": %d}\n' % len(END) + END + PROGRESS + END + PROGRESS
    ssh.output = [READY, *(output[at : at + size] for at in range(0, len(output), size))]
    *data, message = run()
    assert (b"".join(data), message) == (END, {"done": 1})


def test_the_whole_payload_goes_through_a_pipe_that_is_full_at_times(ssh: Ssh) -> None:
    ssh.output, ssh.room = [READY, None, PROGRESS, None, None, None, END], [True, False]
    payload = [bytes(range(256)) * 300, b"last"]
    assert run(payload) == [{"done": 1}]
    _program, request, data = ssh.received.split(b"\n", 2)
    assert (json.loads(request), data) == (WRITE, b"".join(payload))


@pytest.mark.parametrize("room", [[], [False] * 500], ids=["reading", "writing"])
def test_silence_interrupts_a_transfer(ssh: Ssh, room: list[bool]) -> None:
    ssh.output, ssh.room = [READY], list(room)
    with pytest.raises(channels.Interrupted, match="no answer"):
        run()


@pytest.mark.parametrize("is_broken", [False, True])
def test_an_agent_that_has_died_gets_no_more_data_and_its_reason_is_given(ssh: Ssh, is_broken: bool) -> None:
    ssh.output, ssh.is_broken = [READY + b"MemoryError\n", *[None] * is_broken, b""], is_broken
    payload = iter([b"unsent"])
    with pytest.raises(channels.Interrupted, match="MemoryError"):
        run(payload)
    assert list(payload) == [b"unsent"]


def test_a_connection_that_ends_inside_data_is_no_success(ssh: Ssh) -> None:
    ssh.output, ssh.errors = [READY, b'es-transfer>{"length": 99}\nevents', b""], b"Connection reset\n"
    with pytest.raises(channels.Interrupted, match="Connection reset"):
        run()


@pytest.mark.parametrize(
    ("word", "said", "sent"), [("hush", PROMPT, b"hush\n"), ("hush", b"Hi", b""), ("", PROMPT, b"")]
)
def test_the_password_is_sent_only_if_sudo_asks_for_it(ssh: Ssh, word: str, said: bytes, sent: bytes) -> None:
    ssh.output = [said, b"\n", READY, END]
    run(become=make_sudo(password=word))
    assert ssh.received.partition(b'"')[0] == sent


def test_a_wrong_password_is_not_tried_again(ssh: Ssh) -> None:
    ssh.output = [PROMPT, None, PROMPT]
    with pytest.raises(ServiceError, match="is wrong"):
        connect(make_sudo("root", "hush"))
    assert ssh.received == b"hush\n"


@pytest.mark.parametrize(
    ("login", "user", "allows_same", "has_sudo"),
    [("es", "root", False, True), ("es", "es", False, False), ("es", "es", True, True), (None, None, False, True)],
)
def test_the_agent_runs_as_the_user_that_ansible_would_choose(
    ssh: Ssh, login: str | None, user: str | None, allows_same: bool, has_sudo: bool
) -> None:
    ssh.output = [READY, END]
    with mock.patch.object(channels.constants.config, "get_config_value", return_value=allows_same):
        connect(make_sudo(user), remote_user=login)
    assert ("sudo " in ssh.logins[0][-1]) == has_sudo


def test_only_become_gets_a_second_attempt_with_a_terminal_without_escapes(ssh: Ssh) -> None:
    ssh.output = [b"", b"", READY, END]
    with pytest.raises(channels.Interrupted):
        connect(None, remote_user="es")
    connect(make_sudo())
    assert [argv[1:-1] for argv in ssh.logins] == [["-T"], ["-T"], ["-tt", "-e", "none"]]


def test_ansible_logs_in_first_if_ssh_needs_a_password(ssh: Ssh) -> None:
    for word, calls in (("", []), ("hush", [mock.call("true", sudoable=False)])):
        ssh.output = [READY, END]
        assert connect(None, password=word).exec_command.mock_calls == calls


@pytest.mark.parametrize(
    ("flag", "operation", "length", "is_own"),
    [(b"-C", "read", 2**24, True), (b"-C", "read", None, False), (b"-C", "call", 0, True), (b"-q", "call", 0, False)],
)
def test_only_a_large_compressed_transfer_gets_its_own_login(
    ssh: Ssh, flag: bytes, operation: str, length: int | None, is_own: bool
) -> None:
    ssh.output = [READY, END]
    request = {"operation": operation, "parts": [("chunk", 0, length)]}
    list(channels.Stream(["ssh", flag, "es2"], "agent", None, 1).run(request))
    assert ssh.logins[0][1:-1] == (["-o", "ControlPath=none", "es2"] if is_own else [flag, "es2"])


def test_a_command_gets_the_whole_payload_and_keeps_the_data_out_of_the_log() -> None:
    def put_file(path: str, name: str) -> str:
        assert Path(path).read_bytes().endswith(b"}\nevents")
        return name

    action = mock.Mock(put_file=put_file)
    action.run_command.return_value = {"stdout": 'Hi\nes-transfer>{"text": "YWJj"}\r\n' + (PROGRESS + END).decode()}
    assert list(channels.Commands(action, "python3").run(WRITE, [b"eve", b"nts"])) == [b"abc", {"done": 1}]
    assert action.run_command.call_args.kwargs == {"quiet": True}
    action.run_command.return_value = {"stdout": PROGRESS.decode(), "stderr": "Killed"}
    with pytest.raises(channels.Interrupted, match="Killed"):
        list(channels.Commands(action, "python3").run(WRITE, [b"events"]))


def test_no_cipher_is_offered_that_the_configuration_of_ssh_forbids(ssh: Ssh) -> None:
    ssh.output = [READY, END]
    with mock.patch.object(channels.programs, "said", return_value="ciphers aes256-ctr,aes256-gcm@openssh.com"):
        list(channels.Stream(["ssh", b"-C"], "agent", None, 1).run({"operation": "call"}))
    assert "Ciphers=aes256-gcm@openssh.com,aes256-ctr" in ssh.logins[0]
