# SPDX-License-Identifier: GPL-3.0-or-later
"""What users have copied from each release fits today's plugins: EXAMPLES, examples/, playbooks and roles.

Internal plugins and options are promised only as far as offered.txt lists them, so the rest is skipped in the files
of releases after 2.3.0. The examples that only write files are run.
Those that need a cluster: plays/test_promises.py.
"""

from __future__ import annotations

import functools
import inspect
import json
import re
import typing as t
from pathlib import Path

import jinja2
import pytest
import yaml
from ansible.module_utils import basic
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from es_manager.metrics import METRICS
from scripts.offered import read_promises
from tests import releases
from tests.plugin_files import import_plugin
from tests.releases import ROOT

PREFIX = "eventstore.cluster."
# The internal plugins of these releases are promised in full.
WHOLLY_PROMISED = list(releases.COMMITS)[: list(releases.COMMITS).index("2.3.0") + 1]


class SpecSeenError(Exception):
    """A module has said which arguments it takes."""


@functools.cache
def list_promised_options() -> dict[str, set[str]]:
    """Map each plugin in offered.txt to its options, such as ``state`` and ``cluster. name``."""
    promised: dict[str, set[str]] = {}
    for fact in read_promises():
        if found := re.fullmatch(r"(?:modules|filter|lookup|inventory) (\w+): (.*?)(?: \(\w+\))?", fact):
            promised.setdefault(found[1], set()).add(found[2])
    return promised


def is_promised(release: str, plugin: str) -> bool:
    return release in WHOLLY_PROMISED or plugin in list_promised_options()


def keep_promised(release: str, plugin: str, arguments: dict[str, t.Any], parent: str = "") -> dict[str, t.Any]:
    """Return the arguments of a call without the options and suboptions that may change."""
    if release in WHOLLY_PROMISED:
        return arguments
    promised, kept = list_promised_options()[plugin], {}
    for name, value in arguments.items():
        option = f"{parent}{name}"
        if isinstance(value, dict) and any(fact.startswith(f"{option}. ") for fact in promised):
            kept[name] = keep_promised(release, plugin, value, f"{option}. ")
        elif option in promised:
            kept[name] = value
    return kept


def read_examples(release: str) -> t.Iterator[str]:
    for content in releases.read_files(release, "plugins").values():
        yield from re.findall(r'^EXAMPLES = r"""\n(.*?)^"""', content.decode(), re.MULTILINE | re.DOTALL)


@functools.cache
def load_documents(release: str) -> list[object]:
    """Parse the EXAMPLES, and the plays and tasks."""
    files = releases.read_files(release, "examples", "playbooks", "roles")
    texts = [text.decode() for path, text in files.items() if re.search(r"(?<!vault)(?<!specs)\.yml$", path)]
    return [found for text in (*read_examples(release), *texts) for found in yaml.load_all(text, yaml.CSafeLoader)]


def find_filters(node: object, key: str = "") -> t.Iterator[jinja2.nodes.Filter]:
    """Yield each call of a filter of the collection in the templates and conditions of a document."""
    for child in node if isinstance(node, list) else ():
        yield from find_filters(child, key)
    for name, value in node.items() if isinstance(node, dict) else ():
        yield from find_filters(value, str(name))
    if isinstance(node, str) and PREFIX in node:
        is_condition = key.endswith("when") or key in ("that", "until")
        parsed = jinja2.Environment(autoescape=True).parse(f"{{{{ {node} }}}}" if is_condition else node)
        yield from (call for call in parsed.find_all(jinja2.nodes.Filter) if call.name.startswith(PREFIX))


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
        getattr(import_plugin("modules", module), "main", lambda: None)()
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


def test_only_what_was_promised_is_compared_after_release_2_3() -> None:
    call = {"name": "es", "environment": {"A": "1"}, "run_s": 1, "cluster": {"name": "es", "private": True}}
    assert keep_promised("2.3.0", "es_service", call) == call
    assert keep_promised("2.11.0", "es_service", call) == {
        "name": "es",
        "environment": {"A": "1"},
        "cluster": {"name": "es"},
    }
    assert is_promised("2.11.0", "es_probe")  # internal, but in 2.3.0
    assert not is_promised("2.11.0", "es_restore_tasks")


@pytest.mark.parametrize("release", releases.COMMITS)
def test_modules_accept_the_arguments_of_the_examples(release: str, monkeypatch: pytest.MonkeyPatch) -> None:
    errors, checked = [], 0
    for module, written in find_calls(load_documents(release)):
        spec = read_spec(module, monkeypatch) if is_promised(release, module) else None
        if spec and isinstance(written, dict):  # test_offered.py compares the documented options of the others
            arguments = keep_promised(release, module, written)
            validator = ArgumentSpecValidator(accept_templates(spec.pop("argument_spec"), arguments), **spec)
            given = {name: value for name, value in arguments.items() if "omit" not in str(value)}
            errors += [f"{module}: {error}" for error in validator.validate(given).error_messages]
            checked += 1
    assert errors == []
    assert checked > 10


@pytest.mark.parametrize("release", releases.COMMITS)
def test_all_that_the_examples_name_exists(release: str) -> None:
    named = set(re.findall(r"eventstore\.cluster\.(\w+)", str(load_documents(release))))
    present = {
        path.stem
        for pattern in ("plugins/**/es_*.py", "plugins/inventory/*.py", "playbooks/*.yml", "roles/*")
        for path in ROOT.glob(pattern)
    }
    assert "es_service" in named
    gone = named - present - {"es"}  # the action group
    assert [name for name in gone if is_promised(release, name) or not name.startswith("es_")] == []


@pytest.mark.parametrize("release", releases.COMMITS)
def test_filters_accept_the_arguments_of_the_examples(release: str) -> None:
    errors, calls = [], list(find_filters(load_documents(release)))
    for call in calls:
        name = call.name.removeprefix(PREFIX)
        if not is_promised(release, name):
            continue
        keywords = keep_promised(release, name, {keyword.key: keyword for keyword in call.kwargs})
        plugin = import_plugin("filter", name)
        signature = inspect.signature(plugin.FilterModule().filters()[name])
        try:
            signature.bind(call.node, *call.args, **keywords)
        except TypeError as error:
            errors.append(f"{name}: {error}")
    assert errors == []
    assert len(calls) > 5


@pytest.mark.parametrize("release", releases.COMMITS)
def test_the_examples_that_write_files_do_so_once(release: str, tmp_path: Path, run_module) -> None:
    ran = 0
    for example in read_examples(release):
        for module, arguments in find_calls(list(yaml.safe_load_all(example))):
            given = json.dumps(arguments)
            if module in ("es_config", "es_watchdog") and not re.search(r"\{\{|\\\\", given):  # nor for Windows
                here = json.loads(re.sub(r"/etc/\w+", str(tmp_path), given))
                first, second = run_module(module, here), run_module(module, here)
                assert not first.get("failed"), first
                assert not second["changed"], second
                ran += first["changed"]
    assert ran >= 3


def test_the_production_example_of_release_2_2_is_planned() -> None:
    sample = releases.read_files("2.2.0", "examples/production")
    text = sample["examples/production/group_vars/eventstore/cluster.yml"].decode()
    variables = yaml.safe_load(re.sub(r"\{\{.*?}}", "given", text))
    made = plan({f"es{last}": {**variables, "eventstore_int_ip": f"192.0.2.{last}"} for last in (1, 2, 3)})
    assert (made["problems"], made["cluster_size"]) == ([], 3)


@pytest.mark.parametrize("release", list(releases.COMMITS)[1:])
def test_the_metrics_of_the_alerts_and_the_dashboard_exist(release: str) -> None:
    files = releases.read_files(release, "examples/prometheus/alerts.yml", "examples/grafana")
    queries = re.findall(r'expr"?:(?: >-\n)?.*', b"".join(files.values()).decode())
    named = set(re.findall(r"eventstore_\w+", " ".join(queries)))
    assert "eventstore_cluster_has_quorum" in named
    assert named - {metric.name for metric in METRICS} == set()
