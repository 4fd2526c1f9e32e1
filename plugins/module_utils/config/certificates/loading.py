# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether a node would start with the certificates on its machine.

A running node notices neither the expiry of its certificate nor new files, and then cannot start again (measured on
23.10.6 and 24.10.4). So this is checked before a stop. ``server_rules`` has what OpenSSL does not know.
"""

from __future__ import annotations

import contextlib
import os
import ssl

from ...common.errors import ConfigError, EventStoreError, GossipError
from ...common.http import tls
from ...common.http.certificate import Certificate, parse_pem_blocks
from ...host import memory_file
from . import pkcs12

MAX_BYTES = 64 * 1024
_WRONG_PURPOSE = 26  # X509_V_ERR_INVALID_PURPOSE, at which no server looks when it starts


def find_load_fault(certificate: str, key: str, authorities: str, password: str | None = None) -> str:
    """Return why a node would not start with these files; "" if it would, or if that cannot be checked.

    Without ``key``, ``certificate`` is a PKCS #12 file.
    """
    served = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    try:
        if not load_identity(served, certificate, key, password or ""):
            return ""
        asking = tls.build_context_from_path(authorities)
    except ssl.SSLError as error:  # an OSError, too
        reason = (error.reason or str(error)).lower().replace("_", " ")
        return f"{key} is not the key of {certificate}, or one of them cannot be read: {reason}"
    except OSError as error:
        return f"{error.filename} cannot be read: {error.strerror}"
    except (ConfigError, GossipError) as error:
        return str(error)
    why = explain_mistrust(served, asking)
    return f"{certificate} is not valid with the CAs in {authorities}: {why}" if why else ""


def read_chain(certificate: str, key: str, password: str) -> list[Certificate]:
    """Return a node's certificate and those that follow it in its file; none if that cannot be read."""
    opened = contextlib.nullcontext(certificate) if key else pkcs12.open_as_pem(certificate, password)
    with contextlib.suppress(OSError, EventStoreError), opened as path:
        return list(parse_pem_blocks(tls.read_ca_certificates(path)).values())
    return []


def load_identity(context: ssl.SSLContext, certificate: str, key: str, password: str, *, alone: bool = False) -> bool:
    """Let the context show a node's certificate. Return False for a form that the servers read, and Python cannot.

    ``alone``: without its intermediates, as a node shows it to another node.
    """
    if alone and not key:
        with pkcs12.open_as_pem(certificate, password) as both:
            return bool(both) and load_identity(context, both, both, "", alone=True)
    if not key:
        return pkcs12.load(context, certificate, password)
    open(key, "rb").close()  # OpenSSL does not say which file it misses
    pem = next(iter(parse_pem_blocks(tls.read_ca_certificates(certificate)))) if alone else _convert_der(certificate)
    if not pem:
        context.load_cert_chain(certificate, key, password)  # without a password it would ask on the terminal
        return True
    if not hasattr(os, "O_TMPFILE"):  # only Linux has files in memory
        return False
    with open(memory_file.create(), "w", encoding="ascii") as stream, contextlib.suppress(ssl.SSLError):
        stream.write(pem)
        stream.flush()
        context.load_cert_chain(f"/proc/self/fd/{stream.fileno()}", key, password)
        return True
    return False  # the key may be in DER form, too


def _convert_der(path: str) -> str:
    """Return a certificate in PEM form if its file has it in DER form; else an empty string."""
    with open(path, "rb") as stream, contextlib.suppress(ssl.SSLError):
        pem = ssl.DER_cert_to_PEM_cert(stream.read(MAX_BYTES))
        tls.build_context_from_pem(pem)
        return pem
    return ""


def explain_mistrust(served: ssl.SSLContext, asking: ssl.SSLContext) -> str:
    """Do a TLS handshake in memory, and return why the client does not trust the server; "" if it does."""
    asking.check_hostname = False
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = asking.wrap_bio(to_client, to_server)
    server = served.wrap_bio(to_server, to_client, server_side=True)
    try:
        for side in (client, server, client):
            with contextlib.suppress(ssl.SSLWantReadError):
                side.do_handshake()
    except ssl.SSLCertVerificationError as error:
        return "" if error.verify_code == _WRONG_PURPOSE else error.verify_message
    return ""
