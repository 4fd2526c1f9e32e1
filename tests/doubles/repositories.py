# SPDX-License-Identifier: GPL-3.0-or-later
"""Repositories of packages on this computer, and apt and dnf themselves with lists and sources of their own.

Without a signature, which both refuse unless the source is marked as trusted.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t
from pathlib import Path


class Apt:
    """``environment``: the variable with which apt knows this repository only."""

    program = "apt-get"

    def __init__(self, folder: Path) -> None:
        self.packages = folder / "packages"
        self._trees, self._apt = folder / "trees", folder / "apt"
        config = self._apt / "apt.conf"
        self.environment = {"APT_CONFIG": str(config)}
        for path in (self._apt / "lists/partial", self._apt / "cache/archives/partial", self._apt / "parts"):
            path.mkdir(parents=True)
        self.packages.mkdir()
        (self._apt / "status").touch()
        places = {
            "State::Lists": "lists",
            "State::Status": "status",
            "Cache": "cache",
            "Etc::SourceList": "sources.list",
            "Etc::SourceParts": "parts",
        }
        config.write_text("".join(f'Dir::{name} "{self._apt / path}";\n' for name, path in places.items()))
        self.trust()

    @staticmethod
    def is_possible() -> bool:
        return all(map(shutil.which, ("apt-get", "dpkg-deb", "dpkg-scanpackages")))

    def trust(self, *, trusted: bool = True) -> None:
        source = f"deb [trusted={'yes' if trusted else 'no'}] copy:{self.packages} ./\n"
        (self._apt / "sources.list").write_text(source)

    def add_source(self, url: str) -> None:
        """Add a second source."""
        (self._apt / "parts/second.list").write_text(f"deb [trusted=yes] {url} ./\n")

    def install_below(self, root: Path) -> None:
        """Let apt and dpkg install below this directory, and read no configuration of this computer."""
        self.admin = root / "var/lib/dpkg"
        for path in (self.admin / "updates", self.admin / "info", self._apt / "conf.d"):
            path.mkdir(parents=True)
        (self.admin / "status").touch()
        options = {
            "Dir::State::Status": self.admin / "status",
            "Dir::State::extended_states": self._apt / "extended_states",
            "Dir::Etc::Parts": self._apt / "conf.d",
            "Dir::Log": self._apt,
            "DPkg::Options::": f"--log={self._apt}/dpkg.log",
            "Acquire::Retries": 0,
            "Acquire::http::Proxy": "DIRECT",
        }
        with open(self.environment["APT_CONFIG"], "a") as config:
            config.writelines(f'{name} "{value}";\n' for name, value in options.items())
        self.environment |= {"DPKG_ROOT": str(root), "DPKG_ADMINDIR": str(self.admin), "DPKG_FORCE": "not-root"}

    def add(self, name: str, version: str, files: t.Mapping[str, bytes], *, needs: str = "") -> None:
        """Add a package with these files, which are programs."""
        tree = self._trees / f"{name}-{version}"
        control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: x\nDescription: lab\n"
        control += f"Depends: {needs}\n" if needs else ""
        for path, content in {"DEBIAN/control": control.encode(), **files}.items():
            (tree / path).parent.mkdir(parents=True, exist_ok=True)
            (tree / path).write_bytes(content)
            (tree / path).chmod(0o755)
        for command in (f"dpkg-deb -Zzstd --build {tree} .", "dpkg-scanpackages -m . > Packages"):
            subprocess.run(["/bin/sh", "-c", command], cwd=self.packages, check=True, capture_output=True)


class Dnf:
    """``environment``: the variable with which there is no apt, and dnf knows this repository only."""

    program = "dnf"

    def __init__(self, folder: Path) -> None:
        self.packages, programs, self._config = folder / "rpms", folder / "programs", folder / "dnf.conf"
        self.environment = {"PATH": str(programs)}
        self._folder, self._own = folder, dict(os.environ)
        for path in (self.packages, programs):
            path.mkdir()
        (programs / "rpm2archive").symlink_to(str(shutil.which("rpm2archive")))
        program = programs / "dnf"
        program.write_text(
            f'#!/bin/sh\nexec {shutil.which("dnf")} --config {self._config} --disableplugin=local "$@"\n'
        )
        program.chmod(0o755)
        self.trust()

    @staticmethod
    def is_possible() -> bool:
        return all(map(shutil.which, ("dnf", "rpm2archive", "rpmbuild", "createrepo_c")))

    def trust(self, *, trusted: bool = True) -> None:
        places = (f"{name}={self._folder}/dnf-{name}" for name in ("cachedir", "logdir", "persistdir", "reposdir"))
        source = f"[lab]\nname=lab\nbaseurl=file://{self.packages}\ngpgcheck={int(not trusted)}"
        self._config.write_text("\n".join(["[main]", *places, source, ""]))

    def add_source(self, url: str) -> None:
        """Add a second source, which dnf may skip, as its own dnf.conf allows."""
        with self._config.open("a") as config:
            config.write(f"[second]\nname=second\nbaseurl={url}\nskip_if_unavailable=1\nretries=1\nproxy=_none_\n")

    def install_below(self, root: Path) -> None:
        """Let dnf install below this directory."""
        program = Path(self.environment["PATH"], "dnf")
        program.write_text(program.read_text().replace(' "$@"', f' --installroot={root} --releasever=9 "$@"'))
        rpm = program.with_name("rpm")  # which is asked if dnf lacks the plugin needs-restarting
        rpm.write_text(f'#!/bin/sh\nexec {shutil.which("rpm")} --root={root} "$@"\n')
        rpm.chmod(0o755)
        # Debian's rpm has its database in the home, where dnf does not look for it.
        (self._folder / ".rpmmacros").write_text("%_dbpath /var/lib/rpm\n")
        self.environment["HOME"] = str(self._folder)

    def add(
        self, name: str, version: str, files: t.Mapping[str, bytes], *, needs: str = "", replaces: str = ""
    ) -> None:
        """Add a package with these files, which are programs."""
        number, _dash, revision = version.partition("-")
        tree, spec = self._folder / f"{name}-{version}", self._folder / "spec"
        for path, content in files.items():
            (tree / path).parent.mkdir(parents=True, exist_ok=True)
            (tree / path).write_bytes(content)
            (tree / path).chmod(0o755)
        head = {"Name": name, "Version": number, "Release": revision or 1, "Summary": "lab", "License": "x"}
        more = {"BuildArch": "noarch", "Requires": needs, "Obsoletes": replaces}
        lines = "".join(f"{key}: {value}\n" for key, value in {**head, **more}.items() if value)
        listed = "".join(f"/{path}\n" for path in files)
        spec.write_text(f"{lines}%description\n%install\ncp -r {tree}/. %{{buildroot}}\n%files\n{listed}")
        places = f"--define '_topdir {self._folder}/build' --define '_rpmdir {self.packages}'"
        for command in (f"rpmbuild -bb {places} {spec}", f"createrepo_c --quiet {self.packages}"):
            subprocess.run(["/bin/sh", "-c", command], env=self._own, check=True, capture_output=True)
