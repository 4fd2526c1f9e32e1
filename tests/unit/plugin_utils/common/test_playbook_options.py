# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator types is validated and can be pasted again; the user's own variables are left alone."""

from __future__ import annotations

import os
import random
import shlex
import sys
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Again, Playbook, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.options import NAMES
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import PLAYBOOKS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import (
    CommandLine,
    parse_command_line,
    read_command_line,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.playbook_options import (
    Given,
    check_options,
    list_typed,
)


def parse(line: str, *in_files: str) -> CommandLine:
    words = shlex.split(f"eventstore.cluster.{line}")
    return replace(parse_command_line(words), names=in_files)


def check(line: str, inventory: t.Any = (), **in_file: object) -> list[str]:
    command = parse(line)
    passed = {**in_file, **{name: value for typed in command.typed for name, value in typed.items()}}
    found = check_options(command.playbook, Given({**dict(inventory), **passed}.get, passed), command)
    return [f"{each.code}: {each.text}. {each.hint}" if isinstance(each, Problem) else "warning" for each in found]


@pytest.mark.parametrize(
    ("line", "words"),
    [
        *(
            (f"scavenge -e {name}=true", "Did you mean scavenge_stop?")
            for name in ("scavange_stop", "stop", "stop_scavenge", "SCAVENGE-STOP")
        ),
        *(
            (f"restore -e {name}=14:05", "point-misnamed")
            for name in ("until", "since", "restore_unitl", "restore_time", "restore_target_time")
        ),
        ("scavenge -e scavenge_stop", "`-e scavenge_stop=true`"),
        ("scavenge -e scavenge_stop:true", "`-e scavenge_stop=true`"),
        ("scavenge -e scavenge_stop=ture", "expected true or false"),
        ("scavenge -e scavenge_every=2h", "expected a number"),
        ("restore -e restore_to=yesterday", "point-misnamed"),
        ("restore -e estore_untl=x", "point-misnamed"),
        ("scavenge -e scavenge_state=stopped", "Did you mean scavenge_stop?"),
        ("scavenge -e 'ticket=7 scavenge_stop'", "`-e scavenge_stop=true`"),
        ("scavenge -e dry_run=true", "Did you mean --check?"),
        ("scavenge -e dry_run=ture", "Did you mean --check?"),
        ("scavenge -e check=yes", "Did you mean --check?"),
        ("scavenge -e check=ture", "Did you mean --check?"),
        ("scavenge -e scavenge_pause=1", "Did you mean scavenge_stop?"),
        ("rolling_upgrade -e upgrade_rollback=true", "Did you mean upgrade_abandon?"),
        ("restore -e recovery_time=2026-12-26T23:30Z", "point-misnamed"),
        ("restore -e restore_to=2h", "point-misnamed"),
        ("move_master -e move_to=es2", "Did you mean move_leader_to?"),
        ("inspect -e from=1h", "Did you mean since?"),
        ("inspect -e report=/a.html", "Did you mean eventstore_report?"),
        ("inspect -e until=noon", "expected a time"),
        ("start -e lsot=es1", "Did you mean lost?"),
        ("start -e 'lost=es1 es2'", '{"lost": "es1 es2"}'),
        ("fetch_logs -e logs_since='2026-12-26 23:30'", '{"logs_since": "2026-12-26 23:30"}'),
        ("users -e 'eventstore_admin_password=a b'", '{"eventstore_admin_password": "VALUE"}'),
        ("restore -e restore_until=2026-12-26T23:30", "with a zone"),
    ],
)
def test_a_mistake_is_refused(line: str, words: str) -> None:
    (refusal,) = check(line)
    assert words in refusal


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_unrelated_variables_change_nothing(playbook: str) -> None:
    own = {"backup_hosts": ["nas1"], "restore_to": "/srv", "since": 2019, "lost": {"stat": {}}, "until": "never"}
    assert (
        check(f"{playbook} -e host=a -e env=prod -e restore_to=/srv", own, awx_job_id=1, report="weekly", to="me") == []
    )


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_a_wrapper_may_pass_the_options_of_other_playbooks(playbook: str) -> None:
    for name in set(NAMES) - {"since", "until", "before"}:
        assert NAMES[name] in PLAYBOOKS[playbook].options or check(playbook, **{name: "1"}) == []


@pytest.mark.parametrize(
    "line",
    [
        "site -e report=weekly",
        "site -e es_cluster=orders",
        "site -e 'eventstore_version=24.10.14 comment=two words'",
        "scavenge -e 'reason=weekly backup'",
        "scavenge -e verify=strict",
        "status -e dry_run=true",
        "inspect -e upstream=origin",
        "fetch_logs -e to=ops@example.com",
        "restore -e restore_to=staging",
        "restore -e pitr_enabled=true",
        "site -e check=smoke",
        "status -e status_mail=ops@example.org",
        "move_leader -e to=ops@example.org",
    ],
)
def test_a_doubtful_variable_only_warns(line: str) -> None:
    assert check(line) == ["warning"]


@pytest.mark.parametrize(
    ("playbook", "name", "value"),
    [
        ("rolling_upgrade", "upgrade_rollback", False),
        ("scavenge", "scavenge_pause", 30),
        ("scavenge", "scavenge_abort", "no"),
        ("restore", "recovery_time", "4h"),
        ("clone", "recovery_point", "24h"),
    ],
)
def test_a_variable_that_cannot_mean_a_critical_option_only_warns(playbook: str, name: str, value: object) -> None:
    assert check(playbook, **{name: value}) == check(f"{playbook} -e {name}={value}") == ["warning"]


def test_the_inventory_may_make_an_option_from_a_variable_of_the_user() -> None:
    inventory = {"restore_until": "2026-12-26T23:30Z"}
    assert check("restore -e restore_time=2026-12-26T23:30", inventory) == []
    assert check("restore -e restore_time=2026-12-27T08:00", inventory)[0].startswith("point-misnamed")


def test_until_wins_over_its_newer_name() -> None:
    variables = {"until": "90m", "before": "a commit"}
    assert Given(variables.get, variables).read("before") == "90m"


@pytest.mark.parametrize("program", [["/bin/ansible-playbook"], ["cli/playbook.py"], ["__main__.py", "playbook"]])
def test_the_names_of_all_extra_vars(program: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "v.yml").write_text("c: 1")
    os.mkfifo(tmp_path / "pipe")
    extra = ["-ea=1", "--extra-vars", '{\t"b": 1}', f"-e@{tmp_path}/v.yml", f"-e@{tmp_path}/pipe"]
    monkeypatch.setattr(sys, "argv", [*program, "-vt", "x", "--step", "eventstore.cluster.stop", *extra])
    monkeypatch.setattr(ansible_internals, "find_task", lambda: SimpleNamespace(get_loader=DataLoader))
    command = read_command_line()
    assert (command.playbook, command.names, command.has_more) == ("stop", {"a", "b", "c"}, True)


def test_a_name_in_a_file_is_refused_only_if_ignoring_it_does_harm() -> None:
    assert check("scavenge", scavange_stop=True)[0].startswith("option-unknown")
    assert check("scavenge", scavange_every=1) == check("scavenge", stop=True) == ["warning"]
    assert check("site -e 'comment=two words'") == check("site -e backup_name=a") == ["warning"]


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("scavenge_stop", "y", True),
        ("scavenge_backup", "No", False),
        ("scavenge_backup", 0, False),
        ("scavenge_backup", "", True),
        ("new_authority", True, True),
        ("start_empty", ["es1", "es2"], ["es1", "es2"]),
        ("release_hold", "es1, es2,", ["es1", "es2"]),
        ("lost", "es1", ["es1"]),
        ("lost", {"changed": False}, []),
        ("lost", 17, []),
        ("until", "90m", "90m"),
        ("before", "90m", None),
    ],
)
def test_a_value_from_the_inventory(name: str, value: object, expected: object) -> None:
    assert Given({name: value}.get, (), ["es1"]).read(NAMES[name]) == expected


def test_no_input_causes_a_traceback() -> None:
    generator = random.Random(1)
    for _round in range(300):
        playbook = generator.choice(sorted(PLAYBOOKS))
        text = "".join(generator.choices("019 :-=TZCP/@m,é", k=generator.randrange(12)))
        name = generator.choice([*PLAYBOOKS[playbook].options, "x"])
        assert all(
            each.startswith(("option-", "point-", "warning")) for each in check(f"{playbook} -e '{name}={text}'")
        )


@pytest.mark.parametrize(
    ("line", "command", "expected"),
    [
        (
            "stop -i 'my hosts' -les1 -bK -vv -e stop_cluster=x -e stop_wait=1",
            Again({"stop_cluster": "c"}),
            "stop -e stop_wait=1 -e stop_cluster=c --limit es1 -i 'my hosts' -b -K",
        ),
        ("restore --inventory=a -l es1 -C -e @v.yml", Again(without_limit=True), "restore -e @v.yml --check -i a"),
        (
            "stop -i a -l es1 -e @v.yml -e stop_cluster=c -e ansible_password=x",
            Playbook("start"),
            "start -e @v.yml -i a",
        ),
        (
            "restore -e backup_name=b -e repository_as_of=2026-12-18T14:05:00Z",
            Playbook("backups"),
            "backups -e repository_as_of=2026-12-18T14:05:00Z",
        ),
        ("restore -e repository_as_of=2026-12-18T14:05:00Z", Playbook("site"), "site"),
        (
            "rolling_upgrade -e eventstore_version=5.0.1 -e lost=a",
            Playbook("rolling_upgrade"),
            "rolling_upgrade -e eventstore_version=5.0.1",
        ),
    ],
)
def test_a_suggested_command_can_be_pasted(line: str, command: object, expected: str) -> None:
    completed = parse(line).complete(str(command))
    assert completed == parse(line).complete(completed) == f"`ansible-playbook eventstore.cluster.{expected}`"


@pytest.mark.parametrize("more", ["-e clone_password=x", "-e mine=x", "-e eventstore_archive=https://a:x@b", "-t x"])
def test_a_command_with_a_possible_secret_is_not_printed(more: str) -> None:
    assert parse(f"clone {more}").complete(str(Again())) == "the same command again"
    assert parse(f"clone {more}").complete(str(Playbook("clone"))) == str(Playbook("clone"))


def test_a_file_with_options_is_not_added_to_another_command() -> None:
    assert "@" not in parse("restore -e @v.yml", "restore_until").complete(str(Playbook("restore")))


def test_repeated_options_have_no_secret() -> None:
    variables = {"clone_password": "x", "backup_name": "b", "start_empty": ["a", "b"]}
    assert list_typed("clone", Given(variables.get, ())) == {"backup_name": "b", "start_empty": "a,b"}
