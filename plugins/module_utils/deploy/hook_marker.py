# SPDX-License-Identifier: GPL-3.0-or-later
"""The file that a host has from before its ``before`` hooks until its ``after`` hooks have succeeded.

It is on the host, because the next run can come from another controller. Its one line names the run that wrote it.
A colon and a JSON object follow, except in a file of release 2.7.0.
"""

from __future__ import annotations

import json
import os
import typing as t

from ..common.dry_runs import read_only
from ..common.paths import join
from ..host.files import atomic


class Marker(t.NamedTuple):
    """``after``: the files that still have to run, as paths on the controller; empty if they are not known.

    ``has_before_failed``: the run ended in a ``before`` hook, so it has not stopped the host's nodes.
    """

    owner: str
    after: t.Sequence[str] = ()
    has_before_failed: bool = False


def locate(config_dir: str) -> str:
    return join(config_dir, "unfinished-hooks")


def find(config_dir: str) -> str:
    """Return the path of the marker on this host; empty if there is none."""
    path = locate(config_dir)
    return path if os.path.exists(path) else ""


def decode(content: bytes) -> Marker:
    """Read a marker. A damaged one still says that some hooks are unfinished."""
    owner, _start, rest = content.decode(errors="replace").strip().partition(":{")
    try:
        details = json.loads("{" + rest)
    except (ValueError, RecursionError):
        return Marker(owner)
    after = details.get("after")
    if not isinstance(after, list) or not all(isinstance(path, str) for path in after):
        return Marker(owner)
    return Marker(owner, after, details.get("has_before_failed") is True)


def encode(marker: Marker) -> bytes:
    details = {"after": list(marker.after), "has_before_failed": marker.has_before_failed}
    return f"{marker.owner}:{json.dumps(details)}\n".encode()


@read_only
def read(path: str) -> Marker | None:
    """Return the marker; None if there is none."""
    text = atomic.read_text(path, lambda content: content.decode(errors="replace"))
    return None if text is None else decode(text.encode())


def write(path: str, marker: Marker) -> None:
    atomic.make_directory(os.path.dirname(path), 0o755)
    atomic.write(path, encode(marker), mode=0o644)


def remove(path: str) -> None:
    atomic.remove(path)
