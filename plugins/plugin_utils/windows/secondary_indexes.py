# SPDX-License-Identifier: GPL-3.0-or-later
"""The data directory of a node on a Windows host, as ``service/defining/secondary_indexes.py`` needs it."""

from __future__ import annotations

import ntpath

from ...module_utils.service.defining.secondary_indexes import FILE, Listing
from ..common.windows_host import WindowsHost
from .mirror import open_mirror


class WindowsDirectory:
    """Implements ``secondary_indexes.Directory``."""

    def __init__(self, host: WindowsHost, path: str) -> None:
        self._host, self.path = host, ntpath.normpath(path)

    def list_files(self) -> Listing:
        with open_mirror(self._host) as mirror:
            entries = mirror.look(mirror.mount(self.path))
        return {entry.name: (entry.size, entry.written) for entry in entries if entry.name.startswith(FILE)}

    def rename(self, name: str, target: str) -> None:
        with open_mirror(self._host) as mirror:
            directory = mirror.mount(self.path)
            mirror.rename(directory / name, directory / target)
