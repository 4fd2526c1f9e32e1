# SPDX-License-Identifier: GPL-3.0-or-later
"""Computes the certificates that a machine gets next, from its current and its wanted ones.

Running nodes must trust each other's certificates at every moment. So a CA is replaced in three steps, each on all
machines before the next: trust both CAs, install the new certificate, remove the old CA.
"""

from __future__ import annotations

import typing as t

from ...common.http.certificate import Certificate, parse_pem_blocks

ALL, AUTHORITIES, CERTIFICATE = PARTS = ("all", "authorities", "certificate")
FOLDER, BUNDLE, KEY = "ca", "node.crt", "node.key"  # below the directory of a machine


class Certificates(t.NamedTuple):
    """The certificates of a machine.

    ``authorities``: the texts of the CAs' files, by name. ``bundle``: the node's certificate, then intermediates.
    """

    authorities: t.Mapping[str, str]
    bundle: str

    @classmethod
    def of(cls, files: t.Mapping[str, str]) -> Certificates:
        """Build the set from the texts of a machine's files, by path below the directory."""
        folder = f"{FOLDER}/"
        roots = {path[len(folder) :]: text for path, text in files.items() if path.startswith(folder)}
        return cls(roots, files.get(BUNDLE, ""))

    def files(self) -> dict[str, str]:
        return {**{f"{FOLDER}/{name}": text for name, text in self.authorities.items()}, BUNDLE: self.bundle}

    @property
    def leaf(self) -> Certificate | None:
        """The node's own certificate."""
        return next(iter(parse_pem_blocks(self.bundle).values()), None)

    def lines(self) -> str:
        """Describe each certificate in one line, for a diff."""
        found = (
            (path, certificate)
            for path, text in sorted(self.files().items())
            for certificate in parse_pem_blocks(text).values()
        )
        return "".join(f"{path}: {certificate}\n" for path, certificate in found)


def find_new_root(present: str, wanted: str) -> str:
    """Return the subject of the root behind the bundle ``wanted``, if another one is behind ``present``; else ""."""
    old, new = _find_top(present), _find_top(wanted)
    if not old or not new:
        return ""
    has_other_key = old.issuer_key and new.issuer_key and old.issuer_key != new.issuer_key
    return new.issuer if old.issuer != new.issuer or has_other_key else ""


def _find_top(bundle: str) -> Certificate | None:
    """Return the certificate of a bundle that the root has signed. A bundle also has other nodes' intermediates."""
    found = list(parse_pem_blocks(bundle).values())
    intermediates = {certificate.subject: certificate for certificate in found[1:]}
    top = found[0] if found else None
    while top and top.issuer in intermediates:
        top = intermediates.pop(top.issuer)
    return top


def read_leaf_name(bundle: str) -> str:
    """Return the common name of the first certificate in a text; empty if there is none."""
    leaf = Certificates({}, bundle).leaf
    return next((part[3:] for part in (leaf.subject if leaf else "").split(", ") if part.startswith("CN=")), "")


def is_accepted(common_name: str, reserved: str) -> bool:
    """Tell whether a common name is the reserved one, or matches it: a wildcard with three labels stands for one."""
    common_name, reserved = common_name.lower(), reserved.lower()
    label, _dot, rest = common_name.partition(".")
    has_wildcard = reserved.startswith("*.") and reserved.count(".") >= 2
    return common_name == reserved or (has_wildcard and rest == reserved[2:] and "*" not in label)


def join_certificates(*texts: str) -> str:
    """Concatenate the certificates in the texts, in their order and without duplicates."""
    found: dict[str, str] = {}
    for whole in texts:
        for text, certificate in parse_pem_blocks(whole).items():
            found.setdefault(certificate.thumbprint, f"{text.strip()}\n")
    return "".join(found.values())


def extract_intermediates(bundle: str) -> str:
    """A bundle without the node's own certificate."""
    return "".join(list(parse_pem_blocks(bundle))[1:])


def compute_next_set(present: Certificates | None, wanted: Certificates, part: str) -> Certificates:
    """Return the certificates for this step. A machine without usable certificates gets all at once."""
    if part == ALL or present is None:
        return wanted
    known = {
        certificate.thumbprint
        for text in wanted.authorities.values()
        for certificate in parse_pem_blocks(text).values()
    }
    kept = {
        f"{certificate.thumbprint}.crt": f"{text.strip()}\n"
        for file in present.authorities.values()
        for text, certificate in parse_pem_blocks(file).items()
        if certificate.thumbprint not in known
    }
    first, second = (present, wanted) if part == AUTHORITIES else (wanted, present)
    return Certificates(
        {**wanted.authorities, **kept}, join_certificates(first.bundle, extract_intermediates(second.bundle))
    )
