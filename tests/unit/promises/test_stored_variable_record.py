# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of a playbook's own variables, as 3.0.0 writes it, is opened, and its digests keep their meaning."""

from __future__ import annotations

import types
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import variable_record
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.host_variables import digest

CONFIG = Path(__file__).parent / "stored/3.0.0/own-variables/database.yaml"


def test_a_run_lacks_the_variables_that_have_not_moved_to_the_inventory() -> None:
    (text,) = variable_record.read_all([{"config": str(CONFIG)}]).values()
    record = variable_record.parse(text)
    assert record
    assert (record.host, record.playbook) == ("es1", "the play 'db' of db.yml")
    inventory: t.Any = types.SimpleNamespace(read={"eventstore_version": "24.10.4"}.get)
    run = variable_record.Run({}, (), lambda name: digest(inventory, name), "", is_whole=True)
    assert variable_record.list_missing(record, run) == ["eventstore_database_options"]
