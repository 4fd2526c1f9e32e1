# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls the functions of ``data_script.ps1``, which work with the files of a database, and parses their answers.

A part takes the names of many files in one directory, joined with ``|``, which no name contains. It handles them in
their order, and ends at the first error. No part removes a directory that is not empty.
"""

from __future__ import annotations

import base64
import datetime
import re
import typing as t

from ...common.data_files import HEAD_BYTES
from ...common.errors import HostError
from . import answers, script

# A chunk and a table of the index end with a checksum of their content.
TAIL_BYTES = 128
# So many characters of names, or bytes of content, fit into a script next to the longest part and two paths.
ROOM = 800
_DIRECTORY, _REPARSE_POINT = 0x10, 0x400  # docs: FileAttributes
_NAME = re.compile(r"(?!\.\.?$)[^\\/:|\x00]+")
# .NET Framework has no CRC-32, and a loop of PowerShell would take minutes for a chunk. Add-Type of 5.1 takes C# 5.
COPIER = (
    "using System;using System.IO;"
    "public static class EsCopy{public static string Run(string source,string target,string jobs){"
    "var table=new uint[256];var block=new byte[1<<20];var said=string.Empty;"
    "for(uint n=0;n<256;n++){var c=n;for(int k=0;k<8;k++)c=(c>>1)^((c&1)*0xEDB88320);table[n]=c;}"
    "foreach(var job in jobs.Split('|')){var word=job.Split(':');"
    "using(var r=File.Open(Path.Combine(source,word[0]),FileMode.Open,FileAccess.Read,"
    "FileShare.ReadWrite|FileShare.Delete))"
    "using(var w=File.Create(Path.Combine(target,word[0]),4096,FileOptions.WriteThrough)){"
    "long size=Math.Max(r.Length,long.Parse(word[2])),used=Math.Min(r.Length,long.Parse(word[1])),done=0;"
    "uint crc=~0u;int got;"
    "while((got=r.Read(block,0,(int)Math.Min(block.Length,used-done)))>0){"
    "for(int i=0;i<got;i++)crc=table[(crc^block[i])&255]^(crc>>8);w.Write(block,0,got);done+=got;}"
    'w.SetLength(size);w.Flush(true);said+=size+":"+done+":"+~crc+"|";}}'
    "return said;}}"
)


class Entry(t.NamedTuple):
    """A name in a directory. ``size`` can be out of date while a process writes to the file (docs: File Times)."""

    name: str
    is_directory: bool
    is_link: bool
    size: int
    written: float


class Ends(t.NamedTuple):
    """The first and the last bytes of a file, and its present size."""

    size: int
    head: bytes
    tail: bytes


class Copy(t.NamedTuple):
    """A file to copy: its first ``used`` bytes. The new file is as long as the old one, and at least ``size``."""

    name: str
    used: int
    size: int = 0


def list_entries(directory: str) -> str:
    """List the ``ENTRIES`` of a directory; the answer is an error if it does not exist."""
    return f"EsEntries {_quote(directory)}"


def parse_entries(value: str) -> list[Entry]:
    """Parse the answer of ``list_entries``."""
    entries = []
    first = datetime.datetime.min.replace(tzinfo=datetime.timezone.utc).timestamp()
    for row in answers.split_strings(value):
        attributes, ticks, size, name = row.split(":", 3)
        is_directory = bool(int(attributes) & _DIRECTORY)
        # Only administrators can make a link to a file, and data deduplication gives files that attribute, too.
        is_link = is_directory and bool(int(attributes) & _REPARSE_POINT)
        entries.append(Entry(_check_name(name), is_directory, is_link, int(size or 0), first + int(ticks) / 10**7))
    return entries


def query_link(path: str) -> str:
    """Ask whether a directory is a junction or a link. The answer is ``LINK``, ``DIRECTORY``, or an error."""
    return f"EsLinkKind {_quote(path)}"


def read_ends(directory: str, patterns: t.Sequence[str]) -> str:
    """Read the ``ENDS`` of the files that match these wildcards. Their node can write and delete them meanwhile."""
    return f"EsEnds {_quote(directory)} {_join(patterns)} {HEAD_BYTES} {TAIL_BYTES} '-{TAIL_BYTES}'"


def parse_ends(value: str) -> dict[str, Ends]:
    """Parse the answer of ``read_ends``, by the names of the files."""
    rows = (row.split(":", 3) for row in value.split("|") if row)
    decode = answers.decode_content
    return {name: Ends(int(size), decode(head), decode(tail)) for size, head, tail, name in rows}


def probe_writers(path: str) -> str:
    """Open a file in a way that fails with a sharing violation if a process has it open for writing."""
    return f"EsDenyWriters {_quote(path)}"


def write_through(path: str, content: bytes) -> str:
    """Write a small file past the cache. Its content must be no secret, for the text of a script is logged."""
    return f"EsWriteThrough {_quote(path)} '{base64.b64encode(content).decode()}' {len(content)}"


def copy_files(source: str, target: str, copies: t.Sequence[Copy]) -> str:
    """Copy files to another directory, past the cache. ``COPIED`` has size, used bytes and CRC-32 of each."""
    jobs = "|".join(f"{_check_name(copy.name)}:{copy.used}:{copy.size}" for copy in copies)
    return f"EsCopyAll {script.literal(COPIER)} {_quote(source)} {_quote(target)} {script.literal(jobs)}"


def parse_copied(value: str) -> list[list[int]]:
    """Parse the answer of ``copy_files``."""
    return [[int(number) for number in row.split(":")] for row in value.split("|") if row]


def link_files(source: str, target: str, names: t.Sequence[str]) -> str:
    """Make hard links. New-Item of 5.1 takes its value for a wildcard, so ``source`` must have no brackets."""
    return f"EsLinkAll {_quote(source)} {_quote(target)} {_join(names)}"


def move_entries(source: str, target: str, names: t.Sequence[str]) -> str:
    """Move files and directories, and replace nothing. Skips those that are gone, so that it may be sent again."""
    return f"EsMoveAll {_quote(source)} {_quote(target)} {_join(names)}"


def remove_files(directory: str, names: t.Sequence[str]) -> str:
    """Remove files, also those that a node has made read-only. Skips those that are gone."""
    return f"EsRemoveAll {_quote(directory)} {_join(names)}"


def remove_empty_directory(directory: str) -> str:
    """Remove a directory; the answer is an error if it is not empty."""
    return f"EsRemoveEmpty {_quote(directory)}"


def list_connections() -> str:
    """List the TCP ``CONNECTIONS`` of the host, each as its state, its local and its remote address."""
    return "EsConnections"


def query_key(key: str) -> str:
    """Ask whether the registry has a key. The answer is ``KEY`` or ``ABSENT``."""
    return f"EsKey {script.literal(key)}"


def split_names(names: t.Iterable[str]) -> t.Iterator[list[str]]:
    """Split names into batches that fit into one part each, in their order."""
    batch: list[str] = []
    for name in names:
        if batch and len("|".join([*batch, name])) > ROOM:
            yield batch
            batch = []
        batch.append(name)
    if batch:
        yield batch


def _join(names: t.Sequence[str]) -> str:
    return script.literal("|".join(map(_check_name, names)))


def _quote(path: str) -> str:
    return script.literal(script.check_path(path, where="path"))


def _check_name(name: str) -> str:
    if not _NAME.fullmatch(name):
        raise HostError(f"expected the name of a file, got {name!r}")
    return name
