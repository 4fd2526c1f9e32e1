# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import secret
from ansible_collections.eventstore.cluster.plugins.module_utils.common.secret import (
    collect_secrets,
    has_credentials,
    is_secret_option,
    is_secret_variable,
    mask_command,
    mask_task_arguments,
    redact_secrets,
    split_secrets,
    strip_credentials,
    tells_of_secret,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set


@pytest.mark.parametrize(
    "name", ["DB_PWD", "PLAIN", "HTTP_PROXY", "EVENTSTORE_CERTIFICATE_PASSWORD", "EVENTSTORE_CERTIFICATE_PASWORD", ""]
)
def test_a_variable_that_may_hold_a_secret(name):
    assert is_secret_variable(name)


@pytest.mark.parametrize(
    "name", ["EVENTSTORE_INT_IP", "EVENTSTORE_NAMESERVERS", "LANG", "LC_ALL", "MONO_GC_PARAMS", "LD_LIBRARY_PATH"]
)
def test_a_variable_that_holds_none(name):
    assert not is_secret_variable(name)


@pytest.mark.parametrize(
    "name",
    ["EVENTSTORE_AUTHORIZATION_TYPE", "KURRENTDB_ENABLE_TRUSTED_AUTH", "--authentication-type", "AuthorizationType"],
)
def test_a_known_option_whose_name_only_sounds_like_a_secret(name):
    assert not tells_of_secret(name)


@pytest.mark.parametrize("name", ["EVENTSTORE_CERTIFICATE_PASSWORD", "--certificate-password", "LDAP_TOKEN", "API_KEY"])
def test_a_name_that_tells_of_a_secret(name):
    assert tells_of_secret(name)


def test_an_option_that_holds_a_secret():
    names = ["CertificatePassword", "certificate-password", "CertificatePasword", "SomeLaterToken", "ClusterSecret"]
    assert all(is_secret_option(name) for name in names)
    assert not any(is_secret_option(name) for name in ("Db", "IntIp", "DisableClientAuthEkuValidation"))


@pytest.mark.parametrize(("kind", "version"), [("database", "5.0.11"), ("manager", "5.0.11"), ("database", "26.1.0")])
def test_every_option_is_known_by_its_name(kind, version):
    options = option_set(kind, version)
    assert [each.name for each in options if is_secret_option(each.name) != each.secret] == []
    variables = [
        f"{prefix}{each.environment_name.removeprefix('EVENTSTORE_')}"
        for prefix in options.traits.prefixes
        for each in options
        if is_secret_variable(f"{prefix}{each.environment_name.removeprefix('EVENTSTORE_')}") != each.secret
    ]
    assert variables == []


@pytest.mark.parametrize(
    ("url", "holds", "plain"),
    [
        ("https://h/a.zip", False, "https://h/a.zip"),
        ("https://h:8443/a@b.zip", False, "https://h:8443/a@b.zip"),
        ("https://u:p@h:8443/a.zip", True, "https://h:8443/a.zip"),
        ("https://u:p@x@h/a.zip?sig=1#f", True, "https://h/a.zip?********"),
        ("https://token@[::1]/a.zip", True, "https://[::1]/a.zip"),
        ("https://u:p@[::1/a.zip", True, "********"),
        ("files/a@b.zip", False, "files/a@b.zip"),
    ],
)
def test_addresses(url, holds, plain):
    assert has_credentials(url) == holds
    assert strip_credentials(url) == plain


def test_arguments_are_shown_without_secrets():
    given = {"environment": {"DB_PWD": "x", "LANG": "C"}, "url": "https://u:p@h/", "name": "n"}
    assert mask_task_arguments(given) == {
        "environment": {"DB_PWD": "********", "LANG": "C"},
        "url": "https://h/",
        "name": "n",
    }
    assert mask_task_arguments({"environment": "DB_PWD=x", "url": None}) == {"environment": "********", "url": None}
    assert given["url"] == "https://u:p@h/"


def test_a_secret_is_replaced_wherever_it_is():
    given = {"a": ["x p1 p12", ("p1", 7001, True, None)], "msg": "p12"}
    assert redact_secrets(given, {"p1", "p12", "700", ""}) == {
        "a": ["x ******** ********", ["********", "********", True, None]],
        "msg": "********",
    }


@pytest.mark.parametrize(
    ("command", "plain"),
    [
        (["p", "--certificate-password", "x"], ["p", "--certificate-password", "********"]),
        (["p", "--certificate-password=x=y", "z"], ["p", "--certificate-password=********", "z"]),
        (["p", "-DbPwd", "x", "--db", "x"], ["p", "-DbPwd", "********", "--db", "********"]),
        (["p", "--token", "--config", "a=b"], ["p", "--token", "--config", "a=b"]),
        (["p", "--api-key"], ["p", "--api-key"]),
        ([], []),
    ],
)
def test_a_command_line_is_shown_without_secrets(command, plain):
    assert mask_command(command) == plain


SECTIONS = {
    "ClusterSize": 3,
    "Licensing": {"LicenseKey": "PLANTED-1"},
    "Connectors": {"Enabled": True, "DataProtection": {"Token": "PLANTED-2"}},
    "Archive": {"Azure": {"ConnectionStringOrServiceUrl": "AccountKey=PLANTED-3"}, "StorageType": "Azure"},
    "OpenTelemetry": {"Otlp": {"Headers": {"x-tenant": "PLANTED-4"}, "Endpoint": "https://me:PLANTED-5@otel:4317"}},
    "Sinks": [{"Name": "first", "Password": "PLANTED-6"}],
    "EncryptionAtRest": {"MasterKey": {"File": {"KeyPath": "/etc/eventstore"}}},
    "LdapsAuth": {"BindUser": "cn=reader", "BindPassword": "PLANTED-7", "LdapGroupRoles": {"cn=Keys,dc=test": "data"}},
}


def test_a_secret_of_a_section_is_told_by_any_name_on_its_way():
    masked, secrets = split_secrets(SECTIONS)
    assert "PLANTED" not in str(masked)
    assert set(secrets) == {
        "Licensing:LicenseKey",
        "Connectors:DataProtection:Token",
        "Archive:Azure:ConnectionStringOrServiceUrl",
        "OpenTelemetry:Otlp:Headers:x-tenant",
        "OpenTelemetry:Otlp:Endpoint",
        "Sinks:0:Password",
        "LdapsAuth:BindPassword",
    }
    assert all("PLANTED" in value for value in secrets.values())
    assert (masked["Archive"]["StorageType"], masked["EncryptionAtRest"]) == ("Azure", SECTIONS["EncryptionAtRest"])


def test_options_can_be_had_without_their_secrets():
    left, _secrets = split_secrets(SECTIONS, instead=None)
    assert "Licensing" not in left
    assert left["Connectors"] == {"Enabled": True}
    assert left["LdapsAuth"]["LdapGroupRoles"] == {"cn=Keys,dc=test": "data"}


def test_only_secrets_are_masked_in_every_text():
    command = ["node", "--certificate-password", "PLANTED-8", "--db", "/data"]
    environment = {"EVENTSTORE_CERTIFICATE_PASWORD": "PLANTED-9", "EVENTSTORE_DB": "/data", "API_KEY": "a"}
    found = collect_secrets(options=SECTIONS, environment=environment, command=command)
    assert {text[text.index("PLANTED") :][:9] for text in found} == {f"PLANTED-{number}" for number in range(1, 10)}


@pytest.mark.parametrize(
    "word",
    [
        "/usr/bin/kurrentd --insecure --certificate-password {} --db /a | tee /log",
        "cd /opt; exec ./kurrentd --certificate-password={};",
        "KURRENTDB_DEFAULT_ADMIN_PASSWORD={} ./kurrentd",
        "KURRENTDB_DEFAULT_ADMIN_PASSWORD={}",
    ],
)
@pytest.mark.parametrize("password", ["pw", "'two words'"])
def test_a_password_inside_one_word_of_a_command_is_masked(word: str, password: str) -> None:
    assert secret.mask_command(["sh", "-c", word.format(password)]) == ["sh", "-c", word.format(secret.MASK)]


def test_the_directory_of_a_shell_is_no_password() -> None:
    assert secret.collect_secrets(environment={"PWD": "/opt/db", "DB_PWD": "hidden"}) == {"hidden"}
