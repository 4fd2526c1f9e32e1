# SPDX-License-Identifier: GPL-3.0-or-later
"""This plugin keeps what Ansible compiles from one run of a test to the next, which halves the time of a play.

Without it, each worker compiles the files of the collection that it imports and each template that it meets. The
search for cycles among objects is off too: it finds few, and makes each worker copy its parent's memory.
"""

from __future__ import annotations

import atexit
import gc
import hashlib
import importlib.machinery
import marshal
import os
import sys
import typing as t
from pathlib import Path

import jinja2
from ansible import constants, release
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.callback import CallbackBase
from ansible.plugins.loader import filter_loader, test_loader
from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionPkgLoaderBase

ROOT = Path(__file__).resolve().parents[3]
CACHE = ROOT / ".cache" / "compiled"
# That of requirements/run.txt. Any other compiles its templates itself, as for a user.
PINNED_CORE = "2.22."


def use_pycache() -> None:
    """Let Ansible's loader of collections read and write compiled files."""
    sys.dont_write_bytecode = False
    compile_source = _AnsibleCollectionPkgLoaderBase.get_code

    def get_code(loader: t.Any, name: str) -> t.Any:
        path = loader.get_filename(name)
        if path and path.endswith(".py") and os.path.isfile(path):
            return importlib.machinery.SourceFileLoader(name, path).get_code(name)
        return compile_source(loader, name)

    loader_class = _AnsibleCollectionPkgLoaderBase
    loader_class.get_code = get_code  # type: ignore[method-assign,assignment]  # Ansible has no hook for this


def find_plugins() -> Path:
    """Return the plugins that this run uses. They may be those of another checkout."""
    try:
        return Path(importlib.import_module("ansible_collections.eventstore.cluster").__path__[0], "plugins")
    except ImportError:  # the play needs none, or will say so
        return ROOT / "plugins"


def make_cache(sources: Path) -> Path:
    """Return a directory for what is made from the Python files in this directory, as they are now."""
    digest = hashlib.sha256(f"{sys.version} {release.__version__} {jinja2.__version__}".encode())
    for path in sorted(sources.rglob("*.py")):
        digest.update(bytes(path) + path.read_bytes())
    cache = CACHE / digest.hexdigest()
    cache.mkdir(parents=True, exist_ok=True)
    return cache


def keep_templates(cache: Path) -> None:
    """Compile each template once. With a backslash, its text would not do as a key: Ansible reads that in two ways."""
    compile_tree = jinja2.Environment.compile

    def compile_once(environment: jinja2.Environment, source: t.Any, *arguments: t.Any, **options: t.Any) -> t.Any:
        if arguments or options:  # a file that a template includes
            return compile_tree(environment, source, *arguments, **options)
        settings = {name: value for name, value in vars(environment).items() if isinstance(value, (str, bool))}
        key = environment.parse(source) if isinstance(source, str) and "\\" in source else (settings, source)
        kept = cache / hashlib.sha256(f"{type(environment)} {key!r}".encode()).hexdigest()
        if not kept.exists():
            unfinished = kept.with_suffix(f".{os.urandom(8).hex()}")
            unfinished.write_bytes(marshal.dumps(compile_tree(environment, source)))
            unfinished.replace(kept)
        return marshal.loads(kept.read_bytes())  # noqa: S302 -- written above

    jinja2.Environment.compile = compile_once  # type: ignore[method-assign,assignment]  # Jinja's cache is for files


def keep_variable_files(folder: Path) -> None:
    """Read the ``vars_files`` in this folder once. Ansible reads them for each task and host."""
    load = DataLoader.load_from_file

    def load_once(loader: DataLoader, file_name: str, *arguments: t.Any, **options: t.Any) -> t.Any:
        if options.get("cache") == "vaulted" and Path(file_name).resolve().is_relative_to(folder):
            options["cache"] = "all"
        return load(loader, file_name, *arguments, **options)

    DataLoader.load_from_file = load_once  # type: ignore[method-assign,assignment]  # Ansible has no setting for this


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "compiled"

    def v2_playbook_on_start(self, _playbook: object) -> None:
        gc.disable()
        atexit.register(gc.freeze)  # or Python searches once more as it ends
        # As in ansible.cfg, which not every test reads.
        vars(constants)["DEFAULT_INTERNAL_POLL_INTERVAL"] = 0.02
        use_pycache()
        if release.__version__.startswith(PINNED_CORE):
            plugins = find_plugins()
            keep_templates(make_cache(plugins / "filter"))  # a filter's decorators decide how it is called
            keep_variable_files(plugins.resolve().parent / "playbooks")
            filter_loader.get("bool")  # loads all of Ansible's own, so that no worker has to
            test_loader.get("failed")
