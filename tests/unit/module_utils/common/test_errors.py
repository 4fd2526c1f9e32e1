# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Again,
    Playbook,
    Problem,
    Remedy,
    ServiceError,
    Shell,
    format_problem_lines,
)
from tests.support.advice import Advice, Command, read_advice


def problem(text: str, where: str = "", *, code: str = "wrong-value", hint: str = "Write it right") -> dict[str, str]:
    return {"code": code, "text": text, "hint": hint, "where": where}


def test_the_same_problem_of_several_places_is_one_line():
    lines = format_problem_lines(
        [problem("Db is relative", "node1"), problem("Db is relative", "node2"), problem("Log is relative.", "node2")]
    )
    assert lines == [
        "- wrong-value: node1, node2: Db is relative. Write it right.",
        "- wrong-value: node2: Log is relative. Write it right.",
    ]


def test_a_question_keeps_its_mark():
    (line,) = format_problem_lines([problem("Logg is unknown; did you mean Log?", hint="Fix it")])
    assert line == "- wrong-value: Logg is unknown; did you mean Log? Fix it."
    assert str(ServiceError("is it on?", hint="Look")) == "is it on? Look"


def test_a_problem_without_a_remedy_ends_with_one_point():
    assert format_problem_lines([problem("connection refused.", hint="")]) == ["- wrong-value: connection refused."]


def test_different_sentences_with_one_hint_stay_apart():
    lines = format_problem_lines([problem("first sentence"), problem("second sentence")])
    assert lines == [
        "- wrong-value: first sentence. Write it right.",
        "- wrong-value: second sentence. Write it right.",
    ]


def test_a_sentence_is_not_cut_at_its_own_colon():
    lines = format_problem_lines([problem("one: not enough"), problem("two: not enough")])
    assert lines == [
        "- wrong-value: one: not enough. Write it right.",
        "- wrong-value: two: not enough. Write it right.",
    ]


def test_a_problem_without_a_place_and_one_with_another_hint_stay_apart():
    lines = format_problem_lines([problem("no leader"), problem("no leader"), problem("no leader", hint="Wait")])
    assert lines == ["- wrong-value: no leader. Write it right.", "- wrong-value: no leader. Wait."]


def test_an_error_that_stands_for_a_problem_says_the_same_and_has_its_code():
    problem = Problem("no-majority", "not stopped.", "Wait", "es-orders of orders")
    error = ServiceError.of(problem)
    assert str(error) == "es-orders of orders: not stopped. Wait [no-majority]"
    assert error.as_problem("no-majority") == problem
    assert str(ServiceError("not stopped")) == "not stopped"


FINISH = Remedy("To finish it", Playbook("restore", {"backup_name": "night 1", "lost": "es3"}, ["es1", "es2"]))
ABANDON = Remedy("To abandon it", Shell("es1", "rm /a"), Playbook("start"), discards="the events after 12:00")


def test_remedies_are_in_the_hint_with_the_harmless_one_first() -> None:
    assert Problem("held", "it is held", "Wait", remedies=[ABANDON, FINISH]).hint == (
        'Wait. To finish it: `ansible-playbook eventstore.cluster.restore -e \'{"backup_name": "night 1"}\' '
        "-e lost=es3 --limit es1,es2`. To abandon it (discards the events after 12:00): on es1 `rm /a`, then "
        "`ansible-playbook eventstore.cluster.start`"
    )


def test_a_remedy_is_named_once_however_often_the_problem_is_passed_on() -> None:
    first = Problem("held", "it is held", "", "es1", [ABANDON, FINISH, FINISH])
    assert ServiceError.of(first).as_problem("held") == first
    assert str(ServiceError.of(first)).count("To finish it") == 1


def test_problems_and_errors_return_their_remedies_as_data() -> None:
    held = Problem("held", "it is held", "", remedies=[ABANDON])
    commands = [{"machine": "es1", "shell": "rm /a"}, {"playbook": "start", "variables": {}, "limit": []}]
    expected = [{"purpose": "To abandon it", "commands": commands, "discards": "the events after 12:00"}]
    assert held.facts()["remedies"] == ServiceError.of(held).facts()["remedies"] == expected
    assert "remedies" not in Problem("held", "it is held", "Wait").facts()


def test_what_is_printed_can_be_read_and_run() -> None:
    finish, abandon = read_advice(str(ServiceError("it is held", remedies=[ABANDON, FINISH])).replace(" -e", "\n  -e"))
    arguments = ("-e", '{"backup_name": "night 1"}', "-e", "lost=es3", "--limit", "es1,es2")
    assert finish == Advice((Command("restore", arguments),))
    assert abandon == Advice((Command(machine="es1", line="rm /a"), Command("start")), "the events after 12:00")


def test_a_command_for_this_machine_is_for_those_that_have_the_problem() -> None:
    found = [Problem("full", "it is full", "", host, [Remedy("To go on", Shell("", "rm /a"))]) for host in ("a", "b")]
    (advice,) = read_advice(format_problem_lines(problem.facts() for problem in found)[0])
    assert advice.commands == (Command(machine="a", line="rm /a"), Command(machine="b", line="rm /a"))


@pytest.mark.parametrize(
    ("again", "arguments"),
    [
        (Again(), ("--limit", "es1")),
        (Again({"stop_cluster": "orders"}), ("--limit", "es1", "-e", "stop_cluster=orders")),
        (Again(without_limit=True), ()),
        (Again({"lost": "es3"}, without_limit=True), ("-e", "lost=es3")),
    ],
)
def test_a_remedy_can_repeat_the_refused_command(again: Again, arguments: tuple[str, ...]) -> None:
    said = str(ServiceError("refused", remedies=[Remedy("To go on", Playbook("site"), again, discards="all")]))
    ran = Command("restore", ("--limit", "es1"))
    assert read_advice(said, ran) == [Advice((Command("site"), Command("restore", arguments)), "all")]
    assert read_advice(said) == []
