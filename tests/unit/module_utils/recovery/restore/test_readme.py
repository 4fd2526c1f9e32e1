# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the three drawings of the package's README, and runs each cell of their tables."""

from __future__ import annotations

import re
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import restore
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_cut, stored_task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups
from tests.doubles.logs import NOON, SECOND
from tests.doubles.restores import HOSTS, Cluster, Failed
from tests.doubles.shared_repository import Bucket, Site

README = Path(restore.__file__).with_name("README.md").read_text()
# The logs on the hosts: by host, and by directory below its data directory.
Logs = dict[str, dict[str, Site]]


def at(minute: int, site: Site) -> Site:
    site.bucket.now = NOON + 60 * minute * SECOND
    return site


def draw_election(first: Site) -> Logs:
    second = first.copy("es2", history="original", starts=False)
    at(4, first).write("event-x")
    at(5, second).elect()
    at(6, second).store("event-c")
    at(8, second).store("event-d")
    at(10, second).write("event-e")
    return {"es1": {"": first}, "es2": {"": second}, "es3": {"": second}}


def draw_undone_restore(first: Site) -> Logs:
    second = at(10, first).copy("es1")
    at(5, first).store("event-c")
    second.upload()
    at(12, second).store("event-y")
    (third := at(20, first).copy("es1")).upload()
    at(22, third).store("event-z")
    logs = {"": third, "before-restore-20261218T121000Z": first, "before-restore-20261218T122000Z": second}
    return dict.fromkeys(HOSTS, logs)


def draw_competing_logs(production: Site) -> Logs:
    rehearsal = at(5, production).copy("spare")
    for minute, site, event in ((6, rehearsal, "t"), (7, production, "c"), (9, rehearsal, "u"), (10, production, "d")):
        at(minute, site).store(f"event-{event}")
    return {host: {"": production} for host in HOSTS}


DRAWINGS = {
    "An election": draw_election,
    "An undone restore": draw_undone_restore,
    "Two competing logs": draw_competing_logs,
}


def list_cells() -> t.Iterator[t.Any]:
    for section in README.split("\n### ")[1:]:
        title = section.splitlines()[0]
        heads, *rows = (line.replace("`", "").split(" | ") for line in re.findall(r"(?m)^\| (.*) \|$", section))
        for asked, *results, why in rows:
            for place, result in zip(heads[1:], results):
                yield pytest.param(title, asked, place, (result, why), id=f"{title}: {asked}: {place}")


def build_options(asked: str, bucket: Bucket) -> dict[str, str]:
    if asked in ("B", "latest"):
        return {"backup": asked.replace("B", next(bucket.root.glob("backups/*")).name)}
    return {"until": f"2026-12-18T{asked}Z" if asked[0].isdigit() else f"before-restore-20261218T12{asked[-2:]}00Z"}


def spell(streams: list[str]) -> str:
    return " ".join(stream.removeprefix("event-")[0] for stream in streams)


@pytest.fixture
def cluster(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    found = Cluster(bucket.make_directory(), monkeypatch)
    found.use_repository(bucket.open().rclone.settings)
    monkeypatch.setattr(move_aside, "now", lambda: "20261224T120000Z")
    monkeypatch.setattr(backups, "DAY_S", -(10**9))  # no restore is recent, whatever the date of this computer
    return found


def save_drawing(title: str, bucket: Bucket, folder: Path, *, is_claimed: bool) -> None:
    """Play a drawing, and copy its repository and the data of each host to a folder."""
    first = bucket.deploy("es1")
    at(1, first).write("event-a")
    at(2, first).back_up()
    at(3, first).store("event-b")
    for host, logs in DRAWINGS[title](first).items():
        for directory, site in logs.items():
            shutil.copytree(site.db, folder / host / directory, dirs_exist_ok=True)
    if is_claimed:
        first.claim()
    shutil.copytree(bucket.root, folder / "repository")


@pytest.fixture(scope="module")
def saved_drawings(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("drawings")


@pytest.fixture
def _drawing(saved_drawings: Path, bucket: Bucket, cluster: Cluster, title: str, place: str) -> None:
    """Give a test its own copy of a drawing, which is played only for the first test that needs it."""
    is_claimed = "claim" in place
    saved = saved_drawings / (f"{title}, claimed" if is_claimed else title)
    if not saved.exists():
        save_drawing(title, bucket, saved, is_claimed=is_claimed)
    shutil.copytree(saved / "repository", bucket.root, dirs_exist_ok=True)
    if place == "On these hosts":
        for host in HOSTS:
            shutil.copytree(saved / host, cluster.db[host], dirs_exist_ok=True)


@pytest.mark.usefixtures("_drawing")
@pytest.mark.parametrize(("title", "asked", "place", "stated"), list(list_cells()))
def test_an_example(bucket: Bucket, cluster: Cluster, asked: str, stated: tuple[str, str]) -> None:
    result, why = stated
    if "-" in result:
        with pytest.raises((EventStoreError, Failed), match=result) as refusal:
            cluster.plan(**build_options(asked, bucket))
        said, offered = str(refusal.value), why.partition("refusal offers ")[2]
    elif "prints the command" in why:
        cluster.restore(**build_options(asked, bucket))
        assert [spell(cluster.read_streams(host)) for host in HOSTS] == [result] * len(HOSTS)
        said, offered = str(cluster.summary), why.partition("prints the command for ")[2]
    else:  # all hosts take part in the choice, but the files of one are enough to show it
        cluster.plan(**build_options(asked, bucket))
        for step in ("stage", "replace"):
            cluster.run(step, ["es1"])
        assert spell(cluster.read_streams("es1")) == result
        return
    if offered:
        names = re.findall(r"backup_name=([\w-]+)", said)
        assert {spell(bucket.restore(name)) for name in names} == set(offered.rstrip(".").split(" and "))


@pytest.mark.parametrize(("corrupt", "has_segments"), [([], False), ([], True), (["db/chunk-000000.000000"], False)])
def test_latest_takes_the_uploaded_copy_of_a_failed_backup_and_warns_unless_only_local_files_are_corrupt(
    bucket: Bucket, cluster: Cluster, corrupt: list[str], has_segments: bool
) -> None:
    site, local = bucket.deploy("es1"), cluster.open_store("es1")
    for event in ("event-a", "event-b"):
        site.write(event)
        site.back_up()
    newest = max(bucket.root.glob("backups/*")).name
    stored_task.receive(local, newest, bucket.settings, "")
    local.note_failure(newest, corrupt)
    if has_segments:
        site.store("event-c")
    cluster.restore(backup="latest")
    assert spell(cluster.read_streams("es1")) == ("a b c" if has_segments else "a b")
    assert (f"{newest}, which is marked FAILED" in str(cluster.said)) == (not corrupt)


@pytest.mark.usefixtures("_drawing")
@pytest.mark.parametrize(("title", "place"), [("Two competing logs", "On new hosts")])
def test_the_commands_for_a_contested_time_do_not_promise_later_events(bucket: Bucket, cluster: Cluster) -> None:
    with pytest.raises((EventStoreError, Failed)) as refusal:
        cluster.plan(**build_options("12:08:00", bucket))
    assert str(refusal.value).count("To restore only the events before 2026-12-18T12:08:00.0000000Z from the log") == 2


@pytest.mark.usefixtures("_drawing")
@pytest.mark.parametrize("title", ["Two competing logs"])
@pytest.mark.parametrize("place", ["On these hosts", "On new hosts"])
@pytest.mark.parametrize(("writer", "events"), [("spare", "a b t"), ("es1", "a b c")])
def test_the_name_of_a_competing_log_decides_also_with_a_time(
    bucket: Bucket, cluster: Cluster, writer: str, events: str
) -> None:
    time = build_options("12:08:00", bucket)
    with pytest.raises((EventStoreError, Failed)) as refusal:
        cluster.plan(backup="latest", **time)
    (offered,) = re.findall(rf"log of {writer} .*?backup_name=([\w-]+)", str(refusal.value))
    cluster.restore(backup=offered, **time)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == [events] * len(HOSTS)


@pytest.mark.usefixtures("_drawing")
@pytest.mark.parametrize(("title", "place"), [("An election", "On these hosts")])
def test_without_competing_logs_a_time_is_sought_in_all_logs(bucket: Bucket, cluster: Cluster) -> None:
    name = stored_task.require_latest(bucket.open())
    cluster.restore(backup=name, **build_options("12:09:00", bucket))
    assert spell(cluster.read_streams("es1")) == "a b c d"
    assert f"not only in {name}" in str(cluster.said)
    assert not cluster.open_store("es1").all()


def preview_rehearsal(bucket: Bucket, cluster: Cluster) -> str:
    """Name the rehearsal's log and a time without a confirmation, which leaves a copy of that log on es1."""
    with pytest.raises((EventStoreError, Failed)) as refusal:
        cluster.plan(backup="latest")
    (name,) = re.findall(r"log of spare .*?backup_name=([\w-]+)", str(refusal.value))
    uncut = mock.patch.object(stored_cut, "cut_named_log", return_value=None)  # as for a time inside its backup
    with uncut, pytest.raises(TaskFailure, match="stop_cluster") as preview:
        cluster.plan(backup=name, confirmed="", **build_options("12:08:00", bucket))
    assert cluster.open_store("es1").find(name)
    return str(preview.value)


@pytest.mark.usefixtures("_drawing")
@pytest.mark.parametrize(("title", "place"), [("Two competing logs", "On these hosts")])
def test_a_downloaded_log_does_not_decide_a_later_time(bucket: Bucket, cluster: Cluster) -> None:
    assert "Deletions applied again: none" in preview_rehearsal(bucket, cluster)
    cluster.restore(**build_options("12:08:00", bucket))
    assert spell(cluster.read_streams("es1")) == "a b c"
    assert "has a longer log" not in str(cluster.summary)


def test_a_downloaded_log_does_not_overrule_a_claim(bucket: Bucket, cluster: Cluster) -> None:
    production = bucket.deploy("es1")
    at(1, production).write("event-a")
    at(2, production).back_up()
    rehearsal = at(5, production).copy("spare")
    for minute, site, event in ((6, rehearsal, "t"), (7, production, "c"), (9, rehearsal, "u")):
        at(minute, site).store(f"event-{event}")
    preview_rehearsal(bucket, cluster)
    production.claim()
    cluster.restore(backup="latest")
    assert spell(cluster.read_streams("es1")) == "a c"
