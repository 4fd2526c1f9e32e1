# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Builds the scripts that are sent to a Windows host: short PowerShell texts that carry native commands and files.

Every value is a single-quoted literal, every program is called with ``&`` and one literal for each argument, and the
text is never a line of a shell. An answer counts only in lines that begin with ``ES1:``; no message is ever understood.
Values that Windows PowerShell 5.1 would not hand over as they are, and values that no one means, are refused.

Each function that makes a text makes one part; ``together`` makes one script of several, since each start of PowerShell
takes about a second. What is sent is base64, and what comes back is base64 for each part: only ASCII crosses the wire,
regardless of the console's code page (over ssh the machine's own, by which PowerShell decodes what programs print).
"""

from __future__ import annotations

import base64
import re
import typing as t
import unicodedata

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.paths import explain_bad_path

# cmd.exe, which winrm puts between, takes lines of at most 8,191 characters.
LONGEST_ENCODED = 8000
POWERSHELL = "PowerShell -NoProfile -NonInteractive -ExecutionPolicy Unrestricted -EncodedCommand"

# PowerShell takes each of these for a single quote.
_SINGLE_QUOTES = "'\u2018\u2019\u201a\u201b"
# Windows PowerShell 5.1 does not escape double quotes for programs, and no one means typographic ones.
_REFUSED_QUOTES = '"\u201c\u201d\u201e' + _SINGLE_QUOTES[1:]
_INVISIBLE = ("Cc", "Cf", "Cs", "Zl", "Zp", "Cn", "Co")
_SERVICE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,79}")
# The functions that parts use. GetBaseException: PowerShell wraps what a .NET method throws.
_FUNCTIONS = {
    "EsPart": "($part) { 'ES1:' + [Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes(((& { "
    "try { & $part } catch { 'ES1:ERROR:' + $_.Exception.GetBaseException().HResult + '|' + "
    "$_.Exception.GetBaseException().Message } }) -join [char]10))) }",
    # Not by ReadAllBytes, which fails while a node has the file open for writing.
    "EsRead": "($path) { if ([IO.File]::Exists($path)) { $file = [IO.File]::Open($path, 'Open', 'Read', 'ReadWrite'); "
    "try { 'ES1:FILE:' + [IO.File]::GetLastWriteTimeUtc($path).ToString('s') + '|' + "
    "[Convert]::ToBase64String((New-Object IO.BinaryReader($file)).ReadBytes($file.Length)) } "
    "finally { $file.Close() } } else { EsKind $path } }",
    "EsLink": "($from, $ip, $port, $then) { $link = New-Object Net.Sockets.TcpClient((New-Object Net.IPEndPoint("
    "[Net.IPAddress]::Any, $from))); try { $link.Connect($ip, $port); & $then } finally { $link.Close() } }",
    "EsKind": "($path) { if ([IO.File]::Exists($path)) { 'ES1:FILE' } "
    "elseif ([IO.Directory]::Exists($path)) { 'ES1:DIRECTORY' } else { 'ES1:ABSENT' } }",
    "EsPut": "($new, $path, $old) { if ([System.IO.File]::Exists($new)) { if ([System.IO.File]::Exists($path)) { "
    "[System.IO.File]::Replace($new, $path, $old) } else { [System.IO.File]::Move($new, $path) } } }",
    # Not by Remove-Item -Recurse, which before PowerShell 6 fails at a link to a directory or empties its target
    # (PowerShell issue 621), nor by the recursion of Directory.Delete, which fails at what is read-only.
    "EsRemove": "($path) { if ([IO.File]::Exists($path)) { Remove-Item -LiteralPath $path -Force -ErrorAction Stop } "
    "elseif ([IO.Directory]::Exists($path)) { if ([IO.File]::GetAttributes($path) -notmatch 'Reparse') { "
    "[IO.File]::SetAttributes($path, 'Normal'); [IO.Directory]::GetFileSystemEntries($path) | "
    "ForEach-Object { EsRemove $_ } }; [IO.Directory]::Delete($path) } }",
}


# -- values ------------------------------------------------------------------------------------------------------------


def check_text(text: str, *, where: str) -> str:
    """Return the string if it reaches a program on the host unchanged; else raise HostError with the reason."""
    wrong = any(char in _REFUSED_QUOTES or unicodedata.category(char) in _INVISIBLE for char in text)
    # A '\\' at the end of a text with white space becomes an escaped quote.
    if not text or wrong or text != text.strip() or (text.endswith("\\") and re.search(r"\s", text)):
        raise HostError(
            f"{text!r} would not reach a program unchanged: expected a string without double or typographic quotes, "
            "invisible characters, or white space at its ends; one with white space inside must not end with '\\'",
            where=where,
            hint="Nothing was changed. Remove these characters",
        )
    return text


def is_text(text: str) -> bool:
    """Tell whether ``check_text`` accepts the string."""
    try:
        return bool(check_text(text, where=""))
    except HostError:
        return False


def check_path(path: str, *, where: str) -> str:
    """Return the path if it is absolute and below a drive; else raise HostError."""
    check_text(path, where=where)
    problem = explain_bad_path(path, windows=True)
    if problem:
        raise HostError(problem, where=where, hint=r"Nothing was changed. Write a path such as c:\EventStore-Config")
    return path


def check_service_name(name: str) -> str:
    """Return the name if no program would take it for an option or a path; else raise HostError."""
    if not _SERVICE_NAME.fullmatch(name):
        raise HostError(
            f"is {name!r}, and not 1 to 80 letters, digits, '.', '_' and '-', the first one a letter or a digit",
            where="name",
            hint="Nothing was changed. Rename the service",
        )
    return name


def literal(text: str) -> str:
    """Quote a string so that PowerShell reads it back unchanged."""
    return "'" + "".join(char * 2 if char in _SINGLE_QUOTES else char for char in text) + "'"


def _quote_path(path: str, *, or_drive: bool = False) -> str:
    """Check and quote a path. ``or_drive``: also accept the root of a drive, which may be read."""
    is_drive = or_drive and re.fullmatch(r"[A-Za-z]:\\", path)
    return literal(path if is_drive else check_path(path, where="path"))


# -- parts -------------------------------------------------------------------------------------------------------------


def run(program: str, *arguments: str) -> str:
    """Run a program, and print its exit code, because ssh keeps only 8 bits of it.

    net.exe writes the reason of a failure to stderr.
    """
    words = " ".join(literal(check_text(word, where=f"{program}, argument")) for word in (program, *arguments))
    return f"& {words} 2>&1\n''\n'ES1:RC:' + $global:LASTEXITCODE"


def read_file(path: str) -> str:
    """Read a file. The answer is ``FILE`` with its modification time and content, ``DIRECTORY`` or ``ABSENT``."""
    return f"EsRead {_quote_path(path)}"


def query_kind(path: str) -> str:
    """Ask what is at a path. The answer is ``FILE``, ``DIRECTORY`` or ``ABSENT``."""
    return f"EsKind {_quote_path(path, or_drive=True)}"


def split(bundle: str, paths: t.Sequence[str]) -> str:
    """Write each line of a file, which is base64, to its own file, and remove it."""
    lines = f"[System.IO.File]::ReadAllLines({_quote_path(bundle)})"
    return _do(
        *(
            f"[System.IO.File]::WriteAllBytes({_quote_path(path)}, [System.Convert]::FromBase64String({lines}[{row}]))"
            for row, path in enumerate(paths)
        ),
        f"[System.IO.File]::Delete({_quote_path(bundle)})",
    )


def replace(files: t.Sequence[tuple[str, str, str]], *, keep: bool) -> str:
    """Put new files in the place of files that may be there: (new, place, where the old one goes) of each.

    Not by Move-Item -Force: where the target exists, that deletes it first and can then fail (PowerShell/PowerShell,
    FileSystemProvider.cs, MoveFileInfoItem), and its permissions are lost. Replace keeps permissions and attributes
    (docs: ReplaceFileW). It is given a place for the old file, because without one it can lose it as well: "the
    replaced file no longer exists" (the same page, ERROR_UNABLE_TO_MOVE_REPLACEMENT). May be sent again after an error.
    """
    puts = [f"EsPut {_quote_path(new)} {_quote_path(path)} {_quote_path(old)}" for new, path, old in files]
    return _do(
        *puts, *(() if keep else (f"[System.IO.File]::Delete({_quote_path(old)})" for _new, _path, old in files))
    )


def copy(source: str, path: str) -> str:
    """Give a file the content of another one, in one step. May be sent again after an error."""
    new, old = f"{path}.es-new", f"{path}.es-old"
    content = f"[System.IO.File]::ReadAllBytes({_quote_path(source)})"
    return f"[System.IO.File]::WriteAllBytes({_quote_path(new)}, {content}); {replace([(new, path, old)], keep=False)}"


def move(path: str, destination: str) -> str:
    """Move a directory to where nothing is; Move-Item would put it into a directory that is there."""
    return _do(_move(path, destination))


def remove(*paths: str) -> str:
    """Remove files, and directories with all that is in them, where they are there. Of a junction only itself goes."""
    return _do(*(f"EsRemove {_quote_path(path)}" for path in paths))


def make_directories(*paths: str) -> str:
    return _do(*(f"$null = [System.IO.Directory]::CreateDirectory({_quote_path(path)})" for path in paths))


def make_directory_in(home: str, path: str) -> str:
    """Create a directory below ``home``, but not ``home`` itself."""
    create = f"$null = [System.IO.Directory]::CreateDirectory({_quote_path(path)})"
    return _do(f"if ([System.IO.Directory]::Exists({_quote_path(home)})) {{ {create} }}")


def unpack(archive: str, checksum: str, directory: str) -> str:
    """Unpack a zip, without the mark that Windows gives to files from elsewhere, to a directory that is made.

    ``HASH`` with what its SHA-256 is, and nothing done, where it is another one.
    """
    found = f"(Get-FileHash -LiteralPath {_quote_path(archive)} -Algorithm 'SHA256' -ErrorAction Stop).Hash"
    steps = _do(
        f"Unblock-File -LiteralPath {_quote_path(archive)} -ErrorAction Stop",
        "Add-Type -AssemblyName 'System.IO.Compression.FileSystem' -ErrorAction Stop",
        f"[System.IO.Compression.ZipFile]::ExtractToDirectory({_quote_path(archive)}, {_quote_path(directory)})",
    )
    is_right = f"[System.String]::Equals({found}, {literal(checksum.upper())})"
    return f"if ({is_right}) {{ {steps} }} else {{ 'ES1:HASH:' + {found} }}"


def install(unpacked: str, home: str, marker: tuple[str, str], *, left: t.Sequence[str]) -> str:
    """Mark an unpacked directory, move it to its final path, and remove what is left of the way there.

    ``marker``: the path of a file and its text, which is no secret, for the text of a script is logged; in UTF-8
    without a BOM. May be sent again after an error, and does nothing where nothing was unpacked.
    """
    path, text = marker
    steps = f"[System.IO.File]::WriteAllText({literal(path)}, {literal(text)}); {_move(unpacked, home)}"
    removals = "; ".join(f"EsRemove {literal(leftover)}" for leftover in left)
    return _do(
        f"if ([System.IO.Directory]::Exists({literal(unpacked)})) {{ {steps} }}",
        f"if ([System.IO.Directory]::Exists({literal(home)})) {{ {removals} }}",
    )


def list_directories(path: str) -> str:
    """List the paths of the subdirectories, as ``DIRECTORIES``; none if the directory does not exist."""
    where = _quote_path(path, or_drive=True)
    found = _ask("DIRECTORIES", _join_strings(f"[System.IO.Directory]::GetDirectories({where})"))
    return f"if ([System.IO.Directory]::Exists({where})) {{ {found} }} else {{ 'ES1:DIRECTORIES:' }}"


def list_files_below(path: str) -> str:
    """List the modification time (UTC) and the path of each file below a directory, as ``FILES``."""
    found = f"(New-Object IO.DirectoryInfo({_quote_path(path)})).GetFiles('*', 'AllDirectories')"
    row = "$_.LastWriteTimeUtc.ToString('s') + ' ' + $_.FullName"
    listed = _ask("FILES", _join_strings(f"({found} | ForEach-Object {{ {row} }})"))
    return f"if ([IO.Directory]::Exists({_quote_path(path)})) {{ {listed} }} else {{ 'ES1:FILES:' }}"


def read_part(path: str, start: int, count: int) -> str:
    """Read at most ``count`` bytes of a file that a node may have open, as ``PART`` in base64."""
    part = _ask("PART", f"[Convert]::ToBase64String((New-Object IO.BinaryReader($file)).ReadBytes({count}))")
    return (
        f"$file = [IO.File]::Open({_quote_path(path)}, 'Open', 'Read', 'ReadWrite'); "
        f"try {{ $null = $file.Seek({start}, 'Begin'); {part} }} finally {{ $file.Close() }}"
    )


def query_local_time() -> str:
    """Ask for the host's local ``TIME``, with its zone, as ``2026-11-23T09:51:30.0000000+01:00``."""
    return _ask("TIME", "[DateTime]::Now.ToString('o')")


def list_programs() -> str:
    """List the ``PROGRAMS`` of all processes that the session may see, and of all services, running or not."""
    return _ask(
        "PROGRAMS", f"{_query_all('Win32_Process', 'ExecutablePath')} + ',' + {_query_all('Win32_Service', 'PathName')}"
    )


def query_permissions(path: str) -> str:
    """Ask for the owner and the permissions of a file or a directory, as ``SDDL``."""
    return _ask("SDDL", f"(Get-Acl -LiteralPath {_quote_path(path)} -ErrorAction Stop).Sddl")


def query_sid(account: str) -> str:
    """Ask for the ``SID`` of an account that the host or its domain knows."""
    name = literal(check_text(account, where="user"))
    kind = "[System.Security.Principal.SecurityIdentifier]"
    return _ask("SID", f"(New-Object System.Security.Principal.NTAccount({name})).Translate({kind}).Value")


def resolve_addresses(name: str) -> str:
    """Resolve a DNS name on the host. The answer is ``ADDRESSES``, separated by spaces."""
    return _ask("ADDRESSES", f"([System.Net.Dns]::GetHostAddresses({literal(name)}) -join ' ')")


def query_free_bytes(drive: str) -> str:
    """Ask for the ``FREE`` bytes of a drive, such as ``d``."""
    return _ask("FREE", f"(New-Object System.IO.DriveInfo({literal(drive)})).AvailableFreeSpace")


def query_time() -> str:
    """Ask for the host's ``TIME`` in UTC, as ``2026-11-23T08:51:30``."""
    return _ask("TIME", "[System.DateTime]::UtcNow.ToString('s')")


def query_process(service: str) -> str:
    """Ask for the pid and the start time (UTC) of a service's ``PROCESS``; the answer is an error if none runs."""
    found = (
        f"Get-CimInstance -ClassName 'Win32_Service' -Filter {literal(_build_name_filter(service))} -ErrorAction Stop"
    )
    time = "$_.StartTime.ToUniversalTime().ToString('s')"
    answer = f"'ES1:PROCESS:' + $_.Id + ' ' + {time}"
    return f"Get-Process -Id ({found}).ProcessId -ErrorAction Stop | ForEach-Object {{ {answer} }}"


def set_command_line(service: str, line: str) -> str:
    """Set the command line of a service; sc.exe cannot be given the quotes of a path.

    The answer is ``CHANGED`` with the return value of Win32_Service.Change.
    """
    query = literal(f"SELECT * FROM Win32_Service WHERE {_build_name_filter(service)}")  # noqa: S608 -- the name is checked
    arguments = f"@{{PathName = {literal(line)}}}"
    call = f"Invoke-CimMethod -Query {query} -MethodName 'Change' -Arguments {arguments} -ErrorAction Stop"
    return _ask("CHANGED", f"({call}).ReturnValue")


def register_task(name: str, xml: str) -> str:
    """Create a scheduled task, or replace the one of that name."""
    task = f"-TaskName {literal(name)} -Xml {literal(xml)}"
    return _do(f"$null = Register-ScheduledTask {task} -Force -ErrorAction Stop")


def _build_name_filter(service: str) -> str:
    """A condition of WQL, in which a checked name needs no escape."""
    return f"Name = '{check_service_name(service)}'"


def list_processes() -> str:
    """List the pid, the parent's pid and the command line of all ``PROCESSES``.

    Without 0 and 4, which are Windows itself. No command line has a NUL; what a session may not see is empty.
    """
    found = "Get-CimInstance -ClassName 'Win32_Process' -Filter 'ProcessId > 4' -ErrorAction Stop"
    row = "'' + $_.ProcessId + ' ' + $_.ParentProcessId + ' ' + $_.CommandLine"
    rows = f"({found} | ForEach-Object {{ {row} }}) -join [char]0"
    return _ask("PROCESSES", _encode_base64(rows))


def list_services() -> str:
    """List the pid, the start mode, the name and the command line of all services, as ``ROWS``."""
    found = "Get-CimInstance -ClassName 'Win32_Service' -ErrorAction Stop"
    return _ask_rows(found, "$_.ProcessId", "$_.StartMode", "$_.Name", "$_.PathName")


def list_dependants(service: str) -> str:
    """List the names of the services that cannot run without this one, as ``ROWS``."""
    name = literal(check_text(service, where="service"))
    rows = _ask_rows(f"(New-Object ServiceProcess.ServiceController({name})).DependentServices", "$_.ServiceName")
    return f"Add-Type -AssemblyName 'System.ServiceProcess' -ErrorAction Stop; {rows}"


def query_start(pid: int) -> str:
    """Ask for the start time (UTC) and the program of a process, as one of ``ROWS``."""
    time = "$_.StartTime.ToUniversalTime().ToString('s')"
    return _ask_rows(f"Get-Process -Id {pid:d} -ErrorAction Stop", time, "$_.Path")


def probe_writer(path: str) -> str:
    """Read a file as only its sole user can. The answer is ``OK``, or the error 32 while a process writes to it."""
    return _do(f"$null = [IO.File]::ReadAllBytes({_quote_path(path)})")


def query_registry(key: str) -> str:
    """List the names and the values of a key below HKLM, as ``ROWS``; none if there is no such key.

    Not by reg.exe, which loses letters outside the console's code page. The strings of a list are joined with LF.
    """
    path = literal(check_text(f"HKLM:\\{key}", where="key"))
    rows = _ask_rows("$key.GetValueNames()", "$_", "($key.GetValue($_) -join [char]10)")
    return (
        f"if (Test-Path -LiteralPath {path} -ErrorAction Stop) {{ "
        f"$key = Get-Item -LiteralPath {path} -ErrorAction Stop; {rows} }} else {{ 'ES1:ROWS:' }}"
    )


def set_registry(keys: t.Mapping[str, t.Mapping[str, str | int]]) -> str:
    """Set values of keys below HKLM, which are created if they are missing. The name "" is the default value."""
    calls = []
    for key, values in keys.items():
        path = literal(check_text(f"HKEY_LOCAL_MACHINE\\{key}", where="key"))
        for name, value in values.items():
            typed = f"{value}, 'DWord'" if isinstance(value, int) else f"{literal(value)}, 'String'"
            calls.append(f"[Microsoft.Win32.Registry]::SetValue({path}, {literal(name)}, {typed})")
    return _do(*calls)


def query_checksum(path: str) -> str:
    """Ask for the SHA-256 of a file. The answer is ``HASH``, ``DIRECTORY`` or ``ABSENT``."""
    found = f"(Get-FileHash -LiteralPath {_quote_path(path)} -Algorithm 'SHA256' -ErrorAction Stop).Hash"
    return f"if ([IO.File]::Exists({_quote_path(path)})) {{ {_ask('HASH', found)} }} else {{ {query_kind(path)} }}"


def list_firewall_profiles() -> str:
    """List the firewall's profiles with group policy applied, as ``ROWS``. The values are names of constants."""
    found = "Get-NetFirewallProfile -PolicyStore 'ActiveStore' -ErrorAction Stop"
    return _ask_rows(found, "$_.Name", "$_.Enabled", "$_.DefaultInboundAction", "$_.AllowLocalFirewallRules")


def list_firewall_rules(names: t.Sequence[str]) -> str:
    """List the local rules of these names, as ``ROWS``: name, settings, ports and remote addresses.

    All rules are searched, because Get-NetFirewallRule -Name fails in the same way for no rule and for no permission.
    """
    ports, addresses = (
        f"(Get-NetFirewall{kind}Filter -AssociatedNetFirewallRule $_ -ErrorAction Stop)" for kind in ("Port", "Address")
    )
    pattern = literal(f"^({'|'.join(map(re.escape, names))})$")
    found = f"Get-NetFirewallRule -ErrorAction Stop | Where-Object {{ $_.Name -match {pattern} }}"
    settings = " + ' ' + ".join(["$_.Enabled", "$_.Direction", "$_.Action", "$_.Profile", f"{ports}.Protocol"])
    lists = (f"({ports}.LocalPort -join ',')", f"({addresses}.RemoteAddress -join ',')")
    return _ask_rows(found, "$_.Name", settings, *lists)


def set_firewall_rule(name: str, ports: t.Iterable[str], addresses: t.Iterable[str], *, is_new: bool) -> str:
    """Create or change a rule that lets these addresses connect to these TCP ports, on each network."""
    named = f"-Name {literal(name)}"
    verb = f"New-NetFirewallRule {named} -DisplayName {literal(name)}" if is_new else f"Set-NetFirewallRule {named}"
    return _do(
        f"$null = {verb} -Enabled 'True' -Direction 'Inbound' -Action 'Allow' -Profile 'Any' -Protocol 'TCP' "
        f"-LocalPort ({', '.join(map(literal, ports))}) -RemoteAddress ({', '.join(map(literal, addresses))}) "
        "-ErrorAction Stop"
    )


def remove_firewall_rule(name: str) -> str:
    return _do(f"Remove-NetFirewallRule -Name {literal(name)} -ErrorAction Stop")


def _ask_rows(objects: str, *fields: str) -> str:
    """Ask for ``ROWS``: one for each object, with tabs between its fields."""
    row = "'' + " + " + [char]9 + ".join(fields)
    return _ask("ROWS", _encode_base64(f"({objects} | ForEach-Object {{ {row} }}) -join [char]0"))


def _move(path: str, destination: str) -> str:
    return f"[System.IO.Directory]::Move({_quote_path(path)}, {_quote_path(destination)})"


def _do(*statements: str) -> str:
    return "; ".join([*statements, "'ES1:OK'"])


def _ask(kind: str, expression: str) -> str:
    return f"'ES1:{kind}:' + {expression}"


def _query_all(kind: str, member: str) -> str:
    return _join_strings(f"(Get-CimInstance -ClassName '{kind}' -ErrorAction Stop).{member}")


def _join_strings(expression: str) -> str:
    """Join strings with ``|``, which no path contains, and encode them in base64."""
    return _encode_base64(f"{expression} -join '|'")


def _encode_base64(expression: str) -> str:
    return f"[System.Convert]::ToBase64String([System.Text.Encoding]::UTF8.GetBytes(({expression})))"


# -- scripts -----------------------------------------------------------------------------------------------------------


def together(parts: t.Sequence[str]) -> str:
    """One script of several parts, which run one after the other even if one fails."""
    text = "\n".join(f"EsPart {{ {part} }}" for part in parts)
    needed: list[str] = []
    for name in _FUNCTIONS:  # in an order in which each stands before those that it uses
        if any(name in code for code in (text, *(_FUNCTIONS[other] for other in needed))):
            needed.append(name)
    return "\n".join([*(f"function {name}{_FUNCTIONS[name]}" for name in needed), text])


def scripts(parts: t.Sequence[str]) -> t.Iterator[list[str]]:
    """Split the parts into as few batches as fit into a script each; a part that is too long gets its own batch."""
    batch: list[str] = []
    for part in parts:
        if batch and _measure_encoded(together([*batch, part])) > LONGEST_ENCODED:
            yield batch
            batch = []
        batch.append(part)
    if batch:
        yield batch


def _measure_encoded(script: str) -> int:
    """Return the length of a script in base64."""
    return -(-len(script.encode("utf-16-le", "surrogatepass")) // 3) * 4


def encoded(script: str) -> str:
    """A command line that runs the script in any shell; HostError if no host would take it."""
    try:
        text = base64.b64encode(script.encode("utf-16-le")).decode()
    except UnicodeEncodeError:
        raise HostError(
            "a string has half a surrogate pair", hint="Nothing was changed. Remove that character"
        ) from None
    if len(text) > LONGEST_ENCODED:
        raise HostError(
            f"the command would have {len(text)} characters, and Windows takes {LONGEST_ENCODED}",
            hint="Nothing was changed. Use shorter paths and values",
        )
    return f"{POWERSHELL} {text}"


__all__ = [
    "LONGEST_ENCODED",
    "check_path",
    "check_service_name",
    "check_text",
    "copy",
    "encoded",
    "install",
    "is_text",
    "list_dependants",
    "list_directories",
    "list_files_below",
    "list_firewall_profiles",
    "list_firewall_rules",
    "list_processes",
    "list_programs",
    "list_services",
    "literal",
    "make_directories",
    "make_directory_in",
    "move",
    "probe_writer",
    "query_checksum",
    "query_free_bytes",
    "query_kind",
    "query_local_time",
    "query_permissions",
    "query_process",
    "query_registry",
    "query_sid",
    "query_start",
    "query_time",
    "read_file",
    "read_part",
    "register_task",
    "remove",
    "remove_firewall_rule",
    "replace",
    "resolve_addresses",
    "run",
    "scripts",
    "set_command_line",
    "set_firewall_rule",
    "set_registry",
    "split",
    "together",
    "unpack",
]
