# SPDX-License-Identifier: GPL-3.0-or-later
"""What a new user copies: the inventories of README and the guides, the sample, the dashboard."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import textwrap
import typing as t
from collections import Counter
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import Version
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import support
from tests.plays.reader import Chapter

ROOT = Path(__file__).resolve().parents[2]
SAMPLE = ROOT / "examples/production"
CHECKSUM = "sha256:" + "0" * 64
DEPLOY = "docs/docsite/rst/deploy.rst"


def read_inventories(name: str) -> list[dict[str, t.Any]]:
    """The variables of each whole inventory with a version in a document, in their order."""
    text = (ROOT / name).read_text("utf-8").replace("sha256:…", CHECKSUM)
    blocks = re.findall(r"^( *)(eventstore:\n(?:\1 +\S.*\n)+)", text, re.MULTILINE)
    found = [yaml.safe_load(textwrap.dedent(indent + block))["eventstore"]["vars"] for indent, block in blocks]
    return [variables for variables in found if "eventstore_version" in variables]


def read_sample() -> dict[str, t.Any]:
    text = (SAMPLE / "group_vars/eventstore/cluster.yml").read_text("utf-8")
    return t.cast("dict[str, t.Any]", yaml.safe_load(text.replace("{{ inventory_dir }}", "/production")))


def list_problems(variables: dict[str, t.Any]) -> list[t.Any]:
    return plan({f"es{n}": {"ansible_host": f"192.168.1.1{n}", **variables} for n in (1, 2, 3)})["problems"]


@pytest.mark.parametrize("name", ["README.md", DEPLOY, "docs/docsite/rst/manager-nodes.rst"])
def test_each_inventory_of_a_document_is_planned_and_has_a_name(name: str) -> None:
    inventories = read_inventories(name)
    assert inventories
    for variables in inventories:
        assert (list_problems(variables), "eventstore_cluster_name" in variables) == ([], True)


@pytest.mark.parametrize("variables", [read_inventories(DEPLOY)[0], read_sample()])
def test_the_version_for_a_new_project_is_supported_and_has_no_avoidable_defect(variables) -> None:
    version = variables["eventstore_version"]
    assert version.rpartition(".")[0] in support.LONG_TERM
    (problem,) = support.check_vendor_support([version], support.READ)
    assert "secondary index" in problem.text  # no long-term release is known to fix it
    assert "Upgrade" not in problem.hint


def test_the_sample_is_planned_with_its_jobs_and_its_exporter() -> None:
    variables = read_sample()
    assert list_problems(variables) == []
    assert all(variables[f"eventstore_{name}"] for name in ("backup_schedule", "scavenge_schedule", "exporter_port"))


def test_git_takes_no_copy_of_the_database_and_no_package_from_the_sample() -> None:
    ignored = (SAMPLE / ".gitignore").read_text().splitlines()
    variables = read_sample()
    for name in ("eventstore_backup_fetch", "eventstore_archive"):
        assert f"/{Path(variables[name]).parts[2]}/" in ignored


def test_the_guide_leads_from_the_installation_to_a_changed_password() -> None:
    text = "".join((ROOT / name).read_text("utf-8") for name in ("docs/docsite/rst/install.rst", DEPLOY))
    commands = re.findall(r"^ +\$ (ansible-galaxy|ansible-playbook (?!\S+remove)\S+)", text, re.MULTILINE)
    steps = list(dict.fromkeys(command.rpartition(".")[2] for command in commands))
    assert steps[:3] == ["ansible-galaxy", "site", "users"]


def test_the_variables_of_the_chapters_add_up_to_one_inventory() -> None:
    names = []
    for chapter in ("install", "deploy", "daily-operation"):
        text = (ROOT / f"docs/docsite/rst/{chapter}.rst").read_text("utf-8")
        names += re.findall(r"^ +((?:eventstore|ansible)_\w+):", text, re.MULTILINE)
    backup = Chapter("backup")
    for words in ("eventstore_backup_repository", "eventstore_backup_drill_dir"):
        names += yaml.safe_load(backup.take(words))
    assert {"eventstore_version", "eventstore_backup_drill_dir", "ansible_pipelining"} <= set(names)
    assert [name for name, count in Counter(names).items() if count > 1] == []


def test_the_dashboard_has_the_words_of_the_guides() -> None:
    panels = json.loads((ROOT / "examples/grafana/eventstore.json").read_text())["panels"]
    texts = [panel.get(key, "") for panel in panels for key in ("title", "description")]
    assert [text for text in texts if re.search("master|slave", text, re.IGNORECASE)] == []


def test_the_site_lists_the_playbooks_of_the_table() -> None:
    subprocess.run([sys.executable, ROOT / "scripts/generate/playbooks.py", "--check"], check=True)


def test_the_layouts_of_the_vendors_guide_are_planned() -> None:
    page = "docs/docsite/rst/manager-nodes.rst"
    blocks = re.findall(r"^    hosts:\n(?:      .*\n)+", (ROOT / page).read_text("utf-8"), re.MULTILINE)
    variables = read_inventories(page)[0]
    several_nodes, two_interfaces = (yaml.safe_load(block)["hosts"] for block in blocks)
    for hosts in (several_nodes, two_interfaces):
        assert plan({name: variables | own for name, own in hosts.items()})["problems"] == []


def test_no_printed_inventory_deploys_a_version_with_an_advisory() -> None:
    """The vendor's old cluster needs no exception, because the table has no advisory for 5.x or earlier."""
    printed = set()
    for pattern in ("README.md", "docs/**/*.rst", "examples/**/*.yml", "examples/**/*.md", "roles/*/README.md"):
        for path in ROOT.glob(pattern):
            versions = re.findall(r"""eventstore_version[:=] *["']?(\d+\.\d+\.\d+)""", path.read_text("utf-8"))
            printed.update((path.relative_to(ROOT).as_posix(), version) for version in versions)
    assert (DEPLOY, read_inventories(DEPLOY)[0]["eventstore_version"]) in printed
    for defect in support.DEFECTS:
        if defect.is_advisory:
            assert [name for name, version in printed if defect.affects(Version.parse(version))] == [], defect.text
