# SPDX-License-Identifier: GPL-3.0-or-later
"""The Python of a machine loads this file at its start, and then compiles each file of a zip archive only once.

Ansible sends a module as an archive of sources, and to compile them takes longer than the module's work.
"""

from __future__ import annotations

import _imp
import gc
import marshal
import os
import types
import zipimport

gc.set_threshold(100_000)  # a module ends before it has so many objects, and saves the search for cycles
CACHE = "/var/cache/compile-once"
_compile_source = zipimport._compile_source  # type: ignore[attr-defined]  # private, so the stubs lack it


def compile_once(path: str, source: bytes, *module: str) -> types.CodeType:
    """From Python 3.15 on, the importer also passes the name of the module."""
    kept = f"{CACHE}/{_imp.source_hash(0, source).hex()}"
    try:
        with open(kept, "rb") as stream:
            code: types.CodeType = marshal.loads(stream.read())  # noqa: S302 -- only root writes there
    except (OSError, EOFError, ValueError):
        code = _compile_source(path, source, *module)
        if os.access(CACHE, os.W_OK):
            with open(f"{kept}.{os.getpid()}", "wb") as copy:
                marshal.dump(code, copy)
            os.replace(copy.name, kept)
    _imp._fix_co_filename(code, path)  # type: ignore[attr-defined]  # private, so the stubs lack it
    return code


zipimport._compile_source = compile_once  # type: ignore[attr-defined]  # private, so the stubs lack it
