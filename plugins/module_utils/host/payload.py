# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible sends a module as a zip file of source code. Python compiles each file of it twice, once to learn its name.

In a run that changes nothing, compiling takes longer than the work of a large module. Compiling once cuts the time
of its imports by a third: about 0.25 s of processor time for es_service, on each host (Python 3.11).
The importer overrides one documented method.
"""

from __future__ import annotations

import atexit
import gc
import os
import sys
import zipimport

# Python searches for cycles after each 700 new objects. Parsing makes millions, and no cycles. With this many, the
# imports of es_service end before the first search.
OBJECTS_BETWEEN_SEARCHES = 300_000


class _SourceImporter(zipimport.zipimporter):
    """The importer for a zip file without compiled files."""

    def get_filename(self, fullname: str) -> str:
        path = os.path.join(self.archive, self.prefix, fullname.rpartition(".")[2])
        return os.path.join(path, "__init__.py") if self.is_package(fullname) else f"{path}.py"


def compile_once() -> None:
    """Let the files that this process has not imported yet be compiled only once."""
    use_source_importer()
    collect_garbage_rarely()


def use_source_importer() -> None:
    """Do the half of ``compile_once`` that also suits a daemon."""
    sys.path_hooks.insert(0, _SourceImporter)
    sys.path_importer_cache.clear()  # it has Python's importer for the packages above this file


def collect_garbage_rarely() -> None:
    """Save the time of searches for cycles, in a process that ends with its task."""
    gc.set_threshold(OBJECTS_BETWEEN_SEARCHES)


def skip_last_collection() -> None:
    """Save the search for cycles among all objects with which Python ends: 0.06 s of es_service."""
    atexit.register(gc.freeze)
