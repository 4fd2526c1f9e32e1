# SPDX-License-Identifier: GPL-3.0-or-later
"""The cmdlets, .NET methods and objects that the stand-in knows; each name in lower case. Everything else raises."""

from __future__ import annotations

import base64
import contextlib
import datetime
import hashlib
import io
import ipaddress
import ntpath
import re
import time
import typing as t
import zipfile
from dataclasses import dataclass

import dns.exception
import dns.resolver
import psutil

from tests.doubles.windows import data_files, firewall, registry, rights, services, sockets, software, tasks
from tests.doubles.windows.accounts import sid_of
from tests.doubles.windows.machine import Machine, NotUnderstood, Refused

SYSTEM_DIRECTORY = "C:\\Windows\\system32"


@dataclass(frozen=True)
class Type:
    name: str


# -- methods of types --------------------------------------------------------------------------------------------------


def static(machine: Machine, type_name: str, member: str, *given: t.Any) -> t.Any:
    function = STATIC.get((type_name, member))
    if function is None:
        raise NotUnderstood(f"[{type_name}]::{member}")
    try:
        return function(machine, *given)
    except TypeError:
        raise NotUnderstood(f"[{type_name}]::{member} with {len(given)} arguments") from None


def _extract(machine: Machine, archive: str, directory: str) -> None:
    """As ExtractToDirectory of .NET Framework: the directory is made; nothing is written over."""
    content = machine.get(archive)
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as opened:
            names = [info for info in opened.infolist() if not info.filename.endswith(("/", "\\"))]
            machine.make_directory(directory)
            for info in names:
                target = f"{directory}\\{info.filename}"
                if ".." in re.split(r"[\\/]", info.filename):
                    raise Refused("Extracting Zip entry would have resulted in a file outside the specified directory.")
                if machine.path(target).exists():
                    raise Refused(f"The file '{target}' already exists.")
                machine.make_directory(re.split(r"[\\/][^\\/]*$", target)[0])
                machine.put(target, opened.read(info))
    except zipfile.BadZipFile:
        raise Refused("End of Central Directory record could not be found.") from None


def _addresses(machine: Machine, name: str) -> list[str]:
    if re.fullmatch(r"[0-9.]+", name):
        return [name]
    nameservers = machine.setting("nameservers")
    found = []
    for server in nameservers:
        address, _colon, port = server.partition(":")
        resolver = dns.resolver.Resolver(configure=False)
        resolver.nameservers, resolver.port = [address], int(port or 53)
        try:
            found = [record.to_text() for record in resolver.resolve(name, "A", lifetime=3)]
        except dns.exception.DNSException:
            continue
        break
    if not found:
        raise Refused("No such host is known")
    return [str(ipaddress.ip_address(each)) for each in found]


def _has_file(machine: Machine, path: str) -> bool:
    if path == f"{SYSTEM_DIRECTORY}\\vcruntime140_1.dll":
        return bool(machine.setting("has_runtime"))
    return machine.look_up(path).is_file()


def _delete(machine: Machine, path: str) -> None:
    """As ``File.Delete``: a file that is not there is no error."""
    if machine.path(path).is_file():
        machine.remove(path)


def _now(machine: Machine) -> dict[str, t.Any]:
    return _date_time(machine, time.time())


def _written(machine: Machine, path: str) -> dict[str, t.Any]:
    found = machine.path(path)
    if not found.exists():
        raise NotUnderstood(f"the time of a file that is not there, which Windows says is 1601: {path!r}")
    return _date_time(machine, found.stat().st_mtime)


def _date_time(machine: Machine, epoch_s: float) -> dict[str, t.Any]:
    """A time in UTC, on this machine's clock."""
    moment = datetime.datetime.fromtimestamp(epoch_s + machine.setting("clock_s"), datetime.timezone.utc)

    def to_string(form: str) -> str:
        if form != "s":
            raise NotUnderstood(f"DateTime.ToString({form!r})")
        return moment.strftime("%Y-%m-%dT%H:%M:%S")

    first = datetime.datetime.min.replace(tzinfo=datetime.timezone.utc)
    return {"tostring": to_string, "ticks": (moment - first) // datetime.timedelta(microseconds=1) * 10}


def _read_all(machine: Machine, path: str) -> bytes:
    """It lets no one write in the meantime, and a node has its checkpoints open for that."""
    if path.endswith(".chk") and services.has_writer(machine, path):
        raise Refused("The process cannot access the file because it is being used by another process.", 32)
    return machine.get(path)


def _open(machine: Machine, path: str, *how: str) -> dict[str, t.Any]:
    if how != ("Open", "Read", "ReadWrite, Delete"):  # with less, the node could not write or replace the file
        raise NotUnderstood(f"File.Open with {how}")
    stream = io.BytesIO(machine.get(path))

    def seek(offset: int, origin: str) -> int:
        return stream.seek(offset, {"Begin": io.SEEK_SET}[origin])

    return {"read": stream.read, "seek": seek, "length": len(stream.getvalue()), "close": stream.close}


def _files(machine: Machine, directory: str, *how: str) -> list[dict[str, t.Any]]:
    if how != ("*", "AllDirectories"):
        raise NotUnderstood(f"GetFiles with {how}")
    top = machine.path(directory)
    return [
        {
            "fullname": "\\".join([directory, *path.relative_to(top).parts]),
            "lastwritetimeutc": _date_time(machine, path.stat().st_mtime),
        }
        for path in top.rglob("*")
        if path.is_file()
    ]


def _local_time(_machine: Machine) -> dict[str, t.Any]:
    """The machine has the zone of this computer, as its nodes have."""
    return {"tostring": lambda form: {"o": datetime.datetime.now().astimezone().isoformat()}[form]}


STATIC: dict[tuple[str, str], t.Callable[..., t.Any]] = {
    **data_files.STATIC,
    ("system.io.file", "exists"): lambda machine, path: _has_file(machine, path),
    ("system.diagnostics.fileversioninfo", "getversioninfo"): lambda machine, path: {
        "productversion": machine.get(path).decode()
    },
    ("system.io.directory", "exists"): lambda machine, path: machine.look_up(path).is_dir(),
    ("system.environment", "systemdirectory"): lambda _machine: SYSTEM_DIRECTORY,
    ("system.io.directory", "getfiles"): lambda machine, path: [
        f"{path}\\{entry.name}" for entry in machine.path(path).iterdir() if entry.is_file()
    ],
    ("system.io.file", "getlastwritetimeutc"): _written,
    ("system.io.file", "readallbytes"): _read_all,
    ("system.io.file", "open"): _open,
    ("system.io.file", "readalllines"): lambda machine, path: machine.get(path).decode("utf-8-sig").splitlines(),
    ("system.io.file", "writeallbytes"): lambda machine, path, content: machine.put(path, content),
    ("system.io.file", "writealltext"): lambda machine, path, text: machine.put(path, text.encode()),
    ("system.io.file", "delete"): _delete,
    ("system.io.file", "move"): lambda machine, source, target: machine.move(source, target),
    ("system.io.file", "replace"): lambda machine, *paths: machine.replace(*paths),
    ("system.io.directory", "createdirectory"): lambda machine, path: machine.make_directory(path),
    ("system.io.directory", "move"): lambda machine, source, target: machine.move(source, target),
    ("system.microsoft.win32.registry", "setvalue"): registry.set_value,
    ("system.string", "equals"): lambda _machine, one, other: one == other,
    ("system.convert", "tobase64string"): lambda _machine, content: base64.b64encode(content).decode(),
    ("system.convert", "frombase64string"): lambda _machine, text: base64.b64decode(text, validate=True),
    ("system.io.compression.zipfile", "extracttodirectory"): _extract,
    ("system.io.directory", "getdirectories"): lambda machine, path: machine.directories(path),
    ("system.text.encoding", "utf8"): lambda _machine: {"getbytes": lambda text: text.encode("utf-8")},
    ("system.net.dns", "gethostaddresses"): _addresses,
    ("system.datetime", "utcnow"): _now,
    ("system.datetime", "now"): _local_time,
    ("system.net.ipaddress", "any"): lambda _machine: "0.0.0.0",
    ("system.net.networkinformation.ipglobalproperties", "getipglobalproperties"): lambda machine: {
        "getactivetcpconnections": lambda: sockets.connections(machine)
    },
}


# -- objects -----------------------------------------------------------------------------------------------------------


def new(machine: Machine, type_name: str, *given: t.Any) -> dict[str, t.Any]:
    if type_name == "system.security.principal.ntaccount":
        (account,) = given

        def translate(kind: Type) -> dict[str, t.Any]:
            if kind.name != "system.security.principal.securityidentifier":
                raise NotUnderstood(f"Translate to {kind.name}")
            sid = sid_of(account, machine.setting("accounts"), machine.setting("locale"))
            if sid is None:
                raise Refused(ACCOUNT_UNKNOWN.get(machine.setting("locale"), ACCOUNT_UNKNOWN["en"]))
            return {"value": sid}

        return {"translate": translate}
    if type_name == "system.io.driveinfo":
        (drive,) = given
        if not (machine.drives / drive[:1].upper()).is_dir():
            raise Refused("Could not find the drive. The drive might not be ready or might not be mapped.")
        return {"availablefreespace": machine.setting("free_bytes")}
    if type_name == "system.serviceprocess.servicecontroller":
        needed = machine.read("services").get(given[0], {}).get("dependants", [])
        return {"dependentservices": [{"servicename": name} for name in needed]}
    if type_name == "system.io.binaryreader":
        return {"readbytes": given[0]["read"]}
    if type_name == "system.io.directoryinfo":
        return {"getfiles": lambda *how: _files(machine, given[0], *how)}
    if type_name == "system.net.ipendpoint":
        return {"address": given[0], "port": given[1]}
    if type_name == "system.net.sockets.tcpclient":
        return sockets.client(machine, given[0]["port"])
    raise NotUnderstood(f"New-Object {type_name}")


ACCOUNT_UNKNOWN = {
    "en": "Some or all identity references could not be translated.",
    "de": "Manche oder alle Identitätsverweise konnten nicht übersetzt werden.",
    "it": "Impossibile convertire alcuni o tutti i riferimenti di identità.",
}


# -- cmdlets -----------------------------------------------------------------------------------------------------------


def _take(given: dict[str, t.Any], *names: str, switches: t.Sequence[str] = ()) -> list[t.Any]:
    unknown = set(given) - set(names) - set(switches)
    if unknown or not set(names) <= set(given) or any(given.get(name, True) is not True for name in switches):
        raise NotUnderstood(f"parameters {sorted(given)}, where {sorted([*names, *switches])} are known")
    return [given[name] for name in names]


def _move(machine: Machine, given: dict[str, t.Any]) -> None:
    source, target = _take(given, "literalpath", "destination", switches=["force"])
    machine.move_item(source, target)


def _remove(machine: Machine, given: dict[str, t.Any]) -> None:
    (path,) = _take(given, "literalpath", switches=["force"])
    if machine.path(path).is_dir():
        raise NotUnderstood("Remove-Item of a directory, in which 5.1 mishandles junctions")
    machine.remove(path)


def _unblock(machine: Machine, given: dict[str, t.Any]) -> None:
    (path,) = _take(given, "literalpath")
    if not machine.path(path).is_file():
        raise Refused(f"Cannot find path '{path}' because it does not exist.")
    machine.path(path).with_name(machine.path(path).name + ":Zone.Identifier").unlink(missing_ok=True)


def _add_type(_machine: Machine, given: dict[str, t.Any]) -> None:
    if data_files.defines_copier(given):
        return
    (name,) = _take(given, "assemblyname")
    if name not in ("System.IO.Compression.FileSystem", "System.ServiceProcess"):
        raise NotUnderstood(f"Add-Type {name}")


def _hash(machine: Machine, given: dict[str, t.Any]) -> dict[str, str]:
    path, algorithm = _take(given, "literalpath", "algorithm")
    if algorithm != "SHA256":
        raise NotUnderstood(f"Get-FileHash {algorithm}")
    return {"hash": hashlib.sha256(machine.get(path)).hexdigest().upper()}


def _process(machine: Machine, given: dict[str, t.Any]) -> dict[str, t.Any]:
    (pid,) = _take(given, "id")
    if pid is None:
        raise Refused("Cannot bind argument to parameter 'Id' because it is null.")
    if pid == 0:
        raise Refused("Access is denied", 5)  # its StartTime
    stored = machine.read("services")
    programs = {process: services.program_of(stored[name]) for name, process in services.running(machine)}
    programs |= {node: said["program"] for node, said in services.wrapped(machine)}
    programs |= {node: _node_next_to(stored[name]) for name, node, _words in services.nodes(machine)}
    processes = [process for process in programs if process.pid == pid]
    if not isinstance(pid, int):
        raise NotUnderstood(f"Get-Process -Id {pid!r}")
    if not processes:
        raise Refused(f"Cannot find a process with the process identifier {pid}.")
    # psutil counts from a time of the boot without its fraction, which puts a start before the files written for it.
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    started = _date_time(machine, booted + processes[0].create_time() - psutil.boot_time())
    return {"id": pid, "path": programs[processes[0]], "starttime": {"touniversaltime": lambda: started}}


def _node_next_to(manager: services.Service) -> str:
    return ntpath.join(ntpath.dirname(services.program_of(manager)), software.NAMES[0])


def _instances(machine: Machine, given: dict[str, t.Any]) -> list[dict[str, t.Any]] | dict[str, t.Any] | None:
    """All processes, some of which a session is not shown the program of; all services, running or not."""
    kind, condition = _take({"filter": "", **given}, "classname", "filter")
    stored = machine.read("services")
    running = dict(services.running(machine))
    if kind == "Win32_Process" and condition in ("", "ProcessId > 4"):
        programs = [program for name in running for program in re.findall('^"?([^"]*?\\.exe)', stored[name]["image"])]
        programs += [said["program"] for _node, said in services.wrapped(machine)]
        if not condition:
            return [{"executablepath": path} for path in [None, *machine.setting("processes"), *programs]]
        return _processes(machine)
    if kind != "Win32_Service":
        raise NotUnderstood(f"Get-CimInstance {kind} {condition!r}")
    if not condition:
        modes = {services.AUTOMATIC: "Auto", services.MANUAL: "Manual", services.OFF: "Disabled"}
        return [
            {"name": name, "pathname": service["image"], "startmode": modes[service["start"]]}
            | {"processid": running[name].pid if name in running else 0}
            for name, service in stored.items()
        ]
    match = re.fullmatch("Name = '([A-Za-z0-9._-]+)'", condition)
    if not match:
        raise NotUnderstood(f"a filter of services: {condition!r}")
    found = services.find(machine, match[1])
    if not found:
        return None
    process = services.process(found[1])
    return {"processid": process.pid if process else 0}


def _processes(machine: Machine) -> list[dict[str, t.Any]]:
    stored = machine.read("services")
    hides = machine.setting("hides_command_lines")
    rows = [(each.pid, 700, stored[name]["image"]) for name, each in services.running(machine)]
    for _name, node, words in services.nodes(machine):
        rows.append((node.pid, node.ppid(), f'"c:\\EventStore\\{software.NAMES[0]}" {" ".join(words)}'))
    for node, said in services.wrapped(machine):
        with contextlib.suppress(psutil.NoSuchProcess):
            rows.append((node.pid, node.ppid(), said["command"]))
    rows += [(row["pid"], row["parent"], row["command"]) for row in machine.setting("foreign")]
    return [
        {"processid": pid, "parentprocessid": parent, "commandline": None if hides else command} | _count_transfers(pid)
        for pid, parent, command in rows
    ]


def _count_transfers(pid: int) -> dict[str, int]:
    try:
        counted, ticks = psutil.Process(pid).io_counters(), int(psutil.Process(pid).cpu_times().user * 10**7)
    except psutil.Error:  # one that a test has made up
        return {"readtransfercount": 0, "writetransfercount": 0, "usermodetime": 0}
    return {"readtransfercount": counted.read_chars, "writetransfercount": counted.write_chars, "usermodetime": ticks}


def _invoke(machine: Machine, given: dict[str, t.Any]) -> dict[str, int]:
    """Win32_Service.Change, of the command line only; it returns 2 where access is denied."""
    query, method, arguments = _take(given, "query", "methodname", "arguments")
    match = re.fullmatch(r"SELECT \* FROM Win32_Service WHERE Name = '([A-Za-z0-9._-]+)'", query)
    if not match or method != "Change" or set(arguments) != {"pathname"}:
        raise NotUnderstood(f"Invoke-CimMethod {given}")
    if not machine.setting("elevated"):
        return {"returnvalue": 2}
    machine.note("ran", {"program": "Win32_Service.Change", "arguments": [match[1], arguments["pathname"]], "code": 0})
    return {"returnvalue": services.change(machine, match[1], image=arguments["pathname"])}


def _acl(machine: Machine, given: dict[str, t.Any]) -> dict[str, str]:
    (path,) = _take(given, "literalpath")
    if not machine.path(path).exists():
        raise Refused(f"Cannot find path '{path}' because it does not exist.")
    return {"sddl": rights.of(machine, path)}


KNOWN: dict[str, t.Callable[..., t.Any]] = {
    **data_files.KNOWN,
    "move-item": _move,
    "remove-item": _remove,
    "unblock-file": _unblock,
    "add-type": _add_type,
    "get-filehash": _hash,
    "get-acl": _acl,
    "get-ciminstance": _instances,
    "get-process": _process,
    "invoke-cimmethod": _invoke,
    "register-scheduledtask": lambda machine, given: tasks.register(
        machine, *_take(given, "taskname", "xml", switches=["force"])
    ),
    "new-object": new,
    **firewall.CMDLETS,
    **registry.CMDLETS,
    "get-item": lambda machine, given: (data_files.get_link if "force" in given else registry.CMDLETS["get-item"])(
        machine, given
    ),
}
