# SPDX-License-Identifier: GPL-3.0-or-later
"""Check what nodes from 20.6 on, which are .NET programs, need of their machine. Nothing is changed.

Without it they do not start, or are silent, and their own message does not name the reason.
"""

from __future__ import annotations

import contextlib
import glob
import os
import pwd
import re
import resource
import shlex
import typing as t
from pathlib import Path

from ...common import server_traits
from ...common.errors import Problem, Remedy, Shell
from ...common.paths import is_within
from ...config import isolated, keyed
from ...config.options import option_set
from ...config.plan_types import InspectedMachine
from ...host import accounts, programs, vendor
from ...host.files import access
from ...service.providers import systemd
from ..software import executables

Problems = t.Iterator[Problem]

# .NET has 320 to 380 files open before a node does anything, and with 256 it does not start (23.10.6, 24.10.4).
LEAST_FILES = 512

_INVARIANT, _LIBRARY_PATH = "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "LD_LIBRARY_PATH"
# The variables of a node's environment that check_icu reads.
ICU_VARIABLES = (_INVARIANT, _LIBRARY_PATH)
# The dynamic loader searches these even if its cache is out of date. ld.so(8).
LIBRARY_DIRECTORIES = ("/usr/lib", "/usr/lib64", f"/usr/lib/{os.uname().machine}-linux-gnu")
_ICU_LIBRARIES = ("libicuuc.so", "libicui18n.so", "libicudata.so")
_INSTALL_ICU = {
    # Each release of Debian and Ubuntu has another number in the package's name.
    "apt-get": "apt-get update; apt-get install -y --reinstall '^libicu[0-9]+$'",
    "dnf": "dnf install -y libicu",
}


def check_dotnet_needs(machine: InspectedMachine, last_versions: t.Mapping[str, str]) -> Problems:
    """Yield the problems of a machine; none for nodes up to 5.x. ``last_versions``: service -> its last version."""
    if server_traits.traits(get_planned_version(machine)).managers:
        return
    yield from _check_directories(machine)
    yield from _check_inherited_variables(machine)
    yield from keyed.check_json_options(
        option_set("database", get_planned_version(machine)), machine["software"]["home"]
    )
    for node in machine["nodes"]:
        yield from isolated.check_json_switches(
            get_planned_version(machine), node["options"], node["environment"], machine["software"]["home"]
        )
    if get_planned_version(machine) not in last_versions.values():  # that one has started here before
        yield from _check_file_limit(machine)
        yield from _check_home(machine)


def check_icu(machine: InspectedMachine, head: bytes) -> Problems:
    """Report a missing ICU library, without which .NET aborts. ``head``: the first bytes of the program, if known."""
    version, home = get_planned_version(machine), machine["software"]["home"]
    if server_traits.traits(version).managers or executables.is_python(head) or _is_built_without_icu(home):
        return
    if any(_lacks_icu(node["environment"], home) for node in machine["nodes"]):
        install = _INSTALL_ICU.get(vendor.program())
        yield Problem(
            "no-runtime",
            f"version {version} cannot start without the ICU library (libicu), which this host does not have",
            "" if install else "Install the distribution's package of ICU",
            remedies=[Remedy("To install it", Shell("", install))] if install else [],
        )


def _is_built_without_icu(home: str) -> bool:
    with contextlib.suppress(OSError):
        texts = (path.read_bytes() for path in Path(home).glob("*.runtimeconfig.json"))
        return any(re.search(rb'"System\.Globalization\.Invariant"\s*:\s*"?true', text) for text in texts)
    return False


def _lacks_icu(environment: t.Mapping[str, str], home: str) -> bool:
    """Tell whether a node needs ICU and surely would not find it. Without the cache of glibc, that is not known."""
    if str(environment.get(_INVARIANT)).lower() in ("1", "true"):
        return False
    cached = re.findall(r"(?m) => (/.*)$", programs.said("/sbin/ldconfig", "-p"))
    files = [path for path in cached if "/libicu" in path]
    for directory in filter(None, [home, *environment.get(_LIBRARY_PATH, "").split(":"), *LIBRARY_DIRECTORIES]):
        files += glob.glob(f"{glob.escape(directory)}/libicu*")
    found = {os.path.basename(path).rstrip(".0123456789") for path in files if os.path.exists(path)}
    return bool(cached) and not found.issuperset(_ICU_LIBRARIES)


def get_planned_version(machine: InspectedMachine) -> str:
    """Return the planned version of a machine."""
    return os.path.basename(machine["software"]["home"])


def choose_account_home(machine: InspectedMachine) -> str:
    """Return the home for a new account: its services can write there, as those of a later version may need to."""
    return str(machine["nodes"][0]["log"])


def find_service_account(machine: InspectedMachine) -> pwd.struct_passwd | None:
    """Return the account of the services, if it exists already."""
    with contextlib.suppress(KeyError):
        return pwd.getpwnam(machine["user"]) if machine["user"] else None
    return None


def _check_directories(machine: InspectedMachine) -> Problems:
    """Refuse directories that the services' account cannot enter: a node that cannot write its log says nothing."""
    if os.geteuid() != 0 or not machine["user"]:
        return
    user = find_service_account(machine)
    groups = os.getgrouplist(user.pw_name, user.pw_gid) if user else []
    for path in machine["directories"]:
        if closed := access.find_closed(Path(path).parent, user.pw_uid if user else None, groups):
            yield access.report_closed(closed, machine["user"], path)


def _check_file_limit(machine: InspectedMachine) -> Problems:
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if not systemd.runs(machine["provider"]) and files != resource.RLIM_INFINITY and files < LEAST_FILES:
        yield Problem(
            "few-files",
            f"a process may open {files} files on this host, and a node does not start with less than {LEAST_FILES}",
            "Raise nofile in /etc/security/limits.conf",
        )


def _check_home(machine: InspectedMachine) -> Problems:
    user = find_service_account(machine)
    if user and server_traits.traits(get_planned_version(machine)).lock_in_home and not _is_writable(machine, user):
        name, home = user.pw_name, user.pw_dir
        yield Problem(
            "no-home",
            f"the home of {name}, {home}, is not writable by its services, and .NET keeps the database lock there",
            f"sudo usermod --home {shlex.quote(choose_account_home(machine))} {name}; while processes of {name} "
            "run, change its line with sudo vipw",
        )


def _is_writable(machine: InspectedMachine, account: pwd.struct_passwd) -> bool:
    """Tell whether the services can write to the account's home."""
    home = account.pw_dir
    if any(is_within(home, directory) for directory in machine["directories"]) or accounts.open_home(account.pw_name):
        return True
    return not systemd.runs(machine["provider"]) and os.path.isdir(home) and os.stat(home).st_uid == account.pw_uid


def _check_inherited_variables(machine: InspectedMachine) -> Problems:
    """Refuse variables that systemd gives to every service: from 21.6 on a node exits if it does not know one."""
    traits = server_traits.traits(get_planned_version(machine))
    if traits.reader == server_traits.RAGS or not systemd.runs(machine["provider"]) or not systemd.BOOTED.is_dir():
        return
    for name in re.findall(r"(?m)^([A-Za-z0-9_]+)=", programs.said("systemctl", "show-environment")):
        if name.upper().startswith(traits.prefixes):
            yield Problem(
                "inherited-variable",
                f"systemd passes {name} to every service, and a node reads each such variable as an option",
                "Remove it from DefaultEnvironment in /etc/systemd/system.conf",
                remedies=[Remedy("Then", Shell("", f"systemctl unset-environment {name}"))],
            )
