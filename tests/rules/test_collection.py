# SPDX-License-Identifier: GPL-3.0-or-later
"""What must hold for the collection as a whole, whatever it consists of."""

from __future__ import annotations

import ast
import functools
import re
import subprocess
import symtable
import sys
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.plays.rolling.test_mutations import MUTATIONS

ROOT = Path(__file__).resolve().parents[2]

# Home directories, checkouts on a build machine, registries of Python packages.
FOREIGN = re.compile(r"/(?:home|Users)/[a-z]\w*/|/work/[a-z]|/root/\.|/simple/|--(?:extra-)?index-url")


def committed() -> list[Path]:
    """Files that git knows or would take; not the links under collections/."""
    listed = subprocess.check_output(["git", "ls-files", "-coz", "--exclude-standard"], cwd=ROOT, text=True)  # noqa: S607
    paths = [ROOT / name for name in listed.split("\0") if name and not name.startswith("collections/")]
    return [path for path in paths if path.is_file()]


def name_of(path: Path) -> str:
    return path.relative_to(ROOT).as_posix()


@functools.cache
def load(path: Path) -> dict[str, object]:
    return (yaml.load(path.read_text(encoding="utf-8"), yaml.CSafeLoader) or {}) if path.is_file() else {}


FILES = committed()
MODULES = sorted(path.stem for path in ROOT.glob("plugins/modules/**/*.py"))
ROLES = sorted(path for path in ROOT.glob("roles/*") if path.is_dir())

in_every_role = pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
# With a spec, Ansible would refuse each parameter that it does not list, and resolve each password that it does.
SPECIFIED = [role for role in ROLES if role.name != "deploy"]
in_every_spec = pytest.mark.parametrize("role", SPECIFIED, ids=lambda role: role.name)


def test_there_is_something_to_test() -> None:
    assert len(FILES) > 100
    assert MODULES
    assert ROLES


@pytest.mark.parametrize("script", ["problem_codes", "metrics", "playbooks"])
def test_what_a_script_writes_is_what_the_code_says(script: str) -> None:
    command = [sys.executable, f"scripts/generate/{script}.py", "--check"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_action_group_names_every_module_and_nothing_else() -> None:
    assert load(ROOT / "meta/runtime.yml")["action_groups"] == {"es": MODULES}


def test_every_action_plugin_has_a_module() -> None:
    actions = {path.stem for path in ROOT.glob("plugins/action/**/*.py")}
    assert actions - {"__init__"} <= set(MODULES)


@pytest.mark.parametrize("module", MODULES)
def test_module_uses_the_shared_attributes(module: str) -> None:
    text = next(ROOT.glob(f"plugins/modules/**/{module}.py")).read_text(encoding="utf-8")
    documentation = yaml.load(text.partition('DOCUMENTATION = r"""')[2].partition('"""')[0], yaml.CSafeLoader)
    assert "eventstore.cluster.attributes" in documentation["extends_documentation_fragment"]
    assert "version_added" in documentation  # which release: test_plugin_was_added_in_a_release


def test_no_file_names_a_machine_or_a_package_registry() -> None:
    found = [
        f"{name_of(path)}:{number}: {line.strip()[:100]}"
        for path in FILES
        if path != Path(__file__)
        for number, line in enumerate(path.read_text(encoding="utf-8", errors="replace").splitlines(), 1)
        if FOREIGN.search(line)
    ]
    assert found == []


@pytest.mark.parametrize("name", ["run", "dev"])
def test_every_requirement_is_pinned_by_hash(name: str) -> None:
    text = (ROOT / f"requirements/{name}.txt").read_text(encoding="utf-8")
    packages = text.replace("\\\n", "").splitlines()
    assert len(packages) >= 5
    assert [line for line in packages if not re.match(r"[\w.\[\]-]+==\S+ .*--hash=sha256:[0-9a-f]{64}", line)] == []


def test_what_make_test_needs_holds_what_make_lab_needs() -> None:
    def pins(name: str) -> set[str]:
        return set(
            re.findall(r"^\S+==\S+", (ROOT / f"requirements/{name}.txt").read_text(encoding="utf-8"), re.MULTILINE)
        )

    assert pins("run") <= pins("dev")


@in_every_role
def test_role_is_complete(role: Path) -> None:
    assert re.fullmatch(r"[a-z][a-z0-9_]*", role.name)
    for name in ("README.md", "meta/main.yml", "tasks/main.yml"):
        assert (role / name).is_file(), f"{name_of(role)} has no {name}"
    assert (role / "meta/argument_specs.yml").is_file() == (role in SPECIFIED)


@pytest.mark.parametrize("playbook", sorted(ROOT.glob("playbooks/*.yml")), ids=lambda path: path.stem)
def test_no_playbook_ends_well_without_a_machine(playbook: Path) -> None:
    """The first play fails where the group of the others has no machine; those after it have no other group."""
    first, *plays = yaml.load(playbook.read_text(encoding="utf-8"), yaml.CSafeLoader)
    group = "{{ eventstore_inventory_group | default('eventstore') }}"
    if_due = " | eventstore.cluster.es_hosts({})"  # playbook apply leaves out what is not due
    if playbook.stem in ("check_group", "status"):  # status is one play, to be short
        everybody = (f"{group},all,localhost", f"{{{{ ({group[3:-3]} ~ ',all,localhost'){if_due} }}}}")
        assert first["hosts"] in everybody
        assert not plays
        assert first["name"].endswith(group)
        return
    if playbook.stem == "take_turns":  # it has no hosts of its own
        assert {play["hosts"].partition(" | eventstore.cluster.es_hosts(")[0] for play in (first, *plays)} == {
            group[:-3]
        }
        return
    assert first["ansible.builtin.import_playbook"] == "check_group.yml"
    if playbook.stem == "migrate":  # its play has the old cluster's group too, which the new group names
        assert [play["vars"]["__migrate_group"] for play in plays] == [group]
        return
    without_lost = " | eventstore.cluster.es_hosts(hostvars | default({}))"
    hosts = [play["hosts"].replace(without_lost, "").replace(if_due, "") for play in plays if "hosts" in play]
    assert hosts[0] == group
    made = {"recover_first", "recover_last", "take_over_turns"}
    assert set(hosts) <= {group, *made}


@pytest.mark.parametrize("playbook", sorted(ROOT.glob("playbooks/*.yml")), ids=lambda path: path.stem)
def test_every_play_works_in_step(playbook: Path) -> None:
    """With the strategy free in ansible.cfg, run_once and any_errors_fatal do not hold."""
    plays = yaml.load(playbook.read_text(encoding="utf-8"), yaml.CSafeLoader)
    others = [play["name"] for play in plays if "hosts" in play and play.get("strategy") != "ansible.builtin.linear"]
    assert others == []


@in_every_spec
def test_galaxy_gets_the_role_in_the_words_of_its_argument_spec(role: Path) -> None:
    info = load(role / "meta/main.yml")["galaxy_info"]
    specs = load(role / "meta/argument_specs.yml")["argument_specs"]
    assert isinstance(info, dict)
    assert isinstance(specs, dict)
    assert info["description"] == specs["main"]["short_description"]


def mappings(node: yaml.Node | None) -> t.Iterator[yaml.MappingNode]:
    """All mappings of a document."""
    if isinstance(node, yaml.MappingNode):
        yield node
    children = [value for _key, value in node.value] if isinstance(node, yaml.MappingNode) else []
    for child in node.value if isinstance(node, yaml.SequenceNode) else children:
        yield from mappings(child)


def test_no_key_replaces_a_merged_one() -> None:
    """Ansible warns of it in each run."""
    for path in (*ROOT.glob("playbooks/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")):
        for node in mappings(yaml.compose(path.read_text(encoding="utf-8"))):
            merged = [value for key, value in node.value if key.value == "<<"]
            keys = [key.value for part in (node, *merged) for key, _value in part.value]
            assert len(keys) == len(set(keys)), f"{name_of(path)}:{node.start_mark.line + 1}"


def test_galaxy_takes_the_authors() -> None:
    authors = load(ROOT / "galaxy.yml")["authors"]
    assert isinstance(authors, list)
    assert all(len(author) <= 64 for author in authors)


def test_each_mutation_of_the_guard_finds_its_text() -> None:
    """``make rolling`` makes them, which runs too rarely to tell that a line was written anew."""
    assert [(file, text) for file, text, _other in MUTATIONS if text not in (ROOT / file).read_text("utf-8")] == []


def test_no_comprehension_takes_the_name_of_a_function_that_another_one_calls() -> None:
    """Python 3.12.1 reads the variable of the one in the other then, and fails: the manager saw no cluster."""
    both = [
        f"{name_of(path)}, {function.get_name()}: {name}"
        for top in ("plugins", "es_manager")
        for path in (ROOT / top).rglob("*.py")
        for function in functions(symtable.symtable(path.read_text("utf-8"), str(path), "exec"))
        for name in mixed(function)
    ]
    assert both == []


def functions(table: symtable.SymbolTable) -> t.Iterator[symtable.SymbolTable]:
    if table.get_type() == "function" and not is_comprehension(table):
        yield table
    for child in table.get_children():
        yield from functions(child)


def mixed(function: symtable.SymbolTable) -> set[str]:
    inner = [*comprehensions(function)]
    own = {symbol.get_name() for table in inner for symbol in table.get_symbols() if symbol.is_local()}
    return own & {symbol.get_name() for table in inner for symbol in table.get_symbols() if symbol.is_global()}


def comprehensions(table: symtable.SymbolTable) -> t.Iterator[symtable.SymbolTable]:
    for child in filter(is_comprehension, table.get_children()):
        yield child
        yield from comprehensions(child)


def is_comprehension(table: symtable.SymbolTable) -> bool:
    return table.get_name().strip("<>") in ("listcomp", "setcomp", "dictcomp")


def test_each_file_of_integration_tests_has_networks_of_its_own() -> None:
    """Files run at the same time; where two have a port, the second one fails now and then."""
    files: dict[str, str] = {}
    patterns = ("tests/integration/**/*.py", "tests/plays/*.py", "tests/plays/windows/*.py")
    for path in sorted(path for pattern in patterns for path in ROOT.glob(pattern)):
        for net in set(re.findall(r"127\.0\.([1-9]\d*)\b", path.read_text(encoding="utf-8"))):
            assert files.setdefault(net, path.name) == path.name, f"127.0.{net}: {files[net]}, {path.name}"


def test_modules_start_programs_in_one_place() -> None:
    """From ansible-core 2.21 on sanity refuses these calls, but ``make test`` does not run it."""
    call = re.compile(r"\b(subprocess\.(Popen|run|call|check_call|check_output)|os\.(system|popen|posix_spawnp?))\(")
    found = [
        name_of(path)
        for folder in ("modules", "module_utils")
        for path in (ROOT / "plugins" / folder).rglob("*.py")
        if call.search(path.read_text(encoding="utf-8"))
    ]
    assert found == []


@in_every_spec
def test_documented_entries_exist(role: Path) -> None:
    entries = load(role / "meta/argument_specs.yml")["argument_specs"]
    assert isinstance(entries, dict)
    assert {"main"} <= entries.keys() <= {path.stem for path in (role / "tasks").glob("*.yml")}


@in_every_spec
def test_defaults_are_those_of_the_argument_specs(role: Path) -> None:
    defaults = load(role / "defaults/main.yml")
    specs = load(role / "meta/argument_specs.yml")["argument_specs"]
    assert isinstance(specs, dict)
    options = {name: option for entry in specs.values() for name, option in entry.get("options", {}).items()}
    own = {name: option for name, option in options.items() if name.startswith(f"{role.name}_")}
    assert defaults == {name: option["default"] for name, option in own.items() if "default" in option}


# --- the packages ---

UTILS = ("module_utils", "plugin_utils")
PLUGIN = "ansible_collections.eventstore.cluster.plugins."
FILES_OF_PLUGINS = sorted((ROOT / "plugins").rglob("*.py"))


# In the order of imports: an area may import only those before it.
AREAS = ["common", "host", "config", "database", "cluster", "service", "deploy", "recovery"]
# plugin_utils also has the adapter that does the work of all modules for a Windows host, from the controller,
# and the steps of the playbooks.
LAYERS = [*AREAS, "windows", "steps"]


def test_architecture_describes_the_areas_in_their_order() -> None:
    described = re.findall(r"^\| `(\w+)` \|", (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8"), re.MULTILINE)
    assert [name for name in described if name in AREAS] == AREAS


@pytest.mark.parametrize("top", ["plugins", "tests/unit"])
def test_all_shared_code_is_in_an_area(top: str) -> None:
    found = {folder: set[str]() for folder in UTILS}
    for folder, names in found.items():
        paths = [path for path in FILES if ROOT / top / folder in path.parents]
        paths = [path for path in paths if path.name not in ("__init__.py", "README.md")]
        names.update(path.relative_to(ROOT / top / folder).parts[0] for path in paths)
    assert found["module_utils"] == set(AREAS)
    assert found["plugin_utils"] <= set(LAYERS)


def package_of(dotted: str) -> str:
    """Return the package of a module in module_utils, or the kind of any other plugin.

    A file at the top of an area counts as a package of its own.
    """
    top, *rest = dotted.split(".")
    return ".".join((top, *rest[:2])) if top == "module_utils" else top


def imported(path: Path) -> t.Iterator[str]:
    """The modules of this collection that a file imports, as ``module_utils.cluster.gossip.view``."""
    package = path.relative_to(ROOT / "plugins").parts[:-1]
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom):
            assert not (node.module or "").startswith(PLUGIN), f"{name_of(path)}:{node.lineno}: use a relative import"
            if node.level:
                module = [*package[: len(package) - node.level + 1], *filter(None, [node.module])]
                yield from (".".join([*module, name.name]) for name in node.names)


@functools.cache
def modules() -> dict[str, set[str]]:
    """Each module with those that it imports, also for types only or inside of a function: Ansible packs them all."""
    paths = {".".join(path.relative_to(ROOT / "plugins").with_suffix("").parts): path for path in FILES_OF_PLUGINS}
    found = {name: set(imported(path)) for name, path in paths.items()}
    # ``from gossip.view import ClusterView`` names a part of a module.
    return {name: {each if each in paths else each.rpartition(".")[0] for each in found[name]} for name in found}


def parts_of_the_manager() -> dict[str, set[str]]:
    """Each module of the built-in manager with those of its own that it imports."""
    found = {}
    for path in (ROOT / "es_manager").glob("*.py"):
        lines = re.findall(
            r"^ *from es_manager(?:\.(\w+))? import (.*)$", path.read_text(encoding="utf-8"), re.MULTILINE
        )
        found[path.stem] = {each for module, names in lines for each in ([module] if module else names.split(", "))}
    return found


def circles(arrows: t.Mapping[str, t.AbstractSet[str]]) -> dict[str, t.AbstractSet[str]]:
    """What is left when all are taken away that import none of the others, or that none of them imports."""
    left: dict[str, t.AbstractSet[str]] = dict(arrows)
    while True:
        taken = {other for others in left.values() for other in others}
        kept = {name: others & left.keys() for name, others in left.items() if name in taken and others & left.keys()}
        if kept == left:
            return left
        left = kept


@functools.cache
def arrows() -> dict[str, set[str]]:
    """Each package with the packages that its files import."""
    found: dict[str, set[str]] = {}
    for name, others in modules().items():
        found.setdefault(package_of(name), set()).update(map(package_of, others))
    return {package: others - {package} for package, others in found.items()}


def test_no_imports_make_a_circle() -> None:
    assert circles({"a": {"b"}, "b": {"c"}, "c": {"b", "d"}, "d": set()}) == {"b": {"c"}, "c": {"b"}}
    assert circles(modules()) == {}
    assert circles(parts_of_the_manager()) == {}
    assert circles(arrows()) == {}


def test_an_area_imports_only_earlier_ones() -> None:
    wrong = []
    for name, others in modules().items():
        top, area, *_rest = name.split(".")
        if top in UTILS and area != "__init__":
            later = tuple(f"{top}.{each}." for each in LAYERS[LAYERS.index(area) + 1 :])
            wrong += [f"{name} imports {other}" for other in others if other.startswith(later)]
    assert wrong == []


def test_a_package_of_the_restore_imports_only_earlier_ones() -> None:
    packages, restore = ["choice", "staging", "stored", "steps"], "module_utils.recovery.restore."
    wrong = []
    for name, others in modules().items():
        if name.startswith(restore) and not name.endswith("__init__"):
            package = name.removeprefix(restore).partition(".")[0]
            assert package in packages, f"{name} is in none of the restore's packages"
            later = tuple(f"{restore}{each}." for each in packages[packages.index(package) + 1 :])
            wrong += [f"{name} imports {other}" for other in others if other.startswith(later)]
    assert wrong == []


def test_a_package_of_the_service_area_imports_only_earlier_ones() -> None:
    rules = ["states", "advice", "context", "stopping", "starting", "request"]
    packages, service = [*rules, "providers", "running", "units", "controlling", "defining"], "module_utils.service."

    def rank(name: str) -> int:
        package, dot, _file = name.removeprefix(service).partition(".")
        return packages.index(package) if dot or package in rules else len(packages)  # an entry point

    wrong = []
    for name, others in modules().items():
        if name.startswith(service):
            wrong += [
                f"{name} imports {other}" for other in others if other.startswith(service) and rank(other) > rank(name)
            ]
    assert wrong == []


# Ansible sends all that a module imports, and the machine compiles it at each task. These modules run in each play.
RARELY_USED = {"recovery", "deploy.reports", "host.windows"}
_PLAN, _CHECKS, _ADMIN = "deploy.plan", "deploy.checks", "cluster.admin"
MUST_NOT_IMPORT = {
    "es_config": {"database", "cluster", "service", "deploy"},
    "es_distribution": {"database.disk", "cluster", "service", _PLAN, _CHECKS, "deploy.upgrade"},
    "es_gossip_facts": {"database", "service", "deploy"},
    "es_service": {_CHECKS, _PLAN},
}


def find_packages_sent_with(module: str) -> set[str]:
    """Return the areas of module_utils that a module imports, directly or through others, and their packages."""
    found, left = set[str](), {f"modules.{module}"}
    while left:
        found |= left
        left = {other for name in left for other in modules()[name]} - found
    parts = [name.split(".") for name in found if name.startswith("module_utils.")]
    return {".".join(names[1:end]) for names in parts for end in (2, 3)}


@pytest.mark.parametrize("module", MUST_NOT_IMPORT)
def test_a_module_imports_no_package_of_another_job(module: str) -> None:
    packages, forbidden = find_packages_sent_with(module), MUST_NOT_IMPORT[module] | RARELY_USED
    assert "common.errors" in packages
    assert all(list((ROOT / "plugins/module_utils").glob(f"{name.replace('.', '/')}*")) for name in forbidden)
    assert packages & forbidden == set()


# Modules run on the managed hosts, where only module_utils is sent with them.
MAY_IMPORT = {
    "module_utils": {"module_utils"},
    "plugin_utils": {"module_utils", "plugin_utils"},
    "modules": {"module_utils"},
}


def test_imports_point_from_plugins_to_shared_code() -> None:
    wrong = [
        f"{package} imports {other}"
        for package, others in arrows().items()
        for other in others
        if other.partition(".")[0] not in MAY_IMPORT.get(package.partition(".")[0], {other.partition(".")[0]})
    ]
    assert wrong == []


def test_the_glossary_has_each_word_once() -> None:
    text = (ROOT / "docs/docsite/rst/concepts.rst").read_text(encoding="utf-8")
    words = re.findall(r"^    (\S.*)$", text, re.MULTILINE)
    assert words
    assert words == sorted(set(words), key=str.lower)


# --- documentation ---

CHANGELOG = ROOT / "changelogs/changelog.yaml"
PLUGINS = sorted(
    path for kind in ("modules", "filter", "lookup", "inventory") for path in ROOT.glob(f"plugins/{kind}/**/*.py")
)


def texts(value: object) -> t.Iterator[str]:
    """All texts in a documentation or an argument spec."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, (list, dict)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from texts(item)


def documentation(path: Path) -> dict[str, t.Any]:
    """The blocks DOCUMENTATION and RETURN of a plugin, or the argument specs of a role."""
    if path.suffix == ".yml":
        return load(path)
    blocks = re.findall(
        r'^(DOCUMENTATION|RETURN) = r"""\n(.*?)^"""', path.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL
    )
    return {name: yaml.load(text, yaml.CSafeLoader) for name, text in blocks}


@pytest.mark.parametrize("path", [*PLUGINS, *ROOT.glob("roles/*/meta/argument_specs.yml")], ids=name_of)
def test_documentation_keeps_its_backslashes(path: Path) -> None:
    r"""In V() and O() a backslash escapes the next character: c:\\data is shown as c:\data, and c:\data as c:data."""
    found = list(texts(documentation(path)))
    assert found
    marked = [text for text in found for text in re.findall(r"\b[VOEP]\((?:\\.|[^)\\])*\)", text)]
    assert [text for text in marked if re.search(r"\\[^\\)]", text.replace(r"\\", ""))] == []


@pytest.mark.parametrize("path", PLUGINS, ids=name_of)
def test_plugin_was_added_in_a_release(path: Path) -> None:
    """In one that is out, or in the one after the newest of them."""
    released = {
        tuple(map(int, version.split("."))) for version in t.cast("dict[str, object]", load(CHANGELOG)["releases"])
    }
    major, minor, patch = max(released)
    coming = {(major + 1, 0, 0), (major, minor + 1, 0), (major, minor, patch + 1)}
    assert tuple(map(int, documentation(path)["DOCUMENTATION"]["version_added"].split("."))) in released | coming
