# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of a stand-in node of each family that writes all the time, and a node that is started with them."""

from __future__ import annotations

import threading
import typing as t
import uuid
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import backup_proof
from tests.doubles import restored_node
from tests.integration.lab.modern_nodes import ModernNodes, build, until
from tests.integration.lab.nodes import Nodes
from tests.support.lab_site import append, curl, stored

IP = "127.0.118.1"
HTTP = f"{IP}:2113"
CHUNK_BYTES = 5000
USER = ("-u", "admin:changeit")


@pytest.mark.parametrize("version", ["3.4.0", "5.0.11", "24.10.4"])
def test_a_node_starts_with_a_backup_that_was_made_while_chunks_rolled_over(
    tmp_path: Path, run_module, monkeypatch, version: str
) -> None:
    monkeypatch.setattr(trial_start, "READ_S", 1.0)
    monkeypatch.setenv("LAB_CHUNK_BYTES", str(CHUNK_BYTES))
    program = build(version, tmp_path / "software")
    is_legacy = server_traits.traits(version).managers
    single: t.Any = Nodes(program, tmp_path, [IP], ClusterSize=1, GossipSeed=[]) if is_legacy else None
    single = single or ModernNodes(program, tmp_path, [IP])
    written: list[str] = []
    ended = threading.Event()

    def write() -> None:
        while not ended.is_set():
            event = str(uuid.uuid4())
            written.extend([event] if append(HTTP, event, *USER) == 201 else [])

    writer = threading.Thread(target=write)
    task = {
        "name": "n1",
        "data": str(tmp_path / "1" / ("data" if is_legacy else "db")),
        "path": str(tmp_path / "backups"),
        "cluster": {"name": "orders", "endpoints": [{"name": "n1", "address": HTTP}], "cluster_size": 1},
    }

    def prove(executable: object, **options: t.Any) -> t.Any:
        software = trial_start.Software(str(executable), version, options)
        request = backup_proof.Request("orders", software, 60, data=options.get("Db", ""))
        return backup_proof.verify(request, task["path"], check=False)

    try:
        single.start(1)
        until(
            "it leads",
            lambda: '"master"' in curl(f"http://{HTTP}/info")[1] or "leader" in curl(f"http://{HTTP}/info")[1],
        )
        writer.start()
        until("there are three chunks", lambda: len(list(Path(task["data"]).glob("chunk-*"))) > 2)
        acknowledged = written[-1]
        # With the path to a whole stream, whatever the number of the event is.
        made = run_module("es_backup", {**task, "event": f"/streams/test?from=0&count=1000 {acknowledged}"})
        ended.set()
        assert made.get("changed"), made
        # Real nodes of 3.4.0 and 4.1.4 once did not start with a good copy at the first time.
        moody = tmp_path / "moody"
        # The data of the cluster have its connectors, which would write to their targets.
        needed = ("EncryptionAtRest:", 'Connectors: {"Enabled": false}') if version == "24.10.4" else ()
        reads_with = "".join(f"grep -q '^{each}' $2 || exit 1\n" for each in needed)
        moody.write_text(f'#!/bin/sh\n{reads_with}mkdir {tmp_path}/tried && exit 1\nexec {program} "$@"\n')
        moody.chmod(0o755)
        tmp_path.chmod(0o777)  # the test node does not run as root
        unused = tmp_path / "not-this"  # its owner is the account of the test node
        unused.mkdir()
        (unused / "writer.chk").touch()
        proved = prove(moody, EncryptionAtRest={"Enabled": False}, Db=str(unused))
        assert proved.backup == Path(made["directory"]).name, proved
        assert proved.position == made["position"] > 2 * CHUNK_BYTES
        assert (proved.event.split()[-1], proved.warnings) == (acknowledged, [])
        if version == "5.0.11":
            strict = tmp_path / "strict"
            strict.write_text(
                f'#!/bin/sh\nunset EVENTSTORE_DISABLE_FIRST_LEVEL_HTTP_AUTHORIZATION\nexec {program} "$@"\n'
            )
            strict.chmod(0o755)
            proved = prove(strict)
            assert (proved.position, proved.event) == (made["position"], "")
            assert "could not be read: HTTP status 401" in proved.warnings[0]
        manifest = Path(made["directory"], "backup.json")
        manifest.write_text(manifest.read_text().replace(acknowledged, str(uuid.uuid4())))
        with pytest.raises(ServiceError, match="does not have the event"):
            prove(program)
        # A run that was killed has filled the disk.
        left, require = Path(made["directory"]).with_name(f"{store.UNFINISHED}killed"), node_copy.require_space
        left.mkdir()
        monkeypatch.setattr(
            node_copy, "require_space", lambda path, size, _disk=None: require(path, size + left.exists() * 2**60)
        )
        again = run_module("es_backup", task)
        assert again.get("changed"), again
        assert again["copied"] < again["size"] - CHUNK_BYTES
        first = Path(task["data"], "chunk-000000.000000")
        archived = first.rename(tmp_path / first.name)
        assert "the log on this host begins with chunk 1" in run_module("es_backup", task)["msg"]
        archived.rename(first)
        late = str(uuid.uuid4())
        assert append(HTTP, late, *USER) == 201
        restore = {name: task[name] for name in ("name", "data", "path", "cluster")}
        restore |= {"backup": Path(made["directory"]).name, "version": version}
        assert "has the database" in restored_node.restore_backup(restore)["msg"]
        single.close()
        restored = restored_node.restore_backup(restore)
        assert restored.get("changed"), restored
        assert not restored_node.restore_backup(restore)["changed"]
        single.start(1)
        until("it leads again", lambda: append(HTTP, str(uuid.uuid4()), *USER) == 201)
        assert stored(HTTP, *USER).count(acknowledged)
        assert not stored(HTTP, *USER).count(late)
        chunks = sorted(Path(restored["previous"]).glob("chunk-*"))
        assert late.encode() in b"".join(path.read_bytes()[128:] for path in chunks)
    finally:
        ended.set()
        writer.join() if writer.is_alive() else None
        single.close()
    assert [path.name for path in (tmp_path / "backups/orders").glob(".*")] == [store.NOTES]
