# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks that write certificates and files keep the fence; its steps check a host before it gets one."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible import constants
from cryptography import x509

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.placement import (
    Examination,
    Replacement,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import (
    Certificates,
    read_leaf_name,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.host_work import Difference
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.record import OPTION
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import fence as fences
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import certificates, deploy, node_certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import fence as steps
from tests.doubles.certificates import authority, leaf, rsa_key
from tests.doubles.sites import FIRST, SECOND, choose, look_at, plan_sites, promote
from tests.doubles.steps import make_task
from tests.unit.module_utils.deploy.fence.test_fence import make_fence, plan_once  # noqa: F401  # a fixture

INSECURE = {"tls": "insecure"}
Calls = list[tuple[str, t.Any]]


@pytest.fixture(autouse=True)
def held(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> set[str]:
    """The hosts whose nodes this run holds."""
    hosts: set[str] = set()
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    for module in (steps, fences):
        monkeypatch.setattr(module, "find_hold_owner", lambda host: "me" if host in hosts else "")
    return hosts


def decide(decision: fences.Decision | None) -> None:
    notes.keep(fences.DECISION, decision)  # type: ignore[misc] # None stands for no note


def deciding(fence: t.Any) -> dict[str, t.Any]:
    return {"decision": fences.Decision(fence, is_new=True)}


class Host:
    """Stands in for the modules and functions on a host. ``answer``: by function."""

    def __init__(self, answer: t.Any = None) -> None:
        changes = {"replace_record": Difference(True, "", ""), "replace": Replacement(False, None, {})}
        self.answer: dict[str, t.Any] = {**changes, **(answer or {})}
        self.calls = Calls()

    def run_module(self, name: str, given: t.Any, **_how: object) -> t.Any:
        self.calls.append((name, given))
        return {}

    def call(self, _action: object, function: t.Any, *arguments: object, **keywords: object) -> t.Any:
        self.calls.append((function.__name__, [*arguments, *(keywords[key] for key in keywords if key != "check")]))
        return self.answer[function.__name__]

    def run(self, work: t.Any, arguments: t.Any, variables: t.Any, *, check: bool = False) -> t.Any:
        action: t.Any = make_task(variables, check=check)
        action.run_step, action._task.diff = self.run_module, False
        action._find_needle, action.read_file = lambda _kind, path: path, lambda path: Path(path).read_bytes()
        action.run_command = lambda _line: self.answer
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(host_calls, "call", self.call)
            self.passed_on = action.passed_on
            return work(action, **arguments)


def collect_variables(host: str, plan: t.Any, looks: t.Any, **more: object) -> dict[str, t.Any]:
    hostvars = {name: {"preflight_look": look} for name, look in looks.items()}
    variables = {"inventory_hostname": host, "preflight_plan": plan, "hostvars": hostvars, **more}
    return {**variables, "ansible_play_hosts_all": list(looks), **hostvars.get(host, {})}


def run(work: t.Any, arguments: t.Any, host: str, plan: t.Any, looks: t.Any, answer: t.Any = None, **more) -> Calls:
    """Run a step on a host, and return what it calls there."""
    double = Host(answer)
    decide(more.pop("decision", None))
    double.run(work, arguments, collect_variables(host, plan, looks, **more))
    return double.calls


def refuse(*given: t.Any, **more: t.Any) -> str:
    with pytest.raises(TaskFailure) as raised:
        run(*given, **more)
    return str(raised.value)


def test_files_get_the_name_and_a_new_machine_gets_the_record_first():
    plan, fence, looks = promote()
    ((name, given),) = run(deploy.write_files, {}, "es4", plan, looks)
    assert (name, given["files"][0]["options"][OPTION]) == ("es_config", fence["name"])
    looks["es1"] = {"deployed": {"nodes": [], "managers": []}}
    record, files = run(deploy.write_files, {}, "es1", plan, looks)
    assert (record[0], files[1]["files"][0]["options"][OPTION]) == ("replace_record", fence["name"])


def test_a_play_that_has_not_checked_the_machines_asks_for_the_fence():
    plan, fence, _looks = promote()
    _asked, files = run(deploy.write_files, {}, "es4", plan, {}, {"read_record": fence})
    assert files[1]["files"][0]["options"][OPTION] == fence["name"]
    fence = promote(INSECURE, {**INSECURE, "node_port": 2114})[1]
    assert "fence-lost" in refuse(
        deploy.write_files, {}, "es4", plan_sites(SECOND, **INSECURE), {}, {"read_record": fence}
    )


@pytest.mark.parametrize(
    ("plugin", "arguments"), [(deploy.write_files, {}), (certificates.install, {}), (steps.write, {})]
)
@pytest.mark.parametrize(("is_promote", "is_held"), [(False, True), (True, False)])
def test_an_old_node_gets_nothing_unless_promote_holds_it(held, plugin, arguments, is_promote, is_held):
    plan, fence, looks = promote()
    looks |= look_at(plan_sites(FIRST), FIRST)
    held.update(FIRST if is_held else ())
    assert "outside-fence: es1" in refuse(
        plugin, arguments, "es1", plan, looks, **(deciding(fence) if is_promote else {})
    )


def test_a_machine_that_joins_a_side_without_a_fence_loses_its_record(held):
    looks = promote()[2]
    held.update(SECOND)
    calls = run(steps.write, {}, "es4", plan_sites(FIRST), looks, {"count_rules": {}}, **deciding(None))
    assert calls[-1][1] == ["/etc/eventstore", None]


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


def having(bundle: str) -> dict[str, Examination]:
    return {"examine": Examination(None, Certificates({}, bundle), "", bool(bundle), {})}


NOTHING_THERE = having("")


@pytest.mark.parametrize(("keeps", "owner"), [(True, "deployed"), (False, "eventstore")])
def test_a_renewal_gives_the_certificates_to_the_deployed_account(folder, keeps, owner):
    plan = plan_sites(FIRST, certificates=str(folder))
    looks = look_at(plan, FIRST)
    looks["es1"]["deployed"]["account"] = {"owner": "deployed", "group": None}
    installed = run(
        node_certificates.install,
        {"order": node_certificates.Order(is_renewal=keeps), "check": False},
        "es1",
        plan,
        looks,
        NOTHING_THERE,
    )[-1][1]
    assert installed[0].owner == owner


def test_an_older_folder_is_refused_or_signed_anew(folder):
    given = {"certificates": str(folder)}
    plan, fence, looks = promote(given, given)
    assert "es4, es5, es6 do not have the common name" in refuse(certificates.install, {}, "es4", plan, looks)
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    installed = run(certificates.install, {}, "es4", plan, looks, NOTHING_THERE)[-1][1]
    assert read_leaf_name(installed[1].certificates.bundle) == fence["name"]
    assert [peer["name"] for peer in installed[0].peers] == ["es5/database", "es6/database"]

    # With the fence given up, its certificate is not kept for being valid.
    there = having(installed[1].certificates.bundle)
    for host in (*FIRST, *SECOND):
        (folder / host / "node.crt").unlink()
    again = run(certificates.install, {}, "es4", plan, look_at(plan, FIRST + SECOND), there)[-1][1]
    assert read_leaf_name(again[1].certificates.bundle) == "eventstoredb-node"


@pytest.mark.parametrize("is_in_folder", [True, False])
def test_the_certificate_of_a_fence_keeps_the_names_that_clients_use(folder: Path, is_in_folder: bool) -> None:
    names = ("10.0.0.4", "orders.example.org", "*.db.example.org", "10.9.9.9")
    own = leaf(*names, key=rsa_key(1)).certificate_pem
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    if is_in_folder:
        (folder / "es4/node.crt").write_bytes(own)
    there = having("" if is_in_folder else own.decode())
    plan, _fence, looks = promote({"certificates": str(folder)}, {"certificates": str(folder)})
    signed = run(certificates.install, {}, "es4", plan, looks, there)[-1][1][1].certificates.bundle
    extensions = x509.load_pem_x509_certificate(signed.encode()).extensions
    found = extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert {str(name.value) for name in found} == {*names, "es4"}


def test_a_host_name_that_is_only_the_common_name_is_kept_too(folder: Path) -> None:
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    (folder / "es4/node.crt").write_bytes(leaf("10.0.0.4", common_name="orders.example.org").certificate_pem)
    plan, _fence, looks = promote({"certificates": str(folder)}, {"certificates": str(folder)})
    signed = run(certificates.install, {}, "es4", plan, looks, NOTHING_THERE)[-1][1][1].certificates.bundle
    extensions = x509.load_pem_x509_certificate(signed.encode()).extensions
    assert x509.DNSName("orders.example.org") in extensions.get_extension_for_class(x509.SubjectAlternativeName).value


@pytest.mark.parametrize("issuer", [authority(), authority("corporate")], ids=["same", "other"])
def test_a_fence_warns_if_it_changes_the_ca(folder: Path, issuer: t.Any) -> None:
    (folder / "ca/ca.key").write_bytes(authority().key_pem())
    (folder / "es4/node.crt").write_bytes(leaf("10.0.0.4", signer=issuer).certificate_pem)
    plan, fence, _looks = promote({"certificates": str(folder)}, {"certificates": str(folder)})
    problems = node_certificates.Folder(str(folder), plan, lambda path: Path(path).read_bytes(), fence).problems()
    assert ("authority-changes" in [problem.code for problem in problems]) == (issuer != authority())


def test_no_common_name_changes_while_a_second_site_is_not_seen(folder):
    plan = plan_sites(FIRST, certificates=str(folder))
    assert "outside-fence" in refuse(certificates.install, {}, "es1", plan, look_at(plan, FIRST, common_name="old"))
    assert run(certificates.install, {}, "es1", plan, look_at(plan, FIRST + SECOND, common_name="old"))
    assert run(certificates.install, {}, "es1", plan, look_at(plan, FIRST))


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
    given = (steps.check, {}, "es4", plan, looks)
    decided = deciding(choose(plan, looks))
    assert "expected the common name site-b in /tls/a.crt, found a" in refuse(
        *given, {"read_common_name": "a"}, **decided
    )
    assert len(run(*given, {"read_common_name": "site-b"}, **decided)) == 1


def test_each_machine_needs_the_rules_also_a_new_one():
    plan, looks = plan_sites(SECOND, **INSECURE), look_at(plan_sites(FIRST, **INSECURE), SECOND)
    fence = choose(plan, looks, kind="firewall")
    given, half = (steps.check, {}, "es4", plan, looks), {"count_rules": {"10.0.0.1": 2, "10.0.0.2": 1}}
    assert "on es4 `iptables -I INPUT -s 10.0.0.2 -j DROP;" in refuse(*given, half, **deciding(fence))
    assert run(*given, {"count_rules": {"10.0.0.1": 2}}, **deciding(fence))
    looks = look_at(plan, SECOND[:2], fence) | {"es6": {"deployed": {"nodes": [], "managers": []}}}
    assert "no-fence: es6" in refuse(steps.write, {}, "es6", plan, looks, half)


@pytest.mark.parametrize(
    ("kind", "host", "answer", "advice"),
    [
        ("firewall", "es4", {"count_rules": {"10.0.0.1": 2}}, "iptables -D INPUT -s 10.0.0.1"),
        ("network", "es1", {"count_rules": {}, "list_closed": ["10.0.0.4:2113"]}, "of the network for es1, es2, es3"),
    ],
)
def test_the_operator_is_told_to_open_a_firewall_only_when_all_old_nodes_are_held(held, kind, host, answer, advice):
    before, plan = plan_sites(FIRST, **INSECURE), plan_sites(SECOND, **INSECURE)
    looks = look_at(plan, SECOND, choose(plan, look_at(before, SECOND), kind=kind)) | look_at(before, FIRST)
    looks["es4"]["deployed"]["nodes"][0]["running"] = True
    given = (steps.write, {}, host, plan, looks, answer)
    decided = deciding(choose(plan, looks, lost=()))
    held.update(FIRST[::2])
    assert run(*given, **decided)
    held.update(FIRST)
    assert advice in refuse(*given, **decided)


def test_a_name_that_only_the_machines_can_resolve_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    given = {"discovery": "dns", "cluster_dns": "es.test"}
    sites = Sites(promote(given, given)[1], **given)
    monkeypatch.setattr(steps, "_resolve", lambda _name: None)
    sites.answer = {"rc": 0, "stdout": "10.0.0.2  STREAM es.test\r\n"}
    assert "es.test still leads to 10.0.0.2 (es2)" in sites.run(steps.describe)[-1]


class Sites:
    """Runs a step where es4 has this fence, and es1 has a node from before it. ``asked``: the last calls."""

    def __init__(self, fence: t.Any, **variables: object) -> None:
        self.plan, self.asked = plan_sites(SECOND, **variables), Calls()
        self.looks = look_at(self.plan, ["es4"], fence) | look_at(self.plan, ["es1"])
        self.answer: dict[str, t.Any] = {"count_rules": {}, "list_closed": [], "read_common_name": "site-b"}
        self.hostvars, self.options = dict[str, t.Any](), dict[str, t.Any]()
        decide(fences.Decision(fence, is_new=True))

    def run(self, step: t.Any, host: str = "es4", *, check: bool = False, **arguments: object) -> t.Any:
        double, variables = Host(self.answer), collect_variables(host, self.plan, self.looks, **self.options)
        self.asked = double.calls
        variables["hostvars"] |= self.hostvars
        result = double.run(step, arguments, variables, check=check)
        self.warnings = double.passed_on.get("warnings", [])
        return result

    def list_calls(self, step: t.Any, host: str = "es4", *, check: bool = False) -> Calls:
        self.run(step, host, check=check)
        return self.asked


def writing(fence: object) -> tuple[str, t.Any]:
    return "replace_record", ["/etc/eventstore", fence]


def test_a_decision_says_whether_the_fence_is_new() -> None:
    def choose_for(sites: Sites, **arguments: t.Any) -> tuple[object, ...]:
        found = sites.run(steps.choose, **arguments)
        return notes.need(fences.DECISION).is_new, found["msg"].partition(":")[0], len(found["warnings"])

    assert choose_for(Sites(make_fence(), **INSECURE)) == (False, "The fence against es2, es3", 0)
    sites = Sites(None, **INSECURE)
    sites.looks["es5"], sites.options["fence"] = {"deployed": {"nodes": [], "managers": []}}, "network"
    assert choose_for(sites, lost=["es1"]) == (True, "The fence against es1", 1)
    sites.looks, sites.options = {"es5": sites.looks["es5"]}, {}
    assert choose_for(sites) == (False, "", 0)


def test_an_unknown_kind_of_fence_is_refused() -> None:
    sites = Sites(None, **INSECURE)
    sites.options["fence"] = "port"
    with pytest.raises(ConfigError, match="expected one of firewall, network"):
        sites.run(steps.choose, lost=["es1"])


def test_a_name_is_chosen_only_with_the_key_of_the_ca(monkeypatch: pytest.MonkeyPatch) -> None:
    sites = Sites(None)
    sites.hostvars["es2"] = {"ansible_host": "10.9.0.2", "ansible_facts": {"default_ipv4": {"address": "10.8.0.2"}}}
    monkeypatch.setattr(steps, "has_authority_key", lambda _folder: False)
    with pytest.raises(TaskFailure, match="no-fence"):
        sites.run(steps.choose, lost=["es2"])
    monkeypatch.setattr(steps, "has_authority_key", lambda _folder: True)
    sites.run(steps.choose, lost=["es2"])
    fence = notes.need(fences.DECISION).fence
    assert fence
    assert fence["against"] == {"es2": ["10.0.0.2", "10.9.0.2", "10.8.0.2"]}


def test_new_certificates_are_tried_before_the_stop_and_not_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_certificates, "install", install := MagicMock())
    monkeypatch.setattr(node_certificates, "check_folder", lambda _task: node_certificates.Checked(["expires"], []))
    sites = Sites(make_fence(name="site-b"))
    sites.run(steps.check, "es1")
    assert (sites.warnings, install.call_args.kwargs) == (["expires"], {"check": True})
    install.side_effect = ModuleFailed({"failed": True, "msg": "no key"})
    assert sites.list_calls(steps.check) == []
    with pytest.raises(ModuleFailed, match="no key"):
        sites.run(steps.check, "es1")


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
        assert sites.list_calls(steps.check, "es1") == [("read_common_name", [path, password])]
    for fence, tls in ((None, sites.plan["tls"]), (make_fence(), sites.plan["tls"]), (make_fence(name="site-b"), None)):
        decide(fences.Decision(fence, is_new=True))
        sites.plan["tls"] = tls
        assert sites.list_calls(steps.check, "es1") == []


def test_only_a_new_fence_may_rely_on_another_firewall_instead_of_its_rules() -> None:
    sites = Sites(make_fence(kind="firewall"))
    sites.answer = {"count_rules": {"10.0.0.1": 1}}
    for is_new in (True, False):
        with pytest.raises(TaskFailure, match="no-fence") as raised:
            sites.run(steps.check)
        assert ("fence=network" in str(raised.value)) == is_new
        decide(None)
    assert Sites(make_fence(kind="firewall", against={})).list_calls(steps.check) == []


def test_other_playbooks_and_dry_runs_never_ask_to_open_the_fence(held: set[str]) -> None:
    held.add("es1")
    sites = Sites(fence := make_fence(kind="firewall"))
    assert sites.list_calls(steps.write, check=True) == [writing(fence)]
    decide(None)
    assert sites.list_calls(steps.write) == [writing(fence)]
    sites.answer["read_record"] = None
    assert sites.list_calls(steps.write, "es5") == [("read_record", ["/etc/eventstore"])]


def test_the_record_is_removed_unless_it_is_known_to_be_absent() -> None:
    sites = Sites(make_fence())
    sites.looks["es1"]["deployed"].pop("fence", None)
    assert [sites.list_calls(steps.remove, host) for host in ("es4", "es5", "es1")] == [*[[writing(None)]] * 2, []]


def test_the_fence_is_opened_for_all_addresses_of_a_returning_machine_and_for_no_lost_one(held: set[str]) -> None:
    held.add("es1")
    sites = Sites(fence := make_fence(against={"es1": ["10.9.0.1"], "es2": ["10.0.0.2"]}))
    sites.answer["count_rules"], sites.looks["es4"]["deployed"]["nodes"][0]["running"] = {"10.0.0.1": 0}, True
    assert sites.list_calls(steps.write) == [("count_rules", [["10.0.0.1", "10.9.0.1"]]), writing(fence)]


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
    assert sites.list_calls(steps.write, "es1")[1:-1] == [("list_closed", [["10.0.0.4:2113"]])] * is_asked


def test_names_are_reported_only_while_a_machine_is_kept_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(steps.names, "lookup", MagicMock(side_effect=[["10.0.0.1"], OSError(), OSError()]))
    sites = Sites(make_fence(), discovery="dns", cluster_dns="es.test")
    for code, words in ((0, "leads to 10.0.0.1"), (0, "leads to 10.0.0.2"), (2, "cannot be resolved")):
        sites.answer = {"rc": code, "stdout": "\n10.0.0.2 STREAM\n"}
        assert words in sites.run(steps.describe)[-1]
    for fence in (None, make_fence(against={})):
        decide(fences.Decision(fence, is_new=True))
        assert sites.run(steps.describe) == []
