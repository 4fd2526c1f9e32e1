# SPDX-License-Identifier: GPL-3.0-or-later
"""An authority for the nodes of the lab, made on the spot. It signs only for machines of this computer."""

from __future__ import annotations

import typing as t
from datetime import datetime, timedelta, timezone

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.x509.oid import NameOID

from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic

if t.TYPE_CHECKING:
    from pathlib import Path

DAYS = 365
SIGNS_CERTIFICATES = x509.KeyUsage(
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    key_cert_sign=True,
    crl_sign=True,
    encipher_only=False,
    decipher_only=False,
)


def ensure(directory: Path) -> bool:
    """Make ``ca.crt`` and ``ca.key`` in ``directory`` if they are missing; True if they were."""
    certificate, key = directory / "ca.crt", directory / "ca.key"
    if certificate.exists() and key.exists():
        return False
    made = rsa.generate_private_key(65537, 2048)
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "EventStore-Lab")])
    now = datetime.now(timezone.utc)
    signed = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(made.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(days=1))
        .not_valid_after(now + timedelta(days=DAYS))
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        # Clients on Python 3.13 and later reject a CA without these two.
        .add_extension(SIGNS_CERTIFICATES, critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(made.public_key()), critical=False)
        .sign(made, hashes.SHA256())
    )
    kind, plain = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    directory.mkdir(parents=True, exist_ok=True)
    atomic.write(key, made.private_bytes(serialization.Encoding.PEM, kind, plain), mode=0o600)
    atomic.write(certificate, signed.public_bytes(serialization.Encoding.PEM), mode=0o644)
    return True
