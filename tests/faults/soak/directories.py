# SPDX-License-Identifier: GPL-3.0-or-later
"""These steps move data, also into directories that the operator has named by mistake."""

from __future__ import annotations

import posixpath
import re

from tests.faults.soak import logs
from tests.faults.soak.cluster import DATA_DISK, Cluster
from tests.faults.soak.hosts import Host
from tests.faults.soak.invariants import Finding
from tests.faults.soak.operating import Work, carry_out, check_success
from tests.faults.soak.steps import KINDS, Step

CLUTTER = ("disk.chk", "chunk-sizes.csv", "0f8fad5b-d9cb-469f-a165-70867728950e.pdf")


def move_data(cluster: Cluster, step: Step) -> None:
    present = cluster.variables["eventstore_data_dir"]
    target = _prepare_target(cluster, step.how, present)
    cluster.variables["eventstore_data_dir"] = target

    def is_moved(machine: str) -> bool:
        host = cluster.hosts[machine]
        is_open = step.how in ("alias", "link") or f"{target}/writer.chk" in host.list_open_files()
        return host.read_data_directory() == target and (is_open or not host.find_node())

    work = Work("move_data", (), is_moved)
    if step.how not in KINDS["move_data"].slips:
        carry_out(cluster, work, step)
    elif cluster.play("move_data") or all(host.read_data_directory() == present for host in cluster.hosts.values()):
        cluster.variables["eventstore_data_dir"] = present  # refused, or nothing to move
        return
    else:
        check_success(work)
    cluster.former_directories.append(present)
    for path in find_advised_paths(cluster.runs[-1].output):
        if any(_holds(host, path, target) for host in cluster.hosts.values()):
            cluster.note([Finding("advice", f"move_data says to remove {path}, which holds the data in {target}")])


def find_advised_paths(output: str) -> set[str]:
    """Return the paths that follow an advice to remove something, up to the end of its task."""
    paths = set()
    for advice in re.findall(r"Remove (?:them|it|these)\b(.*?)(?:\n\n|\Z)", output, re.DOTALL):
        whole = re.sub(r"only the files .*", "", advice)  # the rest of that line names what has to stay
        paths.update(re.findall(r"(?<![\w/])/[\w/.-]*\w", whole))
    return paths


def _holds(host: Host, path: str, data: str) -> bool:
    advised, inner = host.locate(path), host.locate(data)
    return advised.exists() and any(advised.samefile(folder) for folder in (inner, *inner.parents))


def _prepare_target(cluster: Cluster, how: str, present: str) -> str:
    name = f"{how or 'moved'}-{next(cluster.numbers)}"
    target = f"{DATA_DISK}/{name}"
    if how == "other-disk":
        return f"/srv/{name}"
    if how == "nested":
        return f"{present}/{name}"
    if how == "back":
        return next((former for former in reversed(cluster.former_directories) if former != present), target)
    if how == "cluttered":
        for file in CLUTTER:
            cluster.place_bystanders(f"{target}/{file}")
    for host in cluster.hosts.values():
        if how == "alias":
            host.shell(f"mkdir {target}; echo '{present} {target} none bind 0 0' >>/etc/fstab; systemctl daemon-reload")
            host.shell(f"mount {target}")
        elif how == "cluttered":
            host.shell(f"chown -R eventstore: {target}")
        elif how == "link":
            host.locate(target).symlink_to(posixpath.relpath(present, DATA_DISK))
        elif how == "foreign":
            place_other_database(cluster, host, target)
            host.locate(f"{target}/moved-from").write_text("/var/lib/bills\n")
    return target


def place_other_database(cluster: Cluster, host: Host, directory: str) -> None:
    logs.write_other_database(host.locate(directory))
    host.shell(f"chown -R eventstore: {directory}/")
    cluster.protect(host, f"{directory}/chunk-000000.000000")
