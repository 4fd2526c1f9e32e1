# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of preflight on this machine, with addresses 127.0.71.x."""

from __future__ import annotations

import contextlib
import errno
import os
import pwd
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import discovery
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import names
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import execution, peers, preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from tests.doubles.database import Database
from tests.doubles.steps import make_task

ABSENT = "192.0.2.1"  # TEST-NET-1, on no machine


def free_ports(ip, count):
    """Different ones: each is held until the last is found."""
    with contextlib.ExitStack() as held:
        probes = [held.enter_context(socket.socket()) for _ in range(count)]
        for probe in probes:
            probe.bind((ip, 0))
        return [probe.getsockname()[1] for probe in probes]


@pytest.fixture(autouse=True)
def _as_root(monkeypatch):
    """Any other user would also be told that only root can create the account and start its services."""
    monkeypatch.setattr(os, "geteuid", lambda: 0)


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """The plan of the first of three machines, all of whose files would be in ``tmp_path``; DNS says what it should."""

    def make(**variables):
        servers = ("int_tcp", "int_http", "ext_tcp", "ext_http", "manager_int_http", "manager_ext_http")
        names = [f"eventstore_{server}_port" for server in servers]
        ports = dict(zip(names, free_ports("127.0.71.1", len(names))))
        group = {
            **ports,
            "eventstore_cluster_dns": "cluster1.eventstore.local",
            "eventstore_root": f"{tmp_path}/software",
            "eventstore_config_dir": f"{tmp_path}/config",
            "eventstore_data_dir": f"{tmp_path}/data",
            "eventstore_log_dir": f"{tmp_path}/log",
            "eventstore_manager_log_dir": f"{tmp_path}/log/manager",
            "eventstore_run_dir": f"{tmp_path}/run",
            "eventstore_archive": "https://archives.example/es.zip",
            "eventstore_archive_checksum": "sha256:" + "0" * 64,
            **variables,
        }
        made = plan(
            {
                f"node{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"127.0.71.{n}", **group}
                for n in (1, 2, 3)
            }
        )
        assert made["problems"] == []
        return {**made["hosts"]["node1"], "dns": made["dns"], "provider": made["provider"]}

    monkeypatch.setattr(discovery, "resolve", lambda _name, **_: ["127.0.71.3", "127.0.71.2", "127.0.71.1"])
    return make


@pytest.fixture
def look():
    def run(given, controller_time=None):
        return make_task(check=True).call(preflight.inspect, given, controller_time=controller_time or time.time())

    return run


def codes(result):
    return [problem["code"] for problem in result["problems"]]


def only(result, code):
    assert codes(result) == [code]
    problem = result["problems"][0]
    assert problem["hint"]
    return ": ".join(filter(None, (problem["where"], problem["text"])))


def tree(path):
    return sorted(os.path.join(top, name) for top, folders, files in os.walk(path) for name in (*folders, *files))


def test_a_bare_machine_is_well_and_stays_bare(machine, look, tmp_path):
    given = machine()
    before = tree(tmp_path)
    result = look(given)
    assert result["problems"] == []
    assert result["software_installed"] is False
    assert result["running"] == []
    assert tree(tmp_path) == before


def test_a_machine_without_repositories(machine, look, monkeypatch):
    given = machine(eventstore_archive="package", eventstore_archive_checksum=None)
    assert look(given)["problems"] == []
    monkeypatch.setattr(preflight.shutil, "which", lambda _name: None)
    assert "this host has neither apt-get nor dnf" in only(look(given), "no-repositories")


def test_installed_software_is_seen(machine, look):
    given = machine(eventstore_archive=None, eventstore_archive_checksum=None)
    program = os.path.join(given["software"]["home"], given["software"]["executable"])
    assert program in only(look(given), "no-software")
    os.makedirs(given["software"]["home"])
    with open(program, "w") as stream:
        stream.write("#!/bin/sh\n")
    assert look(given)["software_installed"] is False
    os.chmod(program, 0o700)
    result = look(given)
    assert result["software_installed"] is True
    assert result["problems"] == []


# -- addresses and ports -------------------------------------------------------------------------------------------


def test_an_address_of_another_machine(machine, look):
    given = machine(eventstore_ext_ip=None)
    given["nodes"][0]["listen"][0] = f"{ABSENT}:1112"
    text = only(look(given), "address-absent")
    assert ABSENT in text
    assert f"which has {', '.join(programs.said('hostname', '-I').split()) or 'others'}" in text


@contextlib.contextmanager
def listener(endpoint, *arguments):
    """A process that listens there and has these words in its command line."""
    ip, _colon, port = endpoint.rpartition(":")
    script = (
        "import socket,sys,time; s=socket.socket(); s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1);"
        f"s.bind(('{ip}', {port})); s.listen(); print('ready', flush=True); sys.stdin.read()"
    )
    command = [sys.executable, "-c", script, *arguments]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline() == b"ready\n"
            yield process.pid
        finally:
            process.kill()


def test_a_port_that_a_stranger_holds(machine, look):
    given = machine()
    endpoint = given["nodes"][0]["listen"][3]
    with listener(endpoint) as pid:
        text = only(look(given), "port-taken")
        assert endpoint in text
        assert f"pid {pid} " in text
    assert look(given)["problems"] == []


def test_all_ports_of_one_stranger_are_one_problem(machine, look):
    given = machine()
    taken = given["nodes"][0]["listen"][:2]
    with contextlib.ExitStack() as held:
        for endpoint in taken:
            ip, _colon, port = endpoint.rpartition(":")
            held.enter_context(socket.create_server((ip, int(port))))
        assert f" already listens on {taken[0]}, {taken[1]}" in only(look(given), "port-taken")


def test_a_stranger_on_all_addresses(machine, look):
    given = machine()
    endpoint = given["manager"]["listen"][0]
    with listener(f"0.0.0.0:{endpoint.rpartition(':')[2]}") as pid:
        text = only(look(given), "port-taken")
        assert text.startswith(f"pid {pid} ")
        assert text.endswith(f" already listens on {endpoint}")


def test_a_port_that_nobody_visible_holds(machine, look, monkeypatch):
    given = machine()
    endpoint = given["nodes"][0]["listen"][0]
    monkeypatch.setattr(procfs, "listening", lambda _pids: [])
    with listener(endpoint):
        result = look(given)
        assert "cannot see" in only(result, "port-taken")
        assert "--become" in result["problems"][0]["hint"]


@pytest.mark.parametrize("form", ["--config {config}", "--config={config}", "{root}/3.3.0/eventstored"])
def test_our_own_service_may_hold_its_ports(machine, look, form):
    given = machine()
    node = given["nodes"][0]
    words = form.format(config=node["config"], root=given["software"]["root"]).split()
    with listener(node["listen"][0], *words) as pid:
        result = look(given)
        assert result["problems"] == []
        wanted = [{"service": node["service"], "config": node["config"], "pid": pid}] if "config" in form else []
        assert result["running"] == wanted


@pytest.mark.parametrize(("unit", "is_other"), [("es-staging-database", True), ("{}", False), ("{}-database", False)])
def test_a_node_of_another_cluster_with_the_same_software_is_not_ours(machine, look, monkeypatch, unit, is_other):
    given = machine()
    name = unit.format(given["manager"]["service"])
    monkeypatch.setattr(procfs, "unit", lambda _pid: f"{name}.service")
    monkeypatch.setattr(systemd, "read_installed_command", lambda asked: ["node"] if asked == name else [])
    with listener(given["nodes"][0]["listen"][0], f"{given['software']['root']}/3.3.0/eventstored"):
        result = look(given)
    if is_other:
        assert only(result, "port-taken").startswith("es-staging-database, a service of another cluster")
    else:
        assert result["problems"] == []


def test_an_editor_is_no_running_service(machine, look):
    given = machine()
    with listener(f"127.0.71.9:{free_ports('127.0.71.9', 1)[0]}", given["nodes"][0]["config"]):
        assert look(given)["running"] == []


def test_a_port_for_root_only(machine, look, monkeypatch):
    given = machine()
    monkeypatch.setattr(procfs, "refusal", lambda endpoint: errno.EACCES if endpoint.port else 0)
    result = look(given)
    assert set(codes(result)) == {"port-refused"}
    assert "is not permitted to listen on 127.0.71.1:" in result["problems"][0]["text"]


# -- files and directories -----------------------------------------------------------------------------------------


FILES = [
    pytest.param("nodes", b"ClusterSize: 3\nClusterSize: 5\n", "file-damaged", "line 2", id="duplicate key"),
    pytest.param("nodes", b"- a\n", "file-damaged", "expected lines", id="a list"),
    pytest.param("nodes", b"\xff\x00", "file-damaged", "does not allow", id="no text"),
    pytest.param("manager", b"IntIp: [a\n", "file-damaged", "not valid YAML", id="broken YAML"),
    pytest.param("watchdog", b"--config x\n", "file-damaged", "line 1", id="watchdog without #"),
]


def path_of(given, which):
    if which == "nodes":
        return given["nodes"][0]["config"]
    return given["manager"]["config"] if which == "manager" else given["manager"]["watchdog"]["path"]


@pytest.mark.parametrize(("which", "content", "code", "said"), FILES)
def test_an_existing_file_that_is_damaged(machine, look, which, content, code, said):
    given = machine()
    path = path_of(given, which)
    os.makedirs(os.path.dirname(path))
    with open(path, "wb") as stream:
        stream.write(content)
    text = only(look(given), code)
    assert path in text
    assert said in text
    with open(path, "rb") as stream:
        assert stream.read() == content


@pytest.mark.parametrize(
    ("which", "content"),
    [
        ("nodes", "---\nClusterSize: 3\n"),
        ("nodes", ""),
        ("nodes", "# nothing\n"),
        ("watchdog", "# --config /a.yaml\n"),
        ("watchdog", ""),
    ],
)
def test_an_existing_file_that_is_sound(machine, look, which, content):
    given = machine()
    path = path_of(given, which)
    os.makedirs(os.path.dirname(path))
    with open(path, "w") as stream:
        stream.write(content)
    assert look(given)["problems"] == []


def test_a_directory_where_a_file_has_to_be(machine, look):
    given = machine()
    os.makedirs(given["nodes"][0]["config"])
    assert given["nodes"][0]["config"] in only(look(given), "file-unreadable")


def test_a_file_where_a_directory_has_to_be(machine, look, tmp_path):
    given = machine()
    (tmp_path / "data").write_text("")
    text = only(look(given), "not-a-directory")
    assert f"{tmp_path}/data" in text


def test_a_directory_that_may_not_be_written(machine, look, tmp_path, monkeypatch):
    given = machine()
    os.mkdir(tmp_path / "log")
    real = os.access
    monkeypatch.setattr(os, "access", lambda path, mode: path != f"{tmp_path}/log" and real(path, mode))
    result = look(given)
    assert codes(result) == ["not-writable"] * 2
    assert f"write to {tmp_path}/log" in result["problems"][0]["text"]
    assert f"make {tmp_path}/log/manager in {tmp_path}/log" in result["problems"][1]["text"]


def with_free(monkeypatch, size):
    usage = shutil.disk_usage("/")
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: usage._replace(free=size))


def test_a_disk_without_room_for_a_new_database_and_the_software(machine, look, monkeypatch):
    with_free(monkeypatch, 300 * 2**20)
    text = only(look(machine()), "disk-full")
    assert "300 MiB left" in text
    assert "512 MiB are needed" in text


def test_a_disk_on_which_a_database_cannot_grow_stops_no_play(machine, look, monkeypatch, tmp_path):
    given = machine(eventstore_user=pwd.getpwuid(os.getuid()).pw_name)
    (tmp_path / "data").mkdir()
    (tmp_path / "data/chunk-000000.000000").touch()
    with_free(monkeypatch, 512 * 2**20)
    assert (look(given)["problems"], look(given)["notes"]) == ([], [])
    with_free(monkeypatch, 511 * 2**20)
    result = look(given)
    assert (result["problems"], result["full_disks"]) == ([], [])
    assert "511 MiB left" in result["notes"][0]
    with_free(monkeypatch, 255 * 2**20)
    program = Path(given["software"]["home"], given["software"]["executable"])
    program.parent.mkdir(parents=True)
    program.touch(0o755)
    result = look(given)
    assert result["problems"] == []
    assert [each["code"] for each in result["full_disks"]] == ["disk-full"]
    assert f"the disk of {tmp_path}/data has 255 MiB left" in result["notes"][0]
    assert "`ansible-playbook eventstore.cluster.move_data`" in result["notes"][0]
    assert "rolling_restart leaves this host out" in result["notes"][0]


def test_a_disk_that_is_mounted_read_only(machine, look, tmp_path, monkeypatch):
    (tmp_path / "data").mkdir()
    found = os.statvfs(tmp_path)
    fields = [*found[:8], found.f_flag | os.ST_RDONLY, found.f_namemax]
    real = os.statvfs
    monkeypatch.setattr(
        os, "statvfs", lambda path: os.statvfs_result(fields) if path == f"{tmp_path}/data" else real(path)
    )
    result = look(machine())
    assert only(result, "read-only") == f"{tmp_path}/data is mounted read-only"
    assert "dmesg" in result["problems"][0]["hint"]


# -- the rest ------------------------------------------------------------------------------------------------------


RECORDS = [
    pytest.param(["127.0.71.1", "127.0.71.2"], ["dns-missing"], "127.0.71.3, a host of the plan", id="missing"),
    pytest.param(["127.0.71.3", "127.0.71.2"], ["dns-missing"], "127.0.71.1, this host", id="own missing"),
    pytest.param(
        [f"127.0.71.{n}" for n in (1, 2, 3, 4)], ["dns-extra"], "127.0.71.4, which is not a planned host", id="extra"
    ),
    pytest.param(["127.0.71.1", "127.0.71.2", "10.0.0.9"], ["dns-missing", "dns-extra"], "127.0.71.3", id="wrong"),
]


@pytest.mark.parametrize(("found", "expected", "said"), RECORDS)
def test_records_against_machines(machine, look, monkeypatch, found, expected, said):
    monkeypatch.setattr(discovery, "resolve", lambda _name, **_: found)
    result = look(machine())
    assert codes(result) == expected
    assert said in result["problems"][0]["text"]
    assert "cluster1.eventstore.local" in result["problems"][0]["text"]


def test_a_name_that_does_not_resolve(machine, look, monkeypatch):
    def refuse(name, nameservers):
        assert nameservers == ["127.0.71.53:5353"]
        raise GossipError("no such name", where=f"DNS name {name}", hint="Add it")

    monkeypatch.setattr(discovery, "resolve", refuse)
    result = look(machine(eventstore_nameservers=["127.0.71.53:5353"]))
    assert "no such name" in only(result, "dns-unresolved")
    assert result["problems"][0]["hint"].endswith("set eventstore_discovery: seeds")


def test_seeds_need_no_name(machine, look, monkeypatch):
    monkeypatch.setattr(discovery, "resolve", None)
    assert look(machine(eventstore_discovery="seeds"))["problems"] == []


@pytest.mark.parametrize(("ahead", "said"), [(-90, "90 s ahead"), (90, "90 s behind")])
def test_a_clock_that_is_off(machine, look, ahead, said):
    assert said in only(look(machine(), controller_time=time.time() + ahead), "clock-skew")
    assert look(machine(), controller_time=time.time() + ahead / 2)["problems"] == []


@pytest.mark.parametrize(
    ("variables", "code", "said"),
    [
        ({"eventstore_service_provider": "windows"}, "not-windows", "windows"),
    ],
)
def test_what_the_machine_does_not_have(machine, look, variables, code, said):
    assert said in only(look(machine(**variables)), code)


ACCOUNTS = [
    ({"eventstore_user": "daemon"}, None, None, ""),
    ({"eventstore_user": "daemon", "eventstore_group": "no-group"}, None, "no-group", "no group no-group"),
    ({"eventstore_user": "no-user"}, "no-user", "no-user", "no user no-user"),
    ({"eventstore_user": "no-user", "eventstore_group": "daemon"}, "no-user", None, "no user no-user"),
    ({"eventstore_service_provider": "process"}, None, None, ""),
]


@pytest.mark.parametrize(("variables", "user", "group", "said"), ACCOUNTS)
def test_accounts_that_have_to_be_made_and_who_cannot_make_them(
    machine, look, monkeypatch, variables, user, group, said
):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    seen = look(machine(**variables))
    assert (seen["problems"], seen["absent_user"], seen["absent_group"]) == ([], user, group)
    monkeypatch.setattr(os, "geteuid", lambda: 54321)
    if said:
        assert f"{said}, and the account 54321 cannot create it" in only(look(machine(**variables)), "no-account")


def test_files_of_another_account(machine, look, tmp_path):
    # As after a change of eventstore_user: its node could not write its own database.
    (tmp_path / "data").mkdir()
    for name in ("lost+found", "before-restore-20261223T160000Z", ".restore-20261223T160000Z", ".migration-incoming"):
        (tmp_path / "data" / name).mkdir()
    (tmp_path / "log/manager").mkdir(parents=True)  # directories of the plan are given away by a later role
    assert look(machine())["problems"] == []
    (tmp_path / "data/chaser.chk").touch()
    (tmp_path / "data/writer.chk").touch()
    me = pwd.getpwuid(os.getuid()).pw_name
    said = f"and 1 more belong to {me}, but eventstore_user is eventstore"
    assert only(look(machine()), "foreign-data") == f"{tmp_path}/data/chaser.chk {said}"
    assert look(machine(eventstore_user=me))["problems"] == []
    shutil.rmtree(tmp_path / "data")
    (tmp_path / "run/es-cluster1").mkdir(parents=True)
    for name in ("es-cluster1.pid", "es-cluster1/watchdog.state", "es-cluster1/watchdog.state.lock"):
        (tmp_path / "run" / name).touch()
    assert only(look(machine()), "foreign-data") == f"{tmp_path}/run/es-cluster1/watchdog.state {said}"
    assert look(machine(eventstore_service_provider="process"))["problems"] == []


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to give files away")
def test_a_stray_file_next_to_the_data_is_no_problem_and_one_of_the_database_is_given_back(machine, look, tmp_path):
    given, data = machine(eventstore_user="daemon"), tmp_path / "data"
    for name in ("note.txt", "old-copy", "last-scavenge", "chunk-000000.000000"):
        data.mkdir(exist_ok=True)
        (data / name).touch()
    owner = pwd.getpwnam("daemon").pw_uid
    for path in (data, data / "chunk-000000.000000"):
        os.chown(path, owner, -1)
    assert look(given)["problems"] == []
    (data / "writer.chk").touch()
    result = look(given)
    only(result, "foreign-data")
    assert result["problems"][0]["hint"] == (  # and never eventstore_user: root
        f"To give it to the services: on this host `chown daemon: {data}/writer.chk`"
    )


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to give files away")
def test_the_volume_of_a_container_gets_no_advice_to_run_as_a_number(machine, look, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data/writer.chk").touch()
    for path in (tmp_path / "data", tmp_path / "data/writer.chk"):
        os.chown(path, 54321, -1)
    result = look(machine(eventstore_user="daemon"))
    assert "belongs to 54321" in only(result, "foreign-data")
    assert result["problems"][0]["hint"].startswith("To give it to the services: on this host `chown daemon: ")


def test_an_index_that_is_a_link_to_the_data_is_refused(machine, look, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "index").symlink_to(tmp_path / "data")
    given = machine(eventstore_database_options={"Index": str(tmp_path / "index")})
    assert "unsafe-index" in [problem["code"] for problem in look(given)["problems"]]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to give files away")
def test_data_that_outlived_their_account_get_commands_that_create_it(machine, look, tmp_path):
    data = tmp_path / "data"
    data.mkdir()
    (data / "writer.chk").touch()
    for path in (data, data / "writer.chk"):
        os.chown(path, 54321, 54321)
    (problem,) = look(machine(eventstore_user="es-absent"))["problems"]
    useradd, chown = (command["shell"] for command in problem["remedies"][0]["commands"])
    assert f"--home-dir {tmp_path}/log --shell /usr/sbin/nologin es-absent" in useradd
    assert chown == f"chown -R es-absent: {data}"
    assert "eventstore_user: 54321" not in problem["hint"]


def test_no_systemd(machine, look, monkeypatch, tmp_path):
    given = machine(eventstore_service_provider="systemd", eventstore_run_dir="/run/eventstore")
    monkeypatch.setattr(systemd, "BOOTED", tmp_path / "nowhere")
    assert "systemd" in only(look(given), "no-systemd")
    monkeypatch.setattr(systemd, "BOOTED", tmp_path)
    monkeypatch.setattr(programs, "run", lambda *_words, **_how: (0, "", ""))
    assert look(given)["problems"] == []


def test_a_run_directory_that_the_unit_hides_is_refused(machine, look, monkeypatch, tmp_path):
    monkeypatch.setattr(systemd, "BOOTED", tmp_path)
    monkeypatch.setattr(programs, "run", lambda *_words, **_how: (0, "", ""))
    assert "eventstore_run_dir /dev/shm/es" in only(look(machine(eventstore_run_dir="/dev/shm/es")), "run-directory")  # noqa: S108


def test_another_account_needs_root(machine, look, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 54321)
    assert "of daemon cannot be started by the account 54321" in only(
        look(machine(eventstore_user="daemon")), "not-root"
    )


def test_few_files_are_worth_a_note(machine, look, monkeypatch):
    given = machine(eventstore_service_provider="process")
    monkeypatch.setattr(preflight.resource, "getrlimit", lambda _what: (1024, 4096))
    assert "1024 files" in look(given)["notes"][0]
    monkeypatch.setattr(preflight.resource, "getrlimit", lambda _what: (65536, 65536))
    assert look(given)["notes"] == []
    assert look({**given, "notes": ["of the plan"]})["notes"] == ["of the plan"]


def test_a_plan_for_windows_is_refused(machine, look):
    with pytest.raises(ModuleFailed, match="ansible_connection"):
        look({**machine(), "platform": "windows"})


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can listen on that port")
def test_a_port_that_the_services_account_may_not_have(machine, look):
    given = {"eventstore_ext_http_port": 81}
    text = only(look(machine(**given)), "port-refused")
    assert text == "the account eventstore is not permitted to listen on 127.0.71.1:81"
    assert look(machine(**given, eventstore_service_provider="process"))["problems"] == []


@pytest.fixture
def silent():
    """An address that drops what would open a connection, as a firewall does: its queue of them is full."""
    with contextlib.ExitStack() as opened:
        server = opened.enter_context(socket.create_server(("127.0.71.4", 0), backlog=0))
        for _ in range(8):
            client = opened.enter_context(socket.socket())
            client.setblocking(False)
            client.connect_ex(server.getsockname())
        yield "{}:{}".format(*server.getsockname())


def test_a_firewall_between_two_machines(machine, look, silent, monkeypatch):
    given = machine()
    assert look(given)["unreached_peers"] == []  # nobody listens on 127.0.71.2, and it says so
    given["peers"] = {"node2": [silent, "127.0.71.2:2112"], "node3": ["127.0.71.3:2112"]}
    monkeypatch.setattr(peers, "CONNECT_TIMEOUT_S", 0.2)
    seen = look(given)
    assert seen["problems"] == []
    (found,) = seen["unreached_peers"]
    assert (found["host"], found["code"]) == ("node2", "peer-unreachable")
    assert found["text"].startswith(f"{silent} of node2 cannot be reached from this host: ")


def test_the_port_for_replication_is_left_alone_between_nodes_that_run(today, look, monkeypatch):
    """A real node warns of a broken network there, with a stack trace, at each such connection."""
    given = today()
    own = given["nodes"][0]["options"]
    http, replication = own["NodePort"], own["ReplicationPort"]
    given["peers"] = {"node2": [f"127.0.71.2:{replication}", f"127.0.71.2:{http}"]}

    def came():
        with socket.create_server(("127.0.71.2", replication)) as server:
            server.setblocking(False)
            look(given)
            try:
                server.accept()[0].close()
            except BlockingIOError:
                return False
            return True

    with socket.create_server(("127.0.71.2", http)):
        assert came()  # this node is new
        running = [{"name": "database", "running": True, "cluster_size": 3, "insecure": True}]
        monkeypatch.setattr(preflight, "inspect_nodes", lambda _machine: running)
        assert not came()
    assert came()  # the other one is new


# -- from 20.6 on --------------------------------------------------------------------------------------------------


@pytest.fixture
def today(tmp_path, monkeypatch):
    """The plan of the first of three machines of 24.10.4, in directories that every account may enter."""
    root = Path(tempfile.mkdtemp(prefix="es-preflight-"))
    root.chmod(0o755)
    monkeypatch.setattr(systemd, "BOOTED", tmp_path)  # there is one
    monkeypatch.setattr(programs, "run", lambda *_words, **_how: (0, "LANG=C\n", ""))

    def make(version="24.10.4", **variables):
        ports = free_ports("127.0.71.1", 2)
        group = {
            "eventstore_version": version,
            "eventstore_tls": "insecure",
            "eventstore_discovery": "seeds",
            "eventstore_node_port": ports[0],
            "eventstore_replication_port": ports[1],
            **{f"eventstore_{name}": f"{root}/{name}" for name in ("root", "config_dir", "data_dir", "log_dir")},
            "eventstore_run_dir": f"{root}/run",
            "eventstore_archive": "https://archives.example/es.zip",
            "eventstore_archive_checksum": "sha256:" + "0" * 64,
            **variables,
        }
        made = plan(
            {
                f"node{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"127.0.71.{n}", **group}
                for n in (1, 2, 3)
            }
        )
        assert made["problems"] == []
        return {**made["hosts"]["node1"], "dns": made["dns"], "provider": made["provider"]}

    yield make
    shutil.rmtree(root)


def test_a_node_of_today(today, look):
    result = look(today())
    assert result["problems"] == []
    # .NET keeps the lock of a database in the home of the account, and a unit writes to the plan's directories only.
    assert result["absent_home"].endswith("/log_dir")
    # An upgrade finds the account as it was made, and its home cannot be changed while its processes run.
    assert look(today("22.10.5"))["absent_home"].endswith("/log_dir")


def test_a_key_that_everyone_can_read_is_worth_a_note(today, look, tmp_path):
    """The servers take it without a word."""
    key = tmp_path / "node.key"
    key.touch(0o644)
    given = today(eventstore_tls="certificates", eventstore_database_options={"CertificatePrivateKeyFile": str(key)})
    assert f"can read {key}" in look(given)["notes"][0]
    key.chmod(0o640)
    assert look(given)["notes"] == []


def test_a_log_directory_that_the_account_cannot_enter(today, look):
    """A node that cannot write its log starts, and says nothing."""
    given = today()
    closed = Path(given["nodes"][0]["log"]).parent / "closed"
    closed.mkdir(mode=0o700)
    given["directories"] = [*given["directories"], f"{closed}/log"]
    text = only(look(given), "closed-directory")
    assert text == f"eventstore has no permission to enter {closed}, but must write to {closed}/log"
    closed.chmod(0o711)
    assert look(given)["problems"] == []


def test_a_machine_that_leaves_before_it_had_a_service_needs_no_account(today, look):
    given = {**today(eventstore_user="es-nobody-yet"), "nodes": [], "manager": None, "directories": []}
    assert look(given)["problems"] == []
    assert look(given)["absent_user"] is None


def test_a_home_for_dotnet(today, look):
    home = pwd.getpwnam("daemon").pw_dir
    text = only(look(today(eventstore_user="daemon")), "no-home")
    assert text.startswith(f"the home of daemon, {home}, is not writable by its services")
    me = {"eventstore_user": pwd.getpwuid(os.getuid()).pw_name}
    assert look(today(**me, eventstore_service_provider="process"))["problems"] == []
    assert codes(look(today(**me))) == ["no-home"]  # a unit may not write there
    assert look(today("22.10.5", eventstore_user="daemon"))["problems"] == []


def test_too_few_files_for_dotnet(today, look, monkeypatch):
    monkeypatch.setattr(preflight.resource, "getrlimit", lambda _what: (256, 256))
    assert "a process may open 256 files" in only(look(today(eventstore_service_provider="process")), "few-files")
    assert look(today())["problems"] == []  # a unit has a limit of its own


def test_a_variable_that_systemd_gives_to_all(today, look, monkeypatch):
    shown = "LANG=C\nEVENTSTORE_SERVICE_HOST=10.0.0.1\nEVENTSTORECLIENT=1\n"
    monkeypatch.setattr(programs, "run", lambda *_words, **_how: (0, shown, ""))
    assert "systemd passes EVENTSTORE_SERVICE_HOST to every service" in only(look(today()), "inherited-variable")
    assert look(today("20.10.6"))["problems"] == []  # passes over it


def test_options_in_a_file_of_all_nodes(today, look):
    """24.10 takes them over those of the plan, so that a node could count with another ClusterSize, or start empty."""
    given = today()
    file = Path(given["software"]["home"]) / "config/mine.json"
    file.parent.mkdir(parents=True)
    file.write_text('{"EventStore": {"ClusterSize": 1, "AutoScavenge": {"Enabled": true}}}')
    assert only(look(given), "other-options").startswith(f"{file}, ClusterSize: every node of this host reads")
    file.write_text('{"EventStore": {"AutoScavenge": {"Enabled": true}}}')
    assert look(given)["problems"] == []
    file.write_text("{")
    assert "not valid JSON" in only(look(given), "other-options")
    before = today("23.10.6")  # which reads no such file
    file.parent.parent.rename(before["software"]["home"])
    assert look(before)["problems"] == []


def test_peers_by_name(today, look, silent, monkeypatch):
    given = today()
    ip, _colon, port = silent.partition(":")
    given["peers"] = {"node2": [f"node2.example.org:{port}"], "node3": [f"node3.example.org:{port}"]}
    found = {"node2.example.org": ip, "node3.example.org": names.Unresolved("Name or service not known")}
    monkeypatch.setattr(names, "resolve_hosts", lambda _hosts, _timeout_s: found)
    monkeypatch.setattr(peers, "CONNECT_TIMEOUT_S", 0.2)
    seen = look(given)
    assert "node3.example.org, by which nodes find node3, has no address" in only(seen, "name-unresolved")
    assert [each["host"] for each in seen["unreached_peers"]] == ["node2"]
    assert seen["unreached_peers"][0]["text"].startswith(f"node2.example.org:{port} of node2 cannot be reached")


def test_a_file_with_sections_is_sound(today, look):
    given = today()
    config = Path(given["nodes"][0]["config"])
    config.parent.mkdir()
    config.write_text("ClusterSize: 3\nAutoScavenge: {Enabled: true}\n")
    result = look(given)
    assert result["problems"] == []
    assert result["nodes"] == [
        {"name": "database", "running": False, "cluster_size": 3, "insecure": False, "has_data": False}
    ]


@pytest.mark.parametrize(
    ("variable", "path", "said"),
    [("eventstore_data_dir", "es$PATH", "Ansible would read"), ("eventstore_root", "ann's", "systemd cannot start")],
)
def test_a_path_that_would_be_misread_is_refused(machine, look, tmp_path, monkeypatch, variable, path, said):
    monkeypatch.setattr(systemd, "runs", lambda _provider: True)
    monkeypatch.setattr(systemd, "show", lambda _unit, *names: {name: "0" * (name == "MainPID") for name in names})
    found = look(machine(eventstore_cluster_mode="nodes", **{variable: f"{tmp_path}/{path}"}))["problems"]
    assert [problem["code"] for problem in found if said in problem["text"]] == ["path-misread"]


def test_while_data_move_their_history_is_that_of_the_former_directory(machine, look, tmp_path):
    """The copy gets its mark last. Without one, it would be a database from before the restore."""
    given = machine()
    former, copy_of_it = Database(tmp_path / "former", 2**20), tmp_path / "data"
    former.write(5000)
    shutil.copytree(former.path, copy_of_it)
    former.write(5000)
    config = given["nodes"][0]["config"]
    Path(config).parent.mkdir()
    history_marker.note_directory(config, str(former.path))
    history_marker.record(config, str(former.path), history_marker.make_mark("backup@1", "3.4.0"))
    assert look(given)["nodes"][0]["history"] == "backup@1"


def test_all_missing_certificate_files_are_named(machine, look, tmp_path):
    (tmp_path / "node.crt").touch()
    files = [str(tmp_path / name) for name in ("node.crt", "node.key", "ca")]
    (problem,) = look({**machine(), "certificate_files": files})["problems"]
    assert problem["code"] == "no-certificate-files"
    assert f"name {files[1]}, {files[2]}, which" in problem["text"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root mounts")
def test_software_on_a_disk_with_noexec_is_refused(machine, look, tmp_path):
    (tmp_path / "software").mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "noexec", "tmpfs", tmp_path / "software"], check=True)  # noqa: S607
    try:
        assert "no-exec" in [problem["code"] for problem in look(machine())["problems"]]
    finally:
        subprocess.run(["umount", tmp_path / "software"], check=True)  # noqa: S607


def test_a_program_that_cannot_start_here_is_refused(machine, look, tmp_path, monkeypatch):
    given = machine()
    program = Path(given["software"]["home"], "eventstored")
    program.parent.mkdir(parents=True)
    program.write_bytes(b"\xcf\xfa\xed\xfe")
    (tmp_path / "compiled.rules").write_text("deny_audit perm=execute all : all\n")
    monkeypatch.setattr(execution, "FAPOLICYD", tmp_path)
    monkeypatch.setattr(execution, "FAPOLICYD_PID", tmp_path)
    built, denied = (problem["text"] for problem in look(given)["problems"] if problem["code"] == "no-exec")
    assert built == f"{program} is a program for macOS"
    assert denied.startswith("fapolicyd runs")


def test_unfinished_hooks_are_found(machine, look):
    given = machine()
    os.makedirs(given["config_dir"])
    with open(f"{given['config_dir']}/unfinished-hooks", "w") as marker:
        assert look(given)["hook_marker"] == marker.name
