# SPDX-License-Identifier: GPL-3.0-or-later
"""A diff of the settings of the jobs or of the repository shows no kind of secret, and everything else."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.masked_settings import CORRUPT, build_diff
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.settings import PUBLIC as JOBS
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import (
    PUBLIC as REPOSITORY,
)

SECRETS = [
    (JOBS, {"password": "hush"}),
    (JOBS, {"send": "rclone copy hush"}),
    (JOBS, {"list": "ls hush"}),
    (JOBS, {"heartbeat": "curl https://example.org/hush"}),
    (JOBS, {"nodes": [{"name": "es1/database", "certificate": {"key": "/etc/node.key", "password": "hush"}}]}),
    (JOBS, {"drill": {"environment": {"DOTNET_TOKEN": "hush"}}}),
    (JOBS, {"of_a_later_release": ["hush"]}),
    (REPOSITORY, {"passphrase": "hush"}),
    (REPOSITORY, {"remotes": {"store": {"type": "s3", "secret_access_key": "hush"}}}),
    (REPOSITORY, {"remotes": {"store": {"type": "s3", "access_key_id": "hush"}}}),
    (REPOSITORY, {"remotes": {"store": {"type": "azureblob", "sas_url": "https://example.org/hush"}}}),
    (REPOSITORY, {"remotes": {"store": {"type": "sftp", "ssh": "ssh -i hush"}}}),
    (REPOSITORY, {"remotes": {"store": {"endpoint": "https://me:hush@example.org"}}}),
    (REPOSITORY, {"remotes": {"store": {"endpoint": "https://example.org/?sig=hush"}}}),
    (REPOSITORY, {"environment": {"https_proxy": "me:hush@proxy:3128"}}),
    (REPOSITORY, {"environment": {"AWS_SESSION_TOKEN": "hush"}}),
]


@pytest.mark.parametrize(("public", "settings"), SECRETS)
def test_a_secret_is_masked_when_it_is_added_changed_or_removed(public: t.Sequence[str], settings: object) -> None:
    old = json.dumps(settings)
    for before, after in ((None, old), (old, old.replace("hush", "hush2")), (old, None), (old[:-1], old)):
        diff = build_diff("file", before, after, public)
        assert "hush" not in str(diff)
        assert diff["before"] != diff["after"]


def test_other_settings_are_shown_and_an_unchanged_secret_is_not_marked() -> None:
    old = {"keep_days": 30, "passphrase": "hush", "remotes": {"store": {"region": "eu-1"}}}
    new = {**old, "keep_days": 3, "remotes": {"store": {"region": "us-1"}}}
    diff = build_diff("file", json.dumps(old), json.dumps(new), REPOSITORY)
    assert diff["before"] == 'keep_days: 30\npassphrase: ********\nremotes.store.region: "eu-1"\n'
    assert diff["after"] == 'keep_days: 3\npassphrase: ********\nremotes.store.region: "us-1"\n'


@pytest.mark.parametrize("text", ["", '{"password": "hush"', '["hush"]'])
def test_a_corrupt_file_is_not_shown(text: str) -> None:
    assert build_diff("file", text, "{}", JOBS)["before"] == CORRUPT
