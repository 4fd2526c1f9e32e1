# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Checks that the inventory describes the node which somebody else runs on this host."""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    FormatError,
    Playbook,
    Problem,
    Remedy,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import is_release, parse_release
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    data_directory,
    history_marker,
    unmanaged,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.unmanaged import CODE, MISMATCH, TAKE_OVER
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service import packaged, process_tree, systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import Peers

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import View

RESTART_S = 5.0  # the node may be starting, and its gossip is up to 2 s old


class Node(t.TypedDict):
    """What the inventory says. ``cluster``: as in es_service. ``units``: the prefix of the jobs' units."""

    name: str
    data: str
    index: str | None
    version: str
    config_dir: str
    units: str
    cluster: dict[str, t.Any]


def inspect(node: Node, *, registers: bool) -> dict[str, t.Any]:
    """Return the state of the node. ``registers``: keep the notes out of its directory from now on.

    ``problems``: the host belongs to another inventory. ``mismatches``: the node does not run with these directories.
    ``versions``: it runs another version. ``outdated``: the jobs have another directory than the inventory.
    """
    db, peers = node["data"], Peers(node["cluster"])
    problems = list(_check_host(node))

    def compare() -> tuple[View, Problem | None]:
        answer = peers.sweep().views[0]
        return answer, _find_mismatch(node, answer)

    answer, mismatch = wait_until(compare, lambda seen: not seen[1], timeout_s=0 if problems else RESTART_S).last
    found = None if problems else data_directory.find(db, salvage=True)
    if found and registers:
        unmanaged.register(db)
    seen: dict[str, t.Any] = {"name": node["name"], "running": bool(answer.own), "has_data": bool(found)}
    if found:
        seen |= {"log_end": found.log_end, "epoch": found.epoch, **last_verification.describe(Path(db))}
    return {
        "problems": [each.facts() for each in problems],
        "mismatches": [mismatch.facts()] if mismatch and not problems else [],
        "versions": [each.facts() for each in _check_version(node, answer.es_version)],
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
    with contextlib.suppress(OSError, FormatError, LookupError, TypeError):  # es_timers reports such a file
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
        hint = (
            "Start it, or set its published port as eventstore_node_port. If it uses TLS, set eventstore_certificates"
        )
        return Problem(MISMATCH, f"no node answers at {address}: {answer.text}", hint)
    if len(answer.listed) > 1 or not answer.own.is_master:
        text = f"expected a single node that leads, but {address} is {answer.own.state}, one of {len(answer.listed)}"
        return Problem(MISMATCH, text, "A cluster cannot be unmanaged", remedies=[TAKE_OVER])
    if not has_log(node["data"], answer):
        known = [packaged.describe_contained_node(pid) for pid in packaged.list_contained_nodes()]
        hint = ". ".join(["Set eventstore_data_dir to the directory on the host. It must not be encrypted", *known])
        return Problem(MISMATCH, f"{node['data']} does not have the log of the node at {address}", hint)
    if index and not _may_be_index(Path(index), node["data"]):
        return Problem(
            MISMATCH, f"{index} is not the index of the node at {address}", "Set Index to its path on the host"
        )
    return None


def _may_be_index(index: Path, db: str) -> bool:
    """Tell whether a directory has no tables yet, or the node has one of its files open. A stale index hides events."""
    if not (index / "indexmap").exists():
        return index.is_dir()
    writer, inodes = unmanaged.find_writer(db), set()
    for path in index.rglob("*"):
        with contextlib.suppress(FileNotFoundError):  # a merge has replaced it
            inodes.add((path.stat().st_dev, path.stat().st_ino))
    return bool(writer and any(procfs.open_files(writer.pid, inodes)))


def _check_version(node: Node, running: str) -> t.Iterator[Problem]:
    """Yield a problem if the node says that it has another version than the inventory."""
    if running and not is_release(running, node["version"]):
        text = f"the node runs {running}, but eventstore_version is {node['version']}"
        yield Problem(CODE, text, f"Set eventstore_version to {parse_release(running) or 'a release'}")


def _warn_of_index(node: Node) -> t.Iterator[str]:
    """Yield a warning if the backups would have no index."""
    if not node["index"] and not _may_be_index(Path(node["data"], "index"), node["data"]):
        yield (
            f"{node['data']} has no index that the node uses. If its index is elsewhere, set that "
            "path on the host as Index in eventstore_database_options"
        )


__all__ = ["Node", "has_log", "inspect"]
