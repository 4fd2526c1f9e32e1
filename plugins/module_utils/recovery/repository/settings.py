# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a backup repository: read from the inventory, and stored on each host for root alone."""

from __future__ import annotations

import configparser
import json
import math
import re
import time
import typing as t
from dataclasses import asdict, dataclass, field, fields, replace
from pathlib import Path

from ...common.errors import ConfigError, FormatError, Playbook, Remedy, StorageError
from ...common.paths import join
from ...common.quantities import is_off, read_duration, read_size
from ...common.untrusted_input import parse_checksum, parse_json
from ...database.log.points import SECOND, UNIX_EPOCH, format_second, parse_exact_time

if t.TYPE_CHECKING:
    from ...config.plan_types import MachinePlan

LOCATION = "eventstore_backup_repository"
REMOTES = "eventstore_backup_remotes"
PASSPHRASE = "eventstore_backup_passphrase"  # noqa: S105 -- the name of a variable
ENCRYPTION = "eventstore_backup_encryption"
BANDWIDTH = "eventstore_backup_bandwidth"
KEEP_DAYS = "eventstore_backup_keep_days"
ENVIRONMENT = "eventstore_backup_environment"
ARCHIVE = "eventstore_rclone_archive"
CHECKSUM = "eventstore_rclone_archive_checksum"
VARIABLES = (LOCATION, REMOTES, PASSPHRASE, ENCRYPTION, BANDWIDTH, KEEP_DAYS, ENVIRONMENT, ARCHIVE, CHECKSUM)
_PROXIES = ("http_proxy", "https_proxy", "no_proxy")
# The environment variables from which rclone takes a proxy and the CAs that it trusts.
NETWORK_VARIABLES = (*_PROXIES, *map(str.upper, _PROXIES), "SSL_CERT_FILE", "SSL_CERT_DIR", "AWS_CA_BUNDLE")
# The settings that a diff may show. Any other option of a remote, and any other variable, can be a secret.
PUBLIC = (
    *("format", "location", "bandwidth", "keep_days", "ids.*"),
    *(f"remotes.*.{option}" for option in ("type", "provider", "region", "endpoint", "storage_class", "host", "port")),
    *(f"environment.{name}" for name in NETWORK_VARIABLES),
)
# Other flags of rclone, such as a filter, could make it skip files and report success.
_TLS_FLAGS = ("RCLONE_CA_CERT", "RCLONE_CLIENT_CERT", "RCLONE_CLIENT_KEY", "RCLONE_NO_CHECK_CERTIFICATE")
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
_BOM = "\ufeff"
# A smaller number without a unit was probably not meant as bytes.
_LOWEST_BARE_RATE = 100_000
_NO = ("false", "no", "off", "0")


@dataclass(frozen=True)
class Settings:
    """Where a repository is, and how to reach it.

    ``location``: ``REMOTE:PATH`` or a directory. ``remotes``: rclone's options by remote. ``passphrase``: empty for
    unencrypted storage. ``bandwidth``: the limit of uploads, such as 20M. ``keep_days``: None to keep everything.
    ``ids``: by cluster, the ID of the repository that this host has found there. ``as_of``: the time at which a
    versioned bucket is read, for one run only; empty for the present. ``environment``: variables for rclone.
    """

    location: str
    remotes: t.Mapping[str, t.Mapping[str, str]] = field(default_factory=dict, repr=False)
    passphrase: str = field(default="", repr=False)
    bandwidth: str = ""
    keep_days: int | None = None
    ids: t.Mapping[str, str] = field(default_factory=dict, compare=False)
    as_of: str = ""
    environment: t.Mapping[str, str] = field(default_factory=dict, repr=False)

    @property
    def remote_type(self) -> str:
        """The type of the remote that has the repository, such as s3; empty for a directory."""
        return self.remotes.get(self.location.partition(":")[0], {}).get("type", "")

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
        left_out = ("as_of",) if self.environment else ("as_of", "environment")
        return {name: value for name, value in asdict(self).items() if name not in left_out}

    def to_text(self) -> str:
        """Return the content of the file in which a host keeps the settings."""
        return json.dumps({"format": _FORMAT, **self.to_dict()}, indent=1, sort_keys=True) + "\n"


def read_variables(variables: t.Mapping[str, t.Any]) -> Settings | None:
    """Return the inventory's settings, or None without a repository. ConfigError quotes no value: any can be secret."""
    if not variables.get(LOCATION):
        return None
    remotes = _read_remotes(variables.get(REMOTES) or {})
    read_archive(variables)
    return Settings(
        location=_read_location(variables[LOCATION], remotes),
        remotes=remotes,
        passphrase=_read_passphrase(variables),
        bandwidth=_read_bandwidth(variables.get(BANDWIDTH)),
        keep_days=_read_keep_days(variables.get(KEEP_DAYS)),
        environment=_read_environment(variables.get(ENVIRONMENT) or {}),
    )


def read_archive(variables: t.Mapping[str, t.Any]) -> tuple[str, str] | None:
    """Return the path and the checksum of the operator's archive of rclone; None if there is none."""
    path = str(variables.get(ARCHIVE) or "")
    if not path:
        return None
    if "://" in path:
        raise ConfigError("expected a path on the controller, got a URL", where=ARCHIVE, hint="Download the file")
    try:
        return path, parse_checksum(str(variables.get(CHECKSUM) or ""))
    except FormatError:
        hint = "Paste the line that sha256sum FILE prints"
        raise ConfigError(f"expected the SHA-256 of {ARCHIVE}", where=CHECKSUM, hint=hint) from None


def _read_bandwidth(value: object) -> str:
    """Return the limit of uploads with a unit, without which rclone would count KiB; empty for no limit."""
    if is_off(value):
        return ""
    rate, text = read_size(value), str(value).strip()
    if rate is None or (text[-1].isdigit() and rate < _LOWEST_BARE_RATE):
        raise ConfigError("expected bytes per second with the unit K, M or G, such as 20M", where=BANDWIDTH)
    return text.replace(" ", "") if text[-1] in "KMG" else f"{math.ceil(rate)}B"


def _read_environment(given: object) -> dict[str, str]:
    """Return the environment variables that the inventory sets for rclone."""
    given = _parse_dictionary(given, ENVIRONMENT) if isinstance(given, str) else given
    if not isinstance(given, t.Mapping):
        raise ConfigError("expected a dictionary, such as {https_proxy: 'http://proxy:3128'}", where=ENVIRONMENT)
    environment = _read_values(given, ENVIRONMENT)
    for name in environment:
        if name.startswith("RCLONE_") and name not in _TLS_FLAGS:
            problem = f"expected no variable of rclone other than {', '.join(_TLS_FLAGS)}, got {name}"
            raise ConfigError(problem, where=ENVIRONMENT, hint=f"The options of a remote belong in {REMOTES}")
    return environment


def _read_keep_days(value: object) -> int | None:
    """Return for how many days every time stays restorable; None if nothing is to expire."""
    if value is None:
        return None
    days = read_duration(value, "days")
    if not isinstance(days, int) or days < 1:
        raise ConfigError("expected a whole number of days, 1 or more", where=KEEP_DAYS, hint="Unset it to keep all")
    return days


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
    if isinstance(given, str):
        text = given.removeprefix(_BOM).strip()
        given = _parse_sections(text) if text.startswith(("[", "#", ";")) else _parse_dictionary(text, REMOTES)
    if not isinstance(given, t.Mapping):
        problem = "expected a dictionary, such as {store: {type: s3}}, or sections of rclone.conf with their [NAME]"
        raise ConfigError(problem, where=REMOTES)
    remotes: dict[str, dict[str, str]] = {}
    for name, options in given.items():
        if not _NAME.fullmatch(str(name)) or str(name).lower() == CRYPT_REMOTE:
            problem = f"expected names of letters, digits, _ and -, other than {CRYPT_REMOTE}"
            raise ConfigError(problem, where=REMOTES)
        if not isinstance(options, t.Mapping) or not options.get("type"):
            raise ConfigError("expected rclone's options with a type, such as type: s3", where=f"{REMOTES}.{name}")
        remotes[str(name)] = _read_values(options, f"{REMOTES}.{name}")
    return remotes


def _read_values(given: t.Mapping[object, object], where: str) -> dict[str, str]:
    """Return options or environment variables as text, without those that have no value."""
    values = {}
    for name, value in given.items():
        if not _NAME.fullmatch(str(name)):
            is_global = str(name).startswith(("override.", "global."))
            hint = f"A proxy or a private CA belongs in {ENVIRONMENT}" if is_global else ""
            raise ConfigError("expected names of letters, digits, _ and -", where=where, hint=hint)
        if value is None:
            continue
        if not isinstance(value, (str, int, float)) or "\0" in str(value):
            raise ConfigError("expected options whose values are text, numbers, true or false", where=where)
        values[str(name)] = str(value).lower() if isinstance(value, bool) else str(value)
    return values


def _parse_dictionary(text: str, where: str) -> object:
    """Parse JSON that an INI inventory or -e has left as text; None if the text does not begin like a dictionary."""
    try:
        return parse_json(text.encode()) if text.lstrip().startswith("{") else None
    except (FormatError, UnicodeError):
        hint = "Put each name and text in double quotes, or set the variable in a YAML file"
        raise ConfigError("expected a dictionary, got text that is not JSON", where=where, hint=hint) from None


def _parse_sections(text: str) -> dict[str, dict[str, str]]:
    """Parse a part of rclone.conf, where an empty value means the default."""
    parser = configparser.RawConfigParser(delimiters=("=",), default_section="")
    try:
        parser.read_file(line.strip() for line in text.split("\n"))
    except configparser.Error:  # whose message quotes the line
        problem = "expected the lines [NAME] and OPTION = VALUE of rclone.conf, each only once"
        raise ConfigError(problem, where=REMOTES) from None
    sections = {name: {option: value for option, value in parser.items(name) if value} for name in parser.sections()}
    if not any(sections.values()):
        hint = "In YAML, begin the text with | to keep its line breaks"
        raise ConfigError("expected each option of rclone.conf on its own line", where=REMOTES, hint=hint)
    return sections


def _read_passphrase(variables: t.Mapping[str, t.Any]) -> str:
    """Return the passphrase, which is empty only if the operator has turned encryption off."""
    passphrase = variables.get(PASSPHRASE)
    if isinstance(passphrase, str):  # an editor on Windows can begin its file with this invisible mark
        passphrase = passphrase.removeprefix(_BOM)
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
    ticks = parse_exact_time(value, where=AS_OF)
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
