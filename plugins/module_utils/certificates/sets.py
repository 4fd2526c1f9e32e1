# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Which certificates a machine gets next, from those that it has and those that it is to have.

Nodes that run must trust each other's certificates at every moment. So a new CA comes in three steps, each on
all machines before the next: the CAs of both, the certificate, and then the old CA away.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.http.certificate import Certificate, in_pem

ALL, AUTHORITIES, CERTIFICATE = PARTS = ("all", "authorities", "certificate")
FOLDER, BUNDLE, KEY = "ca", "node.crt", "node.key"  # below the directory of a machine


class Certificates(t.NamedTuple):
    """``authorities``: texts of their files, by name; ``bundle``: the node's certificate, then intermediates."""

    authorities: t.Mapping[str, str]
    bundle: str

    @classmethod
    def of(cls, files: t.Mapping[str, str]) -> Certificates:
        """From the texts of a machine's files, by path below the directory."""
        folder = f"{FOLDER}/"
        roots = {path[len(folder) :]: text for path, text in files.items() if path.startswith(folder)}
        return cls(roots, files.get(BUNDLE, ""))

    def files(self) -> dict[str, str]:
        return {**{f"{FOLDER}/{name}": text for name, text in self.authorities.items()}, BUNDLE: self.bundle}

    @property
    def leaf(self) -> Certificate | None:
        """The node's own certificate."""
        return next(iter(in_pem(self.bundle).values()), None)

    def lines(self) -> str:
        """Whose certificates these are, for a diff."""
        found = ((path, each) for path, text in sorted(self.files().items()) for each in in_pem(text).values())
        return "".join(f"{path}: {each}\n" for path, each in found)


def joined(*texts: str) -> str:
    """Each certificate of the texts once, in their order."""
    found: dict[str, str] = {}
    for whole in texts:
        for text, each in in_pem(whole).items():
            found.setdefault(each.thumbprint, f"{text.strip()}\n")
    return "".join(found.values())


def intermediates(bundle: str) -> str:
    """A bundle without the node's own certificate."""
    return "".join(list(in_pem(bundle))[1:])


def following(present: Certificates | None, wanted: Certificates, part: str) -> Certificates:
    """What a machine gets in this step; one without certificates that its node could use gets all at once."""
    if part == ALL or present is None:
        return wanted
    known = {each.thumbprint for text in wanted.authorities.values() for each in in_pem(text).values()}
    kept = {
        f"{each.thumbprint}.crt": f"{text.strip()}\n"
        for file in present.authorities.values()
        for text, each in in_pem(file).items()
        if each.thumbprint not in known
    }
    first, second = (present, wanted) if part == AUTHORITIES else (wanted, present)
    return Certificates({**wanted.authorities, **kept}, joined(first.bundle, intermediates(second.bundle)))


__all__ = [
    "ALL",
    "AUTHORITIES",
    "BUNDLE",
    "CERTIFICATE",
    "FOLDER",
    "KEY",
    "PARTS",
    "Certificates",
    "following",
    "intermediates",
    "joined",
]
