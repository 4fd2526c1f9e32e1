# SPDX-License-Identifier: GPL-3.0-or-later
"""How units that people write start a node."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import unit_files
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
