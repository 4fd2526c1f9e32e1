# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook verify_data says about misnumbered events, and how the operator accepts them."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible import constants
from ansible.errors import AnsibleActionFail

from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    event_numbers,
    last_verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifier import Verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import verify_data
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import verify
from tests.doubles.logs import Writer
from tests.doubles.pages import Reader
from tests.doubles.steps import run_step


class Cluster:
    """Two nodes with the same log, in which the numbers of two streams begin again."""

    def __init__(self, folder: Path) -> None:
        log = Writer(folder / "es1", chunk_size=4096)
        log.elect()
        for stream in (b"orders", b"odd\nname"):
            log.write(stream, 49)
        self.positions = [log.write(stream, 0) for stream in (b"orders", b"odd\nname")]
        for number in range(100):
            log.write(b"other", number)
        self.logs, self.page = {"es1": log.close(), "es2": log.fork(folder / "es2").close()}, folder / "page.html"

    def verify(self, accepted: int | None = None) -> None:
        planned = {
            host: {"nodes": [{"name": "database", "options": {"Db": str(db)}}]} for host, db in self.logs.items()
        }
        variables = {
            "preflight_plan": {"cluster_name": "orders", "hosts": planned, "endpoints": []},
            "hostvars": {host: {} for host in self.logs},
            "ansible_play_hosts_all": list(self.logs),
            "accept_misnumbered": accepted,
            "eventstore_report": str(self.page),
        }
        for host in self.logs:
            run_step("verify.scan", {**variables, "inventory_hostname": host})
        run_step("verify.report", variables)


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(verify_data, "lower_priority", lambda: None)
    return Cluster(tmp_path)


def test_a_log_that_was_verified_before_fails_and_blocks_nothing_else(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    shown: list[str] = []
    monkeypatch.setattr(verify, "show", shown.append)
    for db in cluster.logs.values():
        assert Verification(db).run() == {}
    with pytest.raises(AnsibleActionFail, match="Misnumbered events were found") as failure:
        cluster.verify()
    first, last = cluster.positions
    assert shown[-2:] == [
        f"es1/database, es2/database: stream orders has event 0 after 49, at position {first}",
        f"es1/database, es2/database: stream odd?name has event 0 after 49, at position {last}",
    ]
    assert f"orders (position {first}), odd?name (position {last})" in str(failure.value)
    assert f"accept_misnumbered={last}" in str(failure.value)
    assert "Misnumbered events" in Reader(cluster.page.read_text()).said
    assert [last_verification.read_faults(db) for db in cluster.logs.values()] == [{}, {}]


def test_the_run_passes_once_all_are_accepted(cluster: Cluster) -> None:
    with pytest.raises(AnsibleActionFail, match=r"go backwards in odd\?name"):
        cluster.verify(cluster.positions[0])
    cluster.verify(cluster.positions[1])
    assert "No corruption found" in Reader(cluster.page.read_text()).said


def test_a_check_that_has_ended_early_is_no_success(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(event_numbers, "check", lambda *_args, **_options: event_numbers.Numbering(failure="no room"))
    with pytest.raises(AnsibleActionFail, match=r"(?s)incomplete.*not-verified.*no room"):
        cluster.verify()
