# SPDX-License-Identifier: GPL-3.0-or-later
"""TLS contexts that verify servers, and the reasons why a verification fails.

A node's certificate grants all permissions on every node (measured on 24.10.4), so it is sent only from the machine of
that node.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import ssl
import typing as t

from ..errors import GossipError

# The files of a folder of CAs that the servers read, too; other names they pass over.
ENDINGS = (".crt", ".cert", ".cer", ".pem", ".der")
MAX_AUTHORITIES = 1000

_PEM = re.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----")
_TRUSTED = re.compile("-----BEGIN TRUSTED CERTIFICATE-----([^-]*)-----END TRUSTED CERTIFICATE-----")

# The kinds of failure, next to the sweep's.
UNTRUSTED, WRONG_NAME, EXPIRED, NOT_YET_VALID = "untrusted", "wrong_name", "expired", "not_yet_valid"
HANDSHAKE, PLAIN_HTTP = "handshake", "plain_http"

# Why the certificate is not trusted is seen from the certificate.
MISTRUSTED = frozenset({UNTRUSTED, WRONG_NAME, EXPIRED, NOT_YET_VALID})

# OpenSSL's X509_V_ERR_…: who gives the certificate is judged by these, and by all other codes is untrusted.
_CODES = {9: NOT_YET_VALID, 10: EXPIRED, 62: WRONG_NAME, 64: WRONG_NAME}


class _Trust(ssl.SSLContext):
    """A context that can tell another machine what it trusts."""

    authorities = ""


def build_context_from_path(path: str) -> ssl.SSLContext:
    """Build a context that trusts only the CAs in the file or folder ``path``, never the system's.

    GossipError where there is none. Folders are read as the servers read theirs: no names made by ``c_rehash``.
    """
    return build_context_from_pem(read_ca_certificates(path))


def build_context_from_pem(authorities: str) -> ssl.SSLContext:
    """Build a context that trusts only these CA certificates in PEM form."""
    context = _Trust(ssl.PROTOCOL_TLS_CLIENT)  # checks chain and name
    context.authorities = authorities
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.hostname_checks_common_name = False  # servers look at the alternative names alone
    context.load_verify_locations(cadata=authorities)
    return context


def read_ca_certificates(path: str) -> str:
    """Read the certificates of a file or folder in PEM form, for another machine; a key next to them is left out."""
    return "".join(map(_read_certificates, list_ca_files(path)))


def get_trusted_cas(context: ssl.SSLContext | None) -> str | None:
    """Return the CAs that a context of this module trusts, in PEM form; empty for ``looking``, None for plain HTTP."""
    if context is None:
        return None
    return "" if context.verify_mode == ssl.CERT_NONE else t.cast("_Trust", context).authorities


def join_server_names(endpoint: t.Mapping[str, t.Any]) -> str:
    """Join with commas the names of an entry of ``endpoints``, of which its certificate must carry one."""
    return ",".join(str(endpoint[key]) for key in ("server_name", "cluster_dns") if endpoint.get(key))


def compute_thumbprint(der: bytes) -> str:
    """Return a certificate's thumbprint as the servers log it: the SHA-1 of its DER form, in upper case."""
    return hashlib.sha1(der, usedforsecurity=False).hexdigest().upper()


def build_unverified_context() -> ssl.SSLContext:
    """Build a context that verifies nothing, to see a certificate that is not trusted. No request is sent over it."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def list_ca_files(path: str) -> list[str]:
    """List the files that a server reads in a folder of CAs; GossipError if there is none. A file stands for itself."""
    if not os.path.isdir(path):
        return [path]
    try:
        names = sorted(entry.name for entry in os.scandir(path) if entry.name.endswith(ENDINGS) and not entry.is_dir())
    except OSError as error:
        raise _build_ca_error(path, f"the folder cannot be read: {error.strerror}") from None
    if not names:
        raise _build_ca_error(path, f"the folder has no file that ends in {', '.join(ENDINGS)}")
    return [os.path.join(path, name) for name in names[:MAX_AUTHORITIES]]


def _read_certificates(file: str) -> str:
    try:
        with open(file, "rb") as opened:
            raw = opened.read(1024 * 1024)
        is_pem = b"-----BEGIN" in raw
        found = _extract_pem(raw.decode("ascii", "ignore")) if is_pem else ssl.DER_cert_to_PEM_cert(raw)
        build_context_from_pem(found)
    except ssl.SSLError:  # an OSError, too
        raise _build_ca_error(file, "it holds no certificate that can be read") from None
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "it holds no certificate that can be read"
        raise _build_ca_error(file, str(reason)) from None
    return found


def _extract_pem(text: str) -> str:
    """Return the certificates of a text.

    Red Hat's ca-bundle.trust.crt has only blocks in which trust settings follow the certificate. The servers take the
    first of these. The others are left out, because such a file also lists CAs that must not be trusted.
    """
    plain, trusted = _PEM.findall(text), _TRUSTED.search(text)
    if plain or not trusted:
        return "".join(f"{block}\n" for block in plain)
    der = base64.b64decode(trusted[1])
    header = 2 + (int.from_bytes(der[1:2], "big") & 0x7F)  # the tag, the size of the length, and the length
    return ssl.DER_cert_to_PEM_cert(der[: header + int.from_bytes(der[2:header], "big")])


def _build_ca_error(path: str, reason: str) -> GossipError:
    return GossipError(
        f"expected a certificate of a CA in PEM or DER form, or a folder of them, but {reason}",
        where=f"tls, ca, {path}",
        hint="Set ca to the CA that signed the nodes' certificates, the same as in TrustedRootCertificatesPath",
    )


def classify_tls_error(error: ssl.SSLError) -> tuple[str, str]:
    """Return the kind of a TLS failure and its reason; for a certificate that is OpenSSL's own message."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return _CODES.get(error.verify_code, UNTRUSTED), error.verify_message
    reason = (error.reason or str(error)).lower().replace("_", " ")
    return HANDSHAKE, f"the TLS handshake failed: {reason}"
