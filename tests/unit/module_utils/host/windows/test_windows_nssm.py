# SPDX-License-Identifier: GPL-3.0-or-later
"""NSSM's values, the command lines of nodes, and which service a node belongs to."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import command, foreign, nssm
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.network import Process

PROGRAM = "c:\\e s\\5.0.11\\EventStore.ClusterNode.exe"
LINE = f'"{PROGRAM}" --config="c:\\e s\\database.yaml"'


def test_a_command_line_becomes_values_and_comes_back() -> None:
    values = {"Application": PROGRAM, "AppParameters": '--config="c:\\e s\\database.yaml"'}
    key = "SYSTEM\\CurrentControlSet\\Services\\es\\Parameters"
    assert nssm.plan_command("es", LINE) == {key: {**values, "AppDirectory": "c:\\e s\\5.0.11"}}
    assert (nssm.read_command(values), nssm.read_command({})) == (LINE, "")


def test_only_a_file_named_after_its_checksum_is_the_collections() -> None:
    own = f'"c:\\e s\\{nssm.name_file("sha256:" + "ab" * 32)}"'
    assert [nssm.is_from_collection(line) for line in (own, "c:\\tools\\nssm.exe", LINE)] == [True, False, False]


# The table of Microsoft's page "Parsing C command-line arguments", and a path.
@pytest.mark.parametrize(
    ("line", "words"),
    [
        ('"a b c" d e', ["a b c", "d", "e"]),
        (r'"ab\"c" "\\" d', ['ab"c', "\\", "d"]),
        (r'a\\\b d"e f"g h', [r"a\\\b", "de fg", "h"]),
        (r"a\\\"b c d", [r"a\"b", "c", "d"]),
        (r'a\\\\"b c" d e', [r"a\\b c", "d", "e"]),
        ('\\ "never closed', ["\\", "never closed"]),
        ('--db d:\\data\\  "" x\\', ["--db", "d:\\data\\", "", "x\\"]),
    ],
)
def test_a_command_line_is_split_as_windows_does(line: str, words: list[str]) -> None:
    assert command.split_words(line) == words


@pytest.mark.parametrize(
    ("ancestors", "is_owned"),
    [
        ([], True),
        (["nssm.exe"], True),
        (["Own.Wrapper.exe"], True),
        (["cmd.exe", "nssm.exe"], True),
        (["cmd.exe", "jenkins.exe"], False),
        (["java.exe", "nssm.exe"], False),
        (["svchost.exe"], False),
        (["cmd.exe", "sshd.exe"], False),
        (["cmd.exe", "cmd.exe", "nssm.exe"], False),
    ],
)
def test_a_service_that_only_launches_programs_does_not_own_a_node(ancestors: list[str], is_owned: bool) -> None:
    processes = [Process(pid, pid + 1, line) for pid, line in enumerate([LINE, *ancestors], start=10)]
    service = foreign.Service(processes[-1].pid, "Auto", "any", processes[-1].command)
    assert foreign.find_owner(processes[0], processes, [service]) == (service if is_owned else None)


@pytest.mark.parametrize(
    ("name", "wrapper", "line", "is_ours"),
    [
        ("es-database", "c:\\nssm-0123456789ab.exe", LINE, True),
        ("es-database", "c:\\nssm.exe", LINE, False),
        ("EventStore", "c:\\nssm-0123456789ab.exe", LINE, False),
        ("es-database", "c:\\nssm-0123456789ab.exe", f"{LINE} --mem-db", False),
        ("es-database", "c:\\nssm-0123456789ab.exe", LINE.replace(".yaml", ".conf"), False),
        ("es-database", "c:\\nssm-0123456789ab.exe", LINE.replace("5.0.11", "bin"), False),
    ],
)
def test_only_what_site_would_make_counts_as_deployed(name: str, wrapper: str, line: str, is_ours: bool) -> None:
    assert foreign.is_deployed(foreign.Service(1, "Auto", name, wrapper), Process(2, 1, line)) == is_ours


def test_a_record_is_read_back_and_a_damaged_one_is_refused() -> None:
    record = foreign.Replaced("Event Store", "auto", PROGRAM, "d:\\dätä", "")
    assert foreign.parse_record(foreign.format_record(record), where="file") == record
    for damaged in (b"[]", b"{}", b"\xff"):
        with pytest.raises(ServiceError, match="is corrupt"):
            foreign.parse_record(damaged, where="file")


def test_a_node_that_is_a_service_belongs_to_no_other_and_an_orphan_to_none() -> None:
    own, agent, stopped = foreign.read_services(
        [("2", "Auto", "es-database", LINE), ("1", "Auto", "a", "a.exe"), ("", "Auto", "b", "nssm.exe")]
    )
    node, shell = Process(2, 1, LINE), Process(1, 0, "cmd.exe")
    assert foreign.find_owner(node, [node, shell], [own, agent]) == own
    assert foreign.is_deployed(own, node)
    assert foreign.find_owner(node, [node], [stopped]) is foreign.find_owner(node, [node, shell], [stopped]) is None


def test_a_take_over_carries_the_variables_over_and_names_the_settings_that_it_drops() -> None:
    parameters = {"AppEnvironmentExtra": "A=b=c\nno variable", "AppStdout": "c:\\out", "AppStderr": ""}
    assert foreign.read_variables({}, parameters) == {"A": "b=c"}
    assert foreign.list_left_behind({}, parameters) == ["AppStdout=c:\\out"]
    assert foreign.list_left_behind({"DependOnService": "iscsi"}, {}) == ["DependOnService=iscsi"]
