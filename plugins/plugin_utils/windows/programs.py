# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs programs that consist of one file on a Windows host, such as NSSM, and finds the programs that NSSM runs."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import DistributionError, Problem
from ...module_utils.common.untrusted_input import parse_checksum
from ...module_utils.config.plan_types import MachinePlan
from ...module_utils.deploy.software.archive import compute_checksum
from ...module_utils.host.windows import nssm, script
from ..common.windows_host import WindowsHost


class Program(t.NamedTuple):
    """A file on the controller, its checksum, and its path on the host."""

    source: str
    checksum: str
    path: str


def check_source(source: str, checksum: str | None, path: str) -> Program:
    """Return the program; raise DistributionError if its file has another checksum, or is no program of Windows."""
    found = compute_checksum(source)
    if checksum and found != parse_checksum(checksum):
        hint = "Nothing was copied. Use the file that the checksum is of, or correct the checksum"
        raise DistributionError(f"expected {checksum}, found {found}", where=source, hint=hint)
    with open(source, "rb") as file:
        if file.read(2) != b"MZ":
            hint = "Nothing was copied. Unpack the download, and name the program in it, such as win64/nssm.exe"
            raise DistributionError("is not a program of Windows", where=source, hint=hint)
    return Program(source, found, script.check_path(path, where="programs.dest"))


def is_installed(host: WindowsHost, program: Program) -> bool:
    return _read_checksum(host, program.path) == program.checksum


def install(host: WindowsHost, program: Program) -> None:
    """Transfer a program, and put it in its place if it has arrived whole."""
    new = f"{program.path}.es-new"
    host.send(program.source, new)
    found = _read_checksum(host, new)
    if found != program.checksum:
        host.forget(new)
        raise DistributionError(
            f"was corrupted in transfer: expected {program.checksum}, found {found or 'no file'}",
            where=f"{host.name}, {new}",
            hint="Run the task again. If a virus scanner removes the file, exclude it there",
        )
    host.do(script.replace([(new, program.path, f"{program.path}.es-old")], keep=False), where=program.path)


def _read_checksum(host: WindowsHost, path: str) -> str:
    said = host.answer(script.query_checksum(path), where=path)
    return f"sha256:{said.value.lower()}" if said.kind == "HASH" else ""


def check_wrapper(host: WindowsHost, machine: MachinePlan) -> t.Iterator[Problem]:
    """Yield a problem if the host lacks the planned NSSM, and the controller cannot give it."""
    wrapper = machine.get("wrapper")
    if not wrapper or _read_checksum(host, wrapper["dest"]) == wrapper["checksum"]:
        return
    try:
        check_source(host.find_file(wrapper["src"]), wrapper["checksum"], wrapper["dest"])
    except DistributionError as error:
        hint = error.hint.removeprefix("Nothing was copied. ")
        yield Problem("archive", f"eventstore_windows_wrapper {error.where}: {error.problem}", hint)
    except (AnsibleError, OSError):
        text = f"eventstore_windows_wrapper {wrapper['src']} cannot be read on the controller"
        yield Problem("archive", text, "Put the file there, or fix the path")


def list_wrapped(host: WindowsHost) -> list[str]:
    """Return the command lines that the services with NSSM start, whether they run or not."""
    rows = host.ask_rows(script.list_services(), 4, where="services")
    keys = [nssm.locate_parameters(name) for _pid, _mode, name, line in rows if nssm.is_nssm(line)]
    host.prefetch(*map(script.query_registry, keys))
    return [nssm.read_command(host.read_registry(key)) for key in keys]
