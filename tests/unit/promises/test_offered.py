# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release has offered is still there. scripts/offered.py adds to offered.txt, which only grows."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from scripts import offered

# Lines that are gone although users see no difference, with the reason.
SAME = {
    # The default follows from the version.
    "role preflight/main: eventstore_cluster_mode defaults to 'managers'",
    "role preflight/main: eventstore_executable defaults to 'eventstored'",
    # A task that omits it still writes the whole file.
    "modules es_config: exclusive defaults to True",
    # The module asks the program, and assumes 3.4.0 only if that tells nothing.
    "modules es_service: version defaults to '3.4.0'",
    # The action accepts and drops it, which test_es_service_action.py shows.
    *(fact for fact in offered.read_promises() if fact.startswith("modules es_service: cluster. seen")),
    # It needs less.
    "modules es_service: needs kind name",
    "modules es_service: cluster. needs name",
    # They take together and nodes in its place.
    "modules es_preflight: needs plan",
    "modules es_servers: needs ip",
    # It takes repository in place of command.
    "modules es_backup_receive: needs backup cluster command",
    # They take cluster in its place.
    *(f"modules {name}: needs endpoints" for name in ("es_canary", "es_gossip_facts", "es_master", "es_user")),
}


def test_nothing_that_a_release_offered_is_gone() -> None:
    today = offered.offered(offered.ROOT)
    gone = set(offered.read_promises()) - today - SAME
    # A variable whose type has become raw still takes all values that it took.
    assert [fact for fact in sorted(gone) if re.sub(r"^(role .*) \(\w+\)$", r"\1 (raw)", fact) not in today] == []


def test_an_internal_option_of_a_public_module_is_not_offered() -> None:
    today = offered.offered(offered.ROOT)
    assert "modules es_service: state (str)" in today
    assert [fact for fact in today if fact.startswith("modules es_service: internal")] == []


def test_a_release_adds_only_what_is_new(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(offered, "PROMISES", tmp_path / "offered.txt")
    monkeypatch.setattr(offered, "offered", lambda _root: {"make lab", "make docs"})
    offered.PROMISES.write_text("1.0.0 make lab\n1.0.0 make test\n")
    with pytest.raises(SystemExit, match="Remove -dev"):
        offered.record_release("1.1.0-dev")
    offered.record_release("1.1.0")
    assert offered.read_promises() == {"make lab": "1.0.0", "make test": "1.0.0", "make docs": "1.1.0"}
