# SPDX-License-Identifier: GPL-3.0-or-later
"""Which certificates a machine gets in each step, told by the names of the CAs and by whole texts."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import (
    ALL,
    AUTHORITIES,
    CERTIFICATE,
    Certificates,
    compute_next_set,
    extract_intermediates,
    find_new_root,
    join_certificates,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificates
from tests.doubles.certificates import Pair, authority, leaf

OLD, NEW = authority("old"), authority("new")
OLD_MIDDLE, NEW_MIDDLE = authority("old middle", signer=OLD), authority("new middle", signer=NEW)
BEFORE, AFTER = leaf("10.0.0.1", signer=OLD_MIDDLE), leaf("10.0.0.1", signer=NEW_MIDDLE)


def pem(*pairs: Pair) -> str:
    return "".join(pair.certificate_pem.decode() for pair in pairs)


PRESENT = Certificates({"ca.crt": pem(OLD)}, pem(BEFORE, OLD_MIDDLE))
WANTED = Certificates({"ca.crt": pem(NEW)}, pem(AFTER, NEW_MIDDLE))


@pytest.mark.parametrize(
    ("part", "bundle", "trusted"),
    [
        (AUTHORITIES, pem(BEFORE, OLD_MIDDLE, NEW_MIDDLE), {pem(OLD), pem(NEW)}),
        (CERTIFICATE, pem(AFTER, NEW_MIDDLE, OLD_MIDDLE), {pem(OLD), pem(NEW)}),
        (ALL, pem(AFTER, NEW_MIDDLE), {pem(NEW)}),
    ],
)
def test_each_step_keeps_what_the_others_still_need(part, bundle, trusted):
    step = compute_next_set(PRESENT, WANTED, part)
    assert step.bundle == bundle
    assert set(step.authorities.values()) == trusted
    assert step.authorities["ca.crt"] == pem(NEW)
    assert compute_next_set(step, WANTED, part) == step


@pytest.mark.parametrize("part", [ALL, AUTHORITIES, CERTIFICATE])
def test_a_machine_without_usable_certificates_gets_all_at_once(part):
    assert compute_next_set(None, WANTED, part) == WANTED


def test_the_same_certificates_are_no_change():
    for part in (ALL, AUTHORITIES, CERTIFICATE):
        assert compute_next_set(PRESENT, PRESENT, part) == PRESENT


def test_a_bundle_has_each_certificate_once_and_the_nodes_own_first():
    text = f"# comment\r\n{pem(BEFORE, OLD_MIDDLE)}"
    assert join_certificates(text, pem(NEW_MIDDLE), pem(OLD_MIDDLE)) == pem(BEFORE, OLD_MIDDLE, NEW_MIDDLE)
    assert extract_intermediates(text) == pem(OLD_MIDDLE)
    assert extract_intermediates("") == ""


def test_the_lines_of_a_diff_name_files_and_certificates():
    first, second, _middle = PRESENT.lines().splitlines()
    assert first.startswith("ca/ca.crt: certificate CN=old, without alternative names, from ")
    assert second.startswith("node.crt: certificate CN=")
    assert "BEGIN" not in PRESENT.lines()


def test_only_another_root_counts_as_a_new_one() -> None:
    assert find_new_root(pem(BEFORE, NEW_MIDDLE, OLD_MIDDLE), pem(AFTER, OLD_MIDDLE, NEW_MIDDLE)) == "CN=new"
    assert not find_new_root(pem(BEFORE, OLD_MIDDLE), pem(leaf("10.0.0.1", signer=OLD), NEW_MIDDLE))
    assert not find_new_root("", pem(AFTER, NEW_MIDDLE))
    assert not find_new_root(pem(BEFORE, OLD_MIDDLE, OLD), pem(BEFORE, OLD_MIDDLE))


def test_a_root_with_the_same_name_and_another_key_is_a_new_one() -> None:
    bundles = []
    for _number in range(2):
        made = certificates.create_authority("same")
        key = certificates.load_private_key(made.key.encode(), "ca.key")
        root = certificates.certificates(made.certificate.encode())[0]
        bundles.append(certificates.sign(root, key, ["10.0.0.1"], "node").certificate)
    assert (find_new_root(*bundles), find_new_root(bundles[0], bundles[0])) == ("CN=same", "")
