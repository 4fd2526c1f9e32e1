# SPDX-License-Identifier: GPL-3.0-or-later
"""What a version does, held against what was measured of it; and no other module compares versions."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import (
    ESDB,
    KEYS,
    KURRENT,
    LEGACY,
    RAGS,
    SECTIONS,
    traits,
)
from tests.support.unknown_version import NEXT

ROOT = Path(__file__).parents[4]


@pytest.mark.parametrize(
    ("version", "family", "reader", "prefixes"),
    [
        ("3.0.1", LEGACY, RAGS, ("EVENTSTORE_",)),
        ("3.4.0", LEGACY, RAGS, ("EVENTSTORE_",)),
        ("5.0.11", LEGACY, RAGS, ("EVENTSTORE_",)),
        ("20.10.6", ESDB, RAGS, ("EVENTSTORE_",)),
        ("21.10.11", ESDB, KEYS, ("EVENTSTORE_",)),
        ("23.10.6", ESDB, KEYS, ("EVENTSTORE_",)),
        ("24.10.4", ESDB, SECTIONS, ("EVENTSTORE_",)),
        ("25.0.0", KURRENT, SECTIONS, ("KURRENTDB_", "EVENTSTORE_")),
        ("26.1.0", KURRENT, SECTIONS, ("KURRENTDB_", "EVENTSTORE_")),
    ],
)
def test_who_reads_the_options(version, family, reader, prefixes):
    found = traits(version)
    assert (found.family, found.reader, found.prefixes) == (family, reader, prefixes)
    assert found.managers == found.url_acls == (family == LEGACY)
    assert found.one_http_port == found.tls == found.names_as_addresses == (family != LEGACY)


# Measured: an unknown option, a value that the start refuses and a file that is not YAML.
@pytest.mark.parametrize(
    ("version", "refused", "failed", "unreadable"),
    [
        ("3.4.0", 0, 1, 1),
        ("4.1.4", 0, 0, 0),
        ("5.0.11", 0, 0, 0),
        ("20.10.6", 0, 0, 0),
        ("22.10.5", 1, 1, 1),
        ("23.10.6", 1, 1, 1),
        ("24.10.4", 1, 1, 134),
        ("26.1.0", 1, 1, 134),
    ],
)
def test_how_a_start_that_fails_ends(version, refused, failed, unreadable):
    found = traits(version)
    assert (found.refused_option, found.failed_start, found.unreadable_file) == (refused, failed, unreadable)


def test_places_move_with_the_name_of_the_product():
    old, new = traits("24.10.4"), traits("25.0.0")
    assert (old.user, old.unit, old.executable) == ("eventstore", "eventstore.service", "eventstored")
    assert (new.user, new.unit, new.executable) == ("kurrent", "kurrentdb.service", "kurrentd")
    assert (old.config, old.db, old.log) == (
        "/etc/eventstore/eventstore.conf",
        "/var/lib/eventstore",
        "/var/log/eventstore",
    )
    assert (new.config, new.db, new.log) == (
        "/etc/kurrentdb/kurrentdb.conf",
        "/var/lib/kurrentdb",
        "/var/log/kurrentdb",
    )


@pytest.mark.parametrize(
    ("version", "there"),
    [("24.10.4", False), ("24.10.6", True), ("25.0.1", False), ("25.1.0", True), ("26.1.0", True)],
)
def test_windows_service_came_to_two_series(version, there):
    assert traits(version).windows_service is there


def test_what_changed_within_the_families():
    assert [traits(version).references for version in ("4.1.4", "5.0.0", "20.10.6", "22.10.5")] == [
        False,
        True,
        True,
        False,
    ]
    assert [traits(version).starts_alone for version in ("3.4.0", "4.0.3", "23.10.6")] == [True, False, False]
    assert [traits(version).truncations for version in ("23.10.6", "24.6.0", "26.1.0")] == [1, 2, 2]
    scavenged = [traits(version).scavenges_any_chunk_size for version in ("23.10.6", "24.10.14", "25.0.0")]
    assert scavenged == [True, False, True]
    assert [traits(version).sighup_reloads for version in ("5.0.11", "20.10.6", "26.1.0")] == [False, True, True]
    assert [traits(version).orderly_sigterm for version in ("5.0.11", "20.10.6")] == [False, True]
    assert [traits(version).gossip for version in ("5.0.11", "23.10.6", "24.10.4")] == [
        "internalHttpIp",
        "httpEndPointIp",
        "internalHttpEndPointIp",
    ]


@pytest.mark.parametrize("version", ["2.0.1", "6.0.0", "19.10.0", "20.5.9", "", "latest", "3"])
def test_unknown_versions(version):
    assert not server_traits.is_supported(version)
    with pytest.raises(ConfigError, match=r"is not supported.*3\.x to 5\.x and 20\.6 to 26\.2"):
        traits(version)


@pytest.mark.parametrize(
    ("version", "since", "after", "until", "expected"),
    [
        ("5.0.9", "5.0.10", "", "", False),
        ("5.0.10", "5.0.10", "", "", True),
        ("4.1.4", "5.0.11", "4.1.4", "", False),
        ("5.0.0", "5.0.11", "4.1.4", "", None),
        ("5.0.11", "5.0.11", "4.1.4", "", True),
        ("3.0.0", "3.4.0", "", "", True),
        ("23.10.9", "20.10.6", "", "23.10", True),
        ("24.2.0", "20.10.6", "", "23.10", False),
    ],
)
def test_whether_a_version_has_something(version, since, after, until, expected):
    assert server_traits.has(version, since, after=after, until=until) is expected


@pytest.mark.parametrize(
    ("version", "known"),
    [
        ("3.4.0", True),
        ("24.10.99", True),
        ("25.2.0", False),
        ("24.4.0", False),
        ("26.2.0", True),
        (f"{NEXT}.0.0", None),
    ],
)
def test_a_later_series_can_be_asked_like_the_last_one(version, known):
    assert server_traits.is_known(version) is known
    assert server_traits.is_supported(version)
    if known is None:
        assert traits(version) == traits("26.2.0")


def test_newest():
    assert [server_traits.find_newest_sample(family) for family in (LEGACY, ESDB, KURRENT)] == [
        "5.0.11",
        "24.10.4",
        "26.2.3",
    ]


# Comparing versions: by their first letters, by their parts, by tuples of numbers.
COMPARISON = re.compile(
    r"version\S*\.startswith\(|(?<!cluster)(?<!\bos)\.(?:major|minor|patch)\b|\bVersion\(\s*\d"
    r"|[<>]=?\s*\((?:[3-9]|2\d),|\((?:[3-9]|2\d), ?\d+\) [<>]"
    r"|[<>]=?\s*Version\.parse|Version\.parse\([^)]*\)\s*[<>]"
)
# The hops between versions are what the planner of upgrades is about.
MAY = (
    "module_utils/common/server_traits.py",
    "module_utils/common/versions.py",
    "module_utils/deploy/upgrade/matrix.py",
    "module_utils/deploy/upgrade/obstacles/assessment.py",
    "module_utils/deploy/upgrade/routes.py",
)


def compared(text):
    return [line.strip() for line in text.splitlines() if COMPARISON.search(line) and "sys.version_info" not in line]


def test_no_other_module_compares_versions():
    files = [path for folder in ("plugins", "es_manager", "lab") for path in (ROOT / folder).rglob("*.py")]
    found = {str(path.relative_to(ROOT)): compared(path.read_text()) for path in files}
    assert {name: lines for name, lines in found.items() if lines and not name.endswith(MAY)} == {}


@pytest.mark.parametrize(
    "line",
    [
        'if options.version.startswith("5."):',
        "if Version.parse(text).major < 20:",
        "_MANAGED = Version(20, 0, 0)",
        "if family >= (5, 0):",
        "if Version.parse(a) < b:",
    ],
)
def test_the_search_for_comparisons_finds_them(line):
    assert compared(line)


def test_replication_changed_in_22_6() -> None:
    pairs = [("22.6.0", "21.10.11"), ("22.10.5", "22.6.0"), ("21.10.11", "22.6.0")]
    assert [server_traits.can_replicate(*pair) for pair in pairs] == [False, True, True]
