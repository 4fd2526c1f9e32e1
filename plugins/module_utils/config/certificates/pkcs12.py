# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a node's PKCS #12 file (.p12, .pfx) with the machine's ``openssl``, as Python's own library cannot.

The password is in no command line, and the key in no file on a disk.
"""

from __future__ import annotations

import contextlib
import os
import re
import ssl
import subprocess
import typing as t

from ...common.errors import ConfigError
from ...host import memory_file, programs

# A certificate or a key, with the attributes that openssl prints before it.
_BAG = re.compile(r"(?s)(.*?)(-----BEGIN .*?-----END [A-Z ]+-----\n)")
_VARIABLE = "PKCS12_PASSWORD"


def load(context: ssl.SSLContext, path: str, password: str) -> bool:
    """Let the context show the certificate of the file. Return False if this machine has no way to read it.

    Raise OSError if the file cannot be opened, and ConfigError if no node would load it.
    """
    # A key can be too weak for OpenSSL, and not for the servers.
    with open_as_pem(path, password) as pem, contextlib.suppress(OSError):
        if pem:
            context.load_cert_chain(pem)
            return True
    return False


@contextlib.contextmanager
def open_as_pem(path: str, password: str) -> t.Iterator[str]:
    """Yield the path of a file in memory with certificates and key; empty if they cannot be read. Raise as ``load``."""
    pem = _convert(path, password)
    if not pem or not hasattr(os, "O_TMPFILE"):  # only Linux has files in memory
        yield ""
        return
    with open(memory_file.create(), "w", encoding="ascii") as stream:
        stream.write(pem)
        stream.flush()
        yield f"/proc/self/fd/{stream.fileno()}"


def _convert(path: str, password: str) -> str:
    """Return the certificates and the key in PEM form, the node's own first; empty if openssl cannot tell."""
    with open(path, "rb") as stream:
        start = stream.read(4096)
    if not start or b"-----BEGIN" in start:
        raise ConfigError(
            f"expected PKCS #12, found {'PEM' if start else 'an empty file'}",
            where=path,
            hint="For a certificate in PEM form, set CertificatePrivateKeyFile",
        )
    # Files of Windows and of OpenSSL 1 have ciphers that OpenSSL 3 reads only on request.
    for options in ((), ("-legacy",)):
        code, output, errors = _run_openssl(path, password, *options)
        if code == 0:
            bags = sorted(_BAG.findall(output), key=lambda bag: "localKeyID" not in bag[0])
            return "".join(block for _attributes, block in bags)
        # Programs differ in how they encode other characters of a password.
        if "invalid password" in errors and "unsupported" not in errors and password.isascii():
            raise ConfigError(
                "CertificatePassword is not its password" if password else "it needs a password",
                where=path,
                hint="Set CertificatePassword in eventstore_database_options, encrypted by ansible-vault",
            )
    return ""


def _run_openssl(path: str, password: str, *options: str) -> tuple[int, str, str]:
    command = ["openssl", "pkcs12", *options, "-in", path, "-nodes", "-passin", f"env:{_VARIABLE}"]
    try:
        return programs.run(command, environment={"PATH": os.environ.get("PATH", os.defpath), _VARIABLE: password})
    except (OSError, ValueError, subprocess.TimeoutExpired):  # it is not installed
        return 1, "", ""
