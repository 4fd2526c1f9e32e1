# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the restore of an earlier release on hosts that are directories, and saves each state that a kill could leave.

``python -m tests.faults.crash.released_restore RELEASE HOSTS STATES N [POINT]``, with only that release's collection
on the path, saves every Nth state. Without a point, it restores the backup that each host has. No server runs.
"""

from __future__ import annotations

import contextlib
import importlib
import json
import subprocess
import sys
import tempfile
import types
import typing as t
from pathlib import Path

from tests.faults.crash.operations import Kind, Operation, intercept

Result = dict[str, t.Any]
HOSTS, VERSION = ("es1", "es2", "es3"), "26.1.0"
BACKUP = "20261218T120006Z-es1-database"
MOVED_IN_2_5 = {
    "module_utils.backup.store": "module_utils.recovery.backup.store",
    "module_utils.backup.listing": "module_utils.recovery.backup.catalog",
    "module_utils.operations.restore": "module_utils.recovery.restore.node_restore",
}
MOVED_IN_2_7 = {"module_utils.operations.restore": "module_utils.recovery.restore.steps.node_restore"}
MOVED = {"2.5.0": MOVED_IN_2_5, "2.6.0": MOVED_IN_2_5, "2.7.0": MOVED_IN_2_5 | MOVED_IN_2_7}


def load(name: str) -> t.Any:
    """Import a file of the release. Most of them have other names today."""
    name = MOVED.get(sys.argv[1], {}).get(name, name)
    return importlib.import_module(f"ansible_collections.eventstore.cluster.plugins.{name}")


def run_module(name: str, given: Result, *, check: bool = False) -> Result:
    if name == "es_backup_info":
        backups = load("module_utils.backup.store").Store(given["path"], given["cluster"])
        return {"backups": load("module_utils.backup.listing").describe(backups)}
    if name == "es_backup_find":
        return {"name": given["backup"], "machines": HOSTS if given["backup"] else [], "is_away": False, "problems": []}
    if name == "es_report":
        return {}
    module = load(f"modules.{name}")
    params = {option: spec.get("default") for option, spec in module.ARGUMENTS.items()} | json.loads(json.dumps(given))
    if name == "es_restore":
        restore = load("module_utils.operations.restore")
        result = restore.run(restore.open_target(params), check=check)
    else:
        result = module.run(params, check=check)
    return dict(json.loads(json.dumps(result)))


def restore_as_2_3(folder: Path, until: str | None) -> None:
    """Run the modules of playbook restore in its order. Each host derives the cut that one would send to the others."""

    def cut(host: str, step: str, **more: object) -> Result:
        places = {"path": str(folder / host / "backups"), "data": [str(folder / host / "data")]}
        given = {"step": step, "cluster": "orders", "target": "orders", "until": until, "version": VERSION}
        return run_module("es_cut", {**given, **places, **more})

    progress, backup = load("module_utils.backup.progress"), "" if until else BACKUP
    nodes: Result = {f"{host}/database": {} for host in HOSTS}
    now = load("module_utils.backup.move_aside").now()
    step = progress.decide(nodes, progress.name_point(backup, until or ""), now, again=False, is_clone=False)
    if until:
        asked = {"until": until, "backup": "", "history": step["history"], "target": "orders"}
        offer = load("module_utils.cuts.task").choose(asked, {"es1": cut("es1", "survey")})["offer"]
        for host in HOSTS:
            own = {**offer, "name": offer["name"].replace("/es1/", f"/{host}/")}
            backup = cut(host, "derive", offer=own)["backup"]
    for state in ("copied", "restored", "finished"):
        for host in HOSTS:
            node = {"name": f"{host}/database", "data": f"{folder}/{host}/data", "config": f"{folder}/{host}/node.yaml"}
            given = {"path": f"{folder}/{host}/backups", "cluster": {"name": "orders"}, "version": VERSION, **node}
            run_module("es_restore", {**given, "backup": backup, "history": step["history"], "state": state})
    for host in HOSTS if until else ():
        cut(host, "remove")


def restore_as_2_4(folder: Path, until: str | None) -> None:
    """Run the steps of the action es_restore_step in the order of playbook restore."""
    action = load("action.es_restore_step")
    request: Result = dict.fromkeys(("copy", "again", "discard", "clone_of", "list", "receive", "report"), "")
    request |= {"source": "orders", "confirmed": "orders", "fetch": str(folder / "controller/backups")}
    request |= {"until": until, "backup": "" if until else BACKUP}
    hosts = {}
    for host in HOSTS:
        node = {"name": "database", "options": {"Db": f"{folder}/{host}/data"}, "config": f"{folder}/{host}/node.yaml"}
        nodes = [{**node, "environment": {}, "service": "es-orders"}]
        hosts[host] = {"platform": "linux", "manager": None, "software": {"home": "/nonexistent"}, "nodes": nodes}
    looks = {host: {"preflight_look": {"nodes": [{"name": "database"}]}} for host in HOSTS}

    def run_step(step: str, host: str) -> None:
        task = action.ActionModule.__new__(action.ActionModule)
        task._task = types.SimpleNamespace(check_mode=False, delegate_to=None)
        task.plan = {"cluster_name": "orders", "version": VERSION, "cluster": {"name": "orders"}, "hosts": hosts}
        task.variables = {"inventory_hostname": host, "ansible_play_hosts_all": HOSTS, "ansible_facts": {}}
        task.variables |= {"hostvars": looks, "eventstore_backup_dir": f"{folder}/{host}/backups"}
        task.validate_argument_spec = lambda _spec, **_rules: (None, {"step": step, "request": request})
        task.resolve, task.run_step = lambda value: value, run_module
        result = task.act()
        assert not result.get("failed"), result
        assert not result.get("waits"), result

    for step in getattr(action, "STEPS", None) or (*action.PLANNING_STEPS, *action.EXECUTING_STEPS):
        if step not in ("download", "draft", "relay", "receive", "abandon", "discard"):  # all have a source and space
            for host in HOSTS[:1] if step in ("decide", "approve", "advise") else HOSTS:
                run_step(step, host)


def main() -> None:
    release, folder, states = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
    step, count = int(sys.argv[4]), 0

    @contextlib.contextmanager
    def save_state(operation: Operation) -> t.Iterator[None]:
        nonlocal count
        yield
        if operation.kind not in (Kind.READ, Kind.SYNC, Kind.SYNC_DATA):
            if count % step == 0:
                subprocess.run(["/bin/cp", "-a", folder, states / str(count)], check=True)  # with the hard links
            print(count, operation, file=journal)
            count += 1

    load("module_utils.operations.restore").require_stopped = lambda *_any: None  # which asks the other nodes
    restore = restore_as_2_3 if release == "2.3.0" else restore_as_2_4
    with tempfile.TemporaryDirectory() as notes, (states / "operations").open("w") as journal:
        vars(importlib.import_module("ansible.constants"))["DEFAULT_LOCAL_TMP"] = notes
        with intercept(folder, save_state):
            restore(folder, sys.argv[5] if sys.argv[5:] else None)


if __name__ == "__main__":
    main()
