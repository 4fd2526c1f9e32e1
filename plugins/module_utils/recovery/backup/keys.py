# SPDX-License-Identifier: GPL-3.0-or-later
"""Notes the master keys that an encrypted backup needs, and checks that a node has them. No backup holds a key.

Each chunk names the number of its key (EncryptionHeader.cs). A node reads ``NUMBER.*esdb.master.key`` (FileSource.cs).
"""

from __future__ import annotations

import hashlib
import os
import re
import typing as t
from pathlib import Path

from ...common.errors import Again, Playbook, Problem, Remedy, ServiceError
from ...config.settings import Found, Settings
from ...database import chunk_files
from ...database.backup_manifest import Backup
from ...database.chunk_files import CHUNK
from ...database.move_aside import DB
from . import node_copy

SWITCH, KEY_PATH = "EncryptionAtRest.Enabled", "EncryptionAtRest.MasterKey.File.KeyPath"
_KEY_FILE = re.compile(r"(\d+)(?:\..*)?\.esdb\.master\.key")

# The number of a key -> its fingerprint, which is empty if that is not known.
Keys = t.Mapping[str, str]


def list_needed(db: Path) -> list[str]:
    """List the numbers of the keys with which the chunks in a directory are encrypted."""
    numbers = set()
    for name in filter(CHUNK.fullmatch, os.listdir(db)):
        number = chunk_files.read_key_number(db / name)
        if number is not None:
            numbers.add(number)
    return [str(number) for number in sorted(numbers)]


def read_fingerprints(settings: Settings, home: str) -> Keys | None:
    """Map the number of each master key that a node loads to its fingerprint; None if the keys cannot be read.

    ``home``: the working directory of the node.
    """
    path = settings.find(KEY_PATH)
    if not isinstance(path, Found):
        return {} if path is None else None
    found = {}
    try:
        for file in Path(home, path.value).iterdir():
            if named := _KEY_FILE.fullmatch(file.name):
                found[str(int(named[1]))] = hashlib.sha256(b"".join(file.read_bytes().split())).hexdigest()[:16]
    except FileNotFoundError:
        return {}
    except OSError:  # the caller warns that the keys are unknown
        return None
    return found


def find_needed(backup: Backup) -> dict[str, str]:
    """Map the number of each master key that a backup needs to its fingerprint, which is empty if it is unknown."""
    with node_copy.condemn_if_unreadable(backup):
        return {number: backup.keys.get(number, "") for number in list_needed(backup.path / DB)}


def require_keys(name: str, needed: Keys, settings: Settings, read_present: t.Callable[[], Keys | None]) -> list[str]:
    """Raise ServiceError if a node lacks the master keys for the backup ``name``; return warnings if in doubt."""
    if not needed:
        return []
    present = read_present()
    is_on, path = settings.is_on(SWITCH), settings.find(KEY_PATH)
    directory = path.value if isinstance(path, Found) else KEY_PATH
    missing = [number for number in needed if present is not None and number not in present]
    others = [number for number, known in needed.items() if known and (present or {}).get(number, known) != known]
    if is_on is None:
        finding = f"{SWITCH} is not known, because of {settings.locate(SWITCH)}"
    elif not is_on:
        finding = f"{SWITCH} is not true for this node"
    elif missing:
        finding = f"{directory} has no key {', '.join(missing)}"
    elif others:
        finding = f"{directory} has another key under the number {', '.join(others)}"
    elif present is None or not all(needed.values()):
        return [f"{name} is encrypted, and it is not known whether {directory} has the same master keys"]
    else:
        return []
    raise ServiceError.of(
        Problem(
            "backup-key",
            f"backup {name} is encrypted with master key {', '.join(needed)}, and {finding}",
            "Nothing was changed. Put the keys of that backup on all hosts, and set EncryptionAtRest and "
            "Licensing in eventstore_database_options",
            remedies=[Remedy("Then", Playbook("site"), Again())],
        )
    )
