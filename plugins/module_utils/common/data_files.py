# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts about a node's files that are needed by code which reads no database itself."""

from __future__ import annotations

WRITER = "writer.chk"  # a directory with this file has a database
HEAD_BYTES = 1024  # of the first chunk: enough for the header and the first record, which identifies the database
