# SPDX-License-Identifier: GPL-3.0-or-later
"""``es-manager job backup --config jobs.json``: what a timer of the machine runs, with no controller and no vault.

Each machine runs the same job at the same time, and the cluster decides whose turn it is. A job that is refused exits
with 1, and systemd starts it again later.
"""

from __future__ import annotations

import argparse
import functools
import os
import socket
import subprocess
import sys
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.admin import canary, nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import choice, store
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.foreign import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import facts
from ansible_collections.eventstore.cluster.plugins.module_utils.http import tls
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.lease import LeaseHeld
from ansible_collections.eventstore.cluster.plugins.module_utils.work import (
    backup,
    certificates,
    results,
    scavenge,
    units,
)

# Those of the modules es_backup and es_scavenge have the same names here.
Settings = t.Mapping[str, t.Any]

# A job that was started again after another node had failed leaves out what it has scavenged.
EVERY_H = 12.0
# Pauses while another node is scavenged. The master asks less often, so that its turn usually comes last.
PAUSE_S, PAUSE_OF_MASTER_S = 60.0, 600.0


def main(arguments: t.Sequence[str]) -> int:
    """0: done, or another machine's turn; 1: refused or failed, which is also kept next to the data of the node."""
    parser = argparse.ArgumentParser(prog="es-manager job", allow_abbrev=False, description="Runs the job of a timer.")
    parser.add_argument("job", choices=units.JOBS)
    parser.add_argument("--config", metavar="FILE", required=True, help="as playbook eventstore.cluster.site writes it")
    options = parser.parse_args(arguments)
    settings = parse_json(Path(options.config).read_bytes())
    data = settings["nodes"][0]["data"]
    try:
        text, code = _JOBS[options.job](settings), ""
    except EventStoreError as error:
        text, code = str(error), next(iter(error.codes), "failed")
    except OSError as error:
        text, code = f"{error.filename}: {error.strerror}", "failed"
    results.note(data, options.job, code, text)
    print(text, file=sys.stderr if code else sys.stdout, flush=True)
    return int(bool(code))


def back_up(settings: Settings) -> str:
    """Copy the data of this machine's node, if the cluster's backup is made of it; then let the copy be taken away."""
    gossip = _look(settings)
    chosen = choice.choose(gossip, {each["host"] for each in gossip["members"]})
    own = next((each for each in settings["nodes"] if each["name"] == chosen["name"]), None)
    if own is None:
        return f"the backup is made of {chosen['name']}"
    task = {**settings, **own, "event": _event(settings), "cluster": _cluster(settings, "backup")}
    made = backup.run(task, check=False)
    if settings["send"]:
        _systemctl("start", "--no-block", f"{settings['units']}-{units.SEND}.service")
    return f"{made['directory']}, up to position {made['position']}, in {made['seconds']:g} s"


def send(settings: Settings) -> str:
    """Run the operator's command with the newest backup of this machine."""
    backups = store.Store(settings["path"], settings["cluster"]["name"])
    newest = backups.find(None)
    if newest is None:
        raise ServiceError("there is no backup to take away", where=str(backups.path))
    note = Path(settings["nodes"][0]["data"], results.LAST_SENT)
    last = note.read_text(encoding="utf-8").strip() if note.exists() else ""
    variables = {"BACKUP": str(backups.path / newest.name), "NAME": newest.name, "LAST": last}
    began = time.monotonic()
    done = subprocess.run(
        ["/bin/sh", "-c", settings["send"]],
        env={**os.environ, **variables},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
        check=False,
    )
    print(done.stdout, end="", flush=True)
    if done.returncode:
        said = done.stdout.strip().splitlines()[-1:] or ["it printed nothing"]
        raise ServiceError(
            f"eventstore_backup_send ended with {done.returncode}: {said[0]}",
            where=newest.name,
            hint="The backup is still on this machine, and the command will be run again",
        )
    store.note(str(note.parent), results.LAST_SENT, f"{newest.name}\n", time.time())
    return f"{newest.name} taken away in {time.monotonic() - began:.0f} s"


def scavenge_nodes(settings: Settings) -> str:
    """Scavenge the nodes of this machine, each when no other node of the cluster is scavenged."""
    return "; ".join(f"{node['name']}: {_scavenge(settings, node)}" for node in settings["nodes"])


def _scavenge(settings: Settings, node: Settings) -> str:
    while True:
        master = (_look(settings)["master"] or {}).get("name")
        try:
            cluster = _cluster(settings, "scavenge")
            task = {**settings, **node, "state": "scavenged", "every": EVERY_H, "cluster": cluster}
            done = scavenge.run(task, check=False)
            return str(done.get("outcome") or done["notes"][0])
        except LeaseHeld as refused:
            if "lease-held" not in refused.codes:  # too few managers answer, which someone has to know
                raise
            time.sleep(PAUSE_OF_MASTER_S if node["name"] == master else PAUSE_S)


def load_certificates(settings: Settings) -> str:
    """Let the nodes of this machine load the certificates that certbot, step or another program has written there."""
    endpoints = settings["cluster"]["endpoints"]
    done = []
    for node in filter(lambda node: node["certificate"], settings["nodes"]):
        reload = functools.partial(_systemctl, "reload", f"{node['service']}.service")
        done.append(f"{node['name']}: {certificates.load(node['name'], node['certificate'], endpoints, reload)}")
    return "; ".join(done)


def _systemctl(*arguments: str) -> None:
    subprocess.run(["systemctl", *arguments], check=False)  # noqa: S607 -- systemd's own path


def _look(settings: Settings) -> t.Any:
    cluster = {name: settings["cluster"][name] for name in ("endpoints", "cluster_size", "tls")}
    return facts.gather({**facts.DEFAULTS, **cluster, "await_election": True})


def _cluster(settings: Settings, work: str) -> dict[str, t.Any]:
    """The option ``cluster`` of a module."""
    cluster = dict(settings["cluster"])
    if cluster["tls"]:
        cluster["tls"] = {"ca": tls.authorities(cluster["tls"]["ca"])}
    return {**cluster, "owner": f"{work} by the timer of {socket.gethostname()}:{os.getpid()}"}


def _event(settings: Settings) -> str:
    """A new event that will be in the backup, for its proof; empty where nodes take none over HTTP."""
    trust = settings["cluster"]["tls"] and tls.trusting(settings["cluster"]["tls"]["ca"])
    user = settings["user"] if settings["password"] else ""
    try:
        there = nodes.living(settings["cluster"]["endpoints"], trust)
        return canary.fly(there, Admin(trust, user, settings["password"] or ""))
    except EventStoreError:
        return ""


_JOBS: dict[str, t.Callable[[Settings], str]] = {
    units.BACKUP: back_up,
    units.SEND: send,
    units.SCAVENGE: scavenge_nodes,
    units.CERTIFICATES: load_certificates,
}

__all__ = ["main"]
