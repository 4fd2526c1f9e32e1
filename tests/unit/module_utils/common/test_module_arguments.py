# SPDX-License-Identifier: GPL-3.0-or-later
"""A printed ad-hoc command gives its module the paths unchanged."""

from __future__ import annotations

import json

import pytest
from ansible.parsing.splitter import parse_kv

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import join_module_arguments


@pytest.mark.parametrize("folder", ["/etc/eventstore", "/etc/event store", "/etc/it's", "/etc/a=b", "/etc/a\\n"])
def test_ansible_reads_the_same_arguments(folder: str) -> None:
    arguments = {"src": f"{folder}/ca.crt", "dest": "./"}
    typed = join_module_arguments(arguments)
    assert (json.loads(typed) if typed.startswith("{") else parse_kv(typed)) == arguments
