# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects logs and diagnostics into one zip file on the controller, for fetch_logs, support_bundle and a failed turn.

Nothing changes on the hosts, and a dry run writes the file too. A Windows host gives its logs, its configuration files
and the settings of its services.
"""

from __future__ import annotations

import base64
import contextlib
import fcntl
import io
import json
import os
import tarfile
import typing as t
import zipfile
from datetime import datetime, timezone

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.gossip import facts
from ...module_utils.common import server_traits
from ...module_utils.common.errors import EventStoreError
from ...module_utils.common.paths import join
from ...module_utils.config.plan_types import list_machine_servers, list_machine_units
from ...module_utils.deploy import support_bundle
from ...module_utils.deploy.deployed.following import follow_record
from ...module_utils.deploy.reports import overview
from ...module_utils.deploy.support_bundle import Sources, Span
from ...module_utils.host.coordination import Note
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.remote import notes
from . import report

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan
    from ..common.step import Task

Members = t.Iterable[tuple[str, bytes]]
ANSWERS = {"info": "/info", "gossip": "/gossip", "stats": "/stats", "options": "/info/options"}
LOG_BYTES = 64 * 2**20  # the most from one host; its newest logs come first
ARCHIVE = Note[str]("archive")  # its path, as soon as it has a file


def collect_logs(task: Task) -> None:
    """Add the lines that this host has logged between logs_since and logs_until."""
    given = read_given(task.variables, task._templar)
    span = support_bundle.read_span(
        given.read("logs_since"), given.read("logs_until") or "", datetime.now(timezone.utc)
    )
    task.plan = follow_record(task.plan, task.read_looks(), "support_bundle")
    _add(_locate_archive(task), _collect_host(task, span, everything=False))


def collect(task: Task, *, directory: str = "") -> None:
    """Add all that explains this host, and for the first host also the plan and what the nodes answer over HTTP.

    ``directory``: in place of support_directory.
    """
    archive, wished = _locate_archive(task, directory), task.plan
    task.plan = follow_record(task.plan, task.read_looks(), "support_bundle")
    if task.host == task.variables["ansible_play_batch"][0]:
        _add(archive, [("plan.json", _encode_json(support_bundle.mask_plan(wished)))])
        _add(archive, _collect_cluster(task))
    _add(archive, _collect_host(task, support_bundle.read_span("24h", "", datetime.now(timezone.utc)), everything=True))


def show_logs(task: Task) -> None:
    """Print where the logs are."""
    archive = notes.recall(ARCHIVE)
    nothing = (
        "No log has a line in this time span, so there is no file. Times are in UTC, unless they have a zone as in "
        "2026-11-28T09:30+02:00"
    )
    report.tell(task, lines=[f"Collected in {archive}" if archive else nothing])


def show_bundle(task: Task) -> None:
    """Print where the bundle is."""
    report.tell(
        task, lines=[f"Collected in {notes.need(ARCHIVE)}. Secrets are masked; read it before you give it away"]
    )


def _locate_archive(task: Task, directory: str = "") -> str:
    """Return the path of the file. It is the same for all hosts: the parent of their workers is ansible-playbook."""
    given = directory or read_given(task.variables, task._templar).read("support_directory")
    name = f"{task.plan['cluster_name']}-{datetime.now(timezone.utc):%Y%m%d}-{os.getppid()}.zip"
    return os.path.join(os.path.expanduser(os.path.expandvars(given or os.environ.get("PWD", ""))), name)


def _collect_host(task: Task, span: Span, *, everything: bool) -> Members:
    sources = _list_sources(task.host_plan, task.plan["version"])
    if task.is_on_windows:
        from ..windows import logs

        with task.open_windows() as host:
            files = list(logs.gather(host, sources, span, LOG_BYTES, everything=everything))
    else:
        content = task.call(support_bundle.pack, sources, span, LOG_BYTES, everything=everything)
        with tarfile.open(fileobj=io.BytesIO(base64.b64decode(content)), mode="r:gz") as packed:
            files = [(member.name, _read_member(packed, member)) for member in packed]
    return [(f"{task.host}/{name}", data) for name, data in files]


def _collect_cluster(task: Task) -> Members:
    """Yield the HTTP answers of the cluster, or the error that prevented them."""
    plan = task.plan
    try:
        trust = {"ca": task._find_needle("files", plan["tls"]["ca"])} if plan["tls"] else None
        size = plan["cluster_size"]
        gossip = facts.gather({**facts.DEFAULTS, "endpoints": plan["endpoints"], "cluster_size": size, "tls": trust})
        yield "cluster.json", _encode_json(gossip)
        yield "status.txt", "".join(f"{line.text}\n" for line in overview.format_cluster_table(gossip, plan)).encode()
        yield from _collect_answers(task)
    except EventStoreError as error:
        yield "not-collected.txt", f"{error}\n".encode()


def _collect_answers(task: Task) -> Members:
    targets, login = nodes.list_database_nodes(task.plan["endpoints"]), task.read_login()
    trust = task.load_trust(task.plan["tls"])
    admin = Admin(trust, "", "")
    with contextlib.suppress(EventStoreError):  # without a user, what everyone may read
        admin = Admin.of(targets, trust, login.user, login.password)
    for name, path in ANSWERS.items():
        for target, answer in zip(targets, admin.get(targets, path)):
            yield (
                f"{target.host or target.name}/http/{target.name.rpartition('/')[2]}-{name}.json",
                (answer.body or f"{answer.text}\n".encode()),
            )


def _list_sources(machine: MachinePlan, version: str) -> Sources:
    manager = machine["manager"]
    # On Windows, nodes log next to their program by default.
    is_windows = machine["platform"] == "windows"
    default = join(machine["software"]["home"], "logs") if is_windows else server_traits.traits(version).log
    logs = [node["log"] or default for node in machine["nodes"]]
    logs += [str(manager["options"].get("Log", ""))] if manager else []
    return Sources(
        logs=sorted({path for path in logs if path}),
        data=sorted({path for node in machine["nodes"] for path in node["data"]}),
        files=[server["config"] for server in list_machine_servers(machine)],
        services=[unit["service"] for unit in list_machine_units(machine)],
    )


def _read_member(packed: tarfile.TarFile, member: tarfile.TarInfo) -> bytes:
    stream = packed.extractfile(member)
    return stream.read() if stream else b""


def _encode_json(value: object) -> bytes:
    return json.dumps(value, indent=2, default=str).encode()


def _add(archive: str, members: Members) -> None:
    """Add files to the archive, under a lock. Only the operator may read it: logs name streams and users."""
    found = list(members)
    if not found:
        return
    try:
        descriptor = os.open(archive, os.O_RDWR | os.O_CREAT, 0o600)
    except OSError as error:
        raise TaskFailure(f"{archive} cannot be written: {error.strerror}. Name another directory") from None
    with open(descriptor, "r+b") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)
        with zipfile.ZipFile(stream, "a", zipfile.ZIP_DEFLATED) as packed:
            for name, data in found:
                packed.writestr(name, data)
    notes.keep(ARCHIVE, archive)
