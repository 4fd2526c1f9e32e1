# SPDX-License-Identifier: GPL-3.0-or-later
"""Which certificate and key the controller sends to a host. The folder, the module and the nodes are stand-ins."""

from __future__ import annotations

import functools
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.internal import es_certificates
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import checks
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import (
    Certificates,
    join_certificates,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import certificates as windows
from tests.doubles.certificates import leaf
from tests.doubles.sites import FIRST, look_at, plan_sites
from tests.unit.module_utils.database.listings import sort_listings

PAIR = leaf("old")
OLD, NEW = PAIR.certificate_pem.decode(), leaf("new").certificate_pem.decode()
FOUND = {"present": {"authorities": {}, "bundle": OLD}, "is_usable": True}
make_plan = functools.cache(lambda: plan_sites(FIRST))


class Controller:
    """``sent``: the arguments of each call of the module. ``served``: the certificates that the nodes serve."""

    def __init__(self) -> None:
        self.plan, self.found, self.served, self.sent = make_plan(), FOUND, [], []
        self._ansible = mock.MagicMock()
        self.looks, self.fence, self.decision = {}, None, None
        self.folder = mock.Mock(
            problems=mock.Mock(return_value=[]), sign=lambda *_old: (NEW, "signed"), key=lambda _host: "given"
        )
        self.folder.certificates = lambda _host, own=NEW: Certificates({}, join_certificates(own))

    def run(self, *, check: bool = False, is_windows: bool = False, **given: object) -> t.Any:
        action = es_certificates.ActionModule(
            mock.Mock(args=given, check_mode=check, async_val=0), *[self._ansible] * 5
        )
        action.variables = {"inventory_hostname": "es1", "preflight_plan": self.plan}
        action.run_module = lambda arguments=given, **_how: self.sent.append(arguments) or self.found
        self.sent.clear()
        return action.on_windows(mock.Mock()) if is_windows else action.run_on_posix()

    def list_keys(self, **given: t.Any) -> list[str | None]:
        self.run(**given)
        return [each["key"] for each in self.sent if "key" in each]

    def list_peers(self, **given: t.Any) -> str:
        self.run(state="tried", **given)
        return "".join(peer["name"][2] for peer in self.sent[0]["peers"])


@pytest.fixture
def controller(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Controller:
    made = Controller()
    monkeypatch.setattr(es_certificates, "Folder", lambda *_given: made.folder)
    monkeypatch.setattr(es_certificates, "find_folder", lambda *_given: str(tmp_path))
    monkeypatch.setattr(es_certificates.fences, "collect_looks", lambda _action: made.looks)
    monkeypatch.setattr(es_certificates.fences, "get_decision", lambda _action: made.decision)
    for name in ("find_fence", "require_fence"):
        monkeypatch.setattr(es_certificates.fences, name, lambda _action, **_how: made.fence)
    monkeypatch.setattr(
        es_certificates.sweep.Sweeper,
        "sweep",
        lambda *_asked, **_how: [SimpleNamespace(certificate=der) for der in made.served],
    )
    return made


def test_a_key_is_replaced_only_if_it_is_unusable_due_or_given(controller: Controller) -> None:
    assert controller.list_keys() == []
    controller.found = {**FOUND, "present": {"authorities": {"former.crt": NEW}, "bundle": OLD}}
    assert (controller.list_keys(), controller.sent[-1]["certificate"]) == ([None], OLD)
    controller.found = {**FOUND, "is_usable": False}
    assert controller.list_keys(part="authorities") == ["signed"]
    controller.found, controller.folder.is_current.return_value = FOUND, False
    assert (controller.list_keys(part="authorities"), controller.list_keys()) == ([], ["signed"])
    controller.found = {"failed": True}
    assert controller.list_keys() == []
    controller.folder.signs_for.return_value = False
    assert controller.list_keys() == ["given"]


def test_a_faulty_folder_installs_nothing_and_a_check_needs_no_fence(controller: Controller, monkeypatch) -> None:
    problems = [Problem(checks.ENDS_SOON, "advice", ""), Problem("certificate-missing", "fault", "")]
    controller.folder.problems = lambda **_how: problems
    with pytest.raises(TaskFailure, match="fault") as refusal:
        controller.run()
    problems.pop()
    monkeypatch.setattr(es_certificates.fences, "require_fence", mock.Mock(side_effect=TaskFailure("outside")))
    assert ("advice" in str(refusal.value), "advice" in controller.run(state="checked")["warnings"][0]) == (False, True)
    with pytest.raises(TaskFailure, match="outside"):
        controller.run()
    monkeypatch.setattr(es_certificates, "require_cryptography", mock.Mock(side_effect=TaskFailure("install")))
    with pytest.raises(TaskFailure, match="install"):
        controller.run(state="checked")


@pytest.mark.parametrize("count", [1, 3])
def test_a_node_counts_as_single_before_it_is_deployed(controller: Controller, count: int) -> None:
    controller.plan = {**controller.plan, "endpoints": controller.plan["endpoints"][:count]}
    controller.run(state="checked")
    controller.folder.problems.assert_called_once_with(is_single=count == 1, is_in_use=False)


def test_one_host_with_a_certificate_shows_that_the_cluster_has_a_ca(controller: Controller) -> None:
    controller.looks = {"es1": {"deployed": {}}, "es2": {"deployed": {"common_name": "eventstoredb-node"}}}
    controller.run(state="checked")
    assert controller.folder.problems.call_args.kwargs["is_in_use"]


def test_only_a_promotion_changes_the_common_name_while_hosts_are_unseen(controller: Controller) -> None:
    controller.folder.signs_for.return_value = False
    for name in ("", "eventstoredb-node"):
        controller.looks = look_at(controller.plan, FIRST, common_name=name)
        assert controller.list_keys() == ["given"]
    controller.looks = {"es1": {"deployed": {"nodes": [], "common_name": "other"}}}
    for controller.fence in (None, {"name": "", "against": {}}):
        with pytest.raises(TaskFailure, match="outside-fence"):
            controller.run()
    for controller.fence, controller.decision in (({"name": "a", "against": {}}, None), (None, {"fence": None})):
        assert controller.list_keys() == ["given"]


def test_nodes_beyond_the_fence_are_not_asked(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    assert controller.list_peers(check=True) == "23456"
    monkeypatch.setattr(es_certificates.record, "is_outside", lambda *_given: True)
    controller.fence, controller.looks = {"against": ["es2"]}, {"es3": {}}
    assert (controller.list_peers(), controller.list_peers(check=True)) == ("456", "")


def test_no_ca_is_made_for_nodes_whose_ca_is_elsewhere(controller: Controller, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(es_certificates, "make_authority", lambda *_where, check_mode: {"is_dry": check_mode})
    controller.served = [b""]
    assert controller.run(state="authority", check=True) == {"is_dry": True}
    controller.served.append(PAIR.der)
    (tmp_path / "ca").mkdir()
    with pytest.raises(ConfigError, match="No CA was made"):
        controller.run(state="authority")
    sort_listings(monkeypatch)
    for name in ("README", "theirs.crt", "usage.txt"):
        (tmp_path / "ca" / name).touch()
    assert controller.run(state="authority") == {"is_dry": False}


def test_a_certificate_of_the_operator_is_only_read_from_its_node(controller: Controller) -> None:
    endpoints = [{**each, "address": "node.example.org:2113"} for each in controller.plan["endpoints"][:1]]
    controller.plan = {
        **controller.plan,
        "hosts": {"es1": {"certificates": None}},
        "endpoints": endpoints + controller.plan["endpoints"][1:],
    }
    for controller.served in ([PAIR.der], [b"", PAIR.der]):
        assert bool(controller.run(state="tried")["certificate"]) == bool(controller.served[0])
    for state, controller.plan["tls"] in (("present", True), ("tried", None)):
        with pytest.raises(TaskFailure, match="no certificates for es1"):
            controller.run(state=state)


@pytest.mark.parametrize("is_windows", [False, True])
def test_the_certificates_of_a_task_take_the_place_of_the_plan(
    controller: Controller, monkeypatch, is_windows: bool
) -> None:
    monkeypatch.setattr(windows, "manage", lambda _host, given, _run: controller.sent.append(given))
    controller.folder.signs_for.return_value = False
    assert controller.list_keys(is_windows=is_windows) == ["given"]
    assert controller.list_keys(is_windows=is_windows, directory="/a", authorities={}, key="own") == ["own"]
    controller.plan = None
    assert controller.list_keys(is_windows=is_windows, directory="/a", state="tried", key="own") == ["own"]
    with pytest.raises(TaskFailure, match="directory"):
        controller.run(is_windows=True)
