# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of each plugin says since when it has what, and whether it is meant for users' own plays."""

from __future__ import annotations

import functools
import re
import runpy
import typing as t
from pathlib import Path

import pytest
import yaml

from scripts.offered import is_internal_option, read_promises

ROOT = Path(__file__).parents[3]
KINDS = ("modules", "filter", "lookup", "inventory")
PLUGINS = sorted(path for kind in KINDS for path in ROOT.glob(f"plugins/{kind}/**/*.py"))
PROMISES = read_promises()
# The releases that tests/unit/promises describes, the oldest first, and the version of all that they do not have.
RELEASES, NEXT_RELEASE = list(dict.fromkeys(PROMISES.values())), "2.13.0"
FOR_USERS = {
    "es_backup",
    "es_canary",
    "es_config",
    "es_default_acl",
    "es_distribution",
    "es_gossip_facts",
    "es_manager",
    "es_master",
    "es_plan",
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


@functools.cache
def read_fragment(name: str) -> Spec:
    _namespace, _collection, file, *part = name.split(".")
    fragments = runpy.run_path(str(ROOT / f"plugins/doc_fragments/{file}.py"))["ModuleDocFragment"]
    return dict(yaml.load(getattr(fragments, "".join(part).upper() or "DOCUMENTATION"), yaml.CSafeLoader)["options"])


def read_options(documentation: Spec) -> Spec:
    """Return the options of a plugin, with those of the collection's fragments."""
    options = dict(documentation.get("options") or {})
    fragments = documentation.get("extends_documentation_fragment", [])
    for fragment in [fragments] if isinstance(fragments, str) else fragments:
        if fragment.startswith("eventstore.cluster."):
            options |= {name: {**spec, **options.get(name, {})} for name, spec in read_fragment(fragment).items()}
    return options


def find_first_release(fact: str, private_since: str = "") -> str:
    """Return the oldest release that has a line with this beginning."""
    for promise, release in PROMISES.items():
        if promise.startswith(fact):
            return release
    # The list lacks what internal plugins have gained since 2.3.0, so any later release is plausible for that.
    return private_since if private_since in RELEASES[RELEASES.index("2.3.0") + 1 :] else NEXT_RELEASE


def find_wrong_versions(owner: str, entries: Spec, inherited: str, is_public: bool) -> t.Iterator[str]:
    """Yield the options or returned values whose version_added, their own or that of their parent, is not true."""
    for name, spec in entries.items():
        claimed, is_offered = spec.get("version_added", inherited), is_public and not is_internal_option(spec)
        first = find_first_release(f"{owner} {name} (", "" if is_offered else claimed)
        if claimed != first:
            yield f"{owner} {name} says {claimed}, and came with {first}"
        below = spec.get("suboptions") or spec.get("contains") or {}
        yield from find_wrong_versions(f"{owner} {name}.", below, first, is_offered)


@pytest.mark.parametrize("path", PLUGINS, ids=lambda path: path.stem)
def test_version_added_names_the_first_release_that_had_it(path: Path) -> None:
    owner, documentation = f"{path.relative_to(ROOT).parts[1]} {path.stem}:", read_block(path, "DOCUMENTATION")
    is_public = path.stem in FOR_USERS
    first = find_first_release(owner, "" if is_public else documentation["version_added"])
    assert documentation["version_added"] == first
    assert list(find_wrong_versions(owner, read_options(documentation), first, is_public)) == []
    assert list(find_wrong_versions(f"{owner} returns", read_block(path, "RETURN"), first, is_public)) == []


@pytest.mark.parametrize("path", PLUGINS, ids=lambda path: path.stem)
def test_a_plugin_that_is_not_for_the_plays_of_users_says_so(path: Path) -> None:
    is_internal = read_block(path, "DOCUMENTATION")["short_description"].startswith("Internal - ")
    assert is_internal == (path.stem not in FOR_USERS)
    if path.is_relative_to(ROOT / "plugins/modules"):
        assert is_internal == (path.parent.name == "internal")
