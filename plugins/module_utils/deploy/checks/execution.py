# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a machine lets the server's program start. systemd would only report status 203/EXEC."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import typing as t
from pathlib import Path

from ...common.errors import Problem, Remedy, Shell
from ..software import executables

if t.TYPE_CHECKING:
    from ...config.plan_types import InspectedMachine

NO_EXEC = "no-exec"
FAPOLICYD, FAPOLICYD_PID = Path("/etc/fapolicyd"), Path("/run/fapolicyd.pid")
SELINUX_ENFORCE = Path("/sys/fs/selinux/enforce")

# The types of /srv, /var/lib, a new directory in /, /mnt, a new disk, homes and NFS. The targeted policy of CentOS
# Stream 9, compiled and queried, lets systemd execute none of them, but usr_t, which /opt has.
_NOT_EXECUTED = re.compile("(var|var_lib|default|root|mnt|unlabeled|home_root|(user|admin)_home(_dir)?|nfs)_t")
# fapolicyd.rules(5). Both policies that come with it end by denying all that they have not allowed.
_DENIES_ALL = re.compile(r"(?m)^deny\w* +perm=(?:execute|any) +all *: *all *$")
_ALLOWS = re.compile(r"(?m)^allow\w* +perm=(?:execute|any) +(?P<subject>.*?) *: *(?P<object>.*?) *$")
_OF_ROOT = re.compile(r"\ba?uid=(?:0|root)(?: |$)")


def check_mount(existing: str, home: str) -> t.Iterator[Problem]:
    """Refuse a file system without programs. ``existing``: ``home``, or the nearest directory above it."""
    if os.path.exists(existing) and os.statvfs(existing).f_flag & os.ST_NOEXEC:
        yield Problem(
            NO_EXEC,
            f"{existing} is mounted with noexec, so programs in {home} cannot run",
            "Set eventstore_root to a directory on another file system",
        )


def check_program(path: str) -> t.Iterator[Problem]:
    """Refuse an installed program that was built for another kind of machine."""
    if misfit := executables.explain_misfit(executables.read_head(path)):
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
            f"Write 'allow perm=any all : dir={os.path.realpath(root)}/' into {FAPOLICYD}/rules.d/25-eventstore.rules",
            remedies=[Remedy("Then", Shell("", "systemctl restart fapolicyd"))],
        )


def check_selinux(machine: InspectedMachine, program: str) -> t.Iterator[Problem]:
    """Refuse labels with which SELinux keeps systemd from starting the nodes; ``program`` need not be installed yet."""
    if machine["provider"] == "process" or not _is_selinux_enforcing():
        return
    for link in _list_links([program, *machine["directories"]]):
        if _read_selinux_type(link) == "default_t":
            yield _report_label(
                f"follow the link {link}", "default_t", re.escape(link), f"restorecon {shlex.quote(link)}"
            )
    if machine["manager"]:  # systemd starts Python, and SELinux does not confine what that starts
        return
    real = Path(os.path.realpath(program))
    # A new file gets the type of its directory.
    kind = _read_selinux_type(str(next((path for path in (real, *real.parents) if os.path.exists(path)), real)))
    root = os.path.realpath(machine["software"]["root"])
    if kind == "nfs_t":
        text = f"SELinux does not let systemd execute {program}, which is on NFS"
        yield Problem(NO_EXEC, text, "Set eventstore_root to a directory on a local disk, such as /opt/eventstore")
    elif _NOT_EXECUTED.fullmatch(kind):
        folder = root if real.is_relative_to(root) else str(real.parent)
        relabel = f"mkdir -p {shlex.quote(folder)} && restorecon -R {shlex.quote(folder)}"
        yield _report_label(f"execute {program}", kind, f"{re.escape(folder)}(/.*)?", relabel)


def _report_label(action: str, kind: str, pattern: str, relabel: str) -> Problem:
    label = Shell("", f"semanage fcontext -a -t usr_t {shlex.quote(pattern)}")
    return Problem(
        NO_EXEC,
        f"SELinux does not let systemd {action}, whose type is {kind}",
        "semanage is in the package policycoreutils-python-utils",
        remedies=[Remedy("To label it", label, Shell("", relabel))],
    )


def _is_selinux_enforcing() -> bool:
    with contextlib.suppress(OSError):  # a machine without SELinux
        return SELINUX_ENFORCE.read_text("ascii").strip() == "1"
    return False


def _list_links(paths: t.Iterable[str]) -> list[str]:
    """List the symbolic links among these paths and the directories above them."""
    parts = {str(part) for path in paths for part in (Path(path), *Path(path).parents)}
    return sorted(filter(os.path.islink, parts))


def _read_selinux_type(path: str) -> str:
    """Read the third field of a label such as system_u:object_r:usr_t:s0; empty if the label cannot be read."""
    with contextlib.suppress(OSError, IndexError):
        label = os.getxattr(path, "security.selinux", follow_symlinks=False)
        return label.decode("ascii", "replace").rstrip("\0").split(":")[2]
    return ""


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
