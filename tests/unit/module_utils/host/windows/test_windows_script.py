# SPDX-License-Identifier: GPL-3.0-or-later
"""What is sent to Windows: hostile values arrive unchanged or are refused, and only marked answers count."""

from __future__ import annotations

import base64
import pathlib
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import answers, script

TEST_ARRIVES = [
    "http://192.168.1.11:2112/",
    "http://+:80/",
    "D:(A;;GX;;;LS)",
    r"c:\EventStore-Config\manager.yaml",
    "two words",
    "it's",
    "''",
    "$env:PATH",
    "$(Remove-Item c:)",
    "a;b",
    "a|b",
    "a&b",
    "a`nb",
    "a^b",
    "%PATH%",
    "!x!",
    "@(1)",
    "@{a=1}",
    "a,b",
    "(a)",
    "{a}",
    "[a]",
    "#a",
    "-a",
    "--%",
    "a>b",
    "a<b",
    "*?",
    "~",
    "ES1:RC:0",
    "München ß 漢字 😀",
    "a\\",
    "\\",
]

TEST_REFUSED = [
    "",
    "a\nb",
    "a\rb",
    "a\tb",
    "a\0b",
    "d:\x1bs-data",
    "a\x7fb",
    "a\x01b",
    "a\u0085b",
    "a\u2028b",
    "a\u2029b",
    "a\ud800b",
    "a\udfffb",
    "a\u200bb",
    "a\u200db",
    "a\u200eb",
    "a\u202ab",
    "a\u202eb",
    "a\u2066b",
    "a\u2069b",
    "a\u00adb",
    "\ufeffa",
    'a"b',
    "a\u201cb",
    "a\u201db",
    "a\u201eb",
    "a\u2018b",
    "a\u2019b",
    "a\u201ab",
    "a\u201bb",
    " a",
    "a ",
    "\u3000a",
    "a\u00a0",
    "a b\\",
    "a\u00a0b\\",
]

TEST_PATHS_REFUSED = [
    "x.yaml",
    "c:",
    "c:\\",
    "c:x",
    r"\\server\share\x",
    r"\\?\c:\x",
    r"c:\a\..\b",
    "c:\\a<b",
    "c:\\a>b",
    "c:\\a|b",
    "c:\\a:b",
    "c:\\a?",
    "c:\\a*",
    "c:\\a.",
    "c:\\a. \\b",
    "c:\\a \\b",
    "c:\\a\\.\\b",
    "c:\\CON",
    "c:\\prn",
    "c:\\AUX.yaml",
    "c:\\a\\com9.log\\b",
    "c:\\nul.txt",
    "c:\\a\\COM1",
    "c:\\lpt9.log",
    "c:\\" + "a" * 257,
    "c:\\a b\\",
    "/etc/eventstore",
]

TEST_NAMES_REFUSED = [
    "",
    "-x",
    "_x",
    ".x",
    "a b",
    "a/b",
    "a\\b",
    "a'b",
    "ä",
    "a" * 81,
    "a\n",
    "a$b",
    'a"b',
    "a;b",
    "\u0661",
]


def arguments_of(text):
    """The words of a ``run`` script as PowerShell reads single-quoted literals: written anew, to not trust itself."""
    line = text.splitlines()[0]
    assert line.startswith("& ")
    words, rest = [], line[1:].removesuffix(" 2>&1")
    while rest:
        match = re.match(r" '((?:[^'\u2018\u2019\u201a\u201b]|(['\u2018\u2019\u201a\u201b])\2)*)'", rest)
        assert match, rest
        words.append(re.sub("(['\u2018\u2019\u201a\u201b])\\1", r"\1", match[1]))
        rest = rest[match.end() :]
    return words


@pytest.mark.parametrize("value", TEST_ARRIVES)
def test_hostile_values_arrive_unchanged(value):
    text = script.run("netsh.exe", "http", value)
    assert arguments_of(text) == ["netsh.exe", "http", value]
    assert len(text.splitlines()) == 3


@pytest.mark.parametrize("value", TEST_REFUSED)
def test_values_that_would_not_arrive_are_refused(value):
    with pytest.raises(HostError, match=r"Nothing was changed"):
        script.check_path(value, where="path")


@given(st.text(max_size=40))
def test_any_text_arrives_or_is_refused(value):
    try:
        text = script.run("p.exe", value, "end")
    except HostError:
        return
    assert arguments_of(text) == ["p.exe", value, "end"]
    assert base64.b64decode(script.encoded(text).split()[-1]).decode("utf-16-le") == text


@given(st.text(alphabet=st.sampled_from("'\u2018\u2019\u201a\u201ba $`"), max_size=12))
def test_a_literal_reads_back_whatever_quotes_it_has(value):
    assert arguments_of(f"& {script.literal(value)}") == [value]


@pytest.mark.parametrize("path", TEST_PATHS_REFUSED)
def test_paths_that_are_no_place_for_a_file_are_refused(path):
    with pytest.raises(HostError, match=r"^home: "):
        script.check_path(path, where="home")


def test_paths_are_kept_as_they_are_written():
    for path in (r"c:\EventStore-Config\database.yaml", "d:/es data/it's", r"c:\a\b" + "\\"):
        assert script.check_path(path, where="path") == path


@pytest.mark.parametrize("name", TEST_NAMES_REFUSED)
def test_service_names_that_could_be_options_or_paths_are_refused(name):
    with pytest.raises(HostError, match="Rename the service"):
        script.check_service_name(name)


def test_a_command_that_is_too_long_for_windows_is_refused():
    longest = script.encoded(script.run("netsh.exe", "x" * 2900))
    assert len(longest) < 8191
    with pytest.raises(HostError, match="and Windows takes 8000"):
        script.encoded(script.run("netsh.exe", "x" * 3000))


def test_the_page_s_command_in_its_exact_form():
    assert script.run("netsh.exe", "http", "show", "urlacl") == (
        "& 'netsh.exe' 'http' 'show' 'urlacl' 2>&1\n''\n'ES1:RC:' + $global:LASTEXITCODE"
    )


TEST_RAN = [
    ("SERVICE_NAME: x\r\n\r\nES1:RC:0\r\n", (0, "SERVICE_NAME: x")),
    ("\r\nES1:RC:1060\r\n", (1060, "")),
    ("ES1:RC:0\nthe program printed that itself\nES1:RC:-1073741515\nnoise of a profile\n", None),
    ("no end", None),
    ("  ES1:RC:0", None),
    ("ES1:RC:zero", None),
    ("", None),
]


@pytest.mark.parametrize(("stdout", "expected"), TEST_RAN)
def test_the_last_printed_code_counts(stdout, expected):
    if "noise" in stdout:
        expected = (-1073741515, "ES1:RC:0\nthe program printed that itself")
    assert answers.parse_run(stdout) == expected


TEST_ANSWERS = [
    ("ES1:OK\r\n", answers.Said("OK", "")),
    ("banner\r\nES1:SDDL:O:BAG:SYD:(A;;FA;;;SY)\r\nnoise", answers.Said("SDDL", "O:BAG:SYD:(A;;FA;;;SY)")),
    ("ES1:ERROR:-2147024891|denied", answers.Said("ERROR", "denied", 5)),
    ("ES1:OK\nES1:OK\n", None),
    ("OK", None),
    ("", None),
]


@pytest.mark.parametrize(("stdout", "expected"), TEST_ANSWERS)
def test_only_one_marked_line_is_an_answer(stdout, expected):
    assert answers.parse_answer(stdout) == expected


def lines(*texts):
    return "".join(f"ES1:{base64.b64encode(text.encode()).decode()}\r\n" for text in texts)


def test_what_parts_printed_counts_only_if_each_did_and_nothing_else_is_taken_for_it():
    both = lines("ES1:OK", "ü\nES1:RC:0")
    assert answers.split_outputs(both, 2) == ["ES1:OK", "ü\nES1:RC:0"]
    assert answers.split_outputs(f"banner\r\nES1:RC:0\r\n{both}ES1: x\n", 2) == ["ES1:OK", "ü\nES1:RC:0"]
    assert answers.split_outputs(lines("", ""), 2) == ["", ""]
    for damaged in (lines("ES1:OK"), lines("a", "b", "c"), both[:-4], f"ES1:YQ=\n{lines('b')}", ""):
        assert answers.split_outputs(damaged, 2) is None


def test_parts_are_sent_in_as_few_scripts_as_windows_takes():
    parts = [script.query_kind(f"c:\\{letter * 200}") for letter in "abcdefghijklmnopqrstuvwxyz"]
    batches = list(script.scripts(parts))
    assert [part for batch in batches for part in batch] == parts
    assert len(batches) == 3
    assert all(len(script.encoded(script.together(batch))) < 8191 for batch in batches)
    assert list(script.scripts([])) == []
    longest = script.run("netsh.exe", "x" * 4000)
    assert list(script.scripts([parts[0], longest, parts[1]])) == [[parts[0]], [longest], [parts[1]]]


def test_a_script_has_the_functions_that_its_parts_use_and_no_other():
    def functions(text):
        return set(re.findall(r"^function (\w+)", text, re.MULTILINE))

    always = {"EsPart", "EsTry", "EsSay"}
    assert functions(script.together([script.query_kind("c:\\EsRead")])) == always | {"EsKind"}
    assert functions(script.together([script.read_file("c:\\x")])) == always | {"EsKind", "EsRead", "EsOpen"}


FOLDER = pathlib.Path(script.__file__).parent


def test_each_fixed_function_is_read_once_and_called():
    files = "\n".join(path.read_text("ascii") for path in FOLDER.glob("*.ps1"))
    names = re.findall(r"^function (\w+)", files, re.MULTILINE)
    assert sorted(names) == sorted(script.read_functions())
    code = files + "".join(path.read_text("utf-8") for path in FOLDER.glob("*.py"))
    assert [name for name in names if len(re.findall(rf"\b{name}\b", code)) < 2] == []
    assert max(map(len, files.splitlines())) <= 160  # of ansible-test's pslint


def test_a_script_may_end_only_at_a_step_that_has_failed():
    failed, code = "ES1:ERROR:5|denied", "\nES1:RC:2"
    assert answers.split_outputs(lines("ES1:OK", failed), 4, steps=3) == ["ES1:OK", failed]
    assert answers.split_outputs(lines(code), 4, steps=3) == [code]
    assert answers.split_outputs(lines("ES1:OK", "\nES1:RC:0"), 4, steps=3) is None
    assert answers.split_outputs(lines("ES1:OK", failed), 4, steps=1) is None


def test_no_text_has_a_cmdlet_that_could_take_a_path_for_a_pattern():
    """What takes wildcards in -Path or -Destination gets -LiteralPath; all else is .NET, which knows no wildcards."""
    texts = [
        script.replace([("c:\\a[1]", "c:\\b", "c:\\c")], keep=False),
        *(script.remove("c:\\a[1]"), script.unpack("c:\\a", "0", "c:\\b"), script.query_permissions("c:\\a")),
        *(script.move("c:\\a", "c:\\b"), script.install("c:\\a", "c:\\b", ("c:\\a\\m", "x"), left=["c:\\c"])),
    ]
    for text in texts:
        whole = script.together([text])
        assert re.findall(r"-(?:Path|Destination)\b", whole) == []
        for cmdlet in re.findall(r"\b(?:Remove-Item|Unblock-File|Get-FileHash|Get-Acl)\b.{15}", whole):
            assert "-LiteralPath" in cmdlet


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("-2147024864|Der Prozess ...", (32, "Der Prozess ...")),
        ("-2147024891|denied", (5, "denied")),
        ("-2146232800|a|b", (0, "a|b")),
        ("|no number", (0, "no number")),
        ("\u0661|x", (0, "x")),
    ],
)
def test_the_number_of_an_error_is_that_of_winerror(value, expected):
    assert answers.parse_error(value) == expected


def test_a_table_has_only_rows_that_are_whole():
    text = "5 1 c:\\a.exe --x y\0" + "6 5 \0" + "7\0x y z\0\u0661 1 z"
    assert answers.parse_table(base64.b64encode(text.encode()).decode()) == [
        ["5", "1", "c:\\a.exe --x y"],
        ["6", "5", ""],
    ]


def test_a_file_that_did_not_come_whole_is_refused():
    assert answers.decode_content("w6TDtg==") == "äö".encode()
    for value in ("w6TDt", "w6TD\u00a0g==", "not base64!"):
        with pytest.raises(HostError, match="corrupt"):
            answers.decode_content(value)


def test_an_argument_that_would_vanish_or_change_is_refused() -> None:
    for argument in ("", " a", 'a"b'):
        with pytest.raises(HostError, match="unchanged"):
            script.run("a.exe", argument)


def test_a_whole_drive_can_be_listed_and_never_removed() -> None:
    assert "'d:\\'" in script.list_directories("d:\\")
    with pytest.raises(HostError):
        script.remove("d:\\")


def test_a_replaced_file_that_is_to_be_kept_is_not_deleted() -> None:
    files = [("d:\\new", "d:\\file", "d:\\old")]
    assert ["EsDelete" in script.replace(files, keep=keep) for keep in (True, False)] == [False, True]


def test_each_function_is_read_with_its_definition() -> None:
    functions = script.read_functions.__wrapped__()
    assert all(text.startswith(f"function {name}") for name, text in functions.items())


def test_a_step_guards_what_follows_it_and_a_value_may_look_like_a_function() -> None:
    assert script.together(["a", "'EsOrders'"], 2).endswith("\nEsStep { a } { EsPart { 'EsOrders' } }")


def test_each_batch_of_steps_fits_into_a_command_line() -> None:
    for batch in script.scripts(["a" * 90] * 60, 60):
        assert len(script.together(batch, len(batch))) <= 3000  # 8,000 characters of base64 in UTF-16
    assert script.encoded("a" * 3000)
    assert list(script.scripts(["a" * 3001])) == [["a" * 3001]]


def test_corrupt_answers_are_not_taken_for_content() -> None:
    with pytest.raises(HostError, match="corrupt"):
        answers.decode_content("YWJj????")
    assert answers.parse_table(base64.b64encode(b"7 1").decode()) == []
    assert answers.parse_rows("", 1) == answers.parse_rows(base64.b64encode(b"a").decode(), 2) == []
    assert answers.parse_run("System.Management.Automation.RemoteException\nES1:RC:2") == (2, "")
