# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible imports this file in its main process, before it forks the first worker for one of these actions."""

from __future__ import annotations

from ..plugin_utils.common.startup import prepare_controller

prepare_controller()
