# SPDX-License-Identifier: GPL-3.0-or-later
"""The look at the other hosts before an empty voter starts. Each host is a directory that a real shell reads."""

from __future__ import annotations

import contextlib
import shlex
import subprocess
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.survey import Question
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import survey

WRITTEN, UNWRITTEN = (4096).to_bytes(8, "little"), bytes(8)
SEEDS = ["10.0.0.2:2113", "10.0.0.3:2113"]
EMPTY = {"es2": False, "es3": False}


class Hosts:
    """es1 to es5 at 10.0.0.1 to 10.0.0.5. ``play``: the hosts of the play; ``off``: those that cannot be reached."""

    def __init__(self, root: Path) -> None:
        self.root, self.play, self.off = root, ["es1", "es2", "es3"], {"es5"}

    def put(self, host: str, files: t.Mapping[str, bytes]) -> None:
        for name, content in files.items():
            path = self.root / host / name.lstrip("/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)

    def visit(self, _action: object, host: str) -> t.ContextManager[SimpleNamespace]:
        def run_command(command: str, *, quiet: bool) -> dict[str, object]:
            assert quiet, "a configuration can have secrets"
            if host in self.off:
                raise AnsibleConnectionFailure("no route")
            *words, path = shlex.split(command)
            ran = subprocess.run([*words, f"{self.root}/{host}{path}"], capture_output=True, text=True, check=False)
            return {"rc": ran.returncode, "stdout": f"Welcome\n{ran.stdout}"}

        return contextlib.nullcontext(SimpleNamespace(is_on_windows=False, run_command=run_command))

    def answer(self, own: str = "es1", seeds: t.Sequence[str] = SEEDS, **more: t.Any) -> t.Any:
        variables = {
            "hostvars": {f"es{number}": {"ansible_host": f"10.0.0.{number}"} for number in range(1, 6)},
            "ansible_play_hosts_all": self.play,
            "groups": {"all": [], "db": ["es1", "es2", "es3"]},
        }
        task = SimpleNamespace(args={"name": "es"}, get_path=str, get_play=lambda: SimpleNamespace(hosts=["db"]))
        action = SimpleNamespace(variables=variables, _task=task, is_on_windows=False)
        given = {"size": 3, "voters": 1, "configs": ["/etc/db.yaml"], "directories": ["/db"], "local": {}, **more}
        return survey.answer(t.cast("t.Any", action), own, Question(seeds=seeds, **given))


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Hosts:
    made = Hosts(tmp_path)
    monkeypatch.setattr(survey, "visit_host", made.visit)
    monkeypatch.setattr(survey.endpoint_hosts, "resolve_hosts", lambda *_given: {})
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))
    return made


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        pytest.param({}, False, id="not prepared yet"),
        pytest.param({"/db/writer.chk": UNWRITTEN, "/etc/db.yaml.data": b"/db\n"}, False, id="never had a leader"),
        pytest.param({"/db/writer.chk": WRITTEN}, True, id="the same directory"),
        pytest.param({"/etc/db.yaml": b"Db: /own\n", "/own/writer.chk": WRITTEN}, True, id="its own directory"),
        pytest.param({"/etc/db.yaml.data": b"/was\n", "/was/writer.chk": WRITTEN}, True, id="its former directory"),
        pytest.param({"/etc/db.yaml.data": b"/db\n"}, None, id="its disk is away"),
        pytest.param({"/db/writer.chk/unreadable": b""}, None, id="cannot be read"),
        pytest.param({"/etc/db.yaml": b"Db: [\n"}, None, id="a broken configuration"),
        pytest.param(
            {
                "/etc/systemd/system/es.service": b"ExecStart=/bin/python3 /opt/m.pyz --config /own/manager.yaml\n",
                "/own/manager.yaml": b"WatchdogConfig: /own/watchdog\n",
                "/own/watchdog": b"# --config /own/db.yaml\n",
                "/own/db.yaml": b"Db: /own\n",
                "/own/writer.chk": WRITTEN,
            },
            True,
            id="below its own manager",
        ),
    ],
)
def test_what_a_host_has(hosts: Hosts, files: dict[str, bytes], expected: bool | None) -> None:
    hosts.put("es3", files)
    assert hosts.answer() == {"es2": False, "es3": expected}


def test_a_path_may_have_the_name_of_its_host(hosts: Hosts) -> None:
    hosts.put("es3", {"/srv/es3/writer.chk": WRITTEN})
    assert hosts.answer(directories=["/srv/es1"]) == {"es2": False, "es3": True}


def test_a_host_that_is_off_is_unknown_each_time(hosts: Hosts) -> None:
    hosts.off = {"es3"}
    assert [hosts.answer(), hosts.answer()] == [{"es2": False, "es3": None}] * 2


def test_the_seeds_choose_the_hosts_whatever_the_play_has(hosts: Hosts) -> None:
    for hosts.play in (["es1"], ["es1", "es2", "es3", "es4", "es5"]):
        assert hosts.answer() == EMPTY


@pytest.mark.parametrize("seeds", [[], ["172.16.0.2:2113", "172.16.0.3:2113"]])
def test_the_group_of_the_play_stands_in_for_unclear_seeds_also_with_a_limit(hosts: Hosts, seeds: list[str]) -> None:
    hosts.play = ["es1"]
    assert hosts.answer(seeds=seeds) == EMPTY


def test_a_replica_among_the_seeds_does_not_hide_a_voter_whose_seed_is_unclear(hosts: Hosts) -> None:
    hosts.off = {"es3"}
    assert hosts.answer(seeds=["10.0.0.2:2113", "10.0.0.4:2113", "172.16.0.3:2113"])["es3"] is None


def test_voters_that_no_host_accounts_for_are_unknown(hosts: Hosts) -> None:
    assert hosts.answer(size=5) == {**EMPTY, "any other of the 5 voters": None}
    hosts.put("es3", {"/etc/db.yaml": b"ReadOnlyReplica: true\n"})
    assert hosts.answer() == {**EMPTY, "any other of the 3 voters": None}


def test_the_other_services_of_this_host_are_voters(hosts: Hosts) -> None:
    local = {"10.0.0.1:2123": False, "10.0.0.1:2133": True}
    assert hosts.answer(seeds=list(local), local=local) == local


def test_a_later_batch_of_a_first_deployment_knows_that_all_were_empty(hosts: Hosts) -> None:
    assert hosts.answer() == EMPTY
    hosts.put("es1", {"/db/writer.chk": WRITTEN})
    assert hosts.answer("es3", ["10.0.0.1:2113", "10.0.0.2:2113"]) == {"es1": False, "es2": False}


def test_a_windows_host_is_read_with_its_own_paths() -> None:
    files = {"c:\\es\\db.yaml": b"Db: e:\\data\r\n", "e:\\data\\writer.chk": WRITTEN}
    assert survey.inspect(files.get, ["c:\\es\\db.yaml"], ["d:\\data"], is_windows=True) == (True, 1)


def test_another_node_of_the_same_manager_has_data(hosts: Hosts) -> None:
    assert hosts.answer(has_data=True) == {**EMPTY, "es1": True}
    hosts.put("es1", {"/db/writer.chk": WRITTEN})
    assert hosts.answer("es3", ["10.0.0.1:2113", "10.0.0.2:2113"])["es1"], "no note may say that all were empty"
