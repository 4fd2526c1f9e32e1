# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what has changed under a running server so that it would not start again, after a stop or a reboot."""

from __future__ import annotations

import contextlib
import os
import pwd
import typing as t
from dataclasses import replace

from ...common import server_traits
from ...common.errors import ConfigError, Playbook, Problem, Remedy
from ...common.versions import is_older_series
from ...config import document
from ...config.options import OptionSet, option_set
from ...host import accounts, procfs
from . import process_tree, server_start

if t.TYPE_CHECKING:
    from .discovery import Answers

CODE = "cannot-start"
_FIRST_PASSWORDS = ("_DEFAULT_ADMIN_PASSWORD", "_DEFAULT_OPS_PASSWORD")
_CREATE = Remedy("To create it again", Playbook("site"))


def accept_unknown(
    options: OptionSet, unknown: t.Sequence[str], answers: Answers | None, doubt: t.Callable[[str], object]
) -> list[str]:
    """Return the unknown names in a file that may be options. The running node lists those of its version.

    ``doubt`` is called with each name that is accepted only because nothing speaks against it.
    """
    if options.traits.managers:  # up to 5.x, the options of all releases are known
        return []
    if answers and answers.options and answers.version == options.version:
        return [name for name in unknown if name.lower() in answers.options]
    if answers and server_traits.is_supported(answers.version) and is_older_series(answers.version, options.version):
        former = option_set("database", answers.version)
        unknown = [name for name in unknown if not former.find(name)]  # the new series has removed the others
    for name in unknown:
        doubt(name)
    return list(unknown)


def check_config(
    options: OptionSet, config: str, read_start: t.Callable[[], server_start.Start | None] = lambda: None
) -> Problem | None:
    """Report a file that has changed since its server's start, and that the server would refuse.

    ``read_start`` returns the next start. If that is not known, the one of the running process counts.
    """
    pids = [pid for pid in process_tree.find_with_config([config]) if procfs.is_visible(pid)]
    if not pids or not _has_changed(config, pids[0]):
        return None
    start = read_start() or _guess_next_start(pids[0])
    try:
        text = server_start.read_config(config) or ""
        items = document.read(text, where=config, keyed=options.keyed).items
        unknown = [item.key for item in items if not options.find(item.key)]
        answers = _ask_node(pids, options, config, start) if unknown and not options.traits.managers else None
        start.read_options(options.extended(accept_unknown(options, unknown, answers, str)), config, text=text)
    except ConfigError as error:
        return report_config(error, config)
    return None


def report_config(error: ConfigError, config: str) -> Problem:
    """Report a mistake in the configuration of a running server. Only these problems have a subject, the file."""
    rewrite = Remedy("To write the file again from the inventory", Playbook("site"))
    text = f"the server would not start again, because of {error.where or config}: {error.problem}"
    return Problem(CODE, text, error.hint, remedies=[rewrite], subject=config)


def _guess_next_start(pid: int) -> server_start.Start:
    """Return the start of a running server without its first passwords, which a task passes only where they fit."""
    start = server_start.read_process(pid)
    kept = {name: value for name, value in start.environment.items() if not name.endswith(_FIRST_PASSWORDS)}
    return replace(start, environment=kept)


def _has_changed(config: str, pid: int) -> bool:
    """Compare the time of the inode, because a copy can keep an old time. An unreadable file counts as unchanged."""
    if not os.access(config, os.R_OK):
        return is_missing(config)
    started = procfs.started_at(pid)
    return started is not None and os.stat(config).st_ctime > started


def _ask_node(pids: t.Sequence[int], options: OptionSet, config: str, start: server_start.Start) -> Answers | None:
    from . import discovery  # rarely used

    return discovery.ask_node(pids, [start.read_options(options, config, checked=False)])


def report_directories(missing: t.Sequence[str]) -> Problem | None:
    """Report the missing directories of one of the collection's units, if there are any."""
    if not missing:
        return None
    text = f"the service would not start again, because a directory of its unit is missing: {', '.join(missing)}"
    return Problem(CODE, text, "If a disk belongs there, mount it", remedies=[_CREATE])


def check_home(user: str | None, version: str) -> Problem | None:
    """Report that the account has lost its home, if this version cannot start without one."""
    home = find_lost_home(user) if server_traits.traits(version).needs_home else ""
    if not home:
        return None
    text = f"{version} would not start again, because it needs the home of {user}, and cannot write to {home}"
    return Problem(CODE, text, "", remedies=[_CREATE])


def find_lost_home(user: str | None) -> str:
    """Return the account's home if it was deleted, or was made again empty for another owner; else ""."""
    with contextlib.suppress(KeyError, OSError):
        account = pwd.getpwnam(user or "")
        home = account.pw_dir
        if not accounts.may_be_service_home(home):
            return ""
        if is_missing(home) or (os.stat(home).st_uid != account.pw_uid and not os.listdir(home)):
            return home
    return ""


def is_missing(path: str) -> bool:
    """Tell whether a path is known not to exist. Without permission to look, that is not known."""
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, FileNotFoundError)
    return False
