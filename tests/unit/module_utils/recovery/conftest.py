# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixture for tests in which whole clusters write to a repository."""

from tests.doubles.shared_repository import bucket

__all__ = ["bucket"]
