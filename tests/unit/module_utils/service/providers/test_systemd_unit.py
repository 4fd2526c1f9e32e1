# SPDX-License-Identifier: GPL-3.0-or-later
"""The texts for systemd: whole units, and words that systemd reads back as they were."""

from __future__ import annotations

import dataclasses
import os
import re
import shlex
import shutil
import signal
import string
import subprocess
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import traits
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.unit_files import (
    quote_command,
    render_environment,
    unit,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.boot import make_check

MANAGER = Definition(
    name="es-cluster1",
    kind="manager",
    argv=("/usr/bin/python3", "/opt/eventstore/es-manager.pyz", "--config", "/etc/eventstore/manager.yaml"),
    user="eventstore",
    group="eventstore",
    writable=("/var/lib/eventstore", "/var/log/event store"),
)
DATABASE = Definition(
    name="es-cluster1-database",
    kind="database",
    argv=("/opt/event store/3.4.0/eventstored", "--config", "/etc/eventstore/database.yaml"),
    environment={"EVENTSTORE_CLUSTER_SIZE": "3"},
    run_dir=Path("/srv/run"),
    timeout_s=90,
)

UNIT_OF_MANAGER = """\
# Written by eventstore.cluster.es_service. Changes in this file are lost: use a drop-in.
[Unit]
Description=Event Store Manager (es-cluster1)
Wants=network-online.target
After=network-online.target
RequiresMountsFor=/var/lib/eventstore "/var/log/event store"
StartLimitIntervalSec=0

[Service]
Type=simple
User=eventstore
Group=eventstore
RuntimeDirectory=eventstore/es-cluster1
RuntimeDirectoryMode=0750
RuntimeDirectoryPreserve=yes
ExecStart=/usr/bin/python3 /opt/eventstore/es-manager.pyz --config /etc/eventstore/manager.yaml
Restart=always
RestartSec=1
StartLimitInterval=0
KillMode=process
OOMPolicy=continue
TemporaryFileSystem=/tmp:mode=1777 /var/tmp:mode=1777
TimeoutStopSec=60
LimitNOFILE=32768
ProtectSystem=strict
ReadWritePaths=/var/lib/eventstore "/var/log/event store"
@SANDBOX@

[Install]
WantedBy=multi-user.target
"""

UNIT_OF_DATABASE = """\
# Written by eventstore.cluster.es_service. Changes in this file are lost: use a drop-in.
[Unit]
Description=Event Store database node (es-cluster1-database)
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=simple
EnvironmentFile=/etc/systemd/system/x.env
WorkingDirectory=/opt/event store/3.4.0
@CHECK@
ExecStart="/opt/event store/3.4.0/eventstored" --config /etc/eventstore/database.yaml
Restart=always
RestartSec=1
StartLimitInterval=0
PrivateTmp=yes
TimeoutStopSec=90
LimitNOFILE=32768
ProtectSystem=full
@SANDBOX@

[Install]
WantedBy=multi-user.target
"""

DROP_IN_OF_DATABASE = """\
# Written by eventstore.cluster.es_service. Changes in this file are lost: use a drop-in.
[Unit]
StartLimitIntervalSec=0

[Service]
PIDFile=
Environment=
EnvironmentFile=
ExecStart=
Type=simple
EnvironmentFile=/etc/systemd/system/x.env
WorkingDirectory=/opt/event store/3.4.0
@CHECK@
ExecStart="/opt/event store/3.4.0/eventstored" --config /etc/eventstore/database.yaml
Restart=always
RestartSec=1
StartLimitInterval=0
PrivateTmp=yes
TimeoutStopSec=90
LimitNOFILE=32768
ProtectSystem=full
@SANDBOX@
"""

# What the command does is in test_boot.py, and that systemd reads it back is tested below.
DROP_INS = f"/etc/systemd/system/{DATABASE.name}.service.d"
CHECK = f"ExecStartPre={quote_command(make_check('/etc/eventstore/database.yaml', (), DROP_INS))}"

SANDBOX = """\
NoNewPrivileges=yes
CapabilityBoundingSet=
UMask=0027
ProtectHome=read-only
PrivateDevices=yes
ProtectProc=invisible
ProtectClock=yes
ProtectHostname=yes
ProtectControlGroups=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
LockPersonality=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @raw-io @reboot @swap
SystemCallErrorNumber=EPERM
"""

ENV = Path("/etc/systemd/system/x.env")


def test_units():
    assert unit(MANAGER, None) == UNIT_OF_MANAGER.replace("@SANDBOX@\n", SANDBOX)
    assert unit(DATABASE, ENV).replace("\\\n", " ") == UNIT_OF_DATABASE.replace("@SANDBOX@\n", SANDBOX).replace(
        "@CHECK@", CHECK
    )
    drop_in = unit(DATABASE, ENV, is_drop_in=True).replace("\\\n", " ")
    assert drop_in == DROP_IN_OF_DATABASE.replace("@SANDBOX@\n", SANDBOX).replace("@CHECK@", CHECK)


def test_systemd_also_creates_a_directory_below_var_run_after_a_boot():
    assert unit(dataclasses.replace(MANAGER, run_dir=Path("/var/run/eventstore")), None) == unit(MANAGER, None)


def test_the_only_place_to_write_is_named_when_it_is_not_below_run():
    text = unit(dataclasses.replace(MANAGER, run_dir=Path("/srv/run")), None)
    assert 'ReadWritePaths=/var/lib/eventstore "/var/log/event store" /srv/run/es-cluster1\n' in text


WORDS = [
    ("plain", "plain"),
    ("a b", '"a b"'),
    ("", '""'),
    ("100%", '"100%%"'),
    ("$HOME", '"$$HOME"'),
    ('say "hi"', r'"say \"hi\""'),
    (r"d:\es-data", r'"d:\\es-data"'),
    (";", '";"'),
    ("it's", '"it\'s"'),
    ("ü", '"ü"'),
]


@pytest.mark.parametrize(("word", "written"), WORDS)
def test_words_of_a_command_line(word, written):
    assert quote_command(["/bin/x", word]) == f"/bin/x {written}"


def read_back(text: str) -> list[str]:
    """A command line as systemd.service(5) and systemd.syntax(7) say that it is read, for what quoting here needs."""
    words: list[str] = []
    for match in re.finditer(r'"((?:[^"\\]|\\.)*)"|([^\s"\\\';]+)', text):
        quoted, bare = match.groups()
        word = bare if quoted is None else re.sub(r"\\(.)", r"\1", quoted)
        assert not re.search(r"%[^%]", word.replace("%%", "")), "a specifier"
        word = word.replace("%%", "%")
        if words:  # no variables in the path of the program
            assert not re.search(r"\$", word.replace("$$", "")), "a variable"
            word = word.replace("$$", "$")
        words.append(word)
    return words


printable = st.text(st.characters(codec="utf-8", categories=("L", "N", "P", "S", "Zs")), max_size=12)


@given(st.lists(printable, max_size=4))
def test_systemd_reads_the_words_that_were_asked_for(arguments):
    argv = ["/opt/my node/100%/eventstored", *arguments]
    assert read_back(quote_command(argv)) == argv


def commands(tmp_path: Path, definition: Definition) -> list[list[str]]:
    """The command lines that systemd itself reads in the definition's unit, in which it finds no fault."""
    (tmp_path / "es-x.service").write_text(unit(definition, None))
    done = subprocess.run(
        ["systemd-analyze", "verify", "./es-x.service"],  # noqa: S607
        cwd=tmp_path,
        env={**os.environ, "SYSTEMD_LOG_TARGET": "console", "SYSTEMD_LOG_LEVEL": "debug"},
        capture_output=True,
        text=True,
        check=False,
    )
    said = done.stdout + done.stderr
    assert done.returncode == 0, said
    assert not re.findall(r"es-x\.service:\d+:.*", said)  # what the parser says has file and line
    lines = re.findall(r"Command Line: (/bin/.*)", said)
    # What it shows is quoted as for a shell, and before variables: there $$ still stands for $.
    return [
        [word.replace("$$", "$") for word in shlex.split(line.replace(r"\$", "$").replace(r"\`", "`"))]
        for line in lines
    ]


with_systemd = pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="no systemd-analyze on this machine")


@with_systemd
def test_systemd_itself_finds_the_same_words_and_no_fault(tmp_path):
    arguments = [string.punctuation, "a b", "", "100%", ";", r"d:\es-data", '"']
    definition = Definition(name="es-x", kind="manager", argv=("/bin/echo", *arguments))
    assert commands(tmp_path, definition) == [["/bin/echo", *arguments]]


MODERN = Definition(
    name="es-x",
    kind="database",
    argv=("/bin/echo", "--config", "/etc/eventstore/database.yaml"),
    writable=("/var/lib/eventstore",),
    traits=traits("24.10.4"),
)


@pytest.mark.parametrize("is_drop_in", [False, True])
def test_a_node_of_today_can_reload_and_shares_its_lock_and_is_started_again_without_a_limit(is_drop_in):
    lines = unit(MODERN, None, is_drop_in=is_drop_in).splitlines()
    for line in (
        "StartLimitIntervalSec=0",
        "RestartSec=5",
        "Restart=always",
        "SuccessExitStatus=1 143",
        'ExecReload=/bin/sh -c "kill -HUP $$MAINPID"',
        "PrivateTmp=no",
        "ReadWritePaths=/var/lib/eventstore /tmp",
        "LimitNOFILE=32768",
    ):
        assert line in lines
    assert not [line for line in lines if line.startswith("MemoryDenyWriteExecute")]  # .NET compiles while it runs


def test_a_reload_needs_no_program_but_the_shell():
    command = [line for line in unit(MODERN, None).splitlines() if line.startswith("ExecReload=")][-1]
    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE) as node:
        words = shlex.split(command.partition("=")[2].replace("$$", "$"))
        subprocess.run(words, env={"PATH": "/absent", "MAINPID": str(node.pid)}, check=True)
        assert node.wait(10) == -signal.SIGHUP


def test_a_node_of_today_can_write_the_lock_in_the_home_of_its_account(monkeypatch):
    for home, more in (("/var/log/eventstore", " /var/log/eventstore"), ("/var/lib/eventstore/home", ""), ("", "")):
        monkeypatch.setattr(accounts, "open_home", lambda _user, home=home: home)
        assert f"ReadWritePaths=/var/lib/eventstore /tmp{more}\n" in unit(MODERN, None)


@pytest.mark.parametrize("is_drop_in", [False, True])
def test_a_node_of_today_is_not_started_without_its_data(is_drop_in, tmp_path):
    """systemd takes an exit code of SuccessExitStatus= for a success of the check, too, and would start the node."""
    config = tmp_path / "database.yaml"
    Path(f"{config}.data").write_text(f"{tmp_path}/away\n")
    lines = (
        unit(dataclasses.replace(MODERN, argv=("/bin/echo", "--config", str(config))), None, is_drop_in=is_drop_in)
        .replace("\\\n", " ")
        .splitlines()
    )
    (check,) = (line.partition("=")[2] for line in lines if line.startswith("ExecStartPre="))
    successes = next(line for line in lines if line.startswith("SuccessExitStatus=")).partition("=")[2].split()
    done = subprocess.run(shlex.split(check.replace("$$", "$")), capture_output=True, text=True, check=False)
    assert "There is no database in" in done.stderr
    assert str(done.returncode) not in ["0", *successes]


@with_systemd
def test_systemd_finds_no_fault_in_the_unit_of_a_node_of_today(tmp_path):
    assert list(MODERN.argv) in commands(tmp_path, MODERN)


@with_systemd
def test_systemd_reads_the_check_of_the_data_as_it_is_and_before_the_start(tmp_path):
    argv = ("/bin/echo", "--config", "/etc/a node's/100%.yaml")
    check = make_check(argv[2], argv, "/etc/systemd/system/es-x.service.d")
    assert commands(tmp_path, Definition(name="es-x", kind="database", argv=argv)) == [check, list(argv)]


def test_a_dollar_in_the_programs_path_is_refused():
    with pytest.raises(ServiceError, match=r"a '\$' in its path: /opt/\$x"):
        quote_command(["/opt/$x"])


def test_environment_file():
    text = render_environment({"B": r'say "$x" `y` \z %h', "A": "a b", "C": ""})
    assert text.splitlines()[1:] == ['A="a b"', r'B="say \"\$x\" \`y\` \\z %h"', 'C=""']


REFUSED = [
    ({"name": "a/b"}, "name: expected letters"),
    ({"name": ".hidden"}, "name: expected letters"),
    ({"user": "x\nExecStart=/bin/sh"}, "is not the name of a user"),
    ({"group": "%h"}, "is not the name of a group"),
    ({"environment": {"A B": "1"}}, "'A B' is not the name of a variable"),
    ({"environment": {"A": "1\n2"}}, "the value of A has a line break"),
    ({"writable": ("/a\nExecStart=/bin/sh",)}, "is not an absolute path"),
    ({"writable": ("data",)}, "'data' is not an absolute path"),
    ({"argv": ("/bin/x", "a\nb")}, "argument 1 of the command line has a control character"),
]


@pytest.mark.parametrize(("fields", "text"), REFUSED)
def test_what_would_break_a_unit_is_refused(fields, text):
    with pytest.raises(ServiceError, match=re.escape(text)):
        Definition(**{"name": "x", "kind": "manager", **fields})


@pytest.mark.parametrize("character", "\n\r\0")
def test_no_variable_can_end_its_line(character):
    with pytest.raises(ServiceError, match="a line break or a NUL"):
        dataclasses.replace(MODERN, environment={"NAME": f"a{character}b"})


def test_a_home_in_any_writable_directory_is_not_listed_again(monkeypatch):
    monkeypatch.setattr(accounts, "open_home", lambda _user: "/b/home")
    assert "ReadWritePaths=/a /b /tmp\n" in unit(dataclasses.replace(MODERN, writable=("/a", "/b")), None)
