# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk corrupts the log of one node. verify_data must name the file, and repair must heal the node."""

from __future__ import annotations

from tests.doubles import corruption
from tests.faults.soak.cluster import Cluster
from tests.faults.soak.invariants import Broken
from tests.faults.soak.operating import Work, carry_out
from tests.faults.soak.steps import Step


def corrupt(cluster: Cluster, step: Step) -> None:
    host = cluster.find_host(step.on)
    db = host.locate(host.read_data_directory())
    while len(list(db.glob("chunk-*"))) < 3:
        cluster.await_events(10)
    if cluster.play("verify_data"):
        raise Broken("corruption", "verify_data fails on intact nodes while clients write")
    cluster.clients.excused.add(host.name)
    if step.how == "torn":
        host.shell(f"systemctl stop {cluster.unit}")
        cluster.await_events(2)
        name = corruption.tear(db)
    else:
        name = sorted(db.glob("chunk-*"))[-2].name
        with (db / name).open("r+b") as chunk:  # in place, as the node reads it
            chunk.seek(200)
            (byte,) = chunk.read(1)
            chunk.seek(200)
            chunk.write(bytes([byte ^ 1]))
    has_failed = cluster.play("verify_data")
    if not has_failed or not any(name in line and host.name in line for line in cluster.runs[-1].output.splitlines()):
        raise Broken("corruption", f"verify_data does not report {name} on {host.name}")
    carry_out(cluster, Work("repair", ("--limit", host.name)), step._replace(on=host.name))
    if cluster.play("verify_data"):
        raise Broken("corruption", f"repair ends with 0, and verify_data still fails for {host.name}")
