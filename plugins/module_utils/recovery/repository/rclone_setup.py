# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the rclone that a host has or would get, and whether it understands the inventory's remotes."""

from __future__ import annotations

import contextlib
import difflib
import json
import os
import re
import subprocess
import typing as t
from dataclasses import replace
from pathlib import Path

from ...common.errors import ConfigError, StorageError
from ...deploy.software import archive, executables, installed
from ...host import programs, vendor
from . import rclone
from .settings import ARCHIVE, CHECKSUM, ENVIRONMENT, NETWORK_VARIABLES, REMOTES, STORAGE, Settings

SUPPLY = f"Download the zip file for this host from rclone.org/downloads, and set {ARCHIVE} and {CHECKSUM}"
_OLDEST = (1, 60)
# If rclone ignores one of these, the backups go to another server, or are less protected than the operator believes.
_PROTECTIVE_OPTIONS = ("endpoint", "server_side_encryption", "sse_kms_key_id", "known_hosts_file")
_SINGLE_USE_TOKENS = ("box", "jottacloud")
# By the type of a remote, how the names of the variables begin that its option env_auth reads.
_CREDENTIALS = {
    "s3": "AWS_",
    "azureblob": "AZURE_",
    "gcs": "GOOGLE_",
    "google cloud storage": "GOOGLE_",
    "swift": "OS_",
}


class Supplied(t.TypedDict):
    """The program of the operator's archive. ``head``: its first bytes, in hex. ``src``: any copy on the host."""

    checksum: str
    head: str
    src: str


class Missing(t.NamedTuple):
    """The host lacks rclone, which the controller has to provide. ``doubt``: a sentence, if that may fail."""

    doubt: str = ""


def unpack(path: str, checksum: str, directory: Path) -> Supplied:
    """On the controller, check the operator's archive, and unpack it into an empty directory."""
    archive.check_checksum(path, checksum)
    with archive.open_archive(path) as opened:
        head = opened.read_head("rclone")
        if not head:
            raise ConfigError(f"expected the program rclone in {path}", where=ARCHIVE, hint=SUPPLY)
        if named := re.match(r"rclone-(v.*)-(\w+)-\w+$", opened.top):
            _require_recent(named[1], ARCHIVE)
            if named[2] != "linux":
                raise ConfigError(f"expected rclone for Linux, got {opened.top}", where=ARCHIVE, hint=SUPPLY)
        opened.unpack(directory)
    return Supplied(checksum=archive.compute_checksum(str(directory / "rclone")), head=head.hex(), src="")


def provide(supplied: Supplied | None, *, check: bool) -> Missing | None:
    """Install a supplied rclone that has been transferred, and return None if the host then has the right one.

    Raise StorageError if the one that it would get cannot be used.
    """
    doubt = ""
    if supplied and not installed.is_installed(rclone.LOCAL_PROGRAM, supplied["checksum"]):
        _require_installable(supplied)
        if supplied["src"] and not check:
            archive.check_checksum(supplied["src"], supplied["checksum"])
            require_version(supplied["src"])
            installed.install(Path(supplied["src"]), rclone.LOCAL_PROGRAM)
            return None
    elif rclone.find_program():
        return None
    elif (version := _find_package_version()) is None:
        doubt = "The version of its package is unknown."
    elif version:
        _require_recent(version, "the distribution's package")
    else:
        problem = "rclone is not installed, and the host's package sources do not offer it or cannot be reached"
        raise StorageError(problem, hint=SUPPLY, codes=[STORAGE])
    return Missing(doubt)


def _require_installable(supplied: Supplied) -> None:
    """Raise StorageError if the supplied program could not be installed or started on this host."""
    if misfit := executables.explain_misfit(bytes.fromhex(supplied["head"])):
        raise StorageError(f"rclone {misfit}", where=ARCHIVE, hint=SUPPLY, codes=[STORAGE])
    directory = next(path for path in rclone.LOCAL_PROGRAM.parents if path.exists())
    if not os.access(directory, os.W_OK):
        hint = "Run with become, or put rclone on the host's PATH and remove this variable"
        raise StorageError(f"{directory} is not writable", where=ARCHIVE, hint=hint, codes=[STORAGE])


def require_version(program: str) -> None:
    """Raise StorageError if a program says that it is an older rclone than the oldest that is supported."""
    _require_recent(programs.said(program, "version").removeprefix("rclone "), program)


def _require_recent(version: str, where: str) -> None:
    """Raise StorageError for a version that is too old, such as v1.53.3 or a package's 1:1.53.3-4."""
    found = re.match(r"(?:v|\d+:)?(\d+)\.(\d+)", version)
    if found and (int(found[1]), int(found[2])) < _OLDEST:
        problem = f"expected rclone {_OLDEST[0]}.{_OLDEST[1]} or later, found {found[1]}.{found[2]}"
        raise StorageError(problem, where=where, hint=SUPPLY, codes=[STORAGE])


def _find_package_version() -> str | None:
    """Return the version that the package manager would install; empty if it has none, and None if that is unknown."""
    manager = vendor.program()
    try:
        if manager == "apt-get":
            return _ask_apt() or _ask_apt_with_new_lists()
        if manager == "dnf":
            query = ["repoquery", "--latest-limit=1", "--queryformat=%{version}\n", "rclone"]
            code, output, _errors = programs.run(["dnf", "--quiet", *query])
            return None if code else output.strip()
    except (OSError, subprocess.TimeoutExpired):
        return None
    return None


def _ask_apt(*options: str) -> str:
    """Return the version of apt's candidate; empty if it has none."""
    found = re.search(r"Candidate: (\d\S*)", programs.run(["apt-cache", *options, "policy", "rclone"])[1])
    return found[1] if found else ""


def _ask_apt_with_new_lists() -> str:
    """Ask apt on a new host, which has no package lists. They go to a temporary directory, so nothing changes."""
    with rclone.make_scratch() as scratch:
        (scratch / "lists/partial").mkdir(parents=True)
        lines = [f'Dir::State::Lists "{scratch}/lists";', f'Dir::Cache "{scratch}";', 'Acquire::Languages "none";']
        lines += [f"#clear APT::Update::{hook};" for hook in ("Pre-Invoke", "Post-Invoke", "Post-Invoke-Success")]
        (scratch / "apt.conf").write_text("\n".join(lines) + "\n", "utf-8")
        scratch.chmod(0o755)  # apt downloads as another user
        option = f"--config-file={scratch / 'apt.conf'}"
        programs.run(["apt-get", option, "--quiet", "update"])
        return _ask_apt(option)


def adopt_login(wanted: Settings) -> Settings:
    """Add this login's proxy and CAs, which a job lacks, unless the inventory sets rclone's environment."""
    if wanted.environment or wanted.is_directory:
        return wanted
    return replace(wanted, environment={name: os.environ[name] for name in NETWORK_VARIABLES if os.environ.get(name)})


def choose_environment(wanted: Settings, stored: Settings | None, cluster: str) -> Settings:
    """Add the stored environment, or else this login's proxy and CAs, but only if the storage needs them.

    A login's proxy may exist only during this run. If nothing reaches the storage, the jobs keep what they have.
    """
    of_login = adopt_login(wanted)
    of_jobs = replace(wanted, environment=stored.environment) if stored else of_login
    if wanted.environment or wanted.is_directory or wanted == of_jobs == of_login:
        return wanted
    tried: list[Settings] = []
    with hide_login():
        for candidate in (wanted, of_jobs, of_login):
            if candidate not in tried and rclone.Rclone(candidate, cluster).is_reachable():
                return candidate
            tried.append(candidate)
    return of_jobs


@contextlib.contextmanager
def hide_login() -> t.Iterator[None]:
    """Let rclone run as in a job, without this login's proxy and CAs."""
    hidden = {name: os.environ.pop(name) for name in NETWORK_VARIABLES if name in os.environ}
    try:
        yield
    finally:
        os.environ.update(hidden)


def review_remotes(wanted: Settings, stored: Settings | None) -> list[str]:
    """Return a warning for each option that rclone ignores, and for credentials that will fail in a job.

    Raise ConfigError for a misspelling that does harm, unless the host has been using it.
    """
    known, warnings = _list_options() if wanted.remotes else {}, []
    for name, given in wanted.remotes.items():
        where, kind = f"{REMOTES}.{name}", given["type"]
        spellings = {option.lower().replace("-", "_"): option for option in given}
        for option in sorted(spellings.keys() - known.get(kind, spellings)):
            problem = f"the host's rclone has no option {spellings[option]} for the type {kind}"
            meant = "".join(difflib.get_close_matches(option, known[kind].difference(spellings), 1, 0.8))
            hint = f"Did you mean {meant}?" if meant else f"To list the options, run: rclone help backend '{kind}'"
            is_in_use = stored is not None and spellings[option] in stored.remotes.get(name, ())
            if meant in _PROTECTIVE_OPTIONS and not is_in_use:
                raise ConfigError(problem, where=where, hint=hint, codes=[STORAGE])
            warnings.append(f"{where}: {problem}, and ignores it. {hint}")
        if kind in _SINGLE_USE_TOKENS and "token" in spellings:
            warnings.append(f"{where}: backups will fail when the token expires, because a renewed one is not kept")
        if missing := ", ".join(each for each in _list_login_credentials(given) if each not in wanted.environment):
            warnings.append(f"{where}: scheduled jobs lack this login's {missing}. Set what they need in {ENVIRONMENT}")
    return warnings


def _list_login_credentials(options: t.Mapping[str, str]) -> list[str]:
    """List the variables of this process from which a remote can take its credentials."""
    prefix = _CREDENTIALS.get(options["type"]) if options.get("env_auth", "").lower() in ("true", "1") else None
    if options["type"] == "sftp" and options.keys().isdisjoint(("pass", "key_file", "key_pem")):
        prefix = "SSH_AUTH_SOCK"
    return sorted(name for name in os.environ if prefix and name.startswith(prefix) and name not in NETWORK_VARIABLES)


def _list_options() -> dict[str, set[str]]:
    """Map each type of remote to the options that the host's rclone has for it; empty if it does not say."""
    environment = rclone.Rclone(Settings("/"), "").environment
    printed = programs.said(str(rclone.find_program()), "config", "providers", environment=environment)
    known = {}
    with contextlib.suppress(ValueError, LookupError, TypeError):  # a later rclone may print another format
        for provider in json.loads(printed):
            options = {"type", *(option["Name"] for option in provider["Options"] or ())}
            known[provider["Name"]] = known[provider["Prefix"]] = options
    return known
