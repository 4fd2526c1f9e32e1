# SPDX-License-Identifier: GPL-3.0-or-later
"""A task that defines a service anew takes nothing from its unit that the node needs, and names what it takes."""

from __future__ import annotations

import os
import pwd
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import redefinition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from tests.doubles.database import Database
from tests.unit.module_utils.service.providers.test_keep_installed import Host

BARE: dict[str, t.Any] = {"user": None, "group": None, "environment": {}, "writable": []}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path, monkeypatch)
    made.systemd.state["FragmentPath"] = str(made.units / "es.service")
    made.config.write_text(f"Db: {tmp_path}/default\nLog: {tmp_path}/log\nInsecure: true\n")
    Database(tmp_path / "orders").write(900)
    return made


def install_package(host: Host, arguments: str = "", **drop_ins: str) -> None:
    fragment = host.run_dir / "es.service"
    fragment.write_text(f"[Service]\nUser=daemon\nExecStart=/usr/bin/eventstored --config {host.config} {arguments}\n")
    host.systemd.state["FragmentPath"] = str(fragment)
    (host.units / "es.service.d").mkdir()
    for name, line in drop_ins.items():
        (host.units / f"es.service.d/{name}.conf").write_text(f"[Service]\n{line}\n")


def refuse(host: Host, **arguments: t.Any) -> str:
    """Return the refusal, which must be the same in check mode, and must have written nothing."""
    before, messages = host.read_units(), set()
    for check in (True, False):
        with pytest.raises(ServiceError) as raised:
            host.run(check=check, **{**BARE, **arguments})
        messages.add(str(raised.value))
    assert host.read_units() == before
    (message,) = messages
    return message


@pytest.mark.parametrize("state", ["started", "restarted", "installed"])
@pytest.mark.parametrize("way", ["variable", "file", "argument", "own variable", "own argument"])
def test_the_directory_of_the_data_is_not_dropped(host: Host, way: str, state: str) -> None:
    orders = f"{host.run_dir}/orders"
    (host.run_dir / "variables").write_text(f"EVENTSTORE_DB={orders}\n")
    if way == "variable":
        install_package(host, data=f"Environment=EVENTSTORE_DB={orders}")
    elif way == "file":
        install_package(host, data=f"EnvironmentFile=-{host.run_dir}/variables")
    elif way == "argument":
        install_package(host, f"--db={orders}")
    elif way == "own variable":
        host.run(**{**BARE, "environment": {"EVENTSTORE_DB": orders}})
    else:
        host.run(**BARE, arguments=["--db", orders])
    message = refuse(host, state=state)
    assert ("the argument --db" if "argument" in way else "the variable EVENTSTORE_DB") in message
    assert f"instead of its own in {orders}" in message


def test_a_variable_may_move_to_the_file_or_the_task(host: Host) -> None:
    orders = f"{host.run_dir}/orders"
    install_package(host, data=f"Environment=EVENTSTORE_DB={orders}")
    host.run(**{**BARE, "environment": {"EVENTSTORE_DB": orders}})
    assert host.warnings == []
    host.config.write_text(f"Db: {orders}\nInsecure: true\n")
    assert host.run(**BARE)["changed"]
    assert "the variable EVENTSTORE_DB" in host.warnings[0]


def test_a_later_drop_in_survives(host: Host) -> None:
    install_package(host, override=f"Environment=EVENTSTORE_DB={host.run_dir}/orders")
    assert host.run(**BARE)["changed"]
    assert host.warnings == []


def test_the_open_database_of_a_foreign_unit_counts(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    install_package(host)
    host.systemd.state["MainPID"] = "7"
    monkeypatch.setattr(data, "used_by", {7: f"{host.run_dir}/orders"}.get)
    assert "instead of its own in" in refuse(host, state="restarted")


@pytest.mark.parametrize(
    ("variable", "option"),
    [("NODE_IP=10.0.0.1", "NodeIp"), ("NODE_PORT=2114", "NodePort"), ("INDEX=/srv/index", "Index")],
)
def test_an_option_that_the_node_needs_is_not_dropped(host: Host, variable: str, option: str) -> None:
    install_package(host, base=f"Environment=EVENTSTORE_{variable}")
    assert f"the value of {option} would change" in refuse(host)


@pytest.mark.parametrize("library", [None, "libicuuc.so.72"])
def test_a_node_does_not_come_to_need_a_missing_library(
    host: Host, monkeypatch: pytest.MonkeyPatch, library: str | None
) -> None:
    monkeypatch.setattr(redefinition.ctypes.util, "find_library", lambda _name: library)
    install_package(host, base="Environment=DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1")
    assert host.run(**BARE)["changed"] if library else "ICU" in refuse(host)


def test_a_harmless_loss_is_named_once_and_without_its_value(host: Host) -> None:
    install_package(host, "--stats-period-sec=77", base="Environment=TOKEN=hidden-value")
    for _run in range(2):
        host.run(**BARE)
    (warning,) = host.warnings
    assert "the variable TOKEN, the argument --stats-period-sec from es.service" in warning
    assert "hidden-value" not in warning


@pytest.mark.parametrize("mode", [0o750, 0o777])
def test_the_account_is_dropped_only_if_root_can_use_its_files(host: Host, mode: int) -> None:
    user = pwd.getpwuid(os.geteuid() or 1)
    for directory in (host.run_dir, *host.run_dir.parents):
        if directory.stat().st_uid == os.geteuid() and "pytest" in str(directory):
            directory.chmod(directory.stat().st_mode | 0o011)
    db = host.run_dir / "default"
    db.mkdir()
    os.chown(db, user.pw_uid, user.pw_gid)
    db.chmod(mode)
    host.run(**{**BARE, "user": user.pw_name})
    if mode == 0o777:
        host.run(**BARE)
        assert f"the user {user.pw_name}" in host.warnings[0]
    else:
        assert f"the user {user.pw_name} from es.service, and then root without capabilities could not use {db}" in (
            refuse(host)
        )


def test_a_deployment_may_drop_a_variable_without_a_word(host: Host) -> None:
    host.run(**{**BARE, "environment": {"EVENTSTORE_NODE_PORT": "2114"}})
    assert host.run(**BARE, redefine=["all"])["changed"]
    assert host.warnings == []


@pytest.mark.parametrize("executable", ["/usr/bin/eventstored", "/usr/local/bin/start-node"])
def test_the_default_directory_is_that_of_the_tasks_version(
    host: Host, monkeypatch: pytest.MonkeyPatch, executable: str
) -> None:
    host.config.write_text("NodeIp: 127.0.0.1\nInsecure: true\n")
    install_package(host)
    compared = []
    monkeypatch.setattr(data, "find_losses", lambda node, _was, used: compared.append((node.db, *used)))
    host.run(**BARE, executable=executable)
    assert compared == [("/var/lib/eventstore", "/var/lib/eventstore")]


@pytest.mark.parametrize("given", [{"environment": {"TZ": "UTC"}}, {"written": ["environment"]}])
def test_a_task_that_has_the_option_removes_a_variable_on_purpose(host: Host, given: dict[str, t.Any]) -> None:
    host.run(**{**BARE, "environment": {"EVENTSTORE_UNSAFE_ALLOW_SURPLUS_NODES": "true"}})
    assert "UnsafeAllowSurplusNodes would change" in refuse(host, written=["arguments"])
    assert host.run(**{**BARE, **given})["changed"]
    assert "the variable EVENTSTORE_UNSAFE_ALLOW_SURPLUS_NODES" in host.warnings[0]


@pytest.mark.parametrize("written", [[], ["arguments"]])
def test_a_manager_does_not_lose_the_program_of_its_nodes(host: Host, written: list[str]) -> None:
    host.config.write_text("IntIp: 127.0.0.1\nEnableWatchdog: false\n")
    manager = {"kind": "manager", "version": "3.4.0", "executable": "/opt/es-manager.pyz"}
    host.run(**BARE, **manager, arguments=["--node-executable", "/opt/3.4.0/eventstored"])
    assert "would drop the argument --node-executable" in refuse(host, written=written, **manager)
