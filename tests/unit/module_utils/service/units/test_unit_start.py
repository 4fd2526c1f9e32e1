# SPDX-License-Identifier: GPL-3.0-or-later
"""How units that people write start a node."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd, unit_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import server_start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import unit_start

PROGRAM = "/usr/bin/eventstored"


@pytest.mark.parametrize(
    ("line", "command"),
    [
        ("/bin/bash -c 'echo $$$ > /run/eventstore/eventstore.pid; exec /usr/bin/eventstored'", []),
        ('/usr/bin/eventstored --config "/etc/event store/a.conf"', ["--config", "/etc/event store/a.conf"]),
        ("-/usr/bin/eventstored --config=/etc/%p/%i.conf", ["--config=/etc/es/orders.conf"]),
        ("/usr/bin/eventstored $OPTIONS --db=${DATA}/db $UNSET", ["--mem-db", "false", "--db=/srv/db"]),
        ("/usr/bin/numactl --interleave=all /usr/bin/eventstored --log /l", ["--log", "/l"]),
        ("/bin/sh -ec 'cd /usr/bin && exec ./eventstored --log /l 2>&1 | tee /log'", ["--log", "/l"]),
        ("/bin/sh -c '/usr/bin/eventstored --log=${LOG:-/l} >>/log'", ["--log=/l"]),
    ],
)
def test_the_command_is_read_as_systemd_and_a_shell_read_it(line: str, command: list[str]) -> None:
    lines = {"ExecStart": ["/bin/false", "", line], "Environment": ['"OPTIONS=--mem-db false" DATA=/srv']}
    assert unit_start.read(lines, "es@orders.service").command == [PROGRAM, *command]


@pytest.mark.parametrize("line", ["/usr/sbin/nginx", "/bin/sh -c 'pkill eventstored'", "/bin/sh -c", "'", "/bin/sh"])
def test_other_units_start_no_node(line: str) -> None:
    assert unit_start.read({"ExecStart": [line]}).command == []


def test_the_files_of_variables_win_and_an_empty_directive_forgets_the_earlier_ones(tmp_path: Path) -> None:
    value = 'a "b" $c \\d `e`'
    (tmp_path / "a.env").write_text(unit_files.render_environment({"ODD": value}))
    (tmp_path / "b.env").write_bytes(b"# DB=/comment\r\nDB='/new'\r\n")
    lines = {"Environment": ["GONE=1", "", "DB=/old KEPT=1"], "EnvironmentFile": ["-/absent", f"{tmp_path}/*.env"]}
    assert unit_start.read(lines).environment == {"DB": "/new", "KEPT": "1", "ODD": value}


def test_a_script_is_followed_through_its_variables_and_the_files_that_it_sources(tmp_path: Path) -> None:
    (tmp_path / "defaults").write_text(f"DATA=/srv\n. {tmp_path}/defaults\n")
    (tmp_path / "run-node.sh").write_text(
        f"#!/bin/sh\n[ -f {tmp_path}/defaults ] && . {tmp_path}/defaults\n"
        'export EVENTSTORE_DB=$DATA/db EVENTSTORE_NODE_IP="$(hostname -i)"\n'
        "HERE=$(cd $(dirname $0) && pwd)\n"
        'LD_LIBRARY_PATH=$HERE $HERE/eventstored \\\n  --log /l "$@"\n'
    )
    start = unit_start.read({"ExecStart": [f"{tmp_path}/run-node.sh --config /a.conf"]})
    assert start.command == [f"{tmp_path}/eventstored", "--log", "/l", "--config", "/a.conf"]
    assert start.environment["EVENTSTORE_DB"] == "/srv/db"
    assert start.unknown == {"EVENTSTORE_DB", "EVENTSTORE_NODE_IP", "LD_LIBRARY_PATH"}
    assert not start.is_certain


@pytest.mark.parametrize(
    ("text", "environment"),
    [
        ("EVENTSTORE_HOME=/usr/bin\nexec $EVENTSTORE_HOME/eventstored", {}),
        ("A=1\nB=2\nexport A\nC=3 /usr/bin/eventstored", {"A": "1", "C": "3"}),
        ("A=1\nset -ea\nB=2\nset +a\nC=3\n/usr/bin/eventstored", {"B": "2"}),
        ("set -o allexport\nA=1\nB=2\nexec env C=3 /usr/bin/eventstored", {"A": "1", "B": "2", "C": "3"}),
        ("A=1\nexport $(cut -d= -f1 /etc/default/es)\n/usr/bin/eventstored", {"A": "1"}),
        ("export A\nA=1\nOLD=new\n/usr/bin/eventstored", {"A": "1", "OLD": "new"}),
    ],
)
def test_the_node_gets_only_exported_variables(tmp_path: Path, text: str, environment: dict[str, str]) -> None:
    (tmp_path / "start").write_text(text)
    start = unit_start.read({"ExecStart": [f"{tmp_path}/start"], "Environment": ["OLD=old"]})
    assert (start.command, start.environment) == ([PROGRAM], {"OLD": "old", **environment})


@pytest.mark.parametrize("launcher", ["", "numactl --interleave=all", "/usr/bin/nice -n 5", "runuser -u es --"])
def test_a_script_is_followed_through_its_arguments_and_a_launcher(tmp_path: Path, launcher: str) -> None:
    (tmp_path / "start").write_text(f'NAME=$1\n{launcher} {PROGRAM} --config "/etc/$NAME.conf" --log "${{2}}"\n')
    start = unit_start.read({"ExecStart": [f"{tmp_path}/start %i /l"]}, "es@orders.service")
    assert start.command == [PROGRAM, "--config", "/etc/orders.conf", "--log", "/l"]


PLAIN = [
    "set -euo pipefail\n# a comment\n\nexport A=1 B='x y' # two\nexec NODE --log \"/a b\"",
    'A=/srv\nexport B="${A}/db"\ncd /usr\nexec NODE --db $B \\\n  --log=$1 "$@"',
    "set -a\n. HERE/variables\nset +a\nB=2\nC=3 NODE",
    "cd /usr && exec nice -n 5 NODE",
    "exec env A=1 NODE",
]
NOT_PLAIN = [
    'A="--db=/a --log=/b"\nexec NODE ${A}',
    'A="/a b"\nexec NODE --db "$A"',
    "export A=1 B=$A\nexec NODE",
    "export A=$HOME\nexec NODE",
    "export A=~/a\nexec NODE",
    "A=1\nexport B='$A'\nexec NODE",
    "export A=$(hostname)\nexec NODE",
    "export A=a#b\nexec NODE",
    "readonly A=1\nexec NODE",
    "unset A\nexec NODE",
    "export -n A\nexec NODE",
    "set -- --db=/a\nexec NODE",
    "if true; then\nexport A=1\nfi\nexec NODE",
    '. "$(dirname "$0")/variables"\nexec NODE',
    ". HERE/absent\nexec NODE",
    "cd HERE\n. variables\nexec NODE",
    "cd /absent\nexec NODE",
    "# so \\\nexport A=1\nexec NODE",
    "NODE --version\nexec NODE --db=/a",
    "exec NODE --config /etc/*.conf",
    "exec env -i NODE",
    "exec sudo -u es NODE",
    "exec nice sudo NODE",
    "exec su es -c 'NODE --db=/a'",
    "export A=1\r\nexec NODE",
    ". HERE/start\nexec NODE",
]


def write_script(folder: Path, text: str, shell: str = "/bin/bash") -> Path:
    report = "import json, os, sys; print(json.dumps([sys.argv, dict(os.environ), os.getcwd()]))"
    (folder / "variables").write_text("A=1\n")
    text = text.replace("NODE", "HERE/eventstored").replace("HERE", str(folder))
    for name, content in (("eventstored", f"#!{sys.executable} -S\n{report}"), ("start", f"#!{shell}\n{text}\n")):
        (folder / name).write_text(content)
        (folder / name).chmod(0o755)
    return folder / "start"


@pytest.mark.parametrize("text", PLAIN)
def test_a_plain_script_does_in_a_shell_what_was_read(tmp_path: Path, text: str) -> None:
    script = write_script(tmp_path, text)
    start = unit_start.read({"ExecStart": [f"{script} /l --x"]})
    command, variables, directory = json.loads(subprocess.check_output([script, "/l", "--x"], env={}, cwd="/"))
    assert start.is_certain
    assert (start.command, start.directory) == (command, directory)
    assert start.environment == {name: variables[name] for name in "ABC" if name in variables}


@pytest.mark.parametrize("text", NOT_PLAIN)
def test_one_line_of_another_kind_makes_a_script_unknown(tmp_path: Path, text: str) -> None:
    assert not unit_start.read({"ExecStart": [str(write_script(tmp_path, text))]}).is_certain


@pytest.mark.parametrize("shell", ["/bin/bash -l", "/bin/sh -a", "/usr/bin/python3"])
def test_a_script_for_another_interpreter_is_unknown(tmp_path: Path, shell: str) -> None:
    assert not unit_start.read({"ExecStart": [str(write_script(tmp_path, "exec NODE", shell))]}).is_certain


@pytest.mark.parametrize(
    ("line", "is_certain"),
    [
        ("ExecStart=/bin/bash -c 'echo $$$ > /run/eventstore/eventstore.pid; exec /usr/bin/eventstored'", True),
        ('ExecStart="/opt/event store/eventstored" --db=/a$$b%%', True),
        ("Environment=OTHER=%l", True),
        ("EnvironmentFile=-/absent", True),
        ("Environment=EVENTSTORE_DB=%h/db", False),
        ("Environment=EVENTSTORE_DB=/a\\x20b", False),
        ("UnsetEnvironment=EVENTSTORE_DB", False),
        ("PassEnvironment=EVENTSTORE_DB", False),
        ("EnvironmentFile=-/run/absent/variables", False),
        ("EnvironmentFile=%h/variables", False),
        ("WorkingDirectory=~", False),
        (f"ExecStart={PROGRAM} --db ${{STATE_DIRECTORY}}", False),
        (f"ExecStart={PROGRAM} --db $STATE_DIRECTORY", False),
        (f"ExecStart=@{PROGRAM} name", False),
        (f"ExecStart=/bin/bash -lc {PROGRAM}", False),
        (f"ExecStart=/bin/sh -e -c {PROGRAM}", False),
    ],
)
def test_what_only_systemd_could_work_out_is_unknown(line: str, is_certain: bool) -> None:
    name, _equals, value = line.partition("=")
    assert unit_start.read({"ExecStart": [PROGRAM], name: [value]}).is_certain is is_certain


def test_the_program_of_a_managers_nodes_is_not_taken_for_its_own() -> None:
    line = f"/usr/bin/python3 /opt/es-manager.pyz --config /a.yaml --node-executable {PROGRAM}"
    start = unit_start.read({"ExecStart": [line]})
    assert (start.command, start.is_certain) == (line.split(), True)


def test_drop_ins_count_before_systemd_has_loaded_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(systemd, "show", lambda _unit, *names: dict.fromkeys(names, ""))
    files = {
        "es@a.service": f"[Service]\nExecStart={PROGRAM}\nEnvironment=A=0 B=0 C=0 D=0\n[Install]\nEnvironment=A=9",
        "service.d/1.conf": "[Service]\nEnvironment=B=1",
        "es@.service.d/2.conf": "[Service]\nEnvironment=A=hidden",
        "es@a.service.d/2.conf": "\ufeff[Service]\r\nEnvironment=C=2\r\n",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    planned = {tmp_path / "es@a.service.d/0.conf": "[Service]\nEnvironment=C=3 D=3"}
    assert unit_start.read_unit("es@a.service", planned=planned).environment == {"A": "0", "B": "1", "C": "2", "D": "3"}


@pytest.mark.parametrize("is_changed", [True, False])
def test_the_running_node_tells_what_is_unknown(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_changed: bool
) -> None:
    script, variables = write_script(tmp_path, "export A=$(date) C=script\nexec NODE"), tmp_path / "unit.env"
    variables.write_text("B=new\nC=new\n")
    os.utime(script, (1, 1))
    os.utime(variables, None if is_changed else (1, 1))
    running = server_start.Start([PROGRAM, "--db=/a"], dict.fromkeys("ABC", "old"), "/srv")
    monkeypatch.setattr(server_start, "read_process", lambda _pid: running)
    monkeypatch.setattr(procfs, "started_at", lambda _pid: 100.0)
    start = unit_start.complete(unit_start.read({"ExecStart": [str(script)], "EnvironmentFile": [str(variables)]}), 7)
    assert (start.command, start.directory) == (running.command, "/srv")
    assert start.environment == {"A": "old", "B": "new" if is_changed else "old", "C": "old"}
    assert (str(variables) in unit_start.describe_unknown_change(start, 7)) is is_changed


def test_the_variables_of_a_plain_unit_win_over_those_of_the_running_node(monkeypatch: pytest.MonkeyPatch) -> None:
    running = server_start.Start([PROGRAM], {"EVENTSTORE_DB": "/old", "EVENTSTORE_MEM_DB": "true"})
    monkeypatch.setattr(server_start, "read_process", lambda _pid: running)
    written = unit_start.read({"ExecStart": [PROGRAM], "Environment": ["EVENTSTORE_DB=/new"]})
    assert unit_start.complete(written, 7).environment == {"EVENTSTORE_DB": "/new"}
