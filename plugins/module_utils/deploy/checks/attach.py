# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the inventory describes the node which somebody else runs on this host."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t
from pathlib import Path

from ...common.errors import FormatError, Playbook, Problem, Remedy
from ...common.untrusted_input import parse_json
from ...common.versions import drop_suffix, is_newer, is_release, parse_release
from ...common.wait import wait_until
from ...config.state_types import NodeState, UnmanagedState
from ...database import data_directory, history_marker, unmanaged
from ...database.integrity import last_verification
from ...database.log.reader import Log
from ...database.unmanaged import CODE, MISMATCH, TAKE_OVER
from ...host import procfs
from ...host.files import locations
from ...service.providers import systemd
from ...service.running import data, process_tree
from ...service.stopping.peers import ClusterClient
from ...service.units import foreign_services
from ..plan import continuous_backup
from ..software import executables
from . import dotnet, execution

if t.TYPE_CHECKING:
    from ...cluster.gossip.view import View
    from ...config.plan_types import InspectedMachine

RESTART_S = 5.0  # the node may be starting, and its gossip is up to 2 s old
_ANONYMOUS_VOLUME = re.compile(r"/volumes/[0-9a-f]{64}/_data(?:/|$)")
_PUBLISH = "Publish its port as 127.0.0.1:2113:2113, and set eventstore_int_ip to 127.0.0.1"


class Node(t.TypedDict):
    """What the inventory says. ``cluster``: as in es_service. ``units``: the prefix of the jobs' units.

    ``drill``: the software to check for a restore drill, if any.
    """

    name: str
    data: str
    index: str | None
    version: str
    config_dir: str
    units: str
    cluster: dict[str, t.Any]
    drill: InspectedMachine | None


def inspect(node: Node, *, registers: bool) -> UnmanagedState:
    """Return the state of the node. ``registers``: keep the notes out of its directory from now on."""
    db, peers = node["data"], ClusterClient(node["cluster"])
    problems = list(_check_host(node))

    def compare() -> tuple[View, Problem | None]:
        answer = peers.sweep().views[0]
        return answer, _find_mismatch(node, answer)

    answer, mismatch = wait_until(compare, lambda seen: not seen[1], timeout_s=0 if problems else RESTART_S).last
    found = None if problems else data_directory.find(db, salvage=True)
    if found and registers:
        unmanaged.register(db)
    seen: NodeState = {"name": node["name"], "running": bool(answer.own), "has_data": bool(found)}
    if not (answer.own or problems):
        seen["is_down"] = unmanaged.find_writer(db) is None
    if found:
        seen["log_end"], seen["epoch"] = found.log_end, found.epoch
        seen.update(last_verification.describe(Path(db)))
        # A new database has no identity yet. It will be the ID of its only epoch.
        seen["database"] = found.identity or (answer.own.epoch_id if answer.own and not mismatch else "")
    versions, warnings = _compare_versions(node["version"], answer.es_version)
    warnings += _warn_of_container(db, answer.target.address.host)
    if drill := node.get("drill"):
        warnings += _warn_of_drill(drill)
    return {
        "warnings": warnings,
        "problems": [each.facts() for each in problems],
        "mismatches": [mismatch.facts()] if mismatch and not problems else [],
        "versions": [each.facts() for each in versions],
        "outdated": [each.facts() for each in _check_directory_of_jobs(node)],
        "notes": list(_warn_of_index(node)) if found else [],
        "nodes": [seen],
    }


def _check_host(node: Node) -> t.Iterator[Problem]:
    """Refuse a node that the collection does run, and the settings of another database's jobs."""
    if os.geteuid():
        yield Problem("not-root", "only root can see which process has the data open", "Run the playbook with --become")
        return
    writer = unmanaged.find_writer(node["data"])
    config = process_tree.find_config_file(writer.pid) if writer and not procfs.is_of_container(writer.pid) else None
    for path in filter(None, {config, os.path.join(node["config_dir"], f"{node['name']}.yaml")}):
        if os.path.exists(path) and history_marker.read_directory(path):
            hint = f"For that node, remove {unmanaged.VARIABLE}. For another one, set another eventstore_config_dir"
            yield Problem(CODE, f"{unmanaged.VARIABLE} is false, but the collection has deployed {path}", hint)
    jobs = Path(node["config_dir"], "jobs.json")
    with contextlib.suppress(OSError, FormatError, LookupError, TypeError):  # no job runs with such a file
        if (name := parse_json(jobs.read_bytes())["cluster"]["name"]) != node["cluster"]["name"]:
            hint = "Correct eventstore_cluster_name, or give each database an eventstore_config_dir of its own"
            yield Problem(CODE, f"{jobs} has the jobs of {name}, not of {node['cluster']['name']}", hint)
    commands = [systemd.read_installed_command(unit.stem) for unit in systemd.UNITS.glob(f"{node['units']}-*.service")]
    for other in sorted({word for command in commands for word in command if word.endswith("/jobs.json")}):
        if Path(other) != jobs:
            hint = "Correct eventstore_config_dir, or give each database an eventstore_cluster_name of its own"
            yield Problem(CODE, f"this host already has jobs for {node['cluster']['name']}, which use {other}", hint)


def _check_directory_of_jobs(node: Node) -> t.Iterator[Problem]:
    """Yield a problem if the inventory has followed the node to another volume, and the jobs have not."""
    with contextlib.suppress(
        OSError, FormatError, LookupError, TypeError
    ):  # the inspection of the timers reports such a file
        used = parse_json(Path(node["config_dir"], "jobs.json").read_bytes())["nodes"][0]["data"]
        if os.path.realpath(used) != os.path.realpath(node["data"]):
            text = f"the jobs still use {used}, so they do not back up {node['data']}"
            yield Problem(MISMATCH, text, "", remedies=[Remedy("To update them", Playbook("site"))])


def has_log(db: str, answer: View) -> bool:
    """Tell whether a process writes the log in a directory, and its last epoch is that of the node that answers."""
    if not (answer.own and unmanaged.find_writer(db)):  # a fresh copy has the same epoch
        return False
    try:
        return [epoch.id for epoch in Log(Path(db)).epochs[-1:]] == [answer.own.epoch_id]
    except (FormatError, OSError):
        return False


def _find_mismatch(node: Node, answer: View) -> Problem | None:
    """Return why the node that answers is not a single one with the directories of the inventory."""
    address, index = answer.target.address, node["index"]
    if not answer.own:
        return Problem(MISMATCH, f"no node answers at {address}: {answer.text}", _advise_on_silence(node))
    if len(answer.listed) > 1 or not answer.own.is_master:
        text = f"expected a single node that leads, but {address} is {answer.own.state}, one of {len(answer.listed)}"
        return Problem(MISMATCH, text, "A cluster cannot be unmanaged", remedies=[TAKE_OVER])
    if not has_log(node["data"], answer):
        return Problem(
            MISMATCH,
            f"{node['data']} does not have the log of the node at {address}",
            _advise_on_volume(node["data"], answer),
        )
    if index and not _may_be_index(Path(index), node["data"]):
        return Problem(
            MISMATCH, f"{index} is not the index of the node at {address}", "Set Index to its path on the host"
        )
    return None


def _advise_on_silence(node: Node) -> str:
    """Say how to reach a node that does not answer."""
    writer = unmanaged.find_writer(node["data"])
    if not writer:
        return f"No process has {node['data']} open. Start the node, or correct eventstore_data_dir and its address"
    advice = [
        f"The node runs as process {writer.pid}",
        _PUBLISH,
        "For another port, set eventstore_node_port. If it uses TLS, set eventstore_certificates",
    ]
    if is_newer("21.2.0", node["version"]):
        advice.append("Before version 21.2, it must run with EVENTSTORE_GOSSIP_ON_SINGLE_NODE=true")
    return ". ".join(advice)


def _advise_on_volume(db: str, answer: View) -> str:
    """Say where the node has its log instead of ``db``, and whether it has left a database behind there."""
    pids, left = foreign_services.list_contained_nodes(), data_directory.find(db, salvage=True)
    if left and left.identity and not unmanaged.find_writer(db):
        for pid in pids:
            inside = data.used_by(pid)
            volume = locations.find_outside(pid, inside) if inside else ""
            used = data_directory.find(volume, salvage=True) if volume and has_log(volume, answer) else None
            if used and used.identity != left.identity:
                return (
                    f"The node runs another database, in {volume}, as when a container gets a new volume. The earlier "
                    f"events are still in {db}: do not delete it, and mount it in the container again. Only if you "
                    "want the other database, set eventstore_data_dir to its directory"
                )
    known = map(foreign_services.describe_contained_node, pids)
    return ". ".join(["Set eventstore_data_dir to the directory on the host. It must not be encrypted", *known])


def _may_be_index(index: Path, db: str) -> bool:
    """Tell whether a directory has no tables yet, or the node has one of its files open. A stale index hides events."""
    if not (index / "indexmap").exists():
        return index.is_dir()
    writer, inodes = unmanaged.find_writer(db), set()
    for path in index.rglob("*"):
        with contextlib.suppress(FileNotFoundError):  # a merge has replaced it
            inodes.add((path.stat().st_dev, path.stat().st_ino))
    return bool(writer and any(procfs.open_files(writer.pid, inodes)))


def _compare_versions(planned: str, said: str) -> tuple[list[Problem], list[str]]:
    """Return a problem if the plan was checked for abilities that the node lacks, or a warning for another difference.

    The jobs ask the node for its version, so they go on working after an upgrade.
    """
    if not said or is_release(said, planned):
        return [], []
    running = parse_release(drop_suffix(said))
    text = f"the node runs {said}, but eventstore_version is {planned}"
    hint = f"Set eventstore_version to {running or 'a release'}"
    limits = (unmanaged.OLDEST_VERSION, continuous_backup.OLDEST_VERSION)
    if not running or any(is_newer(limit, str(running)) and not is_newer(limit, planned) for limit in limits):
        return [Problem(CODE, text, hint)], []
    return [], [f"Backups go on, although the node runs {said} and the inventory says {planned}. {hint}"]


def _warn_of_container(db: str, ip: str) -> t.Iterator[str]:
    """Yield a warning for each setting that lasts only until the container is created again."""
    if _ANONYMOUS_VOLUME.search(os.path.realpath(db)):
        yield (
            f"{db} is an anonymous volume, so after 'docker compose down' the node starts with an empty database. "
            "Move the data to a named volume, as the guide 'Backing up a container' shows"
        )
    if (writer := unmanaged.find_writer(db)) and ip in _list_addresses(writer.pid) - _list_addresses(os.getpid()):
        yield f"{ip} is the container's own address, and backups stop when it changes. {_PUBLISH}"


def _list_addresses(pid: int) -> set[str]:
    """Return the IPv4 addresses of the network namespace of a process; none if they cannot be read."""
    with contextlib.suppress(OSError):
        return set(re.findall(r"([\d.]+)\s+/32 host LOCAL", (procfs.PROC / f"{pid}/net/fib_trie").read_text()))
    return set()


def _warn_of_drill(machine: InspectedMachine) -> t.Iterator[str]:
    """Yield why the host cannot run the server of a drill. A container brings its own libraries, so its node runs."""
    software = machine["software"]
    program = os.path.join(software["home"], software["executable"])
    for problem in (
        *execution.check_mount(software["root"], software["home"]),
        *execution.check_program(program),
        *execution.check_fapolicyd(software["root"], program),
        *dotnet.check_icu(machine, executables.read_head(program)),
    ):
        yield f"Restore drills will fail: {problem.text}. {problem.hint}"


def _warn_of_index(node: Node) -> t.Iterator[str]:
    """Yield a warning if the backups would have no index."""
    if not node["index"] and not _may_be_index(Path(node["data"], "index"), node["data"]):
        yield (
            f"{node['data']} has no index that the node uses. If its index is elsewhere, set that "
            "path on the host as Index in eventstore_database_options"
        )
