# SPDX-License-Identifier: GPL-3.0-or-later
"""The scheduled task that starts a node again after any exit.

Windows restarts only a service that crashes or reports an error, and a node reports none: not after a fatal error, and
not when it exits to truncate its log. A trigger repeats once a minute at most (docs: RepetitionPattern.Interval), so
there are six, 10 s apart. The task cannot undo a stop, which disables the service.
"""

from __future__ import annotations

import re

from .answers import Ran

EVERY_S = 10
_SYSTEM = "S-1-5-18"


def name_task(service: str) -> str:
    return f"{service}-restart"


def query(service: str) -> list[str]:
    return ["schtasks.exe", "/Query", "/TN", name_task(service), "/XML"]


def delete(service: str) -> list[str]:
    return ["schtasks.exe", "/Delete", "/TN", name_task(service), "/F"]


def render_task(service: str) -> str:
    """The task in the XML of the Task Scheduler. A checked name of a service needs no escape."""
    triggers = "".join(
        "<TimeTrigger><Repetition><Interval>PT1M</Interval></Repetition>"
        f"<StartBoundary>2020-01-01T00:00:{second:02}</StartBoundary></TimeTrigger>"
        for second in range(0, 60, EVERY_S)
    )
    return (
        f"<Task version='1.2' xmlns='http://schemas.microsoft.com/windows/2004/02/mit/task'><Triggers>{triggers}"
        f"</Triggers><Principals><Principal id='Author'><UserId>{_SYSTEM}</UserId></Principal></Principals><Settings>"
        "<DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries></Settings><Actions Context='Author'><Exec>"
        f"<Command>%SystemRoot%\\System32\\sc.exe</Command><Arguments>start {service}</Arguments></Exec>"
        "</Actions></Task>"
    )


def is_as_planned(service: str, ran: Ran) -> bool:
    """Tell whether the task that ``query`` printed is enabled, and starts the service as often as planned."""
    has_triggers = len(re.findall("<Interval>PT1M</Interval>", ran.output)) == 60 // EVERY_S
    starts = f"<Arguments>start {service}</Arguments>" in ran.output
    return not ran.code and has_triggers and starts and "<Enabled>false</Enabled>" not in ran.output
