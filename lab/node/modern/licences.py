# SPDX-License-Identifier: GPL-3.0-or-later
"""Features that need a licence, which a stand-in never has: the server starts, says so and ends with 0.

Measured on 26.1.0. AutoScavenge is no such feature: without a licence it is off, and the node stays.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.config import document, file_text

# The section of the configuration file -> what switches it on, and what the log calls it.
_FEATURES = {
    "TcpPlugin": ("EnableExternalTcp", "TcpApi"),
    "UserCertificates": ("Enabled", "UserCertificates"),
    "OpenTelemetry": ("Otlp", "OtlpExporter"),
    "EncryptionAtRest": ("Enabled", "EncryptionAtRest"),
    "Archive": ("Enabled", "Archiver"),
}


def missing(config: str, sections: t.Collection[str]) -> str:
    """What the server says of the first feature that it may not have, "" if there is none.

    ``sections``: those that the version knows; it passes over all others.
    """
    content = document.load_options(file_text.read_if_exists(config) or "", where=config) if config else {}
    for section, (switch, name) in _FEATURES.items():
        given = content.get(section) if section in sections else None
        if isinstance(given, dict) and given.get(switch):
            told = f"A license is required to use the {name} feature, but was not found."
            return f"{told} Please obtain a license or disable the feature."
    return ""
