# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs programs for Windows under wine: its service control manager, .NET, and the engine of PowerShell."""
