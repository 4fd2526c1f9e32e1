# SPDX-License-Identifier: GPL-3.0-or-later
"""Record the public names for a release: those of the modules, the roles and the playbooks, with their options."""

from __future__ import annotations

import json
import subprocess
import sys
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "collections"))

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks import table  # noqa: E402

RECORD = ROOT / "tests/unit/promises/public_names.yml"
HEAD = """\
# SPDX-License-Identifier: GPL-3.0-or-later
# The public names of the last release. Written by scripts/generate/public_names.py.
---
"""
# Such as "module es_config", "role services write" or "playbook site" -> the names of its options.
Names = dict[str, list[str]]


def list_names() -> Names:
    names = {f"playbook {name}": sorted(rules.options) for name, rules in table.PLAYBOOKS.items()}
    for name, spec in _read_module_specs().items():
        names[f"module {name}"] = sorted(_list_options(spec))
    for path in ROOT.glob("roles/*/meta/argument_specs.yml"):
        role = path.parents[1].name
        for entry, spec in yaml.safe_load(path.read_text(encoding="utf-8"))["argument_specs"].items():
            names[f"role {role} {entry}"] = sorted(_list_options(spec))
    return names


def _read_module_specs() -> dict[str, t.Any]:
    """Ask ansible-doc, which adds the options of the documentation's fragments."""
    modules = [f"eventstore.cluster.{path.stem}" for path in ROOT.glob("plugins/modules/es_*.py")]
    command = [sys.executable, "-m", "ansible.cli.doc", "--json", *modules]
    shown = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, check=True).stdout
    pages = {name.rpartition(".")[2]: page["doc"] for name, page in json.loads(shown).items()}
    return {name: page for name, page in pages.items() if not page["short_description"].startswith("Internal")}


def _list_options(spec: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    for name, option in (spec.get("options") or spec.get("suboptions") or {}).items():
        if not "".join(option.get("description", "")).startswith("Internal."):
            yield name
            yield from (f"{name}.{below}" for below in _list_options(option))


def read_record() -> Names:
    return {owner: line.split() for owner, line in yaml.safe_load(RECORD.read_text(encoding="utf-8")).items()}


def find_gone(before: Names, now: Names) -> list[list[str]]:
    """Return each name that is gone, after those of its owner, as in ``["es_config", "exclusive"]``."""
    gone = []
    for owner, options in before.items():
        words = [word for word in owner.split()[1:] if word != "main"]
        if owner not in now:
            gone.append(words)
        else:
            gone += [[words[0], option] for option in options if option not in now[owner]]
    return gone


if __name__ == "__main__":
    lines = {owner: " ".join(options) for owner, options in list_names().items()}
    RECORD.write_text(HEAD + yaml.safe_dump(lines, width=100), encoding="utf-8")
