# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs certificates in this process, and returns a refusal as a value."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import placement, sets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import node_certificates


def install(
    directory: Path,
    authorities: dict[str, str],
    certificate: str,
    key: str | None,
    *,
    part: str = sets.ALL,
    check: bool = False,
    **place: t.Any,
) -> dict[str, t.Any]:
    """Return the result of the task with ``refused_by``, or ``failed`` and ``msg``."""
    supply = placement.Supply(sets.Certificates(authorities, certificate), key, part)
    try:
        done = placement.replace(placement.Place(str(directory), **place), supply, check=check)
    except (EventStoreError, OSError) as error:
        return {"failed": True, "msg": str(error)}
    return {**node_certificates.describe(done), "refused_by": done.refused_by}
