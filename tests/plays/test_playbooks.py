# SPDX-License-Identifier: GPL-3.0-or-later
"""What a stranger sees: playbooks that have nothing to work on, several clusters in one inventory, errors to read.

No server is started: nothing listens at the addresses of the inventory.
"""

from __future__ import annotations

import json
import pathlib
import subprocess
import typing as t

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.support.ansible_runs import WITHOUT_CONFIG, run_playbook


def cluster(net: str, *names: str, **variables: object) -> dict[str, t.Any]:
    hosts = {name: {"eventstore_int_ip": f"127.0.{net}.{last}"} for last, name in enumerate(names, 11)}
    return {"hosts": hosts, "vars": {"eventstore_version": "3.4.0", "eventstore_discovery": "seeds", **variables}}


A = cluster("64", "a1", "a2", "a3")
B = cluster("65", "b1", "b2", "b3")


class Play(t.Protocol):
    def __call__(
        self, playbook: str, inventory: object, *arguments: str, **environment: str
    ) -> subprocess.CompletedProcess[str]:
        """Run a playbook."""


@pytest.fixture
def play(tmp_path: pathlib.Path) -> Play:
    def run(playbook: str, inventory: object, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
        (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory) if inventory else "")
        name = playbook if playbook.endswith(".yml") else f"eventstore.cluster.{playbook}"
        settings = {**WITHOUT_CONFIG, **environment}
        return run_playbook(
            name, "-i", "hosts.yml", *arguments, cwd=tmp_path, home=tmp_path / "home", environment=settings
        )

    return run


def text(done: subprocess.CompletedProcess[str]) -> str:
    return " ".join((done.stdout + done.stderr).split())


@pytest.mark.parametrize("playbook", ["remove", pytest.param("rolling_restart", marks=pytest.mark.slow)])
def test_without_the_group_a_playbook_fails_and_says_so(play: Play, playbook: str) -> None:
    done = play(playbook, {"mine": A})
    assert done.returncode == 2, done.stdout
    assert "the group eventstore is not in the inventory. Groups of the inventory: mine" in text(done)
    assert done.stdout.count("FAILED!") == 1
    assert "changed=1" not in done.stdout


def test_a_misspelt_option_is_refused_once_before_any_login(play: Play) -> None:
    done = play("scavenge", {"eventstore": A}, "-e", "scavange_stop=true", "-e", "awx_job_id=7")
    assert done.returncode == 2, done.stdout
    assert text(done).count("Did you mean scavenge_stop?") == done.stdout.count("PLAY [") == 1
    assert text(done).count("has no option scavange_stop") == 1


def test_a_wrapper_with_a_vault_gets_the_refusal_once(play: Play, tmp_path: pathlib.Path) -> None:
    (tmp_path / "key").write_text("a passphrase")
    (tmp_path / "v.yml").write_bytes(VaultLib().encrypt("scavange_stop: true", VaultSecret(b"a passphrase")))
    (tmp_path / "own.yml").write_text("- import_playbook: eventstore.cluster.scavenge")
    inventory = {"eventstore": cluster("64", "a1", scavenge_every="{{ omit }}")}
    done = play("own.yml", inventory, "-e", "@v.yml", "--vault-password-file=key")
    assert done.returncode == 2, done.stdout
    assert text(done).count("Did you mean scavenge_stop?") == 1
    assert "option-invalid" not in text(done)


@pytest.mark.slow
@pytest.mark.parametrize(("playbook", "readings"), [("status", 1), ("own.yml", 2 * (1 + 2))])
def test_status_plans_once_in_each_play(play: Play, tmp_path: pathlib.Path, playbook: str, readings: int) -> None:
    """Under an operator's playbook, the search for ignored variables reads the value two more times in each play."""
    (tmp_path / "own.yml").write_text("- import_playbook: eventstore.cluster.status\n" * 2)
    group = cluster("64", "a1", "a2", "a3", ansible_ssh_executable="false", status_fail=False)
    group["hosts"]["a1"]["eventstore_int_ip"] = f"{{{{ lookup('pipe', 'echo 127.0.64.11 | tee -a {tmp_path}/read') }}}}"
    done = play(playbook, {"eventstore": group})
    assert done.returncode == 0, done.stdout
    assert len((tmp_path / "read").read_text().split()) == readings


def test_status_shows_the_cluster_also_with_a_mistake_in_the_plan(play: Play) -> None:
    """As after a machine was taken out of the inventory, because it is dead."""
    done = play("status", {"eventstore": cluster("64", "a1", "a2", "a3", "a4")})
    assert done.returncode == 2, done.stdout
    assert "NO QUORUM, 0 of 4 nodes in sync" in text(done)
    assert "even-cluster: the cluster has 4 voting nodes" in text(done)


@pytest.mark.slow  # the tests before and after it; unit/module_utils/deploy/plan/test_group.py
@pytest.mark.parametrize(
    ("inventory", "arguments", "words"),
    [
        (None, (), "Groups of the inventory: none"),
        ({"eventstore": {"hosts": {}}}, (), "eventstore"),
        ({"eventstore": A, "other": B}, ("--limit", "b1"), "--limit excludes all hosts of the group eventstore"),
        ({"eventstore": A}, ("-e", "eventstore_inventory_group=b"), "the group b is not in the inventory"),
        (
            {"b": cluster("65", "b1", eventstore_inventory_group="b")},
            (),
            "the group eventstore is not in the inventory",
        ),
    ],
    ids=["no inventory", "no host", "limit", "another group", "the group only in the inventory"],
)
def test_nothing_to_do_is_no_success(play: Play, inventory: object, arguments: tuple[str, ...], words: str) -> None:
    done = play("status", inventory, *arguments)
    assert done.returncode != 0, done.stdout
    assert words in text(done)
    assert "Nothing was changed" in text(done)


@pytest.mark.slow  # unit/module_utils/deploy/plan/test_group.py
def test_a_limit_that_leaves_a_machine_is_no_empty_play(play: Play, tmp_path: pathlib.Path) -> None:
    done = play("render", {"eventstore": A, "other": B}, "--limit", "a2", "-e", "render_directory=mine")
    assert done.returncode == 0, done.stdout
    assert f"Written to {tmp_path}/mine: a2" in text(done)
    assert [path.name for path in (tmp_path / "mine").iterdir()] == ["a2"]


def test_two_clusters_are_refused_together_and_each_is_planned_alone(play: Play, tmp_path: pathlib.Path) -> None:
    both = {
        "orders": {**A, "vars": {**A["vars"], "eventstore_cluster_name": "orders"}},
        "billing": {**B, "vars": {**B["vars"], "eventstore_cluster_name": "billing"}},
    }
    inventory = {"eventstore": {"children": both}}
    refused = play("render", inventory)
    assert refused.returncode == 2, refused.stdout
    assert "billing on b1, b2, b3; orders on a1, a2, a3" in text(refused)
    for group in both:
        command = f"ansible-playbook eventstore.cluster.render -e eventstore_inventory_group={group} -i hosts.yml"
        assert f"For {group}: `{command}`" in text(refused)
    assert not (tmp_path / "eventstore-rendered").exists()
    done = play("render", inventory, "-e", "eventstore_inventory_group=billing")
    assert done.returncode == 0, done.stdout
    assert sorted(path.name for path in (tmp_path / "eventstore-rendered").iterdir()) == ["b1", "b2", "b3"]
    seeds = yaml.safe_load((tmp_path / "eventstore-rendered/b1/manager.yaml").read_text())["GossipSeed"]
    assert seeds == ["127.0.65.12:30777", "127.0.65.13:30777"]


@pytest.mark.slow
def test_after_a_playbook_the_machines_of_another_cluster_get_their_own_plan(
    play: Play, tmp_path: pathlib.Path
) -> None:
    planned = {"ansible.builtin.import_role": {"name": "eventstore.cluster.preflight", "tasks_from": "plan"}}
    shown = {"ansible.builtin.debug": {"msg": "{{ inventory_hostname }} in {{ preflight_plan.hosts | join('+') }}"}}
    second = {"hosts": "billing", "gather_facts": False, "vars": {"eventstore_inventory_group": "billing"}}
    plays = [{"ansible.builtin.import_playbook": "eventstore.cluster.render"}, {**second, "tasks": [planned, shown]}]
    (tmp_path / "both.yml").write_text(json.dumps(plays))
    done = play("both.yml", {"eventstore": A, "billing": B})
    assert done.returncode == 0, done.stdout
    assert "b2 in b1+b2+b3" in done.stdout


def test_status_without_quorum_fails_after_the_table_unless_it_is_told_not_to(play: Play) -> None:
    done = play("status", {"eventstore": A})
    assert done.returncode == 2, done.stdout
    assert "cluster1 NO QUORUM, 0 of 3 nodes in sync, 2 needed. Not healthy: no-quorum" in text(done)
    assert done.stdout.index("  state  ") < done.stdout.index("Not healthy:")
    assert play("status", {"eventstore": A}, "-e", "status_fail=false").returncode == 0


@pytest.mark.parametrize(
    "callback", ["default", *(pytest.param(name, marks=pytest.mark.slow) for name in ("yaml", "minimal"))]
)
def test_a_failed_quorum_ends_with_one_short_sentence_in_every_callback(
    play: Play, tmp_path: pathlib.Path, callback: str
) -> None:
    role = {"role": "eventstore.cluster.quorum", "quorum_timeout": 1}
    (tmp_path / "quorum.yml").write_text(json.dumps([{"hosts": "eventstore", "gather_facts": False, "roles": [role]}]))
    chosen = {"ANSIBLE_CALLBACK_RESULT_FORMAT": "yaml"} if callback == "yaml" else {"ANSIBLE_STDOUT_CALLBACK": callback}
    done = play("quorum.yml", {"eventstore": A}, **chosen)
    assert done.returncode == 2, done.stdout
    shown = done.stdout[done.stdout.rindex("FAILED! =>") :]
    assert "the cluster has no quorum" in shown[:250], shown
    assert "no-answer" in done.stdout
    if callback != "minimal":  # which also shows what has not failed
        assert max(map(len, done.stdout.splitlines())) < 600
        assert "last_commit_position" not in done.stdout


def test_a_failed_task_of_es_gossip_facts_has_its_message_and_the_facts(play: Play, tmp_path: pathlib.Path) -> None:
    task = {"endpoints": ["127.0.64.11:2113", "127.0.64.12:2113"], "until": "quorum", "wait_timeout": 0.2}
    tasks = [{"eventstore.cluster.es_gossip_facts": task}]
    (tmp_path / "ask.yml").write_text(json.dumps([{"hosts": "a1", "gather_facts": False, "tasks": tasks}]))
    done = play("ask.yml", {"eventstore": A})
    line = done.stdout[done.stdout.index("FAILED! => ") + 11 :].splitlines()[0]
    assert set(json.loads(line)) == {"ansible_facts", "changed", "msg"}
    assert json.loads(line)["msg"].startswith("the cluster has no quorum")
