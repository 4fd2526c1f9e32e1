# SPDX-License-Identifier: GPL-3.0-or-later
"""This plugin lets Ansible's loader of collections use __pycache__, which halves the time of a play in a test.

Without it, each worker compiles the files of the collection that it imports, and each run parses all that a module
imports. The search for cycles among objects is off too: it finds few, and makes each worker copy its parent's memory.
"""

from __future__ import annotations

import ast
import gc
import hashlib
import importlib.machinery
import os
import sys
import typing as t
from pathlib import Path

from ansible.executor import module_common
from ansible.plugins.callback import CallbackBase
from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionPkgLoaderBase

CACHE = Path(__file__).with_name("__pycache__")


def parse_imports(name: str, source: str | bytes) -> ast.Module:
    """Parse a file of module_utils without the statements that have no import, which is all that Ansible looks for."""
    if isinstance(source, str) or ".module_utils." not in name:  # a str stands in for a missing __init__.py
        return ast.parse(source)
    kept = CACHE / f"{hashlib.sha256(source).hexdigest()}.imports"
    if not kept.exists():
        tree = ast.parse(source)
        tree.body = [statement for statement in tree.body if has_import(statement)]
        CACHE.mkdir(exist_ok=True)
        unfinished = kept.with_suffix(f".{os.urandom(8).hex()}")
        unfinished.write_text(ast.unparse(tree), "utf-8")
        unfinished.replace(kept)
    return ast.parse(kept.read_bytes())


def has_import(statement: ast.stmt) -> bool:
    return any(isinstance(node, (ast.Import, ast.ImportFrom)) for node in ast.walk(statement))


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "compiled"

    def v2_playbook_on_start(self, _playbook: object) -> None:
        sys.dont_write_bytecode = False
        gc.disable()
        # From ansible-core 2.19 on; earlier ones never read this name.
        vars(module_common)["_compile_module_ast"] = parse_imports
        compile_source = _AnsibleCollectionPkgLoaderBase.get_code

        def get_code(loader: t.Any, name: str) -> t.Any:
            path = loader.get_filename(name)
            if path and path.endswith(".py") and os.path.isfile(path):
                return importlib.machinery.SourceFileLoader(name, path).get_code(name)
            return compile_source(loader, name)

        loader_class = _AnsibleCollectionPkgLoaderBase
        loader_class.get_code = get_code  # type: ignore[method-assign,assignment]  # Ansible has no hook for this
