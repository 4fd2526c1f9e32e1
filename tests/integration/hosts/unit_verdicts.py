# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the systemd of this system judge a package's unit; scripts/systemd_verdicts runs it in a copy of each system."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd

UNIT = "node.service"
DROP_IN = systemd.UNITS / f"{UNIT}.d/ours.conf"
SECOND_COMMAND = "[Service]\nExecStart=/bin/sleep 2\n"
OTHER_COMMAND = "[Service]\nExecStart=\nExecStart=/bin/sleep 2\n"


def is_refused(planned: dict[Path, str]) -> bool:
    return "bad unit file setting" in "".join(systemd.verify(UNIT, planned))


def main() -> None:
    Path("/lib/systemd/system", UNIT).write_text("[Service]\nExecStart=/bin/sleep 1\n")
    assert systemd.verify(UNIT, {}) == [], "a valid unit is refused"
    assert is_refused({DROP_IN: SECOND_COMMAND}), "an invalid planned drop-in is accepted"
    DROP_IN.parent.mkdir()
    DROP_IN.write_text(SECOND_COMMAND)
    assert is_refused({}), "an invalid drop-in is accepted"
    assert systemd.verify(UNIT, {DROP_IN: OTHER_COMMAND}) == [], "the planned correction of a drop-in is refused"


if __name__ == "__main__":
    main()
