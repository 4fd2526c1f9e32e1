# SPDX-License-Identifier: GPL-3.0-or-later
"""A password is the text that was typed, or the operator is told."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import users
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.passwords import require_typed_passwords

TEMPLAR = SimpleNamespace(template=lambda value: value)


@pytest.mark.parametrize("typed", ["yes", "[abc]", "{abc}"])
def test_a_boolean_or_a_collection_is_refused_and_not_shown(typed: str) -> None:
    read = yaml.safe_load(typed)
    for where, arguments, variables in [
        ("users, entry 1, orders", {"password": "a", "users": [{"name": "orders", "password": read}]}, {}),
        ("password", {"password": read}, {}),
        ("eventstore_admin_password", {"password": str(read)}, {"eventstore_admin_password": read}),
    ]:
        with pytest.raises(ConfigError, match="Put the value in quotes") as raised:
            require_typed_passwords(arguments, variables, TEMPLAR)
        assert raised.value.where == where
        assert str(read) not in str(raised.value)
    quoted = {"password": typed, "users": [{"name": "orders", "password": typed}, {"name": "ops"}]}
    require_typed_passwords(quoted, {"eventstore_admin_password": typed}, TEMPLAR)


@pytest.mark.parametrize("password", ["Summer-2026\n", "Summer-2026\r\n"])
def test_a_line_break_is_never_set_but_still_logs_the_administrator_in(password: str) -> None:
    with pytest.raises(ConfigError, match="line break"):
        users.read([{"name": "orders", "password": password}], "admin")
    admin, found = users.Wanted("admin", password), {"full_name": "admin", "groups": [], "state": "present"}
    with pytest.raises(ConfigError, match="line break"):
        users.plan_user_changes(admin, {**found, "password": "another one"})
    assert users.plan_user_changes(admin, found) == []


@pytest.mark.parametrize("typed", ["73920418", "01234567", "1_000_000", "1234.50", "12:30:45", "2026-01-02"])
def test_a_number_or_a_date_is_refused_and_not_shown(typed: str) -> None:
    read = yaml.safe_load(typed)
    with pytest.raises(ConfigError, match="as a number or a date") as raised:
        require_typed_passwords({"password": "a", "users": [{"name": "orders", "password": read}]}, {}, TEMPLAR)
    assert raised.value.where == "users, entry 1, orders"
    assert str(read) not in str(raised.value)
