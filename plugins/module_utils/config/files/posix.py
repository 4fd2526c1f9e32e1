# SPDX-License-Identifier: GPL-3.0-or-later
"""Text files on the managed host: read whole, replaced in one step."""

from __future__ import annotations

import contextlib
import os
import pwd
import stat
import typing as t
from pathlib import Path

from ...common.data_files import WRITER
from ...common.errors import ConfigError, EventStoreError
from ...host.files import atomic
from ...host.files.links import refuse_planted_links
from .. import file_text
from . import journal

if t.TYPE_CHECKING:
    from ansible.module_utils.basic import AnsibleModule

    from .wanted import Desired

_ROOT = ("root", "0")


def write_text(module: AnsibleModule, path: str, text: str, *, backup: bool) -> str | None:
    """Replace ``path`` by ``text`` in one step, keeping owner and mode; return the path of the backup, if any.

    A new file gets 0666 less the umask. A link is followed, so that it stays a link.
    """
    refuse_planted_links(path)
    target = os.path.realpath(path)
    kept = module.backup_local(target) if backup and os.path.exists(target) else None
    try:
        if kept:
            atomic.sync_file(kept)
            atomic.sync_parent(kept)
        with _stage(target, file_text.encode(text)) as temporary:
            module.atomic_move(temporary, target)  # keeps mode, owner and the context of SELinux
        atomic.sync_parent(target)
    except OSError as error:
        raise ConfigError(f"cannot be written: {error.strerror}", where=path) from error
    return kept or None


def _stage(target: str, content: bytes) -> t.ContextManager[str]:
    """Give the new file the old one's mode and owner before its sync: after a crash, the server must still read it."""
    if not os.path.exists(target):
        return atomic.staged(target, content)
    status = os.stat(target)
    owner = (status.st_uid, status.st_gid) if os.geteuid() == 0 else (-1, -1)
    return atomic.staged(target, content, mode=stat.S_IMODE(status.st_mode), owner=owner)


def current(module: AnsibleModule, path: str, check: t.Callable[[str | None], object]) -> tuple[str | None, bool]:
    """Read a file, and tell whether it is damaged and may be replaced; if it may not, raise the error of ``check``."""
    refuse_planted_links(path)
    try:
        text = atomic.read_text(path, file_text.decode_for_edit)
        check(text)
    except EventStoreError as error:
        if not os.path.isfile(path) or not os.access(path, os.R_OK):
            raise
        if not module.params["force"]:
            raise explain_damaged(error) from None
        module.warn(f"The corrupt file is replaced: {error}")
        return None, True
    return text, False


def replace(module: AnsibleModule, files: t.Sequence[Desired]) -> list[dict[str, t.Any]]:
    """Bring the files to what is desired, all or, where a directory is missing, none; the result of each.

    They are replaced one after the other. A run that is killed in between leaves a journal, and the next ends its work.
    """
    for file in files:
        directory = os.path.dirname(file.path)
        if not module.check_mode and not os.path.isdir(directory or "."):
            raise ConfigError(
                f"the directory {directory} is missing",
                where=file.path,
                hint="Nothing was written. Create the directory first",
            )
    if not files:
        return []
    paths, changes = [file.path for file in files], [file.path for file in files if file.result["changed"]]
    killed = sorted({path for file in files for path in journal.read_unfinished(file.path)})
    if killed:
        module.warn(f"A run was killed, or failed, while it wrote {', '.join(killed)}: these files may not match")
    if module.check_mode:
        results = [_replace(module, file) for file in files]
    else:
        with _translate_os_errors(paths[0]):
            journal.begin(changes if len(changes) > 1 else [])
        results = [_replace(module, file) for file in files]
        _clear(paths)
    results[0]["changed"] = results[0]["changed"] or any(path in killed for path in paths)
    return results


def _clear(paths: t.Sequence[str]) -> None:
    """Remove the journal and the temporary files of a killed run, now that all files are as planned."""
    with _translate_os_errors(paths[0]):
        journal.end(paths)
        for path in map(os.path.realpath, paths):
            atomic.clear(path)


@contextlib.contextmanager
def _translate_os_errors(path: str) -> t.Iterator[None]:
    try:
        yield
    except OSError as error:
        raise ConfigError(f"its directory cannot be written to: {error.strerror}", where=path) from error


def _replace(module: AnsibleModule, file: Desired) -> dict[str, t.Any]:
    result = dict(file.result)
    is_new = not os.path.exists(file.path)
    if result["changed"] and not module.check_mode:
        # A new file with a secret is never readable by others, not even for a moment.
        usual = os.umask(0o027) if file.has_secret else None
        try:
            backup_file = write_text(module, file.path, file.text, backup=module.params["backup"])
        finally:
            if usual is not None:
                os.umask(usual)
        if backup_file:
            result["backup_file"] = backup_file
    wanted = module.load_file_common_arguments(module.params, path=file.path)
    if wanted["mode"] is None and file.has_secret:
        wanted["mode"] = "0640" if is_new else "o-rwx"
    elif wanted["mode"] is None and is_new:
        wanted["mode"] = "0644"
    if file.has_secret and wanted["group"] is None:
        wanted["group"] = _choose_secret_group(module, file, is_new=is_new)
    if wanted["mode"] == "o-rwx" and not module.params.get("mode"):
        wanted["mode"] = _choose_secret_mode(module, file, wanted["group"])
    attributes: dict[str, t.Any] = {}
    result["changed"] = module.set_fs_attributes_if_different(wanted, result["changed"], diff=attributes)
    if result["changed"] and not module.check_mode:
        _sync_attributes(file.path)
    if module._diff:
        result["diff"] = [file.diff]
        if attributes:
            header = f"{file.path} (owner and permissions)"
            result["diff"].append({"before_header": header, "after_header": header, **attributes})
    return result


def _sync_attributes(path: str) -> None:
    try:
        atomic.sync_file(path)
    except OSError as error:
        raise ConfigError(f"cannot be written: {error.strerror}", where=path) from error


def _choose_secret_mode(module: AnsibleModule, file: Desired, new_group: str | None) -> str:
    """Return the mode of an existing file with a secret. The server may be one of the "other" users who read it."""
    status = os.stat(file.path)
    owner = module.params.get("owner")
    if not status.st_mode & stat.S_IROTH or (owner and owner not in _ROOT):
        return "o-rwx"
    # An owner or a group that was chosen for the file is taken to be the server's, unless it is root.
    is_chosen = module.params.get("group") or owner or not status.st_uid
    if is_chosen and str(new_group or status.st_gid) not in _ROOT and status.st_mode & stat.S_IRGRP:
        return "o-rwx"
    advice = "Set group to the group of the server's account, and mode to 0640"
    if file.had_secret:
        module.warn(
            f"{file.path} contains a secret, but stays readable by all so that the server can read it. {advice}"
        )
        return "o-wx"
    module.warn(f"{file.path} now contains a secret, so a server of another account can no longer read it. {advice}")
    return "o-rwx"


def _choose_secret_group(module: AnsibleModule, file: Desired, *, is_new: bool) -> str | None:
    group = _choose_reader_group(file.path)
    loses_readers = is_new or (not file.had_secret and os.stat(file.path).st_mode & stat.S_IROTH)
    if group in _ROOT and loses_readers and not module.params.get("mode"):
        return _find_server_group(Path(file.data_directory), file.usual_user)
    return group


def _choose_reader_group(path: str) -> str | None:
    """Return the directory's group for a file of root's: the services need it once others lose permission."""
    directory = os.path.dirname(os.path.realpath(path))
    if os.geteuid() != 0 or not os.path.isdir(directory) or (os.path.exists(path) and os.stat(path).st_gid != 0):
        return None
    return str(os.stat(directory).st_gid)


def _find_server_group(data: Path, usual_user: str) -> str:
    """Return a group of the account that owns the server's data or can create them; that of root if none is known."""
    nearest = next(filter(os.path.isdir, (data, *data.parents))) if data.is_absolute() else Path("/")
    status = nearest.stat()
    if not status.st_uid and not (nearest == data and (status.st_gid or (data / WRITER).exists())):
        with contextlib.suppress(KeyError):  # there is no such account
            return str(pwd.getpwnam(usual_user).pw_gid)
        return "0"
    with contextlib.suppress(KeyError):  # the account may exist only in a container
        account = pwd.getpwuid(status.st_uid)
        if status.st_uid and status.st_gid not in os.getgrouplist(account.pw_name, account.pw_gid):
            return str(account.pw_gid)
    return str(status.st_gid)


def remove(module: AnsibleModule, path: str) -> dict[str, t.Any]:
    """Remove a file, regardless of its content; the whole result of the task."""
    changed = _is_there(path)
    if changed and os.path.isdir(path) and not os.path.islink(path):
        raise ConfigError("expected a file, found a directory", where=path, hint="Set the path of a file")
    if changed and not module.check_mode:
        try:
            atomic.remove(path)
        except OSError as error:
            raise ConfigError(f"cannot be removed: {error.strerror}", where=path) from error
    return report_removal(path, changed=changed)


def _is_there(path: str) -> bool:
    """Tell whether a file or a link exists; raise ConfigError if that cannot be seen."""
    try:
        os.lstat(path)
    except (FileNotFoundError, NotADirectoryError):
        return False
    except OSError as error:
        raise ConfigError(f"cannot be removed: {error.strerror}", where=path) from error
    return True


def report_removal(path: str, *, changed: bool) -> dict[str, t.Any]:
    """Return the result of a task that removes a file."""
    return {"changed": changed, "path": path, "diff": [{"before": f"{path}\n" if changed else "", "after": ""}]}


def explain_damaged(error: EventStoreError) -> EventStoreError:
    """Return the error for a file that is damaged and may not be replaced."""
    return type(error)(
        error.problem,
        where=error.where,
        hint="The corrupt file was not changed: fix it, remove it, or replace it with force: true",
    )
