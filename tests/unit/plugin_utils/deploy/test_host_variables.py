# SPDX-License-Identifier: GPL-3.0-or-later
"""What a deployment records of a playbook's own variables, and which later inventory counts as having them."""

from __future__ import annotations

import types
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.variable_record import (
    Record,
    Run,
    list_missing,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.host_variables import digest, find_own

OPTIONS = "eventstore_database_options"
Values = t.Mapping[str, object]


def write(values: Values) -> t.Any:
    return types.SimpleNamespace(values=values, read=values.get)


def deploy(play: Values, inventory: Values) -> Record:
    own = find_own(write({**inventory, **play}), write(inventory))
    return Record("es1", "db.yml", {name: digests[1] for name, digests in own.items()})


def find_missing(record: Record, inventory: Values) -> list[str]:
    return list_missing(record, Run({}, (), lambda name: digest(write(inventory), name), "", is_whole=True))


@pytest.mark.parametrize(
    ("name", "before", "play", "edited"),
    [
        (OPTIONS, None, {"StatsPeriodSec": 77}, {"LogLevel": "Debug"}),
        (OPTIONS, {"LogLevel": "Debug"}, {"LogLevel": "Debug", "StatsPeriodSec": 77}, {"LogLevel": "Error"}),
        ("eventstore_backup_keep", 7, 30, 8),
    ],
)
def test_only_the_value_of_the_play_counts_as_moved(name: str, before: object, play: object, edited: object) -> None:
    record = deploy({name: play}, {name: before})
    assert [find_missing(record, {name: value}) for value in (before, edited, play)] == [[name], [name], []]


@pytest.mark.parametrize(
    ("name", "make"),
    [
        (OPTIONS, lambda secret: {"CertificatePassword": secret}),
        (OPTIONS, lambda secret: f'{{"CertificatePassword": "{secret}"}}'),
        ("eventstore_environment", lambda secret: {"PW": secret}),
        ("eventstore_nodes", lambda secret: [{"name": "a", "options": {"CertificatePassword": secret}}]),
        ("eventstore_archive", lambda secret: f"https://me:{secret}@store.test/es.tar.gz"),
        ("eventstore_backup_send", lambda secret: f"upload -p {secret}"),
        ("eventstore_backup_passphrase", str),
    ],
)
def test_the_record_cannot_confirm_a_guessed_secret(name: str, make: t.Callable[[str], object]) -> None:
    first, second, third = ({name: make(secret)} for secret in ("hunter1", "hunter2", "hunter3"))
    assert deploy(first, {}) == deploy(second, {})
    assert deploy(first, second) == deploy(first, third)
    assert find_missing(deploy(first, {}), first) == []
    assert find_missing(deploy(first, second), second) == [name]
    assert deploy(first, {name: make("hunter1")}).variables == {}


@pytest.mark.parametrize("has_schedule", [True, False])
def test_the_login_is_recorded_if_a_scheduled_scavenge_keeps_a_copy(has_schedule: bool) -> None:
    login = {"eventstore_admin_password": "hunter2", "eventstore_admin_user": "root"}
    inventory = {"eventstore_scavenge_schedule": "Sun 03:00" if has_schedule else ""}
    assert find_missing(deploy(login, inventory), inventory) == (list(login) if has_schedule else [])
