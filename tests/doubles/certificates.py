# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates and keys made on the spot, each with what is asked for wrong with it.

As measured on 23.10.6 and 24.10.4, a node serves its leaf only, signed by an authority that the asker has as a file,
and all nodes have the same CN, eventstoredb-node.
"""

from __future__ import annotations

import functools
import ipaddress
import ssl
import typing as t
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import pkcs12
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

if t.TYPE_CHECKING:
    Key = t.Union[ec.EllipticCurvePrivateKey, rsa.RSAPrivateKey]

CN = "eventstoredb-node"


@dataclass(frozen=True)
class Pair:
    """A certificate and its key; ``pem`` is both, as ssl.SSLContext.load_cert_chain takes them."""

    certificate: x509.Certificate
    key: Key

    @property
    def certificate_pem(self) -> bytes:
        return self.certificate.public_bytes(serialization.Encoding.PEM)

    @property
    def der(self) -> bytes:
        return self.certificate.public_bytes(serialization.Encoding.DER)

    @property
    def trusted_pem(self) -> bytes:
        """The certificate as ``openssl x509 -addtrust serverAuth -trustout`` writes it."""
        text = ssl.DER_cert_to_PEM_cert(self.der + bytes.fromhex("300c300a06082b06010505070301"))
        return text.replace(" CERTIFICATE", " TRUSTED CERTIFICATE").encode()

    @property
    def pem(self) -> bytes:
        return self.certificate_pem + self.key_pem()

    def pkcs12(self, password: str, *others: Pair) -> bytes:
        """Return both as a PKCS #12 file, with the certificates of ``others``."""
        encryption = serialization.BestAvailableEncryption(password.encode()) if password else None
        chain = [other.certificate for other in others]
        return pkcs12.serialize_key_and_certificates(
            b"node", self.key, self.certificate, chain, encryption or serialization.NoEncryption()
        )

    def key_pem(
        self,
        kind: serialization.PrivateFormat = serialization.PrivateFormat.PKCS8,
        encryption: serialization.KeySerializationEncryption | None = None,
    ) -> bytes:
        return self.key.private_bytes(serialization.Encoding.PEM, kind, encryption or serialization.NoEncryption())


@functools.cache
def rsa_key(number: int = 0, bits: int = 2048) -> rsa.RSAPrivateKey:
    """The same one for the same number: to make one takes a tenth of a second."""
    del number
    return rsa.generate_private_key(65537, bits)


@functools.cache
def authority(
    name: str = "test authority", *, signer: Pair | None = None, ends_days: float = 100, key_id: bytes = b""
) -> Pair:
    """The same one for the same name; with a signer it is an intermediate one. ``key_id``: its key's identifier."""
    extensions = [x509.SubjectKeyIdentifier(key_id)] if key_id else []
    return _make(name, signer, begins_days=-200, ends_days=ends_days, is_authority=True, extensions=extensions)


def leaf(
    *names: str,
    signer: Pair | None = None,
    common_name: str = CN,
    begins_days: float = -1,
    ends_days: float = 100,
    key: Key | None = None,
    usages: t.Collection[str] = ("digital_signature", "key_encipherment"),
    purposes: t.Sequence[x509.ObjectIdentifier] = (ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH),
) -> Pair:
    """A node's certificate for these names and addresses, signed by ``authority()`` unless another is given.

    The servers take RSA keys only; without ``key`` it is an EC one, which is made at once.
    """
    extensions: list[x509.ExtensionType] = [_usage(usages)] if usages else []
    extensions += [x509.ExtendedKeyUsage(purposes)] if purposes else []
    return _make(
        common_name,
        signer or authority(),
        names=names,
        begins_days=begins_days,
        ends_days=ends_days,
        key=key,
        extensions=extensions,
    )


def _make(
    common_name: str,
    signer: Pair | None,
    *,
    names: t.Sequence[str] = (),
    begins_days: float = -1,
    ends_days: float = 100,
    is_authority: bool = False,
    key: Key | None = None,
    extensions: t.Sequence[x509.ExtensionType] = (),
) -> Pair:
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)] if common_name else [])
    now = datetime.now(timezone.utc)
    builder = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(signer.certificate.subject if signer else subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now + timedelta(days=begins_days))
        .not_valid_after(now + timedelta(days=ends_days))
        .add_extension(x509.BasicConstraints(ca=is_authority, path_length=None), critical=True)
    )
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName([_name(name) for name in names]), critical=False)
    for extension in extensions:
        builder = builder.add_extension(extension, critical=False)
    return Pair(builder.sign(signer.key if signer else key, hashes.SHA256()), key)


def _usage(given: t.Collection[str]) -> x509.KeyUsage:
    every = ("digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement")
    never = ("key_cert_sign", "crl_sign", "encipher_only", "decipher_only")
    return x509.KeyUsage(**{name: name in given for name in every}, **dict.fromkeys(never, False))


def _name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)
