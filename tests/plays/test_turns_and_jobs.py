# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible runs the real YAML of the turns and of the long jobs, with steps that only write a journal."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.support.ansible_runs import PLUGINS, ROOT, run_playbook

STEP, HOSTS = "eventstore.cluster.es_step", ["a", "b", "c"]
FAILED, UNREACHABLE = {"failed": True, "msg": "it has failed"}, {"unreachable": True, "msg": "it is gone"}
BEGIN = {"import_playbook": str(ROOT / "playbooks/check_group.yml"), "vars": {"check_plan": False}}
Run = t.Callable[..., tuple[int, list[str]]]


@pytest.fixture
def run(tmp_path: Path) -> Run:
    """Run plays with these variables, while a leads. Return the exit code and the journal."""

    def run_plays(*plays: object, **variables: object) -> tuple[int, list[str]]:
        work = [{STEP: {"run": "probe.do", "step": name}} for name in ("stop", "start")]
        group = {"hosts": dict.fromkeys(HOSTS), "vars": {"ansible_connection": "local", **variables}}
        group["vars"]["services_work"] = str(tmp_path / "work.yml")
        for name, content in {"hosts": {"eventstore": group}, "plays": list(plays), "work": work}.items():
            (tmp_path / f"{name}.yml").write_text(yaml.safe_dump(content))
        (tmp_path / "leader").write_text("a")
        (tmp_path / "journal").touch()
        callbacks = {"ANSIBLE_CALLBACK_PLUGINS": os.pathsep.join(map(str, (PLUGINS, ROOT / "tests/plays/probe")))}
        done = run_playbook("plays.yml", "-i", "hosts.yml", cwd=tmp_path, home=tmp_path, environment=callbacks)
        print(done.stdout, done.stderr)
        return done.returncode, (tmp_path / "journal").read_text().splitlines()

    return run_plays


def make_play(*tasks: object, **keywords: object) -> object:
    return {"hosts": "eventstore", "gather_facts": False, "tasks": list(tasks), **keywords}


def assign(*needing: str) -> object:
    return make_play({STEP: {"run": "probe.assign"}}, vars={"needing": list(needing)})


def list_work(*hosts: str) -> list[str]:
    return [f"{step} {host}" for host in hosts for step in ("stop", "start")]


TURNS = {"import_playbook": str(ROOT / "playbooks/take_turns.yml")}


def test_one_host_works_at_a_time_and_one_that_has_become_the_leader_waits(run: Run) -> None:
    assert run(BEGIN, assign(*HOSTS), TURNS, elections={"start b": "c"}) == (0, list_work("b", "a", "c"))


@pytest.mark.parametrize("result", [FAILED, UNREACHABLE], ids=["failed", "unreachable"])
def test_no_turn_follows_one_that_has_not_ended_well(run: Run, result: object) -> None:
    status, journal = run(BEGIN, assign(*HOSTS), TURNS, results={"start b": result})
    assert (status, journal) == (2, list_work("b"))  # 4 would be Ansible's own end, without the rescue


def test_the_turns_of_one_playbook_are_not_those_of_the_next(run: Run) -> None:
    assert run(BEGIN, assign(*HOSTS), BEGIN, TURNS, assign("c"), TURNS) == (0, list_work("c"))


def make_job(*rows: object) -> object:
    job = {"import_tasks": str(ROOT / "playbooks/tasks/job.yml")}
    return {**job, "vars": {"job_decides": "probe.decide", "table": list(rows)}}


def test_each_step_of_a_job_runs_on_its_hosts_and_ends_before_the_next(run: Run) -> None:
    first = make_job({"step": "stop", "hosts": HOSTS}, {"step": "copy", "hosts": ["b"]}, {"step": "none", "hosts": []})
    second = make_job({"step": "start", "hosts": ["c"]})
    status, journal = run(make_play(first, make_job(), second, any_errors_fatal=True))
    assert (status, journal[0], sorted(journal[1:4])) == (0, "decide a", ["stop a", "stop b", "stop c"])
    assert journal[4:] == ["copy b", "decide a", "decide a", "start c"]


@pytest.mark.parametrize("result", [FAILED, UNREACHABLE], ids=["failed", "unreachable"])
def test_no_step_of_a_job_follows_one_that_has_not_ended_well_on_some_host(run: Run, result: object) -> None:
    job = make_job({"step": "copy", "hosts": ["b"]}, {"step": "start", "hosts": HOSTS})
    status, journal = run(make_play(job, any_errors_fatal=True), results={"copy b": result})
    assert (status != 0, journal) == (True, ["decide a", "copy b"])


def test_a_job_goes_on_without_a_host_that_a_guarded_step_cannot_reach(run: Run) -> None:
    job = make_job({"step": "copy", "hosts": ["b"], "is_guarded": True}, {"step": "start", "hosts": ["c"]})
    play = make_play(job, any_errors_fatal=True)
    assert run(play, results={"copy b": UNREACHABLE}) == (0, ["decide a", "copy b", "start c"])


def test_a_failure_of_a_guarded_step_still_ends_the_job(run: Run) -> None:
    job = make_job({"step": "copy", "hosts": ["b"], "is_guarded": True}, {"step": "start", "hosts": ["c"]})
    assert run(make_play(job, any_errors_fatal=True), results={"copy b": FAILED}) == (2, ["decide a", "copy b"])
