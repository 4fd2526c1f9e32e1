# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows lines to the operator while a play runs."""

from __future__ import annotations

from ansible import constants
from ansible.utils.display import Display

from .own_group import add_group_to_text


def show(text: str, color: str | None = None) -> None:
    """Show a line on stdout, or on stderr where the callback writes JSON for a program to stdout."""
    Display().display(add_group_to_text(text), color=color, stderr=name_callback().startswith("json"))


def name_callback() -> str:
    return str(constants.config.get_config_value("DEFAULT_STDOUT_CALLBACK")).rpartition(".")[2]
