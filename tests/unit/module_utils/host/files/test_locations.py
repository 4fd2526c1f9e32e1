# SPDX-License-Identifier: GPL-3.0-or-later
"""A directory is recognized under each of its names, so that no removal reaches it through another one."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations


@pytest.fixture
def proc(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A directory in the place of /proc for the tables of mounts, and for the container of process 7."""

    def redirect(path: str) -> Path:
        return Path(f"{tmp_path}{path}" if path.startswith(("/proc/7/", "/proc/self/mountinfo")) else path)

    monkeypatch.setattr(locations, "Path", redirect)
    monkeypatch.chdir(tmp_path)
    return tmp_path / "proc"


def mount(process: Path, *mounts: tuple[str, str, str], first_number: int = 10**9) -> None:
    """Write a table of mounts, each with its device, its root and its mount point."""
    process.mkdir(parents=True, exist_ok=True)
    with (process / "mountinfo").open("w") as table:
        for number, (device, root, point) in enumerate(mounts, first_number):
            print(number, 1, device, root, os.path.abspath(point).replace(" ", "\\040"), "rw", file=table)


@pytest.mark.usefixtures("proc")
def test_links_are_followed_also_without_proc_and_to_what_does_not_exist_yet() -> None:
    Path("link").symlink_to("data")
    assert locations.is_same("link", "data")
    assert locations.is_inside("link/index", "data")
    assert not locations.is_inside("data2", "data")
    assert not locations.is_same("link/index", "data")
    assert not locations.is_same("data", "link/index")


@pytest.mark.usefixtures("proc")
def test_two_names_of_one_inode_are_the_same() -> None:
    Path("one").touch()
    os.link("one", "other")
    Path("third").touch()
    assert (locations.is_same("one", "other"), locations.is_same("one", "third")) == (True, False)


@pytest.mark.parametrize(
    ("inner", "outer", "expected"),
    [
        ("old data/bound/index", "disk/es", True),
        ("disk/es/db/index", "old data", True),
        ("disk/es/logs", "old data", False),
        ("second/es/db", "disk/es", False),
    ],
)
def test_a_bind_mount_is_seen_from_both_sides(proc: Path, inner: str, outer: str, expected: bool) -> None:
    mounts = ("8:1", "/", "disk"), ("8:1", "/es/db", "old data/bound"), ("8:2", "/", "second"), ("8:0", "/", "/")
    mount(proc / "self", *mounts)
    assert locations.is_inside(inner, outer) == expected


def test_the_kernel_decides_which_of_two_mounts_is_visible(proc: Path) -> None:
    with open("file", "w") as file:
        visible = int(Path(f"/proc/self/fdinfo/{file.fileno()}").read_text().partition("mnt_id:")[2].split()[0])
    mounts = ("8:1", "/es", "top"), ("8:2", "/", "top/hidden"), ("8:1", "/", "disk")
    mount(proc / "self", *mounts, first_number=visible)
    before = len(os.listdir("/proc/self/fd"))
    assert locations.is_same("top/hidden", "disk/es/hidden")
    assert len(os.listdir("/proc/self/fd")) <= before


def test_a_volume_is_found_only_where_it_is_the_directory_that_the_container_sees(proc: Path) -> None:
    mount(proc / "7", ("0:9", "/", "/"), ("8:1", "/logs", "/logs"), ("8:1", "/volume", "/data"))
    mount(proc / "self", ("8:1", "/home", "home"), ("8:1", "/", "covered"), ("8:1", "/", "disk"))
    assert locations.find_outside(7, "/data/db") == ""
    for directory in ("covered/volume/db", "disk/volume/db", proc / "7/root"):
        os.makedirs(directory)
    (proc / "7/root/data").symlink_to(os.path.abspath("disk/volume"))
    assert locations.find_outside(7, "/data/db") == os.path.abspath("disk/volume/db")


def test_a_path_below_another_is_inside_it_even_if_the_mounts_are_unreadable(proc: Path) -> None:
    (proc / "self/mountinfo").mkdir(parents=True)
    assert locations.is_inside("data/index", "data")


def test_a_mount_in_a_directory_does_not_hide_its_other_name(proc: Path) -> None:
    mounts = ("8:1", "/", "disk"), ("8:1", "/es/db", "bound"), ("8:2", "/", "disk/es/logs"), ("8:0", "/", "/")
    mount(proc / "self", *mounts)
    assert locations.is_inside("bound/index", "disk/es")
