# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures an encrypted backup repository on SeaweedFS: ``python tests/bench/repository.py [NAME ...]``.

The names are loss, space, restore, service and listing; the default is all of them. Hosts are directories, and the
steps of the playbook restore run without Ansible. Needs rclone, ``scripts/seaweedfs``, and for restore 15 GiB of disk.
Exits with 1 if a target is missed.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import json
import multiprocessing
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil
import pytest

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    layout,
    segment_list,
    segments,
    storage,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segment_cutter import Branch
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from tests.doubles import logs, memory_storage, s3_server
from tests.doubles.backup_repository import PASSPHRASE
from tests.doubles.database import Database, back_up
from tests.doubles.restores import HOSTS, Cluster
from tests.integration.lab import modern_nodes
from tests.integration.lab.nodes import until

MIB, VERSION, INTERVAL_S = 1024 * 1024, "26.1.0", 10
RUNS, SIDE_BY_SIDE = 20, 4
CHUNKS, BACKUPS, SEGMENTS = 7500, 30, 8640
LOSS_S, SPACE_RATIO, RESTORE_RATIO, CORE_SHARE = 15.0, 1.1, 1.2, 0.01
LISTING_MIB, LISTINGS = 200.0, 50
ENVIRONMENT = {**os.environ, "PYTHONPATH": f"{ROOT / 'collections'}:{ROOT}"}
_PACKAGE = "ansible_collections.eventstore.cluster.plugins.module_utils.recovery"


def begin_repository(server: s3_server.Server, folder: Path) -> storage.Repository:
    """Begin a repository that is named after a folder, and write its settings there."""
    settings = Settings(f"store:bench/{folder.name}", {"store": server.remote}, PASSPHRASE)
    folder.mkdir(exist_ok=True)
    (folder / "repository.json").write_text(settings.to_text())
    return storage.open_repository(settings, "orders", creates=True)


@contextlib.contextmanager
def open_empty_hosts(folder: Path, repository: storage.Repository) -> t.Iterator[Cluster]:
    """Yield three empty hosts that sync their files, and fail if a file passes through the controller."""
    syncs = {name: getattr(os, name) for name in ("fsync", "fdatasync")}
    with pytest.MonkeyPatch.context() as patch, tempfile.TemporaryDirectory(dir=folder) as hosts:
        cluster = Cluster(Path(hosts), patch)
        cluster.use_repository(repository.rclone.settings)
        for name, sync in syncs.items():
            patch.setattr(os, name, sync)
        patch.setattr(transfer, "copy_pieces", lambda *_any: pytest.fail("a file went through the controller"))
        yield cluster


class Site:
    """Three stand-ins with TLS, each with the service of continuous backup. ``acknowledged``: when each write was."""

    def __init__(self, server: s3_server.Server, folder: Path, program: Path, number: int) -> None:
        self.repository, self._folder = begin_repository(server, folder), folder
        self.nodes = modern_nodes.ModernNodes(program, folder, [f"127.0.{150 + number}.{n}" for n in (1, 2, 3)])
        self.nodes.environment["LAB_CHUNK_BYTES"] = str(8 * MIB)  # no run fills one, which would hasten an upload
        self.nodes.secure()
        self.services: dict[int, psutil.Popen] = {}
        self.acknowledged: list[float] = []
        self.start_s = 0.0  # from the start of the services to the first upload

    def start(self) -> None:
        """Start the nodes, back one up, and write until the services have begun their work."""
        self.nodes.start()
        self.nodes.wait_healthy()
        self.write(1)
        db = self._folder / f"{self.nodes.leader()}/db"
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        upload.upload_backup(self.repository, back_up(db, self._folder / "backups", now, VERSION))
        for number, ip in self.nodes.ips.items():
            home, endpoint = self._folder / str(number), {"name": "node", "address": f"{ip}:2113", "server_name": ip}
            cluster = {"name": "orders", "cluster_size": 3, "endpoints": [endpoint], "tls": {"ca": f"{home}/certs/ca"}}
            jobs = {"cluster": cluster, "nodes": [{"name": "node", "data": f"{home}/db"}], "units": "bench"}
            jobs |= {"schedules": {"continuous": f"{INTERVAL_S}s"}, "repository": f"{self._folder}/repository.json"}
            (home / "jobs.json").write_text(json.dumps(jobs))
            command = [sys.executable, "-m", "es_manager", "job", "continuous", f"--config={home}/jobs.json"]
            with (home / "journal").open("wb") as journal:
                self.services[number] = psutil.Popen(command, env=ENVIRONMENT, stdout=journal, stderr=journal)

        def has_uploaded() -> bool:
            said = [path.read_text() for path in self._folder.glob("*/journal")]
            self.start_s = time.monotonic() - began
            assert self.start_s < 120, said
            return any("the committed log is in the repository" in text for text in said)

        began = time.monotonic()
        while not has_uploaded():
            self.write(1)

    def write(self, seconds: float) -> None:
        """Append about five events a second, each until it is acknowledged."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            until("a write", functools.partial(self._append, str(uuid.uuid4())))
            self.acknowledged.append(time.monotonic())
            time.sleep(0.2)  # the rate of the writer

    def _append(self, event_id: str) -> bool:
        stream = f"event-{len(self.acknowledged)}_"
        return self.nodes.write(1, event_id, stream, user=modern_nodes.ADMIN).status == 201

    def destroy(self) -> None:
        """Kill all processes, and delete the hosts' files."""
        for service in self.services.values():
            for process in (*service.children(recursive=True), service):
                with contextlib.suppress(psutil.NoSuchProcess):
                    process.kill()
            service.wait()
        self.nodes.close()
        for number in self.nodes.ips:
            shutil.rmtree(self._folder / str(number))


def measure_loss(server: s3_server.Server, folder: Path) -> bool:
    """Destroy all hosts under a writer, at moments spread over one interval, and restore on an empty one."""
    program = modern_nodes.build(VERSION, folder)

    def destroy_under_writer(number: int) -> Site:
        site = Site(server, folder / f"loss-{number}", program, number)
        try:
            site.start()
            site.write(INTERVAL_S * (2 + number / RUNS))
        finally:
            site.destroy()
        return site

    with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        sites = list(pool.map(destroy_under_writer, range(RUNS)))
    losses = []
    for site in sites:
        with open_empty_hosts(folder, site.repository) as cluster:
            cluster.plan(backup="latest")
            for step in ("stage", "replace"):  # the other hosts would get the same files
                cluster.run(step, HOSTS[:1])
            kept = len(found := cluster.read_streams(HOSTS[0]))
        assert kept
        assert found == [f"event-{number}" for number in range(kept)]
        losses.append(site.acknowledged[-1] - site.acknowledged[kept - 1])
    print("seconds until the first upload:", *(f"{site.start_s:.0f}" for site in sites))
    print("seconds of acknowledged events lost:", *(f"{each:.1f}" for each in losses))
    print(f"median {statistics.median(losses):.1f} s, worst {max(losses):.1f} s (at most {LOSS_S:g})")
    return max(losses) <= LOSS_S


def measure_service(server: s3_server.Server, folder: Path) -> bool:
    """Count the processor time of each host's service and its rclone, and the requests while the log is idle."""
    requests: list[s3_server.Request] = []
    shares, counts = [], []
    with s3_server.relay(server, requests) as relay:
        site = Site(relay, folder / "service", modern_nodes.build(VERSION, folder), RUNS)
        try:
            site.start()
            for name, spend in {"under a writer": site.write, "idle": time.sleep}.items():
                spend(2 * INTERVAL_S)
                requests.clear()
                before = {number: count_processor_seconds(each) for number, each in site.services.items()}
                spend(12 * INTERVAL_S)
                used = {n: (count_processor_seconds(site.services[n]) - before[n]) / (12 * INTERVAL_S) for n in before}
                shares += used.values()
                counts.append(collections.Counter(each.method for each in requests))
                leader = used.pop(site.nodes.leader())
                print(f"{name}: leader {leader:.2%} of a core, follower {max(used.values()):.2%}; {dict(counts[-1])}")
        finally:
            site.destroy()
    return max(shares) < CORE_SHARE and counts[0]["PUT"] > 0 and counts[1]["PUT"] == 0


def count_processor_seconds(process: psutil.Process) -> float:
    """Add up the time of a process and of its children, both running and ended."""
    return float(sum(sum(each.cpu_times()[:4]) for each in (process, *process.children(recursive=True))))


def measure_space(server: s3_server.Server, folder: Path) -> bool:
    """Upload daily backups of a log that grows by 2.3 chunks a day, and add up the objects as the server has them."""
    repository, database, active = begin_repository(server, folder), Database(folder / "data", MIB), 0
    database.write(500)
    database.begin_epoch(memory_storage.DATABASE)
    database.add_table()
    for day in range(BACKUPS):
        database.write(int(2.3 * MIB))
        active += database.writer % MIB
        upload.upload_backup(repository, back_up(database.path, folder / "backups", memory_storage.format_day(day)))
    assert len(repository.list_names()) == BACKUPS
    stored = json.loads(repository.rclone.run("size", "--json", f"{repository.rclone.location}/"))["bytes"]
    ratio = (stored - active) / database.writer
    print(f"a log of {database.writer / MIB:.1f} MiB takes {stored / MIB:.1f} MiB, {active / MIB:.1f} in active chunks")
    print(f"without these, {ratio:.3f} times the log (at most {SPACE_RATIO})")
    return bool(ratio <= SPACE_RATIO)


def measure_restore(server: s3_server.Server, folder: Path) -> bool:
    """Restore 2 GiB on three hosts at once, after three ``rclone copy`` of the same objects."""
    repository, writer = begin_repository(server, folder), logs.Writer(folder / "db", chunk_size=256 * MIB)
    writer.elect()
    while writer.position < 2047 * MIB:
        writer.write(b"orders", data=os.urandom(MIB // 4))
    upload.upload_backup(repository, back_up(writer.close(), folder / "backups", "20261218T201501Z", VERSION))
    shutil.rmtree(folder / "backups")
    os.sync()
    began, source = time.monotonic(), repository.rclone.remote(f"{layout.OBJECTS}/")
    with ThreadPoolExecutor(len(HOSTS)) as pool:
        list(pool.map(lambda host: repository.rclone.run("copy", source, f"{folder}/plain/{host}"), HOSTS))
    copied = time.monotonic() - began
    subprocess.run(["/bin/sync", *folder.glob("plain/*/*")], check=True)
    synced = time.monotonic() - began
    shutil.rmtree(folder / "plain")
    os.sync()
    with open_empty_hosts(folder, repository) as cluster:
        began = time.monotonic()
        cluster.plan(backup="latest")
        planned = time.monotonic() - began
        stage_at_once(cluster)
        cluster.complete()
        restored = time.monotonic() - began
        assert [sum_chunks(db) for db in cluster.db.values()] == [sum_chunks(writer.directory)] * 3
    print(f"rclone {copied:.1f} s, with sync {synced:.1f} s; the restore {restored:.1f} s, its plan {planned:.1f} s")
    print(f"{restored / copied:.2f} times rclone (at most {RESTORE_RATIO}), {restored / synced:.2f} times with sync")
    return restored / copied <= RESTORE_RATIO


def stage_at_once(cluster: Cluster) -> None:
    """Run the step that downloads in a process for each host, as Ansible does."""
    forks = [multiprocessing.get_context("fork").Process(target=cluster.run, args=("stage", [host])) for host in HOSTS]
    for fork in forks:
        fork.start()
    for fork in forks:
        fork.join()
    assert [fork.exitcode for fork in forks] == [0] * 3


def sum_chunks(db: Path) -> bytes:
    return subprocess.check_output(["/usr/bin/cksum", *sorted(path.name for path in db.glob("chunk-*"))], cwd=db)


def make_large_repository(folder: Path) -> dict[str, bytes]:
    """Return daily backups and a segment for each interval, all in one epoch. The chunks before them are tiny."""
    writer = logs.Writer(folder, chunk_size=MIB // 4, step=INTERVAL_S * logs.SECOND)
    writer.time = memory_storage.count_ticks(0) - (CHUNKS + 2) * INTERVAL_S * logs.SECOND
    writer.elect()
    for _chunk in range(CHUNKS):
        writer._make_room(MIB)
        writer.write(b"orders")
    epoch, files, directories = Log(writer.close()).epochs[0], dict[str, bytes](), segment_list.Directories([])
    for day in range(BACKUPS):
        start, contents = writer.position, [path.read_bytes() for path in sorted(folder.glob("chunk-*"))]
        made = memory_storage.make_manifest(day, contents, sequence=day + 1, position=start, database=epoch.id)
        made.backup.epoch, made.epoch_id = 0, epoch.id
        files |= {memory_storage.locate(content): content for content in contents}
        files[layout.locate_manifest(made.backup.name)] = made.to_bytes()
        positions = [writer.write(b"orders", data=bytes(130)) for _segment in range(SEGMENTS)]
        branch = Branch(Log(writer.close()))
        for position in positions:
            while start <= position:
                chunk = branch.log.find_chunk(start)
                piece = chunk and branch.cut_piece(chunk, start, position)
                assert piece
                content = piece.content.to_bytes()
                of_epoch = (epoch.id, 0, epoch.id, segments.NO_EPOCH, 0)
                segment = directories.place(
                    segments.Segment("", len(content), *of_epoch, start, piece.end, piece.ticks, 0)
                )
                directories.add(segment)
                files[segment.path], start = content, piece.end
    writer.write(b"not-uploaded")
    writer.close()
    return files


def measure_listing(server: s3_server.Server, folder: Path) -> bool:
    """Start the service, list, plan and expire in a repository that is a month old, each in a process of its own."""
    for path, content in make_large_repository(folder / "db").items():
        (folder / "files" / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / "files" / path).write_bytes(content)
    rclone = begin_repository(server, folder).rclone
    rclone.run("copy", "--no-check-dest", "--transfers=16", str(folder / "files"), rclone.remote(""))
    prologue = (
        f"from {_PACKAGE}.repository import expiry, node_upload\n"
        f"from {_PACKAGE}.restore.stored import stored_task as task\n"
        f"given = task.Access('orders', '{folder}/repository.json', 'orders')\n"
        "def connect(): return node_upload.open_stored(given.settings_file, 'orders')\n"
    )
    operations = {
        "first upload": f"from {_PACKAGE}.jobs import continuous as job\n"
        "role = job.Role(True, job.Term('', ''), None)\n"
        f"service = job.Uploader(job.Path('{folder}/db'), lambda: role, connect, print)\n"
        "outcome = service.run_round(); service.close(); assert not outcome.code, outcome",
        "backups": "stored = task.check_stored(given); assert stored['spans'] and not stored['lost']",
        "planning": "stored = task.list_stored(given); assert not stored['doubt']\n"
        "found = task.describe_stored(given, stored['latest']); assert 'not-uploaded' in str(found)",
        "expiry": f"done = expiry.expire(connect(), {BACKUPS - 2}); assert done.backups, done",
    }
    requests: list[s3_server.Request] = []
    is_met = True
    with s3_server.relay(server, requests) as relay:
        begin_repository(relay, folder)
        for name, code in operations.items():
            requests.clear()
            seconds, mib = watch([sys.executable, "-c", prologue + code])
            listings = sum("prefix=" in each.path for each in requests)
            print(
                f"{name}: {seconds:.1f} s, {mib:.0f} MiB with rclone, {listings} listings in {len(requests)} requests"
            )
            is_met &= name == "expiry" or (mib <= LISTING_MIB and listings <= LISTINGS)
            is_met &= name != "first upload" or seconds <= INTERVAL_S + 5
    return is_met


def watch(command: list[str]) -> tuple[float, float]:
    """Run a command. Return its seconds, and the most MiB that it and its children were seen to hold together."""
    began, peak = time.monotonic(), 0
    with psutil.Popen(command, env=ENVIRONMENT) as process:
        while process.poll() is None:
            with contextlib.suppress(psutil.NoSuchProcess):
                # A child that has yet to become rclone shows its parent's memory.
                family = [process, *(each for each in process.children() if each.name() == "rclone")]
                peak = max(peak, sum(each.memory_info().rss for each in family))
            time.sleep(0.05)  # between two samples of the memory
    assert process.returncode == 0
    return time.monotonic() - began, peak / MIB


def main() -> int:
    measures = {"loss": measure_loss, "space": measure_space, "restore": measure_restore}
    measures |= {"service": measure_service, "listing": measure_listing}
    names, missed = sys.argv[1:] or list(measures), []
    if not (s3_server.WEED and shutil.which("rclone") and set(names) <= set(measures)):
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as top, s3_server.serve(Path(top)) as server:
        server.make_bucket("bench")
        for name in names:
            with tempfile.TemporaryDirectory(prefix=name) as folder:
                missed += [] if measures[name](server, Path(folder)) else [name]
    print(f"missed: {', '.join(missed)}" if missed else "all targets are met")
    return int(bool(missed))


if __name__ == "__main__":
    sys.exit(main())
