# SPDX-License-Identifier: GPL-3.0-or-later
"""The ACL and the other metadata of an output stream outlast the reset of its projection."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import outputs
from tests.doubles.waited_time import WaitedTime

OWN = {"$acl": {"$r": "billing"}, "$maxCount": 10}


def test_only_streams_with_metadata_of_the_operator_are_saved() -> None:
    stored = {"/streams/a%2Fb/metadata": OWN, "/streams/reset/metadata": {"$tb": 4, "$acl": {}}}
    assert outputs.read(["a/b", "reset", "missing"], stored.get) == {"a/b": OWN}


def test_metadata_are_written_once_after_their_loss_and_keep_the_new_truncation(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    saved = {"busy": {**OWN, "$tb": 4}, "quiet": OWN}
    stored = {f"/streams/{name}/metadata": metadata for name, metadata in saved.items()}
    WaitedTime(monkeypatch).events[3] = lambda: stored.update({"/streams/busy/metadata": {"$tb": 90, "$acl": {}}})
    sent: list[t.Any] = []
    assert outputs.restore(saved, stored.get, sent.append) == {"quiet": OWN}
    assert [(each.path, each.body[0]["data"]) for each in sent] == [("/streams/busy/metadata", {**OWN, "$tb": 90})]
