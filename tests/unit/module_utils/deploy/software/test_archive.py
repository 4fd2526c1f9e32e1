# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import io
import os
import shutil
import stat
import subprocess
import tarfile
import types
import typing as t
import zipfile
from pathlib import Path

import pytest
from ansible.module_utils import urls
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import archive, task
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import (
    check_checksum,
    open_archive,
)

LINK = stat.S_IFLNK | 0o777


class Item(t.NamedTuple):
    """What goes into an archive, whether that is sane or not."""

    name: str
    content: str = ""  # of a link: its target
    mode: int = stat.S_IFREG | 0o644
    type: bytes = tarfile.REGTYPE  # in a tar


def link(name: str, target: str) -> Item:
    return Item(name, target, LINK, tarfile.SYMTYPE)


def directory(name: str) -> Item:
    return Item(f"{name}/", "", stat.S_IFDIR | 0o755, tarfile.DIRTYPE)


def write_zip(path: Path, items: t.Sequence[Item]) -> Path:
    with zipfile.ZipFile(path, "w") as file:
        for item in items:
            info = zipfile.ZipInfo(item.name)
            info.create_system = 3
            info.external_attr = item.mode << 16
            file.writestr(info, item.content)
    return path


def write_tar(path: Path, items: t.Sequence[Item]) -> Path:
    with tarfile.open(path, "w:gz") as file:
        for item in items:
            info = tarfile.TarInfo(item.name.rstrip("/") if item.type == tarfile.DIRTYPE else item.name)
            info.mode = stat.S_IMODE(item.mode)
            info.type = item.type
            if item.type == tarfile.REGTYPE:
                info.size = len(item.content.encode())
                file.addfile(info, io.BytesIO(item.content.encode()))
            else:
                info.linkname = item.content
                file.addfile(info)
    return path


# zipfile warns when a name is written twice.
pytestmark = pytest.mark.filterwarnings("ignore:Duplicate name")

WRITERS = {"zip": write_zip, "tar.gz": write_tar}
in_both_formats = pytest.mark.parametrize("suffix", WRITERS)

SOFTWARE = [
    directory("EventStore-v3.4.0"),
    Item("EventStore-v3.4.0/eventstored", "program", stat.S_IFREG | 0o755),
    Item("EventStore-v3.4.0/clusternode-web/index.html", "page"),
    Item("EventStore-v3.4.0/libjs1.so.1", "library", stat.S_IFREG | 0o600),
    link("EventStore-v3.4.0/libjs1.so", "libjs1.so.1"),
    link("EventStore-v3.4.0/clusternode-web/lib", "../libjs1.so"),
]


def unpacked(archive_path: Path, into: Path) -> None:
    into.mkdir()
    with open_archive(str(archive_path)) as opened:
        opened.unpack(into)


@in_both_formats
def test_unpacks_what_is_in_it(tmp_path: Path, suffix: str) -> None:
    path = WRITERS[suffix](tmp_path / f"a.{suffix}", SOFTWARE)
    unpacked(path, tmp_path / "out")
    listed = subprocess.check_output(["find", ".", "-printf", "%P %y %m %l\n"], cwd=tmp_path / "out", text=True)  # noqa: S607
    assert sorted(listed.splitlines()) == [
        " d 755 ",
        "clusternode-web d 755 ",
        "clusternode-web/index.html f 644 ",
        "clusternode-web/lib l 777 ../libjs1.so",
        "eventstored f 755 ",
        "libjs1.so l 777 libjs1.so.1",
        "libjs1.so.1 f 644 ",
    ]
    assert (tmp_path / "out/clusternode-web/lib").read_text() == "library"


@in_both_formats
def test_top_level_is_what_will_lie_in_the_directory(tmp_path: Path, suffix: str) -> None:
    with open_archive(str(WRITERS[suffix](tmp_path / "a", SOFTWARE))) as opened:
        assert opened.top_level() == ["clusternode-web/", "eventstored", "libjs1.so", "libjs1.so.1"]


@pytest.mark.parametrize(
    ("names", "top_level"),
    [
        (["eventstored", "web/x"], ["eventstored", "web/"]),
        (["./top/eventstored", "./top/web/x"], ["eventstored", "web/"]),
        (["eventstored"], ["eventstored"]),
        (["top/sub/x"], ["sub/"]),
        ([], []),
    ],
)
@in_both_formats
def test_leaves_out_one_directory_that_holds_all(
    tmp_path: Path, suffix: str, names: list[str], top_level: list[str]
) -> None:
    with open_archive(str(WRITERS[suffix](tmp_path / "a", [Item(name) for name in names]))) as opened:
        assert opened.top_level() == top_level


HOSTILE = {
    "parent": [Item("top/../../escaped", "x")],
    "hidden parent": [Item("top/a/../../../escaped", "x")],
    "absolute": [Item("/escaped", "x")],
    "windows separator": [Item("top\\..\\..\\escaped", "x")],
    "absolute link": [Item("top/eventstored"), link("top/etc", "/etc")],
    "link to the parent": [Item("top/eventstored"), link("top/up", "..")],
    "link above in steps": [Item("top/eventstored"), link("top/a/up", "../../..")],
    # a/b is the top; a/b/.. as text is a, and in the file system the parent of the top.
    "link through a link": [Item("top/eventstored"), link("top/a/b", ".."), link("top/c", "a/b/..")],
    "file below a link": [link("top/web", "a"), Item("top/web/x", "x"), Item("top/eventstored")],
    "file below a file": [Item("top/a", "x"), Item("top/a/b", "x")],
    "file instead of a link": [Item("top/z"), link("top/a", "z"), Item("top/a", "x")],
    "two files of one name": [Item("top/a", "one"), Item("top/./a", "two")],
    "directory and file": [directory("top/a"), Item("top/a", "x")],
    "empty link": [Item("top/eventstored"), link("top/a", "")],
    "pipe": [Item("top/a", "", stat.S_IFIFO | 0o644, tarfile.FIFOTYPE)],
    "device": [Item("top/a", "", stat.S_IFCHR | 0o644, tarfile.CHRTYPE)],
}


@pytest.mark.parametrize("items", HOSTILE.values(), ids=HOSTILE)
@in_both_formats
def test_refuses_what_could_write_elsewhere(tmp_path: Path, suffix: str, items: list[Item]) -> None:
    path = WRITERS[suffix](tmp_path / "a", items)
    with pytest.raises(DistributionError, match="Nothing was unpacked") as raised:
        unpacked(path, tmp_path / "out")
    assert str(raised.value).startswith(f"{path}: ")
    assert sorted(os.listdir(tmp_path)) == ["a", "out"]


def test_refuses_hard_links(tmp_path: Path) -> None:
    path = write_tar(tmp_path / "a", [Item("top/x"), Item("top/passwd", "/etc/passwd", type=tarfile.LNKTYPE)])
    with pytest.raises(DistributionError, match="hard link"), open_archive(str(path)):
        pass


def test_gives_no_special_rights(tmp_path: Path) -> None:
    path = write_zip(tmp_path / "a", [Item("a", "x", stat.S_IFREG | 0o6777)])
    unpacked(path, tmp_path / "out")
    assert stat.S_IMODE((tmp_path / "out/a").stat().st_mode) == 0o755


@in_both_formats
def test_refuses_more_than_it_may_unpack(tmp_path: Path, suffix: str, monkeypatch: pytest.MonkeyPatch) -> None:
    path = WRITERS[suffix](tmp_path / "a", [Item("top/a", "x" * 1000), Item("top/b", "x" * 1000)])
    monkeypatch.setattr(archive, "MAX_BYTES", 1999)
    with pytest.raises(DistributionError, match="unpacks to 2000 bytes"), open_archive(str(path)):
        pass
    monkeypatch.setattr(archive, "MAX_ENTRIES", 1)
    with pytest.raises(DistributionError, match="more than 1 entries"), open_archive(str(path)):
        pass


def test_a_link_that_would_fill_the_memory_is_not_read(tmp_path: Path) -> None:
    path = write_zip(tmp_path / "a", [Item("link", "x" * 4097, stat.S_IFLNK | 0o777)])
    with pytest.raises(DistributionError, match="'link' is a broken link"), open_archive(str(path)):
        pass


def test_a_download_without_an_end_is_ended(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    class Endless(io.BytesIO):
        def read(self, _size: int | None = -1, /) -> bytes:
            return b"x" * 1000

    monkeypatch.setattr(task, "MAX_BYTES", 5000)
    monkeypatch.setattr(urls, "fetch_url", lambda *_given, **_options: (Endless(), {"status": 200}))
    module = types.SimpleNamespace(params={"url": "https://127.0.0.1/a.zip"}, tmpdir=str(tmp_path))
    with pytest.raises(DistributionError, match="sends more than 5000 bytes"):
        task._download(t.cast("t.Any", module))


def test_a_zip_that_lies_about_a_size_writes_no_more_than_it_says(tmp_path: Path) -> None:
    path = write_zip(tmp_path / "a", [Item("bomb", "x" * 1000)])
    content = path.read_bytes()
    central = content.index(b"PK\x01\x02")
    said = (10).to_bytes(4, "little")
    path.write_bytes(content[: central + 24] + said + content[central + 28 :])
    (tmp_path / "out").mkdir()
    with open_archive(str(path)) as opened, pytest.raises(DistributionError, match="cannot read bomb"):
        opened.unpack(tmp_path / "out")
    assert (tmp_path / "out/bomb").stat().st_size <= 10


@pytest.mark.parametrize("name", ["absolute link", "link to the parent", "link above in steps", "link through a link"])
@in_both_formats
def test_a_link_that_leads_outside_is_refused_without_unpacking(tmp_path: Path, suffix: str, name: str) -> None:
    """Check mode only opens the archive."""
    path = WRITERS[suffix](tmp_path / "a", HOSTILE[name])
    with pytest.raises(DistributionError, match="which leads elsewhere"), open_archive(str(path)):
        pass


@pytest.mark.parametrize(
    ("beginning", "said"),
    [
        (b"\xed\xab\xee\xdb\x03\x00", "is an rpm package; .* Debian package .* eventstore_archive: package"),
        (b"\x28\xb5\x2f\xfd", "is packed with zstd; .* as tar.gz or zip"),
    ],
)
def test_another_format_is_named_with_a_remedy_that_works(tmp_path: Path, beginning: bytes, said: str) -> None:
    path = tmp_path / "a"
    path.write_bytes(beginning + bytes(4000))
    with pytest.raises(DistributionError, match=said) as raised, open_archive(str(path)):
        pass
    assert "Download" not in str(raised.value)


@pytest.mark.parametrize("content", [b"", b"<html>404</html>", b"PK\x03\x04", b"\x1f\x8b\x08\x00garbage"])
def test_refuses_what_is_no_archive(tmp_path: Path, content: bytes) -> None:
    path = tmp_path / "a.zip"
    path.write_bytes(content)
    with pytest.raises(DistributionError, match=r"as zip, tar\.gz or deb: .*\. Nothing"), open_archive(str(path)):
        pass


@in_both_formats
@settings(max_examples=60, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(data=st.data())
def test_damaged_archives_raise_nothing_else(tmp_path: Path, suffix: str, data: st.DataObject) -> None:
    path = WRITERS[suffix](tmp_path / "a", SOFTWARE)
    content = bytearray(path.read_bytes())
    for position in data.draw(st.lists(st.integers(0, len(content) - 1), min_size=1, max_size=4)):
        content[position] = data.draw(st.integers(0, 255))
    path.write_bytes(content[: data.draw(st.integers(0, len(content)))])
    inside = tmp_path / "in" / "out"
    shutil.rmtree(inside.parent, ignore_errors=True)
    inside.mkdir(parents=True)
    try:
        with open_archive(str(path)) as opened:
            opened.unpack(inside)
    except DistributionError:
        pass
    assert os.listdir(inside.parent) == ["out"]


# An archive of a few names and links in which collisions and detours are likely.
WORDS = st.sampled_from(["a", "b", "c", "..", "."])
PATHS = st.lists(WORDS, min_size=1, max_size=4).map("/".join)
ITEMS = st.lists(
    st.one_of(
        PATHS.map(lambda path: Item(path, "x")),
        PATHS.map(directory),
        st.tuples(PATHS, PATHS).map(lambda pair: link(*pair)),
    ),
    max_size=6,
)


@in_both_formats
@settings(max_examples=100, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(items=ITEMS)
def test_nothing_accepted_leads_outside(tmp_path: Path, suffix: str, items: list[Item]) -> None:
    path = WRITERS[suffix](tmp_path / "a", items)
    inside = tmp_path / "out"
    shutil.rmtree(inside, ignore_errors=True)
    inside.mkdir()
    try:
        with open_archive(str(path)) as opened:
            opened.unpack(inside)
    except DistributionError:  # then all of it is removed
        shutil.rmtree(inside)
        inside.mkdir()
    for found, directories, files in os.walk(inside):
        for name in directories + files:
            real = os.path.realpath(os.path.join(found, name))
            assert real == str(inside) or real.startswith(f"{inside}/")
    assert sorted(os.listdir(tmp_path)) == ["a", "out"]


def test_checksum(tmp_path: Path) -> None:
    path = tmp_path / "a"
    path.write_bytes(b"abc")
    printed = subprocess.check_output(["sha256sum", str(path)], text=True).split()[0]  # noqa: S607
    check_checksum(str(path), f"sha256:{printed}")
    with pytest.raises(DistributionError, match=f"expected sha256:0+, got sha256:{printed}"):
        check_checksum(str(path), "sha256:" + 64 * "0")
    with pytest.raises(DistributionError, match="No such file"):
        check_checksum(str(tmp_path / "b"), f"sha256:{printed}")


def test_names_what_is_in_an_archive_without_the_program(tmp_path: Path) -> None:
    with open_archive(str(write_zip(tmp_path / "a", [Item("EventStore.ClusterNode.exe"), Item("web/x")]))) as opened:
        opened.require("web/x")
        for wanted in ("eventstored", "web"):
            with pytest.raises(
                DistributionError, match=f"has no file {wanted}; it contains EventStore.ClusterNode.exe, web/"
            ):
                opened.require(wanted)


@pytest.mark.parametrize(
    ("top", "version", "refused"),
    [
        ("EventStore-OSS-Linux-v4.1.4", "4.1.3", True),
        ("EventStore-OSS-Ubuntu-16.04-v3.4.0", "16.4.0", True),
        ("EventStore-OSS-Linux-v4.1.4", "4.1.4", False),
        ("EventStore-OSS-Linux-v4.1.1", "4.1.1-hotfix1", False),
        ("EventStore-OSS-Linux-v4.1.1-hotfix1", "4.1.1", False),
        ("EventStore-OSS-Linux-v4.1.4", "current", False),
        ("EventStore-OSS-Linux", "4.1.3", False),
        ("eventstore-v4", "4.1.3", False),
    ],
)
def test_the_version_that_an_archive_says_it_is(tmp_path: Path, top: str, version: str, refused: bool) -> None:
    path = write_tar(tmp_path / "a.tar.gz", [Item(f"{top}/eventstored"), Item(f"{top}/web/index.html")])
    with open_archive(str(path)) as opened:
        if not refused:
            opened.require_version(version)
            return
        with pytest.raises(DistributionError) as error:
            opened.require_version(version)
    assert f"expected {version}, found {top}" in str(error.value)
    assert str(path) in str(error.value)
    assert "eventstore_version" in str(error.value)


@pytest.mark.parametrize("top", ["kurrentdb-26.0.3-linux.x64", "kurrentdb-26.0.3-linux-arm64"])
def test_the_directory_of_an_archive_for_linux_tells_its_version(tmp_path: Path, top: str) -> None:
    with open_archive(str(write_tar(tmp_path / "a.tar.gz", [Item(f"{top}/kurrentd")]))) as opened:
        opened.require("kurrentd")
        opened.require_version("26.0.3")
        with pytest.raises(DistributionError, match=rf"expected 26\.0\.4, found {top}"):
            opened.require_version("26.0.4")


NUGET = [Item("[Content_Types].xml"), Item("_rels/.rels"), Item("kurrentdb.nuspec"), Item("tools/install.ps1")]


@pytest.mark.parametrize(
    "top", ["kurrentdb-26.1.0-windows.x64", "eventstoredb-26.1.0-ee-windows.x64", "tools/kurrentdb-26.1.0-windows.x64"]
)
def test_of_a_chocolatey_package_only_the_directory_of_the_program_counts(tmp_path: Path, top: str) -> None:
    path = write_zip(tmp_path / "a.nupkg", [*NUGET, Item(f"{top}/KurrentDB.exe"), Item(f"{top}/web/x")])
    with open_archive(str(path)) as opened:
        opened.require("KurrentDB.exe")
        assert (opened.top, opened.top_level()) == (top, ["KurrentDB.exe", "web/"])
        opened.require_version("26.1.0")
        with pytest.raises(DistributionError, match=rf"expected 26\.1\.2, found {top}"):
            opened.require_version("26.1.2")
    with open_archive(str(path)) as opened:  # an inventory that names the whole path keeps its layout
        opened.require(f"{top}/KurrentDB.exe")
        assert opened.top == ""


@pytest.mark.parametrize(
    "items",
    [[*NUGET, Item("x64/KurrentDB.exe"), Item("arm/KurrentDB.exe")], [Item("README"), Item("x64/KurrentDB.exe")]],
    ids=["two programs", "no package"],
)
def test_the_directory_of_the_program_is_not_guessed(tmp_path: Path, items: list[Item]) -> None:
    path = write_zip(tmp_path / "a.nupkg", items)
    with open_archive(str(path)) as opened, pytest.raises(DistributionError, match=r"has no file KurrentDB\.exe"):
        opened.require("KurrentDB.exe")


def test_an_archive_without_a_top_directory_says_no_version(tmp_path: Path) -> None:
    with open_archive(str(write_zip(tmp_path / "a.zip", [Item("eventstored"), Item("x-v4.1.4")]))) as opened:
        opened.require_version("4.1.3")


@pytest.fixture
def packaged(tmp_path):
    """A package as dpkg-deb makes it, with what the vendor's have around the server."""
    if not shutil.which("dpkg-deb"):
        pytest.skip("dpkg-deb is missing")

    def make(version: str = "24.10.4", compression: str = "gzip") -> Path:
        files = {
            "DEBIAN/control": f"Package: eventstoredb-ee\nVersion: {version}\nArchitecture: amd64\nMaintainer: x\n"
            "Description: lab\n",
            "DEBIAN/postinst": "#!/bin/sh\ntouch /started-by-the-package\n",
            "usr/share/eventstore/eventstored": "program",
            "usr/share/eventstore/libone.so": "library",
            "usr/share/eventstore/web/index.html": "page",
            "usr/share/doc/eventstoredb-ee/copyright": "licence",
            "etc/eventstore/eventstore.conf": "RunProjections: None",
            "lib/systemd/system/eventstore.service": "[Service]",
        }
        for name, content in files.items():
            path = tmp_path / "tree" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(content)
            path.chmod(0o755)
        (tmp_path / "tree/usr/bin").mkdir(exist_ok=True)
        (tmp_path / "tree/usr/bin/eventstored").unlink(missing_ok=True)
        (tmp_path / "tree/usr/bin/eventstored").symlink_to("../share/eventstore/eventstored")
        done = tmp_path / f"{compression}.deb"
        command = ["dpkg-deb", f"-Z{compression}", "--root-owner-group", "--build", tmp_path / "tree", done]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        return done

    return make


@pytest.mark.parametrize("compression", ["gzip", "xz", "none"])
def test_of_a_package_only_the_server_is_unpacked(packaged, tmp_path, compression):
    (tmp_path / "home").mkdir()
    with open_archive(str(packaged(compression=compression))) as opened:
        opened.require("eventstored")
        opened.require_version("24.10.4")
        with pytest.raises(DistributionError, match=r"another version: expected 23\.10\.6, found eventstoredb-ee-v24"):
            opened.require_version("23.10.6")
        opened.unpack(tmp_path / "home")
    found = sorted(str(path.relative_to(tmp_path / "home")) for path in (tmp_path / "home").rglob("*"))
    assert found == ["eventstored", "libone.so", "web", "web/index.html"]
    assert (tmp_path / "home/eventstored").read_text() == "program"
    assert os.access(tmp_path / "home/eventstored", os.X_OK)


def test_a_package_without_the_program_points_to_the_tar_file(packaged):
    with open_archive(str(packaged())) as opened, pytest.raises(DistributionError, match="the vendor's tar file"):
        opened.require("other")


def test_a_package_that_cannot_be_read_is_refused_with_the_reason(packaged, tmp_path):
    with (
        pytest.raises(DistributionError, match=r"packed with zstd, which Python cannot read; repack it"),
        open_archive(str(packaged(compression="zstd"))),
    ):
        pass
    whole = packaged().read_bytes()
    for wrong in (whole[:70], whole[: len(whole) - 200], whole[:8], whole.replace(b"data.tar", b"dota.tar")):
        (tmp_path / "wrong.deb").write_bytes(wrong)
        with pytest.raises(DistributionError, match="Nothing was unpacked"), open_archive(str(tmp_path / "wrong.deb")):
            pass


@pytest.mark.parametrize(("mode", "options"), [("w", {}), ("w:gz", {"compresslevel": 0})])
def test_a_tar_that_ends_with_a_zip_is_not_taken_for_that_zip(tmp_path, mode, options):
    """The package of a repository comes as a plain tar, and gzip stores what it cannot make smaller."""
    path = tmp_path / "software"
    with tarfile.open(path, mode, **options) as file:
        file.add(write_zip(tmp_path / "inner", [Item("index.html")]), "server/web.zip")
    with open_archive(str(path)) as opened:
        assert opened.top_level() == ["web.zip"]


def test_a_hard_link_inside_the_archive_becomes_a_copy(tmp_path):
    (tmp_path / "top").mkdir()
    (tmp_path / "top/a").write_text("program")
    os.link(tmp_path / "top/a", tmp_path / "top/b")
    with tarfile.open(tmp_path / "a.tar.gz", "w:gz") as packed:
        packed.add(tmp_path / "top", "./top")
        assert packed.getmember("./top/b").islnk()
    with open_archive(str(tmp_path / "a.tar.gz")) as opened:
        opened.unpack(tmp_path / "out")
    assert (tmp_path / "out/b").read_text() == "program"
