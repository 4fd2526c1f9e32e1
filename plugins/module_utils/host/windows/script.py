# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the scripts that are sent to a Windows host: short PowerShell texts that carry native commands and files.

Every value is a single-quoted literal, every program is called with ``&`` and one literal for each argument, and the
text is never a line of a shell. An answer counts only in lines that begin with ``ES1:``; no message is ever understood.
Values that Windows PowerShell 5.1 would not hand over as they are, and values that no one means, are refused.

Each function that makes a text makes one part, which calls the fixed functions of the ``.ps1`` files next to this one.
A part ends at its first error. ``together`` makes one script of several, since each start of PowerShell takes about a
second; it ends at the first change that fails.

What is sent is base64, and what comes back is base64 for each part: only ASCII crosses the wire, regardless of the
console's code page (over ssh the machine's own, by which PowerShell decodes what programs print).
"""

from __future__ import annotations

import base64
import functools
import re
import typing as t
import unicodedata
from pathlib import Path

from ...common.errors import HostError
from ...common.paths import explain_bad_path

# cmd.exe, which winrm puts between, takes lines of at most 8,191 characters.
LONGEST_ENCODED = 8000
POWERSHELL = "PowerShell -NoProfile -NonInteractive -ExecutionPolicy Unrestricted -EncodedCommand"

# PowerShell takes each of these for a single quote.
_SINGLE_QUOTES = "'\u2018\u2019\u201a\u201b"
# Windows PowerShell 5.1 does not escape double quotes for programs, and no one means typographic ones.
_REFUSED_QUOTES = '"\u201c\u201d\u201e' + _SINGLE_QUOTES[1:]
_INVISIBLE = ("Cc", "Cf", "Cs", "Zl", "Zp", "Cn", "Co")
_SERVICE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,79}")
_DEFINITION = re.compile(r"^function (Es\w+).*?^}$", re.MULTILINE | re.DOTALL)
_CALL = re.compile(r"(?<![\w\\])Es[A-Z]\w+")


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
    lines = [f"EsWriteLine {_quote_path(bundle)} {row} {_quote_path(path)}" for row, path in enumerate(paths)]
    return _do(*lines, f"EsDelete {_quote_path(bundle)}")


def replace(files: t.Sequence[tuple[str, str, str]], *, keep: bool) -> str:
    """Put new files in the place of files that may be there: (new, place, where the old one goes) of each.

    Each place keeps its permissions. May be sent again after an error.
    """
    puts = [f"EsPut {_quote_path(new)} {_quote_path(path)} {_quote_path(old)}" for new, path, old in files]
    return _do(*puts, *(() if keep else (f"EsDelete {_quote_path(old)}" for _new, _path, old in files)))


def copy(source: str, path: str) -> str:
    """Give a file the content of another one, in one step. May be sent again after an error."""
    new, old = f"{path}.es-new", f"{path}.es-old"
    return f"EsCopyFile {_quote_path(source)} {_quote_path(new)}; {replace([(new, path, old)], keep=False)}"


def move(path: str, destination: str) -> str:
    """Move a directory to where nothing is."""
    return _do(f"EsMove {_quote_path(path)} {_quote_path(destination)}")


def remove(*paths: str) -> str:
    """Remove files, and directories with all that is in them, where they are there. Of a junction only itself goes."""
    return _do(*(f"EsRemove {_quote_path(path)}" for path in paths))


def make_directories(*paths: str) -> str:
    return _do(*(f"EsMake {_quote_path(path)}" for path in paths))


def unpack(archive: str, checksum: str, directory: str) -> str:
    """Unpack a zip to a directory that is made. ``HASH`` with its SHA-256, and nothing done, if that is another one."""
    return f"EsUnpack {_quote_path(archive)} {literal(checksum.upper())} {_quote_path(directory)}"


def install(unpacked: str, home: str, marker: tuple[str, str], *, left: t.Sequence[str]) -> str:
    """Mark a directory as complete, move it to its final path, and remove what is left of the way there.

    ``marker``: the path of a file and its text, which is no secret, for the text of a script is logged. May be sent
    again after an error.
    """
    path, text = marker
    step = f"EsInstall {_quote_path(unpacked)} {_quote_path(home)} {literal(path)} {literal(text)}"
    return f"{step}; {remove(*left)}"


def list_directories(path: str) -> str:
    """List the paths of the subdirectories, as ``DIRECTORIES``; none if the directory does not exist."""
    return f"EsDirectories {_quote_path(path, or_drive=True)}"


def list_files_below(path: str) -> str:
    """List the modification time (UTC) and the path of each file below a directory, as ``FILES``."""
    return f"EsFilesBelow {_quote_path(path)}"


def list_files(path: str) -> str:
    """List the ``PATHS`` of the files in a directory; none if it does not exist."""
    return f"EsFiles {_quote_path(path)}"


def list_links(paths: t.Sequence[str]) -> str:
    """List the path and the target of each junction or link on the way to these directories, as ``ROWS``."""
    return f"EsRows (({', '.join(map(_quote_path, paths))}) | ForEach-Object {{ EsLinks $_ }})"


def query_system_file(name: str) -> str:
    """Ask whether System32 has a file. The answer is that of ``query_kind``."""
    return f"EsSystemFile {literal(name)}"


def read_part(path: str, start: int, count: int) -> str:
    """Read at most ``count`` bytes of a file that a node may have open, as ``PART`` in base64."""
    return f"EsReadPart {_quote_path(path)} {start:d} {count:d}"


def query_local_time() -> str:
    """Ask for the host's local ``TIME``, with its zone, as ``2026-11-23T09:51:30.0000000+01:00``."""
    return "EsLocalTime"


def list_programs() -> str:
    """List the ``PROGRAMS`` of all processes that the session may see, and of all services, running or not."""
    return "EsPrograms"


def query_permissions(path: str) -> str:
    """Ask for the owner and the permissions of a file or a directory, as ``SDDL``."""
    return f"EsAcl {_quote_path(path)}"


def query_version(path: str) -> str:
    """Ask for the product version in the properties of a program, without running it, as ``VERSION``."""
    return f"EsVersion {_quote_path(path)}"


def query_sid(account: str) -> str:
    """Ask for the ``SID`` of an account that the host or its domain knows."""
    return f"EsSid {literal(check_text(account, where='user'))}"


def resolve_addresses(name: str) -> str:
    """Resolve a DNS name on the host. The answer is ``ADDRESSES``, separated by spaces."""
    return f"EsAddresses {literal(name)}"


def query_free_bytes(drive: str) -> str:
    """Ask for the ``FREE`` bytes of a drive, such as ``d``."""
    return f"EsFree {literal(drive)}"


def query_time() -> str:
    """Ask for the host's ``TIME`` in UTC, as ``2026-11-23T08:51:30``."""
    return "EsTime"


def query_process(service: str) -> str:
    """Ask for the pid and the start time (UTC) of a service's ``PROCESS``; the answer is an error if none runs."""
    return f"EsProcess {literal(_build_name_filter(service))}"


def set_command_line(service: str, line: str) -> str:
    """Set the command line of a service; sc.exe cannot be given the quotes of a path.

    The answer is ``CHANGED`` with the return value of Win32_Service.Change.
    """
    query = f"SELECT * FROM Win32_Service WHERE {_build_name_filter(service)}"  # noqa: S608 -- the name is checked
    return f"EsCommandLine {literal(query)} {literal(line)}"


def register_task(name: str, xml: str) -> str:
    """Create a scheduled task, or replace the one of that name."""
    return _do(f"EsTask {literal(name)} {literal(xml)}")


def _build_name_filter(service: str) -> str:
    """A condition of WQL, in which a checked name needs no escape."""
    return f"Name = '{check_service_name(service)}'"


def list_processes() -> str:
    """List the pid, the parent's pid and the command line of all ``PROCESSES``; what a session may not see is empty."""
    return "EsProcesses"


def list_transfers() -> str:
    """List all ``PROCESSES``, with the bytes read and written and the time in user mode in place of a command line."""
    return "EsTransfers"


def list_services() -> str:
    """List the pid, the start mode, the name and the command line of all services, as ``ROWS``."""
    return "EsServices"


def list_dependants(service: str) -> str:
    """List the names of the services that cannot run without this one, as ``ROWS``."""
    return f"EsDependants {literal(check_text(service, where='service'))}"


def query_start(pid: int) -> str:
    """Ask for the start time (UTC) and the program of a process, as one of ``ROWS``."""
    return f"EsStartTime {pid:d}"


def probe_writer(path: str) -> str:
    """Read a file as only its sole user can. The answer is ``OK``, or the error 32 while a process writes to it."""
    return _do(f"EsProbeWriter {_quote_path(path)}")


def query_registry(key: str) -> str:
    """List the names and the values of a key below HKLM, as ``ROWS``; none if there is no such key.

    The strings of a list are joined with LF.
    """
    path = check_text(f"HKLM:\\{key}", where="key")
    return f"EsRegistry {literal(path)}"


def set_registry(keys: t.Mapping[str, t.Mapping[str, str | int]]) -> str:
    """Set values of keys below HKLM, which are created if they are missing. The name "" is the default value."""
    calls = []
    for key, values in keys.items():
        path = literal(check_text(f"HKEY_LOCAL_MACHINE\\{key}", where="key"))
        for name, value in values.items():
            typed = f"{value:d} 'DWord'" if isinstance(value, int) else f"{literal(value)} 'String'"
            calls.append(f"EsSetValue {path} {literal(name)} {typed}")
    return _do(*calls)


def query_checksum(path: str) -> str:
    """Ask for the SHA-256 of a file. The answer is ``HASH``, ``DIRECTORY`` or ``ABSENT``."""
    return f"EsHash {_quote_path(path)}"


def list_firewall_profiles() -> str:
    """List the firewall's profiles with group policy applied, as ``ROWS``. The values are names of constants."""
    return "EsProfiles"


def list_firewall_rules(names: t.Sequence[str]) -> str:
    """List the local rules of these names, as ``ROWS``: name, settings, ports and remote addresses."""
    pattern = f"^({'|'.join(map(re.escape, names))})$"
    return f"EsRules {literal(pattern)}"


def list_firewall_openings() -> str:
    """List protocol, ports, package and program of each active rule that lets connections in, as ``ROWS``."""
    return "EsOpenings"


def set_firewall_rule(name: str, ports: t.Iterable[str], addresses: t.Iterable[str], *, is_new: bool) -> str:
    """Create or change a rule that lets these addresses connect to these TCP ports, on each network."""
    lists = " ".join(f"({', '.join(map(literal, values))})" for values in (ports, addresses))
    return _do(f"{'EsNewRule' if is_new else 'EsSetRule'} {literal(name)} {lists}")


def remove_firewall_rule(name: str) -> str:
    return _do(f"EsRemoveRule {literal(name)}")


def _do(*statements: str) -> str:
    return "; ".join([*statements, "'ES1:OK'"])


# -- scripts -----------------------------------------------------------------------------------------------------------


@functools.cache
def read_functions() -> dict[str, str]:
    """Return the functions of the ``.ps1`` files next to this one by their names, without comments and indentation."""
    found = {}
    for path in sorted(Path(__file__).parent.glob("*.ps1")):
        for definition in _DEFINITION.finditer(path.read_text("ascii")):
            lines = map(str.strip, definition[0].splitlines())
            found[definition[1]] = "\n".join(line for line in lines if line and not line.startswith("#"))
    return found


def together(parts: t.Sequence[str], steps: int = 0) -> str:
    """Make one script of several parts and the functions that they use.

    The first ``steps`` parts are changes, and the script ends at one that fails. The others run in any case.
    """
    text = "\n".join(f"EsPart {{ {part} }}" for part in parts[steps:])
    for part in reversed(parts[:steps]):
        text = f"EsStep {{ {part} }} {{ {text} }}" if text else f"EsPart {{ {part} }}"
    functions, needed, unread = read_functions(), {}, [text]
    while unread:
        for name in _CALL.findall(unread.pop()):
            if name in functions and name not in needed:
                needed[name] = functions[name]
                unread.append(functions[name])
    return "\n".join([*needed.values(), text])


def scripts(parts: t.Sequence[str], steps: int = 0) -> t.Iterator[list[str]]:
    """Split the parts into as few batches as fit into a script each; a part that is too long gets its own batch."""
    batch: list[str] = []
    for part in parts:
        if batch and _measure_encoded(together([*batch, part], steps)) > LONGEST_ENCODED:
            yield batch
            steps = max(0, steps - len(batch))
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


def hash_part(path: str, start: int, length: int) -> str:
    """Compute the SHA-256 of a range of a file. The answer is ``HASH``."""
    return f"EsHashPart {literal(path)} {start} {length}"


def send_requests(path: str, ip: str, port: int, timeout_ms: int, longest: int) -> str:
    """Send the HTTP requests in a file to a node of this host. ``longest``: the most bytes of an answer."""
    return f"EsAsk {literal(path)} {literal(ip)} {port} {timeout_ms} {longest}"
