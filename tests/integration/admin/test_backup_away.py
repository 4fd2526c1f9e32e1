# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup is taken away to an object store by rclone, as the guide shows it, and what happens where that fails."""

from __future__ import annotations

import json
import os
import shutil
import socket
import subprocess
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from es_manager import jobs
from tests.doubles.s3_server import WEED, needs_seaweedfs

pytestmark = [needs_seaweedfs, pytest.mark.skipif(not shutil.which("rclone"), reason="needs rclone")]
IP = "127.0.140.1"
S3 = 8333
MIB = 2**20
COMMAND = 'rclone copy "$BACKUP" "s3:backups/orders/$NAME" ${LAST:+--copy-dest "s3:backups/orders/$LAST"}'


@pytest.fixture(scope="module")
def bucket(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[None]:
    """An empty bucket, which rclone knows as s3:backups."""
    folder = tmp_path_factory.mktemp("s3")
    keys = [{"accessKey": "key", "secretKey": "secret"}]
    user = {"name": "backup", "credentials": keys, "actions": ["Admin", "Read", "Write", "List", "Tagging"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [user]}))
    (folder / "data").mkdir()
    settings = {
        "TYPE": "s3",
        "PROVIDER": "SeaweedFS",
        "ENDPOINT": f"http://{IP}:{S3}",
        "ACCESS_KEY_ID": "key",
        "SECRET_ACCESS_KEY": "secret",
    }
    with pytest.MonkeyPatch.context() as patch, (folder / "log").open("wb") as log:
        patch.setenv("RCLONE_CONFIG", str(folder / "none"))
        patch.delenv("AWS_CA_BUNDLE", raising=False)  # with it, rclone 1.60 cannot reach S3
        for name, value in settings.items():
            patch.setenv(f"RCLONE_CONFIG_S3_{name}", value)
        command = [str(WEED), "server", f"-dir={folder}/data", f"-ip={IP}", f"-ip.bind={IP}", "-s3", f"-s3.port={S3}"]
        options = [f"-s3.config={folder}/s3.json", "-volume.max=20", "-master.volumeSizeLimitMB=64"]
        options.append("-master.telemetry=false")
        with subprocess.Popen([*command, *options], cwd=folder, stdout=log, stderr=log) as server:
            try:
                until("there is a bucket", lambda: rclone("mkdir", "s3:backups", "--retries=1").returncode == 0)
                yield
            finally:
                server.kill()


def until(what: str, ready: t.Callable[[], bool]) -> None:
    deadline = time.monotonic() + 60
    while not ready():
        assert time.monotonic() < deadline, what
        time.sleep(0.1)


def rclone(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = ["rclone", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False)


class Machine:
    """A machine with backups, and what its timer says of the last try to take one away."""

    def __init__(self, folder: Path) -> None:
        self.backups, self.data, self._config = folder / "backups", folder / "data", folder / "jobs.json"
        self.data.mkdir()
        self._store = store.Store(str(self.backups), "orders")
        self._store.create()

    def back_up(self, when: str, files: t.Mapping[str, bytes]) -> str:
        """A backup, in which files of the one before are linked, as in a real one."""
        before = self._store.find(None)
        new = backup_manifest.Backup("orders", "es1/database", "24.10.4", when)
        with self._store.begun(new):
            for name, content in files.items():
                old = before.path / name if before else None
                if old and old.is_file():
                    os.link(old, new.path / name)
                else:
                    (new.path / name).write_bytes(content)
            self._store.finish(new)
        return new.name

    def send(self, command: str = COMMAND) -> tuple[int, str]:
        cluster = {"name": "orders", "endpoints": [], "cluster_size": 3, "tls": None}
        nodes = [{"name": "es1/database", "data": str(self.data)}]
        self._config.write_text(
            json.dumps({"cluster": cluster, "nodes": nodes, "path": str(self.backups), "send": command})
        )
        code = jobs.main(["send", "--config", str(self._config)])
        (result,) = results.read_results(self.data).values()
        assert bool(result["code"]) == bool(code)
        return code, result["text"]


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    monkeypatch.setattr(node_copy, "require_whole", lambda _backup: None)  # these files are no database
    return Machine(tmp_path)


@pytest.mark.usefixtures("bucket")
def test_only_new_files_are_sent_again_and_what_comes_back_is_the_same(machine: Machine, tmp_path: Path) -> None:
    first, second = os.urandom(3 * MIB), os.urandom(MIB)
    names = [machine.back_up("20261218T020000Z", {"chunk-000000.000000": first})]
    assert machine.send()[0] == 0
    names.append(machine.back_up("20261219T020000Z", {"chunk-000000.000000": first, "chunk-000001.000000": second}))
    code, text = machine.send(f"{COMMAND} -v")
    assert code == 0
    assert names[1] in text
    assert (machine.data / "last-sent").read_text() == f"{names[1]}\n"
    assert rclone("copy", f"s3:backups/orders/{names[1]}", str(tmp_path / "back")).returncode == 0
    assert (tmp_path / "back/chunk-000000.000000").read_bytes() == first
    assert (tmp_path / "back/chunk-000001.000000").read_bytes() == second
    assert backup_manifest.read((tmp_path / "back/backup.json").read_bytes()).name == names[1]


@pytest.mark.usefixtures("bucket")
def test_a_wrong_key_is_refused_and_said(machine: Machine) -> None:
    machine.back_up("20261220T020000Z", {"chunk-000000.000000": b"x"})
    code, text = machine.send(f"export RCLONE_CONFIG_S3_SECRET_ACCESS_KEY=wrong; {COMMAND} --retries=1")
    assert code == 1
    assert "403" in text.partition("exited with 1: ")[2]
    assert not (machine.data / "last-sent").exists()


@pytest.mark.usefixtures("bucket")
def test_after_a_cut_of_the_network_the_next_try_ends_the_work(machine: Machine) -> None:
    content = os.urandom(8 * MIB)
    name = machine.back_up("20261221T020000Z", {"chunk-000000.000000": content})
    with socket.create_server((IP, 0)) as listener:
        threading.Thread(target=_pass_on, args=(listener, 2 * MIB), daemon=True).start()
        endpoint = f"export RCLONE_CONFIG_S3_ENDPOINT=http://{IP}:{listener.getsockname()[1]}"
        code, text = machine.send(f"{endpoint}; {COMMAND} --retries=1 --low-level-retries=1 --timeout=2s")
    assert code == 1
    # rclone exits with 5 if it takes the error for a temporary one, which depends on where the cut meets it.
    assert any(f"{name}: eventstore_backup_send exited with {status}: " in text for status in (1, 5))
    assert f"http://{IP}:" in text, "the cause"
    assert "chunk" not in rclone("lsf", f"s3:backups/orders/{name}").stdout
    assert machine.send()[0] == 0
    sizes = json.loads(rclone("lsjson", f"s3:backups/orders/{name}").stdout)
    assert {each["Name"]: each["Size"] for each in sizes}["chunk-000000.000000"] == len(content)


@pytest.mark.usefixtures("bucket")
def test_a_full_bucket_is_said_and_the_backup_stays_here(machine: Machine) -> None:
    """The last test: nothing can be written to the bucket after it."""
    full = machine.back_up("20261222T020000Z", {"chunk-000000.000000": os.urandom(2 * MIB)})
    assert machine.send()[0] == 0

    def is_full() -> bool:
        enforce = "s3.bucket.quota -name=backups -op=set -sizeMB=1\ns3.bucket.quota.enforce -apply\n"
        command = [str(WEED), "shell", f"-master={IP}:9333"]
        return "read only" in subprocess.run(command, input=enforce, capture_output=True, text=True, check=False).stdout

    until("the bucket is full", is_full)
    name = machine.back_up("20261223T020000Z", {"chunk-000001.000000": os.urandom(MIB)})
    code, text = machine.send(f"{COMMAND} --retries=1 --low-level-retries=1")
    assert code == 1
    assert "eventstore_backup_send exited with 1: " in text
    assert (machine.backups / "orders" / name / "backup.json").is_file()
    assert (machine.data / "last-sent").read_text() == f"{full}\n"


def _pass_on(listener: socket.socket, limit: int) -> None:
    """Connections to the object store, until so many bytes have gone there; then none."""
    sent = 0
    while True:
        try:
            client, _address = listener.accept()
        except OSError:
            return
        with client, socket.create_connection((IP, S3)) as server:
            threading.Thread(target=_copy, args=(server, client), daemon=True).start()
            while sent < limit and (content := client.recv(65536)):
                server.sendall(content)
                sent += len(content)


def _copy(source: socket.socket, target: socket.socket) -> None:
    try:
        while content := source.recv(65536):
            target.sendall(content)
    except OSError:
        return
