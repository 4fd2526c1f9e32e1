# SPDX-License-Identifier: GPL-3.0-or-later
"""Which certificate and key the controller sends to a host. The folder, the host and the nodes are stand-ins."""

from __future__ import annotations

import functools
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import checks
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.placement import (
    Examination,
    Replacement,
    Supply,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import (
    Certificates,
    join_certificates,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import certificates as steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import node_certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import certificates as windows
from tests.doubles.certificates import leaf
from tests.doubles.sites import FIRST, look_at, plan_sites
from tests.doubles.steps import make_task
from tests.unit.module_utils.database.listings import sort_listings

PAIR = leaf("old")
OLD, NEW = PAIR.certificate_pem.decode(), leaf("new").certificate_pem.decode()
FOUND = Examination(None, Certificates({}, OLD), "", True, {})
make_plan = functools.cache(lambda: plan_sites(FIRST))


class Controller:
    """``sent``: the arguments of each call on the host. ``served``: the certificates that the nodes serve."""

    def __init__(self) -> None:
        self.plan, self.found, self.served, self.sent = make_plan(), FOUND, list[bytes](), list[t.Any]()
        self.looks, self.fence, self.decision = {}, None, None
        self.folder = mock.Mock(
            problems=mock.Mock(return_value=[]), sign=lambda *_old: (NEW, "signed"), key=lambda _host: "given"
        )
        self.folder.keyless = []
        self.folder.certificates = lambda _host, own=NEW: Certificates({}, join_certificates(own))

    def call(self, _action: object, _function: object, *arguments: object, **_how: object) -> object:
        self.sent.append(arguments)
        return Replacement(False, None, {}) if isinstance(arguments[-1], Supply) else self.found

    def run(self, step: t.Any = steps.install, *, check: bool = False, **given: object) -> t.Any:
        variables = {"preflight_plan": self.plan, "ansible_play_hosts": ["es1"], "new_ca": True}
        self.sent.clear()
        return step(make_task(variables, check=check), **given)

    def list_keys(self, **given: t.Any) -> list[str | None]:
        self.run(**given)
        return [each[-1].key for each in self.sent if isinstance(each[-1], Supply)]

    def list_peers(self, **given: t.Any) -> str:
        self.run(steps.examine, **given)
        return "".join(peer["name"][2] for peer in self.sent[0][0].peers)


@pytest.fixture
def controller(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Controller:
    made = Controller()
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(host_calls, "call", made.call)
    monkeypatch.setattr(node_certificates, "Folder", lambda *_given: made.folder)
    for module in (node_certificates, steps):
        monkeypatch.setattr(module, "find_folder", lambda *_given: str(tmp_path))
    monkeypatch.setattr(node_certificates.fences, "collect_looks", lambda _action: made.looks)
    monkeypatch.setattr(node_certificates.fences, "get_decision", lambda: made.decision)
    for name in ("find_fence", "require_fence"):
        monkeypatch.setattr(node_certificates.fences, name, lambda _action, **_how: made.fence)
    monkeypatch.setattr(
        steps.sweep.Sweeper, "sweep", lambda *_asked, **_how: [SimpleNamespace(certificate=der) for der in made.served]
    )
    return made


def test_a_key_is_replaced_only_if_it_is_unusable_due_or_given(controller: Controller) -> None:
    assert controller.list_keys() == []
    controller.found = FOUND._replace(present=Certificates({"former.crt": NEW}, OLD))
    assert (controller.list_keys(), controller.sent[-1][1].certificates.bundle) == ([None], OLD)
    controller.found = FOUND._replace(is_usable=False)
    assert controller.list_keys(part="authorities") == ["signed"]
    controller.found, controller.folder.is_current.return_value = FOUND, False
    assert (controller.list_keys(part="authorities"), controller.list_keys()) == ([], ["signed"])
    controller.folder.signs_for.return_value = False
    assert controller.list_keys() == ["given"]


def test_a_faulty_folder_installs_nothing_and_a_check_needs_no_fence(controller: Controller, monkeypatch) -> None:
    problems = [Problem(checks.ENDS_SOON, "advice", ""), Problem("certificate-missing", "fault", "")]
    controller.folder.problems = lambda **_how: problems
    with pytest.raises(TaskFailure, match="fault") as refusal:
        controller.run()
    problems.pop()
    monkeypatch.setattr(node_certificates.fences, "require_fence", mock.Mock(side_effect=TaskFailure("outside")))
    assert ("advice" in str(refusal.value), "advice" in controller.run(steps.check)["warnings"][0]) == (False, True)
    with pytest.raises(TaskFailure, match="outside"):
        controller.run()
    monkeypatch.setattr(node_certificates, "require_cryptography", mock.Mock(side_effect=TaskFailure("install")))
    with pytest.raises(TaskFailure, match="install"):
        controller.run(steps.check)


@pytest.mark.parametrize("count", [1, 3])
def test_a_node_counts_as_single_before_it_is_deployed(controller: Controller, count: int) -> None:
    controller.plan = {**controller.plan, "endpoints": controller.plan["endpoints"][:count]}
    controller.run(steps.check)
    controller.folder.problems.assert_called_once_with(is_single=count == 1, is_in_use=False)


def test_one_host_with_a_certificate_shows_that_the_cluster_has_a_ca(controller: Controller) -> None:
    controller.looks = {"es1": {"deployed": {}}, "es2": {"deployed": {"common_name": "eventstoredb-node"}}}
    controller.run(steps.check)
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
    monkeypatch.setattr(node_certificates.record, "is_outside", lambda *_given: True)
    controller.fence, controller.looks = {"against": ["es2"]}, {"es3": {}}
    assert (controller.list_peers(), controller.list_peers(check=True)) == ("456", "")


def test_no_ca_is_made_for_nodes_whose_ca_is_elsewhere(controller: Controller, tmp_path: Path, monkeypatch) -> None:
    made = {"changed": True, "msg": ""}
    monkeypatch.setattr(steps, "make_authority", lambda *_where, is_dry_run: {**made, "is_dry": is_dry_run})
    controller.served = [b""]
    assert controller.run(steps.create_authority, check=True)["is_dry"]
    controller.served.append(PAIR.der)
    (tmp_path / "ca").mkdir()
    with pytest.raises(ConfigError, match="No CA was made"):
        controller.run(steps.create_authority)
    sort_listings(monkeypatch)
    for name in ("README", "theirs.crt", "usage.txt"):
        (tmp_path / "ca" / name).touch()
    assert not controller.run(steps.create_authority)["is_dry"]


def test_a_certificate_of_the_operator_is_only_read_from_its_node(controller: Controller, capsys) -> None:
    endpoints = [{**each, "address": "node.example.org:2113"} for each in controller.plan["endpoints"][:1]]
    controller.plan = {
        **controller.plan,
        "hosts": {"es1": {"certificates": None}},
        "endpoints": endpoints + controller.plan["endpoints"][1:],
    }
    for controller.served in ([PAIR.der], [b"", PAIR.der]):
        controller.run(steps.examine)
        controller.run(steps.show_table)
        assert ("old" in capsys.readouterr().out.split()) == bool(controller.served[0])
    for step, controller.plan["tls"] in ((steps.install, True), (steps.examine, None)):
        with pytest.raises(TaskFailure, match="no certificates for es1"):
            controller.run(step)


def test_only_a_host_whose_key_the_controller_lacks_is_asked_for_its_own(controller: Controller) -> None:
    controller.folder.signs_for.return_value = False
    for controller.folder.keyless, count in ((["es2"], 0), (["es1"], 1)):
        controller.run(steps.check)
        controller.run(steps.require_key)
        assert [supply.part for _place, supply in controller.sent] == ["authorities"] * count


def test_an_unknown_part_is_refused(controller: Controller) -> None:
    with pytest.raises(ConfigError, match="certificates_part"):
        controller.run(part="key")


def test_windows_fails_as_linux_does(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(type(make_task()), "is_on_windows", True)
    monkeypatch.setattr(WindowsHost, "require_plain_task", lambda _host: None)
    monkeypatch.setattr(windows, "examine", mock.Mock(side_effect=ConfigError("no drive")))
    with pytest.raises(ModuleFailed, match="no drive"):
        controller.run()
