# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds, on a node's host, the certificate files that OpenSSL accepts and with which the server does not start.

Measured on 23.10 to 26.1, and read in CertificateUtils.cs for the other series. A file that cannot be read breaks no
rule here: ``loading`` reports it.
"""

from __future__ import annotations

import contextlib
import ssl
import typing as t

from ...common import server_traits
from ...common.errors import EventStoreError
from ...common.http import tls
from ...common.http.certificate import Certificate, parse_pem_blocks
from .. import file_text
from . import checks, loading, sets

_PKCS1 = "-----BEGIN RSA PRIVATE KEY-----"
_PKCS8 = ("-----BEGIN PRIVATE KEY-----", "-----BEGIN ENCRYPTED PRIVATE KEY-----")  # both came with 23.6


class Files(t.NamedTuple):
    """The files that a node loads. Without ``key``, ``certificate`` is PKCS #12. ``authorities`` may be empty."""

    certificate: str
    key: str
    password: str
    authorities: str


def find_faults(files: Files, version: str, reserved_name: str = "", *, has_peers: bool = False) -> list[str]:
    """Return why a node would not start, or its peers deny its name, each with its remedy.

    The rules of a future series are not known.
    """
    if server_traits.is_known(version) is None:
        return []
    traits = server_traits.traits(version)
    chain = loading.read_chain(files.certificate, files.key, files.password)
    rules = [_check_key(files, chain, version)] if files.key else []
    # Of a PKCS #12 file with another kind of key, the server reads only the node's certificate.
    if traits.checks_own_chain and chain and (files.key or chain[0].has_rsa_key):
        rules.append(_check_bundle(files, chain))
    if traits.checks_own_chain and files.authorities:
        rules.append(_check_authorities(files))
    if chain and (reserved_name or has_peers) and not traits.shared_name:
        rules.append(_check_common_name(files, chain[0], reserved_name))
    faults: list[str] = []
    for rule in rules:
        with contextlib.suppress(OSError, EventStoreError):
            faults.extend(rule)
    return faults


def find_key_fault(text: str, version: str) -> str:
    """Return why a server cannot read a key file, or "". It takes the first line as header, the last as footer."""
    lines = text.splitlines()
    headers = (_PKCS1, *(_PKCS8 if server_traits.traits(version).encrypted_keys else ()))
    if not lines:
        return "is empty"
    if lines[0] in _PKCS8 and lines[0] not in headers:
        return "has the PKCS #8 form of 23.6 and later (openssl rsa -traditional -in OLD -out NEW converts it)"
    if lines[0] not in headers:
        return f"does not begin with {' or '.join(headers)}: nothing may precede it, not even a blank line"
    if not lines[-1].startswith("-----END "):
        return "has an extra line, possibly blank, after the end of the key"
    if any("-" in line for line in lines[1:-1]):
        return "contains more than the key, such as a certificate or a Proc-Type header"
    return ""


def _check_key(files: Files, chain: t.Sequence[Certificate], version: str) -> t.Iterator[str]:
    if chain and not chain[0].has_rsa_key:
        yield f"{files.key} is not an RSA key, which the server requires; get a certificate with an RSA key"
    elif fault := find_key_fault(file_text.read(files.key), version):
        yield f"the server cannot read {files.key}, which {fault}; leave only the key in the file"


def _check_bundle(files: Files, chain: t.Sequence[Certificate]) -> t.Iterator[str]:
    for certificate in chain[1:]:
        if certificate.is_root:
            yield (
                f"{files.certificate} contains the root certificate {certificate.subject}, which the server refuses; "
                "leave only the node's certificate and the intermediate ones in the file"
            )


def _check_authorities(files: Files) -> t.Iterator[str]:
    trusted, bundles = [], []
    for path in tls.list_ca_files(files.authorities):
        first, footer, others = tls.read_ca_certificates(path).partition(f"{ssl.PEM_FOOTER}\n")
        (certificate,) = parse_pem_blocks(first + footer).values()
        if not certificate.is_root:
            yield (
                f"{path} is among the CAs, but {certificate.subject} is not a root certificate, which the server "
                f"refuses; move it out of that folder, and put intermediate certificates into {files.certificate}"
            )
            return
        trusted.append(first + footer)
        if others:
            bundles.append(path)
    served = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    if not bundles or not loading.load_identity(served, files.certificate, files.key, files.password):
        return
    if loading.explain_mistrust(served, tls.build_context_from_pem("".join(trusted))):
        yield (
            f"the server reads only the first certificate of {' and '.join(bundles)}, but {files.certificate} needs a "
            "later one; put each root certificate into a file of its own, and intermediate ones after the node's"
        )


def _check_common_name(files: Files, leaf: Certificate, reserved: str) -> t.Iterator[str]:
    name = leaf.common_name
    if fault := checks.find_name_fault(leaf.subject):
        hint = checks.HINT_OF_NAME
        yield f"{files.certificate} {fault}, so no node of 23.10 or later accepts it; {hint[0].lower()}{hint[1:]}"
    # Without a common name the server takes another attribute, and it converts international names.
    elif name and reserved and (name + reserved).isascii() and not sets.is_accepted(name, reserved):
        yield (
            f"the common name of {files.certificate} is {name}, but CertificateReservedNodeCommonName is "
            f"{reserved}; get a certificate with that name, or correct the option"
        )
