# SPDX-License-Identifier: GPL-3.0-or-later
"""The log as servers from 20.6 on write it: lines on stdout, and the same as JSON in a folder for each node."""

from __future__ import annotations

import json
import os
import typing as t
from datetime import datetime, timezone
from pathlib import Path

if t.TYPE_CHECKING:
    from lab.node.modern.series import Series

DEBUG, INFO, WARNING, ERROR, FATAL = "Debug", "Information", "Warning", "Error", "Fatal"
_SHORT = {DEBUG: "DBG", INFO: "INF", WARNING: "WRN", ERROR: "ERR", FATAL: "FTL"}
_SOURCE = "EventStore"


def _delete_old_files(folder: Path, count: int) -> None:
    """Keep the newest ``count`` files, including today's; with 0, all."""
    today = folder / f"log{datetime.now(timezone.utc):%Y%m%d}.json"
    for path in sorted({today, *folder.glob("log[0-9]*.json")})[:-count]:
        path.unlink(missing_ok=True)


class Log:
    """``log("text")`` is information; ``source`` names what wrote a line, from 24 on."""

    def __init__(self, series: Series) -> None:
        self._series = series
        self._folder: Path | None = None
        self._hidden: t.Container[str] = ()

    def open(self, options: t.Mapping[str, t.Any]) -> None:
        """Write files too. A folder that cannot be written is no error: then there are none (measured)."""
        self.set_level(options.get("LogLevel"))
        folder = Path(options["Log"]) / f"{options['NodeIp']}-{options['NodePort']}-cluster-node"
        if not options.get("DisableLogFile"):
            try:
                folder.mkdir(parents=True, exist_ok=True)
                self._folder = folder
                _delete_old_files(folder, options.get("LogFileRetentionCount") or 0)
            except OSError:
                return

    def set_level(self, level: object) -> None:
        """Hide the lines below a level. Default keeps the level that there is, also in a reload."""
        levels, least = list(_SHORT), str(level).capitalize()
        if least != "Default":
            self._hidden = levels[: levels.index(least)] if least in levels else ()

    def __call__(self, text: str, level: str = INFO, *, source: str = _SOURCE, exception: str = "") -> None:
        if level in self._hidden:
            return
        now = datetime.now(timezone.utc)
        if level != DEBUG:
            named = "" if self._series.names_in_quotes else f"{source:<30} "
            begin = f"[{os.getpid():5},{1:2},{now:%H:%M:%S}.{now.microsecond // 1000:03},{_SHORT[level]}]"
            print(f"{begin} {named}{text}", *([exception] if exception else []), sep="\n", flush=True)
        entry = {"@t": f"{now:%Y-%m-%dT%H:%M:%S.%f}0+00:00", "@mt": text, "@l": level}
        if exception:
            entry["@x"] = exception
        if not self._series.names_in_quotes:
            entry["SourceContext"] = source
        self._write("log", now, {**entry, "ProcessId": os.getpid(), "ThreadId": 1})
        if level in (ERROR, FATAL):
            self._write("log-err", now, {**entry, "ProcessId": os.getpid(), "ThreadId": 1})

    def quoted(self, text: str) -> str:
        """A value within a line."""
        return f'"{text}"' if self._series.names_in_quotes else text

    def _write(self, name: str, now: datetime, entry: dict[str, t.Any]) -> None:
        if self._folder is None:
            return
        try:
            with (self._folder / f"{name}{now:%Y%m%d}.json").open("a", encoding="utf-8") as file:
                file.write(f"{json.dumps(entry, separators=(',', ':'))}\n")
        except OSError:
            self._folder = None
