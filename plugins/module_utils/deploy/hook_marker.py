# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The file that a host has from before its ``before`` hooks until its ``after`` hooks have succeeded.

It is on the host, because the next run can come from another controller. Its one line names the run that wrote it.
"""

from __future__ import annotations

import os

from ansible_collections.eventstore.cluster.plugins.module_utils.common.paths import join
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic


def locate(config_dir: str) -> str:
    return join(config_dir, "unfinished-hooks")


def find(config_dir: str) -> str:
    """Return the path of the marker on this host; empty if there is none."""
    path = locate(config_dir)
    return path if os.path.exists(path) else ""


def decode(content: bytes) -> str:
    return content.decode(errors="replace").strip()


def encode(owner: str) -> bytes:
    return f"{owner}\n".encode()


def read(path: str) -> str | None:
    """Return the run that wrote the marker; None if there is no marker."""
    return atomic.read_text(path, decode)


def write(path: str, owner: str) -> None:
    atomic.make_directory(os.path.dirname(path), 0o755)
    atomic.write(path, encode(owner), mode=0o644)


def remove(path: str) -> None:
    atomic.remove(path)
