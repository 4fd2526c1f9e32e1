# SPDX-License-Identifier: GPL-3.0-or-later
"""Each playbook has a test, and a selection by playbook leaves out only the jobs that are known not to run it."""

from __future__ import annotations

import re
import sys
import typing as t
from pathlib import Path

import pytest

from scripts.release import playbook_record, release_tests
from scripts.release.playbook_record import ROOT
from scripts.release.release_tests import Job, Progress
from tests.doubles.callback_plugins.played import record_playbooks
from tests.integration.hosts import existing_cluster, own_project

# For many playbooks, it tests only that they refuse Windows.
REFUSALS = "tests/plays/windows/test_every_playbook_on_windows.py"
CALL = re.compile(r'(?:(?:play|done|settled|run)\w*\((?:\w+, )?"|playbooks/)(\w+)(?:"|\.yml)')


def test_each_playbook_has_a_test() -> None:
    """The record lacks the tests of CI and the jobs that have changed, so a call in a test's source counts too."""
    tested = set()
    for job, entry in playbook_record.read_entries(playbook_record.RECORD).items():
        if job != REFUSALS:
            tested.update(entry["playbooks"])
    for pattern in ("tests/plays/*.py", "tests/plays/windows/*.py", "tests/integration/**/*.py", "molecule/**/*.yml"):
        for path in set(ROOT.glob(pattern)) - {ROOT / REFUSALS}:
            tested.update(CALL.findall(path.read_text(encoding="utf-8")))
    for name in tested & set(playbook_record.list_playbooks()):
        tested.update(re.findall(r"import_playbook: (\w+)", (ROOT / f"playbooks/{name}.yml").read_text("utf-8")))
    assert set(playbook_record.list_playbooks()) - tested == set(), "add a test to tests/plays that runs each"


def test_a_command_is_recorded_with_the_playbooks_that_it_imports(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PLAYED_PLAYBOOKS", str(tmp_path / "played"))
    record_playbooks("ansible-playbook eventstore.cluster.patch -i hosts.yml")
    assert set((tmp_path / "played").read_text().split()) == {"check_group", "patch", "take_turns"}


def test_the_helpers_that_give_ansible_a_clean_environment_record_their_playbooks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    played = tmp_path / "played"
    played.touch()
    monkeypatch.setenv("PLAYED_PLAYBOOKS", str(played))
    monkeypatch.setattr(existing_cluster, "PROJECT", tmp_path)
    monkeypatch.setattr(own_project, "PROJECT", tmp_path)
    without_hosts = object.__new__(existing_cluster.Cluster)
    without_hosts.execute("true", "eventstore.cluster.restore")
    own_project.execute("true", "status.yml")
    assert {"restore", "status"} <= set(played.read_text().split())


def test_ansible_records_a_playbook_that_a_wrapper_imports(tmp_path: Path) -> None:
    (tmp_path / "site.yml").write_text("- import_playbook: eventstore.cluster.render\n")
    command = (sys.executable, "-m", "ansible", "playbook", str(tmp_path / "site.yml"), "--skip-tags=all,always")
    assert Progress(tmp_path).run(Job("one", command), "abc1234")
    assert Progress(tmp_path).played["one"]["playbooks"] == ["check_group", "render"]


@pytest.fixture
def run_jobs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Callable[..., set[str]]:
    """Run the script on three jobs, which are shell scripts in ``tmp_path``, and return those that it has started."""
    jobs = []
    for name, playbook, status in (("restores", "restore", 0), ("deploys", "site", 0), ("fails", "site", 1)):
        path = tmp_path / name
        path.write_text(f'echo {name} >>{tmp_path}/started; echo {playbook} >>"$PLAYED_PLAYBOOKS"; exit {status}\n')
        jobs.append(Job(str(path), ("sh", str(path))))
    monkeypatch.setattr(release_tests, "collect", lambda *_arguments: [])
    monkeypatch.setattr(release_tests, "list_jobs", lambda _tests: jobs)
    monkeypatch.setattr(release_tests, "Progress", lambda _directory: Progress(tmp_path / "cache"))
    monkeypatch.setattr(release_tests, "DURATIONS", tmp_path / "durations.json")
    monkeypatch.setattr(playbook_record, "RECORD", tmp_path / "record.json")
    monkeypatch.delenv("SHARD", raising=False)
    release_tests.DURATIONS.write_text("{}")

    def run(playbook: str, *arguments: str) -> set[str]:
        monkeypatch.setenv("PLAYBOOK", playbook)
        monkeypatch.setattr(sys, "argv", ["release_tests.py", *arguments])
        (tmp_path / "started").write_text("")
        release_tests.main()
        return set((tmp_path / "started").read_text().split())

    return run


def test_a_job_is_left_out_only_after_it_has_passed_without_the_playbook(
    run_jobs: t.Callable[..., set[str]], tmp_path: Path
) -> None:
    assert run_jobs("restore") == {"restores", "deploys", "fails"}
    assert run_jobs("restore") == {"restores", "fails"}
    (tmp_path / "deploys").write_text("# changed\n" + (tmp_path / "deploys").read_text())
    assert run_jobs("restore") == {"restores", "deploys", "fails"}


def test_the_stored_record_serves_another_clone(
    run_jobs: t.Callable[..., set[str]], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    run_jobs("")
    run_jobs("", "--record")
    (tmp_path / "cache").rename(tmp_path / "gone")
    assert run_jobs("restore", "--known") == {"restores"}
    assert "may run it: 1, which are left out" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("playbook", "error"), [("restor", "such as restore, got 'restor'"), ("restore", "No job"), ("", "needs PLAYBOOK")]
)
def test_an_empty_selection_does_not_pass(run_jobs: t.Callable[..., set[str]], playbook: str, error: str) -> None:
    with pytest.raises(SystemExit, match=error):
        run_jobs(playbook, "--known")
