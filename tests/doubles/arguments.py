# SPDX-License-Identifier: GPL-3.0-or-later
"""Command lines of ansible-playbook, parsed by Ansible itself."""

from __future__ import annotations

import typing as t
from unittest import mock

from ansible.cli.playbook import PlaybookCLI
from ansible.utils.display import Display

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import (
    CommandLine,
    describe_arguments,
)


def parse_arguments(words: t.Sequence[str]) -> dict[str, t.Any]:
    """Return what ``ansible.context.CLIARGS`` is in a run with these arguments."""
    program: t.Any = PlaybookCLI(["ansible-playbook", *words])
    program.init_parser()
    with mock.patch.object(Display(), "verbosity", 0):  # parsing sets it
        return dict(vars(program.post_process_args(program.parser.parse_args(words))))


def parse_command_line(words: t.Sequence[str]) -> CommandLine:
    return describe_arguments(parse_arguments(words))
