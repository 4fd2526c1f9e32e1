# SPDX-License-Identifier: GPL-3.0-or-later
"""The file ``repository.json`` at the root of a repository, which states its format and its ID."""

from __future__ import annotations

import contextlib
import json

from ...common.errors import FormatError, StorageError
from ...common.secret import require_decrypted
from ...common.untrusted_input import parse_json
from . import layout
from .rclone import Rclone, make_scratch
from .settings import PASSPHRASE

# How a file that rclone has encrypted begins, and by how many bytes a small one grows.
_MAGIC, _ADDED_BYTES = b"RCLONE\0\0", 48


def _format(repository_id: str) -> bytes:
    """Return the content of the file that identifies a repository: its format and its ID."""
    return json.dumps({"format": layout.FORMAT, "id": repository_id}).encode() + b"\n"


def write_new(files: Rclone) -> str:
    """Create a repository by writing the file that identifies it, and return its ID.

    This overwrites what an interrupted attempt has left of that file. Some versions of rclone create a missing bucket.
    """
    require_decrypted(files.settings.passphrase, PASSPHRASE)
    repository_id = layout.make_run_id()
    with contextlib.suppress(StorageError):  # a key may lack that right, and the write reports any other failure
        files.run("mkdir", "--s3-no-check-bucket=false", f"{files.location}/")
    files.write(layout.MARKER, _format(repository_id))
    return repository_id


def parse_id(content: bytes, location: str) -> str | None:
    """Return the ID in a marker, empty if it has none; None if it is damaged. FormatError for another format."""
    try:
        stated = parse_json(content)
        version = stated["format"]
    except (FormatError, LookupError, TypeError):
        return None
    if version != layout.FORMAT:
        raise FormatError(
            f"expected a repository of format {layout.FORMAT}, found format {version}",
            where=location,
            hint="Nothing was changed. Upgrade this collection",
        )
    return str(stated.get("id", ""))


def is_torn(files: Rclone) -> bool:
    """Tell whether a kill or a power cut has left a part of an encrypted marker, which no passphrase decrypts."""
    name = layout.MARKER + layout.ENCRYPTED_SUFFIX
    with make_scratch() as scratch:
        files.download([name], scratch, decrypts=False)
        if not (scratch / name).exists():
            raise files.report_undelivered(name)
        stored = (scratch / name).read_bytes()
    return not stored.startswith(_MAGIC) or len(stored) < len(_format(layout.make_run_id())) + _ADDED_BYTES
