# SPDX-License-Identifier: GPL-3.0-or-later
"""A node deletes the files in its Index that it does not know, so no other planned directory may be there."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import index


def check(path: str | None, **changed: t.Any) -> list[str]:
    nodes = [
        {"name": "a", "config": "/etc/a.yaml", "log": "/log", "options": {"Db": "/a", "Index": path}},
        {"config": "/etc/b.yaml", "options": {"Db": "/b"}},
    ]
    machine: t.Any = {"platform": "linux", "nodes": nodes, "config_dir": "/etc", "run_dir": "/run"}
    machine |= {"manager": {"options": {"Log": "/manager"}}, "certificates": {"directory": "/certs"}}
    machine |= {"software": {"root": "/opt", "home": "/opt/5.0.11"}, **changed}
    return [problem.text for problem in index.check_spelling("es1", machine)]


@pytest.mark.parametrize(
    ("path", "owner"),
    [
        ("/a", "data of a"),
        ("/log", "logs of a"),
        ("/b/index", "Index of /etc/b.yaml"),
        ("/manager", "manager's"),
        ("/certs", "certificates"),
    ],
)
def test_an_index_in_a_directory_with_another_purpose_is_refused(path: str, owner: str) -> None:
    (text,) = check(path)
    assert owner in text


@pytest.mark.parametrize("path", [None, "/a/index", "/fast"])
def test_an_index_in_its_own_directory_is_accepted(path: str | None) -> None:
    assert check(path, manager=None, certificates=None, run_dir=None) == []
