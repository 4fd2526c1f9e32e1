# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Builds the parts of scripts that read, copy, move and remove the files of a database, and parses their answers.

A part takes the names of many files in one directory, joined with ``|``, which no name contains. It handles them in
their order, and ends at the first error. No part removes a directory that is not empty.
"""

from __future__ import annotations

import base64
import datetime
import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.identity import HEAD_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.windows import answers, script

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
    row = "'' + $_.Attributes.value__ + ':' + $_.LastWriteTimeUtc.Ticks + ':' + $_.Length + ':' + $_.Name"
    rows = f"[IO.DirectoryInfo]::new({_quote(directory)}).GetFileSystemInfos() | ForEach-Object {{ {row} }}"
    return f"'ES1:ENTRIES:' + [Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes((({rows}) -join '|')))"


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
    is_link = f"[IO.File]::GetAttributes({_quote(path)}) -match 'Reparse'"
    return f"if ({is_link}) {{ 'ES1:LINK' }} else {{ 'ES1:DIRECTORY' }}"


def read_ends(directory: str, patterns: t.Sequence[str], head_bytes: int = HEAD_BYTES) -> str:
    """Read the ``ENDS`` of the files that match these wildcards. Their node can write and delete them meanwhile."""
    read = "[Convert]::ToBase64String((New-Object IO.BinaryReader($file)).ReadBytes({}))".format
    body = (
        "$file = [IO.FileStream]::new($_.FullName, 'Open', 'Read', 'ReadWrite, Delete'); "
        f"try {{ $head = {read(head_bytes)}; "
        f"if ($file.Length -gt {head_bytes}) {{ $null = $file.Seek('-{TAIL_BYTES}', 'End') }}; "
        f"'' + $file.Length + ':' + $head + ':' + {read(TAIL_BYTES)} + ':' + $_.Name }} finally {{ $file.Close() }}"
    )
    files = f"[IO.DirectoryInfo]::new({_quote(directory)}).GetFiles($_.Value) | ForEach-Object {{ {body} }}"
    return f"'ES1:ENDS:' + (({_loop(patterns, files)}) -join '|')"


def parse_ends(value: str) -> dict[str, Ends]:
    """Parse the answer of ``read_ends``, by the names of the files."""
    rows = (row.split(":", 3) for row in value.split("|") if row)
    decode = answers.decode_content
    return {name: Ends(int(size), decode(head), decode(tail)) for size, head, tail, name in rows}


def probe_writers(path: str) -> str:
    """Open a file in a way that fails with a sharing violation if a process has it open for writing."""
    return f"[IO.FileStream]::new({_quote(path)}, 'Open', 'Read', 'Read').Close(); 'ES1:OK'"


def write_through(path: str, content: bytes) -> str:
    """Write a small file past the cache. Its content must be no secret, for the text of a script is logged."""
    given = f"[Convert]::FromBase64String('{base64.b64encode(content).decode()}')"
    return (
        f"$file = [IO.File]::Create({_quote(path)}, 4096, 'WriteThrough'); "
        f"try {{ $file.Write({given}, 0, {len(content)}) }} finally {{ $file.Close() }}; 'ES1:OK'"
    )


def copy_files(source: str, target: str, copies: t.Sequence[Copy]) -> str:
    """Copy files to another directory, past the cache. ``COPIED`` has size, used bytes and CRC-32 of each."""
    jobs = "|".join(f"{_check_name(copy.name)}:{copy.used}:{copy.size}" for copy in copies)
    return (
        f"Add-Type -TypeDefinition {script.literal(COPIER)} -ErrorAction Stop; "
        f"'ES1:COPIED:' + [EsCopy]::Run({_quote(source)}, {_quote(target)}, {script.literal(jobs)})"
    )


def parse_copied(value: str) -> list[list[int]]:
    """Parse the answer of ``copy_files``."""
    return [[int(number) for number in row.split(":")] for row in value.split("|") if row]


def link_files(source: str, target: str, names: t.Sequence[str]) -> str:
    """Make hard links. New-Item of 5.1 takes its value for a wildcard, so ``source`` must have no brackets."""
    link = f"-ItemType 'HardLink' -Path ({_combine(target)}) -Value ({_combine(source)})"
    return f"{_loop(names, f'$null = New-Item {link} -ErrorAction Stop')}; 'ES1:OK'"


def move_entries(source: str, target: str, names: t.Sequence[str]) -> str:
    """Move files and directories, and replace nothing. Skips those that are gone, so that it may be sent again."""
    body = (
        f"$old = {_combine(source)}; $new = {_combine(target)}; "
        "if ([IO.File]::Exists($old)) { [IO.File]::Move($old, $new) } "
        "elseif ([IO.Directory]::Exists($old)) { [IO.Directory]::Move($old, $new) }"
    )
    return f"{_loop(names, body)}; 'ES1:OK'"


def remove_files(directory: str, names: t.Sequence[str]) -> str:
    """Remove files, also those that a node has made read-only. Skips those that are gone."""
    remove = "Remove-Item -LiteralPath $old -Force -ErrorAction Stop"
    return f"{_loop(names, f'$old = {_combine(directory)}; if ([IO.File]::Exists($old)) {{ {remove} }}')}; 'ES1:OK'"


def remove_empty_directory(directory: str) -> str:
    """Remove a directory; the answer is an error if it is not empty."""
    return f"[IO.Directory]::Delete({_quote(directory)}); 'ES1:OK'"


def list_connections() -> str:
    """List the TCP ``CONNECTIONS`` of the host, each as its state, its local and its remote address."""
    table = "[Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().GetActiveTcpConnections()"
    row = "'' + $_.State + ' ' + $_.LocalEndPoint + ' ' + $_.RemoteEndPoint"
    return f"'ES1:CONNECTIONS:' + (({table} | ForEach-Object {{ {row} }}) -join '|')"


def query_key(key: str) -> str:
    """Ask whether the registry has a key. The answer is ``KEY`` or ``ABSENT``."""
    return (
        f"if (Test-Path -LiteralPath {script.literal(key)} -ErrorAction Stop) {{ 'ES1:KEY' }} else {{ 'ES1:ABSENT' }}"
    )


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


def _loop(names: t.Sequence[str], body: str) -> str:
    """Run ``body`` for each name, which is ``$_.Value`` there."""
    joined = script.literal("|".join(map(_check_name, names)))
    return f"[regex]::Matches({joined}, '[^|]+') | ForEach-Object {{ {body} }}"


def _combine(directory: str) -> str:
    return f"[IO.Path]::Combine({_quote(directory)}, $_.Value)"


def _quote(path: str) -> str:
    return script.literal(script.check_path(path, where="path"))


def _check_name(name: str) -> str:
    if not _NAME.fullmatch(name):
        raise HostError(f"expected the name of a file, got {name!r}")
    return name


__all__ = [
    "Copy",
    "Ends",
    "Entry",
    "copy_files",
    "link_files",
    "list_connections",
    "list_entries",
    "move_entries",
    "parse_copied",
    "parse_ends",
    "parse_entries",
    "probe_writers",
    "query_key",
    "query_link",
    "read_ends",
    "remove_empty_directory",
    "remove_files",
    "split_names",
    "write_through",
]
