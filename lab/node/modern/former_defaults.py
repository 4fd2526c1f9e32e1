# SPDX-License-Identifier: GPL-3.0-or-later
"""KurrentDB uses a default location of EventStoreDB if that exists and its own does not. Measured on 26.1.0."""

from __future__ import annotations

import os
from dataclasses import replace

from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import DEFAULT, Effective

SOURCE = "Event Store Default Locations Provider"
FORMER = {
    "/etc/kurrentdb/kurrentdb.conf": "/etc/eventstore/eventstore.conf",
    "/var/lib/kurrentdb": "/var/lib/eventstore",
    "/var/log/kurrentdb": "/var/log/eventstore",
}


def choose(default: str) -> str:
    former = FORMER.get(default, default)
    return former if os.path.exists(former) and not os.path.exists(default) else default


def apply(effective: Effective) -> Effective:
    settings = dict(effective)
    for name in ("Db", "Log"):
        setting = settings[name]
        path = choose(setting.raw)
        if setting.source == DEFAULT and path != setting.raw:
            settings[name] = replace(setting, value=path, raw=path, source=SOURCE)
    return Effective(effective.options, settings, effective.ignored)
