# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_collect: adds the nodes' HTTP answers, and writes one archive for the whole play."""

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
from ...modules.internal.es_collect import ARGUMENTS
from ...plugin_utils.common.action import Arguments, HostAction, Result, TaskFailure

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan, Plan
    from ...plugin_utils.common.windows_host import WindowsHost

Members = t.Iterable[tuple[str, bytes]]
ANSWERS = {"info": "/info", "gossip": "/gossip", "stats": "/stats", "options": "/info/options"}


class ActionModule(HostAction):
    """Adds the files of one machine to the archive, and for the first machine also the cluster's answers."""

    _supports_async = False
    spec = ARGUMENTS

    def run_on_posix(self) -> Result:
        params, archive = self._begin()
        span = support_bundle.read_span(params["since"], params["before"], datetime.now(timezone.utc))
        wanted = _list_sources(self.plan["hosts"][self.host], self.plan["version"]) | span._asdict()
        given = {name: value for name, value in params.items() if name not in ("user", "password")}
        result = self.run_module({**given, "wanted": wanted})
        content = result.pop("content", "")
        if not content:
            return {**result, "archive": archive}
        with tarfile.open(fileobj=io.BytesIO(base64.b64decode(content)), mode="r:gz") as packed:
            found = [(f"{self.host}/{member.name}", _read_member(packed, member)) for member in packed]
        _add(archive, found)
        return {**result, "archive": archive, "files": len(found)}

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import logs

        params, archive = self._begin()
        span = support_bundle.read_span(params["since"], params["before"], datetime.now(timezone.utc))
        wanted = _list_sources(self.plan["hosts"][self.host], self.plan["version"])
        files = logs.gather(host, wanted, span, params["limit"] * 2**20, everything=params["all"])
        found = [(f"{self.host}/{name}", content) for name, content in files]
        _add(archive, found)
        return {"changed": False, "archive": archive, "files": len(found)}

    def _begin(self) -> tuple[Result, str]:
        """Return the arguments and the path of the archive, to which the first machine adds the cluster's answers."""
        _valid, params = self.validate_argument_spec(ARGUMENTS)
        wished, self.plan = self.plan, follow_record(self.plan, self.read_looks(), "support_bundle")
        # The same for all machines of a play: the parent of their workers is ansible-playbook.
        name = f"{self.plan['cluster_name']}-{datetime.now(timezone.utc):%Y%m%d}-{os.getppid()}.zip"
        archive = os.path.join(params["path"], name)
        if params["all"] and self.host == self.variables["ansible_play_batch"][0]:
            _add(archive, [("plan.json", _encode_json(support_bundle.mask_plan(wished)))])
            _add(archive, self._collect_cluster(self.plan, params))
        return params, archive

    def _collect_cluster(self, plan: Plan, params: Arguments) -> Members:
        """Yield the HTTP answers of the cluster, or the error that prevented them."""
        try:
            trust = {"ca": self._find_needle("files", plan["tls"]["ca"])} if plan["tls"] else None
            size = plan["cluster_size"]
            gossip = facts.gather(
                {**facts.DEFAULTS, "endpoints": plan["endpoints"], "cluster_size": size, "tls": trust}
            )
            yield "cluster.json", _encode_json(gossip)
            yield (
                "status.txt",
                "".join(f"{line.text}\n" for line in overview.format_cluster_table(gossip, plan)).encode(),
            )
            yield from self._collect_answers(plan, params)
        except EventStoreError as error:
            yield "not-collected.txt", f"{error}\n".encode()

    def _collect_answers(self, plan: Plan, params: Arguments) -> Members:
        targets = nodes.list_database_nodes(plan["endpoints"])
        trust = self.load_trust(plan["tls"])
        admin = Admin(trust, "", "")
        with contextlib.suppress(EventStoreError):  # without a user, what everyone may read
            admin = Admin.of(targets, trust, params["user"], params["password"] or "")
        for name, path in ANSWERS.items():
            for target, answer in zip(targets, admin.get(targets, path)):
                yield (
                    f"{target.host or target.name}/http/{target.name.rpartition('/')[2]}-{name}.json",
                    (answer.body or f"{answer.text}\n".encode()),
                )


def _list_sources(machine: MachinePlan, version: str) -> Result:
    """Return the log directories, data directories, configuration files and services of a machine."""
    manager = machine["manager"]
    # On Windows, nodes log next to their program by default.
    is_windows = machine["platform"] == "windows"
    default = join(machine["software"]["home"], "logs") if is_windows else server_traits.traits(version).log
    logs = [node["log"] or default for node in machine["nodes"]]
    logs += [str(manager["options"].get("Log", ""))] if manager else []
    return {
        "logs": sorted({path for path in logs if path}),
        "data": sorted({path for node in machine["nodes"] for path in node["data"]}),
        "files": [server["config"] for server in list_machine_servers(machine)],
        "services": [unit["service"] for unit in list_machine_units(machine)],
    }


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
        descriptor = os.open(os.path.expanduser(archive), os.O_RDWR | os.O_CREAT, 0o600)
    except OSError as error:
        raise TaskFailure(f"{archive} cannot be written: {error.strerror}. Set path to another directory") from None
    with open(descriptor, "r+b") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)
        with zipfile.ZipFile(stream, "a", zipfile.ZIP_DEFLATED) as packed:
            for name, data in found:
                packed.writestr(name, data)
