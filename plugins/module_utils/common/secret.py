# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes values that may be secrets, and masks them in arguments and results."""

from __future__ import annotations

import difflib
import re
import typing as t
from urllib.parse import urlsplit

from .errors import ConfigError

MASK = "********"
_TELLING = re.compile("pass|pwd|secret|token|credential|key|connection[-_]?string|headers", re.IGNORECASE)
_SOUNDING = re.compile("auth", re.IGNORECASE)  # LdapsAuth has a password, and much that is none
_LICENCE = re.compile("licen[cs]", re.IGNORECASE)
_PLACE = re.compile("(path|file|folder|dir|directory)$", re.IGNORECASE)  # where a key is, is no secret
_NAME = re.compile("[A-Za-z0-9_.:-]+")  # and not cn=Keys,dc=example, a group in a section
# Variables of runtimes and of the collection, none of which holds a password. HTTP_PROXY can.
_HARMLESS = re.compile(
    "EVENTSTORE_NAMESERVERS|HOME|LANG|LC_[A-Z]+|LD_LIBRARY_PATH|PATH|TMPDIR|TZ|USER|(COMPlus|DOTNET|MONO)_[A-Za-z_]+"
)
# The options of the servers that sound like a secret, and whether they hold one; a test compares them with the tables.
_KNOWN = {
    **dict.fromkeys(
        ("certificatepassword", "certificateprivatekeypassword", "defaultadminpassword", "defaultopspassword"), True
    ),
    "authenticationconfig": False,
    "authenticationtype": False,
    "authorizationconfig": False,
    "authorizationtype": False,
    "certificateprivatekeyfile": False,
    "disableclientauthekuvalidation": False,
    "disablefirstlevelhttpauthorization": False,
    "enabletrustedauth": False,
    "logfailedauthenticationattempts": False,
}
_DIRECTORIES = ("PWD", "OLDPWD", "CREDENTIALS_DIRECTORY")  # of a shell and of systemd
# An option or a variable with its value, inside one word of a command, as after sh -c or env.
_IN_WORD = re.compile(r"""(?<![^\s;&'"])(-[\w:-]+(?:=| +(?![ -]))|\w+=)("[^"]*"|'[^']*'|[^\s;&|]+)""")
_PREFIXED = re.compile("(?:EVENTSTORE_|KURRENTDB_)(.+)", re.IGNORECASE)
_CIPHERTEXT = re.compile(r"ENC\[[^\]]+\]")  # SOPS writes ENC[AES256_GCM,data:...]


def is_encrypted(secret: object) -> bool:
    """Tell whether a secret is still the encrypted text of SOPS."""
    return bool(_CIPHERTEXT.fullmatch(str(secret).strip()))


def require_decrypted(secret: object, where: str) -> None:
    """Raise ConfigError for a secret that is still encrypted. Call it only to set one, as one in use must work."""
    if is_encrypted(secret):
        raise ConfigError(
            "expected the decrypted secret, but got the encrypted text of SOPS, which anyone with the file can read",
            where=where,
            hint="Enable the plugin that decrypts it in ansible.cfg, as in vars_plugins_enabled = "
            "host_group_vars,community.sops.sops, and do not limit it to the stage inventory",
        )


def is_secret_option(name: str) -> bool:
    """Tell whether an option of the server, or a probable misspelling of one, holds a secret."""
    known = _KNOWN.get(_normalize(name))
    if known is None and not _TELLING.search(name):
        close = difflib.get_close_matches(_normalize(name), _KNOWN, 1, cutoff=0.9)
        known = _KNOWN[close[0]] if close else bool(_SOUNDING.search(name))
    return known is not False


def is_secret_variable(name: str) -> bool:
    """Tell whether an environment variable may hold a secret. All may, except those known to be harmless."""
    if _HARMLESS.fullmatch(name):
        return "__" in name or tells_of_secret(name)  # ASP.NET also takes its settings from DOTNET_ variables
    prefixed = _PREFIXED.fullmatch(name)
    if not prefixed or "__" in name or _LICENCE.search(name):  # two are before a setting of a plugin
        return True
    return is_secret_option(prefixed[1])


def tells_of_secret(name: str) -> bool:
    """Tell whether the name itself suggests a secret; its value is then masked wherever it appears.

    Not AuthorizationType and the like: its value, internal, is in many a text that is no secret.
    """
    return bool(_TELLING.search(name) or _SOUNDING.search(name)) and _KNOWN.get(_normalize(name)) is not False


def _normalize(name: str) -> str:
    """Bring an option's name from a file, a command line or a variable into one form."""
    prefixed = _PREFIXED.fullmatch(name)
    return re.sub("[-_]", "", prefixed[1] if prefixed else name).lower()


def split_secrets(
    options: t.Mapping[t.Any, t.Any], instead: str | None = MASK
) -> tuple[dict[str, t.Any], dict[str, t.Any]]:
    """Separate the secrets from the options.

    Returns the options with ``instead`` in place of each secret, and the secrets by their places, such as
    Licensing:LicenseKey.

    With None, secrets are left out, and so are sections that hold nothing else.
    """
    secrets: dict[str, t.Any] = {}

    def part(value: t.Any, place: list[str]) -> t.Any:
        if isinstance(value, dict):
            found = {str(name): part(inner, [*place, str(name)]) for name, inner in value.items()}
            return {name: inner for name, inner in found.items() if inner is not None} or None
        if isinstance(value, list) and any(isinstance(item, dict) for item in value):
            return [part(item, [*place, str(number)]) for number, item in enumerate(value)]
        if not _is_secret(place, value):
            return value
        secrets[":".join(place)] = value
        return instead

    return part(dict(options), []) or {}, secrets


def _is_secret(place: t.Sequence[str], value: t.Any) -> bool:
    """Tell whether a value is secret: an option by its name, a plugin's setting by any name on the path to it."""
    if value in (None, ""):
        return False
    if has_credentials(str(value)):
        return True
    if len(place) == 1:
        return is_secret_option(place[0])
    if _PLACE.search(place[-1]) or str(value).lower() in ("true", "false"):
        return False
    return any(_TELLING.search(name) and _NAME.fullmatch(name) for name in place)


def collect_secrets(
    *,
    options: t.Mapping[t.Any, t.Any] | None = None,
    environment: t.Mapping[str, t.Any] | None = None,
    command: t.Sequence[str] = (),
) -> set[str]:
    """Collect the secrets with which a server is started, also under misspelt names, to mask them in all output."""
    values = [*split_secrets(options or {})[1].values()]
    for name, value in (environment or {}).items():
        prefixed = _PREFIXED.fullmatch(name)
        if name in _DIRECTORIES:
            continue
        if tells_of_secret(name) or (prefixed and is_secret_option(prefixed[1])):
            values.append(value)
    found = {str(item) for value in values for item in (value if isinstance(value, (list, tuple)) else [value])}
    return {text for text in found | find_command_secrets(command) if len(text) > 3}  # a shorter one is in every text


def collect_task_secrets(arguments: t.Mapping[str, t.Any]) -> set[str]:
    """Collect the secrets for servers from the arguments of a task, including its ``files`` and ``nodes``."""
    found: set[str] = set()
    for node in arguments.get("nodes") or ():
        if isinstance(node, list):  # a line of the watchdog file
            found |= collect_secrets(command=[*map(str, node)])
    for part in (*(arguments.get("files") or ()), *(arguments.get("nodes") or ())):
        if isinstance(part, dict):
            found |= collect_task_secrets(part)
    options, environment, command = (arguments.get(name) for name in ("options", "environment", "arguments"))
    return found | collect_secrets(options=options, environment=environment, command=command or ())


def find_command_secrets(command: t.Sequence[str]) -> set[str]:
    """Collect the values of a command line's options whose names say that they are secret."""
    found = set()
    is_secret = False
    for word in command:
        name, equals, value = word.partition("=")
        if word.startswith("-"):
            is_secret = is_secret_option(name)
            found |= {value} if is_secret else set()
            is_secret = is_secret and not equals
        elif is_secret:
            found.add(word)
    return found - {""}


def mask_command(command: t.Sequence[str]) -> list[str]:
    """Mask the secrets in a command line: everybody may read the logs, messages and files of this collection."""
    hidden = find_command_secrets(command)
    return [_mask_word(word, hidden) for word in command]


def _mask_word(word: str, secrets: t.Container[str]) -> str:
    if word in secrets:
        return MASK
    name, _equals, value = word.partition("=")
    if value in secrets:
        return f"{name}={MASK}"
    return _IN_WORD.sub(_mask_assignment, word)


def _mask_assignment(found: re.Match[str]) -> str:
    name = found[1].strip(" =")
    return found[1] + MASK if tells_of_secret(name) else found[0]


def strip_credentials(url: str) -> str:
    """Remove user, password and query from a URL; the query can hold a key."""
    try:
        parts = urlsplit(url)
        host = parts.netloc.rpartition("@")[2]
    except ValueError:
        return MASK
    return parts._replace(netloc=host, query=MASK if parts.query else "", fragment="").geturl()


def has_credentials(url: str) -> bool:
    """Tell whether a URL holds a user or a password."""
    return "://" in url and "@" in re.split("[/?#]", url.partition("://")[2])[0]


def redact_secrets(value: t.Any, secrets: t.Collection[str]) -> t.Any:
    """Mask each secret in all strings and numbers of a result, or of any part of one."""
    if isinstance(value, dict):
        return {name: redact_secrets(inner, secrets) for name, inner in value.items()}
    if isinstance(value, (list, tuple)):
        return [redact_secrets(item, secrets) for item in value]
    if isinstance(value, (int, float)) and not isinstance(value, bool):
        return MASK if redact_secrets(str(value), secrets) != str(value) else value
    if isinstance(value, str):
        for secret in sorted(filter(None, secrets), key=len, reverse=True):
            value = value.replace(secret, MASK)
    return value


def mask_task_arguments(arguments: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Mask a task's arguments for a log: secret options, the values of variables, and passwords in URLs."""
    found = dict(arguments)
    if isinstance(found.get("options"), dict):
        found["options"] = split_secrets(found["options"])[0]
    if isinstance(found.get("files"), list):
        found["files"] = [mask_task_arguments(file) if isinstance(file, dict) else file for file in found["files"]]
    if isinstance(found.get("arguments"), list):
        found["arguments"] = mask_command([*map(str, found["arguments"])])
    if isinstance(found.get("environment"), dict):
        found["environment"] = {
            name: MASK if is_secret_variable(str(name)) else value for name, value in found["environment"].items()
        }
    elif found.get("environment"):
        found["environment"] = MASK
    for name in ("url", "archive"):
        if "://" in str(found.get(name)):
            found[name] = strip_credentials(str(found[name]))
    return found
