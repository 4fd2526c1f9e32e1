# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole work of es_distribution on Linux, from the arguments of a task to its result."""

from __future__ import annotations

import os
import tempfile
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ...common.errors import DistributionError
from ...common.secret import strip_credentials
from ...host import accounts, programs
from ...host.files import atomic
from ...host.files.directories import give, is_given, is_kept, keep
from ...host.module import get_tmpdir
from . import installed, repositories
from .archive import MAX_BYTES, check_checksum, check_url, compute_checksum, open_archive

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "home": {"type": "path", "required": True},
    "state": {"choices": ["present", "absent"], "default": "present"},
    "src": {"type": "path"},
    "remote_src": {"type": "bool", "default": False},
    "url": {},
    "package": {},
    "copy_of": {"type": "path"},
    "checksum": {},
    "executable": {"default": "eventstored"},
    "keep_versions": {"type": "int", "default": 0},
    "keep_shared": {"type": "bool", "default": False},
    "owner": {},
    "group": {},
    "programs": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": {
            "src": {"type": "path", "required": True},
            "dest": {"type": "path", "required": True},
            "checksum": {},
        },
    },
    "directories": {"type": "list", "elements": "path", "default": []},
    "config_dir": {"type": "path"},
}
RULES: dict[str, t.Any] = {
    "mutually_exclusive": [("src", "url", "package", "copy_of")],
    "required_by": {"src": "checksum", "url": "checksum"},
}
_ACCOUNTS = "/etc"
DIFF_TITLES = {"before_header": "installed software", "after_header": "installed software"}


@dataclass
class _Changes:
    """The changes of one run.

    ``needs``: the files that the action plugin has on the controller; out of check mode, it runs the module again with
    them. ``entries``: the top-level names of a version that is new on this host; None if there is no new one.
    """

    directories: list[str]
    programs: list[dict[str, str]]
    needs: list[str] = field(default_factory=list)
    leftovers: list[Path] = field(default_factory=list)
    removed: list[Path] = field(default_factory=list)
    entries: list[str] | None = None


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Bring the version to its state; the result of the module."""
    usual = os.umask(0o022)  # a stricter one of root's would keep the service's user from the software
    try:
        return _run(module)
    finally:
        os.umask(usual)


def _run(module: AnsibleModule) -> dict[str, t.Any]:
    params, is_dry_run = module.params, module.check_mode
    home = _check_options(params)
    owner = accounts.resolve_ids(params["owner"], params["group"], is_dry_run=is_dry_run)
    changes = _Changes(directories=_find_wrong_directories(params, owner), programs=_find_wrong_programs(params))
    before = installed.list_versions(home.parent)
    changes.leftovers = installed.list_leftovers(home.parent)
    if changes.leftovers and not is_dry_run:
        installed.clear(home.parent)
    if not params["remote_src"]:
        changes.needs += [program["dest"] for program in changes.programs]
    if params["state"] != "absent":
        _provide_version(module, home, changes)
    # In check mode the services that earlier tasks would have removed are still there.
    elif home.exists() and not is_dry_run and (services := installed.find_services(home)):
        if not params["keep_shared"]:
            installed.is_removable(home)  # fails if one of them is running
        module.warn(f"{home} stays, because {', '.join(services)} cannot start without it")
    elif installed.is_removable(home, is_dry_run=is_dry_run):
        changes.removed = [home]
    if not is_dry_run and not changes.needs:
        _apply(changes, params, owner)
    return _report(changes, before, home, params["executable"])


def _provide_version(module: AnsibleModule, home: Path, changes: _Changes) -> None:
    """Install the version, or ask the controller for its archive; and choose the old versions to remove."""
    params = module.params
    source = params["src"] or params["url"] or params["package"] or params["copy_of"]
    if not _is_there(params, home, source):
        if params["remote_src"] or not params["src"]:
            changes.entries = _install_version(module, home)
        else:
            changes.needs.append("archive")
            changes.entries = []
    if source:
        changes.removed = installed.find_superfluous(home, params["keep_versions"])


def _apply(changes: _Changes, params: dict[str, t.Any], owner: tuple[int, int]) -> None:
    """Remove versions, make the directories, and install the programs."""
    for path in changes.removed:
        installed.remove(path)
    if changes.directories and params["owner"]:
        atomic.sync(_ACCOUNTS)  # the account may be new, and useradd does not sync the names of its files
    for directory in changes.directories:
        if directory == params["config_dir"]:
            keep(directory, owner)
        else:
            give(directory, owner, params["directories"])
    for program in changes.programs:
        installed.install(Path(program["src"]), Path(program["dest"]))


def _report(changes: _Changes, before: t.Sequence[Path], home: Path, executable: str) -> dict[str, t.Any]:
    """Return the result of the module. ``before``: the versions that were installed at the start of the run."""
    is_new = changes.entries is not None
    left = [str(path) for path in before if path not in changes.removed]
    after: dict[str, t.Any] = {
        "versions": left,
        "programs": [program["dest"] for program in changes.programs],
        "directories": changes.directories,
    }
    if is_new:
        after.update(versions=[*left, str(home)], entries=changes.entries)
    present = {"versions": [*map(str, before)], "programs": [], "directories": []}
    result = {
        "changed": is_new or bool(changes.removed or changes.leftovers or changes.directories or changes.programs),
        "removed": [str(path) for path in changes.removed],
        "executable": str(home / executable),
        "programs": after["programs"],
        "diff": {**DIFF_TITLES, "before": present, "after": after},
    }
    if changes.needs:
        result["needs"] = changes.needs
    return result


def _is_there(params: dict[str, t.Any], home: Path, given: str | None) -> bool:
    if params["copy_of"] and installed.is_emptied(home, params["executable"]):
        return False
    # The repositories may not have the version any more.
    if params["copy_of"] or (params["package"] and not params["checksum"]):
        return Path(home, params["executable"]).is_file()
    return installed.is_complete(home, params["executable"], params["checksum"] if given else None)


def _find_wrong_directories(params: dict[str, t.Any], owner: tuple[int, int]) -> list[str]:
    """Return the directories that are missing, or belong to another user."""
    if params["state"] != "present":
        return []
    if params["config_dir"] in params["directories"]:
        params["config_dir"] = None  # the services write to it
    config_dirs = [params["config_dir"]] if params["config_dir"] else []
    for path in [*config_dirs, *params["directories"]]:
        if not os.path.isabs(path):
            raise DistributionError(f"directories has {path!r}", hint="Write absolute paths")
    wrong = [path for path in config_dirs if not is_kept(path, owner)]
    return wrong + [path for path in params["directories"] if not is_given(path, owner, params["directories"])]


def _find_wrong_programs(params: dict[str, t.Any]) -> list[dict[str, str]]:
    """Return the programs that are missing, differ, or cannot be executed by everybody."""
    if params["state"] != "present":
        return []
    wrong = []
    for program in params["programs"]:
        path = Path(program["dest"])
        if not path.is_absolute():
            raise DistributionError(f"programs has {program['dest']!r}", hint="Write absolute paths")
        if path.is_dir():
            raise DistributionError("exists, but is not a file", where=str(path), hint="Move it away")
        program["checksum"] = installed.parse_given_checksum(program["checksum"] or compute_checksum(program["src"]))
        if not installed.is_installed(path, program["checksum"]):
            wrong.append(program)
    return wrong


def _install_version(module: AnsibleModule, home: Path) -> list[str]:
    """Install the version, except in check mode; return its top-level entries, where they are known."""
    params = module.params
    if params["copy_of"]:
        source = Path(params["copy_of"])
        files = installed.list_files_to_copy(source, params["executable"])
        if not module.check_mode:
            installed.copy(source, files, home, params["executable"])
        return sorted({installed.locate_copy(source, path).parts[0] for path in files})
    if not params["src"] and module.check_mode:
        return []
    if not params["package"]:
        return _install_archive(module, home, params["src"] or _download(module))
    module.run_command_environ_update = dict(programs.ENGLISH)  # or apt's lock is not recognized
    # Ansible removes module.tmpdir as the login user, who cannot empty a directory of root in it.
    with tempfile.TemporaryDirectory(dir=get_tmpdir(module)) as folder:
        return _install_archive(module, home, repositories.fetch(params["package"], folder, module.run_command))


def _install_archive(module: AnsibleModule, home: Path, path: str) -> list[str]:
    """Check an archive and unpack it, except in check mode; return its top-level entries."""
    params = module.params
    digest = params["checksum"] or compute_checksum(path)
    check_checksum(path, digest)
    with open_archive(path, package=(params["package"] or "").replace("=", "-v")) as archive:
        archive.require_version(home.name)  # first, because the program of another version can have another name
        archive.require(params["executable"])
        archive.require_runnable(params["executable"])
        archive.require_version(home.name)  # a Chocolatey package names it only in the directory of the program
        if not module.check_mode:
            installed.unpack(archive, home, params["executable"], digest)
        return archive.top_level()


def _download(module: AnsibleModule) -> str:
    """Fetch the archive; its path, in a directory that the module removes at its end."""
    from ansible.module_utils.urls import fetch_url  # costs as much as all other imports, and few runs download

    url = module.params["url"]
    path = os.path.join(get_tmpdir(module), "archive")  # first, because fetch_url uses that directory too
    # Some servers mark an archive as Content-Encoding: gzip, and its checksum is that of the file as it is.
    answer, info = fetch_url(module, url, timeout=30, decompress=False)
    if info["status"] != 200:
        raise DistributionError(
            f"expected status 200, got {info['status']}: {info['msg']}",
            where=strip_credentials(url),
            hint="Nothing was unpacked. Fix the url, or copy the archive to the controller and use src",
        )
    with answer, open(path, "wb") as file:
        for block in iter(lambda: answer.read(1024 * 1024), b""):
            file.write(block)
            if file.tell() > MAX_BYTES:
                raise DistributionError(
                    f"sends more than {MAX_BYTES} bytes", where=strip_credentials(url), hint="Nothing was unpacked"
                )
    return path


def _check_options(params: dict[str, t.Any]) -> Path:
    """Check the options of the task, and return ``home``."""
    home = Path(os.path.normpath(params["home"]))
    if not home.is_absolute() or len(home.parts) < 3:
        raise DistributionError(
            f"home is {params['home']!r}",
            hint="Write an absolute path that ends in the version, such as /opt/eventstore/3.4.0",
        )
    program = params["executable"].split("/")
    if not all(part not in ("", ".", "..") for part in program):
        raise DistributionError(
            f"executable is {params['executable']!r}", hint="Write its path below home, without . and .."
        )
    params["checksum"] = installed.check_request(params)
    if params["url"]:
        check_url(params["url"])
    return home
