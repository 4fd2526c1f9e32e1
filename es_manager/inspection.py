# SPDX-License-Identifier: GPL-3.0-or-later
"""``es-manager inspect``: shows what the log of a node or a backup holds, without a server and without Ansible."""

from __future__ import annotations

import argparse
import dataclasses
import io
import os
import sys
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import chunk_checks, scavenge_safety
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import (
    event_selection,
    json_export,
    messages,
    search,
    summary,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import parse_point
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import open_log


def main(arguments: t.Sequence[str]) -> int:
    """Print a summary or events. 0: all was printed; 1: the log or the export fails; 2: the arguments are wrong."""
    given = _parse(arguments)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # for names in a locale without them
    try:
        with meter.report_to(_warn):
            _inspect(given)
        sys.stdout.flush()
    except BrokenPipeError:  # the reader, such as head, has all that it wants
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except KeyboardInterrupt:
        return 130
    except EventStoreError as error:
        print(f"es-manager: {error}", file=sys.stderr)
        return 2 if isinstance(error, ConfigError) else 1
    except OSError as error:
        print(f"es-manager: {error.filename or given.directory}: {error.strerror}", file=sys.stderr)
        return 1
    return 0


def _parse(arguments: t.Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="es-manager inspect",
        description="Shows what a log holds. Changes nothing, and needs no server.",
        epilog="A POINT is a time such as 2026-12-18T14:05Z (UTC by default), a duration such as 90m, or a position.",
    )
    parser.add_argument("directory", type=Path, metavar="DIRECTORY", help="the Db of a node, or a backup")
    parser.add_argument("--since", metavar="POINT", help="only what was written from here on")
    parser.add_argument("--until", metavar="POINT", help="only what was written before; with --events, up to the cut")
    parser.add_argument("--stream", metavar="NAME", help="only this stream")
    output = parser.add_mutually_exclusive_group()
    output.add_argument("--show", choices=messages.PARTS, default=messages.ALL, help="all rows of one part")
    output.add_argument("--events", action="store_true", help="print $all as JSON lines, without the events' data")
    output.add_argument("--export", action="store_true", help="print --stream as JSON lines, with the events' data")
    given = parser.parse_args(arguments)
    if given.export and given.stream is None:
        parser.error("--export needs --stream NAME")
    return given


def _warn(text: str) -> None:
    print(f"es-manager: {text}", file=sys.stderr)


def _inspect(given: argparse.Namespace) -> None:
    since = None if given.since is None else parse_point(given.since, where="--since", needs_zone=False)
    until = None if given.until is None else parse_point(given.until, where="--until", needs_zone=False)
    stream = None if given.stream is None else os.fsencode(given.stream)
    log = open_log(given.directory, for_inspection=True)

    def select() -> event_selection.Selection:
        return dataclasses.replace(event_selection.select(log, since, until, stream), check=chunk_checks.check_range)

    if not (given.events or given.export):
        print(*messages.format_summary(log.read_intact(lambda: _summarize(select())), given.show), sep="\n")
        return
    selection = log.read_intact(select)
    if given.events and until:
        selection.end = search.find_cut(log, until)
        if not scavenge_safety.is_whole(None, log, selection.end):
            _warn(f"a later scavenge may have removed events from before {until}")
    with meter.step("reading the log", selection.end - selection.start):
        _print_events(selection, given)


def _summarize(selection: event_selection.Selection) -> summary.Summary:
    with meter.step("reading the log", selection.end - selection.start):
        return summary.summarize_selection(selection, selection.read(), listed=summary.LISTED)


def _print_events(selection: event_selection.Selection, given: argparse.Namespace) -> None:
    is_empty = True
    for event in selection.read():
        if selection.stream in (None, event.stream):
            is_empty = False
            sys.stdout.writelines(json_export.format_pieces(event, with_data=given.export))
    for warning in selection.warnings:
        _warn(warning)
    if is_empty and given.export:
        raise json_export.explain_empty(given.stream)
