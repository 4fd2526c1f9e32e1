# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether a server starts with its options.

Measured on 3.4.0, 4.0.3, 23.10.6, 24.10.4 and 26.1.0; more is in Program.cs and VNodeBuilder.cs up to 5.x.
``--what-if`` from 21.6 on finds an unknown option, a value of a wrong type, an option at a wrong place and a password
with Insecure, and nothing else: it is no test of a configuration.
"""

from __future__ import annotations

import posixpath
import typing as t

from ..common import server_traits
from . import addresses
from .effective import Effective, Refused

Finding = tuple[str, str, str]  # the option, what is wrong with it, what to do
Value = t.Callable[[str], t.Any]

_CERTIFICATES = ("CertificateStoreLocation", "CertificateStoreName", "CertificateFile")


def check(effective: Effective) -> None:
    """Raise ``Refused`` for the first option that keeps the server from starting."""
    for refusal in find_refusals(effective):
        raise refusal


def find_refusals(effective: Effective) -> t.Iterator[Refused]:
    """Yield a ``Refused`` for each option that keeps the server from starting."""
    of_nodes = _check_until_5 if effective.options.traits.managers else _check_from_20
    findings = _check_ports if effective.options.kind == "manager" else of_nodes
    for name, problem, hint in findings(effective, effective.value):
        yield Refused(problem, where=f"{name} ({effective[name].source})", hint=hint, option=name)


def _check_ports(effective: Effective, _value: Value) -> t.Iterator[Finding]:
    for name, setting in effective.items():
        if "Port" in name and isinstance(setting.value, int) and not 0 <= setting.value <= 65535:
            yield name, f"is {setting.value}, which is not a port", "Write a number from 1 to 65535"


def _check_until_5(effective: Effective, value: Value) -> t.Iterator[Finding]:
    yield from _check_ports(effective, value)
    if not value("Db"):
        yield "Db", "is empty, so the server crashes", "Write the directory of the data"
    for name in ("Db", "Log"):
        if value(name).startswith("~") and not value("Force"):
            yield name, "begins with ~, which the server refuses", "Write the absolute path"
    yield from _check_seeds(effective, value)
    internal_tls = value("UseInternalSsl") and value("IntSecureTcpPort")
    if value("UseInternalSsl") and not (internal_tls and value("SslTargetHost") not in ("", "n/a")):
        yield "UseInternalSsl", "is true without SslTargetHost or without IntSecureTcpPort", "Set both"
    for side in addresses.SIDES:
        refused = addresses.find_refused_prefixes(effective.by_name, side)
        if refused:  # HttpListener throws
            told = "; ".join(f"{text!r}: {why}" for text, why in refused.items())
            problem = f"has a prefix with which the server crashes: {told}"
            yield f"{side}HttpPrefixes", problem, "Write prefixes such as http://*:2113/"
    if value("DisableInsecureTCP") and not (internal_tls and value("ExtSecureTcpPort")):
        problem = "is true without UseInternalSsl, IntSecureTcpPort or ExtSecureTcpPort"
        yield "DisableInsecureTCP", problem, "Set all three"


def _check_seeds(effective: Effective, value: Value) -> t.Iterator[Finding]:
    by_dns, is_alone = value("DiscoverViaDns"), value("ClusterSize") <= 1
    if by_dns and not value("ClusterDns").strip():
        yield "ClusterDns", "is empty while DiscoverViaDns is true", "Write the DNS name, or DiscoverViaDns: false"
    if not (is_alone or by_dns or value("GossipSeed") or effective.options.traits.starts_alone):
        yield "GossipSeed", "is empty while DiscoverViaDns is false", "Write the addresses of the other nodes"


def _check_from_20(effective: Effective, value: Value) -> t.Iterator[Finding]:
    """Check in the order of the server's own checks, of which --what-if makes only the first ones."""
    for name, setting in effective.items():
        is_elsewhere = setting.source not in ("<DEFAULT>", "Environment Variables", "Event Store Environment Variables")
        if setting.option.environment_only and is_elsewhere:
            yield name, "can only be set by an environment variable", "Move it to the environment of the service"
    authentication, insecure = value("AuthenticationType"), value("Insecure")
    if insecure or authentication != effective["AuthenticationType"].option.default:
        why = "Insecure is true: there are no users" if insecure else f"AuthenticationType is {authentication}"
        for name in ("DefaultAdminPassword", "DefaultOpsPassword"):
            if name in effective and value(name) != effective[name].option.default:
                yield name, f"is set while {why}", "Remove one of the two"
    if not value("WhatIf"):
        yield from _check_cluster_options(effective, value)
        yield from _check_local_options(effective, value)


def _check_cluster_options(effective: Effective, value: Value) -> t.Iterator[Finding]:
    size = value("ClusterSize")
    if size < 1:
        yield "ClusterSize", "is less than 1", "Write the number of voting nodes"
    if size == 1 and len(value("GossipSeed")) > 1:
        yield "GossipSeed", "has several nodes while ClusterSize is 1", "Write the number of voting nodes"
    yield from _check_seeds(effective, value)
    if value("ReadOnlyReplica") and size <= 1:
        yield "ReadOnlyReplica", "is true while ClusterSize is 1", "Write the number of voting nodes"
    if value("Archiver"):
        if not value("ReadOnlyReplica"):
            yield "Archiver", "is true without ReadOnlyReplica", "Set ReadOnlyReplica too"
        if effective.options.traits.family == server_traits.KURRENT and value("UnsafeIgnoreHardDelete"):
            yield "Archiver", "is true with UnsafeIgnoreHardDelete", "Remove one of the two"


def _check_local_options(effective: Effective, value: Value) -> t.Iterator[Finding]:
    if value("Db").startswith("~"):
        yield "Db", "begins with ~, which the server refuses", "Write the absolute path"
    if value("Index") and _normalize_path(value("Index")) == _normalize_path(value("Db")):
        yield "Index", "is the same directory as Db", "Leave Index out: it is a directory in Db then"
    if value("InitializationThreads") < 1:
        yield "InitializationThreads", "is less than 1", "Write 1 or more"
    for name in ("KeepAliveInterval", "KeepAliveTimeout"):
        if name in effective and value(name) < 0:
            yield name, "is less than 0", "Write milliseconds, 10000 or more"
    traits, append = effective.options.traits, value("MaxAppendSize")
    if append > traits.max_append_size:
        yield "MaxAppendSize", f"is more than {traits.max_append_size}", f"Write {traits.max_append_size} or less"
    event = value("MaxAppendEventSize") if traits.max_event_size else 0
    if event > traits.max_event_size:
        yield "MaxAppendEventSize", f"is more than {traits.max_event_size}", f"Write {traits.max_event_size} or less"
    if event > append:
        yield (
            "MaxAppendSize",
            f"is {append}, less than MaxAppendEventSize, which is {event}",
            f"Write MaxAppendEventSize: {append} too, or remove MaxAppendSize",
        )
    yield from _check_ports(effective, value)
    if not any(map(value, ("Insecure", "DisableTls", "Dev", *_CERTIFICATES))):
        hint = "Set CertificateFile, CertificatePrivateKeyFile and TrustedRootCertificatesPath, or Insecure: true"
        yield "CertificateFile", "is missing while Insecure is false: TLS needs a certificate", hint


def _normalize_path(path: str) -> str:
    return posixpath.normpath(path.replace("\\", "/"))
