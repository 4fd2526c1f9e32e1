# SPDX-License-Identifier: GPL-3.0-or-later
"""Features that need a licence: without one, the server starts, says so and ends with 0.

Measured on 26.1.0. AutoScavenge is no such feature: without a licence it is off, and the node stays.

The stand-in reads no key. A file ``lab-licence`` in ``Db`` says what the vendor would have answered: a number of days,
``inconclusive``, or the reason why the key is invalid. The answers with a key were read in the source, not measured.
"""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Response
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document, file_text

# The section of the configuration file -> what switches it on, and what the log calls it.
_FEATURES = {
    "TcpPlugin": ("EnableExternalTcp", "TcpApi"),
    "UserCertificates": ("Enabled", "UserCertificates"),
    "OpenTelemetry": ("Otlp", "OtlpExporter"),
    "EncryptionAtRest": ("Enabled", "EncryptionAtRest"),
    "Archive": ("Enabled", "Archiver"),
}
AUTHENTICATIONS = {"ldaps": "LdapsAuthentication", "oauth": "OAuthAuthentication"}
_MISSING = (
    "A license is required to use the {} feature, but was not found. Please obtain a license or disable the feature."
)
VERDICT, INCONCLUSIVE = "lab-licence", "inconclusive"
UNENDING_DAYS = 2912077.0


def answer(db: str) -> Response:
    """What ``GET /license`` answers to someone who may ask."""
    verdict = (file_text.read_if_exists(Path(db) / VERDICT) or "").strip()
    if not verdict:
        return Response(404)
    is_known = verdict != INCONCLUSIVE
    if is_known and not re.fullmatch(r"-?[0-9]+(\.[0-9]+)?", verdict):
        return Response.of_json(verdict, 404)
    days = float(verdict) if is_known else UNENDING_DAYS
    return Response.of_json(
        {
            "isExpired": str(days < 0).lower(),
            "licenseId": "EventStore-Lab" if is_known else "Temporary License",
            "company": "EventStore-Lab",
            "isTrial": "false",
            "daysRemaining": f"{max(days, 0):,.2f}",
            "isValid": str(is_known and days >= 0).lower(),
            "notes": "",
            "isFloating": "true",
            "startDate": "0",
        }
    )


def missing(config: str, sections: t.Collection[str], authentication: str = "internal") -> str:
    """What the server says of the first feature that it may not have, "" if there is none.

    ``sections``: those that the version knows; it passes over all others.
    """
    if "Licensing" in sections and authentication in AUTHENTICATIONS:
        return _MISSING.format(AUTHENTICATIONS[authentication])
    content = document.load_options(file_text.read_if_exists(config) or "", where=config) if config else {}
    for section, (switch, name) in _FEATURES.items():
        given = content.get(section) if section in sections else None
        if isinstance(given, dict) and given.get(switch):
            return _MISSING.format(name)
    return ""
