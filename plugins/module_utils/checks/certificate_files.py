# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Checks the certificate files that an operator puts on a machine, as after a take-over."""

from __future__ import annotations

import os
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import InspectedMachine

OPTIONS = ("CertificateFile", "CertificatePrivateKeyFile", "TrustedRootCertificatesPath")


def check_certificate_files(machine: InspectedMachine) -> t.Iterator[Problem]:
    """Name all files that the nodes' options point to and that are missing, as on a new machine."""
    missing = [path for path in machine.get("certificate_files", ()) if _is_missing(path)]
    if missing:
        owner = f"the account {machine['user']} (create it if it is not there)" if machine["user"] else "the nodes"
        yield Problem(
            "no-certificate-files",
            f"the options of its nodes name {', '.join(missing)}, which this machine does not have",
            f"Put them there, readable by {owner}. Or remove {', '.join(OPTIONS)} from the inventory, and let the "
            "collection install the certificates of eventstore_certificates",
        )


def _is_missing(path: str) -> bool:
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, FileNotFoundError)  # without --become, a closed directory hides what it has
    return False


__all__ = ["OPTIONS", "check_certificate_files"]
