# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the output of a Windows host: the answer to each part of a script that ``script`` has built."""

from __future__ import annotations

import base64
import binascii
import re
import typing as t

from ...common.errors import HostError

MARK = "ES1:"
# What Windows answers while another program, such as a virus scanner, holds a file open or looks into a directory: the
# low half of the HRESULT is the error's number (winerror.h: access denied, sharing and lock violation; WinBase.h,
# ReplaceFile: unable to remove the replaced file, to move the replacement, and to move it after the first step). A
# directory is "not empty" (145) until that program has closed a file in it that was deleted (docs: DeleteFileW).
BUSY = (5, 32, 33, 145, 1175, 1176, 1177)
# What PowerShell 5.1 makes of an empty line on stderr.
_EMPTY_ERROR = "System.Management.Automation.RemoteException"


class Ran(t.NamedTuple):
    """A program's exit code, as the host printed it, and what it printed."""

    code: int
    output: str


class Said(t.NamedTuple):
    """The answer of a part that runs no program: its kind and its value. ``number``: an error code of winerror.h."""

    kind: str
    value: str
    number: int = 0


class File(t.NamedTuple):
    """A file on the host. ``written``: its modification time in UTC and ISO 8601, so that times sort as strings."""

    written: str
    content: bytes


def has_succeeded(printed: str) -> bool:
    """Tell whether a part that changes something has answered ``OK``, or its program has exited with 0."""
    return printed.endswith(("ES1:OK", "ES1:RC:0"))


def split_outputs(stdout: str, count: int, steps: int = 0) -> list[str] | None:
    """Return the output of each part of a script, up to the first of its ``steps`` that failed; None if any lacks."""
    lines = re.findall(r"^ES1:([A-Za-z0-9+/]*={0,2})[ \r]*$", stdout, re.MULTILINE)
    try:
        found = [base64.b64decode(line, validate=True).decode("utf-8", "replace") for line in lines]
    except binascii.Error:
        return None
    failed = [number for number, printed in enumerate(found[:steps], 1) if not has_succeeded(printed)]
    return found if len(found) == min([count, *failed]) else None


def parse_run(stdout: str) -> Ran | None:
    """Parse the output of ``script.run``; None if the program did not run to its end."""
    lines = stdout.splitlines()
    for number in range(len(lines) - 1, -1, -1):
        code = re.fullmatch(r"ES1:RC:(-?[0-9]{1,10})\s*", lines[number])
        if code:
            printed = [line.rstrip() for line in lines[:number] if line.rstrip() != _EMPTY_ERROR]
            return Ran(int(code[1]), "\n".join(printed).strip("\n"))
    return None


def parse_answer(stdout: str) -> Said | None:
    """Parse the answer of a part that runs no program; None unless there is exactly one."""
    marked = [line[len(MARK) :].rstrip() for line in stdout.splitlines() if line.startswith(MARK)]
    if len(marked) != 1:
        return None
    kind, _colon, value = marked[0].partition(":")
    if kind != "ERROR":
        return Said(kind, value)
    code, words = parse_error(value)
    return Said(kind, words, code)


def parse_file(value: str) -> File:
    """Parse the answer of ``script.read_file``."""
    written, _bar, text = value.partition("|")
    return File(written, decode_content(text))


def parse_error(value: str) -> tuple[int, str]:
    """Split an ``ERROR`` into its Windows error code, 0 for an error of PowerShell itself, and its message."""
    code, _bar, words = value.partition("|")
    hresult = int(code) if re.fullmatch("-?[0-9]{1,10}", code) else 0
    # FACILITY_WIN32: HRESULT_FROM_WIN32 of winerror.h.
    return (hresult & 0xFFFF if hresult >> 16 & 0xFFFF == 0x8007 else 0), words


def decode_content(value: str) -> bytes:
    """Decode the base64 content of a file; HostError if it is damaged."""
    try:
        return base64.b64decode(value, validate=True)
    except (ValueError, binascii.Error) as error:
        raise HostError(f"the content of a file arrived corrupt: {error}") from None


def split_strings(value: str) -> list[str]:
    """Split an answer that has several strings."""
    read = [decode_content(part).decode("utf-8", "replace") for part in value.split(",")]
    return [text for part in read for text in part.split("|") if text]


def parse_table(value: str) -> list[list[str]]:
    """Return the rows of ``PROCESSES``, each with three strings; a malformed row is left out."""
    rows = [row.split(" ", 2) for row in decode_content(value).decode("utf-8", "replace").split("\0")]
    return [row for row in rows if len(row) == 3 and re.fullmatch("[0-9]{1,10}/[0-9]{1,10}", "/".join(row[:2]))]


def parse_rows(value: str, width: int) -> list[list[str]]:
    """Return the ``ROWS`` that have ``width`` fields; the last field may contain tabs."""
    rows = [row.split("\t", width - 1) for row in decode_content(value).decode("utf-8", "replace").split("\0") if row]
    return [row for row in rows if len(row) == width]
