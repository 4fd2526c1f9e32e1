# SPDX-License-Identifier: GPL-3.0-or-later
"""What taking over three packaged nodes costs clients that write, beside a plain ``systemctl restart`` of them.

``python tests/bench/take_over.py``; exit 1 over a bar. The leader needs 8 s to end, as a real one with clients that are
connected over gRPC. Where machines cannot be made it says why and measures nothing.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
import typing as t
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from tests.support.lab_site import wait_for
from tests.support.watcher import Watcher, Writer

BOX, MACHINE = ROOT / "tests/doubles/hosts/box", ROOT / "tests/doubles/hosts/machine"
SCENARIO = "take-over-insecure"
MACHINES = {f"n{number}": f"192.168.1.1{number}" for number in (1, 2, 3)}
NODES = [f"{ip}:2113" for ip in MACHINES.values()]
FOLDER = Path("/run/bench")
OLD, NEW = "kurrentdb", "es-bench-database"
FOLLOWER_S, LEADER_S, BACK_S, LINES = 0.5, 2.0, 60.0, 100
BROKEN = f"/run/systemd/system/{NEW}.service.d"


def main() -> int:
    if sys.argv[1:] == ["inside"]:
        return inside()
    done = subprocess.run([BOX, sys.executable, __file__, "inside"], check=False)
    return 0 if done.returncode == 77 else done.returncode


def inside() -> int:
    run("molecule", "create", "--scenario-name", SCENARIO)  # and prepare
    hosts = {
        name: {"ansible_host": ip, "ansible_lab_machine_directory": f"/run/lab-hosts/{name}"}
        for name, ip in MACHINES.items()
    }
    variables = {"ansible_connection": "lab_machine", "ansible_python_interpreter": "/usr/bin/python3"}
    FOLDER.mkdir()
    (FOLDER / "hosts.yml").write_text(json.dumps({"eventstore": {"vars": variables, "hosts": hosts}}))
    play("hosts.yml", "adopt", "-e", f"adopt_inventory={FOLDER}/bench.yml")
    lines = play("bench.yml", "take_over", "--check", "--diff").count("\n")
    with Writer(NODES) as writer:
        plain = pauses(writer, restart_all)
        for name in MACHINES:
            shell(name, f"mkdir -p {BROKEN}; printf '[Service]\\nUser=absent\\n' >{BROKEN}/broken.conf")
        with Watcher(NODES) as watcher:
            play("bench.yml", "take_over", fails=True)
        failed = [end - start for _node, start, end in watcher.outages]
        for name in MACHINES:
            shell(name, f"rm -r {BROKEN}; systemctl daemon-reload")
        taken = pauses(writer, lambda: play("bench.yml", "take_over"))
    lost = len(set().union(*map(writer.lost, NODES)))
    print("longest pause of writes    systemctl restart    take_over")
    print(f"a follower's turn          {max(plain[:-1]):15.2f} s  {max(taken[:-1]):9.2f} s  (bar {FOLLOWER_S:g} s)")
    print(f"the leader's turn          {plain[-1]:15.2f} s  {taken[-1]:9.2f} s  (bar {LEADER_S:g} s)")
    print(f"a failed turn, stop to in sync on the package's service  {max(failed):6.1f} s  (bar {BACK_S:g} s)")
    print(f"acknowledged events lost   {lost} of {len(writer.acknowledged)}")
    print(f"take_over --check --diff   {lines} lines  (bar {LINES})")
    over = (max(taken[:-1]) > FOLLOWER_S, taken[-1] > LEADER_S, max(failed) > BACK_S, lost > 0, lines > LINES)
    return int(any(over))


def pauses(writer: Writer, work: t.Callable[[], object]) -> list[float]:
    """The longest pause of writes in the turn of each node, in their order; work stops each node once."""
    began = time.monotonic()
    with Watcher(NODES) as watcher:
        work()
    ends = sorted(end for _node, _start, end in watcher.outages)
    if len(ends) != len(NODES):
        raise SystemExit(f"each node was to be down once, and these were: {watcher.outages}")
    turns = zip([began, *ends], ends, strict=False)
    return [max(to - at for at, to in writer.pauses if first <= at < last) for first, last in turns]


def restart_all() -> None:
    """As an operator does it who waits for each node, and restarts the leader last."""
    for name in sorted(MACHINES, key=lambda name: state(name) == "leader"):
        shell(name, f"systemctl restart {OLD}")
        wait_for(lambda: sorted(map(state, MACHINES)) == ["follower", "follower", "leader"])


def state(name: str) -> str:
    try:
        with urllib.request.urlopen(f"http://{MACHINES[name]}:2113/info", timeout=2) as answer:
            return str(json.load(answer)["state"])
    except OSError:
        return ""


def shell(name: str, command: str) -> None:
    run(str(MACHINE), "exec", name, "sh", "-ec", command)


def play(inventory: str, playbook: str, *arguments: str, fails: bool = False) -> str:
    """What the playbook prints."""
    command = ["ansible-playbook", "-i", str(FOLDER / inventory), f"{ROOT}/playbooks/{playbook}.yml", *arguments]
    return run(*command, fails=fails)


def run(*command: str, fails: bool = False) -> str:
    connection = f"{ROOT}/tests/doubles/hosts/connection_plugins"
    done = subprocess.run(
        command,
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_CONNECTION_PLUGINS": connection, "NO_COLOR": "1"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if (done.returncode != 0) != fails:
        raise SystemExit(f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


if __name__ == "__main__":
    sys.exit(main())
