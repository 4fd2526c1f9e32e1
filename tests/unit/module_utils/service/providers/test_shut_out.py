# SPDX-License-Identifier: GPL-3.0-or-later
"""The drop-in against replaced hosts. integration/hosts/test_replace.py tries it on running nodes."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import names
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import (
    ban_table,
    ip_filter,
    nft_unit,
    shut_out,
    systemd,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome


@pytest.fixture
def loaded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The drop-ins that systemd has read at its last reload."""
    paths: list[str] = []

    def run(argv: list[str]) -> tuple[int, str, str]:
        assert argv == ["systemctl", "daemon-reload"]
        paths[:] = map(str, tmp_path.glob("*/*.conf"))
        return 0, "", ""

    state = {"LoadState": "loaded", "NeedDaemonReload": "no"}
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(systemd, "verify", lambda *_given: [])
    monkeypatch.setattr(systemd, "show", lambda *_given: {**state, "DropInPaths": " ".join(paths)})
    monkeypatch.setattr(shut_out.programs, "run", run)
    monkeypatch.setattr(ip_filter, "list_passing", lambda *_given, **_how: [])
    return paths


def apply(deny: t.Sequence[str] = (), admit: t.Sequence[str] = (), *, is_dry_run: bool = False) -> bool:
    result = ServiceOutcome()
    shut_out.apply(
        "es", {"changes": dict.fromkeys(deny, 1), "admit": list(admit), "ports": [2113]}, result, is_dry_run=is_dry_run
    )
    return result.changed


def test_an_address_stays_until_the_inventory_has_it_again(loaded: list[str], tmp_path: Path) -> None:
    assert [apply(["10.0.0.3"]), apply(["10.0.0.3"]), apply(), apply(["10.0.0.2"])] == [True, False, False, True]
    assert Path(loaded[0]).read_text().endswith("\n[Service]\nIPAddressDeny=10.0.0.2 10.0.0.3\n")
    assert apply(["10.0.0.3"], admit=["10.0.0.3"])
    assert shut_out.read("es") == {"10.0.0.2": 1}
    assert apply(admit=["10.0.0.2"])
    assert (loaded, list(tmp_path.iterdir())) == ([], [])


def test_a_run_that_was_interrupted_before_the_reload_is_finished(loaded: list[str]) -> None:
    apply(["10.0.0.3"])
    loaded.clear()
    assert apply(["10.0.0.3"])
    assert loaded


@pytest.mark.usefixtures("loaded")
def test_neither_a_dry_run_nor_an_invalid_unit_is_written(monkeypatch: pytest.MonkeyPatch) -> None:
    assert apply(["10.0.0.3"], is_dry_run=True)
    monkeypatch.setattr(systemd, "verify", lambda *_given: ["it has a bad setting"])
    with pytest.raises(ServiceError, match="bad setting"):
        apply(["10.0.0.3"])
    assert shut_out.read("es") == {}


@pytest.mark.usefixtures("loaded")
def test_a_name_of_the_inventory_admits_its_address(monkeypatch: pytest.MonkeyPatch) -> None:
    def lookup(name: str, _timeout_s: float) -> list[str]:
        if name != "es4.example.org":
            raise OSError("no such name")
        return ["10.0.0.4"]

    monkeypatch.setattr(names, "lookup", lookup)
    apply(["10.0.0.3", "10.0.0.4"], admit=["es4.example.org", "es5.example.org"])
    assert shut_out.read("es") == {"10.0.0.3": 1}


@pytest.mark.usefixtures("loaded")
@pytest.mark.parametrize(
    ("load_state", "drop_ins", "needs_reload", "reloads"),
    [
        ("loaded", f"/a.conf /{shut_out.DROP_IN} /z.conf", "no", False),
        ("loaded", f"/{shut_out.DROP_IN}", "yes", True),
        ("not-found", "", "no", False),
    ],
)
def test_systemd_is_reloaded_only_if_it_lacks_the_addresses(
    monkeypatch: pytest.MonkeyPatch, load_state: str, drop_ins: str, needs_reload: str, reloads: bool
) -> None:
    apply(["10.0.0.3"])
    state = {"LoadState": load_state, "DropInPaths": drop_ins, "NeedDaemonReload": needs_reload}
    monkeypatch.setattr(systemd, "show", lambda *_given: state)
    assert apply(["10.0.0.3"]) == reloads


@pytest.mark.usefixtures("loaded")
def test_a_cluster_without_replaced_hosts_is_unchanged() -> None:
    assert not apply(admit=["10.0.0.3"])


@pytest.mark.usefixtures("loaded")
def test_a_failed_reload_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shut_out.programs, "run", lambda _argv: (1, "", "Access denied"))
    with pytest.raises(ServiceError, match="code 1: Access denied"):
        apply(["10.0.0.3"])


@pytest.mark.usefixtures("loaded")
def test_only_the_denied_addresses_are_read(tmp_path: Path) -> None:
    apply(["10.0.0.3"])
    with (tmp_path / "es.service.d" / shut_out.DROP_IN).open("a") as file:
        file.write("IPAddressAllow=10.0.0.7\n")
    assert shut_out.read("es") == {"10.0.0.3": 1}


def change(changes: dict[str, int], *, admit: t.Sequence[str] = (), is_dry_run: bool = False) -> tuple[bool, object]:
    result = ServiceOutcome()
    gap = shut_out.apply(
        "es", {"changes": changes, "admit": list(admit), "ports": [2113]}, result, is_dry_run=is_dry_run
    )
    return result.changed, gap


@pytest.mark.usefixtures("loaded")
def test_the_later_decision_wins(tmp_path: Path) -> None:
    change({"10.0.0.3": 1})
    change({"10.0.0.3": 2})
    assert change({"10.0.0.3": 1}) == (False, None)
    assert "IPAddressDeny" not in (tmp_path / "es.service.d" / shut_out.DROP_IN).read_text()
    change({"10.0.0.3": 3})
    assert change({"10.0.0.3": 2}) == (False, None)
    assert shut_out.read("es") == {"10.0.0.3": 3}
    change({}, admit=["10.0.0.3"])
    assert shut_out.read("es") == {"10.0.0.3": 2}  # so the next ban outranks the lift that another host remembers


@pytest.fixture
def kernel(loaded: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:  # noqa: ARG001 -- a fixture
    """The scripts that nft has loaded on a host where systemd's filter has no effect."""
    scripts: list[str] = []
    link = tmp_path / "multi-user.target.wants/ban-es.service"

    def run(*command: str) -> None:
        if command[1] == "enable":
            link.parent.mkdir(exist_ok=True)
            link.touch()
        elif command[1] == "restart":
            scripts[:] = [ban_table.read("es").loader.script]
        elif "delete table" in command[1]:
            scripts.clear()

    monkeypatch.setattr(ip_filter, "list_passing", lambda _service, addresses, **_how: list(addresses))
    monkeypatch.setattr(nft_unit, "find_nft", lambda: "nft")
    monkeypatch.setattr(nft_unit, "_run", run)
    monkeypatch.setattr(nft_unit.programs, "said", lambda *command: "".join(scripts) if "list" in command else "")
    return scripts


def test_a_table_does_the_work_where_the_filter_has_no_effect(kernel: list[str], tmp_path: Path) -> None:
    assert change({"10.0.0.3": 1}, is_dry_run=True) == (True, None)
    assert list(tmp_path.iterdir()) == []
    assert [change({"10.0.0.3": 1}), change({})] == [(True, None), (False, None)]
    assert shut_out.list_passing("es") == []

    kernel.clear()
    assert shut_out.list_passing("es") == ["10.0.0.3"]
    assert change({}) == (True, None)
    assert kernel

    change({"10.0.0.3": 2})
    assert kernel == []
    assert [path.name for path in tmp_path.rglob("*") if path.is_file()] == [shut_out.DROP_IN]


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(("broken", "reason"), [("find_nft", "not installed"), ("list_rules", "kernel does not have")])
def test_a_ban_that_nothing_enforces_is_reported(monkeypatch: pytest.MonkeyPatch, broken: str, reason: str) -> None:
    monkeypatch.setattr(nft_unit, broken, lambda *_given: "")
    gap = str(change({"10.0.0.3": 1})[1])
    assert "10.0.0.3 is not in force" in gap
    assert reason in gap
