# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate of a node, and the authorities that it trusts, loaded and refused as servers from 20.6 on do it.

Measured with 70 sets of files on 23.10.6 and 24.10.4. Chain, dates, the fit of the key and the common name are checked
when files are loaded; all else is noticed by the other nodes. OpenSSL decides, by a handshake of the node with itself.
"""

from __future__ import annotations

import base64
import binascii
import codecs
import contextlib
import ctypes
import hashlib
import os
import re
import shutil
import ssl
import subprocess
import sys
import time
import typing as t
import warnings
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import is_ip
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import certificate
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.tls import ENDINGS
from ansible_collections.eventstore.cluster.plugins.module_utils.host import memory_file
from lab.node.modern.log import WARNING

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import Traits
    from lab.node.modern.log import Log

WARNING_DAYS = 30

_BLOCK = re.compile(rb"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)
_TRUSTED = re.compile(rb"-----BEGIN TRUSTED CERTIFICATE-----([^-]*)")
_LABEL = r"[a-z0-9\x80-\U0010ffff-]+"
_DNS_NAME = re.compile(rf"(?:\*\.{_LABEL}\.)?{_LABEL}(?:\.{_LABEL})*")
_KEYS = ("PRIVATE KEY", "RSA PRIVATE KEY", "ENCRYPTED PRIVATE KEY")
_RSA = bytes.fromhex("2a864886f70d010101")  # the algorithm in a PKCS #8 key: 1.2.840.113549.1.1.1
# OpenSSL refuses what the servers load; then no client gets through to them.
_TOO_WEAK = ("EE_KEY_TOO_SMALL", "CA_MD_TOO_WEAK", "CA_KEY_TOO_SMALL")
# Of a key of another kind OpenSSL says only that there is no certificate for it.
_NO_FIT = ("KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED")
_WRONG_PURPOSE = 26  # X509_V_ERR_INVALID_PURPOSE: the servers do not look at it here
_ANY_PURPOSE = 7  # X509_PURPOSE_ANY
_NO_FILE = "Interop+Crypto+OpenSslCryptographicException: error:10000080:BIO routines::no such file"
_EMPTY = "System.Security.Cryptography.CryptographicException: ASN1 corrupted data."
# What .NET calls OpenSSL's X509_V_ERR_…
WRONG_NAME = "RemoteCertificateNameMismatch"
_PROBLEMS = {
    9: "RemoteCertificateChainErrors (NotTimeValid)",
    10: "RemoteCertificateChainErrors (NotTimeValid)",
    62: WRONG_NAME,
    64: WRONG_NAME,
}


class Refused(Exception):
    """The files cannot be used. ``line`` is the server's line for it, the text what it throws; either may be empty."""

    def __init__(self, line: str = "", exception: str = "") -> None:
        super().__init__(line or exception)
        self.line, self.exception = line, exception


class Identity(t.NamedTuple):
    """What one set of files gives. ``reserved``: the common name of the nodes.

    ``replicating`` is for connections whose other side looks at the names: there, nodes are dialled by their followers.
    """

    served: ssl.SSLContext
    asking: ssl.SSLContext
    replicating: ssl.SSLContext
    thumbprint: str
    reserved: str


def common_name(subject: str) -> str:
    return next((part[3:] for part in subject.split(", ") if part.startswith("CN=")), "")


def matches(name: str, reserved: str, traits: Traits) -> bool:
    """``*.es.example.org`` stands for one label, and for no name with fewer than three.

    From 23.10 on, case does not count, and a name that is no DNS name does not even match itself (measured on 26.1.0).
    """
    if not traits.shared_name:
        name, reserved = name.lower(), reserved.lower()
        if not (_DNS_NAME.fullmatch(name) or is_ip(name)):
            return False
    label, _dot, rest = name.partition(".")
    is_wildcard = reserved.startswith("*.") and reserved.count(".") > 1
    return name == reserved or (is_wildcard and label not in ("", "*") and rest == reserved[2:])


def carries(shown: certificate.Certificate, host: str) -> bool:
    """Whether a certificate stands for the name or address by which it is dialled."""
    return any(name == host or (name.startswith("*.") and host.partition(".")[2] == name[2:]) for name in shown.names)


def denial(shown: certificate.Certificate, reserved: str, traits: Traits, named: str = "") -> str:
    """Why this is not the certificate of a node, if ``named``, of the one at this host; "" if it is."""
    name = common_name(shown.subject)
    if not shown.names:
        return "its certificate does not have any IP or DNS Subject Alternative Names (SAN)"
    if not matches(name, reserved, traits):
        return f"its CN: {name} does not match with the reserved node CN: {reserved}"
    if named and not carries(shown, named):
        return f"{WRONG_NAME}: {named} is none of {', '.join(shown.names)}"
    return ""


def check_usages(shown: certificate.Certificate, *, needs_client: bool) -> str:
    """Why a server from 24.2 on denies this certificate for its key usages; "" if it does not."""
    needed = {
        "key usage: Digital Signature": {"digitalSignature"},
        "key usage: Key Encipherment and/or Key Agreement": {"keyEncipherment", "keyAgreement"},
        "extended key usage: Server Authentication": {"serverAuth"},
    }
    if needs_client:
        needed["extended key usage: Client Authentication"] = {"clientAuth"}
    for name, usages in needed.items():
        if usages.isdisjoint(shown.usages):
            return f"it is not configured as a server certificate: Missing {name}"
    return ""


def problem(error: Exception) -> str:
    """An error of a handshake in the words of the servers' logs."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return _PROBLEMS.get(error.verify_code, "RemoteCertificateChainErrors (PartialChain)")
    return str(error)


def load(options: t.Mapping[str, t.Any], log: Log, traits: Traits, previous: Identity | None = None) -> Identity:
    """Read all files again; ``Refused`` where the server does not take them."""
    if options["CertificatePrivateKeyFile"]:
        key, bundle = _key(options, traits), _certificates(options)
    else:
        key, bundle = _read_pkcs12(options)
    roots = _roots(Path(options["TrustedRootCertificatesPath"]), log)
    for der in bundle[1:]:
        if _is_self_signed(der):
            raise Refused(
                "The certificate does not appear to be a valid intermediate certificate since it is self-signed"
            )
    own = certificate.parse(bundle[0])
    before, now = previous.thumbprint if previous else "", _thumbprint(bundle[0])
    prints = f"Previous thumbprint: {log.quoted(before)}, New thumbprint: {log.quoted(now)}"
    log(f"Loading the node's certificate. Subject: {log.quoted(own.subject)}, {prints}")
    password = options.get("CertificatePrivateKeyPassword") or ""
    served = _context(ssl.PROTOCOL_TLS_SERVER, bundle, key, password, roots)
    given = options.get("CertificateReservedNodeCommonName")
    reserved = given or common_name(own.subject)
    if given and not matches(common_name(own.subject), reserved, traits):
        told = f"does not match with the CertificateReservedNodeCommonName configuration setting: {reserved}"
        raise Refused(f"Certificate CN: {common_name(own.subject)} {told}")
    served.verify_mode = ssl.CERT_OPTIONAL
    # As a client a node sends its own certificate alone, and no other of its file.
    asking = _context(ssl.PROTOCOL_TLS_CLIENT, bundle[:1], key, password, [*roots, *bundle[1:]])
    replicating = _context(ssl.PROTOCOL_TLS_CLIENT, bundle[:1], key, password, [*roots, *bundle[1:]])
    asking.hostname_checks_common_name = False
    replicating.check_hostname = False
    for der in bundle[1:]:
        served.load_verify_locations(cadata=der)
    _check_chain(served, roots, own)
    if bundle[1:] and not traits.sends_intermediates:  # OpenSSL would also send those that the context trusts
        served = _context(ssl.PROTOCOL_TLS_SERVER, bundle[:1], key, password, roots)
        served.verify_mode = ssl.CERT_OPTIONAL
    log("Certificate chain verification successful.")
    log("All certificates successfully loaded.")
    days = (own.ends - time.time()) / 86400
    if days <= WARNING_DAYS:
        log(f"Certificates are going to expire in {days:.1f} days", WARNING)
    return Identity(served, asking, replicating, now, reserved)


def _thumbprint(der: bytes) -> str:
    return hashlib.sha1(der, usedforsecurity=False).hexdigest().upper()


# -- the files -----------------------------------------------------------------------------------------------------


def _read(path: str, *, missing: str) -> bytes:
    try:
        return Path(path).read_bytes()
    except FileNotFoundError:
        raise Refused(exception=missing) from None
    except OSError as error:
        raise Refused(exception=f"System.IO.IOException: {error.strerror} : '{path}'") from None


def _certificates(options: t.Mapping[str, t.Any]) -> list[bytes]:
    """The node's own certificate and the intermediate ones behind it, in DER form."""
    raw = _read(options["CertificateFile"], missing=_NO_FILE)
    try:
        blocks = [ssl.PEM_cert_to_DER_cert(found.decode("ascii")) for found in _BLOCK.findall(raw)] or [raw]
        certificate.parse(blocks[0])
    except (FormatError, ValueError):
        raise Refused(exception=_EMPTY) from None
    return blocks


def _read_pkcs12(options: t.Mapping[str, t.Any]) -> tuple[bytes, list[bytes]]:
    """Return the key as PEM, and the certificates in DER form."""
    path = options["CertificateFile"]
    raw = _read(path, missing=_NO_FILE)
    if b"-----BEGIN" in raw:
        raise Refused(exception="EventStore.Core.Exceptions.NoCertificatePrivateKeyException")
    openssl = shutil.which("openssl")
    if not openssl:
        raise Refused(f"{path}: this stand-in needs the program openssl to read PKCS #12")
    command = [openssl, "pkcs12", "-legacy", "-nodes", "-passin", "env:PASSWORD"]
    environment = {"PASSWORD": options.get("CertificatePassword") or ""}
    done = subprocess.run(command, input=raw, env=environment, capture_output=True, check=False)
    if done.returncode:
        raise Refused("The certificate data cannot be read with the provided password, the password may be incorrect.")
    blocks = _BLOCK.findall(done.stdout)
    if not certificate.parse(ssl.PEM_cert_to_DER_cert(blocks[0].decode("ascii"))).has_rsa_key:
        del blocks[1:]  # the server then reads the file by other means, which find only the node's own
    return _BLOCK.sub(b"", done.stdout), [ssl.PEM_cert_to_DER_cert(block.decode("ascii")) for block in blocks]


def _key(options: t.Mapping[str, t.Any], traits: Traits) -> bytes:
    """The key as PEM. The server takes the first line for the header and the last one for the footer."""
    path = options["CertificatePrivateKeyFile"]
    raw = _read(path, missing=f"System.IO.FileNotFoundException: Could not find file '{path}'.")
    raw = raw.removeprefix(codecs.BOM_UTF8)
    lines = raw.decode("ascii", "replace").splitlines()
    if not lines:
        raise Refused(exception="System.IndexOutOfRangeException: Index was outside the bounds of the array.")
    kind = lines[0].removeprefix("-----BEGIN ").removesuffix("-----")
    try:
        content = base64.b64decode("".join(lines[1:-1]), validate=True)
    except binascii.Error:
        content = b""
    if not lines[0].startswith("-----BEGIN ") or not lines[-1].startswith("-----END ") or not content:
        raise Refused(exception="System.FormatException: The input is not a valid Base-64 string")
    if kind != "RSA PRIVATE KEY" and not traits.encrypted_keys:  # it takes every key for PKCS #1
        raise Refused(exception=_EMPTY)
    if kind not in _KEYS:
        raise Refused(exception=f"System.ArgumentException: Unsupported private key file format: BEGIN {kind}")
    if kind == "PRIVATE KEY" and _RSA not in content[:40]:
        raise Refused(
            exception="System.Security.Cryptography.CryptographicException: Key is not a valid public or private key."
        )
    if kind == "ENCRYPTED PRIVATE KEY" and not options.get("CertificatePrivateKeyPassword"):
        raise Refused(
            exception="System.ArgumentException: A password is required to read the certificate's private key file."
        )
    return raw


def _roots(folder: Path, log: Log) -> list[bytes]:
    """The first certificate of each file with a known ending, each an authority that signed itself."""
    try:
        files = sorted(path for path in folder.iterdir() if path.name.endswith(ENDINGS))
    except FileNotFoundError:
        told = f"Could not find a part of the path '{folder}'."
        raise Refused(exception=f"System.IO.DirectoryNotFoundException: {told}") from None
    except OSError as error:
        raise Refused(exception=f"System.IO.IOException: {error.strerror}") from None
    if not files:
        raise Refused(f"No trusted root certificate files were loaded from the specified path: {folder}")
    roots = []
    for path in files:
        raw = _read(str(path), missing="")
        blocks = _BLOCK.findall(raw)
        try:
            der = ssl.PEM_cert_to_DER_cert(blocks[0].decode("ascii")) if blocks else _unwrap_trusted(raw)
            shown = certificate.parse(der)
        except (FormatError, ValueError):
            raise Refused(f"Error loading certificate file: {path}", _EMPTY) from None
        if not _is_self_signed(der):
            told = "does not appear to be a valid root certificate since it is not self-signed"
            raise Refused(f"Certificate {path} {told}")
        log(
            f"Loading trusted root certificate. Subject: {log.quoted(shown.subject)}, "
            f"Thumbprint: {log.quoted(_thumbprint(der))}"
        )
        roots.append(der)
    return roots


def _unwrap_trusted(raw: bytes) -> bytes:
    """Return the first certificate of a bundle in Red Hat's form, without its trust settings; other files as given."""
    found = _TRUSTED.search(raw)
    if not found:
        return raw
    der = base64.b64decode(found[1])
    return der[: 4 + int.from_bytes(der[2:4], "big")]


def _is_self_signed(der: bytes) -> bool:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=der)
    shown = context.get_ca_certs()
    return bool(shown) and shown[0]["subject"] == shown[0]["issuer"]


# -- OpenSSL -------------------------------------------------------------------------------------------------------


def _context(
    kind: int, bundle: t.Sequence[bytes], key: bytes, password: str, trusted: t.Sequence[bytes]
) -> ssl.SSLContext:
    context = ssl.SSLContext(kind)
    _accept_any_purpose(context)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    for der in trusted:
        context.load_verify_locations(cadata=der)
    text = key + b"\n" + "".join(map(ssl.DER_cert_to_PEM_cert, bundle)).encode()
    # OpenSSL takes them from a file only. This one is in memory.
    file = memory_file.create()
    try:
        os.write(file, text)
        context.load_cert_chain(f"/proc/self/fd/{file}", password=password)
    except ssl.SSLError as error:
        if error.reason in _TOO_WEAK:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")  # deprecated, as is the point
                context.minimum_version = ssl.TLSVersion.MINIMUM_SUPPORTED
                context.maximum_version = ssl.TLSVersion.TLSv1_1
        elif error.reason in _NO_FIT:
            raise Refused("The provided key does not match the public key for this certificate") from None
        else:
            told = "Failed to read the certificate's private key file. The password may be incorrect"
            raise Refused(
                exception=f"System.AggregateException: {told} or the private key may not be an RSA key."
            ) from None
    finally:
        os.close(file)
    return context


def _accept_any_purpose(context: ssl.SSLContext) -> None:
    """Leave the key usages to ``check_usages``: the servers do not look at them in the handshake.

    Python has no such setting, so OpenSSL is called with the SSL_CTX, which is the first field of CPython's object.
    """
    library = ctypes.CDLL(getattr(sys.modules["_ssl"], "__file__", None))
    if sys.platform == "linux" and hasattr(library, "SSL_CTX_set_purpose"):  # a static build may hide it
        library.SSL_CTX_set_purpose(ctypes.c_void_p.from_address(id(context) + object.__basicsize__), _ANY_PURPOSE)


def _check_chain(served: ssl.SSLContext, roots: t.Sequence[bytes], own: certificate.Certificate) -> None:
    """Whether someone who trusts the roots alone would trust this node."""
    if served.maximum_version == ssl.TLSVersion.TLSv1_1:
        return
    asking = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    asking.check_hostname = False
    for der in roots:
        asking.load_verify_locations(cadata=der)
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = asking.wrap_bio(to_client, to_server)
    server = served.wrap_bio(to_server, to_client, server_side=True)
    try:
        for side in (client, server, client):
            with contextlib.suppress(ssl.SSLWantReadError):
                side.do_handshake()
    except ssl.SSLCertVerificationError as error:
        if error.verify_code != _WRONG_PURPOSE:
            told = "Failed to build the certificate chain with the node's own certificate up to the root"
            raise Refused(f"{told}. {own.subject}: {error.verify_message}") from None
