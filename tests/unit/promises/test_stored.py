# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release has stored is opened. Each file below stored/ is of the release of its folder."""

from __future__ import annotations

import shutil
import types
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, store
from ansible_collections.eventstore.cluster.plugins.module_utils.files import gate
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import results
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, exchange, systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.daemon import Record
from ansible_collections.eventstore.cluster.plugins.module_utils.software import installed
from ansible_collections.eventstore.cluster.plugins.module_utils.upgrade.last_version import parse_command_version
from es_manager import jobs
from es_manager.state import State
from lab.node.log import FileLog

STORED = Path(__file__).parent / "stored"
BOOT = "00000000-0000-4000-8000-000000000000"
EVENTS = 9
LATEST = "2.1.0-dev"  # commit 7969b57d


def unit(path: Path) -> None:
    systemd.UNITS = path.parent
    assert parse_command_version(systemd.read_installed_command(path.stem)) == "3.9.4"


def drop_in(path: Path) -> None:
    systemd.UNITS = path.parents[1]
    assert parse_command_version(systemd.read_installed_command(path.parent.name.partition(".")[0])) == "3.9.4"


def pid_file(path: Path) -> None:
    record = Record.read(path)
    assert record
    assert parse_command_version(record.argv) == "3.4.0"


def nodes_of_a_manager(path: Path) -> None:
    (node,) = State(path).load()
    assert node.command[1:] == ("--config", "/srv/lab/node1/config/database.yaml")


def software(path: Path) -> None:
    assert installed.read_marker(path.read_bytes(), where="", home="").startswith("sha256:")


def log(path: Path) -> None:
    """Of the lab's node; opened twice, as the first time can change it."""
    stream, count = (b"eventstore.cluster-canary", 1) if LATEST in path.parts else (b'"orders"', EVENTS)
    for _time in range(2):
        opened = FileLog(path.parent)
        events = [entry for entry in opened.read(1, 2**20) if stream in entry.payload]
        opened.close()
        assert len(events) == count


def backup(path: Path) -> None:
    copying.require_whole(store.load(path.parent))


def data_note(path: Path) -> None:
    assert data.noted(str(path.with_suffix(""))) == "/srv/lab/node1/data"


def inventory(path: Path) -> None:
    group = yaml.safe_load(path.read_text("utf-8"))["eventstore"]
    made = plan({host: {**group["vars"], **variables} for host, variables in group["hosts"].items()})
    assert made["problems"] == []
    assert made["hosts"]["node1"]["config_dir"] == "/srv/lab/node1/config"


def jobs_of_timers(path: Path) -> None:
    """The job sends a backup of the same release, and its result follows the old note."""
    release = path.parent
    path.write_text(path.read_text("utf-8").replace("/srv/lab", str(release)))
    backups = store.Store(f"{release}/backups", "cluster1")
    name = store.load(release / "backup").name
    shutil.copytree(release / "backup", backups.path / name)
    assert jobs.main(["send", "--config", str(path)]) == 0
    assert (release / "sent").read_text() == f"{name}\n"
    assert set(results.read_results(release / "data")) == {"backup", "send"}


def result_of_a_job(path: Path) -> None:
    assert results.read_results(path.parent)["backup"]["code"] == "lease-held"


def origin_of_moved_data(path: Path) -> None:
    assert gate.survey(path.parent).foreign == []


def take_over(path: Path) -> None:
    systemd.UNITS = path.parents[1]
    service = types.SimpleNamespace(definition=types.SimpleNamespace(name="eventstore"))
    assert exchange.Others.is_barred(service)
    assert path.read_text("utf-8").partition(exchange._HELD)[2].split() == ["eventstoredb-ee"]


# The end of a path -> what opens it. The other files are read together with one of these.
OPENED: dict[str, t.Callable[[Path], None]] = {
    ".service": unit,
    "es_service.conf": drop_in,
    ".pid": pid_file,
    ".state": nodes_of_a_manager,
    ".es_distribution.json": software,
    "writer.chk": log,
    "backup.json": backup,
    ".yaml.data": data_note,
    "adopted.yml": inventory,
    "jobs.json": jobs_of_timers,
    "last-run-backup": result_of_a_job,
    "moved-from": origin_of_moved_data,
    "es_taken_over.conf": take_over,
}
TOGETHER = ("ballot.chk", "chaser.chk", "epoch.chk", "events.log", "chunk-000000.000000")
FILES = sorted(path for path in STORED.rglob("*") if path.is_file() and path.name not in TOGETHER)


@pytest.mark.parametrize("path", FILES, ids=lambda path: str(path.relative_to(STORED)))
def test_what_a_release_has_stored_is_opened(path: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procfs, "boot_id", lambda: BOOT)
    monkeypatch.setattr(procfs, "is_running", lambda _pid, _started: True)
    monkeypatch.setattr(systemd, "UNITS", systemd.UNITS)
    release = shutil.copytree(STORED / path.relative_to(STORED).parts[0], tmp_path / path.relative_to(STORED).parts[0])
    (opener,) = [each for end, each in OPENED.items() if path.name.endswith(end)]
    opener(release.joinpath(*path.relative_to(STORED).parts[1:]))
