# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's modules accept the arguments in the EXAMPLES of each release, and the plugins that these name exist."""

from __future__ import annotations

import importlib
import re
import typing as t

import pytest
import yaml
from ansible.module_utils import basic
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from tests import releases
from tests.conftest import MODULES
from tests.releases import ROOT

PREFIX = "eventstore.cluster."


class SpecSeenError(Exception):
    """A module has said which arguments it takes."""


def read_examples(release: str) -> t.Iterator[str]:
    for content in releases.read_files(release, "plugins").values():
        yield from re.findall(r'^EXAMPLES = r"""\n(.*?)^"""', content.decode(), re.MULTILINE | re.DOTALL)


def find_calls(node: object) -> t.Iterator[tuple[str, dict[str, t.Any]]]:
    """Yield each module of the collection that a document calls, with its arguments."""
    for child in node if isinstance(node, list) else ():
        yield from find_calls(child)
    for key, value in node.items() if isinstance(node, dict) else ():
        if str(key).startswith(f"{PREFIX}es_"):
            yield key.removeprefix(PREFIX), value or {}
        elif key != "module_defaults":
            yield from find_calls(value)


def read_spec(module: str, monkeypatch: pytest.MonkeyPatch) -> dict[str, t.Any] | None:
    """Return what a module passes to AnsibleModule; None if its action plugin does all the work."""

    def note(_self: object, argument_spec: dict[str, t.Any], **more: object) -> None:
        raise SpecSeenError({"argument_spec": argument_spec, "mutually_exclusive": more.get("mutually_exclusive")})

    monkeypatch.setattr(basic.AnsibleModule, "__init__", note)
    try:
        getattr(importlib.import_module(f"{MODULES}.{module}"), "main", lambda: None)()
    except SpecSeenError as seen:
        return t.cast("dict[str, t.Any]", seen.args[0])
    return None


def accept_templates(spec: dict[str, t.Any], arguments: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return the spec in which a template is any value. Nothing is required, as action plugins add arguments."""
    relaxed = {name: {**option, "required": False} for name, option in spec.items()}
    for name, value in arguments.items():
        if name in spec and "{{" in str(value):
            relaxed[name] = {"type": "raw"}
    return relaxed


@pytest.mark.parametrize("release", releases.COMMITS)
def test_modules_accept_the_arguments_of_the_examples(release: str, monkeypatch: pytest.MonkeyPatch) -> None:
    errors, checked = [], 0
    for example in read_examples(release):
        for module, arguments in find_calls(list(yaml.safe_load_all(example))):
            spec = read_spec(module, monkeypatch)
            if spec:  # test_offered.py compares the documented options of the others
                validator = ArgumentSpecValidator(accept_templates(spec.pop("argument_spec"), arguments), **spec)
                errors += [f"{module}: {error}" for error in validator.validate(arguments).error_messages]
                checked += 1
    assert errors == []
    assert checked > 10


@pytest.mark.parametrize("release", releases.COMMITS)
def test_all_that_the_examples_name_exists(release: str) -> None:
    named = set(re.findall(r"eventstore\.cluster\.(\w+)", "".join(read_examples(release))))
    present = {path.stem for pattern in ("plugins/*/*.py", "playbooks/*.yml", "roles/*") for path in ROOT.glob(pattern)}
    assert "es_service" in named
    assert named - present - {"es"} == set()  # the action group
