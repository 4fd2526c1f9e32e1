# SPDX-License-Identifier: GPL-3.0-or-later
"""New certificate files on three running stand-ins. Threads take the place of Ansible's forks."""

from __future__ import annotations

import signal
import ssl
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import peer_trial, peer_verdict
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import discovery
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import reloads
from tests.doubles.certificates import authority, leaf, rsa_key
from tests.integration.lab.modern_nodes import ModernNodes, build, until

VERSION, ALL = "26.0.3", (1, 2, 3)
NEW_CA = authority("a new CA")
SERVER_ONLY = {"purposes": [ExtendedKeyUsageOID.SERVER_AUTH]}
CHANGES = {
    "new-name": {"common_name": "orders"},
    "second-ca": {"signer": NEW_CA, "roots": (authority(), NEW_CA)},
    "other-ca": {"signer": NEW_CA, "roots": (NEW_CA,)},
    "intermediate": {"signer": authority("an intermediate CA", signer=authority()), "has_chain": True},
}


class Hosts(ModernNodes):
    def renew(self, *numbers, roots=(), address="", has_chain=False, **how):
        for number in numbers:
            pair = self.lay(number, leaf(address or self.ips[number], key=rsa_key(), **how), *roots)
            if has_chain:
                chain = pair.certificate_pem + how["signer"].certificate_pem
                (self.directory / f"{number}/certs/node.crt").write_bytes(chain)

    def give_own_names(self):
        for number in ALL:
            self.renew(number, common_name=f"node{number}.db.test")

    def hang_up(self, *numbers):
        def count():
            return sum(self.said(number).count("successfully reloaded") for number in numbers)

        expected = count() + len(numbers)
        for number in numbers:
            self.processes[number].send_signal(signal.SIGHUP)
        until("they have reloaded", lambda: count() == expected)

    def list_served(self):
        return [ssl.get_server_certificate((ip, 2113)) for ip in self.ips.values()]

    def look(self, number, *arguments):
        text = (self.directory / f"{number}.yaml").read_text()
        effective = layers.effective(option_set("database", VERSION), file=text, arguments=arguments)
        found = discovery.discover([self.processes[number].pid], [effective])
        return SimpleNamespace(
            definition=SimpleNamespace(name="db", user=None, group=None), effective=effective, found=found
        )

    def reload_serially(self, **arguments):
        """Return the result of each host, up to the first that fails."""
        task, results = uuid.uuid4().hex, []
        for number in ALL:
            turn = str(number)
            results += [] if list_failures(results) else self.reload(number, batch=1, turn=(task, turn), **arguments)
        return results

    def reload(
        self, *numbers, turn=("", ""), batch=3, forks=5, is_dry_run=False, meanwhile=lambda _number: None, **arguments
    ):
        """Return the result of each host."""
        task = turn[0] or uuid.uuid4().hex

        def work(number):
            def run(given):
                if TaskContext.read(given).step:
                    return {"verdict": peer_trial.ask_before_reload(self.look(number))}
                meanwhile(number)
                if not is_dry_run:
                    self.hang_up(number)
                return {"changed": True}

            try:
                return reloads.reload(
                    run,
                    {"name": "db", **arguments},
                    reloads.Roster(task, str(number), batch, forks, turn[1]),
                    is_dry_run=is_dry_run,
                )
            except ServiceError as error:
                return {"failed": True, **error.facts()}

        with ThreadPoolExecutor(forks) as pool:
            return list(pool.map(work, numbers))

    def require_refusal(self, reason, *numbers, **how):
        before = self.list_served()
        for result in self.reload(*numbers, **how):
            assert reason in result["msg"]
        assert self.list_served() == before


@pytest.fixture(scope="module")
def running(tmp_path_factory, worker_id):
    directory, first = tmp_path_factory.mktemp("peers"), 3 * int(worker_id.partition("gw")[2] or 0)
    hosts = Hosts(build(VERSION, directory), directory, [f"127.0.143.{first + number}" for number in ALL])
    hosts.options["GossipTimeoutMs"] = 60000  # a new connection would keep a bad verdict for the later tests
    hosts.secure()
    try:
        hosts.start()
        yield hosts
    finally:
        hosts.close()


@pytest.fixture
def hosts(running, tmp_path, monkeypatch):
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))
    running.wait_healthy()
    yield running
    running.renew(*ALL)
    running.hang_up(*ALL)


def list_failures(results):
    return [result["msg"] for result in results if result.get("failed")]


def test_a_sound_renewal_of_one_host_passes_without_a_word(hosts):
    hosts.renew(1, purposes=())
    verdict = peer_trial.ask(hosts.look(1), restarts=True)
    assert (verdict["asked"], peer_verdict.check_restart(verdict, only_warns=False)) == (2, [])
    assert hosts.reload(1) == [{"changed": True}]


@pytest.mark.parametrize(
    ("change", "argument", "reason"),
    [
        (CHANGES["new-name"], "", "does not accept this node's, orders"),
        (CHANGES["second-ca"], "", "does not trust the CA of this node's certificate, CN=a new CA"),
        (CHANGES["other-ca"], "", "which this node's CAs do not verify"),
        (CHANGES["intermediate"], "", "CN=an intermediate CA"),
        (SERVER_ONLY, "", "lacks clientAuth"),
        (SERVER_ONLY, "--disable-client-auth-eku-validation", "first restart all nodes"),
        ({"address": "db.test"}, "", "does not cover"),
    ],
)
def test_a_restart_is_refused_unless_it_is_forced_or_the_node_is_outside(hosts, change, argument, reason):
    hosts.renew(1, **change)
    verdict = peer_trial.ask(hosts.look(1, *argument.split()), restarts=True)
    with pytest.raises(ServiceError, match=reason):
        peer_verdict.check_restart(verdict, only_warns=False)
    assert reason in peer_verdict.check_restart(verdict, only_warns=True)[0]
    assert reason in peer_verdict.check_restart({**verdict, "is_outside": True}, only_warns=False)[0]


@pytest.mark.parametrize("change", CHANGES)
def test_a_sound_change_needs_all_hosts(hosts, change):
    hosts.renew(*ALL, **CHANGES[change])
    hosts.require_refusal("does not reload at the same time", 1, 2, batch=2)
    before = hosts.list_served()
    assert not list_failures(hosts.reload(*ALL))
    assert set(before).isdisjoint(hosts.list_served())


def test_a_reload_does_not_count_on_hosts_that_wait_for_a_fork(hosts):
    """They may never run the task, because only this host has notified the handler."""
    hosts.renew(1, common_name="orders")
    hosts.require_refusal("it would lose peers", 1, forks=1)


def test_a_reload_does_not_count_on_later_batches(hosts):
    before = hosts.list_served()
    hosts.renew(*ALL, **CHANGES["new-name"])
    (failure,) = list_failures(hosts.reload_serially())
    assert ("it would lose peers" in failure, hosts.list_served()) == (True, before)
    results = hosts.reload_serially(cluster={"override": "db"})
    assert not list_failures(results)
    assert ["Restart no node" in str(result) for result in results] == [True, True, False]
    assert set(before).isdisjoint(hosts.list_served())


def test_under_serial_the_last_host_cannot_change_alone(hosts):
    hosts.renew(3, **CHANGES["second-ca"])
    (failure,) = list_failures(hosts.reload_serially())
    assert "loads these files at its next start" in failure
    assert "--become -m eventstore.cluster.es_service -a 'name=db state=reloaded'" in failure


def test_the_error_of_a_node_that_stays_outside_names_its_certificate(hosts):
    hosts.renew(1, **SERVER_ONLY)
    hosts.hang_up(1)
    with pytest.raises(ServiceError, match="lacks clientAuth"), peer_trial.explain_absence(lambda: hosts.look(1)):
        raise ServiceError("it made no progress", codes=["not-back"])


def test_hosts_that_are_not_notified_do_not_count(hosts, monkeypatch):
    monkeypatch.setattr(reloads, "ARRIVAL_S", 0)
    hosts.renew(1, common_name="orders")
    hosts.require_refusal("cluster: {override: db}", 1)
    hosts.require_refusal("does not reload", 1, cluster={"override": "another"})
    assert "the real run fails" in hosts.reload(1, is_dry_run=True)[0]["warnings"][0]
    assert "Restart no node" in hosts.reload(1, cluster={"override": "db"})[0]["warnings"][0]


def test_mistakes_on_all_hosts_change_nothing(hosts):
    hosts.give_own_names()
    hosts.require_refusal("would expect the common name", *ALL)
    for change, reason in (
        (SERVER_ONLY, "clientAuth"),
        ({"address": "db.test"}, "cover"),
        ({"ends_days": -0.5}, "expired"),
        ({"common_name": "orders_node"}, "not a valid DNS name"),
        ({"common_name": ""}, "has no subject"),
    ):
        hosts.renew(*ALL, **change)
        hosts.require_refusal(reason, *ALL)


@pytest.mark.parametrize(
    ("third", "reason"), [({}, "would not trust the CA"), ({**CHANGES["second-ca"], **SERVER_ONLY}, "does not reload")]
)
def test_a_mistake_on_one_host_stops_a_new_ca_on_the_others(hosts, third, reason):
    hosts.renew(1, 2, **CHANGES["second-ca"])
    hosts.renew(3, **third)
    assert [reason in result["msg"] for result in hosts.reload(*ALL)[:2]] == [True, True]


def test_the_peers_are_asked_again_after_the_last_reload(hosts):
    def spoil(number):
        hosts.renew(number, common_name=f"node{number}")

    for result in hosts.reload(*ALL, meanwhile=spoil):
        assert (result["changed"], result["codes"]) == (True, ["certificate-denied"])


@pytest.mark.parametrize("batches", [[ALL], [[1], [2], [3]]], ids=["together", "serial"])
@pytest.mark.parametrize("damage", ["names", "usages", "no-subject", pytest.param("expiry", marks=pytest.mark.slow)])
def test_bad_certificates_can_be_repaired(hosts, damage, batches):
    ends = time.time() + 6
    if damage == "names":
        hosts.give_own_names()
    elif damage == "no-subject":
        hosts.renew(*ALL, common_name="")
    else:
        hosts.renew(*ALL, **(SERVER_ONLY if damage == "usages" else {"ends_days": 5 / 86400}))
    hosts.hang_up(*ALL)
    until("they have expired", lambda: damage != "expiry" or time.time() > ends)
    hosts.renew(*ALL)
    assert peer_trial.ask(hosts.look(1), restarts=False)["conflicts"]
    for batch in batches:
        assert not list_failures(hosts.reload(*batch, batch=len(batch)))
    assert not peer_trial.ask(hosts.look(1), restarts=False)["conflicts"]
