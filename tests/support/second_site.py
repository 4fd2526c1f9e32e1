# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of the scenario second-site. Each runs playbooks under writers, and checks with HTTP clients of its own.

python -m tests.support.second_site drill    # then loss, then return; in the box, on the machines of that scenario
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import sys
import threading
import time
import typing as t

from cryptography import x509

from tests.doubles.hosts.machines import REPOSITORY, STATE, Machine, wait
from tests.support.advice import read_advice
from tests.support.ansible_runs import start_ansible
from tests.support.watcher import PAGE, Writer, trusting

FIRST, SECOND = ("es1", "es2", "es3"), ("es4", "es5", "es6")
SCENARIO = REPOSITORY / "molecule/second-site"
CERTIFICATES = STATE / "certificates"
KEPT = STATE / "kept.json"  # the events of each site, from the loss for the return
UNIT = "es-orders-database"
STOP_CLUSTER = ("-e", "stop_cluster=orders")
PATIENCE_S = 120
PAUSE_S = 5  # without an acknowledged event; a shorter time can be the load of this computer
TLS = trusting(CERTIFICATES / "ca")


def find_address(machine: str) -> str:
    return f"{Machine(machine).addresses()[0]}:2113"


def get(machine: str, path: str, **headers: str) -> t.Any:
    """Return the JSON of an answer, or None if there is none."""
    connection = http.client.HTTPSConnection(find_address(machine), timeout=10, context=TLS)
    try:
        connection.request("GET", path, headers={"Accept": "application/json", **headers})
        response = connection.getresponse()
        return json.load(response) if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def ask_member(machine: str) -> dict[str, t.Any]:
    """Return what a node gossips about itself; nothing if it does not answer."""
    gossip = get(machine, "/gossip") or {"members": []}
    own = [member for member in gossip["members"] if member["httpEndPointIp"] == gossip["serverIp"]]
    return own[0] if own else {}


def read_events(machine: str) -> set[str]:
    """Return the writers' events that a node shows, as far as it answers."""
    user = f"Basic {base64.b64encode(b'admin:changeit').decode()}"
    events: set[str] = set()
    for start in itertools.count(0, PAGE):
        page = get(machine, f"/streams/watched/{start}/forward/{PAGE}?embed=body", Authorization=user)
        if not page or not page["entries"]:
            break
        events.update(entry["eventId"] for entry in page["entries"])
    return events


def expect_events(machines: t.Iterable[str], events: t.AbstractSet[str]) -> None:
    for machine in machines:
        deadline = time.monotonic() + 30
        while missing := events - read_events(machine):
            assert time.monotonic() < deadline, f"{machine} lacks {len(missing)} of {len(events)} events"
            time.sleep(1)


def await_leader(voters: t.Sequence[str], replicas: t.Sequence[str] = ()) -> str:
    """Wait until these nodes have these roles, and return the one that leads."""
    states: dict[str, str] = {}

    def have_roles() -> bool:
        states.update({machine: ask_member(machine).get("state", "") for machine in (*voters, *replicas)})
        voting = sorted(states[machine] for machine in voters) == ["Follower", "Follower", "Leader"]
        return voting and all(states[machine] == "ReadOnlyReplica" for machine in replicas)

    wait(f"{voters} vote and {replicas} copy", have_roles, PATIENCE_S, pause=0.5)
    return next(machine for machine in voters if states[machine] == "Leader")


class Clients(contextlib.ExitStack):
    """One writer for each node, so that a node that is down delays no other."""

    def __init__(self, machines: t.Sequence[str]) -> None:
        super().__init__()
        self._writers = [self.enter_context(Writer([find_address(name)], TLS, pause_s=1.5)) for name in machines]

    def list_acknowledged(self) -> set[str]:
        return {event for writer in self._writers for event in writer.acknowledged}

    def await_events(self, count: int) -> None:
        goal = len(self.list_acknowledged()) + count
        wait(f"{count} more events are acknowledged", lambda: len(self.list_acknowledged()) >= goal, PATIENCE_S, 0.2)

    def list_pauses(self) -> list[float]:
        times = sorted(end for writer in self._writers for _start, end in writer.pauses)
        return [round(later - earlier, 1) for earlier, later in zip(times, times[1:]) if later - earlier > PAUSE_S]


class Votes(contextlib.ExitStack):
    """Notes when each process was first and last seen with a vote, and who led."""

    def __init__(self) -> None:
        super().__init__()
        self.spans: dict[tuple[str, str], tuple[float, float]] = {}  # by machine and process
        self.leaders: list[str] = []
        self._over = threading.Event()
        for machine in (*FIRST, *SECOND):
            thread = threading.Thread(target=self._watch, args=(machine,), daemon=True)
            thread.start()
            self.callback(thread.join)
        self.callback(self._over.set)

    def count_most(self) -> int:
        """Return the most nodes that had a vote at one moment. A process keeps its role for as long as it runs."""
        spans = self.spans.values()
        return max(sum(first <= moment <= last for first, last in spans) for moment, _last in spans)

    def _watch(self, machine: str) -> None:
        while not self._over.wait(0.5):
            asked, member = time.monotonic(), ask_member(machine)
            if member and not member["isReadOnlyReplica"]:
                process = (machine, member["instanceId"])
                self.spans[process] = (self.spans.get(process, (time.monotonic(),))[0], asked)
            if member.get("state") == "Leader" and self.leaders[-1:] != [machine]:
                self.leaders.append(machine)


def play(playbook: str, *arguments: str, voters: t.Sequence[str], succeeds: bool | None = True) -> str:
    """Run a playbook with the inventory in which these machines vote, and return its output."""
    inventories = [SCENARIO.parent / "shared/inventory.yml", SCENARIO / "inventory.yml"]
    inventories += [SCENARIO / "exchanged.yml"] if voters == SECOND else []
    command = [*(f"--inventory={path}" for path in inventories), f"{REPOSITORY}/playbooks/{playbook}.yml", *arguments]
    (STATE / "output").mkdir(exist_ok=True)
    log = STATE / f"output/{time.strftime('%H%M%S')}-{playbook}"
    began = time.monotonic()
    with log.open("w") as output:
        settings = {"ANSIBLE_CONFIG": os.environ.get("ANSIBLE_CONFIG")}  # that of molecule
        how = {"cwd": STATE, "environment": settings, "stdout": output, "stderr": output}
        code = start_ansible("ansible-playbook", *command, **how).wait()
    print(f"{playbook} {' '.join(arguments)}: exit code {code} after {time.monotonic() - began:.0f} s", flush=True)
    assert succeeds in (None, code == 0), log.read_text()[-6000:]
    return log.read_text()


def expect_no_change(output: str) -> None:
    assert not re.search(r" changed=[1-9]", output), output[-6000:]


def read_membership(machine: str) -> str:
    """Return all that decides which nodes this one joins at its next start, and with which role."""
    config, certificate = (
        Machine(machine).enter("cat", f"/etc/eventstore/{name}").stdout for name in ("database.yaml", "certs/node.crt")
    )
    assert "ClusterSize" in config
    return f"{config}{x509.load_pem_x509_certificate(certificate.encode()).subject}"


def drill() -> None:
    """Move the votes to the second site, and back."""
    for voters, replicas in ((SECOND, FIRST), (FIRST, SECOND)):
        await_leader(voters=replicas, replicas=voters)  # as they are before the move
        with Clients(FIRST + SECOND) as clients, Votes() as votes:
            clients.await_events(6)
            play("promote", voters=voters)
            assert all(ask_member(machine).get("state") in ("Leader", "Follower") for machine in voters)
            await_leader(voters, replicas)
            clients.await_events(6)
        acknowledged, pauses = clients.list_acknowledged(), clients.list_pauses()
        print(f"{len(acknowledged)} events, leaders {votes.leaders}, pauses over {PAUSE_S} s: {pauses}")
        expect_events(FIRST + SECOND, acknowledged)
        assert {machine for machine, _process in votes.spans} == {*FIRST, *SECOND}
        assert votes.count_most() == 3, votes.spans
        assert len(votes.leaders) == 2
        assert len(pauses) <= 1


def lose() -> None:
    """Cut the first site off, promote the second, and let the link return while both acknowledge writes."""
    older = shutil.copytree(CERTIFICATES, STATE / "older-certificates")
    copied = cut_off_first_site()
    with Machine(FIRST[0]).use_network():
        old_clients = Clients(FIRST)
        for _election in range(2):
            Machine(await_leader(FIRST)).enter("systemctl", "restart", UNIT).check_returncode()
        assert ask_member(await_leader(FIRST))["epochNumber"] > copied.epoch
    with old_clients, Clients(SECOND) as new_clients:
        lost = ("-e", f"lost={','.join(FIRST)}")
        before = [read_membership(machine) for machine in SECOND]
        play("promote", "--check", *lost, *STOP_CLUSTER, voters=SECOND)
        assert [read_membership(machine) for machine in SECOND] == before
        play("promote", *lost, *STOP_CLUSTER, voters=SECOND)
        await_leader(SECOND)
        expect_events(SECOND, copied.events)
        new_clients.await_events(6)

        for machine in FIRST:
            Machine(machine).rejoin()
        wait("the old site calls the new one", has_denied_a_node, PATIENCE_S, pause=1)
        before = [read_membership(machine) for machine in FIRST + SECOND]
        mistakes = (("site",), ("renew_certificates", "-e", "renew_days=4000"), ("promote", *STOP_CLUSTER))
        for playbook, *arguments in mistakes:
            play(playbook, *arguments, "-e", f"eventstore_certificates={older}", voters=FIRST, succeeds=None)
        play("site", voters=SECOND, succeeds=None)
        assert [read_membership(machine) for machine in FIRST + SECOND] == before
        old_clients.await_events(3)
        new_clients.await_events(3)
    old, new = copied.events | old_clients.list_acknowledged(), copied.events | new_clients.list_acknowledged()
    print(f"{len(old & new)} events before the cut; then {len(old - new)} in the old site, {len(new - old)} in the new")
    expect_events(FIRST, old)
    expect_events(SECOND, new)
    KEPT.write_text(json.dumps({"old": sorted(old), "new": sorted(new)}))


class Copied(t.NamedTuple):
    """What the best replica has when the link goes down."""

    events: set[str]
    epoch: int


def cut_off_first_site() -> Copied:
    """Only the last replica gets the last events, so a promotion in the order of the inventory would delete them."""
    *behind, best = SECOND
    await_leader(FIRST, SECOND)
    with Clients(FIRST) as clients:
        clients.await_events(6)
        for machine in behind:
            Machine(machine).cut()
        clients.await_events(9)
    expect_events([best], clients.list_acknowledged())
    for machine in FIRST:
        Machine(machine).isolate()
    for machine in behind:
        Machine(machine).heal()

    def are_leaderless() -> bool:
        return all(ask_member(machine).get("state") == "ReadOnlyLeaderless" for machine in SECOND)

    wait("the replicas have no leader", are_leaderless, PATIENCE_S, pause=0.5)
    copied = Copied(read_events(best), ask_member(best)["epochNumber"])
    assert all(read_events(machine) < copied.events for machine in behind)
    return copied


def has_denied_a_node() -> bool:
    script = f"(journalctl -q -u {UNIT}; grep -rh . /var/log/eventstore) | grep -q 'was denied because its CN'"
    return any(not Machine(machine).enter("sh", "-c", script).returncode for machine in SECOND)


def take_back() -> None:
    """Make the first site the standby, and export the events that only it has."""
    kept = {site: set(events) for site, events in json.loads(KEPT.read_text()).items()}
    only_old = read_events(await_leader(FIRST)) - read_events(await_leader(SECOND))
    assert only_old >= kept["old"] - kept["new"] != set()
    with Clients(SECOND) as clients:
        clients.await_events(3)
        output = play("promote", *STOP_CLUSTER, voters=SECOND)
        await_leader(SECOND, FIRST)
        clients.await_events(3)
    expect_events(FIRST + SECOND, kept["new"] | clients.list_acknowledged())
    assert not clients.list_pauses()

    assert f"Only the old site has {len(only_old):,} events" in output, f"{len(only_old)} expected: {output[-3000:]}"
    commands = [command for advice in read_advice(output) for command in advice.commands]
    export = next(command for command in commands if command.playbook == "inspect")
    play(export.playbook, *export.arguments, voters=SECOND)
    file = next(argument.removeprefix("export=") for argument in export.arguments if argument.startswith("export="))
    exported = [json.loads(line)["id"] for line in (STATE / file).read_text().splitlines()]
    assert sorted(exported) == sorted(only_old)
    print(f"the export has the {len(exported)} events that only the old site had")

    expect_no_change(play("promote", voters=SECOND))
    expect_no_change(play("site", "--check", voters=SECOND))


if __name__ == "__main__":
    {"drill": drill, "loss": lose, "return": take_back}[sys.argv[1]]()
