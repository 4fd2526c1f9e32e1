# SPDX-License-Identifier: GPL-3.0-or-later
"""What a Debian package of the vendor puts on a machine, and whether that is what the collection expects.

.venv/bin/python scripts/package.py kurrentdb_26.1.0_amd64.deb    # exit code 1: something is otherwise
"""

from __future__ import annotations

import re
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from tests.doubles.packages import Shape, shape  # noqa: E402 -- needs the path

SCRIPTS = ("control", "conffiles", "preinst", "postinst", "prerm", "postrm")


def field(package: str | Path, name: str) -> str:
    """One line of a package's control file, empty if it has none."""
    command = ["dpkg-deb", "--field", str(package), name]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def version(package: str | Path) -> str:
    """The server's version, without the package's revision."""
    return field(package, "Version").partition("-")[0]


def show(tree: Path) -> None:
    """Print the scripts, the units, the configuration and the names of all files."""
    texts = [tree / "DEBIAN" / name for name in SCRIPTS]
    texts += [path for path in sorted(tree.rglob("*")) if path.suffix in (".service", ".conf")]
    for path in filter(Path.is_file, texts):
        print(f"\n== {path.relative_to(tree)}\n{path.read_text('utf-8', 'replace').strip()}")
    print("\n== files")
    for path in sorted(tree.rglob("*")):
        if path.is_symlink() or path.is_file():
            print(f"/{path.relative_to(tree)}{f' -> {path.readlink()}' if path.is_symlink() else ''}")


def differences(tree: Path) -> t.Iterator[str]:
    """What is not as the collection expects it."""
    control = dict(re.findall(r"^(\S+): (.*)$", (tree / "DEBIAN/control").read_text("utf-8"), re.MULTILINE))
    wanted = shape(control["Version"].partition("-")[0])
    if control["Package"] != wanted.package:
        yield f"the package is called {control['Package']}, expected {wanted.package}"
    for what, place in (("program", wanted.program), ("configuration", wanted.config)):
        if not (tree / place.lstrip("/")).is_file():
            yield f"there is no {what} {place}"
    units = [path for path in tree.rglob(Path(wanted.unit).name) if path.is_file()]
    if not units:
        yield f"there is no unit {wanted.unit}"
        return
    unit = units[0].read_text("utf-8")
    # /lib is a link to /usr/lib.
    if f"/{units[0].relative_to(tree)}".replace("/lib/", "/usr/lib/", 1).replace("/usr/usr/", "/usr/") != wanted.unit:
        yield f"the unit is /{units[0].relative_to(tree)}, expected {wanted.unit}"
    if f"User={wanted.user}" not in unit.splitlines():
        yield f"the unit has no User={wanted.user}"
    if f"/usr/bin/{wanted.executable}" not in unit and wanted.program not in unit:
        yield f"the unit does not start /usr/bin/{wanted.executable}"


def check_installed(wanted: Shape, within: t.Sequence[str] = ()) -> None:
    """Print what an installation has led to; ends the program if that is not what the collection expects.

    ``within``: what runs a command on the machine that has the package.
    """

    def run(*command: str) -> str:
        return subprocess.run([*within, *command], stdout=subprocess.PIPE, text=True, check=False).stdout.strip()

    unit = Path(wanted.unit).name
    scripts = f"tail -n +1 /var/lib/dpkg/info/{wanted.package}.*inst /var/lib/dpkg/info/{wanted.package}.*rm"
    for command in (
        ("dpkg", "-L", wanted.package),
        ("systemctl", "cat", unit),
        ("sh", "-c", scripts),
        ("getent", "passwd", wanted.user),
    ):
        print(f"\n== {' '.join(command)}\n{run(*command)}")
    found = {
        f"the target of /usr/bin/{wanted.executable}": (
            run("readlink", "-f", f"/usr/bin/{wanted.executable}"),
            wanted.program,
        ),
        f"the package of {wanted.program}": (run("dpkg", "-S", wanted.program).partition(":")[0], wanted.package),
        f"the file of {unit}": (run("systemctl", "show", "--value", "--property=FragmentPath", unit), wanted.unit),
        f"the account of {unit}": (run("systemctl", "show", "--value", "--property=User", unit), wanted.user),
    }
    wrong = [
        f"{what} is {seen or 'nothing'}, expected {right}"
        for what, (seen, right) in found.items()
        if not _same(seen, right)
    ]
    print("\n== differences from what the collection expects", *(wrong or ["none"]), sep="\n", flush=True)
    if wrong:
        sys.exit(1)


def _same(seen: str, right: str) -> bool:
    return seen.removeprefix("/usr") == right.removeprefix("/usr")  # /lib is a link to /usr/lib


def main() -> int:
    if not sys.argv[1:]:
        sys.exit(__doc__)
    found = []
    for package in sys.argv[1:]:
        with tempfile.TemporaryDirectory() as folder:
            tree = Path(folder, "tree")
            subprocess.run(["/usr/bin/dpkg-deb", "--raw-extract", package, str(tree)], check=True)
            print(f"\n==== {package}")
            show(tree)
            found += [f"{package}: {each}" for each in differences(tree)]
    print("\n== differences from what the collection expects", *(found or ["none"]), sep="\n")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
