# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Checks that a machine lets the server's program start. systemd would only report status 203/EXEC."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.software import executables

NO_EXEC = "no-exec"
FAPOLICYD, FAPOLICYD_PID = Path("/etc/fapolicyd"), Path("/run/fapolicyd.pid")

# fapolicyd.rules(5). Both policies that come with it end by denying all that they have not allowed.
_DENIES_ALL = re.compile(r"(?m)^deny\w* +perm=(?:execute|any) +all *: *all *$")
_ALLOWS = re.compile(r"(?m)^allow\w* +perm=(?:execute|any) +(?P<subject>.*?) *: *(?P<object>.*?) *$")
_OF_ROOT = re.compile(r"\ba?uid=(?:0|root)(?: |$)")


def check_mount(existing: str, home: str) -> t.Iterator[Problem]:
    """Refuse a file system without programs. ``existing``: ``home``, or the nearest directory above it."""
    if os.path.exists(existing) and os.statvfs(existing).f_flag & os.ST_NOEXEC:
        yield Problem(
            NO_EXEC,
            f"{existing} is mounted with noexec, so that no program in {home} can start",
            "Set eventstore_root to a directory on another file system",
        )


def check_program(path: str) -> t.Iterator[Problem]:
    """Refuse an installed program that was built for another kind of machine."""
    misfit = ""
    with contextlib.suppress(OSError), open(path, "rb") as stream:
        misfit = executables.explain_misfit(stream.read(executables.HEAD_BYTES))
    if misfit:
        yield Problem(NO_EXEC, f"{path} {misfit}", f"Remove {os.path.dirname(path)}. {executables.REMEDY}")


def check_fapolicyd(root: str, program: str) -> t.Iterator[Problem]:
    """Refuse a machine on which fapolicyd surely denies the program, as no package has installed it.

    Its rules are not evaluated: any rule or trusted file that may allow the program counts.
    """
    if not FAPOLICYD_PID.exists() or re.search(r"(?m)^permissive *= *1", _read_files("fapolicyd.conf")):
        return
    rules = _read_files("fapolicyd.rules", "compiled.rules")
    paths = {program, os.path.realpath(program)}
    trusted = {line.rsplit(" ", 2)[0] for line in _read_files("fapolicyd.trust", "trust.d/*").splitlines()}
    is_allowed = any(_may_allow(rule["subject"], rule["object"], paths) for rule in _ALLOWS.finditer(rules))
    if _DENIES_ALL.search(rules) and not is_allowed and not paths & trusted:
        yield Problem(
            NO_EXEC,
            f"fapolicyd runs, and neither its rules nor its trusted files allow {program}",
            f"Write 'allow perm=any all : dir={os.path.realpath(root)}/' into {FAPOLICYD}/rules.d/25-eventstore.rules, "
            "and run systemctl restart fapolicyd",
        )


def _may_allow(subject: str, target: str, paths: t.Collection[str]) -> bool:
    """Tell whether a rule can apply to an untrusted program at one of these paths."""
    fields = dict(word.partition("=")[::2] for word in target.split())
    places = fields.get("dir") or fields.get("path")
    if fields.get("trust") == "1" or fields.get("ftype", "").startswith("text/"):
        return False
    if places:  # a set, which begins with %, is defined elsewhere
        return places.startswith(("%", "untrusted")) or any(path.startswith(tuple(places.split(","))) for path in paths)
    return not _OF_ROOT.search(subject)


def _read_files(*patterns: str) -> str:
    """Join the texts of these files of fapolicyd. Only root can read them."""
    texts = []
    for pattern in patterns:
        with contextlib.suppress(OSError):
            texts += [path.read_text("utf-8", "replace") for path in sorted(FAPOLICYD.glob(pattern))]
    return "\n".join(texts)


__all__ = ["check_fapolicyd", "check_mount", "check_program"]
