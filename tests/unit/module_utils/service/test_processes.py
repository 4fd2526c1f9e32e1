# SPDX-License-Identifier: GPL-3.0-or-later
"""What counts as a process of a service. ServiceProcesses ones: tests/integration/service."""

from __future__ import annotations

import os
from types import SimpleNamespace

from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.processes import ServiceProcesses


def test_of_the_service_before_every_process_counts() -> None:
    """Also a node below a script that has no configuration file, by which it would be found."""
    provider = SimpleNamespace(pid=lambda: None, members=list)
    definition = Definition(name="es-orders-database", kind="database", argv=("/opt/eventstored",), environment={})
    running = ServiceProcesses(
        definition, provider, options=option_set("database", "24.10.4"), config="", effective=None
    )
    assert os.getpid() not in running.pids()
    running.previous = SimpleNamespace(pids=lambda: [os.getpid()])
    assert os.getpid() in running.pids()
