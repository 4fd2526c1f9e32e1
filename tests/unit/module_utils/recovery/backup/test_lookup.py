# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backup is the latest, and when one is known to exist."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.emptiness import LONGEST_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import catalog, lookup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.lookup import Places
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import resumption
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups

NOW = "20261220T000000Z"
OLD, NEW, AHEAD = (f"{day}T020000Z-es2-database" for day in ("20261218", "20261219", "20991219"))


def listed(name: str, **facts: t.Any) -> dict[str, t.Any]:
    notes = {"failed": None, "verified": None, "sent": None, "due": False}
    return {"name": name, "database": "one", "position": 1, "size": 1, **notes, **facts}


@pytest.mark.parametrize(
    ("places", "latest"),
    [
        (Places({"es1": [listed(OLD)], "es2": [listed(NEW)]}), NEW),
        (Places({"es1": [listed(OLD)]}, controller=[listed(NEW)]), NEW),
        (Places({"es1": [listed(OLD)]}, away=[OLD, NEW]), NEW),
        (Places({"es1": [listed(AHEAD), listed(OLD)]}), OLD),
        (Places({"es1": [listed(AHEAD)], "es2": [listed(OLD)]}), OLD),
        (Places({"es1": [listed(OLD), listed(NEW, failed=1.0)]}), OLD),
        (Places({"es1": [listed(NEW, failed=1.0)], "es2": [listed(NEW)]}), NEW),
        (Places({"es1": [listed(NEW, is_empty=True)]}, away=[OLD, NEW]), OLD),
        (Places({"es1": [listed(OLD), listed(NEW, cut_of=OLD), listed("20261219T030000Z-clone")]}), OLD),
        (Places({"es1": []}), ""),
    ],
)
def test_the_latest_backup_is_the_newest_usable_copy_of_a_node(places: Places, latest: str) -> None:
    assert lookup.find_latest(places, NOW) == latest
    assert lookup.check_latest(places) is None


@pytest.mark.parametrize("places", [Places({"es1": [listed(OLD)]}, unread=["es2"]), Places({}, can_receive=True)])
def test_the_latest_backup_is_not_guessed(places: Places) -> None:
    assert getattr(lookup.check_latest(places), "code", None) == "backup-unknown"


@pytest.mark.parametrize(
    ("name", "given", "in_check", "in_run"),
    [
        (OLD, {}, None, None),
        ("", {"can_receive": True}, "backup-missing", "backup-missing"),
        (NEW, {}, "backup-missing", "backup-missing"),
        (NEW, {"controller": [listed(NEW)]}, None, None),
        (NEW, {"can_receive": True}, None, None),
        (NEW, {"can_receive": True, "away": [NEW]}, None, None),
        (NEW, {"can_receive": True, "away": [OLD]}, "backup-missing", None),
        (NEW, {"away": [NEW]}, "backup-missing", "backup-missing"),
    ],
)
def test_check_mode_refuses_only_a_backup_that_is_known_to_be_missing(name: str, given, in_check, in_run) -> None:
    places = Places({"es1": [listed(OLD)]}, **given)
    problems = [lookup.check_exists(name, places, is_dry_run=is_dry_run) for is_dry_run in (True, False)]
    assert [getattr(problem, "code", None) for problem in problems] == [in_check, in_run]


@pytest.mark.parametrize("line", ["{}", "{}/", "  -1 2026-12-18 {}", "ab12 es2 {}  /backup/orders/{}", "{}.tar.gz"])
@pytest.mark.parametrize("name", [OLD, "20261218T020000Z-es2.example.org-database"])
def test_names_are_read_from_any_listing(line: str, name: str) -> None:
    assert catalog.list_away(f"echo 'header'; echo '{line.replace('{}', name)}'") == [name]


def test_a_listing_that_fails_is_not_an_empty_one() -> None:
    with pytest.raises(ServiceError, match="eventstore_backup_list: exited with 3"):
        catalog.list_away("exit 3")


@pytest.mark.parametrize(("until", "backup"), [("", OLD), ("100", NEW), ("200", "")])
def test_latest_continues_the_unfinished_restore_of_the_same_point(until: str, backup: str) -> None:
    points = [resumption.name_point(*point) for point in (("", "200"), (OLD, ""), (NEW, "100"))]
    nodes = {point: {"restore": resumption.name_restore(point, NOW)} for point in points}
    assert resumption.find_unfinished_backup({"none": {}, **nodes}, until) == backup


@pytest.mark.parametrize(
    ("facts", "away", "sent"),
    [
        ({}, None, ["no"]),
        ({"may_be_sent": True}, None, ["unknown"]),
        ({"may_be_sent": True}, [OLD, NEW], ["yes", "yes"]),
        ({"sent": 1.0}, [], ["THERE"]),
    ],
)
def test_the_table_says_only_what_is_known_of_copies(facts, away: list[str] | None, sent: list[str]) -> None:
    rows = backups.tabulate({"es2": {"backups": [listed(OLD, **facts)]}}, away)[1:]
    assert [row.split()[-1] for row in rows] == sent


def test_a_corrupt_copy_is_used_only_if_there_is_no_other() -> None:
    bad, good = [listed(OLD, failed=1, corrupt_files=["db/chunk-000000.000000"], sent=1)], [listed(OLD)]
    assert Places({"es1": bad, "es2": good}).find_machines(OLD) == ["es2"]
    assert Places({"es1": bad}, controller=good).find_machines(OLD) == []
    assert Places({"es1": bad}).find_machines(OLD) == ["es1"]
    assert Places({"es1": bad}, can_receive=True).must_receive(OLD)
    assert not Places({"es1": bad, "es2": good}, can_receive=True).must_receive(OLD)


IMPORT = "20261219T120000Z-import-9-0123abcd"
PROMOTION, RESTORE = "promotion-9@20261218T000000Z", "b@20261218T000000Z"
GAP = Problem("backup-missing", "the log has a gap", "")


def on_host(*described: dict[str, t.Any], **given: t.Any) -> Places:
    return Places({"es1": described}, **given)


def list_offered(problem: Problem | None) -> list[str] | None:
    """Return the backups that a refusal offers to restore; None without a refusal."""
    return problem and re.findall(r"backup_name=([\w-]*)", problem.hint)


@pytest.mark.parametrize(
    ("places", "latest"),
    [
        (on_host(listed(NEW, failed=1), away=[OLD, NEW]), OLD),
        (on_host(away=[OLD, "20261219T030000Z-clone"]), OLD),
        (on_host(away=[OLD, f"{NOW}-es1-database"]), f"{NOW}-es1-database"),
        (on_host(listed(NEW), listed(OLD)), OLD),
        (on_host(listed(OLD), listed(IMPORT.replace("2026", "2099"), position=9)), OLD),
        (on_host(listed(IMPORT.replace("2026", "2025")), listed(IMPORT)), IMPORT),
        (on_host(listed(OLD), listed(IMPORT, database="another")), OLD),
    ],
)
def test_neither_other_storage_nor_a_wrong_clock_makes_an_unfit_backup_the_latest(places: Places, latest: str) -> None:
    assert lookup.find_latest(places, NOW) == latest


@pytest.mark.parametrize("history", [RESTORE, "original"], ids=["restored", "truncated or restored by hand"])
def test_a_longer_log_that_the_cluster_has_discarded_is_not_the_latest(history: str) -> None:
    longer, shorter = listed(OLD, position=900, history="original"), listed(NEW, position=100, history=history)
    assert lookup.find_latest(on_host(longer, controller=[shorter]), NOW) == NEW


@pytest.mark.parametrize("given", [{"away": []}, {"controller": [listed(OLD)]}, {"stored": lookup.Stored()}])
def test_any_listing_is_enough_to_choose_the_latest(given: dict[str, t.Any]) -> None:
    assert lookup.check_latest(on_host(can_receive=True, **given)) is None


def test_a_backup_is_received_only_if_that_can_give_a_better_copy() -> None:
    bad, stored = listed(OLD, failed=1, corrupt_files=["index/indexmap", "db/writer.chk"], sent=1), lookup.Stored([OLD])
    assert on_host(listed(NEW)).must_receive(OLD)
    assert on_host(bad, stored=stored).must_receive(OLD)
    assert on_host(bad, can_receive=True).must_receive(OLD)
    assert on_host({**bad, "corrupt_files": ["db/writer.chk", "index/indexmap"]}, can_receive=True).must_receive(OLD)
    assert not on_host(listed(OLD), stored=stored).must_receive(OLD)
    assert not on_host(bad, stored=lookup.Stored([NEW])).must_receive(OLD)
    assert not on_host({**bad, "sent": None}, can_receive=True).must_receive(OLD)
    assert not on_host({**bad, "corrupt_files": ["index/indexmap"]}, can_receive=True).must_receive(OLD)


def test_only_the_hosts_with_the_named_backup_are_its_sources() -> None:
    places = Places({"es1": [listed(OLD)], "es2": [listed(OLD), listed(NEW)]})
    assert (places.find_machines(NEW), places.find_machines(AHEAD)) == (["es2"], [])
    assert places.find_machines(OLD) == ["es1", "es2"]


def test_a_short_encrypted_backup_is_doubted_only_after_an_earlier_copy_of_a_node() -> None:
    new = listed(NEW, database="", history="original", position=LONGEST_BYTES)

    def check(*names: str) -> list[str] | None:
        longer = [listed(name, position=2**40) for name in names]
        return list_offered(lookup.check_latest_has_events(NEW, on_host(*longer, new)))

    assert check(OLD.replace("2026", "2025"), OLD) == [OLD, NEW]
    assert check(AHEAD, NEW.replace("es2", "es3"), IMPORT.replace("2026", "2025")) is None
    assert lookup.check_latest_has_events(NEW, on_host(away=[NEW])) is None


@pytest.mark.parametrize(
    ("local", "histories", "offered"),
    [
        ([listed(OLD, history=RESTORE), listed(NEW, history="original")], ["original", RESTORE], [OLD]),
        ([listed(OLD, history=RESTORE, failed=1), listed(NEW, history="original")], [RESTORE], None),
        ([listed(OLD, history=RESTORE)], [RESTORE], None),
        ([listed(NEW, history="original")], ["promotion-9@20261219T020000Z"], []),
        ([listed(NEW, history=PROMOTION)], [PROMOTION], None),
        ([], [PROMOTION, "original"], []),
        ([], [PROMOTION, ""], []),
        ([], [PROMOTION, PROMOTION], None),
    ],
)
def test_a_backup_of_a_discarded_history_is_refused(
    local: list[dict[str, t.Any]], histories: list[str], offered: list[str] | None
) -> None:
    nodes = {f"es{at}/database": {"history": history, "database": "one"} for at, history in enumerate(histories, 1)}
    assert list_offered(lookup.check_latest_is_own(NEW, on_host(*local), nodes)) == offered


@pytest.mark.parametrize(
    ("local", "stored", "latest"),
    [
        (OLD, None, OLD),
        (AHEAD, lookup.Stored(), AHEAD),
        (OLD, lookup.Stored([NEW], NEW), NEW),
        (f"{NOW}-es1-database", lookup.Stored([OLD], OLD), f"{NOW}-es1-database"),
        (OLD.replace("es2", "es3"), lookup.Stored([OLD], OLD), OLD),
        (NEW, lookup.Stored([OLD, NEW], OLD), OLD),
        (AHEAD, lookup.Stored([OLD], OLD), OLD),
        (IMPORT, lookup.Stored([OLD], OLD, newest=catalog.parse_described(listed(OLD))), OLD),
    ],
)
def test_the_repository_gives_way_only_to_a_newer_backup_that_it_lacks(
    local: str, stored: lookup.Stored | None, latest: str
) -> None:
    assert lookup.prefer_repository(local, on_host(stored=stored), NOW) == latest


def test_a_failed_backup_does_not_put_an_import_before_the_repository() -> None:
    places = on_host(listed(NEW, failed=1), listed(IMPORT), stored=lookup.Stored([OLD], OLD))
    assert lookup.prefer_repository(IMPORT, places, NOW) == OLD


@pytest.mark.parametrize(
    ("latest", "stored", "offered"),
    [
        (OLD, None, None),
        (OLD, lookup.Stored(), None),
        (OLD, lookup.Stored(error=GAP), [OLD]),
        ("", lookup.Stored(error=GAP), []),
        (OLD, lookup.Stored(latest=OLD, doubt=GAP), []),
        (NEW, lookup.Stored(latest=OLD, doubt=GAP, doubt_until="20261219T020000Z"), None),
    ],
)
def test_a_repository_that_may_have_more_is_not_ignored(
    latest: str, stored: lookup.Stored | None, offered: list[str] | None
) -> None:
    assert list_offered(lookup.check_repository(latest, on_host(stored=stored))) == offered


@pytest.mark.parametrize(
    ("name", "given", "text"),
    [
        (NEW, {}, f"there is no backup {NEW}. Asked: es1, the controller"),
        (NEW, {"away": [], "stored": lookup.Stored()}, "the controller, eventstore_backup_list, the repository"),
        (NEW, {"unread": ["es2"]}, "; no answer from es2"),
        (NEW, {"away": [NEW]}, "eventstore_backup_receive is not set"),
        (NEW, {"stored": lookup.Stored(error=GAP)}, GAP.text),
        ("", {"unread": ["es2"]}, "no backup was named"),
    ],
)
def test_the_refusal_of_a_missing_backup_says_where_it_was_looked_for(
    name: str, given: dict[str, t.Any], text: str
) -> None:
    problem = lookup.check_exists(name, on_host(**given), is_dry_run=False)
    assert problem
    assert problem.text.endswith(text)


def test_a_backup_that_only_an_intact_repository_has_is_accepted() -> None:
    places = on_host(stored=lookup.Stored([OLD], OLD))
    assert lookup.check_exists(OLD, places, is_dry_run=True) is None
    assert lookup.check_repository(OLD, places) is None


def test_an_import_comes_before_the_repository_if_any_backup_does() -> None:
    places = Places(
        {"es1": [listed(OLD), listed(NEW), listed(IMPORT)], "es2": [listed(AHEAD)]}, stored=lookup.Stored([OLD], OLD)
    )
    assert lookup.prefer_repository(IMPORT, places, NOW) == IMPORT


def test_a_backup_on_one_host_is_enough_to_choose_the_latest() -> None:
    assert lookup.check_latest(Places({"es1": [], "es2": [listed(OLD)], "es3": []}, can_receive=True)) is None
