# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of one version in the words of another, held against what real servers took and refused."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import checks
from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Refused
from ansible_collections.eventstore.cluster.plugins.module_utils.config.layers import effective
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.config.translation import translate_options

# The network of one node, as each series was measured to read it.
BASE = {"Insecure": True, "Db": "/srv/db", "Log": "/srv/log"}
OF_5 = {"IntIp": "10.0.0.1", "ExtIp": "10.0.0.1", "IntTcpPort": 1112, "ExtHttpPort": 2114, "IntHttpPort": 2112}
OF_22 = {"IntIp": "10.0.0.1", "ExtIp": "10.0.0.1", "IntTcpPort": 1114, "HttpPort": 2114}
OF_23 = {"ReplicationIp": "10.0.0.1", "NodeIp": "10.0.0.1", "ReplicationPort": 1114, "NodePort": 2114}


def text(options):
    return "".join(f"{name}: {str(value).lower()}\n" for name, value in {**BASE, **options}.items())


@pytest.mark.parametrize(
    ("file", "version", "option"),
    [
        (OF_22, "23.10.6", ""),
        ({**OF_22, "ExtTcpPort": 1115}, "23.10.6", ""),
        ({**OF_22, "ExtTcpPort": 1115}, "24.10.4", "ExtTcpPort"),
        (OF_22, "24.10.4", ""),
        ({**OF_23, "NodeTcpPort": 1115}, "24.10.4", "NodeTcpPort"),
        ({**OF_23, "EnableExternalTCP": True}, "24.10.4", "EnableExternalTcp"),
        ({**OF_23, "PrepareCount": 2}, "23.10.6", "PrepareCount"),
        ({**OF_23, "CommitCount": 2}, "24.10.4", "CommitCount"),
        ({**OF_22, "PrepareCount": 2, "CommitCount": 2, "ClusterGossipPort": 2113}, "22.10.5", ""),
        (OF_22, "26.1.0", "IntIp"),
        (OF_23, "26.1.0", ""),
        *(
            ({**OF_23, name: True}, "26.1.0", name)
            for name in ("AlwaysKeepScavenged", "GossipOnSingleNode", "DisableInternalTcpTls", "OptimizeIndexMerge")
        ),
        (OF_23, "22.10.5", "ReplicationIp"),
        ({**OF_23, "AllowUnknownOptions": True}, "22.10.5", ""),
        (OF_5, "20.10.6", "ExtHttpPort"),
        (OF_5, "22.10.5", "ExtHttpPort"),
        (OF_5, "23.10.6", "ExtHttpPort"),
    ],
)
def test_a_file_of_another_version_ends_as_measured(file, version, option):
    """Each row was tried on a real server; those that end name the option in their log."""
    options = option_set("database", version)
    if not option:
        assert effective(options, file=text(file))
        return
    with pytest.raises(Refused) as refused:
        effective(options, file=text(file))
    assert option.lower() in str(refused.value).lower()


def test_20_10_needs_a_certificate():
    with pytest.raises(Refused, match="TLS needs a certificate"):
        effective(option_set("database", "20.10.6"), file="Db: /srv/db\n")


@pytest.mark.parametrize("given", [OF_5, OF_22, OF_23], ids=["5.0", "22.10", "23.10"])
@pytest.mark.parametrize("version", ["20.10.6", "21.10.11", "22.10.5", "23.10.6", "24.10.4", "25.0.0", "26.1.0"])
def test_translated_it_starts_and_means_the_same(given, version):
    options = option_set("database", version)
    found, _changes = translate_options(options, given)
    read = effective(options, file=text(found))
    http, replication = ("NodePort", "ReplicationPort") if "NodePort" in read else ("HttpPort", "IntTcpPort")
    assert read.value(http) == 2114
    assert read.value(replication) == given["ReplicationPort" if given is OF_23 else "IntTcpPort"]
    assert not [name for name in found if options.find(name).deprecated and options.find(name).renamed in read]


@pytest.mark.parametrize(
    ("version", "given", "expected", "said"),
    [
        ("23.10.6", {"int-ip": "1.2.3.4"}, {"ReplicationIp": "1.2.3.4"}, "int-ip is written as ReplicationIp"),
        ("22.10.5", {"NodeTcpPort": 1115}, {"ExtTcpPort": 1115}, "NodeTcpPort is written as ExtTcpPort"),
        ("24.10.4", {"AdminOnExt": False}, {"DisableAdminUi": True}, "DisableAdminUi: 24.10.4 has it under this name,"),
        ("24.10.4", {"ExtTcpPort": 1115}, {}, "ExtTcpPort is left out: 24.10.4 has no TCP for clients"),
        ("24.10.4", {"EnableExternalTcp": False, "NodeTcpPort": 5}, {}, "NodeTcpPort is left out"),
        ("23.10.6", {"CommitCount": 3}, {}, "CommitCount is left out: a majority of ClusterSize"),
        ("26.1.0", {"HttpPort": 1, "NodePort": 2}, {"NodePort": 2}, "HttpPort is left out: NodePort is set too"),
        ("24.10.4", {"StructuredLog": False}, {}, "StructuredLog is left out"),
    ],
)
def test_what_is_written_for_it(version, given, expected, said):
    found, changes = translate_options(option_set("database", version), given)
    assert found == expected
    assert said in str(changes[0])


@pytest.mark.parametrize(
    ("version", "given"),
    [
        ("26.1.0", {"DisableInternalTcpTls": "false"}),
        ("20.10.6", {"UseInternalSsl": False, "IntHttpPort": 2112}),
        ("24.10.4", {"ExtTcpPort": 1113, "EnableExternalTcp": False}),
    ],
)
def test_a_default_of_what_is_gone_is_left_out_without_a_word(version, given):
    assert translate_options(option_set("database", version), given) == ({}, [])


@pytest.mark.parametrize(
    ("version", "given", "said"),
    [
        ("24.10.4", {"EnableExternalTcp": True, "ExtTcpPort": 1115}, "is set in the section TcpPlugin"),
        ("26.1.0", {"DisableInternalTcpTls": True}, "removed after 24.10"),
        ("20.10.6", {"UseInternalSsl": True}, "write Insecure"),
        ("23.10.6", {"MaxAppendEventSize": 5}, "available from 24.10.4 on"),
        ("24.10.4", {"ClusterSiez": 3}, "did you mean ClusterSize?"),
    ],
)
def test_what_would_mean_something_else_is_refused_under_its_name(version, given, said):
    options = option_set("database", version)
    found, changes = translate_options(options, given)
    assert (found, changes) == (given, [])
    assert said in " ".join(checks.check(options, found, refuse_unknown=False).unknown.values())


def test_up_to_5_x_nothing_is_translated():
    assert translate_options(option_set("database", "5.0.11"), {"NodePort": 1}) == ({"NodePort": 1}, [])


@pytest.mark.parametrize("version", ["20.10.6", "22.10.5", "24.10.4", "26.1.0"])
def test_what_a_version_has_is_left_alone(version):
    options = option_set("database", version)
    own = {option.name: option.default for option in options if not (option.deprecated and option.renamed)}
    assert translate_options(options, own) == (own, [])
