# SPDX-License-Identifier: GPL-3.0-or-later
"""Which links are followed and which directories change hands. Owners are simulated, so that any user can run this."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import directories, links, state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.directories import Others

OWNER = (1000, 1000)


class System:
    """Stands in for the module os. Files belong to root until they are given away."""

    def __init__(self) -> None:
        self.user = 0
        self.owners: dict[tuple[int, int], tuple[int, int]] = {}

    def __getattr__(self, name: str) -> t.Any:
        return getattr(os, name)

    def geteuid(self) -> int:
        return self.user

    def stat(self, path: t.Any, **how: t.Any) -> SimpleNamespace:
        real = os.stat(path, **how)
        key = (real.st_dev, real.st_ino)
        uid, gid = self.owners.get(key, (0, 0))
        return SimpleNamespace(key=key, st_mode=real.st_mode, st_uid=uid, st_gid=gid)

    fstat = stat

    def lstat(self, path: Path) -> SimpleNamespace:
        return self.stat(path, follow_symlinks=False)

    def lchown(self, path: Path, uid: int, gid: int) -> None:
        self.owners[self.lstat(path).key] = (uid, gid)

    def fchown(self, descriptor: int, uid: int, gid: int) -> None:
        old = self.stat(descriptor)
        self.owners[old.key] = (old.st_uid if uid == -1 else uid, old.st_gid if gid == -1 else gid)


@pytest.fixture
def system(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[System]:
    found, usual = System(), os.umask(0o022)
    for module in (directories, links):
        monkeypatch.setattr(module, "os", found)
    groups = [SimpleNamespace(gr_gid=20, gr_mem=["eventstore"]), SimpleNamespace(gr_gid=30, gr_mem=["another"])]
    monkeypatch.setattr("pwd.getpwuid", lambda _uid: SimpleNamespace(pw_name="eventstore", pw_gid=10))
    monkeypatch.setattr("grp.getgrall", lambda: groups)
    yield found
    os.umask(usual)


@pytest.mark.parametrize(("group", "is_safe"), [(1000, False), (10, False), (20, False), (30, True)])
def test_every_group_of_the_account_counts(system: System, tmp_path: Path, group: int, is_safe: bool) -> None:
    system.lchown(tmp_path, 0, group)
    tmp_path.chmod(0o775)
    assert directories.is_kept(str(tmp_path), OWNER) == is_safe


@pytest.mark.parametrize(("user", "account"), [(500, 1000), (0, 0), (0, -1)])
def test_nobody_is_distrusted_unless_root_works_for_another_account(
    system: System, tmp_path: Path, user: int, account: int
) -> None:
    system.user = user
    (tmp_path / "disk").mkdir(0o700)
    (tmp_path / "link").symlink_to("disk")
    system.lchown(tmp_path / "link", *OWNER)
    tmp_path.chmod(0o777)
    assert directories.is_kept(str(tmp_path / "link"), (account, 1000))


@pytest.mark.parametrize(("uid", "mode", "may_replace"), [(0, 0o755, False), (7, 0o755, True), (0, 0o775, True)])
def test_without_an_account_all_other_users_are_distrusted(
    system: System, tmp_path: Path, uid: int, mode: int, may_replace: bool
) -> None:
    system.lchown(tmp_path, uid, 7)
    tmp_path.chmod(mode)
    assert Others().may_replace_in(t.cast("t.Any", system.stat(tmp_path))) == may_replace


@pytest.mark.parametrize(
    ("link", "target", "owned"),
    [("link", "disk", "link"), ("log/inner/link", ".", "log"), ("link", "log/../disk", "log")],
    ids=["its link", "far below its directory", "out of its directory"],
)
def test_a_path_that_the_account_can_change_is_refused(
    system: System, tmp_path: Path, link: str, target: str, owned: str
) -> None:
    for name in ("disk", "log", "log/inner"):
        (tmp_path / name).mkdir()
    (tmp_path / link).symlink_to(target)
    system.lchown(tmp_path / owned, *OWNER)
    with pytest.raises(EventStoreError, match="another account"):
        directories.give(str(tmp_path / link), OWNER, ())
    assert system.stat(tmp_path / link).st_uid == 0


def test_as_many_links_are_followed_as_by_linux(tmp_path: Path) -> None:
    (tmp_path / "0").mkdir()
    for number in range(40):
        (tmp_path / str(number + 1)).symlink_to(str(number))
    assert directories.is_given(str(tmp_path / "40"), (-1, -1), ())


def test_a_directory_that_cannot_be_opened_is_not_called_a_file(
    system: System, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(path: str, flags: int, **how: int) -> int:
        if path == tmp_path.name:
            raise PermissionError(13, "Permission denied")
        return os.open(path, flags, **how)

    monkeypatch.setattr(system, "open", fail)
    with pytest.raises(PermissionError):
        directories.is_given(str(tmp_path), OWNER, ())


def test_a_directory_that_has_its_owner_is_not_touched(system: System, tmp_path: Path) -> None:
    directories.give(str(tmp_path), (0, 0), ())
    assert system.owners == {}


@pytest.mark.parametrize("uid", [-1, 1000])
def test_files_of_others_do_not_prevent_a_change_of_the_group(system: System, tmp_path: Path, uid: int) -> None:
    (tmp_path / "of-root").touch()
    system.lchown(tmp_path, *OWNER)
    directories.give(str(tmp_path), (uid, 20), ())
    assert system.stat(tmp_path).st_gid == 20


def test_a_link_of_root_to_a_file_of_the_account_counts_as_roots(system: System, tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    (tmp_path / "link").symlink_to("file")
    system.lchown(tmp_path / "file", *OWNER)
    with pytest.raises(EventStoreError, match="contains link of user 0"):
        directories.give(str(tmp_path), OWNER, ())


@pytest.mark.usefixtures("system")
def test_without_a_group_a_new_configuration_directory_is_readable_by_all(tmp_path: Path) -> None:
    directories.keep(str(tmp_path / "etc"), (1000, -1))
    assert (tmp_path / "etc").stat().st_mode & 0o777 == 0o755


def test_the_directory_of_an_administrator_gets_only_the_group(system: System, tmp_path: Path) -> None:
    system.lchown(tmp_path, 7, 7)
    tmp_path.chmod(0o1770)
    directories.keep(str(tmp_path), OWNER)
    status = system.stat(tmp_path)
    assert (status.st_uid, status.st_gid, status.st_mode & 0o7777) == (7, 1000, 0o1770)


def test_the_account_does_not_inherit_the_write_permission_of_another_group(system: System, tmp_path: Path) -> None:
    system.lchown(tmp_path, 7, 30)
    tmp_path.chmod(0o770)
    directories.keep(str(tmp_path), OWNER)
    status = system.stat(tmp_path)
    assert (status.st_uid, status.st_gid, status.st_mode & 0o7777) == (7, 1000, 0o750)
    assert directories.is_kept(str(tmp_path), OWNER)


def test_only_root_refuses_another_users_link_behind_a_relative_one(system: System, tmp_path: Path) -> None:
    (tmp_path / "first").symlink_to("second")
    (tmp_path / "second").symlink_to("file")
    system.lchown(tmp_path / "second", *OWNER)
    with pytest.raises(EventStoreError, match="second: is a link of user 1000"):
        links.refuse_planted_links(str(tmp_path / "first"))
    system.user = 500
    links.refuse_planted_links(str(tmp_path / "first"))


def test_no_descriptor_stays_open(tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(tmp_path)
    (tmp_path / "file").touch()
    before = set(os.listdir("/proc/self/fd"))
    with directories.opened(str(tmp_path / "link"), Others(-1)), links.open_file(tmp_path / "file"):
        state_files.read(tmp_path / "file")
    assert len(os.listdir("/proc/self/fd")) <= len(before)


def test_a_sticky_directory_that_is_taken_back_is_closed_too(system: System, tmp_path: Path) -> None:
    system.lchown(tmp_path, *OWNER)
    tmp_path.chmod(0o1770)
    directories.keep(str(tmp_path), OWNER)
    assert (system.stat(tmp_path).st_uid, tmp_path.stat().st_mode & 0o777) == (0, 0o750)
