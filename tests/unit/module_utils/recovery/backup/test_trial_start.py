# SPDX-License-Identifier: GPL-3.0-or-later
"""A trial start cannot harm the backup or the live data, and marks a backup as failed only for its own faults."""

from __future__ import annotations

import errno
import io
import itertools
import os
import signal
import ssl
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common import wait
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Result
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.state_files import Owner
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store, trial_start
from tests.doubles.database import TABLE, Database, back_up

COMPLETE = "db/chunk-000000.000000"
NETWORK = "/proc/thread-self/ns/net"


class Trial:
    """A backup, and the imitated process of a node. ``exits``: the exit codes of its first starts."""

    pid = 2**30  # more than Linux gives to any process

    def __init__(self, path: Path) -> None:
        database = Database(path / "db")
        database.write(1500)
        database.add_table()
        self.backup = back_up(database.path, path / "backups", "1")
        self.backups, self.scratch = store.Store.around(self.backup.path), self.backup.path.parent / trial_start.SCRATCH
        self.exits: list[int] = []
        self.signals: list[int] = []
        self.output, self.ends_with, self.child_ends_with = b"", signal.SIGTERM, signal.SIGTERM
        self.answers = {"/info": Result(b'{"state": "leader"}')}
        self.work: t.Callable[[], object] = int

    def start(self, arguments: list[str], **how: t.Any) -> Trial:
        self.command, self.network = arguments, os.readlink(NETWORK)
        self.how, self.config, self.stdin = how, Path(arguments[-1]), io.BytesIO()
        self.returncode = self.exits.pop(0) if self.exits else None
        self.signals.clear()
        how["stdout"].write(self.output)
        self.work()
        return self

    def poll(self) -> int | None:
        return 0 if self.ends_with in self.signals else self.returncode

    def verify(self) -> str:
        return trial_start.verify_backup(self.backup, trial_start.Software("bin/node", "26.1.0"), 1)

    def refuse(self, text: str) -> bool:
        """Expect an error, and tell whether the backup was marked as failed."""
        with pytest.raises(ServiceError, match=text):
            self.verify()
        status = self.backups.read_status(self.backup.name)
        assert (status.verified, self.scratch.exists()) == (None, False)
        self.backups.forget(self.backup.name)
        return bool(status.failed)


@pytest.fixture
def trial(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Trial:
    monkeypatch.setattr(os, "fsync", int)
    monkeypatch.setattr(procfs, "all_pids", list)
    made = Trial(tmp_path)
    clock = SimpleNamespace(monotonic=itertools.count(0, 100).__next__, process_time=float, sleep=float)
    monkeypatch.setattr(wait, "time", clock)
    monkeypatch.setattr(trial_start.programs, "Program", made.start)
    monkeypatch.setattr(trial_start.resource, "setrlimit", lambda *_given: None)
    monkeypatch.setattr(trial_start, "_send_request", lambda request, *_tls: made.answers[request.path])
    monkeypatch.setattr(os, "killpg", lambda _group, number: made.signals.append(number))
    monkeypatch.setattr(procfs, "list_process_group", lambda pid: [] if made.child_ends_with in made.signals else [pid])
    return made


def test_a_second_start_can_verify_a_backup_and_clears_its_failure(trial: Trial) -> None:
    trial.backups.note_failure(trial.backup.name)
    trial.exits = [1]
    assert trial.verify() == ""
    status = trial.backups.read_status(trial.backup.name)
    assert (bool(status.verified), status.failed, trial.scratch.exists()) == (True, None, False)
    assert (trial.signals, trial.stdin.closed, trial.how["start_new_session"]) == ([signal.SIGTERM], True, True)


def test_retention_cannot_delete_a_backup_during_its_trial(trial: Trial) -> None:
    trial.work = lambda: trial.backups.remove(trial.backup)
    assert trial.verify() == ""


@pytest.mark.parametrize("who", ["ends_with", "child_ends_with"])
def test_a_process_that_does_not_stop_is_killed(trial: Trial, who: str) -> None:
    setattr(trial, who, signal.SIGKILL)
    trial.verify()
    assert trial.signals == [signal.SIGTERM, signal.SIGKILL]


def test_only_a_node_that_rejects_the_data_fails_the_backup(trial: Trial) -> None:
    trial.answers["/info"] = Result(b'{"state": "unknown"}')
    assert not trial.refuse("has not become ready")
    trial.answers["/info"] = Result(b'{"state": "leader"}')
    trial.exits = [127, -9, -15, 1, 1]
    assert not trial.refuse("cannot be run")
    assert not trial.refuse("it was killed")
    assert not trial.refuse("it was killed")
    assert trial.refuse("exited with code 1")
    trial.exits, trial.output = [-6] * 3, b"No valid ICU package\n" + b"   at System.Frame()\n" * 130
    assert not trial.refuse("with an empty database too.*ICU")
    trial.exits, trial.output = [1], b"No space left on device" + bytes(2000)
    assert not trial.refuse("lacks the resources")


def test_a_server_that_is_not_installed_is_named(tmp_path: Path) -> None:
    trial, program = Trial(tmp_path), str(tmp_path / "26.1.0/kurrentd")
    with pytest.raises(ServiceError, match=r"cannot be run(?s:.*)Check that this version is installed") as caught:
        trial_start.verify_backup(trial.backup, trial_start.Software(program, "26.1.0"), 30)
    assert (caught.value.where, trial.backups.read_status(trial.backup.name).failed) == (program, None)


def test_a_host_that_lacks_the_key_or_the_version_or_its_share_does_not_fail_the_backup(trial: Trial) -> None:
    trial.exits, trial.backup.keys = [1, 1], {"1": ""}
    assert not trial.refuse("master key")
    trial.exits, trial.backup.keys, trial.backup.version = [1, 1], {}, "26.2.0"
    assert not trial.refuse("later version")
    stale = OSError(errno.ESTALE, "Stale file handle")
    with (
        mock.patch.object(trial_start.contents, "read_positions", side_effect=stale),
        pytest.raises(OSError, match="Stale"),
    ):
        trial.verify()
    assert not trial.backups.read_status(trial.backup.name).failed


def test_the_node_gets_the_variables_of_its_runtime_but_not_the_heap_of_production() -> None:
    needed = {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "LD_LIBRARY_PATH": "/opt/icu"}
    environment = {**needed, "DOTNET_GCHeapHardLimit": "1", "HTTPS_PROXY": "secret"}
    given = trial_start._build_environment(trial_start.Software("node", "26.1.0", environment=environment))
    assert given.items() & environment.items() == needed.items()


def test_a_node_that_drops_a_part_of_the_log_or_changes_the_backup_fails_it(trial: Trial) -> None:
    trial.work = lambda: [it.write_bytes((1499).to_bytes(8, "little")) for it in trial.scratch.glob("db/writer.chk")]
    assert trial.refuse("goes up to 1499")
    trial.work = lambda: os.utime(trial.scratch / COMPLETE, (0, 0))
    assert trial.refuse("has changed files")


def test_no_node_is_started_with_damaged_files(trial: Trial) -> None:
    (trial.backup.path / "db/chunk-000009.000000").touch()
    assert trial.refuse("would stop the start")
    (trial.backup.path / "db/truncate.chk").write_bytes(bytes(8))
    assert trial.refuse("is corrupt")


def test_the_last_acknowledged_event_must_be_there_if_the_node_tells(trial: Trial) -> None:
    trial.backup.event = "/streams/s/0 its-id"
    trial.answers["/streams/s/0"] = Result(b"another", status=200)
    assert trial.refuse("does not have the event")
    trial.answers["/streams/s/0"] = Result(status=401)
    assert "could not be read" in trial.verify()
    trial.answers["/streams/s/0"] = Result(b"its-id", status=200)
    assert trial.verify() == ""


@pytest.mark.parametrize("is_owner", [True, False])
def test_only_files_that_the_node_can_read_and_never_writes_are_linked(
    trial: Trial, monkeypatch: pytest.MonkeyPatch, is_owner: bool
) -> None:
    owner, given = (os.geteuid() + (not is_owner), 7), {}
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(os, "chown", lambda path, *ids: given.update({path: ids}))
    monkeypatch.setattr(trial_start, "_require_access", lambda *_given: None)
    trial_start.fill(trial.scratch, trial.backup, owner)
    linked = {trial.scratch / name for name in trial.backup.files if (trial.scratch / name).stat().st_nlink > 1}
    assert linked == ({trial.scratch / COMPLETE, trial.scratch / "index" / TABLE} if is_owner else set())
    assert given == dict.fromkeys({trial.scratch, *trial.scratch.rglob("*")} - linked, owner)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
@pytest.mark.parametrize(("owners", "expected"), [((4321, 4321), 4321), ((4321,), 4321), ((0,), 65534), ((), 65534)])
def test_a_backup_that_root_has_copied_is_not_started_as_root(
    trial: Trial, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, owners: tuple[int, ...], expected: int
) -> None:
    """``owners``: of the host's data directory and of its writer.chk, as far as they exist."""
    monkeypatch.setattr(trial_start.accounts, "is_denied", lambda *_given: False)
    for path, owner in zip((tmp_path / "live", tmp_path / "live/writer.chk"), owners):
        path.touch() if path.suffix else path.mkdir()
        os.chown(path, owner, owner)
    trial_start.verify_backup(trial.backup, trial_start.Software("node", "26.1.0", {"Db": f"{tmp_path}/live"}), 1)
    assert (trial.how["user"], trial.how["group"]) == (expected, expected)
    assert {path.stat().st_uid for path in trial.backup.path.rglob("*")} == {0}


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
@pytest.mark.parametrize("reason", ["would run as root", "cannot enter"])
def test_no_node_starts_where_only_root_could_work(
    trial: Trial, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, reason: str
) -> None:
    if "root" in reason:
        monkeypatch.setattr(os, "chown", lambda *_given: None)  # as on an SMB share
    tmp_path.chmod(0o700)
    with pytest.raises(ServiceError, match=reason):
        trial_start.verify_backup(trial.backup, trial_start.Software("node", "26.1.0", {"Db": f"{tmp_path}/live"}), 1)
    assert not hasattr(trial, "how")
    assert not trial.backups.read_status(trial.backup.name).failed


@pytest.fixture
def live(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> trial_start.Software:
    """A host whose data belong to an account, and whose backups are on a share on which chown has no effect."""
    chown, data = os.chown, tmp_path / "live"
    data.mkdir()
    chown(data, 4321, 4321)
    monkeypatch.setattr(os, "chown", lambda path, *ids: data in path.parents and chown(path, *ids))
    monkeypatch.setattr(trial_start.accounts, "is_denied", lambda *_given: False)
    return trial_start.Software("node", "26.1.0", {"Db": str(data)})


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
def test_a_backup_on_a_share_of_root_is_tried_on_the_data_disk(trial: Trial, live: trial_start.Software) -> None:
    data = Path(live.options["Db"])
    (data / ".proof/db").mkdir(parents=True)  # of a run that was killed
    assert trial_start.verify_backup(trial.backup, live, 1) == ""
    assert (trial.how["user"], trial.config.parent) == (4321, data / ".proof")
    assert (os.listdir(data), trial.scratch.exists()) == ([], False)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
def test_the_copy_leaves_room_on_the_data_disk(trial: Trial, live: trial_start.Software) -> None:
    free = SimpleNamespace(f_bavail=trial_start.node_copy.RESERVE_BYTES + trial.backup.size, f_frsize=1)
    with mock.patch.object(os, "statvfs", return_value=free), pytest.raises(ServiceError, match=r"space.*uid=4321"):
        trial_start.verify_backup(trial.backup, live, 1)
    assert (os.listdir(live.options["Db"]), trial.backups.read_status(trial.backup.name).failed) == ([], None)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
def test_a_share_that_gives_all_files_to_another_account_is_used(trial: Trial, monkeypatch: pytest.MonkeyPatch) -> None:
    """As NFS does with root_squash. The node runs as the owner of its directory."""
    chown = os.chown
    monkeypatch.setattr(os, "chown", lambda path, *_ids: chown(path, 4321, 4321))
    monkeypatch.setattr(trial_start.accounts, "is_denied", lambda _path, name, _group: name != "4321")
    trial_start.fill(trial.scratch, trial.backup, (1234, 1234))
    assert (trial.scratch / COMPLETE).exists()


def test_a_user_other_than_root_also_gets_links(trial: Trial) -> None:
    """Such a user gives no file away, so the owner is that of this process."""
    trial_start.fill(trial.scratch, trial.backup, Owner())
    linked = {name for name in trial.backup.files if (trial.scratch / name).samefile(trial.backup.path / name)}
    assert linked == {COMPLETE, f"index/{TABLE}"}


@pytest.mark.parametrize(("has_tls", "user"), [(False, 0), (True, 1234)])
def test_the_node_gets_neither_the_live_data_nor_its_peers_nor_root(
    trial: Trial, monkeypatch: pytest.MonkeyPatch, has_tls: bool, user: int
) -> None:
    trial_start.fill(trial.scratch, trial.backup, (os.geteuid(), os.getegid()))
    (trial.scratch / "node.yaml").touch(0o600)
    limits, owner = [], trial.scratch.stat()
    monkeypatch.setattr(os, "geteuid", lambda: user)
    monkeypatch.setattr(trial_start.resource, "getrlimit", lambda _kind: (1024, 2**21 if user else 4096))
    monkeypatch.setattr(trial_start.resource, "setrlimit", lambda _kind, limit: limits.append(limit))
    live = {"Db": "/live", "Index": "/live", "GossipSeed": "peer", "CertificateFile": "crt", "Transform": "aes"}
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if has_tls else None
    with trial_start.run_as_leader(trial.scratch, trial.backup, trial_start.Software("node", "26.1.0", live), 1, tls):
        options = yaml.safe_load(trial.config.read_text())
    assert (options["Db"], options["Index"]) == (f"{trial.scratch}/db", f"{trial.scratch}/index")
    assert (options["Transform"], options["ChunkSize"], "GossipSeed" in options) == ("aes", 1000, False)
    assert ("CertificateFile" in options, "Insecure" in options) == (has_tls, not has_tls)
    account = [trial.how[name] for name in ("user", "group", "extra_groups")]
    assert account == ([None] * 3 if user or not owner.st_uid else [owner.st_uid, owner.st_gid, []])
    assert ("--reuid=65533" in trial.command) == (not user and not owner.st_uid)
    assert (trial.config.stat().st_mode & 0o777, limits[0][0]) == (0o644, 2**20)


def test_an_old_node_gets_only_its_own_variables_and_lets_the_event_be_read() -> None:
    software = trial_start.Software("node", "5.0.11", environment={"OTHER_TRANSFORM": "x", "EVENTSTORE_DB": "/live"})
    assert trial_start._build_environment(software) == {"EVENTSTORE_DISABLE_FIRST_LEVEL_HTTP_AUTHORIZATION": "true"}


def test_an_old_node_gets_no_option_that_it_would_refuse(trial: Trial) -> None:
    trial_start.fill(trial.scratch, trial.backup, (os.geteuid(), os.getegid()))
    with trial_start.run_as_leader(trial.scratch, trial.backup, trial_start.Software("node", "5.0.11"), 1):
        assert "ChunkSize" not in trial.config.read_text()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away, and creates networks")
def test_the_node_of_a_database_of_root_has_its_own_account_and_network(trial: Trial) -> None:
    owners: dict[str, int] = {}
    trial.work = lambda: owners.update({it: (trial.scratch / it).stat().st_uid for it in ("db/writer.chk", COMPLETE)})
    os.chown(trial.backup.path / COMPLETE, 65533, 65533)  # as a killed run leaves it
    trial.verify()
    assert (owners, "--reuid=65533" in trial.command) == ({"db/writer.chk": 65533, COMPLETE: 65533}, True)
    assert trial.network != os.readlink(NETWORK)
    assert {path.stat().st_uid for path in trial.backup.path.rglob("*")} == {0}


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
@pytest.mark.parametrize(("account", "owner"), [("65533", 0), ("eventstore", 65533)])
def test_root_takes_back_the_files_that_a_killed_run_has_lent(
    trial: Trial, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, account: str, owner: int
) -> None:
    """The files stay with an account that has the stranger's number."""
    trial.scratch.mkdir()
    os.link(trial.backup.path / COMPLETE, trial.scratch / "chunk")
    (tmp_path / "index").mkdir()
    (trial.scratch / "index").symlink_to(tmp_path / "index")
    lent = [trial.backup.path / COMPLETE, tmp_path / "index"]
    for path in lent:
        os.chown(path, 65533, -1)
    monkeypatch.setattr(trial_start.accounts, "get_user_name", lambda _uid: account)
    trial_start.clear(trial.scratch)
    assert ([path.stat().st_uid for path in lent], trial.scratch.exists()) == ([owner, owner], False)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
def test_no_node_runs_as_root_where_its_files_cannot_be_lent(trial: Trial, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "chown", lambda *_given, **_named: None)
    assert not trial.refuse("would run as root")
    assert not hasattr(trial, "how")


@pytest.mark.skipif(os.geteuid() != 0, reason="only root changes its account")
def test_root_loads_no_library_of_the_node(trial: Trial) -> None:
    software = trial_start.Software("node", "26.1.0", environment={"LD_LIBRARY_PATH": "/opt/icu"})
    trial_start.verify_backup(trial.backup, software, 1)
    assert "LD_LIBRARY_PATH" not in trial.how["env"]
    assert trial.command[-5:-2] == ["env", "LD_LIBRARY_PATH=/opt/icu", "node"]


def test_without_a_private_network_a_node_needs_a_login_or_consent(trial: Trial, monkeypatch) -> None:
    monkeypatch.setattr(trial_start.confinement, "enter_private_network", mock.Mock(side_effect=ServiceError("no")))
    assert not trial.refuse("every account(?s:.*)expose_test_node=true")
    assert not hasattr(trial, "how")
    assert trial_start.verify_backup(trial.backup, trial_start.Software("node", "26.1.0", may_be_exposed=True), 1) == ""
    trial_start.fill(trial.scratch, trial.backup, Owner())
    software, tls = trial_start.Software("node", "26.1.0", {"CertificateFile": "crt"}), ssl.create_default_context()
    with trial_start.run_as_leader(trial.scratch, trial.backup, software, 1, tls):
        assert "Insecure" not in trial.config.read_text()


def test_a_node_that_needs_the_network_for_its_licence_needs_consent() -> None:
    software = trial_start.Software("node", "26.2.0")
    trial_start.require_privacy(software)
    trial_start.require_privacy(software._replace(may_be_exposed=True), is_cluster=True)
    with pytest.raises(ServiceError, match="licence"):
        trial_start.require_privacy(software, is_cluster=True)
