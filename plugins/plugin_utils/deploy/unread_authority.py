# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets playbook status report an outage in which no host can be asked for the generated CA.

The nodes are then asked under a CA that has signed nothing. That shows which of them listen, and sends none a request.
"""

from __future__ import annotations

import tempfile
import typing as t
from pathlib import Path

from ansible import constants

from ...module_utils.common.errors import Problem
from ...module_utils.config.cluster_secrets import FILE
from ..common import kept_authority, kept_secrets
from ..config import certificates

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ..common.action import Action

_UNTRUSTED = "certificate-untrusted"


def trust_nobody(action: Action) -> bool:
    """If the CA could not be read, put one that has signed nothing into the task's plan, and return True."""
    if not (certificates.HAS_CRYPTOGRAPHY and kept_authority.is_unread(action, action.plan)):
        return False
    path = Path(tempfile.mkdtemp(dir=constants.DEFAULT_LOCAL_TMP), "ca.crt")  # type: ignore[attr-defined] # set at import
    path.write_text(certificates.create_authority("nobody").certificate, "ascii")
    _use(action, str(path))
    return True


def explain(action: Action, gossip: GossipFacts) -> None:
    """After ``trust_nobody``, report the cause in place of each node's certificate, with which nothing is wrong."""
    _use(action, ".")  # for the printed connection string, as with a CA that was read
    text = (
        f"a node answers, but cannot be verified, because the CA could not be read from {FILE} "
        f"({kept_secrets.survey(action).explain_silence()})"
    )
    hint = f"Correct the login, or put the CA's certificate into {kept_authority.DEFAULT}/ca"
    others = [problem for problem in gossip["problems"] if problem["code"] != _UNTRUSTED]
    if others != gossip["problems"]:
        gossip["problems"] = [Problem(_UNTRUSTED, text, hint).facts(), *others]


def _use(action: Action, path: str) -> None:
    plan, trust = action.plan, {"ca": path}
    action.plan = {**plan, "tls": trust, "cluster": {**plan["cluster"], "tls": trust}}
    action.variables["preflight_plan"] = action.plan
