# SPDX-License-Identifier: GPL-3.0-or-later
"""What a clone offers to users, one fact a line: names, types, choices and defaults.

As a program, it appends the new facts to tests/unit/promises/offered.txt, each after the version in galaxy.yml.
"""

from __future__ import annotations

import ast
import re
import runpy
import sys
import typing as t
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).parent))
from problem_codes import problems

ROOT = Path(__file__).resolve().parent.parent
PROMISES = ROOT / "tests/unit/promises/offered.txt"
OWN = re.compile(r"eventstore\.cluster\.")  # fragments of others are in ansible-core
Spec = t.Mapping[str, t.Any]


def read_promises() -> dict[str, str]:
    """Map each fact that was ever released to the first release that had it. The oldest come first."""
    lines = (line.split(" ", 1) for line in PROMISES.read_text("utf-8").splitlines())
    return {fact: release for release, fact in lines}


def record_release(release: str) -> None:
    if release.endswith("-dev"):
        sys.exit(f"Expected the version of a release in galaxy.yml, found {release}. Remove -dev first.")
    new = sorted(offered(ROOT) - set(read_promises()))
    with PROMISES.open("a", encoding="utf-8") as stream:
        stream.writelines(f"{release} {fact}\n" for fact in new)


def offered(root: Path) -> set[str]:
    """All lines."""
    return {
        *_plugins(root),
        *_roles(root),
        *_playbooks(root),
        *(f"make {name}" for name in re.findall(r"^([a-z-]+):", (root / "Makefile").read_text("utf-8"), re.M)),
        *(f"problem {each.code}" for each in problems(root / "plugins")),
    }


def _plugins(root: Path) -> t.Iterator[str]:
    files = root.glob("plugins/doc_fragments/*.py")
    fragments = {path.stem: vars(runpy.run_path(str(path))["ModuleDocFragment"]) for path in files}
    # Earlier releases promised internal plugins and options too. What these have gained since is private.
    promised = set(read_promises())
    for kind in ("modules", "filter", "lookup", "inventory"):
        for path in root.glob(f"plugins/{kind}/**/*.py"):
            texts = _texts(path)
            about = yaml.load(texts["DOCUMENTATION"], yaml.CSafeLoader)
            is_internal = about["short_description"].startswith("Internal")
            used = about.get("extends_documentation_fragment") or []
            options = dict(about.get("options") or {})
            own = (name.split(".") for name in ([used] if isinstance(used, str) else used) if OWN.match(name))
            for _namespace, _name, stem, *part in own:
                shared = (
                    yaml.load(fragments[stem]["".join(part).upper() or "DOCUMENTATION"], yaml.CSafeLoader).get(
                        "options"
                    )
                    or {}
                )
                options |= {name: {**spec, **options.get(name, {})} for name, spec in shared.items()}
            returned = yaml.load(texts.get("RETURN", "{}"), yaml.CSafeLoader) or {}
            owner = f"{kind} {path.stem}:"
            values = set(_returned(f"{owner} returns", returned))
            yield from {*_options(owner, options), *values} & promised
            if not is_internal:
                yield from {*_options(owner, _drop_internal(options)), *values}


def is_internal_option(spec: Spec) -> bool:
    description = spec.get("description", "")
    first = description[0] if isinstance(description, list) else description
    return str(first).startswith("Internal.")


def _drop_internal(options: Spec) -> Spec:
    public = {}
    for name, spec in options.items():
        if not is_internal_option(spec):
            public[name] = {**spec, "suboptions": _drop_internal(spec.get("suboptions") or {})}
    return public


def _texts(path: Path) -> dict[str, str]:
    """The constant texts of a file."""
    assigned = (node for node in ast.walk(ast.parse(path.read_text("utf-8"))) if isinstance(node, ast.Assign))
    return {
        target.id: node.value.value
        for node in assigned
        for target in node.targets
        if isinstance(target, ast.Name) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)
    }


def _options(owner: str, options: Spec) -> t.Iterator[str]:
    needed = [name for name, spec in options.items() if spec.get("required")]
    yield f"{owner} needs {' '.join(sorted(needed)) or 'nothing'}"
    for name, spec in options.items():
        yield f"{owner} {name} ({spec.get('type', 'str')})"
        yield from (f"{owner} {each}" for each in spec.get("aliases", ()))
        yield from (f"{owner} {name}={each}" for each in spec.get("choices", ()))
        if "default" in spec:
            yield f"{owner} {name} defaults to {spec['default']!r}"
        below = spec.get("suboptions") or spec.get("options")
        if below:
            yield from _options(f"{owner} {name}.", below)


def _returned(owner: str, values: Spec) -> t.Iterator[str]:
    for name, spec in values.items():
        yield f"{owner} {name} ({spec.get('type', 'str')})"
        yield from _returned(f"{owner} {name}.", spec.get("contains") or {})


def _roles(root: Path) -> t.Iterator[str]:
    for path in root.glob("roles/*/meta/argument_specs.yml"):
        for entry, spec in yaml.load(path.read_text("utf-8"), yaml.CSafeLoader)["argument_specs"].items():
            yield from _options(f"role {path.parts[-3]}/{entry}:", spec.get("options") or {})


def _playbooks(root: Path) -> t.Iterator[str]:
    """Each with the options in the table of playbooks, and those that its first comment names."""
    for folder in root.glob("plugins/module_utils/**/playbooks"):  # its place differs between releases
        names = runpy.run_path(str(folder / "options.py"))["NAMES"]
        for playbook, rules in runpy.run_path(str(folder / "table.py"))["PLAYBOOKS"].items():
            yield from (f"playbook {playbook}: -e {name}" for name in names if names[name] in rules.options)
    for path in root.glob("playbooks/*.yml"):
        about = path.read_text("utf-8").partition("\n- ")[0]
        yield f"playbook {path.stem}"
        yield from (f"playbook {path.stem}: -e {name}" for name in re.findall(r"-e (\w+)=", about))


if __name__ == "__main__":
    record_release(yaml.load((ROOT / "galaxy.yml").read_bytes(), yaml.CSafeLoader)["version"])
