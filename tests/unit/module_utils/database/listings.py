# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives directories an order, so that a test can put the deciding file between others on any file system."""

from __future__ import annotations

import os
from pathlib import Path

import pytest


def sort_listings(monkeypatch: pytest.MonkeyPatch) -> None:
    listdir, iterdir, glob = os.listdir, Path.iterdir, Path.glob
    monkeypatch.setattr(os, "listdir", lambda path=".": sorted(listdir(path)))
    monkeypatch.setattr(Path, "iterdir", lambda path: iter(sorted(iterdir(path))))
    monkeypatch.setattr(Path, "glob", lambda path, pattern, **options: iter(sorted(glob(path, pattern, **options))))
