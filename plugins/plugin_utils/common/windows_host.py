# SPDX-License-Identifier: GPL-3.0-or-later
"""A Windows host behind a connection of Ansible: programs, files and directories, and nothing else.

The only place where a text is sent to one. Python is not needed there, and no other collection is needed here.
"""

from __future__ import annotations

import contextlib
import importlib.util
import shlex
import sys
import time
import typing as t
from dataclasses import dataclass, field

from ansible.errors import AnsibleError
from ansible.release import __version__ as ansible_version
from ansible.utils.display import Display

from ...module_utils.common import meter
from ...module_utils.common.errors import HostError, Problem, Remedy, Shell
from ...module_utils.common.wait import wait_until
from ...module_utils.host.windows import answers, foreign, script

if t.TYPE_CHECKING:
    from .ansible_internals import Base, Output

FILE, DIRECTORY, ABSENT = "FILE", "DIRECTORY", "ABSENT"
_SHOWN = 2000
_VERBOSITY_OF_OUTPUT = 3
# How long what another program holds open is tried again. A scanner looks at a fresh program for some seconds.
HELD_S = 20.0
# The module that a connection of Ansible imports, and its package.
_LIBRARIES = {"winrm": ("winrm", "pywinrm"), "psrp": ("pypsrp", "pypsrp")}
# Windows counts each command of an open WinRM shell against a quota of 1,500 for the user, who may have several shells.
# Ansible recovers from that only from 2.18 on, and only with pywinrm 0.5.0 (ansible/ansible#83656).
COMMANDS_PER_SHELL = 250


def encodes_commands(transport: str, core: str) -> bool:
    """Tell whether a connection of this ansible-core encodes a script itself. Encoded twice, it would be too long.

    The others need it encoded: psrp would add an exit, and ssh would pass it to the shell of the server.
    """
    return transport == "winrm" or (transport == "ssh" and core.startswith(("2.16.", "2.17.")))


@dataclass
class WindowsHost:
    """A Windows host. ``commands``: the command lines that changed something, or would have in check mode."""

    action: Base
    name: str
    is_dry_run: bool
    commands: list[str] = field(default_factory=list)
    # What parts that were asked together have printed, and between which times of the controller they were asked.
    _known: dict[str, str] = field(default_factory=dict)
    _keeps_answers: bool = False
    asked: tuple[float, float] = (0.0, 0.0)

    @property
    def plan(self) -> t.Any:
        """The plan of the play; None for a task outside the collection's roles."""
        return getattr(self.action, "plan", None)

    @property
    def address(self) -> str:
        """The address to which Ansible connects."""
        return str(self.action.play_context.remote_addr)

    @property
    def _transport(self) -> str:
        return str(self.action.connection.transport).rpartition(".")[2]

    def find_file(self, path: str) -> str:
        """Return the path of an operator's file on the controller; raise AnsibleError if there is none."""
        return str(self.action._find_needle("files", path))

    def require_plain_task(self) -> None:
        """Raise HostError for become and async, which would be ignored in silence, and for a missing library."""
        module, package = _LIBRARIES.get(self._transport, ("", ""))
        if module and importlib.util.find_spec(module) is None:
            text = f"the connection {self._transport} needs the Python package {package}, which the controller lacks"
            install = Shell("", f"{shlex.quote(sys.executable)} -m pip install {package}")
            raise HostError.of(Problem("no-connection-library", text, "", remedies=[Remedy("To install it", install)]))
        if self.action.play_context.become:
            raise HostError(
                "become has no effect on a Windows host",
                where=self.name,
                hint="Nothing was changed. Connect as an administrator, and set ansible_become: false for this host",
            )
        if self.action._task.async_val:
            raise HostError(
                "async has no effect on a Windows host",
                where=self.name,
                hint="Nothing was changed. Run the task without async",
            )

    def prefetch(self, *parts: str) -> None:
        """Run at once what will be asked one by one: each start of PowerShell takes about a second.

        Each answer is given once, and a later change drops the answers that are left. No part may change anything,
        because each one runs even if the one before it has failed; changes go to ``run_ahead``.
        """
        for batch in script.scripts(list(dict.fromkeys(parts))):
            self._known.update(zip(batch, self._send(batch)))

    def run_ahead(self, steps: t.Sequence[str], then: t.Sequence[str] = ()) -> None:
        """Run at once the changes that will be made one by one, up to the first that fails, and then some queries.

        The caller reads the result of each with ``do`` or ``run``, which send again what has not run.
        """
        self._known.clear()
        left = len(steps)
        for batch in script.scripts([*steps, *then], left):
            printed = self._send(batch, left)
            self._known.update(zip(batch, printed))
            if not all(map(answers.has_succeeded, printed[:left])):
                return
            left = max(0, left - len(batch))

    @contextlib.contextmanager
    def keep_answers(self) -> t.Iterator[None]:
        """Give each answer any number of times during a block that changes nothing."""
        self._keeps_answers = True
        try:
            yield
        finally:
            self._keeps_answers = False

    def forget_answer(self, part: str) -> None:
        self._known.pop(part, None)

    def knows(self, part: str) -> bool:
        """Tell whether a part was prefetched, and nothing has changed since."""
        return part in self._known

    # -- programs ------------------------------------------------------------------------------------------------------

    def run(self, program: str, *arguments: str) -> answers.Ran:
        """Run a program that changes nothing."""
        return self._read_program_result(self._get_output(script.run(program, *arguments)), program, *arguments)

    def change_all(self, commands: t.Sequence[t.Sequence[str]], then: t.Sequence[str] = ()) -> list[answers.Ran]:
        """Run programs one after the other and, in the same start, ask what will be asked next; nothing in check mode.

        The caller has to check that each has done its work: the next one is run in any case.
        """
        self.commands += [format_command_line(*command) for command in commands]
        parts = [script.run(*command) for command in commands]
        for part in parts:
            script.encoded(script.together([part]))  # refused now if it would be later
        if self.is_dry_run:
            return []
        self._known.clear()
        given = [*parts, *then]
        printed = [text for batch in script.scripts(given) for text in self._send(batch)]
        self._known.update(zip(then, printed[len(parts) :]))
        return [self._read_program_result(text, *command) for text, command in zip(printed, commands)]

    def change_in_order(self, commands: t.Sequence[t.Sequence[str]], then: t.Sequence[str] = ()) -> None:
        """Run programs like ``change_all``, but stop at the first that does not exit with 0, and raise HostError."""
        self.commands += [format_command_line(*command) for command in commands]
        if self.is_dry_run:
            return
        self.run_ahead([script.run(*command) for command in commands], then)
        for command in commands:
            self.require(command, self.run(*command))

    def require(self, command: t.Sequence[str], ran: answers.Ran) -> None:
        """Raise HostError unless a program whose exit code can be trusted has exited with 0."""
        if ran.code:
            raise HostError(
                f"{command[0]} exited with {ran.code}: {ran.output}",
                where=f"{self.name}, {format_command_line(*command)}",
                hint="Connect as an administrator",
            )

    def change(self, part: str, *, shown: str) -> answers.Said | None:
        """Run a part that changes something, which ``commands`` has as ``shown``; nothing in check mode."""
        self.commands.append(shown)
        if self.is_dry_run:
            return None
        self._known.clear()
        return self.answer(part, where=shown)

    def run_alone(self, part: str) -> str:
        """Run a part that may change something and must begin at once; return its output."""
        self._known.clear()
        return self._send([part])[0]

    def _read_program_result(self, printed: str, program: str, *arguments: str) -> answers.Ran:
        found = answers.parse_run(printed)
        if found is not None:
            return found
        said = answers.parse_answer(printed)
        if said is None or said.kind != "ERROR":
            raise self._make_unanswered_error(format_command_line(program, *arguments), printed)
        raise HostError(
            f"{program} does not exist, or may not be run: {said.value}",
            where=self.name,
            hint="Check its path, and that the host is a Windows host",
        )

    # -- files and directories -----------------------------------------------------------------------------------------

    def ask(self, part: str, *, expected: str, where: str) -> str:
        """Return the value of the answer ``expected``; raise HostError for any other answer."""
        said = self.answer(part, where=where)
        if said.kind != expected:
            raise HostError(f"expected the answer {expected}, got {said.kind}", where=f"{self.name}, {where}")
        return said.value

    def ask_rows(self, part: str, width: int, *, where: str) -> list[list[str]]:
        """Return the rows of the answer ``ROWS``, each with ``width`` fields."""
        return answers.parse_rows(self.ask(part, expected="ROWS", where=where), width)

    def read_registry(self, key: str) -> dict[str, str]:
        """Return the values of a key below HKLM by their names; none if there is no such key."""
        values = {row[0]: row[1] for row in self.ask_rows(script.query_registry(key), 2, where=key)}
        return foreign.capitalize_options(values.items()) if key == foreign.MACHINE_VARIABLES else values

    def do(self, part: str, *, where: str) -> None:
        """Change something; what another program holds is tried again for some time."""

        def attempt() -> answers.Said:
            if part not in self._known:  # else it was run together with what came before it
                self._known.clear()
            return self.say(part, where=where)

        said = wait_until(attempt, lambda said: said.number not in answers.BUSY, timeout_s=HELD_S).last
        if said.kind == "ERROR":
            raise self._make_error(said, where)
        if said.kind != "OK":
            raise HostError(f"expected the answer OK, got {said.kind}", where=f"{self.name}, {where}")

    def kind_of(self, path: str) -> str:
        """Return FILE, DIRECTORY or ABSENT for a path."""
        return self.answer(script.query_kind(path), where=path).kind

    def look(self, path: str) -> answers.File | None:
        """Return a file with its content and time; None if there is none."""
        said = self.answer(script.read_file(path), where=path)
        if said.kind == DIRECTORY:
            raise HostError("expected a file, found a directory", where=path, hint="Set the path of a file")
        if said.kind != FILE:
            return None
        return answers.parse_file(said.value)

    def read(self, path: str) -> bytes | None:
        """Return the content of a file, None if there is none."""
        found = self.look(path)
        return found.content if found else None

    def send(self, source: str, path: str) -> None:
        """Copy a file of the controller to the host."""
        self._known.clear()
        self._count_command()
        try:
            self.action.transfer_file(source, script.check_path(path, where="path"))
        except AnsibleError as error:
            self.forget(path)
            raise HostError(f"cannot be written: {error}", where=path) from error

    def put(self, path: str, content: bytes) -> None:
        """Write a file that no one reads yet."""
        self._known.clear()
        self._count_command()
        self.action.transfer_data(script.check_path(path, where="path"), content)

    def make_directories(self, *paths: str) -> None:
        self.do(script.make_directories(*paths), where=", ".join(paths))

    def move(self, path: str, destination: str) -> None:
        """Move a directory to a path that does not exist."""
        self.do(script.move(path, destination), where=destination)

    def remove(self, *paths: str) -> None:
        """Remove what is there, directories with all that is in them."""
        self.do(script.remove(*paths), where=", ".join(paths))

    def forget(self, *paths: str) -> None:
        """Remove what a failure has left, if that is possible at once; the failure is what counts."""
        with contextlib.suppress(AnsibleError, HostError):
            self._known.clear()
            self.say(script.remove(*paths), where="what is left")

    # -- the wire ------------------------------------------------------------------------------------------------------

    def answer(self, part: str, *, where: str) -> answers.Said:
        """Return the answer of a part; raise HostError if it is an error."""
        said = self.say(part, where=where)
        if said.kind == "ERROR":
            raise self._make_error(said, where)
        return said

    def say(self, part: str, *, where: str) -> answers.Said:
        """Return the answer of a part, even if it is an error."""
        printed = self._get_output(part)
        said = answers.parse_answer(printed)
        if said is None:
            raise self._make_unanswered_error(where, printed)
        return said

    def _get_output(self, part: str) -> str:
        printed = self._known.pop(part, None) or self._send([part])[0]
        if self._keeps_answers:
            self._known[part] = printed
        return printed

    def _make_error(self, said: answers.Said, where: str) -> HostError:
        hint = "Check that the account of the connection is permitted to do that."
        if said.number in answers.BUSY:
            hint = (
                f"{hint} Check also that no other program, such as a virus scanner, holds it. It was tried for "
                f"{HELD_S:g} s"
            )
        return HostError(said.value, where=f"{self.name}, {where}", hint=hint)

    def _send(self, parts: t.Sequence[str], steps: int = 0) -> list[str]:
        """Run the parts in one start of PowerShell, and return the output of each that has run."""
        text = script.together(parts, steps)
        encoded = script.encoded(text)
        command = text if encodes_commands(self._transport, ansible_version) else encoded
        self._count_command()
        before = time.time()
        with self._hide_output():
            answer = self.action.run_command(command, sudoable=False)
        self.asked = (before, time.time())
        meter.note_progress()
        printed = answers.split_outputs(answer["stdout"], len(parts), steps)
        if printed is None:
            raise self._make_unanswered_error(parts[0].splitlines()[0], _describe_output(answer))
        return printed

    def _count_command(self) -> None:
        """Close a WinRM shell that has run many commands. The connection opens another for the next one."""
        if self._transport != "winrm":
            return
        connection = self.action.connection
        # Kept on the connection, because a task can use it through several instances of this class.
        connection.es_commands = getattr(connection, "es_commands", 0) + 1
        if connection.es_commands % COMMANDS_PER_SHELL == 0:
            connection.close()  # reset() would leave the shell open on the host

    def _hide_output(self) -> t.ContextManager[None]:
        """Keep the connection from printing answers, which hold files, command lines and variables with secrets.

        It prints them from -vvv on. Below that nothing is set, as no_log also hides why a connection has failed.
        """
        display = Display()
        if max(display.verbosity, getattr(display, "log_verbosity", 0)) < _VERBOSITY_OF_OUTPUT:
            return contextlib.nullcontext()
        return self.action.suppress_logging()

    def _make_unanswered_error(self, what: str, printed: str) -> HostError:
        return HostError(
            f"the host did not finish the script: {printed or 'no output'}",
            where=f"{self.name}, {what}",
            hint="It is not known whether anything was changed: check the host. PowerShell 5.1 without Constrained "
            "Language Mode is required",
        )


def refuse_options(params: t.Mapping[str, t.Any], *names: str) -> None:
    """Raise HostError if one of these options is set, because it would be ignored in silence."""
    given = [name for name in names if params[name]]
    if given:
        raise HostError(
            f"{', '.join(given)}: this has no effect on Windows",
            where="the arguments of the task",
            hint="Nothing was changed. Remove it",
        )


def format_command_line(program: str, *arguments: str) -> str:
    """Format a command as an operator would type it on the host."""
    return " ".join(
        f'"{word}"' if not word or any(char.isspace() for char in word) else word for word in (program, *arguments)
    )


def _describe_output(answer: Output) -> str:
    streams = {"stdout": answer["stdout"].strip(), "stderr": answer.get("stderr", "").strip()}
    texts = [f"{name} {text[:_SHOWN]!r}" for name, text in streams.items() if text]
    return ", ".join([f"exit code {answer['rc']}", *(texts or ["no output"])])
