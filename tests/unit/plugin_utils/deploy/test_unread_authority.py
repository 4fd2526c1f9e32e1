# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook status names the hosts that it could not ask for the CA, and blames no certificate."""

from __future__ import annotations

import ssl
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import tls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_authority, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.secrets_query import SILENT, Answer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import unread_authority


def test_the_nodes_are_still_verified_and_the_cause_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    known = kept_secrets.SecretsSurvey("orders", ["es1", "es2"])
    known.learn({"es1": Answer(SILENT, reason="Incorrect sudo password"), "es2": Answer(SILENT)})
    monkeypatch.setattr(kept_secrets, "survey", lambda _action: known)
    monkeypatch.setattr(kept_secrets, "identify", lambda _action: (known.cluster, known.hosts))
    monkeypatch.setattr(kept_authority, "is_named", lambda _action: False)
    monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)
    action: t.Any = SimpleNamespace(plan={"tls": {"ca": "certificates/ca"}, "cluster": {}}, variables={})
    assert unread_authority.trust_nobody(action)
    assert tls.build_context_from_path(action.plan["cluster"]["tls"]["ca"]).verify_mode == ssl.CERT_REQUIRED

    codes = ["no-answer", "certificate-untrusted", "certificate-untrusted"]
    gossip: t.Any = {"problems": [Problem(code, "a symptom", "").facts() for code in codes]}
    unread_authority.explain(action, gossip)
    cause, other = gossip["problems"]
    assert "es1: Incorrect sudo password; es2: no answer" in cause["text"]
    assert other["code"] == "no-answer"
