# SPDX-License-Identifier: GPL-3.0-or-later
"""This step moves the votes to a second site, and gets them back: as planned, or after that site is lost."""

from __future__ import annotations

import json
import uuid

from tests.faults.soak import logs
from tests.faults.soak.clients import STREAM, find_address
from tests.faults.soak.cluster import DATA_DISK, Cluster
from tests.faults.soak.hosts import Host
from tests.faults.soak.invariants import Broken, Finding
from tests.faults.soak.operating import Work, carry_out
from tests.faults.soak.runs import wait, watch
from tests.faults.soak.services import STOP_CLUSTER, allow_outage, follow_up, more_machines
from tests.faults.soak.steps import MACHINES, Step

SECOND = ("node4", "node5", "node6")
REPLICA = {"eventstore_role": "read_only"}
JOIN_S = 15  # real sites without a fence joined within 13 s after the link returned


def promote(cluster: Cluster, step: Step) -> None:
    """``how`` says which run gets the troubles: the planned move, the promotion after a loss, or the return."""
    if cluster.setup == "managers":
        if not cluster.play("promote"):
            cluster.note([Finding("exit-code", "promote ends with 0, and these servers have no read-only replicas")])
        return
    step = step._replace(on=cluster.find_host(step.on).name if step.on else "")  # the leader is about to leave
    with more_machines(*SECOND):
        cluster.members.update({machine: dict(REPLICA) for machine in SECOND})
        cluster.prepare("site")  # scale would start one after the other
        carry_out(cluster, _give_votes(cluster, SECOND), step if step.how == "planned" else None)
        if step.how == "planned":
            carry_out(cluster, _give_votes(cluster, MACHINES), follow_up(cluster, step))
        else:
            _lose_second_site(cluster, step)
        for machine in SECOND:
            cluster.members[machine]["eventstore_leaving"] = True
        carry_out(cluster, Work("scale", (), lambda machine: not Host(machine).find_node(), SECOND))
        for machine in SECOND:
            del cluster.members[machine]


def _give_votes(cluster: Cluster, voters: tuple[str, ...], *arguments: str) -> Work:
    """Exchange the roles in the inventory, and return the work of promote."""
    for machine, own in cluster.members.items():
        own.pop("eventstore_role", None)
        own.update({} if machine in voters else REPLICA)

    def has_role(machine: str) -> bool:
        config = Host(machine).locate("/etc/eventstore/database.yaml").read_text()
        return ("ReadOnlyReplica: true" not in config) == (machine in voters) and bool(Host(machine).find_node())

    return Work("promote", arguments, has_role, (*MACHINES, *SECOND))


def _lose_second_site(cluster: Cluster, step: Step) -> None:
    """The site is only cut off, and acknowledges an event of its own before it is back."""
    with cluster.clients.writing:  # else the last events may be lost, as the guide says
        last = cluster.clients.acks[-1].event
        wait("a replica has the last event", lambda: any(last in cluster.clients.read(name) for name in MACHINES))
        for machine in SECOND:
            Host(machine).isolate()
    own = _write_in_second_site(cluster)
    wait("no replica has a leader", lambda: {*map(cluster.clients.ask_state, MACHINES)} == {"readonlyleaderless"})
    fence = () if cluster.setup == "tls" else ("-e", "fence=network")
    promotion = _give_votes(cluster, MACHINES, "-e", f"lost={','.join(SECOND)}", *allow_outage(cluster), *fence)
    carry_out(cluster, promotion._replace(machines=MACHINES), step if step.how == "lost" else None)
    cluster.await_events(2)
    if fence:
        _return_through_a_firewall(cluster, follow_up(cluster, step))
    else:
        _return_beside_the_name(cluster, follow_up(cluster, step), own)
    if not any(_has_on_disk(Host(machine), own) for machine in SECOND):
        cluster.note([Finding("events", "the return has deleted the event that only the lost site had")])


def _return_beside_the_name(cluster: Cluster, step: Step | None, own: str) -> None:
    newest = cluster.clients.acks[-1].event
    for machine in SECOND:
        Host(machine).rejoin()
    if watch(lambda: newest in cluster.clients.read(SECOND[0]) or own in cluster.clients.read(MACHINES[0]), JOIN_S):
        raise Broken("fence", "the sites have joined after the link returned")
    carry_out(cluster, _give_votes(cluster, MACHINES, *STOP_CLUSTER), step)


def _return_through_a_firewall(cluster: Cluster, step: Step | None) -> None:
    """The firewall lets only the controller through, until a first run has stopped the old nodes."""
    for machine in SECOND:
        Host(machine).cut()
        Host(machine).rejoin()
    if not cluster.play("promote", *STOP_CLUSTER) or "fence-closed" not in cluster.runs[-1].output:
        raise Broken("advice", f"promote does not say when to open the firewall: {cluster.runs[-1].folder}")
    for machine in SECOND:
        Host(machine).heal()
    carry_out(cluster, _give_votes(cluster, MACHINES, *STOP_CLUSTER), step)


def _write_in_second_site(cluster: Cluster) -> str:
    event = str(uuid.uuid4())
    login = cluster.clients.login
    url = f"{login.scheme}://{find_address(SECOND[0])}:2113{STREAM}"
    user = login._replace(ca_file=None).curl_options  # that file is on the controller
    command = ["curl", "--fail", "--insecure", "--max-time", "10", *user, url]
    command += ["--header", "Content-Type: application/vnd.eventstore.events+json"]
    command += ["--data", json.dumps([{"eventId": event, "eventType": "soak", "data": {}}])]
    wait("the second site acknowledges an event", lambda: not Host(SECOND[0]).enter(*command).returncode)
    return event


def _has_on_disk(host: Host, event: str) -> bool:
    checkpoints = host.shell(f"find {DATA_DISK} /srv -name writer.chk").splitlines()
    return any(event in logs.read_events(host.locate(path).parent) for path in checkpoints)
