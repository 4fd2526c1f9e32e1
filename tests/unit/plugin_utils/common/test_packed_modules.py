# SPDX-License-Identifier: GPL-3.0-or-later
"""Which packed modules a run gets from earlier ones. ``tests/plays/test_repeated_work.py`` lets Ansible pack them."""

from __future__ import annotations

import os
import shutil
import tempfile
import types
import typing as t
from pathlib import Path

import pytest
from ansible.plugins.loader import PluginLoader

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals, packed_modules

MODULE = "ansible_collections.eventstore.cluster.plugins.modules.es_config-ZIP_DEFLATED"
SOURCES = (
    "plugins/modules/es_config.py",
    "plugins/module_utils/host/files/atomic.py",
    "plugins/plugin_utils/common/host_calls.py",
    "ansible/executor/module_common.py",
    "ansible/module_utils/basic.py",
)


class Run(t.NamedTuple):
    folder: Path
    end: t.Callable[[], None]

    def read(self) -> dict[str, str]:
        return {path.name: path.read_text() for path in self.folder.glob("*") if path.exists()}

    def pack(self, code: str = "code", name: str = MODULE) -> Run:
        self.folder.mkdir(exist_ok=True)
        (self.folder / "new").write_text(code)
        (self.folder / "new").replace(self.folder / name)
        return self


class Controller:
    """A controller with a small collection and a small Ansible."""

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.root, self._monkeypatch = root, monkeypatch
        self.directory = root / "home/eventstore-modules"
        for name in SOURCES:
            self.write(name, "one = 1")
        libraries = PluginLoader("", "", [str(root / "project/module_utils")], "module_utils")
        monkeypatch.setenv("ANSIBLE_HOME", str(root / "home"))
        monkeypatch.setattr(packed_modules, "_PLUGINS", root / "plugins")
        monkeypatch.setattr(ansible_internals, "module_utils_loader", libraries)
        monkeypatch.setattr(ansible_internals, "module_common", types.SimpleNamespace(__file__=root / SOURCES[3]))

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        os.utime(self.root / name, (0, 0))  # as in a reproducible archive

    def begin(self) -> Run:
        folder, registered = Path(tempfile.mkdtemp(dir=self.root), "packed"), []
        at_exit = types.SimpleNamespace(register=lambda *call: registered.append(call))
        self._monkeypatch.setattr(packed_modules, "atexit", at_exit)
        self._monkeypatch.setattr(ansible_internals, "locate_packed_modules", lambda: folder)
        packed_modules.reuse()

        def end() -> None:
            for function, *arguments in registered:
                function(*arguments)

        return Run(folder, end)


@pytest.fixture
def controller(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Controller:
    return Controller(tmp_path, monkeypatch)


def test_only_finished_modules_of_the_collection_are_kept(controller: Controller) -> None:
    generated = "ansible.legacy.ansible.legacy.eventstore_cluster_deploy_drift-ZIP_DEFLATED-none"
    others = (f"{MODULE}.lock", f"{MODULE}-part", "ansible.legacy.es_own-ZIP_DEFLATED", "ansible.modules.ping-ZIP")
    run = controller.begin()
    for name in (MODULE, generated, *others):
        run.pack(name=name)
    run.end()
    assert controller.begin().read() == {MODULE: "code", generated: "code"}


def test_a_run_that_packs_nothing_creates_nothing(controller: Controller) -> None:
    controller.begin().end()
    assert not controller.directory.exists()


def test_only_the_owner_has_access_whatever_the_umask(controller: Controller) -> None:
    before = os.umask(0)
    try:
        controller.begin().pack().end()
    finally:
        os.umask(before)
    paths = [controller.directory, *sorted(controller.directory.rglob("*"))]
    assert [path.stat().st_mode & 0o777 for path in paths] == [0o700, 0o700, 0o600]


@pytest.mark.parametrize("pattern", ["eventstore-modules", "eventstore-modules/*", "eventstore-modules/*/*"])
@pytest.mark.parametrize("other", ["group", "everyone", "owner"])
def test_what_another_account_could_have_written_is_not_used(controller: Controller, pattern: str, other: str) -> None:
    controller.begin().pack().end()
    (path,) = controller.directory.parent.glob(pattern)
    if other != "owner":
        path.chmod(0o720 if other == "group" else 0o702)
    elif os.geteuid() == 0:
        os.chown(path, 12345, -1)
    else:
        pytest.skip("only root can give a file away")
    run = controller.begin()
    assert run.read() == {}
    run.pack("new code").end()
    (kept,) = controller.directory.glob("*/*")
    assert kept.read_text() == ("new code" if path == kept else "code")


@pytest.mark.parametrize("name", [*SOURCES, "plugins/module_utils/new.py", "project/module_utils/basic.py"])
def test_an_edit_of_the_same_size_and_date_outdates_the_modules(controller: Controller, name: str) -> None:
    controller.begin().pack().end()
    controller.write(name, "one = 2")
    assert controller.begin().read() == {}


def test_another_version_of_ansible_outdates_them(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    controller.begin().pack().end()
    monkeypatch.setattr(packed_modules, "__version__", "2.99.0")
    assert controller.begin().read() == {}


@pytest.mark.parametrize("name", ["project/module_utils/own.py", "plugins/modules/__pycache__/es_config.pyc"])
def test_a_file_that_is_in_no_module_does_not(controller: Controller, name: str) -> None:
    controller.begin().pack().end()
    controller.write(name, "one = 2")
    assert controller.begin().read() == {MODULE: "code"}


def test_nothing_is_kept_after_an_edit_during_the_run_even_if_it_was_undone(controller: Controller) -> None:
    source = controller.root / SOURCES[0]
    run, changed_at = controller.begin(), source.stat().st_ctime_ns
    controller.write(SOURCES[0], "one = 2")
    run.pack("edited")
    controller.write(SOURCES[0], "one = 1")
    while source.stat().st_ctime_ns == changed_at:  # the clock of files is coarse
        controller.write(SOURCES[0], "one = 1")
    run.end()
    assert not controller.directory.exists()


def test_two_runs_at_once_both_add_their_modules(controller: Controller) -> None:
    first, second = controller.begin().pack(), controller.begin().pack().pack("more", f"{MODULE}-other")
    first.end()
    third = controller.begin()
    second.end()
    assert third.read() == {MODULE: "code"}
    assert controller.begin().read() == {MODULE: "code", f"{MODULE}-other": "more"}


def test_the_five_states_that_were_used_last_stay(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    def begin(version: int) -> Run:
        monkeypatch.setattr(packed_modules, "__version__", str(version))
        for state in controller.directory.glob("*"):
            os.utime(state, (0, state.stat().st_mtime - 60))
        return controller.begin()

    for version in range(5):
        begin(version).pack().end()
    (controller.directory / "notes").mkdir()
    os.utime(controller.directory / "notes", (0, 1000))
    begin(0).end()
    begin(5).pack().end()
    assert [version for version in range(6) if begin(version).read()] == [0, 2, 3, 4, 5]
    assert (controller.directory / "notes").exists()


def test_the_directory_can_be_deleted_during_a_run(controller: Controller) -> None:
    controller.begin().pack().end()
    run = controller.begin()
    shutil.rmtree(controller.directory)
    assert run.read() == {}
    run.pack("again").end()
    assert controller.begin().read() == {MODULE: "again"}


def test_a_directory_that_cannot_be_written_does_no_harm(controller: Controller) -> None:
    controller.write("home/eventstore-modules", "a file, which stops root too")
    controller.begin().pack().end()
    assert controller.begin().read() == {}


def test_an_ansible_with_other_names_packs_as_before(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    run = controller.begin()
    Run(run.folder.with_name("renamed"), run.end).pack().end()
    monkeypatch.setattr(ansible_internals, "module_utils_loader", object())
    controller.begin().pack().end()
    assert not controller.directory.exists()
