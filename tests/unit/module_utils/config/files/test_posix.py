# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import os
import shutil
import stat
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible.module_utils import basic

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files import journal, posix
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files.posix import write_text
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files.wanted import Desired, merge_results
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.atomic import read_text


@pytest.fixture
def module(tmp_path, module_args):
    with module_args({"_ansible_remote_tmp": str(tmp_path)}):
        yield basic.AnsibleModule(argument_spec={})


def names(directory):
    return sorted(path.name for path in directory.iterdir() if not path.name.startswith("ansible-moduletmp"))


def test_read_keeps_line_ends(tmp_path):
    path = tmp_path / "a"
    path.write_bytes("é\r\nb\n".encode())
    assert read_text(str(path)) == "é\r\nb\n"


def test_read_nothing(tmp_path):
    assert read_text(str(tmp_path / "missing")) is None
    assert read_text(str(tmp_path / "no" / "such" / "directory")) is None


def test_read_refuses_a_directory(tmp_path):
    with pytest.raises(ConfigError, match=f"{tmp_path}: expected a file, found a directory"):
        read_text(str(tmp_path))


def test_read_refuses_what_is_no_regular_file():
    with pytest.raises(ConfigError, match="/dev/null: expected a file, found something other than a regular file"):
        read_text("/dev/null")


def test_read_refuses_what_is_no_text(tmp_path):
    path = tmp_path / "a"
    path.write_bytes(b"abc\xff\xfe")
    with pytest.raises(ConfigError, match=f"{path}: byte 4 is not UTF-8 text"):
        read_text(str(path))


def test_read_below_a_file(tmp_path):
    path = tmp_path / "a"
    path.touch()
    with pytest.raises(ConfigError, match="cannot be read: Not a directory"):
        read_text(str(path / "b"))


def test_write_a_new_file(tmp_path, module):
    path = tmp_path / "a"
    old = os.umask(0o027)
    try:
        assert write_text(module, str(path), "é\r\n", backup=True) is None
    finally:
        os.umask(old)
    assert path.read_bytes() == "é\r\n".encode()
    assert stat.S_IMODE(path.stat().st_mode) == 0o640
    assert names(tmp_path) == ["a"]


def test_write_replaces_in_one_step_and_keeps_the_mode(tmp_path, module):
    path = tmp_path / "a"
    path.write_text("old")
    path.chmod(0o604)
    with path.open() as reader:
        assert write_text(module, str(path), "new", backup=False) is None
        assert reader.read() == "old"
    assert path.read_text() == "new"
    assert stat.S_IMODE(path.stat().st_mode) == 0o604
    assert names(tmp_path) == ["a"]


def test_write_keeps_a_backup(tmp_path, module):
    path = tmp_path / "a"
    path.write_text("old")
    backup = write_text(module, str(path), "new", backup=True)
    with open(backup) as file:
        assert file.read() == "old"
    assert path.read_text() == "new"


def test_write_follows_a_link(tmp_path, module):
    target = tmp_path / "target"
    target.write_text("old")
    link = tmp_path / "link"
    link.symlink_to(target)
    write_text(module, str(link), "new", backup=False)
    assert link.is_symlink()
    assert target.read_text() == "new"


def test_write_without_a_directory_leaves_nothing(tmp_path, module):
    with pytest.raises(ConfigError, match="cannot be written: No such file or directory"):
        write_text(module, str(tmp_path / "no" / "a"), "new", backup=False)
    assert names(tmp_path) == []


def test_a_move_that_fails_leaves_the_old_file_and_no_other(tmp_path, module, monkeypatch):
    path = tmp_path / "a"
    path.write_text("old")

    def fail(_source, _target):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(module, "atomic_move", fail)
    with pytest.raises(ConfigError, match=f"{path}: cannot be written: No space left on device"):
        write_text(module, str(path), "new", backup=False)
    assert path.read_text() == "old"
    assert names(tmp_path) == ["a"]


@pytest.fixture
def task() -> mock.Mock:
    """A module that moves files, but only records their wanted attributes and its warnings."""
    found = mock.Mock(params={"backup": False, "force": True}, check_mode=False, _diff=False, atomic_move=os.replace)
    found.load_file_common_arguments = lambda params, **_path: {"mode": None, "group": None, **params}
    found.set_fs_attributes_if_different.side_effect = lambda _wanted, changed, **_diff: changed
    return found


def desire(path: Path, *, changed: bool = True, **more: t.Any) -> Desired:
    return Desired(str(path), "new", {"changed": changed}, "", "", **more)


@pytest.mark.parametrize(("changed", "check"), [(False, False), (True, True)])
def test_a_file_is_not_touched_without_a_change_or_in_a_dry_run(
    tmp_path: Path, task: mock.Mock, changed: bool, check: bool
) -> None:
    (tmp_path / "a").write_text("old")
    task.check_mode = check
    with mock.patch("os.fsync") as sync:
        assert posix.replace(task, [desire(tmp_path / "a", changed=changed)]) == [{"changed": changed}]
    assert ((tmp_path / "a").read_text(), sync.called, task.warn.called) == ("old", False, False)


def test_the_diff_of_a_relative_path_shows_only_what_changes(
    tmp_path: Path, task: mock.Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    task._diff, file = True, desire(Path("a"))
    assert posix.replace(task, [file]) == [{"changed": True, "diff": [file.diff]}]


def test_the_backup_is_on_the_disk_before_the_file_is_replaced(tmp_path: Path, task: mock.Mock) -> None:
    path, synced = tmp_path / "a", []
    path.write_text("old")
    task.params["backup"], task.backup_local = True, lambda old: shutil.copy(old, f"{old}~")
    with mock.patch("os.fsync", lambda descriptor: synced.append((os.fstat(descriptor).st_ino, path.read_text()))):
        posix.replace(task, [desire(path)])
    backup, directory, file = (each.stat().st_ino for each in (tmp_path / "a~", tmp_path, path))
    assert {(backup, "old"), (directory, "old"), (directory, "new"), (file, "new")} <= set(synced)


@pytest.mark.parametrize("user", [0, 1000])
def test_the_new_file_has_the_old_mode_and_owner_before_it_is_moved(tmp_path: Path, task: mock.Mock, user: int) -> None:
    path = tmp_path / "a"
    path.touch()
    path.chmod(0o604)
    old = path.stat()
    with mock.patch("os.geteuid", return_value=user), mock.patch("os.fchown") as chown:
        write_text(task, str(path), "new", backup=False)
    assert (path.stat().st_mode, chown.call_args.args[1:]) == (
        old.st_mode,
        (-1, -1) if user else (old.st_uid, old.st_gid),
    )


def test_a_refused_link_is_neither_read_nor_written(tmp_path: Path, task: mock.Mock) -> None:
    with mock.patch.object(posix, "refuse_planted_links", side_effect=ConfigError("is a link")):
        with pytest.raises(ConfigError, match="is a link"):
            posix.current(task, str(tmp_path / "a"), str)
        with pytest.raises(ConfigError, match="is a link"):
            write_text(task, str(tmp_path / "a"), "new", backup=False)
    assert names(tmp_path) == []


def test_force_does_not_take_an_unreadable_file_for_a_corrupt_one(tmp_path: Path, task: mock.Mock) -> None:
    (tmp_path / "a").touch()
    with (
        mock.patch("os.access", return_value=False),
        mock.patch.object(Path, "read_bytes", side_effect=PermissionError),
        pytest.raises(ConfigError, match="cannot be read"),
    ):
        posix.current(task, str(tmp_path / "a"), str)


@pytest.mark.parametrize(("changed", "noted"), [("a", ""), ("ab", "ab")])
def test_a_failed_write_of_several_files_is_noted_until_the_next_run(
    tmp_path: Path, task: mock.Mock, changed: str, noted: str
) -> None:
    task.atomic_move = mock.Mock(side_effect=OSError)
    with pytest.raises(ConfigError):
        posix.replace(task, [desire(tmp_path / name, changed=name in changed) for name in "abc"])
    assert journal.read_unfinished(str(tmp_path / "a")) == [str(tmp_path / name) for name in noted]
    for name in ("a", journal.NAME):
        (tmp_path / f".{name}.0.new").touch()
    results = posix.replace(task, [desire(tmp_path / name, changed=False) for name in "abc"])
    assert (results[0]["changed"], names(tmp_path)) == (bool(noted), [])


@pytest.mark.parametrize("text", ["5", "{"])
def test_a_corrupt_journal_names_no_files(tmp_path: Path, text: str) -> None:
    (tmp_path / journal.NAME).write_text(text)
    assert journal.read_unfinished(str(tmp_path / "a")) == []


@pytest.mark.parametrize(("has_secret", "umask"), [(False, 0o002), (True, 0o027)])
def test_the_umask_is_changed_only_while_a_secret_is_written(
    tmp_path: Path, task: mock.Mock, has_secret: bool, umask: int
) -> None:
    task.atomic_move = lambda _source, target: Path(target).touch()
    usual = os.umask(0o002)
    try:
        posix.replace(task, [desire(tmp_path / "a", has_secret=has_secret)])
    finally:
        left = os.umask(usual)
    assert (left, (tmp_path / "a").stat().st_mode & 0o777) == (0o002, 0o666 & ~umask)


class Secret(t.NamedTuple):
    """A file that gets a secret: the user, group and mode of the ``file``, and the owner of the ``data``.

    All else belongs to root. The usual account has the group 50, and user 1000 has the groups 10 and 20.
    """

    file: tuple[int, int, int] | None = None
    given: t.Mapping[str, str] = {}
    had_secret: bool = False
    has_secret: bool = True
    data: tuple[int, int] = (0, 0)
    db: str = "{root}/data"
    user: int = 0
    path: str = "a"


ATTRIBUTES = {
    "new without a secret": (Secret(has_secret=False), "0644", None),
    "old without a secret": (Secret((0, 0, 0o600), has_secret=False), None, None),
    "a given mode": (Secret((0, 0, 0o644), {"mode": "o-rwx"}, had_secret=True), "o-rwx", "0"),
    "new with a given mode": (Secret(given={"mode": "0600"}), "0600", "0"),
    "private, first secret": (Secret((0, 0, 0o640)), "o-rwx", "0"),
    "private": (Secret((0, 0, 0o600), had_secret=True), "o-rwx", "0"),
    "read as another user": (Secret((0, 0, 0o644), had_secret=True), "o-wx", "0"),
    "of an administrator": (Secret((7, 7, 0o644), had_secret=True), "o-wx", None),
    "a given group": (Secret((7, 7, 0o644), {"group": "20"}, had_secret=True), "o-rwx", "20"),
    "given to root": (Secret((7, 20, 0o644), {"owner": "root"}, had_secret=True), "o-rwx", None),
    "the group cannot read": (Secret((0, 20, 0o604), had_secret=True), "o-wx", None),
    "no directory yet": (Secret(path="missing/a"), "0640", None),
    "no data yet": (Secret(), "0640", "50"),
    "root has run the server": (Secret(db="{root}"), "0640", "0"),
    "data of root and a group": (Secret(data=(0, 30)), "0640", "30"),
    "only their parent has a group": (Secret(data=(0, 30), db="{root}/data/new"), "0640", "50"),
    "data of a second group": (Secret(data=(1000, 20)), "0640", "20"),
    "data of a foreign group": (Secret(data=(1000, 30)), "0640", "10"),
    "relative data": (Secret(data=(1000, 20), db="data"), "0640", "50"),
}


def choose_mode_and_group(tmp_path: Path, task: mock.Mock, case: Secret) -> tuple[str | None, str | None]:
    path, owners, real_stat = tmp_path / case.path, {"data": case.data}, os.stat
    (tmp_path / "data").mkdir(exist_ok=True)
    (tmp_path / "writer.chk").touch()
    if case.file:
        path.touch()
        path.chmod(case.file[2])
        owners[path.name] = case.file[:2]

    def stat_with_owner(file: t.Any, **how: t.Any) -> os.stat_result:
        real = real_stat(file, **how)
        return os.stat_result((*real[:4], *owners.get(os.path.basename(file), (0, 0)), *real[6:]))

    task.check_mode, task.params = True, case.given
    file = desire(
        path, has_secret=case.has_secret, had_secret=case.had_secret, data_directory=case.db.format(root=tmp_path)
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path)
        patch.setattr(os, "stat", stat_with_owner)
        patch.setattr(Path, "stat", stat_with_owner)
        patch.setattr(os, "geteuid", lambda: case.user)
        patch.setattr(os, "getgrouplist", lambda _name, own: [own, 20])
        patch.setattr("pwd.getpwnam", lambda _name: SimpleNamespace(pw_gid=50))
        patch.setattr("pwd.getpwuid", lambda uid: SimpleNamespace(pw_name="", pw_gid=10 if uid else 0))
        posix.replace(task, [file])
    (wanted, _changed) = task.set_fs_attributes_if_different.call_args.args
    return wanted["mode"], wanted["group"]


@pytest.mark.parametrize("name", ATTRIBUTES)
def test_a_secret_is_hidden_from_others_but_not_from_the_server(tmp_path: Path, task: mock.Mock, name: str) -> None:
    case, mode, group = ATTRIBUTES[name]
    assert choose_mode_and_group(tmp_path, task, case) == (mode, group)


def test_the_group_of_roots_file_is_taken_for_the_servers_unless_it_is_root(tmp_path: Path, task: mock.Mock) -> None:
    for gid, mode in ((20, "o-rwx"), (0, "o-wx")):
        assert choose_mode_and_group(tmp_path, task, Secret((0, gid, 0o644), had_secret=True, user=7)) == (mode, None)


def test_a_link_to_a_directory_is_removed_but_never_the_directory(tmp_path: Path, task: mock.Mock) -> None:
    link = tmp_path / "link"
    link.symlink_to(tmp_path)
    for check in (True, False):
        task.check_mode = check
        with pytest.raises(ConfigError, match="found a directory"):
            posix.remove(task, str(tmp_path))
        assert posix.remove(task, str(link))["diff"] == [{"before": f"{link}\n", "after": ""}]
        assert link.exists() == check
    assert posix.remove(task, str(link))["diff"] == [{"before": "", "after": ""}]


def test_a_task_has_changed_if_any_of_its_files_has() -> None:
    assert merge_results({"files": ["a", "b", "c"]}, [{"changed": each} for each in (False, True, False)])["changed"]
