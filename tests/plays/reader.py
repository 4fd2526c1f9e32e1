# SPDX-License-Identifier: GPL-3.0-or-later
"""A chapter of the manual and the operator who follows it, for the stories of ``as_printed.py``."""

from __future__ import annotations

import contextlib
import os
import pty
import re
import subprocess
import textwrap
import typing as t

from tests.doubles.hosts.company import ADDRESSES, DOMAIN, HOME, JUMP, OPERATOR, ROOT, SUDO_PASSWORD, Company

PASSWORDS = {"admin": "secret-of-admin", "ops": "secret-of-ops", "shop": "secret-of-the-shop"}
VAULT_KEY = "secret-of-the-vault"
PROMPTS = {b"Vault password: ": VAULT_KEY, b"password for user 'admin':": PASSWORDS["admin"]}


def read_blocks(guide: str, language: str) -> list[str]:
    """Return the code blocks of a guide that are in one language."""
    found = re.findall(rf"^( *)\.\. code-block:: {language}\n((?:\1 +.*\n|\n)+)", guide, re.MULTILINE)
    return [textwrap.dedent(block).strip() for _indent, block in found]


def read_commands(guide: str) -> list[str]:
    """Return the shell commands of a guide, with their continuation lines and without sample output."""
    return re.findall(r"^\$ (.*(?:\n +.*)*)", "\n".join(read_blocks(guide, "console")), re.MULTILINE)


def add_variables(inventory: str, variables: str) -> str:
    """Paste variables below those of an inventory's group, as a reader would: a repeated key stays repeated."""
    assert inventory.count("\n  hosts:") == 1
    return inventory.replace("\n  hosts:", f"\n{textwrap.indent(variables.strip(), '    ')}\n  hosts:")


def list_warnings(output: str) -> list[str]:
    """Return each warning in Ansible's output as one line. Ansible wraps a long one on a terminal."""
    found = re.findall(r"^\[[A-Z ]*WARNING\]:.*(?:\n[^\n[].*)*", output, re.MULTILINE)
    return [" ".join(warning.split()) for warning in found]


def read_section(guide: str, heading: str) -> str:
    """Return the section of a guide that has this heading, with its subsections."""
    headings = list(re.finditer(r"^(\S.*)\n([=^-])\2{2,}$", guide, re.MULTILINE))
    found = [each for each in headings if each[1] == heading]
    assert len(found) == 1, f"expected one heading {heading!r}, found {len(found)}"
    start, rank = found[0].start(), "=-^".index
    ends = (each.start() for each in headings if each.start() > start and rank(each[2]) <= rank(found[0][2]))
    return guide[start : next(ends, len(guide))]


class Chapter:
    """The commands and files that a chapter prints. A story must take each of them, or skip it with a reason.

    A story that follows only a part of the chapter names the headings of those ``sections``.
    """

    def __init__(self, name: str, *sections: str) -> None:
        self.name = name
        page = (ROOT / f"docs/docsite/rst/{name}.rst").read_text(encoding="utf-8")
        self.text = "".join(read_section(page, heading) for heading in sections) or page
        # A block in the language "text" is sample output.
        self.left = read_commands(self.text) + read_blocks(self.text, r"(?!console|text)\S+")

    def take(self, words: str) -> str:
        """Return the first remaining command that contains these words, or else the first such file."""
        for printed in self.left:
            if words in printed:
                self.left.remove(printed)
                return printed
        raise AssertionError(f"{self.name} prints nothing more with {words!r}")

    def skip(self, words: str, reason: str) -> None:
        print(f"Not run, because {reason}:\n{self.take(words)}", flush=True)

    def check_finished(self) -> None:
        assert not self.left, f"{self.name} prints what its story neither runs nor skips: {self.left}"


class Reader:
    """An operator who can log in to the hosts of a company, and has installed the collection."""

    def __init__(self, company: Company, venv: str) -> None:
        self.company = company
        company.firewall("accept")
        self.write = company.write
        logins = [f"Host {ip}\nHostKeyAlias {name}.{DOMAIN}\n" for name, ip in {**ADDRESSES, "jump": JUMP}.items()]
        self.write(".ssh/config", "User deploy\n" + "".join(logins))
        self.write("sudo-password", SUDO_PASSWORD)
        self.write("vault-password", VAULT_KEY)
        self.write("ansible.cfg", "[defaults]\nbecome_password_file = sudo-password\n")
        for program in ("ansible", "ansible-galaxy", "ansible-playbook", "ansible-vault"):
            self.write(f"bin/{program}", f'#!/bin/sh\nexec {venv}/bin/python {venv}/bin/{program} "$@"\n')
            (HOME / "bin" / program).chmod(0o755)
        self.environment = {
            "HOME": str(HOME),
            "TMPDIR": str(HOME),
            "PATH": f"{HOME}/bin:/usr/bin:/bin",
            "LANG": "C.UTF-8",
            "ANSIBLE_NOCOLOR": "1",
            "EDITOR": "cp typed",
        }

    def save_inventory(self, name: str, text: str) -> None:
        """Save a printed inventory with its package, and fill in the checksum."""
        (version,) = re.findall(r"eventstore_version: ([\d.]+)", text)
        _path, checksum = self.company.package(version, "files")
        self.write(name, text.replace("sha256:…", checksum))

    def edit(self, name: str, old: str, new: str) -> None:
        text = (HOME / name).read_text()
        assert text.count(old) == 1, old
        self.write(name, text.replace(old, new))

    def add_to_inventory(self, variables: str) -> None:
        self.write("hosts.yml", add_variables((HOME / "hosts.yml").read_text(), variables))

    def type_passwords(self, text: str) -> None:
        """Fill in the passwords of a printed vault, as what the reader types into the next editor."""
        self.write("typed", re.sub(r'(vault_(\w+)_password: ")…', lambda found: found[1] + PASSWORDS[found[2]], text))

    def enter(self, command: str, status: int = 0, *, warns: t.Sequence[str] = ()) -> str:
        """Run a command, answer its prompts, check its exit status, and return its output, which has no password.

        Any warning of Ansible is a failure, unless it has the words of an entry of ``warns``.
        """
        print(f"$ {command}", flush=True)
        keyboard, terminal = pty.openpty()
        output = b""
        with subprocess.Popen(
            ["/usr/bin/setsid", "--ctty", "bash", "-ec", command],
            cwd=HOME,
            env=self.environment,
            user=OPERATOR,
            group=OPERATOR,
            extra_groups=[],
            stdin=terminal,
            stdout=terminal,
            stderr=terminal,
        ) as shell:
            os.close(terminal)
            with contextlib.suppress(OSError):  # Linux reports a closed terminal as EIO
                while piece := os.read(keyboard, 65536):
                    output += piece
                    for prompt, answer in PROMPTS.items():
                        if output.endswith(prompt):
                            os.write(keyboard, f"{answer}\n".encode())
        os.close(keyboard)
        text = output.decode().replace("\r", "")
        print(text, flush=True)
        assert shell.returncode == status, command
        assert re.findall(r"secret-of-|REDACTED", text) == [], command
        unexpected = [warning for warning in list_warnings(text) if not any(words in warning for words in warns)]
        assert unexpected == [], command
        return text
