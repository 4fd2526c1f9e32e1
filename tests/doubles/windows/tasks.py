# SPDX-License-Identifier: GPL-3.0-or-later
"""The Task Scheduler, for tasks that run ``sc.exe start NAME`` as SYSTEM. tasks.json: {name: XML}."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET

from tests.doubles.windows import services
from tests.doubles.windows.machine import Machine, NotUnderstood, Refused

NAMES = {"": "http://schemas.microsoft.com/windows/2004/02/mit/task"}


def register(machine: Machine, name: str, xml: str) -> None:
    task = ET.fromstring(xml)  # noqa: S314 -- of a test
    if any(re.fullmatch("PT[0-9]+S", each.text or "") for each in task.iterfind(".//Interval", NAMES)):
        raise Refused("The task XML contains a value which is incorrectly formatted or out of range.")
    if task.findtext(".//Command", "", NAMES) != r"%SystemRoot%\System32\sc.exe":
        raise NotUnderstood(f"the task {xml}")
    if not machine.setting("elevated"):
        raise Refused("Access is denied.", 5)
    machine.note("ran", {"program": "Register-ScheduledTask", "arguments": [name], "code": 0})
    machine.write("tasks", {**machine.read("tasks"), name: xml})


def run_due(machine: Machine, second: int) -> None:
    """Run the tasks that have a trigger at this second of each minute."""
    for xml in machine.read("tasks").values():
        task = ET.fromstring(xml)  # noqa: S314 -- of a test
        if any((each.text or "").endswith(f":{second:02}") for each in task.iterfind(".//StartBoundary", NAMES)):
            with machine.lock:
                services.start(machine, task.findtext(".//Arguments", "", NAMES).removeprefix("start "))
