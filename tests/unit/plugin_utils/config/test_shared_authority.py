# SPDX-License-Identifier: GPL-3.0-or-later
"""Two clusters of one project do not accept each other's certificates unnoticed."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from cryptography.hazmat.primitives.asymmetric import rsa

from ansible_collections.eventstore.cluster.plugins.filter.es_plan import es_plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import make_authority
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.shared_authority import SharedAuthority
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import certificates as steps
from tests.doubles.certificates import rsa_key
from tests.doubles.steps import make_task

ROOT = Path(__file__).parents[4]
EXAMPLE = ROOT / "examples/two_clusters"
CHECK = SharedAuthority(lambda _kind, path: os.path.abspath(path), lambda path: Path(path).read_bytes()).check
OWN_NAME = {"eventstore_database_options": {"CertificateReservedNodeCommonName": "staging-node"}}


@pytest.fixture(autouse=True)
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    key = rsa_key()  # a new key for each CA would take most of the time
    monkeypatch.setattr(rsa, "generate_private_key", lambda *_size: key)


def make_inventory(**of_staging: object) -> dict[str, t.Any]:
    common = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds", "eventstore_int_ip": "10.0.0.1"}
    return {
        "web": {"eventstore_version": "26.0.4"},
        "orders": {**common, "eventstore_cluster_name": "orders"},
        "staging": {**common, "eventstore_cluster_name": "staging", **of_staging},
    }


def check(host: str, inventory: dict[str, t.Any]) -> str:
    problems = CHECK(plan({host: inventory[host]}), inventory)
    return "".join(f"{problem.code}: {problem.text} {problem.hint}" for problem in problems)


def write_company_ca() -> certificates.Pair:
    pair = certificates.create_authority("Example Root CA")
    Path("certificates/ca").mkdir(parents=True)
    Path("certificates/ca/ca.crt").write_text(pair.certificate)
    return pair


def test_both_clusters_are_warned_and_the_owner_keeps_its_ca() -> None:
    make_authority("certificates", "orders", is_dry_run=False)
    for host, other in (("orders", "staging"), ("staging", "orders")):
        said = check(host, make_inventory())
        assert said.startswith(f"authority-shared: {host} shares this CA")
        assert f"certificates with {other}, so" in said
        assert "`eventstore_certificates: certificates/staging`" in said


def test_the_name_of_the_ca_reveals_a_cluster_of_another_inventory() -> None:
    make_authority("certificates", "orders", is_dry_run=False)
    inventory = make_inventory()
    assert "with orders" in check("staging", {"staging": inventory["staging"]})
    assert check("orders", {"orders": inventory["orders"]}) == ""
    assert check("staging", {"staging": {**inventory["staging"], **OWN_NAME}}) == ""


def test_a_long_name_is_not_taken_for_another_cluster() -> None:
    make_authority("certificates", "s" * 60, is_dry_run=False)
    assert check("staging", {"staging": make_inventory(eventstore_cluster_name="s" * 60)["staging"]}) == ""


def test_a_supplied_ca_is_shared_also_as_a_copy() -> None:
    write_company_ca()
    assert "with orders" in check("staging", make_inventory())
    shutil.copytree("certificates", "copy")
    assert "with orders" in check("staging", make_inventory(eventstore_certificates="copy"))


@pytest.mark.parametrize(("name", "is_shared"), [("orders-node", True), ("staging-node", False)])
def test_supplied_certificates_are_compared_by_their_common_names(name: str, is_shared: bool) -> None:
    (root,) = certificates.certificates(write_company_ca().certificate.encode())
    for host, common_name in (("orders", "orders-node"), ("staging", name)):
        Path("certificates", host).mkdir()
        pair = certificates.sign(root, rsa_key(), ["10.0.0.1"], common_name)
        Path("certificates", host, "node.crt").write_text(pair.certificate)
    assert bool(check("staging", make_inventory())) == is_shared


@pytest.mark.parametrize(
    "of_staging",
    [
        OWN_NAME,
        {"eventstore_tls": "insecure"},
        {"eventstore_version": "5.0.11"},
        {"eventstore_certificates": "elsewhere"},
        {"eventstore_database_options": {"CertificateFile": "/etc/node.crt"}},
    ],
)
def test_a_cluster_without_such_certificates_is_no_danger(of_staging: dict[str, object]) -> None:
    make_authority("certificates", "orders", is_dry_run=False)
    assert check("orders", make_inventory(**of_staging)) == ""


def test_the_advice_ends_the_warning_for_both_clusters() -> None:
    make_authority("certificates", "orders", is_dry_run=False)
    setting, copy = re.findall(r"`([^`]+)`", check("staging", make_inventory()))[:2]
    inventory = make_inventory(**yaml.safe_load(setting))
    subprocess.run(["/bin/sh", "-c", copy], check=True)
    assert make_authority("certificates/staging", "staging", is_dry_run=False)["changed"]
    assert check("staging", inventory) == ""
    assert "with staging" in check("orders", inventory)
    Path("certificates/staging/ca/shared.crt").unlink()
    assert check("orders", inventory) == ""


@pytest.mark.parametrize("step", [steps.check, steps.examine])
def test_the_task_warns_although_it_signs_nothing(step, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    make_authority("certificates", "orders", is_dry_run=False)
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(steps.node_certificates.fences, "find_fence", lambda _action: None)
    monkeypatch.setattr(steps.node_certificates, "examine", lambda _action: None)
    inventory = make_inventory()
    made = plan({"staging": inventory["staging"]})
    task = make_task({"inventory_hostname": "staging", "preflight_plan": made, "hostvars": inventory})
    monkeypatch.setattr(task, "_find_needle", lambda _kind, path: path)
    monkeypatch.setattr(task, "read_file", lambda path: Path(path).read_bytes())
    (warning,) = step(task)["warnings"]
    assert "authority-shared" in warning


def test_each_wrapper_of_the_example_plans_one_cluster_with_a_ca_of_its_own(tmp_path: Path) -> None:
    loader = DataLoader()
    inventory = InventoryManager(loader, [shutil.copy(EXAMPLE / "hosts.yml", tmp_path)])
    hostvars = HostVars(inventory, VariableManager(loader, inventory), loader)
    plans = []
    for name in ("production", "staging"):
        (play,) = yaml.safe_load((EXAMPLE / f"deploy_{name}.yml").read_text())
        made = es_plan(inventory.get_groups_dict()[play["vars"]["eventstore_inventory_group"]], hostvars)
        assert made["problems"] == []
        assert make_authority(made["tls"]["ca"].removesuffix("/ca"), made["cluster_name"], is_dry_run=False)["changed"]
        plans.append(made)
    assert [CHECK(made, hostvars) for made in plans] == [[], []]
