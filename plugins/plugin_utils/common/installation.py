# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what is stored inside this collection, where the next update deletes it."""

from __future__ import annotations

import contextlib
from pathlib import Path

from ...module_utils.common.errors import ConfigError

ROOT = Path(__file__).resolve().parents[3]
# The file of Ansible's password lookup has one line: the password, and perhaps its salt.
_MOST_BYTES = 1024
_SALT = " salt="
# A shorter text can be part of a secret by chance.
_LEAST_PART = 8


def _list_own_directories() -> list[Path]:
    """In a clone, which ansible-galaxy does not replace, the operator may keep an inventory beside these."""
    return [ROOT] if (ROOT / "MANIFEST.json").exists() else [ROOT / "playbooks", ROOT / "roles"]


def require_outside(directory: str, variable: str) -> None:
    """Raise ConfigError if a directory for secrets is inside the collection."""
    if any(Path(directory).resolve().is_relative_to(own) for own in _list_own_directories()):
        raise ConfigError(
            f"{directory} is inside the collection, whose next update deletes it",
            where=variable,
            hint="Nothing was changed. Move what is there to a directory of your own, and begin its path with "
            "inventory_dir, not playbook_dir",
        )


def read_short_files() -> dict[Path, str]:
    """Return the text of each file in the collection that a lookup may have written."""
    found = {}
    for path in (path for own in _list_own_directories() for path in own.rglob("*")):
        with contextlib.suppress(OSError, UnicodeError):
            if path.is_file() and path.stat().st_size <= _MOST_BYTES:
                found[path] = path.read_text("utf-8").strip().partition(_SALT)[0]
    return {path: text for path, text in found.items() if text and "\n" not in text}


def find_file(secret: str, files: dict[Path, str]) -> Path | None:
    """Return the one of ``files`` that a secret, or a part of it, has come from."""
    for path, text in files.items():
        if text == secret or (len(text) >= _LEAST_PART and text in secret):
            return path
    return None
