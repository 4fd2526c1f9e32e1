# SPDX-License-Identifier: GPL-3.0-or-later
"""problem_codes.yml describes exactly the codes that the source reports, with the severities that they have."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import advice_generated
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import checks
from scripts.generate import problem_codes
from scripts.generate.problem_codes import ROOT, TABLE, Report, Table

COMPLETE = {"severity": ["warning"], "meaning": "It rains.", "remedy": "Wait."}


@pytest.fixture(scope="module")
def table() -> Table:
    return problem_codes.read_table(TABLE.read_text(encoding="utf-8"))


@pytest.fixture(scope="module")
def reports() -> list[Report]:
    return list(problem_codes.problems(ROOT / "plugins"))


def test_the_table_has_each_code_of_the_source(table: Table, reports: list[Report]) -> None:
    missing = [f"{place.code} ({place.path}:{place.line})" for place in reports if place.code not in table.codes]
    assert missing == [], (
        "describe them in scripts/generate/problem_codes.yml, and run python scripts/generate/problem_codes.py"
    )


def test_the_source_reports_each_code_of_the_table(table: Table, reports: list[Report]) -> None:
    assert table.codes.keys() - {place.code for place in reports} == set()


def test_the_table_has_each_code_once_and_in_order(table: Table) -> None:
    # A YAML parser keeps the last of two equal keys, without an error.
    written = TABLE.read_text(encoding="utf-8").partition("\ncodes:\n")[2]
    assert re.findall(r"(?m)^  ([a-z-]+):", written) == sorted(table.codes)


def test_meanings_and_remedies_are_whole_sentences(table: Table) -> None:
    for code, entry in table.codes.items():
        for text in filter(None, (entry.meaning, entry.remedy)):
            assert re.fullmatch(r"[A-Z`].*\.", text), code
            assert not re.search(r"…|\.\.\.", text), code


def test_the_playbooks_that_the_table_names_exist(table: Table) -> None:
    texts = " ".join(f"{entry.meaning} {entry.remedy}" for entry in table.codes.values())
    named = set(re.findall(r"[Pp]laybooks? `(\w+)`", texts))
    assert "status" in named
    assert named <= {path.stem for path in ROOT.glob("playbooks/*.yml")}


def test_the_warnings_of_the_table_are_those_of_the_code(table: Table) -> None:
    assert table.find_codes("warning") == advice_generated.ADVICE
    assert table.find_codes("certificate-warning") == set(checks.ADVICE)


def test_a_code_of_gossip_is_either_a_warning_or_unhealthy(table: Table, reports: list[Report]) -> None:
    of_gossip = {place.code for place in reports if place.path.parent.name == "gossip"}
    warnings, unhealthy = table.find_codes("warning"), table.find_codes("unhealthy")
    assert "no-quorum" in of_gossip
    assert of_gossip - warnings - unhealthy == set()
    assert warnings & unhealthy == set()


@pytest.mark.parametrize(
    "entry",
    [
        None,
        {"meaning": "It rains.", "remedy": "Wait."},
        {"severity": ["warning"], "remedy": "Wait."},
        {"severity": ["warning"], "meaning": "It rains."},
        {**COMPLETE, "remedy": ""},
        {**COMPLETE, "severity": []},
        {**COMPLETE, "severity": ["grave"]},
        {**COMPLETE, "severity": "warning"},
        {**COMPLETE, "meaning": "See [snow]."},
    ],
)
def test_a_faulty_entry_is_refused_by_its_code(entry: object) -> None:
    severities = {"warning": {"title": "Only a warning", "consequence": "Nothing fails."}}
    text = yaml.safe_dump({"severities": severities, "codes": {"drizzle": COMPLETE, "rain": entry}})
    with pytest.raises(ValueError, match=r"^rain: "):
        problem_codes.read_table(text)


@pytest.mark.parametrize(
    ("source", "codes"),
    [
        ('Problem("a", text, hint)', {"a"}),
        ('errors.Problem(code="a", text=text, hint=hint)', {"a"}),
        ('error.as_problem("a")', {"a"}),
        ('Problem("a" if is_first else "b", text, hint)', {"a", "b"}),
        ('ALL = A, B = "a", "b"\nProblem(B, text, hint)', {"b"}),
        ("Problem(other.CODE, text, hint)", {"shared"}),
        ("from package.other import CODE\nProblem(CODE, text, hint)", {"shared"}),
        ('Error(text, codes=[] if is_fine else ["a"])', {"a"}),
        ("Problem(problem.code, text, hint)", set()),
    ],
)
def test_each_way_to_name_a_code_is_found(tmp_path: Path, source: str, codes: set[str]) -> None:
    (tmp_path / "other.py").write_text('CODE = "shared"')
    (tmp_path / "rules.py").write_text(source)
    assert {place.code for place in problem_codes.problems(tmp_path)} == codes


def test_a_computed_code_is_refused_with_its_place(tmp_path: Path) -> None:
    (tmp_path / "rules.py").write_text('\nProblem(f"no-{kind}", text, hint)')
    with pytest.raises(ValueError, match=r"rules\.py:2: "):
        list(problem_codes.problems(tmp_path))
