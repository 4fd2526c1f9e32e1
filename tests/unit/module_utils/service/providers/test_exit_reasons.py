# SPDX-License-Identifier: GPL-3.0-or-later
"""Why a node has ended, in lines that 23.10.6, 24.10.4 and 26.1.0 printed."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.exit_reasons import (
    End,
    read,
    read_manager_output,
    select_exit_reason,
    select_last_lines,
)

AGAIN = [
    "Cannot add Epoch 0, new Epoch numbers must be greater than the Last Epoch  0",
    '[  812,15,11:50:09.332,INF] Offline truncation will happen, shutting down "ReplicationTrackingService"',
    "[  812, 1,11:50:09.332,INF] TFChunkDb                      Truncation successful. Shutting down.\n"
    "[  812, 1,11:50:09.340,FTL] EventStore                     Exiting\n"
    "System.Threading.Tasks.TaskCanceledException: A task was canceled.",
]
FINAL = [
    (
        "[14298, 7,11:50:16.453,INF] ReplicaService                 DROP SUBSCRIPTION REQUEST RECEIVED FROM "
        "[10.0.0.1:1112]. THIS MEANS THAT THERE IS A SURPLUS OF NODES IN THE CLUSTER, SHUTTING DOWN.\n"
        "[14298, 7,11:50:16.819,INF] ClusterVNodeController         ========== [10.0.0.4:2113] IS SHUT DOWN.",
        "the leader has no place for it",
    ),
    (
        "[14298, 7,11:50:16.453,WRN] ClusterVNode                   Shutting down due to licensing error: A license is "
        "required to use the TcpApi feature, but was not found. Please obtain a license or disable the feature.",
        "A license is required to use the TcpApi feature, but was not found",
    ),
]
FAILED = [
    (
        "[31115, 1,12:00:29.275,FTL] EventStore                     Host terminated unexpectedly.\n"
        "System.UnauthorizedAccessException: Access to the path '/var/lib/eventstore/index' is denied.\n"
        " ---> System.IO.IOException: Permission denied",
        "System.UnauthorizedAccessException: Access to the path '/var/lib/eventstore/index' is denied.",
    ),
    (
        "[ 9636, 1,12:06:12.974,FTL] Invalid Configuration: A certificate is required unless insecure mode "
        "(--insecure) is set.",
        "Invalid Configuration: A certificate is required unless insecure mode (--insecure) is set.",
    ),
    (
        '[10806, 1,11:46:32.311,FTL] The option "NodePrt" is not a known option. Did you mean "NodePort"?\n'
        "[10806, 1,11:46:32.311,FTL] Found unknown options. To continue anyway, set AllowUnknownOptions to true.",
        'The option "NodePrt" is not a known option. Did you mean "NodePort"?',
    ),
    (
        "[10806, 1,11:46:32.311,ERR] Internal.Host                  Hosting failed to start\n"
        "System.IO.IOException: Failed to bind to address http://10.0.0.1:2113: address already in use.\n"
        "[10806, 1,11:46:32.312,FTL] EventStore                     Exiting\n"
        "System.IO.IOException: Failed to bind to address http://10.0.0.1:2113: address already in use.",
        "System.IO.IOException: Failed to bind to address http://10.0.0.1:2113: address already in use.",
    ),
    (
        "Unhandled exception. System.IO.FileNotFoundException: The configuration file 'none.conf' was not found and is "
        "not optional.\n   at Microsoft.Extensions.Configuration.FileConfigurationProvider.Load()",
        "System.IO.FileNotFoundException: The configuration file 'none.conf' was not found and is not optional.",
    ),
    (
        "es-cluster1-database.service: Main process exited, code=exited, status=143/n/a",
        "it was stopped by SIGTERM before it answered",
    ),
    ("[14298, 7,11:50:16.819,INF] ClusterVNodeController         ========== [10.0.0.4:2113] IS SHUT DOWN.", ""),
    ("", ""),
]


@pytest.mark.parametrize("output", AGAIN)
def test_one_that_cuts_its_log_is_started_again(output):
    end = read(output)
    assert (end.again, end.final) == (True, False)


@pytest.mark.parametrize(("output", "reason"), FINAL)
def test_one_that_would_end_again_is_not(output, reason):
    end = read(output)
    assert (end.again, end.final) == (False, True)
    assert reason in end.reason
    assert end.hint


@pytest.mark.parametrize(("output", "reason"), FAILED)
def test_the_reason_is_what_the_server_calls_fatal_or_the_line_after_it(output, reason):
    assert read(output) == End(reason)


def test_the_last_words_are_complaints_and_no_settings():
    """As a node of 26.1 that has cut its log prints them, with the options of its next start."""
    output = """\
[  812, 1,11:50:09.100,INF] EventStore                     {
  "Index": true,
  "Node": true
}
[  812, 1,11:50:09.200,WRN] EventStore                     The option Foo is deprecated.
[  812, 1,11:50:09.340,FTL] EventStore                     Host terminated unexpectedly.
System.IO.IOException: No space left on device
   at System.IO.RandomAccess.WriteAtOffset()
   --- End of inner exception stack trace ---
   at EventStore.Core.Start()
[  812, 1,11:50:09.400,INF] EventStore                     Options:
    Db: /var/lib/eventstore"""
    assert select_last_lines(output, 10) == [
        "[  812, 1,11:50:09.200,WRN] EventStore                     The option Foo is deprecated.",
        "[  812, 1,11:50:09.340,FTL] EventStore                     Host terminated unexpectedly.",
        "System.IO.IOException: No space left on device",
    ]
    assert select_last_lines(output, 1) == ["System.IO.IOException: No space left on device"]


@pytest.mark.parametrize(
    ("output", "words"),
    [
        ("it says hello\nDb: no such directory", ["it says hello", "Db: no such directory"]),
        (
            '[  812, 1,11:50:09.100,INF] EventStore  Options:\n  "Index": true\n[  812, 1,11:50:09.200,INF] A   ended',
            ["[  812, 1,11:50:09.100,INF] EventStore  Options:", "[  812, 1,11:50:09.200,INF] A   ended"],
        ),
        (
            "[  812, 1,11:50:09.100,INF] EventStore  Options:\nUnhandled exception. System.Exception: no\n   at X.Y()",
            ["Unhandled exception. System.Exception: no"],
        ),
        ("", []),
    ],
    ids=["without levels", "without complaints", "a crash", "nothing"],
)
def test_the_last_words_of_others(output, words):
    assert select_last_lines(output, 10) == words


ENDED = "2026-12-24T09:00:0{}.000Z WARNING node a exited after {} s (exit code 1): started again at once{}"
HELD = "node a is not started: its disk was full"


@pytest.mark.parametrize(
    ("lines", "found"),
    [
        ([ENDED.format(n, 0.3, f". Its last output: no {n}") for n in range(3)], "Its last output: no 2"),
        ([ENDED.format(n, 0.3, "") for n in range(2)], None),
        ([ENDED.format(0, 0.3, ""), ENDED.format(1, 900.0, ""), ENDED.format(2, 0.3, "")], None),
        ([ENDED.format(n, 0.3, ". It truncates its database: IS NEEDED") for n in range(3)], None),
        ([f"2026-12-24T09:00:00.000Z ERROR   {HELD}"], HELD[7:]),
        ([HELD, "node a can be started: nothing is in its way any more"], None),
        (["node a failed 3 times within 60 s, the last time after 0.1 s (exit code 3): given up."], "given up"),
        (["node a started, pid 7: /opt/eventstored"], None),
    ],
)
def test_what_a_manager_says_of_a_node_that_does_not_run(lines, found):
    said = read_manager_output("\n".join(lines))
    assert list(said) == (["a"] if found else [])
    assert found is None or found in said["a"].text


def test_the_last_words_of_a_node_do_not_turn_its_exit_into_a_refusal() -> None:
    exits = "\n".join(ENDED.format(n, 0.3, ". Its last output: the index is not started") for n in range(3))
    assert [read_manager_output(output)["a"].has_exited for output in (exits, HELD)] == [True, False]


def test_the_exit_reason_is_kept_when_the_node_goes_on_logging() -> None:
    said = ["Exiting with exit code: 1.", "Exit reason: Corrupt database detected.", "chunk-000001.000000 not found."]
    output = "\n".join([*said, *["[20047,19,09:52:29.552] ELECTIONS: (V=2) SHIFT TO LEADER ELECTION."] * 40])
    assert select_exit_reason(output) == said
    assert read(output).reason == "Corrupt database detected. chunk-000001.000000 not found."


def test_a_kill_for_lack_of_memory_is_the_reason() -> None:
    killed = "es.service: Main process exited, code=killed, status=9/KILL\n"
    assert "possibly because memory ran out" in read(killed).reason
    end = read(f"{killed}es.service: Failed with result 'oom-kill'.")
    assert (end.reason, end.final) == ("the kernel killed it because memory ran out", False)
