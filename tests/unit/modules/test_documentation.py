# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of each plugin says whether it is meant for users' own plays."""

from __future__ import annotations

import functools
import re
import typing as t
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[3]
KINDS = ("modules", "filter", "lookup", "inventory")
PLUGINS = sorted(path for kind in KINDS for path in ROOT.glob(f"plugins/{kind}/**/*.py"))
FOR_USERS = {
    "es_backup",
    "es_canary",
    "es_config",
    "es_connection_info",
    "es_default_acl",
    "es_distribution",
    "es_gossip_facts",
    "es_manager",
    "es_master",
    "es_plan",
    "es_problems",
    "es_projection",
    "es_scavenge",
    "es_service",
    "es_subscription",
    "es_urlacl",
    "es_user",
    "es_watchdog",
    "gossip",
}
Spec = dict[str, t.Any]


@functools.cache
def read_block(path: Path, name: str) -> Spec:
    block = re.search(rf'^{name} = r"""\n(.*?)^"""', path.read_text("utf-8"), re.MULTILINE | re.DOTALL)
    return dict(yaml.load(block[1], yaml.CSafeLoader)) if block else {}


@pytest.mark.parametrize("path", PLUGINS, ids=lambda path: path.stem)
def test_a_plugin_that_is_not_for_the_plays_of_users_says_so(path: Path) -> None:
    is_internal = read_block(path, "DOCUMENTATION")["short_description"].startswith("Internal - ")
    assert is_internal == (path.stem not in FOR_USERS)


def list_internal_options(options: Spec) -> list[str]:
    names = [name for name, option in options.items() if "".join(option.get("description", "")).startswith("Internal")]
    return names + [name for option in options.values() for name in list_internal_options(option.get("suboptions", {}))]


@pytest.mark.parametrize("module", ["es_config", "es_watchdog", "es_urlacl", "es_service", "es_gossip_facts"])
def test_the_five_modules_show_no_internal_option(module: str) -> None:
    """The exception carries all those of es_service: ansible-test requires that a module documents what it accepts."""
    options = read_block(ROOT / f"plugins/modules/{module}.py", "DOCUMENTATION")["options"]
    assert list_internal_options(options) == (["internal"] if module == "es_service" else [])
