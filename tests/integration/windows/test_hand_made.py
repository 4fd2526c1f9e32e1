# SPDX-License-Identifier: GPL-3.0-or-later
"""After adopt, site changes nothing that takes effect on a cluster that was set up by hand, or it refuses.

The code of both playbooks runs here without Ansible, and the servers only seem to run. HAND_MADE_CLUSTERS=200 tries
more clusters. tests/plays/windows/test_adopt_on_windows.py has the playbooks and running servers.
"""

from __future__ import annotations

import itertools
import os
import time
import types
import typing as t
from dataclasses import dataclass
from pathlib import Path

import psutil
import pytest
import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.eventstore.cluster.plugins.action import es_urlacl
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files import task as config_task
from ansible_collections.eventstore.cluster.plugins.module_utils.config.state_types import PREFLIGHT
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import changes
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.checks import check_record
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.services import build_service_arguments
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import task as software_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service import task as service_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.adopted_inventory import format_inventory
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import deploy
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import account, files, preflight, search
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.distribution import Distribution
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.service import WindowsService
from tests.doubles.steps import make_task
from tests.doubles.windows import programs, registry, rights, services, software
from tests.doubles.windows.machine import Machine
from tests.integration.windows import by_hand, hand_made
from tests.integration.windows.direct import Direct

Values = dict[str, t.Any]
NETWORKS = ("192.0.2", "198.51.100")  # for documentation; nothing connects to them
IPS = [f"{NETWORKS[0]}.{last}" for last in (11, 12, 13)]
PIDS = itertools.count(5_000_000)  # above those of Linux


@dataclass(frozen=True)
class Process:
    """What the stand-in asks of a process."""

    pid: int
    parent: int
    created: float

    def ppid(self) -> int:
        return self.parent

    def create_time(self) -> float:
        return self.created


class Hosts:
    """Stand-in hosts whose managers seem to run, and the two playbooks for them."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.version = folder, "3.4.0"
        self.machines: dict[str, Machine] = {}
        self.pending: list[changes.Change] = []  # before the last deployment
        self.sizes: set[int | None] = set()  # as preflight has seen them; None for a node without a file
        self._processes: dict[int, Process] = {}
        self._nodes: dict[Path, list[tuple[str, Process, list[str]]]] = {}
        monkeypatch.setattr(services, "process", lambda service: self._processes.get(service["pid"]))
        monkeypatch.setattr(services, "nodes", lambda machine: self._nodes.get(machine.folder, []))
        monkeypatch.setattr(programs, "_answers", lambda _url: True)
        monkeypatch.setattr(psutil, "net_connections", lambda _kind: [])
        monkeypatch.setattr(readiness, "ask", lambda _contact: {"version": f"{self.version}.0", "url": ""})
        monkeypatch.setattr(preflight, "_resolve", lambda *_arguments, **_more: IPS[: len(self.machines)])

    def add(self, addresses: list[str]) -> Machine:
        name = f"node{len(self.machines) + 1}"
        machine = self.machines[name] = Machine(self.folder / name, "CD")
        machine.write("machine", {"addresses": addresses, "accounts": hand_made.ACCOUNTS, "firewall": "off"})
        return machine

    def start(self) -> None:
        for machine in self.machines.values():
            ((name, service),) = machine.read("services").items()
            folder = machine.folder / "run" / name
            folder.mkdir(parents=True)
            services._translate(machine, service, folder)
            manager = Process(next(PIDS), 700, time.time())
            self._processes[manager.pid] = manager
            services.change(machine, name, pid=manager.pid)
            for words, options in services.read_managed(machine, service).nodes:
                machine.make_directory(options["Db"])
                (machine.path(options["Db"]) / "writer.chk").write_bytes(bytes(8))
                node = Process(next(PIDS), manager.pid, time.time())
                self._nodes.setdefault(machine.folder, []).append((name, node, words))

    def observe(self) -> list[dict[str, object]]:
        return [hand_made.observe(machine) for machine in self.machines.values()]

    def adopt(self) -> str:
        found, hostvars = {}, {}
        for name, machine in self.machines.items():
            address = machine.setting("addresses")[-1]
            found[name] = search.find_servers(Direct(machine).host(), address, anywhere=True)
            assert not found[name]["stopped"]
            hostvars[name] = {"ansible_host": address, "ansible_connection": "winrm"}
        return format_inventory(found, hostvars, name="orders")

    def check(self, inventory: str, **more: object) -> tuple[list[Values], t.Any, Values]:
        """Return the problems for which site would refuse, the plan, and the state of each host."""
        group = yaml.safe_load(inventory)["eventstore"]
        variables = {name: {**group["vars"], **own} for name, own in group["hosts"].items()}
        for own, (name, value) in itertools.product(variables.values(), more.items()):
            own[name] = {**own.get(name, {}), **value} if isinstance(value, dict) else value
        made: t.Any = plan(variables)
        if made["problems"]:
            return made["problems"], made, {}
        looks: Values = {}
        for name, machine in self.machines.items():
            inspected: t.Any = {**made["hosts"][name], "dns": made["dns"], "provider": made["provider"]}
            looks[name] = preflight.inspect(Direct(machine).host(), inspected)
        problems: list[t.Any] = [problem for look in looks.values() for problem in look["problems"]]
        of_record = check_record("site", made, looks, t.cast("t.Any", {}), writes_files=True)
        return problems or [problem.facts() for problem in of_record], made, looks

    def site(self, inventory: str, **more: object) -> list[str]:
        """Deploy an inventory, or return the codes of the refusal."""
        problems, made, looks = self.check(inventory, **more)
        print(inventory, *problems, sep="\n")
        if problems:
            return sorted({problem["code"] for problem in problems})
        self.pending = changes.find_changes(made, looks)
        for name, look in looks.items():
            self.sizes |= {node["cluster_size"] for node in look["nodes"]}
            Site(self.machines[name], name, made, look).deploy()
        return []


def complete(spec: Values, arguments: t.Mapping[str, t.Any]) -> Values:
    as_text = {name: {**rule, "type": "str"} if rule.get("type") == "path" else rule for name, rule in spec.items()}
    result = ArgumentSpecValidator(as_text).validate(dict(arguments))
    assert not result.error_messages
    return dict(result.validated_parameters)


class Site:
    """The steps of a deployment, whose modules work on a stand-in directly."""

    def __init__(self, machine: Machine, name: str, made: t.Any, look: Values) -> None:
        self._direct = Direct(machine)
        self._task = make_task({"inventory_hostname": name, "preflight_plan": made, PREFLIGHT: look})
        self._task._task.diff = False
        vars(self._task)["run_step"] = self.run_step

    def deploy(self) -> None:
        task = self._task
        deploy.bring(task, has_software=True, has_files=True)
        for service in build_service_arguments(
            task.plan, task.host_plan, state="started", internal=TaskContext(["all"]).to_option()
        ):
            self.run_step("es_service", service)

    def run_step(self, name: str, arguments: t.Any, **_how: t.Any) -> Values:
        host = self._direct.host()
        if name == "es_distribution":
            return Distribution(host, complete(software_task.ARGUMENTS, arguments), str).bring_to("present")
        if name == "es_config":
            return config_task.run(files.Task(host, complete(config_task.ARGUMENTS, arguments)), files)
        if name == "es_service":
            return WindowsService(host, complete(service_task.ARGUMENTS, arguments)).bring_to("started", None)
        action: t.Any = types.SimpleNamespace(read_arguments=lambda spec, **_rules: complete(spec, arguments))
        return es_urlacl.ActionModule.on_windows(action, host)


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Hosts:
    return Hosts(tmp_path, monkeypatch)


@pytest.mark.parametrize("seed", range(int(os.environ.get("HAND_MADE_CLUSTERS", "8"))))
def test_site_changes_nothing_that_takes_effect(hosts: Hosts, seed: int) -> None:
    cluster = hand_made.Cluster(seed, NETWORKS)
    hosts.version = cluster.version
    made = [cluster.install(hosts.add(cluster.list_addresses(number)), number) for number in range(len(cluster.ips))]
    hosts.start()
    before, inventory = hosts.observe(), hosts.adopt()
    assert "hunter2" not in inventory
    assert "site would" not in inventory
    if made[0].has_secret:
        assert "the value of CertificatePassword" in inventory
        assert hosts.site(inventory) == ["secret-missing"]
        assert hosts.site(inventory, eventstore_database_options={"CertificatePassword": "hunter2"}) == []
    else:
        assert hosts.site(inventory) == []
    assert hosts.observe() == before
    assert hosts.sizes == {sum(cluster.counts)}
    assert hosts.pending == []  # or rolling_restart would have refused


def install_page(hosts: Hosts, **options: object) -> Machine:
    """Set up and start the cluster of the vendor's guide; return its first host."""
    for ip in IPS:
        by_hand.install(hosts.add([ip]), ip, IPS, **options)
    hosts.start()
    return hosts.machines["node1"]


@pytest.mark.parametrize("db", [None, "d:\\es-data"])
def test_another_directory_than_that_of_the_data_is_refused(hosts: Hosts, db: str | None) -> None:
    install_page(hosts, Db=db)
    assert hosts.site(hosts.adopt(), eventstore_data_dir="d:\\other") == ["data-left-behind"]


def test_a_file_that_no_longer_names_the_open_database_is_named_and_refused(hosts: Hosts) -> None:
    machine = install_page(hosts)
    machine.put(by_hand.NODE_FILE, machine.get(by_hand.NODE_FILE).replace(b"es-data", b"es-dta"))
    inventory = hosts.adopt()
    assert "node1: no process has a database open in d:\\es-dta" in inventory
    assert hosts.site(inventory) == ["data-left-behind"]


@pytest.mark.parametrize(
    ("lines", "said"),
    [(f"# --config {by_hand.NODE_FILE}\n# --config c:\\2.yaml\n", "line 2"), ("", "no line starts the node")],
)
def test_a_watchdog_file_that_does_not_match_the_nodes_is_refused(hosts: Hosts, lines: str, said: str) -> None:
    install_page(hosts).put(by_hand.WATCHDOG_FILE, lines.encode())
    with pytest.raises(ServiceError, match=said):
        hosts.adopt()


def test_a_node_without_a_file_gets_one_with_its_options(hosts: Hosts) -> None:
    for ip in IPS:
        by_hand.install(machine := hosts.add([ip]), ip, IPS)
        machine.remove(by_hand.NODE_FILE)
        line = f"# --int-ip {ip} --ext-ip {ip} --cluster-size 3 --discover-via-dns=false --gossip-seed {ip}:30777"
        machine.put(by_hand.WATCHDOG_FILE, line.encode())
    hosts.start()
    before, inventory = hosts.observe(), hosts.adopt()
    assert "node1: database has no configuration file" in inventory
    assert hosts.site(inventory.replace(f"{by_hand.HOME}\\data", "d:\\other")) == ["data-left-behind"]
    assert hosts.site(inventory) == []
    assert [host["nodes"] for host in hosts.observe()] == [host["nodes"] for host in before]


def test_a_relative_path_is_made_absolute_if_the_open_database_confirms_it(hosts: Hosts) -> None:
    install_page(hosts, Db=f"{by_hand.HOME}\\db", Index=f"{by_hand.HOME}\\tables")
    before = hosts.observe()
    for machine in hosts.machines.values():
        machine.put(by_hand.NODE_FILE, machine.get(by_hand.NODE_FILE).replace(by_hand.HOME.encode(), b"."))
    assert hosts.site(hosts.adopt()) == []
    assert hosts.observe() == before


def test_the_section_for_ldap_is_kept_and_its_password_is_required(hosts: Hosts) -> None:
    machine = install_page(hosts, LdapsAuth="\r\n  Host: ldap.example.test\r\n  BindPassword: hunter2")
    inventory = hosts.adopt()
    assert "hunter2" not in inventory
    assert hosts.site(inventory) == ["secret-missing"]
    section = {"Host": "ldap.example.test", "BindPassword": "hunter2"}
    assert yaml.safe_load(inventory)["eventstore"]["vars"]["eventstore_database_options"] == {
        "LdapsAuth": {"Host": "ldap.example.test"}
    }
    assert hosts.site(inventory, eventstore_database_options={"LdapsAuth": section}) == []
    assert yaml.safe_load(machine.get(by_hand.NODE_FILE))["LdapsAuth"] == section


def test_a_stopped_manager_is_reported(hosts: Hosts) -> None:
    by_hand.install(machine := hosts.add(IPS[:1]), IPS[0], IPS)
    (stopped,) = search.find_servers(Direct(machine).host(), IPS[0], anywhere=True)["stopped"]
    assert stopped.startswith("the service es-cluster1 does not run its manager")


def test_an_argument_that_would_override_the_inventory_is_refused(hosts: Hosts) -> None:
    install_page(hosts)
    nodes = [{"name": "database", "arguments": ["--stats-period-sec", "60"], "options": {"StatsPeriodSec": 90}}]
    (problem, *_others), _plan, _looks = hosts.check(hosts.adopt(), eventstore_nodes=nodes)
    assert problem["text"] == "the argument --stats-period-sec overrides StatsPeriodSec with 60 in place of 90"


def test_options_are_kept_although_the_inventory_cannot_be_planned(hosts: Hosts) -> None:
    machine = install_page(hosts, StatsPeriodSec=60)
    registry.write(machine, registry.VARIABLES, {"EVENTSTORE_LOG": "logs"})
    inventory = hosts.adopt()
    assert hosts.site(inventory) == ["wrong-value"]
    assert "eventstore_log_dir is 'logs', not an absolute path" in inventory
    own = yaml.safe_load(inventory)["eventstore"]["hosts"].values()
    assert [host["eventstore_database_options"]["StatsPeriodSec"] for host in own] == [60] * 3


def test_no_advice_leads_from_managers_to_take_over(hosts: Hosts) -> None:
    install_page(hosts)
    inventory = hosts.adopt()
    problems = hosts.check(inventory, eventstore_cluster_mode="nodes")[0]
    assert {problem["hint"].partition(".")[0] for problem in problems} == {"Remove eventstore_cluster_mode"}
    hosts.machines["node1"].remove(f"{by_hand.HOME}\\{software.NAMES[1]}")
    (problem,) = hosts.check(inventory)[0]
    assert (problem["code"], "eventstore_cluster_mode" in problem["hint"]) == ("no-manager", False)


def test_the_version_of_a_program_outside_the_root_is_known(hosts: Hosts) -> None:
    install_page(hosts)
    problems = hosts.check(hosts.adopt(), eventstore_version="3.9.4")[0]
    assert "es-cluster1 last ran 3.4.0, but eventstore_version is 3.9.4" in [problem["text"] for problem in problems]


def test_reservations_that_only_local_service_has_go_to_the_account_of_the_service(hosts: Hosts) -> None:
    machine = install_page(hosts)
    services.change(machine, by_hand.NAME, account="EXAMPLE\\es-service")
    assert hosts.site(hosts.adopt()) == []
    assert hand_made.observe(machine)["may listen"] == [True] * 4


def test_an_account_of_the_operator_may_run_a_new_version(hosts: Hosts) -> None:
    machine, home = hosts.add(IPS[:1]), "c:\\EventStore\\3.9.4"
    machine.make_directory(f"{home}\\logs")
    ((name, sid),) = hand_made.ACCOUNTS.items()
    assert [account.open_software(Direct(machine).host(), name, home) for _run in range(2)] == [True, False]
    assert f"{rights.MASKS['RX']};;;{sid})" in rights.of(machine, home)
    assert f"{rights.MASKS['M']};;;{sid})" in rights.of(machine, f"{home}\\logs")


def test_an_old_inventory_is_refused_after_the_upgrade_to_nodes_without_managers(hosts: Hosts) -> None:
    machine, program = install_page(hosts), "c:\\EventStore\\24.10.14\\EventStore.ClusterNode.exe"
    inventory, image = hosts.adopt(), f'"{program}" --config "{by_hand.NODE_FILE}"'
    machine.write("services", {})
    hosts._nodes.pop(machine.folder)
    services.install(machine, f"{by_hand.NAME}-database", image, "", by_hand.NODE_FILE)
    problems = [(problem["code"], problem["text"]) for problem in hosts.check(inventory)[0]]
    assert problems == [("other-version", "es-cluster1 last ran 24.10.14, but eventstore_version is 3.4.0")]


def test_another_certificate_needs_no_password(hosts: Hosts) -> None:
    install_page(hosts, CertificateFile="c:\\old.pfx", CertificatePassword="hunter2")
    inventory = hosts.adopt()
    for file, codes in (("C:/OLD.pfx", {"secret-missing"}), ("c:\\new.pfx", set())):
        problems = hosts.check(inventory, eventstore_database_options={"CertificateFile": file})[0]
        assert {problem["code"] for problem in problems} == codes


def test_adopt_refuses_nodes_that_share_a_file(hosts: Hosts) -> None:
    by_hand.install(machine := hosts.add(IPS[:1]), IPS[0], IPS[:1])
    ports = "--int-tcp-port 1212 --ext-tcp-port 1213 --int-http-port 2212 --ext-http-port 2213"
    second = f"# --config {by_hand.NODE_FILE.upper()} --db d:\\second {ports}\r\n"
    machine.put(by_hand.WATCHDOG_FILE, machine.get(by_hand.WATCHDOG_FILE) + second.encode())
    hosts.start()
    with pytest.raises(ServiceError, match="several nodes have this configuration file"):
        hosts.adopt()


def test_memdb_false_does_not_hide_that_no_database_is_open(hosts: Hosts) -> None:
    machine = install_page(hosts, MemDb="false")
    machine.put(by_hand.NODE_FILE, machine.get(by_hand.NODE_FILE).replace(b"es-data", b"es-dta"))
    assert "node1: no process has a database open in d:\\es-dta" in hosts.adopt()
