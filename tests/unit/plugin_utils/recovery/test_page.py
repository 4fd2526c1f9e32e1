# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import itertools
import re

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.own_group import use_group
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.page import render, view
from tests.doubles import pages
from tests.doubles.gossip.answers import AWAY, judge, node
from tests.doubles.pages import ASKED, HOSTILE, Reader, healthy, nine, no_quorum, plan, roll

PAGES = pages.pages()
PLAN = plan("host1", "host2", "host3")


def with_problems(facts, *codes, **more):
    problems = [{"code": code, "text": "a.", "hint": "b.", "where": "host2"} for code in codes]
    return {**facts, "problems": [*facts["problems"], *problems], **more}


ACCEPTS = "The cluster accepts writes."


def test_the_first_words_are_the_verdict_and_whether_writes_work():
    said = Reader(PAGES["healthy"]).said
    assert said[0] == "orders: Healthy"
    assert said[1:6] == ["orders", "Healthy", ACCEPTS, "3 of 3 nodes in sync, 2 needed, can lose 1", "Not checked"]


@pytest.mark.parametrize(
    ("facts", "banner"),
    [
        (with_problems(healthy(), "known-defect"), ("Healthy", "good", [ACCEPTS])),
        (pages.failed(), ("Degraded", "doubtful", ["No answer from host2.", ACCEPTS])),
        (no_quorum(), ("No quorum", "bad", ["No answer from host2, host3.", "The cluster does not accept writes."])),
        (
            with_problems(healthy(), "data-corrupt", healthy=False),
            ("Degraded", "doubtful", ["Found: data-corrupt on host2.", ACCEPTS]),
        ),
        (
            with_problems(healthy(), "job-failed"),
            ("Needs attention", "doubtful", ["Found: job-failed on host2.", ACCEPTS]),
        ),
    ],
    ids=["warning", "node", "quorum", "corrupt", "job"],
)
def test_the_banner_says_what_is_wrong(facts, banner):
    assert view(facts, PLAN, asked=ASKED)["banner"][:3] == banner


@pytest.mark.parametrize(
    ("code", "words"), [("several-masters", "can be lost"), ("master-silent", "unknown"), ("disk-full", "full disk")]
)
def test_a_quorum_alone_does_not_promise_writes(code, words):
    assert words in view(with_problems(healthy(), code, healthy=False), PLAN, asked=ASKED)["banner"].lines[-1]


def test_a_failed_playbook_has_no_green_banner():
    banner = view(healthy(), PLAN, asked=ASKED, failure="No")["banner"]
    assert (banner.verdict, banner.tone) == ("Healthy, but the playbook failed", "doubtful")


def test_the_banner_has_what_was_not_checked():
    def unchecked(facts):
        verified = {"name": "Last data verification", "value": "1 h ago, intact", "tone": "good"}
        return view(facts, PLAN, asked=ASKED, backups=[verified])["banner"].unchecked

    checked = {**pages.with_health(healthy()), "needs_user": False}
    assert unchecked(checked) == []
    assert unchecked(with_problems(checked, "not-looked-at")) == ["The services, data and backups on host2"]
    assert unchecked(with_problems(checked, "options-unknown")) == ["Projections and subscriptions"]
    assert unchecked({**healthy(), "needs_user": True}) == [
        "Free disk space: set eventstore_admin_password",
        "Projections and subscriptions: set eventstore_admin_password",
    ]
    checked["members"][1]["free_bytes"] = None
    assert unchecked(checked) == ["Free disk space on host2"]


def test_failures_come_before_nodes_and_nodes_before_warnings():
    said = Reader(PAGES["nine"]).said
    order = ["Not checked", "Failures", "lagging", "Replication", "Hosts", "Warnings", "clock-skew"]
    assert sorted(order, key=said.index) == order


def test_the_cost_of_a_loss_of_the_voters_is_among_the_first_facts_if_there_are_replicas():
    standby = {"replicas": 3, "answering": 3, "best": "host4/database", "loss_s": 75.0}
    cost = ("Data loss on site failover (RPO)", "at most 75 s of writes", "doubtful")
    assert cost in view({**healthy(), "standby": standby}, PLAN, asked=ASKED)["facts"]
    assert cost[0] not in PAGES["healthy"]


def test_a_failed_play_says_why_before_anything_else_that_it_did():
    said = Reader(PAGES["failed"]).said
    place = said.index("The playbook has failed")
    assert said[place + 1] == pages.FAILURE
    assert place < said.index("Failures") < said.index("es1: a restart is pending")
    assert "The playbook has failed" not in PAGES["healthy"]


def test_from_20_on_it_has_the_words_of_those_versions():
    shown = view(healthy(), {**PLAN, "version": "24.10.4"}, asked=ASKED)
    assert shown["facts"][0][0] == "Leader"
    assert shown["heads"] == ("Host", "State", "Address", "In gossip", "Version", "Clock")
    assert all([cell["name"] for cell in row["cells"]] == list(shown["heads"][1:]) for row in shown["rows"])
    same = {**healthy(), "members": [{**each, "internal": each["address"]} for each in healthy()["members"]]}
    assert "In gossip" not in view(same, {**PLAN, "version": "24.10.4"}, asked=ASKED)["heads"]


def test_the_table_has_free_space_and_days_of_certificates_where_they_are_known():
    facts = healthy()
    for member, free in zip(facts["members"], (40 * 2**30, 300 * 2**20, None)):
        member["free_bytes"] = free
    for answer, end in zip(facts["views"], ("2027-11-28T04:00:00Z", "2026-12-08T04:00:00Z", "2026-11-28T03:00:00Z")):
        answer["certificate"] = {"not_before": "2026-01-01T00:00:00Z", "not_after": end}
    shown = view(facts, {**PLAN, "version": "26.0.4"}, asked=ASKED)
    assert shown["heads"][-2:] == ("Free disk", "Certificate")
    assert [[(cell["text"], cell["tone"]) for cell in row["cells"][-2:]] for row in shown["rows"]] == [
        [("40.0 GiB", "plain"), ("365 days left", "plain")],
        [("300.0 MiB", "doubtful"), ("10 days left", "doubtful")],
        [("", "plain"), ("expired", "bad")],
    ]


def test_of_a_cluster_that_is_not_reached_the_leader_is_unknown():
    shown = view(judge(*(node(number, AWAY) for number in (1, 2, 3)), size=3), PLAN, asked=ASKED)
    assert (shown["banner"].verdict, shown["facts"][0][1]) == ("Quorum unknown", "unknown")
    assert [group["name"] for group in shown["groups"]] == ["Master unknown"]
    assert "Clocks" not in [name for name, _value, _tone in shown["facts"]]


def test_a_cluster_without_a_backup_has_something_to_do():
    assert view(healthy(), PLAN, asked=ASKED, backups=[pages.NO_BACKUP])["facts"][1] == (
        "To do",
        "check the backups",
        "doubtful",
    )
    warned = view(with_problems(healthy(), "known-defect"), PLAN, asked=ASKED, backups=[pages.NO_BACKUP])
    assert warned["facts"][1] == ("To do", "1 warning, check the backups", "doubtful")
    fresh = {"name": "Last backup", "value": "2 min ago", "tone": "good"}
    assert view(healthy(), PLAN, asked=ASKED, backups=[fresh])["facts"][1] == ("To do", "nothing", "good")


def test_each_problem_has_its_code_and_what_to_do():
    shown = view(nine(), PLAN, asked=ASKED)["problems"]
    assert [problem["code"] for problem in shown] == [*["no-answer"] * 4, "lagging", "clock-skew"]
    assert [problem["tone"] for problem in shown] == [*["bad"] * 5, "doubtful"]
    text = " ".join(Reader(PAGES["nine"]).said)
    assert "Do: " in text
    for problem in shown:
        assert all(" ".join(part.split()) in text for part in problem["hint"].split("`"))


def test_the_same_problem_of_two_places_is_shown_once():
    facts = {**healthy(), "problems": [{"code": "x", "text": "a.", "hint": "b.", "where": f"n{n}"} for n in (1, 2)]}
    assert view(facts, PLAN, asked=ASKED)["problems"] == [
        {"code": "x", "where": "n1, n2", "text": "a.", "hint": "b.", "tone": "bad"}
    ]


def test_followers_stand_under_the_master_that_they_name():
    groups = view(nine("es{}"), PLAN, asked=ASKED)["groups"]
    assert [(group["name"], [node["name"] for node in group["followers"]]) for group in groups] == [
        ("es1", ["es2", "es3", "es4", "es5", "es6"]),
        ("Not replicating", ["es7", "es8", "es9"]),
    ]
    behind = groups[0]["followers"][2]
    assert (behind["lag"], behind["lag_tone"], behind["bar"]) == ("71.5 MiB behind", "doubtful", 1000)
    assert groups[0]["followers"][0]["lag"] == "no lag"
    assert {node["lag"] for node in groups[1]["followers"]} == {""}


def test_two_masters_are_two_groups():
    facts = healthy()
    for answer in facts["views"]:
        if answer["name"] in ("n2", "n3"):
            answer["masters"] = ["n2"]
    groups = view(facts, PLAN, asked=ASKED)["groups"]
    assert [(group["name"], len(group["followers"])) for group in groups] == [("host1", 0), ("host2", 1)]
    next(answer for answer in facts["views"] if answer["name"] == "n3")["masters"] = ["n1", "n2"]
    *_masters, last = view(facts, PLAN, asked=ASKED)["groups"]
    assert (last["name"], [node["name"] for node in last["followers"]]) == ("Not replicating", ["host3"])


def test_the_timeline_has_the_parts_of_each_turn_on_one_axis():
    first, second, after = view(healthy(), PLAN, asked=ASKED, turns=roll())["turns"]
    assert (first["who"], first["began"], first["seconds"]) == ("es2", "03:00:00", "30.0")
    assert [(bar["tone"], bar["x"], bar["width"]) for bar in first["bars"]] == [
        ("plain", 0, 25),
        ("bad", 25, 50),
        ("doubtful", 75, 100),
        ("good", 175, 75),
    ]
    assert first["label"] == "checks 3.0 s, stopped 6.0 s, catching up 12.0 s, in sync 9.0 s"
    assert second["bars"][0]["x"] == 500
    assert [line["tone"] for line in second["lines"]] == ["plain", "bad"]
    assert "leader es1, then es2" in second["lines"][0]["text"]
    assert (after["who"], after["bars"][-1]["x"], after["bars"][-1]["width"]) == ("After the last restart", 833, 167)


def test_without_a_roll_there_is_no_timeline():
    assert "Timeline" not in PAGES["nine"]
    assert "Timeline" in PAGES["healthy"]


@pytest.mark.parametrize("name", ["hostile", "hostile-backups", "hostile-verification"])
def test_hostile_names_are_text(name):
    reader = Reader(PAGES[name])
    assert HOSTILE in reader.said
    assert not [tag for tag, _attributes in reader.tags if tag in ("script", "img", "iframe", "object", "link", "form")]
    assert not [name for _tag, attributes in reader.tags for name in attributes if name.startswith("on")]
    assert not [text for text in reader.said if ">49" in text]


def test_the_page_needs_nothing_else_and_runs_nothing():
    for page in PAGES.values():
        reader = Reader(page)
        assert {tag for tag, _attributes in reader.tags}.isdisjoint({"script", "img", "iframe", "object", "link"})
        assert not [link for _tag, attributes in reader.tags if (link := attributes.get("src"))]
        assert {attributes["href"] for tag, attributes in reader.tags if tag == "a"} <= {"#failures", "#warnings"}
        assert "url(" not in page
        assert "@import" not in page
        policy = next(attributes["content"] for _tag, attributes in reader.tags if "http-equiv" in attributes)
        assert policy == "default-src 'none'; style-src 'unsafe-inline'"


def test_nine_machines_are_at_most_60_kb():
    assert len(render(nine(), plan(*"123456789"), asked=ASKED, turns=roll() * 3).encode()) <= 60_000


def colours() -> list[dict[str, str]]:
    """The colours of the light page and of the dark one."""
    blocks = re.findall(r":root \{(.*?)\}", PAGES["healthy"], re.DOTALL)
    return [dict(re.findall(r"--([\w-]+): (#[0-9a-f]{6});", block)) for block in blocks]


def luminance(colour: str) -> float:
    """Relative luminance as WCAG 2.1 defines it."""
    parts = (int(colour[place : place + 2], 16) / 255 for place in (1, 3, 5))
    red, green, blue = (part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts)
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


def contrast(one: str, other: str) -> float:
    light, dark = sorted((luminance(one), luminance(other)), reverse=True)
    return (light + 0.05) / (dark + 0.05)


def test_contrast_is_that_of_black_on_white():
    assert contrast("#000000", "#ffffff") == pytest.approx(21)
    assert contrast("#777777", "#ffffff") == pytest.approx(4.48, abs=0.01)


@pytest.mark.parametrize("theme", [0, 1], ids=["light", "dark"])
def test_text_has_the_contrast_of_aa(theme):
    assert len(colours()) == 2
    palette = colours()[theme]
    tones = ("good", "bad", "doubtful")
    pairs = [*itertools.product(("text", "muted", *tones), ("page", "card"))]
    pairs += [(text, f"{tone}-back") for tone in tones for text in ("text", tone)]
    weak = {pair: contrast(*(palette[name] for name in pair)) for pair in pairs}
    assert {pair: value for pair, value in weak.items() if value < 4.5} == {}
    bars = {name: contrast(palette[name], palette["track"]) for name in palette if name.startswith("bar-")}
    assert len(bars) == 5
    assert {name: value for name, value in bars.items() if value < 3} == {}


def test_one_dead_host_is_one_problem_of_a_degraded_cluster():
    hints = {"machine-unreachable": "Run `ansible-playbook <b>`.", "no-answer": "", "not-looked-at": ""}
    problems = [{"code": code, "text": "a.", "hint": hint, "where": "es1"} for code, hint in hints.items()]
    page = render({**nine(), "problems": problems}, PLAN, asked=ASKED, failure="No. The remedies are listed above.")
    said = Reader(page).said
    assert (said[2], said[said.index("To do") + 1], said.count("Do:")) == ("Degraded", "1 failure", 1)
    assert "ansible-playbook <b>" in said
    assert not re.search("`|listed above|No master", page)


def test_a_restore_shows_what_was_dropped_and_what_clients_must_do():
    operation = {"title": "Restore", "facts": ["Dropped: 19 events"], "to_do": ["Reset checkpoints"]}
    said = Reader(render(healthy(), PLAN, asked=ASKED, operation=operation, outcome=operation["to_do"])).said
    assert said[said.index("Restore") :][:4] == ["Restore", "Dropped: 19 events", "Next steps", "Reset checkpoints"]
    assert (said[said.index("To do") + 1], said.count("Reset checkpoints")) == ("see the next steps", 1)


def test_the_timeline_shows_a_switchover_between_two_restarts():
    turns = [(host, {**roll()[0][1], "masters": [leader]}) for host, leader in (("es1", "es2"), ("es2", "es3"))]
    assert "the leader moved from es2 to es3" in render(healthy(), PLAN, asked=ASKED, turns=turns)


def test_a_command_names_the_group_of_its_cluster():
    with use_group("staging"):
        said = Reader(
            render(healthy(), PLAN, asked=ASKED, notes=["Run `ansible-playbook eventstore.cluster.stop`"])
        ).said
    assert "ansible-playbook eventstore.cluster.stop -e eventstore_inventory_group=staging" in said
