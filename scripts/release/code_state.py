# SPDX-License-Identifier: GPL-3.0-or-later
"""Hashes of a checkout's files, which are the same on every computer, and which files belong to a slow test."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import subprocess
import typing as t
from pathlib import Path

PRODUCT = ("es_manager/", "examples/", "galaxy.yml", "meta/", "playbooks/", "plugins/", "roles/")
# What any job may use without naming it. Each conftest.py counts too.
HARNESS = (
    *(".config/", ".python-version", "Makefile", "ansible.cfg", "pyproject.toml", "requirements/", "site.yml"),
    *("inventory/", "lab/", "molecule/shared/", "scripts/", "tests/doubles/", "tests/support/"),
    *("tests/faults/soak/callback_plugins/", "tests/unit/fixtures/", "tests/unit/promises/stored/"),
)
TESTS = ("molecule/", "tests/")
DOCUMENTS = ("README.md", "docs/docsite/rst/")
# The records of the runs, and what runs leave behind.
IGNORED = ("tests/durations.json", "tests/passed.json", "tests/integration/inventory", "tests/output/")
# Their version ends in -dev until all jobs have passed, so that ending must not count.
VERSIONED = ("galaxy.yml", "es_manager/__init__.py")

_UNRELEASED = re.compile(rb"(\d+\.\d+\.\d+)-dev\b")
_MODULE = re.compile(r"\b(tests(?:\.\w+)+)(?: import (\([^)]*\)|.*))?")
_SCENARIO = re.compile(r"(?:\.\./|molecule/)([\w-]+)")
_DOCUMENT = re.compile(r"""\.(?:md|rst)["']|docs/docsite""")


def is_document(name: str) -> bool:
    return name.endswith((".md", ".rst"))


def is_code(name: str) -> bool:
    is_litter = any(part == "__pycache__" or part.startswith(".") for part in name.split("/")[1:])
    return name.startswith((*PRODUCT, *HARNESS, *TESTS)) and not (
        is_litter or is_document(name) or name.startswith(IGNORED)
    )


def _is_shared(name: str) -> bool:
    return name.startswith((*PRODUCT, *HARNESS)) or name.endswith("/conftest.py")


class CodeState:
    """The files of a checkout as they are now."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self._hashes = {name: _hash_file(root, name) for name in _list_files(root)}
        self._code = set(filter(is_code, self._hashes))
        self._references: dict[str, set[str]] = {}
        self._shared = self._hash(filter(_is_shared, self._code))
        self.product = self._hash(name for name in self._code if name.startswith(PRODUCT))
        self.product_and_tests = self._hash(self._code)

    def hash_own_files(self, job: str) -> str:
        return self._hash(self.list_own_files(job))

    def hash_job(self, job: str) -> str:
        """Return a hash of all that a job depends on. That includes the documents if it reads one."""
        names = self.list_own_files(job)
        if any(_DOCUMENT.search(self._read(name)) for name in names):
            names |= set(filter(is_document, self._hashes))
        return hashlib.sha256(f"{self._shared} {self._hash(names)}".encode()).hexdigest()[:16]

    def list_own_files(self, job: str) -> set[str]:
        """Return a job's test file or scenario, and the files of other tests and scenarios that these lead to."""
        found: set[str] = set()
        new = self._list_below(job.partition("::")[0])
        while new:
            found |= new
            new = set().union(*map(self._list_references, new)) - found
        return {name for name in found if not _is_shared(name)}

    def _list_references(self, name: str) -> set[str]:
        if name not in self._references:
            text, found = self._read(name), set()
            for module, imported in _MODULE.findall(text):
                path = module.replace(".", "/")
                stems = [path, *(f"{path}/{word}" for word in ("__init__", "__main__", *re.findall(r"\w+", imported)))]
                found |= {f"{stem}.py" for stem in stems} & self._code
            for scenario in set(_SCENARIO.findall(text)):
                found |= self._list_below(f"molecule/{scenario}")
            self._references[name] = found
        return self._references[name]

    def _list_below(self, path: str) -> set[str]:
        return {name for name in self._code if name == path or name.startswith(f"{path}/")}

    def _read(self, name: str) -> str:
        return (self.root / name).read_text(encoding="utf-8", errors="replace")

    def _hash(self, names: t.Iterable[str]) -> str:
        return hashlib.sha256(repr([(name, self._hashes[name]) for name in sorted(names)]).encode()).hexdigest()[:16]


def _hash_file(root: Path, name: str) -> str:
    content = (root / name).read_bytes()
    return hashlib.sha256(_UNRELEASED.sub(rb"\1", content) if name in VERSIONED else content).hexdigest()


def _list_files(root: Path) -> set[str]:
    found = set()
    for top in (*PRODUCT, *HARNESS, *TESTS, *DOCUMENTS):
        found |= {top} if (root / top).is_file() else set()
        for directory, _directories, files in os.walk(root / top):
            prefix = Path(directory).relative_to(root).as_posix()
            found |= {f"{prefix}/{file}" for file in files}
    return {name for name in found if (is_code(name) or is_document(name)) and (root / name).is_file()}


def list_changes(root: Path, most: int = 200) -> list[set[str]]:
    """Return the code that each recent commit has changed, newest first. Uncommitted changes count as one more.

    A commit without code is left out, and a merge counts as one commit. Without git's history, the list is empty.
    """
    log = _git(root, "log", "--first-parent", "--format=%x00", "--name-only", f"--max-count={most}")
    uncommitted = _git(root, "diff", "--name-only", "HEAD") + _git(root, "ls-files", "--others", "--exclude-standard")
    changes = [set(filter(is_code, text.splitlines())) for text in (uncommitted, *log.split("\0"))]
    return list(filter(None, changes))


def _git(root: Path, *arguments: str) -> str:
    with contextlib.suppress(FileNotFoundError):
        return subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False).stdout  # noqa: S607
    return ""
