# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of what stands in the place of an action plugin, for a WindowsHost without Ansible's connection."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.plugin_utils.internals import Base


class WithoutTask(Base):
    """A subclass sets ``_play_context`` and ``_connection``, and runs the commands and transfers itself."""

    def run(self, *_arguments: t.Any, **_named: t.Any) -> t.Any:
        raise AssertionError("it has no task")
