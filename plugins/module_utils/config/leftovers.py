# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the secrets that a host still has when its services and their configuration files are removed.

It deletes nothing. A file is removable only if the collection has written it and the controller can replace it.
"""

from __future__ import annotations

import os
import re
import typing as t
from pathlib import Path

from ..common.dry_runs import read_only
from ..common.errors import EventStoreError
from ..common.paths import FIRST_PASSWORDS_SUFFIX
from . import cluster_secrets, document, file_text
from .certificates import installed, sets

MAX_BYTES = 1024 * 1024  # no key and no configuration file is larger
# The subdirectories that are searched. Any other may belong to another cluster.
SEARCHED = re.compile(r"config|certs|\.certs-.+")
_OWN_DIRECTORY = re.compile(r"certs|\.certs-(?:[a-z0-9_]{8}(?:\.before)?|new|old)")
_CONFIGURATION = re.compile(r"\.(?:ya?ml|conf)\b|^config/.*\.json")
# After a file's name: a backup of es_config, the file of another version or of a rollback, and an unfinished write.
# No part of a version has four digits, so an operator's copy with a date does not match.
_COPY = r"\d[\d.:@-]+~|\d{1,2}\.\d{1,2}\.\d{1,2}|before|staged|es-new|es-old|\d+\.new"
_KEY_PATH = re.compile(rf"certs[\\/]+{re.escape(sets.KEY)}", re.IGNORECASE)


class Search(t.TypedDict):
    """Where to look. ``configs``: the services' files. ``named``: other places with secrets that their options name.

    ``has_spare_key``: the controller has a key for this host's node, or can issue one.
    """

    directory: str
    configs: list[str]
    named: list[str]
    has_spare_key: bool


class Secrets(t.TypedDict):
    """The paths of the files with secrets."""

    removable: list[str]
    kept: list[str]


@read_only
def find(search: Search, *, is_windows: bool = False) -> Secrets:
    """Sort the files with secrets into those that may be deleted, and those of which the operator must be told."""
    root = Path(search["directory"])
    configs = {path.name for path in map(Path, search["configs"]) if path.parent == root}
    may_remove_key = search["has_spare_key"] and not _is_key_shared(root, configs)
    found: Secrets = {"removable": [], "kept": []}
    for path in _list_files(root):
        if path.parent == root and path.name.removesuffix(FIRST_PASSWORDS_SUFFIX) in configs:  # as in check mode
            continue
        is_copy = path.parent == root and _is_copy(path.name, configs)
        if not _has_secret(path, is_configuration=is_copy or bool(_CONFIGURATION.search(str(path.relative_to(root))))):
            continue
        is_ours = is_copy or (may_remove_key and _is_own_key(path, root, is_windows=is_windows))
        found["removable" if is_ours and not path.is_symlink() else "kept"].append(str(path))
    linked = root / "certs" / sets.KEY  # the directory is a link, which may lead anywhere
    settled = {os.path.realpath(path) for path in (*found["removable"], *search["configs"])}
    for name in (str(linked), *search["named"]):
        if os.path.exists(name) and os.path.realpath(name) not in settled and name not in found["kept"]:
            found["kept"].append(name)
    return found


def _list_files(root: Path) -> t.Iterator[Path]:
    """List the files of the directory, and of the subdirectories that are searched. Links to those are not followed."""
    for entry in sorted(root.iterdir()) if root.is_dir() else ():
        if entry.is_file():
            yield entry
        elif SEARCHED.fullmatch(entry.name) and not entry.is_symlink():
            yield from filter(Path.is_file, sorted(entry.rglob("*")))


def _is_own_key(path: Path, root: Path, *, is_windows: bool) -> bool:
    """On Linux, the collection makes ``certs`` a link, so a directory of that name is the operator's."""
    folder = path.parent.name
    is_in_place = path.parent.parent == root and _OWN_DIRECTORY.fullmatch(folder) and (is_windows or folder != "certs")
    return bool(is_in_place) and (path.name == sets.KEY or _is_copy(path.name, [sets.KEY]))


def _is_key_shared(root: Path, configs: t.Container[str]) -> bool:
    """Tell whether the configuration of another node in this directory names the key, or may do so."""
    for path in root.glob("*"):
        if path.suffix.lower() in (".yaml", ".yml", ".conf") and path.name not in configs and path.is_file():
            try:
                if _KEY_PATH.search(file_text.read(str(path))):
                    return True
            except (OSError, EventStoreError):
                return True
    return False


def _is_copy(name: str, originals: t.Iterable[str]) -> bool:
    return any(re.fullmatch(rf"\.?{re.escape(original)}(?:\.(?:{_COPY}))+", name) for original in originals)


def _has_secret(path: Path, *, is_configuration: bool) -> bool:
    """Tell whether a file has a private key, or is configuration with a secret. One that cannot be read may have."""
    try:
        if path.stat().st_size > MAX_BYTES:
            return False
        if path.name == cluster_secrets.FILE or installed.may_have_key(path, path.read_text("ascii", "replace")):
            return True
        text = file_text.read(str(path)) if is_configuration else ""
        return document.mask(text) != file_text.replace_kept_bytes(text)
    except (OSError, EventStoreError):
        return True
