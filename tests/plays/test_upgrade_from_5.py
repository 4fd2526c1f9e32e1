# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of 5.0 with managers becomes one of 22.10 over TLS, by a full stop that fails, goes back, and goes on."""

from __future__ import annotations

import json
import re
import shlex
import uuid

import pytest

from tests.plays.test_finished_upgrades import OPTIONS, make_authority
from tests.support.default_site import DefaultSite, ask
from tests.support.lab_site import changed, curl, has_full_cluster

NET = "127.0.95"
NODES = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
OLD, NEW = "5.0.11", "22.10.5"

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    made = DefaultSite(tmp_path_factory.mktemp("from-5"), NET, eventstore_version=OLD)
    make_authority(made.folder / "certificates")
    try:
        for version in (OLD, NEW):
            made.build(version)
        made.deploy()
        yield made
    finally:
        made.remove()


def upgrade(site: DefaultSite, *arguments: str, playbook: str = "playbooks/full_stop_upgrade.yml", **variables: str):
    given = {
        "eventstore_version": NEW,
        "eventstore_discovery": "seeds",
        "eventstore_certificates": str(site.folder / "certificates"),
        "eventstore_database_options": OPTIONS,
        **variables,
    }
    if playbook.endswith("upgrade.yml"):
        given["upgrade_shortest"] = True  # over 20.10 it is one hop more
    return site.play(playbook, "-e", json.dumps(given), *arguments)


def over_tls(site: DefaultSite, address: str, path: str) -> tuple[int, str]:
    return ask(site.login._replace(ca_file=site.folder / "certificates/ca/ca.crt"), address, path)


def text(output: str) -> str:
    return " ".join(output.split())


def test_from_5_0_with_managers_to_22_10_over_tls(site: DefaultSite) -> None:
    events = [str(uuid.uuid4()) for _number in range(20)]
    assert {site.append(NODES[0], event) for event in events} == {201}
    before = {each.pid for each in site.processes("")}
    done = upgrade(site, "--check")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "There are no managers: every node is a separate service" in text(done.stdout), done.stdout
    assert {each.pid for each in site.processes("")} == before

    (site.lab / "node1/data/lab-refuses").write_text(NEW)
    named = ("-e", "stop_cluster=cluster1", "-e", f"upgrade_accept={NEW}")
    failed = upgrade(site, *named)
    assert failed.returncode != 0
    said = text(failed.stdout)
    assert f"node1 is stopped; it last ran {NEW}; it has failed" in said, failed.stdout
    assert f"node2 is stopped; it last ran {OLD}" in said
    assert not site.processes("eventstored")

    commands = dict.fromkeys(
        re.findall(r"`ansible-playbook eventstore\.cluster\.(\w+) ([^`]*release_hold[^`]*)`", said)
    )
    assert [name for name, _arguments in commands] == ["start", "site"]
    for name, arguments in commands:
        back = upgrade(site, *shlex.split(arguments), playbook=f"playbooks/{name}.yml")
        assert back.returncode == 0, back.stdout + back.stderr
    assert has_full_cluster(NET)
    assert f"node1 is stopped; it last ran {NEW}; it has failed" in text(upgrade(site, *named).stdout)

    (site.lab / "node1/data/lab-refuses").unlink()
    done = upgrade(site, *named)
    assert done.returncode == 0, done.stdout + done.stderr
    for address in NODES:
        status, body = over_tls(site, address, "/info")
        assert (status, json.loads(body)["esVersion"]) == (200, f"{NEW}.0")
        status, body = over_tls(site, address, "/streams/test?from=0&count=1000")
        assert {event["eventId"] for event in json.loads(body)["events"]} == set(events)

    again = upgrade(site)
    assert again.returncode == 0, again.stdout + again.stderr
    assert set(changed(again.stdout).values()) == {0}


def test_tls_is_switched_off_by_a_full_stop_only(site: DefaultSite) -> None:
    """After the upgrade above. test_full_stop_for_tls.py switches it on."""
    stored = over_tls(site, NODES[0], "/streams/test?from=0&count=1000")[1]
    before = {each.pid for each in site.processes("")}
    refused = upgrade(site, playbook="site.yml", eventstore_tls="insecure")
    assert refused.returncode != 0
    assert "node1/database, node2/database, node3/database run with TLS" in text(refused.stdout)
    assert "full_stop_upgrade" in refused.stdout
    assert {each.pid for each in site.processes("")} == before
    done = upgrade(site, "-e", "stop_cluster=cluster1", "-e", f"upgrade_accept={NEW}", eventstore_tls="insecure")
    assert done.returncode == 0, done.stdout + done.stderr
    assert not {each.pid for each in site.processes("")} & before
    assert curl(f"http://{NODES[0]}/streams/test?from=0&count=1000") == (200, stored)
