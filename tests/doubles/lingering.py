# SPDX-License-Identifier: GPL-3.0-or-later
"""A server that stops as 24.10 does: it closes its port, then waits up to 5 s for its client to leave."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import sys
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.control import Control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.daemon import ProcessProvider
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Kind, ServiceOutcome

LOOPBACK = {"0.0.0.0": "127.0.0.1"}
SERVER = """
import select, signal, socket, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
with socket.socket(fileno=int(sys.stdin.readline())) as listener:
    client, _ = listener.accept()
    client.send(b"!")
    signal.sigwait([signal.SIGTERM])
select.select([client], [], [], 5)
"""


@contextlib.contextmanager
def serve(folder: Path, ip: str, *, reset: bool) -> t.Iterator[tuple[socket.socket, t.Callable[[], None]]]:
    """Yield a connected client, and a function that stops the server with the code of es_service."""
    config, program = folder / "node.yaml", folder / "eventstored"
    program.write_text(SERVER)
    argv = (sys.executable, str(program), "--config", str(config))
    with socket.create_server((ip, 0), family=socket.AF_INET6 if ":" in ip else socket.AF_INET) as listener:
        port = listener.getsockname()[1]
        config.write_text(f"Insecure: true\nNodePort: {port}\n")
        server = subprocess.Popen(argv, stdin=subprocess.PIPE, pass_fds=[listener.fileno()], bufsize=0)
        t.cast("t.IO[bytes]", server.stdin).write(b"%d\n" % listener.fileno())
    options = option_set("database", "24.10.14")
    definition = Definition(
        "lingering", Kind.DATABASE, argv, run_dir=folder, traits=options.traits, reset_connections=reset
    )
    effective = layers.effective(options, file=config.read_text(), file_name=str(config), environment={}, arguments=[])
    running = ServiceProcesses(
        definition, ProcessProvider(definition), options=options, config=str(config), effective=effective
    )
    with server, socket.create_connection((LOOPBACK.get(ip, ip), port), 30) as client:
        try:
            client.recv(1)
            yield client, lambda: Control(running).stop(ServiceOutcome())
        finally:
            server.kill()
