# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds why the program of a service on Linux would not come up: its file, ports, certificates or another process."""

from __future__ import annotations

import contextlib
import itertools
import os
import shlex
import typing as t
from pathlib import Path

from ...common.errors import GossipError, Playbook, Problem, Remedy, ServiceError, Shell
from ...common.http import tls
from ...config import layers
from ...config.certificates import server_rules
from ...config.effective import DEFAULT, Effective
from ...host import accounts, procfs
from ...host.files import locations
from ..running import process_tree, readiness
from ..states import Kind
from ..units import unit_start

if t.TYPE_CHECKING:
    from ..providers.definition import Definition
    from ..running.processes import ServiceProcesses
    from ..running.server_start import Start
    from ..starting.place import Place

Account = tuple[t.Optional[str], t.Optional[str]]  # a user and a group; without a user, access is not checked

_WITHOUT_TLS = (
    "DisableTls is true, which this collection does not support, because it never sends passwords unencrypted; "
    "remove the option, or restart the node with systemctl"
)
_COPY_MANAGER = "copy it there with ansible.builtin.copy from lookup('eventstore.cluster.es_manager')"
# With one of these options, a node ignores the files of its certificate, or those of its CAs.
_OTHER_IDENTITY = ("Dev", "DisableTls", "CertificateStoreLocation", "CertificateStoreName")
_OTHER_AUTHORITIES = ("TrustedRootCertificateStoreLocation", "TrustedRootCertificateStoreName")


def find(
    running: ServiceProcesses, *, stops: bool, is_dry_run: bool, has_files: bool, prepares: bool = False
) -> list[str]:
    """Report all obstacles.

    ``stops``: what runs is stopped first. ``has_files``: no earlier task is left undone. ``prepares``: the start itself
    may create directories, or change their owner.
    """
    definition = running.definition
    if running.effective:
        readiness.make_contact(running.effective)  # which refuses a port of 0
    problems = running.provider.obstacles(is_dry_run=is_dry_run)
    problems += _check_program(definition, is_dry_run=is_dry_run)
    # What is not stopped before is in the way, but for nodes that outlived a manager: the next one adopts them.
    is_manager = definition.kind == Kind.MANAGER
    own = {pid for pid in running.pids() if stops or (is_manager and not process_tree.is_manager(pid))}
    nodes = running.list_planned_nodes()
    problems += _check_ports(running, nodes, own)
    problems += _check_other_processes(running, own)
    account = _choose_account(running.start, prepares=prepares)
    for node in nodes:
        problems += readiness.find_other_writers(node.db, config=node.config, own=own)
        if stops and node.effective:
            problems += _check_support(node.effective)
        if has_files:
            problems += _check_files(account, node, stops=stops, prepares=prepares)
    return [*problems, *_check_other_options(running)]


def _choose_account(start: Start, *, prepares: bool) -> Account:
    """Return the node's account, unless a command that runs as root before the node may still give it its files."""
    commands = start.directives.get("ExecStartPre", ()) if prepares else ()
    for command in commands:
        if command.lstrip("-@:").startswith(("+", "!")) or "PermissionsStartOnly" in start.directives:
            return None, None
    return unit_start.get_deciding_account(start)


def _check_support(effective: Effective) -> list[str]:
    return [_WITHOUT_TLS] if effective.value("DisableTls") and not effective.value("Insecure") else []


def _check_files(account: Account, node: Place, *, stops: bool, prepares: bool) -> t.Iterator[str]:
    if stops:
        yield from _check_access(account, [node.config])
    if stops and not prepares:
        yield from _check_index(account, node)
    if node.effective:
        yield from _check_certificates(account, node.effective)


def _check_access(account: Account, paths: t.Iterable[str]) -> t.Iterator[str]:
    """Report the files that root can read, and the node cannot."""
    user, group = account
    for path in paths:
        if user and path and accounts.is_denied(path, user, group):
            yield (
                f"the account {user} cannot read {path}; give the file that account's group, and check the "
                f"permissions along its path ({Shell('', f'namei -l {shlex.quote(path)}')})"
            )


def _check_index(account: Account, node: Place) -> t.Iterator[str]:
    user, group = account
    if not user or node.in_memory or not os.path.isabs(node.index):
        return
    if locations.is_inside(node.index, node.db) and not os.path.isdir(node.db):
        return  # the start conditions report a missing database
    if accounts.is_unwritable(node.index, user, group):
        yield (
            f"the account {user} cannot write to the index directory {node.index}; correct Index, or make that "
            "account the owner of the directory"
        )


def locate_certificates(effective: Effective) -> server_rules.Files | None:
    """Return the certificate files that a node loads; None if it loads none."""
    identity = readiness.get_tls_identity(effective)
    if not identity or any(map(effective.value, _OTHER_IDENTITY)):
        return None
    has_store = any(map(effective.value, _OTHER_AUTHORITIES))
    return server_rules.Files(*identity, "" if has_store else effective.value("TrustedRootCertificatesPath") or "")


def check_certificates(definition: Definition, effective: Effective) -> t.Iterator[str]:
    """Report why a node would not load its certificates at a reload."""
    return _check_certificates((definition.user, definition.group), effective)


def _check_certificates(account: Account, effective: Effective) -> t.Iterator[str]:
    files = locate_certificates(effective)
    if not files:
        return
    if files.authorities and (fault := readiness.check_certificate(effective)):
        yield fault
    else:
        reserved_name = effective.value("CertificateReservedNodeCommonName") or ""
        has_peers = int(effective.value("ClusterSize") or 1) > 1
        yield from server_rules.find_faults(files, effective.options.version, reserved_name, has_peers=has_peers)
    yield from _check_access(account, [files.certificate, files.key])
    with contextlib.suppress(GossipError):  # check_certificate has reported it
        denied = _check_access(account, [files.authorities, *tls.list_ca_files(files.authorities)])
        yield from itertools.islice(denied, 1)  # a closed folder can have hundreds of files


def _check_program(definition: Definition, *, is_dry_run: bool) -> list[str]:
    """Report an executable that cannot be run."""
    program = Path(definition.program)
    if not program.is_absolute():
        return [f"the executable {program} is not an absolute path"]
    if not program.is_file():  # in check mode, an earlier task may bring it
        advice = f"; {_COPY_MANAGER}" if program.suffix == ".pyz" else ""
        return [] if is_dry_run else [f"the executable {program} does not exist{advice}"]
    if definition.program == definition.argv[0] and not os.access(program, os.X_OK):
        return [f"the executable {program} is not executable ({Shell('', f'chmod 0755 {shlex.quote(str(program))}')})"]
    return []


def _check_ports(running: ServiceProcesses, nodes: t.Sequence[Place], own: t.Container[int]) -> list[str]:
    """Report the ports on which the manager or a node could not listen. The ``own`` processes free theirs."""
    name = running.definition.name
    problems = []
    if running.definition.kind == Kind.MANAGER and running.effective:
        problems += readiness.find_port_obstacles(running.effective, name=name, config=running.config, own=own)
    for node in nodes:
        if node.effective:
            problems += readiness.find_port_obstacles(node.effective, name=name, config=node.config, own=own)
    return problems


def _check_other_processes(running: ServiceProcesses, own: t.Container[int]) -> list[str]:
    """Report other processes with the service's files: the server refuses no second process on its database."""
    return [
        f"{procfs.describe(pid)} runs with a configuration file of {running.definition.name}; stop it, or use "
        "state: restarted"
        for pid in running.find_with_same_files()
        if readiness.is_stranger(pid, own)
    ]


def _check_other_options(running: ServiceProcesses) -> list[str]:
    """Report options that a node from 20.6 on would read from other files than its own."""
    if not running.definition.is_dotnet or running.definition.is_foreign:
        return []
    from ...config import keyed

    problems = keyed.check_json_options(running.options, os.path.dirname(running.definition.program))
    return [f"{problem.where}: {problem.text}. {problem.hint}" for problem in problems]


def refuse_unwritable(running: ServiceProcesses, *, keeps_config: bool = True) -> None:
    """Raise ServiceError if the unit would make a directory of a node read-only."""
    problem = find_unwritable(running, keeps_config=keeps_config)
    if problem:
        raise ServiceError.of(problem)


def find_unwritable(running: ServiceProcesses, *, keeps_config: bool = True) -> Problem | None:
    """Report the first directory of a node that the unit makes read-only.

    Without ``keeps_config``, the configuration file is written anew before the start, so its options do not count.
    """
    writable = _list_writable(running)
    if not writable:
        return None
    for place in running.places():
        for option, path in _list_needed(place).items():
            is_from_file = not place.effective or place.effective[option].source in (DEFAULT, *layers.FILES)
            if is_from_file and not keeps_config:
                continue
            if os.path.isabs(path) and not any(locations.is_inside(path, directory) for directory in writable):
                return _report_unwritable(running, place.config if is_from_file else "", option, path, writable)
    return None


def _list_needed(place: Place) -> dict[str, str]:
    """Map the options that name a directory to which a node writes to that directory."""
    needed = {} if place.in_memory else {"Db": place.db, "Index": place.index}
    if place.effective and place.effective["Log"].source != DEFAULT:
        needed["Log"] = str(place.effective.value("Log") or "")
    return needed


def _list_writable(running: ServiceProcesses) -> t.Sequence[str]:
    """List the directories to which one of our units, with its drop-ins, confines a node; empty if it does not."""
    if not running.definition.writable or not running.start.directives:
        return running.definition.writable
    return unit_start.list_writable(running.start)


def _report_unwritable(
    running: ServiceProcesses, config: str, option: str, path: str, writable: t.Sequence[str]
) -> Problem:
    """``config``: the file that sets the option; empty if a variable, an argument or a JSON file does."""
    name = running.definition.name
    effect = f"the unit would let the node write only to {', '.join(writable)}. It would fail at its next start"
    if config:
        text = f"{option} of {config} is {path}, but {effect}"
        hint = "Nothing was changed. Set the directory in the inventory back, or add it to writable"
        remedy = Remedy("To change the directory", Playbook("site" if option == "Log" else "move_data"))
    else:
        text = f"a variable, an argument or a JSON file sets {option} to {path}, but {effect}"
        hint = f"Nothing was changed. Remove that setting, or add ReadWritePaths={path} in a drop-in of the unit"
        remedy = Remedy("To see the unit and its drop-ins", Shell("", f"systemctl cat {shlex.quote(name)}"))
    return Problem("not-writable-in-unit", text, hint, name, [remedy])
