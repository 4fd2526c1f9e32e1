# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks that write certificates and files keep the fence; es_fence checks a machine before it gets one."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from cryptography import x509

from ansible_collections.eventstore.cluster.plugins.action.internal import es_certificates, es_fence, es_machine
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import read_leaf_name
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.record import OPTION
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from tests.doubles.certificates import authority, leaf, rsa_key
from tests.doubles.sites import FIRST, SECOND, choose, look_at, plan_sites, promote
from tests.unit.module_utils.deploy.fence.test_fence import make_fence, plan_once  # noqa: F401  # a fixture

INSECURE = {"tls": "insecure"}
Calls = list[tuple[str, t.Any]]


@pytest.fixture(autouse=True)
def held(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """The machines whose nodes this run holds."""
    hosts: set[str] = set()
    monkeypatch.setattr(runs.notes, "load", lambda key: {"service": "me"} if key.split()[-1] in hosts else None)
    return hosts


def run(plugin: t.Any, arguments: t.Any, host: str, plan: t.Any, looks: t.Any, answer: t.Any = None, **more) -> Calls:
    """Run an action on a machine, and return the modules that it calls. Each of them returns ``answer``."""
    calls: Calls = []

    def call(name: str, given: t.Any, **_how: object) -> t.Any:
        calls.append((name, json.loads(given["work"]) if "work" in given else given))
        return dict(answer or {})

    task = MagicMock(args=arguments, check_mode=False, async_val=0)
    templar = MagicMock(template=lambda value: value)
    action = plugin.ActionModule(task, MagicMock(), MagicMock(), MagicMock(), templar, None)
    action.run_step, action.run_module = call, lambda given: call("module", given)
    action._find_needle, action.read_file = lambda _kind, path: path, lambda path: Path(path).read_bytes()
    hostvars = {name: {"preflight_look": look} for name, look in looks.items()}
    action.variables = {"inventory_hostname": host, "preflight_plan": plan, "hostvars": hostvars, **more}
    action.variables |= {"ansible_play_hosts_all": list(looks), **hostvars.get(host, {})}
    (action.act if plugin is es_machine else action.run_on_posix)()
    return calls


def refuse(*given: t.Any, **more: t.Any) -> str:
    with pytest.raises(TaskFailure) as raised:
        run(*given, **more)
    return str(raised.value)


def deciding(fence: t.Any, playbook: str = "promote") -> dict[str, t.Any]:
    return {"preflight_playbook": playbook, "promotion_fence": {"fence": fence, "is_new": True}}


FILES = {"parts": ["files"]}


def test_files_get_the_name_and_a_new_machine_gets_the_record_first():
    plan, fence, looks = promote()
    ((name, given),) = run(es_machine, FILES, "es4", plan, looks)
    assert (name, given["files"][0]["options"][OPTION]) == ("es_config", fence["name"])
    looks["es1"] = {"deployed": {"nodes": [], "managers": []}}
    record, files = run(es_machine, FILES, "es1", plan, looks)
    assert (record[0], files[1]["files"][0]["options"][OPTION]) == ("es_fence", fence["name"])


def test_a_play_that_has_not_checked_the_machines_asks_for_the_fence():
    plan, fence, _looks = promote()
    _asked, files = run(es_machine, FILES, "es4", plan, {}, {"fence": fence})
    assert files[1]["files"][0]["options"][OPTION] == fence["name"]
    fence = promote(INSECURE, {**INSECURE, "node_port": 2114})[1]
    assert "fence-lost" in refuse(es_machine, FILES, "es4", plan_sites(SECOND, **INSECURE), {}, {"fence": fence})


@pytest.mark.parametrize(("plugin", "arguments"), [(es_machine, FILES), (es_certificates, {}), (es_fence, {})])
@pytest.mark.parametrize(("playbook", "is_held"), [("site", True), ("promote", False)])
def test_an_old_node_gets_nothing_unless_promote_holds_it(held, plugin, arguments, playbook, is_held):
    plan, fence, looks = promote()
    looks |= look_at(plan_sites(FIRST), FIRST)
    held.update(FIRST if is_held else ())
    assert "outside-fence: es1" in refuse(plugin, arguments, "es1", plan, looks, **deciding(fence, playbook))


def test_a_machine_that_joins_a_side_without_a_fence_loses_its_record(held):
    looks = promote()[2]
    held.update(SECOND)
    calls = run(es_fence, {}, "es4", plan_sites(FIRST), looks, {"blocked": {}}, **deciding(None))
    assert calls[-1][1] == {"directory": "/etc/eventstore", "fence": None}


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Certificates of all machines with the name from before the fence, without the key of their CA."""
    files = {"ca/ca.crt": authority().certificate_pem}
    for number in range(1, 7):
        pair = leaf(f"10.0.0.{number}", key=rsa_key(1))
        files |= {f"es{number}/node.crt": pair.certificate_pem, f"es{number}/node.key": pair.key_pem()}
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(content)
    return tmp_path


NOTHING_THERE = {"present": {"authorities": {}, "bundle": ""}, "is_usable": False}


@pytest.mark.parametrize(("keeps", "owner"), [(True, "deployed"), (False, "eventstore")])
def test_a_renewal_gives_the_certificates_to_the_deployed_account(folder, keeps, owner):
    plan = plan_sites(FIRST, certificates=str(folder))
    looks = look_at(plan, FIRST)
    looks["es1"]["deployed"]["account"] = {"owner": "deployed", "group": None}
    installed = run(es_certificates, {}, "es1", plan, looks, NOTHING_THERE, certificates_keep_account=keeps)[-1][1]
    assert installed["owner"] == owner


def test_an_older_folder_is_refused_or_signed_anew(folder):
    given = {"certificates": str(folder)}
    plan, fence, looks = promote(given, given)
    assert "es4, es5, es6 do not have the common name" in refuse(es_certificates, {}, "es4", plan, looks)
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    installed = run(es_certificates, {}, "es4", plan, looks, NOTHING_THERE)[-1][1]
    assert read_leaf_name(installed["certificate"]) == fence["name"]
    assert [peer["name"] for peer in installed["peers"]] == ["es5/database", "es6/database"]

    # With the fence given up, its certificate is not kept for being valid.
    there = {"present": {"authorities": {}, "bundle": installed["certificate"]}, "is_usable": True}
    for host in (*FIRST, *SECOND):
        (folder / host / "node.crt").unlink()
    again = run(es_certificates, {}, "es4", plan, look_at(plan, FIRST + SECOND), there)[-1][1]
    assert read_leaf_name(again["certificate"]) == "eventstoredb-node"


@pytest.mark.parametrize("is_in_folder", [True, False])
def test_the_certificate_of_a_fence_keeps_the_names_that_clients_use(folder: Path, is_in_folder: bool) -> None:
    names = ("10.0.0.4", "orders.example.org", "*.db.example.org", "10.9.9.9")
    own = leaf(*names, key=rsa_key(1)).certificate_pem
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    if is_in_folder:
        (folder / "es4/node.crt").write_bytes(own)
    there = {"present": {"authorities": {}, "bundle": "" if is_in_folder else own.decode()}, "is_usable": True}
    plan, _fence, looks = promote({"certificates": str(folder)}, {"certificates": str(folder)})
    signed = run(es_certificates, {}, "es4", plan, looks, there)[-1][1]["certificate"]
    extensions = x509.load_pem_x509_certificate(signed.encode()).extensions
    found = extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert {str(name.value) for name in found} == {*names, "es4"}


def test_a_host_name_that_is_only_the_common_name_is_kept_too(folder: Path) -> None:
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    (folder / "es4/node.crt").write_bytes(leaf("10.0.0.4", common_name="orders.example.org").certificate_pem)
    plan, _fence, looks = promote({"certificates": str(folder)}, {"certificates": str(folder)})
    signed = run(es_certificates, {}, "es4", plan, looks, NOTHING_THERE)[-1][1]["certificate"]
    extensions = x509.load_pem_x509_certificate(signed.encode()).extensions
    assert x509.DNSName("orders.example.org") in extensions.get_extension_for_class(x509.SubjectAlternativeName).value


@pytest.mark.parametrize("issuer", [authority(), authority("corporate")], ids=["same", "other"])
def test_a_fence_warns_if_it_changes_the_ca(folder: Path, issuer: t.Any) -> None:
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    (folder / "es4/node.crt").write_bytes(leaf("10.0.0.4", signer=issuer).certificate_pem)
    plan, fence, _looks = promote({"certificates": str(folder)}, {"certificates": str(folder)})
    problems = es_certificates.Folder(str(folder), plan, lambda path: Path(path).read_bytes(), fence).problems()
    assert ("authority-changes" in [problem.code for problem in problems]) == (issuer != authority())


def test_no_common_name_changes_while_a_second_site_is_not_seen(folder):
    plan = plan_sites(FIRST, certificates=str(folder))
    assert "outside-fence" in refuse(es_certificates, {}, "es1", plan, look_at(plan, FIRST, common_name="old"))
    assert run(es_certificates, {}, "es1", plan, look_at(plan, FIRST + SECOND, common_name="old"))
    assert run(es_certificates, {}, "es1", plan, look_at(plan, FIRST))


def test_a_certificate_on_the_machine_must_have_the_name():
    own = {
        "CertificateFile": "/tls/a.crt",
        "CertificatePrivateKeyFile": "/tls/a.key",
        "TrustedRootCertificatesPath": "/ca",
    }
    looks = look_at(plan_sites(FIRST, database_options=own), SECOND)
    assert (
        "name them in CertificateFile" in choose(plan_sites(SECOND, database_options=own), looks, can_sign=True)[0].hint
    )
    plan = plan_sites(SECOND, database_options={**own, OPTION: "site-b"})
    given = (es_fence, {"state": "checked"}, "es4", plan, looks)
    decided = deciding(choose(plan, looks))
    assert "expected the common name site-b in /tls/a.crt, found a" in refuse(*given, {"common_name": "a"}, **decided)
    assert len(run(*given, {"common_name": "site-b"}, **decided)) == 1


def test_each_machine_needs_the_rules_also_a_new_one():
    plan, looks = plan_sites(SECOND, **INSECURE), look_at(plan_sites(FIRST, **INSECURE), SECOND)
    fence = choose(plan, looks, kind="firewall")
    given, half = (es_fence, {"state": "checked"}, "es4", plan, looks), {"blocked": {"10.0.0.1": 2, "10.0.0.2": 1}}
    assert "on es4 `iptables -I INPUT -s 10.0.0.2 -j DROP;" in refuse(*given, half, **deciding(fence))
    assert run(*given, {"blocked": {"10.0.0.1": 2}}, **deciding(fence))
    looks = look_at(plan, SECOND[:2], fence) | {"es6": {"deployed": {"nodes": [], "managers": []}}}
    assert "no-fence: es6" in refuse(es_fence, {}, "es6", plan, looks, half)


@pytest.mark.parametrize(
    ("kind", "host", "answer", "advice"),
    [
        ("firewall", "es4", {"blocked": {"10.0.0.1": 2}}, "iptables -D INPUT -s 10.0.0.1"),
        ("network", "es1", {"blocked": {}, "closed": ["10.0.0.4:2113"]}, "of the network for es1, es2, es3"),
    ],
)
def test_the_operator_is_told_to_open_a_firewall_only_when_all_old_nodes_are_held(held, kind, host, answer, advice):
    before, plan = plan_sites(FIRST, **INSECURE), plan_sites(SECOND, **INSECURE)
    looks = look_at(plan, SECOND, choose(plan, look_at(before, SECOND), kind=kind)) | look_at(before, FIRST)
    looks["es4"]["deployed"]["nodes"][0]["running"] = True
    given = (es_fence, {}, host, plan, looks, answer)
    decided = deciding(choose(plan, looks, lost=()))
    held.update(FIRST[::2])
    assert run(*given, **decided)
    held.update(FIRST)
    assert advice in refuse(*given, **decided)


def test_a_name_that_only_the_machines_can_resolve_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    given = {"discovery": "dns", "cluster_dns": "es.test"}
    plan, fence, _looks = promote(given, given)
    action = es_fence.ActionModule(*(MagicMock() for _argument in range(6)))
    action.variables = {"preflight_plan": plan}
    monkeypatch.setattr(es_fence.fences, "find_fence", lambda _action: fence)
    monkeypatch.setattr(es_fence, "_resolve", lambda _name: None)
    monkeypatch.setattr(action, "run_command", lambda _line: {"rc": 0, "stdout": "10.0.0.2  STREAM es.test\r\n"})
    assert "es.test still leads to 10.0.0.2 (es2)" in action._report()["lines"][-1]


class Sites:
    """Runs es_fence where es4 has this fence, and es1 has a node from before it. ``asked``: the last calls."""

    def __init__(self, fence: t.Any, **variables: object) -> None:
        self.plan, self.asked = plan_sites(SECOND, **variables), list[t.Any]()
        self.looks = look_at(self.plan, ["es4"], fence) | look_at(self.plan, ["es1"])
        self.answer: dict[str, t.Any] = {"blocked": {}, "closed": [], "common_name": "site-b"}
        self.decision, self.hostvars = deciding(fence), dict[str, t.Any]()

    def _call(self, given: t.Any, **how: object) -> t.Any:
        work = json.loads(given["work"]) if "work" in given else {**given, **how}
        self.asked.append({key: value for key, value in work.items() if key != "directory"})
        return self.answer

    def run(self, state: str, host: str = "es4", *, check: bool = False, **arguments: object) -> t.Any:
        action: t.Any = es_fence.ActionModule.__new__(es_fence.ActionModule)
        action._task, self.asked = SimpleNamespace(args={"state": state, **arguments}, check_mode=check), []
        action.run_module, action.run_step = self._call, lambda _name, given, **how: self._call(given, **how)
        action.resolve, action.run_command = lambda value: value, lambda _line: self.answer
        action._find_needle = lambda _kind, path: path
        hostvars = {name: {"preflight_look": look} for name, look in self.looks.items()} | self.hostvars
        action.variables = {"inventory_hostname": host, "preflight_plan": self.plan, "hostvars": hostvars}
        action.variables |= {"ansible_play_hosts_all": list(self.looks), **hostvars.get(host, {}), **self.decision}
        return action.run_on_posix()

    def list_calls(self, state: str, host: str = "es4", *, check: bool = False) -> list[t.Any]:
        self.run(state, host, check=check)
        return self.asked


def test_a_decision_says_whether_the_fence_is_new_and_who_lacks_it() -> None:
    def decide(sites: Sites, **arguments: t.Any) -> tuple[object, ...]:
        found = sites.run("decided", **arguments)
        return found["is_new"], found["outside"], found["msg"].partition(":")[0], len(found["warnings"])

    assert decide(Sites(make_fence(), **INSECURE)) == (False, ["es1"], "The fence against es2, es3", 0)
    sites = Sites(None, **INSECURE)
    sites.looks["es5"] = {"deployed": {"nodes": [], "managers": []}}
    assert decide(sites, lost=["es1"], kind="network") == (True, ["es4"], "The fence against es1", 1)
    sites.looks = {"es5": sites.looks["es5"]}
    assert decide(sites) == (False, [], "", 0)


def test_a_name_is_chosen_only_with_the_key_of_the_ca(monkeypatch: pytest.MonkeyPatch) -> None:
    sites = Sites(None)
    sites.hostvars["es2"] = {"ansible_host": "10.9.0.2", "ansible_facts": {"default_ipv4": {"address": "10.8.0.2"}}}
    monkeypatch.setattr(es_fence, "has_authority_key", lambda _folder: False)
    with pytest.raises(TaskFailure, match="no-fence"):
        sites.run("decided", lost=["es2"])
    monkeypatch.setattr(es_fence, "has_authority_key", lambda _folder: True)
    assert sites.run("decided", lost=["es2"])["fence"]["against"] == {"es2": ["10.0.0.2", "10.9.0.2", "10.8.0.2"]}


def test_new_certificates_are_tried_before_the_stop_and_not_installed() -> None:
    sites = Sites(make_fence(name="site-b"))
    assert sites.list_calls("checked", "es1") == [{"check": True}, {"state": "checked"}]
    sites.answer = {"failed": True, "msg": "no key"}
    assert sites.list_calls("checked") == []
    with pytest.raises(TaskFailure, match="no key"):
        sites.run("checked", "es1")


def test_the_operators_certificate_is_read_only_for_a_fence_with_a_name() -> None:
    sites = Sites(make_fence(name="site-b"))
    machine, file = sites.plan["hosts"]["es1"], {"CertificateFile": "/a"}
    machine["certificates"] = None
    for options, path, password in (
        ({}, "", None),
        (file, "/a", ""),
        ({**file, "CertificatePassword": "secret"}, "/a", "secret"),
        ({**file, "CertificatePrivateKeyFile": "/key"}, "/a", None),
    ):
        machine["nodes"][0]["options"] = options
        assert sites.list_calls("checked", "es1") == [{"certificate": path, "password": password}]
    for fence, tls in ((None, sites.plan["tls"]), (make_fence(), sites.plan["tls"]), (make_fence(name="site-b"), None)):
        sites.decision, sites.plan["tls"] = deciding(fence), tls
        assert sites.list_calls("checked", "es1") == []


def test_only_a_new_fence_may_rely_on_another_firewall_instead_of_its_rules() -> None:
    sites = Sites(make_fence(kind="firewall"))
    sites.answer = {"blocked": {"10.0.0.1": 1}}
    for is_new in (True, False):
        with pytest.raises(TaskFailure, match="no-fence") as raised:
            sites.run("checked")
        assert ("fence=network" in str(raised.value)) == is_new
        sites.decision = {}
    assert Sites(make_fence(kind="firewall", against={})).list_calls("checked") == []


def test_other_playbooks_and_dry_runs_never_ask_to_open_the_fence(held: set[str]) -> None:
    held.add("es1")
    sites = Sites(fence := make_fence(kind="firewall"))
    assert sites.list_calls("present", check=True) == [{"fence": fence}]
    sites.decision = {}
    assert sites.list_calls("present") == [{"fence": fence}]
    assert (sites.list_calls("read"), sites.list_calls("absent")) == ([{}], [{"fence": None}])
    assert Sites(None).list_calls("present", "es5") == [{"state": "read"}]


def test_the_fence_is_opened_for_all_addresses_of_a_returning_machine_and_for_no_lost_one(held: set[str]) -> None:
    held.add("es1")
    sites = Sites(fence := make_fence(against={"es1": ["10.9.0.1"], "es2": ["10.0.0.2"]}))
    sites.answer["blocked"], sites.looks["es4"]["deployed"]["nodes"][0]["running"] = {"10.0.0.1": 0}, True
    assert sites.list_calls("present") == [{"addresses": ["10.0.0.1", "10.9.0.1"]}, {"fence": fence}]


@pytest.mark.parametrize(
    ("kind", "is_running", "is_asked"), [("network", True, True), ("network", False, False), ("port", True, False)]
)
def test_a_machine_that_returns_through_a_firewall_must_reach_the_running_nodes(
    held: set[str], kind: str, is_running: bool, is_asked: bool
) -> None:
    held.add("es1")
    sites = Sites(make_fence(kind=kind))
    for look in sites.looks.values():
        look["deployed"]["nodes"][0]["running"] = is_running
    assert sites.list_calls("present", "es1")[1:-1] == [{"peers": ["10.0.0.4:2113"]}] * is_asked


def test_names_are_reported_only_while_a_machine_is_kept_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_fence.names, "lookup", MagicMock(side_effect=[["10.0.0.1"], OSError(), OSError()]))
    sites = Sites(make_fence(), discovery="dns", cluster_dns="es.test")
    for code, words in ((0, "leads to 10.0.0.1"), (0, "leads to 10.0.0.2"), (2, "cannot be resolved")):
        sites.answer = {"rc": code, "stdout": "\n10.0.0.2 STREAM\n"}
        assert words in sites.run("reported")["lines"][-1]
    for fence in (None, make_fence(against={})):
        sites.decision = deciding(fence)
        assert sites.run("reported")["lines"] == []
