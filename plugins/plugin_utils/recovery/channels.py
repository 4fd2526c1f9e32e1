# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways to run ``transfer_agent`` on a host, as the user of the task.

Ansible's connections hold all input and output of a command in memory, and read it slowly. So over OpenSSH the bytes
go through an ssh of our own, with Ansible's arguments and its shared connection.
"""

from __future__ import annotations

import base64
import contextlib
import copy
import functools
import itertools
import json
import re
import shlex
import tempfile
import typing as t
from pathlib import Path

from ansible import constants

from ...module_utils.common.errors import ServiceError
from ...module_utils.host import programs
from ..common import ansible_internals
from ..common.remote import relays
from ..common.remote.limits import measure_patience
from ..common.remote.ssh_process import SshProcess
from . import transfer_agent
from .transfer_agent import MARK, Message, Output

MIB = 1024 * 1024
# A machine reports each few MiB of its work, so only a full sync of a slow disk is silent for long.
SILENCE_S = 180.0
# So much is worth a login of its own, without compression.
OWN_LOGIN_BYTES = 16 * MIB

_READY = b"es-transfer is ready"
# A terminal would change the bytes. The words are apart, so that no error that quotes the command has them.
_START = (
    "import json,os,sys,tty;os.isatty(0) and tty.setraw(0);"
    f"print(*{_READY.decode().split()},flush=True);exec(json.loads(sys.stdin.buffer.readline()))"
)


class Interrupted(ServiceError):
    """The connection has ended, or is silent. Another attempt may get further."""


class Channel(t.Protocol):
    """Runs ``transfer_agent``. ``read_bytes`` and ``write_bytes``: the most that one request may carry, if limited."""

    read_bytes: int | None
    write_bytes: int | None

    def run(self, request: Message, payload: t.Iterable[bytes] = ()) -> Output:
        """Run the requested operation with the payload as its input, and yield its messages and bytes."""


class Here:
    """The channel to the controller itself, which needs no connection."""

    read_bytes: int | None = None
    write_bytes: int | None = None

    def run(self, request: Message, payload: t.Iterable[bytes] = ()) -> Output:
        """Run the requested operation in this process."""
        return transfer_agent.OPERATIONS[request["operation"]](request, transfer_agent.Feed(payload))


class Commands:
    """Any connection plugin: the input is a file that Ansible transfers, and the output is that of a command."""

    read_bytes: int | None = 4 * MIB  # Ansible holds it several times
    write_bytes: int | None = 64 * MIB  # in the temporary directories of both ends

    def __init__(self, action: ansible_internals.Base, python: str) -> None:
        self._action, self._command = action, relays.command(python, _START)

    def run(self, request: Message, payload: t.Iterable[bytes] = ()) -> Output:
        """Upload the request and its payload as a file, run the agent with it, and yield the decoded output.

        Raise Interrupted if the output ends before the agent's end mark.
        """
        with tempfile.NamedTemporaryFile() as file:
            file.writelines(itertools.chain([_encode_request({**request, "as_text": True})], payload))
            file.flush()
            there = self._action.put_file(file.name, "transfer")
        done = self._action.run_command(f"{self._command} <{shlex.quote(there)}", quiet=True)
        for line in done["stdout"].encode().splitlines():
            if MARK in line:
                message = json.loads(line.partition(MARK)[2])
                if "end" in message:
                    return
                yield base64.b64decode(message["text"]) if "text" in message else message
        raise Interrupted(relays.find_last_reason(done["stderr"] or done["stdout"].rpartition(MARK.decode())[2][-400:]))


class Stream:
    """One ssh for each run. ``argv``: ssh up to its command. ``become``: Ansible's plugin, or None.

    ``login_s``: the time for the login.
    """

    read_bytes: int | None = None
    write_bytes: int | None = None

    def __init__(self, argv: t.Sequence[t.Any], command: str, become: t.Any, login_s: float) -> None:
        # The prompt for a password comes on stderr, where ssh has its own messages.
        self._argv = [*argv, "/bin/sh -c " + shlex.quote(f"exec 2>&1; {command}")]
        self._become, self._login_s = become, login_s
        # Ansible's ssh compresses by default, which is slower than most networks. A shared connection cannot stop that.
        program, *words = self._argv
        plain = [word for word in words if word != b"-C"]
        self._plain_argv = [program, "-o", "ControlPath=none", *plain] if plain != words else None

    def run(self, request: Message, payload: t.Iterable[bytes] = ()) -> Output:
        """Start the agent over ssh, send it the request and the payload, and yield its output as it comes.

        Raise Interrupted if the connection ends or stays silent.
        """
        size = sum(length or 0 for _path, _start_agent, length in request.get("parts", ()))
        with contextlib.closing(
            self._start_agent(is_large=size >= OWN_LOGIN_BYTES or request["operation"] == "call")
        ) as process:
            for block in itertools.chain([_encode_request(request)], payload):
                is_taken = process.write(block)
                yield from process.take_messages()
                if not is_taken:
                    break
            while not process.has_ended:
                process.read(SILENCE_S)
                yield from process.take_messages()

    def _start_agent(self, *, is_large: bool) -> _Agent:
        """Log in and start the agent. A large transfer gets an uncompressed connection, if ssh can log in alone."""
        if self._plain_argv and is_large:
            try:
                return self._log_in(_prefer_aes(self._plain_argv))
            except Interrupted:  # it needs a password or a second factor, which the shared connection has had
                self._plain_argv = None
        return self._log_in(self._argv)

    def _log_in(self, argv: t.Sequence[t.Any]) -> _Agent:
        """Run this ssh command, and return its process once the agent is ready. End the process on failure."""
        with contextlib.ExitStack() as on_failure:
            process = on_failure.enter_context(contextlib.closing(_Agent(argv)))
            self._await_program(process)
            on_failure.pop_all()
        return process

    def _await_program(self, process: _Agent) -> None:
        """Wait until the program runs, and give the password of become if it is asked for."""
        has_answered = False
        while _READY not in process.output:
            process.read(self._login_s)
            if (
                self._become
                and self._become.expect_prompt()
                and self._become.check_password_prompt(bytes(process.output))
            ):
                if has_answered:
                    raise ServiceError(f"the password of {self._become.name} is wrong")
                process.output.clear()
                process.write(f"{self._become.get_option('become_pass')}\n".encode())
                has_answered = True


class _Agent(SshProcess):
    """The ssh that runs the agent."""

    def __init__(self, argv: t.Sequence[t.Any]) -> None:
        super().__init__(argv)
        for file in (self.stdin, self.stdout):
            transfer_agent.widen_pipe(file.fileno())
        self.has_ended = False
        self._data_bytes = 0  # that are announced, and have not come yet

    def write(self, block: bytes) -> bool:
        """Send a block, and read meanwhile; return False if the program takes no more."""
        unsent = memoryview(block)
        try:
            while unsent:
                unsent = self.poll(SILENCE_S, unsent)
        except TimeoutError:
            raise Interrupted(f"no answer within {SILENCE_S:.0f} s") from None
        except EOFError:
            return False
        return self.takes_input

    def read(self, seconds: float) -> None:
        """Wait for more output. Raise Interrupted if none comes within ``seconds``, or if ssh has ended."""
        try:
            self.poll(seconds)
        except TimeoutError:
            raise Interrupted(f"no answer within {seconds:.0f} s") from None
        except EOFError:
            said = b"" if self._data_bytes else bytes(self.output)
            raise Interrupted(relays.find_last_reason(self.read_errors() + said)) from None

    def take_messages(self) -> Output:
        """Yield the agent's messages and bytes that have come. Other lines stay, as they may say why ssh has ended."""
        while self.output and not self.has_ended:
            if self._data_bytes:
                data = bytes(memoryview(self.output)[: self._data_bytes])
                del self.output[: len(data)]
                self._data_bytes -= len(data)
                yield data
                continue
            start = self.output.find(MARK)
            end = self.output.find(b"\n", start)
            if min(start, end) < 0:
                return
            message = json.loads(self.output[start + len(MARK) : end])
            del self.output[: end + 1]
            self._data_bytes, self.has_ended = message.get("length", 0), "end" in message
            if not (self._data_bytes or self.has_ended):
                yield message


def open_stream(connection: t.Any, become: t.Any, python: str) -> Stream:
    """Return a stream to the host of an OpenSSH connection, after testing it; raise ServiceError if none works."""
    if connection.get_option("password"):  # only Ansible can give it, and so open the shared connection
        connection.exec_command("true", sudoable=False)
    if become and not constants.config.get_config_value("BECOME_ALLOW_SAME_USER"):
        user = connection.get_option("remote_user")
        become = None if user and user == become.get_option("become_user") else become
    login_s = (connection.get_option("timeout") + relays.LOGIN_S) * measure_patience()

    def try_stream(*flags: str) -> Stream:
        """Make a stream with these options of ssh, and test it with an empty request."""
        command = relays.command(python, _START)
        if become:
            command = become.build_become_command(command, ansible_internals.find_shell(connection))
        # A copy keeps the prompt of this command: the plugin makes another one for each.
        stream = Stream(ansible_internals.build_ssh(connection, *flags), command, copy.copy(become), login_s)
        list(stream.run({"operation": "read", "parts": []}))
        return stream

    try:
        return try_stream("-T")
    except Interrupted:
        if not become:
            raise
    return try_stream("-tt", "-e", "none")  # for su, and for sudo with requiretty


def _prefer_aes(argv: t.Sequence[t.Any]) -> t.Sequence[t.Any]:
    """Put AES-GCM first among the ciphers that ssh is configured to allow. ChaCha20, the default, costs more CPU."""
    program, *words = argv
    allowed = re.search(r"^ciphers (\S+)", programs.said(program, "-G", *words[:-1]), re.MULTILINE)
    if not allowed:
        return argv
    ciphers = sorted(allowed[1].split(","), key=lambda name: "-gcm@" not in name)
    return [program, "-o", f"Ciphers={','.join(ciphers)}", *words]


@functools.cache
def _read_program() -> str:
    """Return the source code of the agent, with the call that starts it."""
    return f"{Path(transfer_agent.__file__).read_text('utf-8')}\nserve()"


def _encode_request(request: Message) -> bytes:
    """Return the two lines of JSON with which the agent's input begins: its own source code, and the request."""
    return f"{json.dumps(_read_program())}\n{json.dumps(request)}\n".encode()
