# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The settings of a backup repository: read from the inventory, and stored on each host for root alone."""

from __future__ import annotations

import json
import re
import time
import typing as t
from dataclasses import asdict, dataclass, field, fields, replace
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    FormatError,
    Playbook,
    Remedy,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.paths import join
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import (
    SECOND,
    UNIX_EPOCH,
    format_second,
    read_time,
)

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import MachinePlan

LOCATION = "eventstore_backup_repository"
REMOTES = "eventstore_backup_remotes"
PASSPHRASE = "eventstore_backup_passphrase"  # noqa: S105 -- the name of a variable
ENCRYPTION = "eventstore_backup_encryption"
BANDWIDTH = "eventstore_backup_bandwidth"
KEEP_DAYS = "eventstore_backup_keep_days"
VARIABLES = (LOCATION, REMOTES, PASSPHRASE, ENCRYPTION, BANDWIDTH, KEEP_DAYS)
# The option of the playbooks that read a versioned bucket as it was at a time.
AS_OF = "repository_as_of"
# The option of playbook site by which the hosts forget the repository that they have used.
NEW_REPOSITORY = "new_repository"
# The code of every error of the repository's storage, as of a backup disk.
STORAGE = "backup-storage"
# The remote that this collection adds for encryption.
CRYPT_REMOTE = "eventstorecrypt"
_FORMAT = 1
_NAME = re.compile(r"\w[\w-]*", re.ASCII)
_RATE = re.compile(r"\d+(\.\d+)?[KMG]")
_NO = ("false", "no", "off", "0")


@dataclass(frozen=True)
class Settings:
    """Where a repository is, and how to reach it.

    ``location``: ``REMOTE:PATH`` or a directory. ``remotes``: rclone's options by remote. ``passphrase``: empty for
    unencrypted storage. ``bandwidth``: the limit of uploads, such as 20M. ``keep_days``: None to keep everything.
    ``ids``: by cluster, the ID of the repository that this host has found there. ``as_of``: the time at which a
    versioned bucket is read, for one run only; empty for the present.
    """

    location: str
    remotes: t.Mapping[str, t.Mapping[str, str]] = field(default_factory=dict, repr=False)
    passphrase: str = field(default="", repr=False)
    bandwidth: str = ""
    keep_days: int | None = None
    ids: t.Mapping[str, str] = field(default_factory=dict, compare=False)
    as_of: str = ""

    @property
    def is_directory(self) -> bool:
        """True if the repository is a directory of the host, such as a mounted share."""
        return self.location.startswith("/")

    @classmethod
    def from_dict(cls, content: t.Mapping[str, t.Any]) -> Settings:
        """Read what ``to_dict`` has returned, and ignore the settings of later releases."""
        return cls(**{each.name: content[each.name] for each in fields(cls) if each.name in content})

    def to_dict(self) -> dict[str, t.Any]:
        """Return the settings that a host keeps, with their secrets, as plain data."""
        return {name: value for name, value in asdict(self).items() if name != "as_of"}

    def to_text(self) -> str:
        """Return the content of the file in which a host keeps the settings."""
        return json.dumps({"format": _FORMAT, **self.to_dict()}, indent=1, sort_keys=True) + "\n"


def read_variables(variables: t.Mapping[str, t.Any]) -> Settings | None:
    """Return the inventory's settings, or None without a repository. ConfigError quotes no value: any can be secret."""
    if not variables.get(LOCATION):
        return None
    remotes = _read_remotes(variables.get(REMOTES) or {})
    bandwidth = str(variables.get(BANDWIDTH) or "")
    if bandwidth and not _RATE.fullmatch(bandwidth):
        raise ConfigError("expected bytes per second with the unit K, M or G, such as 20M", where=BANDWIDTH)
    return Settings(
        location=_read_location(variables[LOCATION], remotes),
        remotes=remotes,
        passphrase=_read_passphrase(variables),
        bandwidth=bandwidth,
        keep_days=_read_keep_days(variables.get(KEEP_DAYS)),
    )


def _read_keep_days(value: object) -> int | None:
    """Return for how many days every time stays restorable; None if nothing is to expire."""
    if value is None:
        return None
    if not re.fullmatch(r"[1-9][0-9]*", str(value)):
        raise ConfigError("expected a whole number of days, 1 or more", where=KEEP_DAYS, hint="Unset it to keep all")
    return int(str(value))


def _read_location(value: object, remotes: t.Container[str]) -> str:
    """Return an absolute directory or the path on a configured remote, without a slash at its end."""
    location = str(value)
    remote, colon, _path = location.partition(":")
    is_remote = bool(colon and _NAME.fullmatch(remote))
    if not isinstance(value, str) or not location.isprintable() or not (is_remote or location.startswith("/")):
        raise ConfigError(
            "expected REMOTE:PATH or an absolute directory",
            where=LOCATION,
            hint=f"The options of a remote belong in {REMOTES}",
        )
    if is_remote and remote not in remotes:
        raise ConfigError(f"the remote {remote} is not defined", where=LOCATION, hint=f"Add it to {REMOTES}")
    return re.sub(r"(?<=[^:/])/+$", "", location)


def _read_remotes(given: object) -> dict[str, dict[str, str]]:
    """Return the options of each remote as the text that rclone reads."""
    if not isinstance(given, t.Mapping):
        raise ConfigError("expected a dictionary, such as {store: {type: s3, provider: AWS}}", where=REMOTES)
    remotes: dict[str, dict[str, str]] = {}
    for name, options in given.items():
        if not _NAME.fullmatch(str(name)) or str(name).lower() == CRYPT_REMOTE:
            problem = f"expected names of letters, digits, _ and -, other than {CRYPT_REMOTE}"
            raise ConfigError(problem, where=REMOTES)
        if not isinstance(options, t.Mapping) or not options.get("type"):
            raise ConfigError("expected rclone's options with a type, such as type: s3", where=f"{REMOTES}.{name}")
        remotes[str(name)] = {}
        for option, value in options.items():
            if not _NAME.fullmatch(str(option)) or not isinstance(value, (str, int, float)) or "\0" in str(value):
                problem = "expected options whose values are text, numbers, true or false"
                raise ConfigError(problem, where=f"{REMOTES}.{name}")
            remotes[str(name)][str(option)] = str(value).lower() if isinstance(value, bool) else str(value)
    return remotes


def _read_passphrase(variables: t.Mapping[str, t.Any]) -> str:
    """Return the passphrase, which is empty only if the operator has turned encryption off."""
    passphrase = variables.get(PASSPHRASE)
    if str(variables.get(ENCRYPTION)).lower() in _NO:
        if passphrase:
            raise ConfigError(f"is set, but {ENCRYPTION} is false", where=PASSPHRASE, hint="Remove one of them")
        return ""
    if not passphrase:
        raise ConfigError(
            "a repository needs a passphrase",
            where=PASSPHRASE,
            hint=f"Set it in the vault, or store the backups unencrypted with {ENCRYPTION}: false",
        )
    # rclone reads one line. YAML would change a number such as 0123 unnoticed.
    if not isinstance(passphrase, str) or not passphrase.isprintable():
        raise ConfigError("expected one line of text", where=PASSPHRASE, hint="Put it in quotes, with no line break")
    return str(passphrase)


def read_as_of(value: str) -> str:
    """Return the option repository_as_of as a second in UTC. A duration would mean another time in each task."""
    if not value:
        return ""
    ticks = read_time(value.strip())
    if ticks is None:
        raise ConfigError("expected a time with a zone, such as 2026-12-18T14:05:00Z", where=AS_OF)
    if ticks > UNIX_EPOCH + time.time() * SECOND:
        raise ConfigError(f"expected a time in the past, got {value}", where=AS_OF, hint="Check its zone")
    return format_second(ticks)


def locate(machine: MachinePlan) -> str:
    """Return the path of the file in which a host keeps the settings."""
    return join(machine["config_dir"], "repository.json")


def load(path: str, as_of: str | None = None) -> Settings:
    """Read the settings that playbook site has stored on this host; StorageError if they are missing or damaged.

    ``as_of``: the option repository_as_of.
    """
    try:
        content = parse_json(Path(path).read_bytes())
    except (FileNotFoundError, FormatError):
        content = None
    if not isinstance(content, dict) or content.get("format") != _FORMAT or not content.get("location"):
        raise StorageError(
            "this host has no usable settings for the backup repository",
            where=path,
            codes=[STORAGE],
            remedies=[Remedy("To store them", Playbook("site"))],
        )
    return replace(Settings.from_dict(content), as_of=read_as_of(as_of or ""))


__all__ = [
    "AS_OF",
    "CRYPT_REMOTE",
    "LOCATION",
    "NEW_REPOSITORY",
    "STORAGE",
    "VARIABLES",
    "Settings",
    "load",
    "locate",
    "read_as_of",
    "read_variables",
]
