# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a node may open all chunks of a restored log: it would find out only at its start."""

from __future__ import annotations

import resource

from ....common import server_traits
from ....common.errors import Problem, ServiceError
from ....service.providers import systemd

USUAL_LIMIT = 1024
OTHER_FILES = 100  # a node has at least so many more open: libraries, index tables and connections


def require_enough(chunks: int, version: str, service: str) -> None:
    """Raise ServiceError if a service may not open enough files for a log of so many chunks."""
    needed = chunks * server_traits.traits(version).files_per_chunk + OTHER_FILES
    limit = read_limit(service) if needed > USUAL_LIMIT else None
    if limit is not None and limit < needed:
        raise ServiceError.of(
            Problem(
                "restore-open-files",
                f"a node of {version} needs {needed:,} open files for {chunks:,} chunks, but the limit is {limit:,}",
                f"Nothing was restored. Set LimitNOFILE={2 * needed} in a drop-in of the unit, or without systemd "
                "raise the limit of the login",
                service,
            )
        )


def read_limit(service: str) -> int | None:
    """Read how many files a service may open after its next start; None if there is no limit."""
    unit = systemd.show(f"{service}.service", "LoadState", "LimitNOFILE") if systemd.BOOTED.is_dir() else {}
    is_unit = unit.get("LoadState") == "loaded"
    limit = unit["LimitNOFILE"] if is_unit else str(resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    return int(limit) if limit.isdigit() else None
