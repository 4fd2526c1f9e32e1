# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks that need only one node, and the roles, on the cluster that users get. The tests share that node."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import typing as t
import uuid
import zipfile
from pathlib import Path

import pytest
import yaml

from tests.doubles.corruption import read_position
from tests.plays.default_cluster import ATOMPUB, SHOP_PASSWORD, Cluster, Project

pytestmark = pytest.mark.slow  # CI runs it before all other slow tests
HOST, CONFIRMED = "orders1", ("-e", "stop_cluster=orders")


@pytest.fixture(scope="module")
def orders(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Cluster]:
    with contextlib.ExitStack() as stack:
        project = Project(tmp_path_factory.mktemp("node"), stack)
        fetched = str(project.folder / "fetched")
        yield Cluster(project, "orders", "127.1.71", "24.10.14", eventstore_backup_fetch=fetched, **ATOMPUB)


@pytest.fixture
def site(orders: Cluster) -> t.Iterator[Cluster]:
    """The running node. Whatever a test does, it must end with the same secrets and pass ``check``."""
    if not orders.list_processes(HOST):
        orders.play("site")
    orders.write()
    login = orders.login
    yield orders
    orders.probe = None
    orders.check()
    assert orders.login == login


def back_up(site: Cluster) -> str:
    site.play("backup")
    return find_newest_backup(site)


def find_newest_backup(site: Cluster) -> str:
    return max(site.locate(HOST).glob("backups/orders/*/backup.json"), key=os.path.getmtime).parent.name


def read_options(site: Cluster) -> dict[str, object]:
    return dict(yaml.safe_load((site.locate(HOST) / "config/database.yaml").read_text()))


def test_site_deploys_a_closed_node(orders: Cluster) -> None:
    orders.rehearse("site")
    orders.check()


def test_the_playbooks_that_only_read_report_on_the_node(site: Cluster) -> None:
    work = site.project.work
    assert "24.10.14" in site.observe("status")
    assert f"{HOST}/database" in site.observe("drift")
    assert "26.1.0" in site.observe("upgrade_plan", "-e", "upgrade_to=26.1.0")
    assert f"{HOST}/database" in site.observe("verify_data")
    site.observe("inspect", "-e", f"stream=orders export={work}/orders.jsonl")
    assert [json.loads(line)["id"] for line in (work / "orders.jsonl").read_text().splitlines()] == site.events
    site.observe("render", "-e", "render_directory=rendered")
    assert yaml.safe_load((work / f"rendered/{HOST}/database.yaml").read_text()) == read_options(site)


def test_logs_and_a_bundle_are_collected_without_a_secret(site: Cluster) -> None:
    folders = [site.project.work / name for name in ("logs", "bundle")]
    for folder in folders:
        folder.mkdir()
    site.observe("fetch_logs", "-e", f"support_directory={folders[0]}")
    site.observe("support_bundle", "-e", f"support_directory={folders[1]}")
    for folder in folders:
        (path,) = folder.glob("*.zip")
        with zipfile.ZipFile(path) as archive:
            files = {name: archive.read(name).decode() for name in archive.namelist()}
        assert any("-cluster-node/log" in name and text for name, text in files.items())
        secrets = (site.login.partition(":")[2], SHOP_PASSWORD, "PRIVATE KEY-----")
        assert [name for name, text in files.items() if any(secret in text for secret in secrets)] == []


def test_users_and_definitions_are_created(site: Cluster) -> None:
    def give(**variables: object) -> tuple[str, str]:
        return "-e", json.dumps(variables)

    site.rehearse("users", *give(eventstore_users=[{"name": "audit", "password": "of-audit"}]))
    assert site.ask(HOST, "/users/$current", login="audit:of-audit")[0] == 200
    site.rehearse(
        "definitions",
        *give(
            eventstore_users=[{"name": "audit", "state": "absent"}],
            eventstore_subscriptions=[{"stream": "orders", "group": "billing"}],
        ),
    )
    assert site.ask(HOST, "/users/$current", login="audit:of-audit")[0] == 401
    assert site.ask(HOST, "/subscriptions/orders/billing/info")[0] == 200


def test_apply_creates_the_user_and_the_subscription_of_a_merge(site: Cluster) -> None:
    merge = {
        "eventstore_users": [*site.variables["eventstore_users"], {"name": "mail", "password": "of-mail"}],
        "eventstore_subscriptions": [{"stream": "orders", "group": "mail"}],
    }
    assert "after site, definitions" in site.rehearse("apply", "-e", json.dumps(merge))
    assert site.ask(HOST, "/users/$current", login="mail:of-mail")[0] == 200
    assert site.ask(HOST, "/subscriptions/orders/mail", "-X", "DELETE")[0] == 200


def test_parked_messages_are_replayed(site: Cluster) -> None:
    def describe_group(**state: object) -> t.Any:
        return json.loads(site.ask(HOST, "/lab/subscriptions/invoices/mail", "-X", "PUT", "-d", json.dumps(state))[1])

    describe_group(end_parked=3, connected=True)
    site.probe = lambda: describe_group()["processed"]
    site.rehearse("replay_parked", "-e", "replay_stream=invoices replay_group=mail")
    assert site.probe() == [0, 1, 2]
    assert site.ask(HOST, "/subscriptions/invoices/mail", "-X", "DELETE")[0] == 200


def test_a_backup_is_made_verified_exported_and_imported(site: Cluster) -> None:
    site.rehearse("backup")
    name = find_newest_backup(site)
    end = read_position(site.locate(HOST) / "backups/orders" / name / "db/writer.chk")
    assert name in site.observe("backups")
    assert name in site.rehearse("backup_verify")

    exported = site.locate(HOST) / "exported"
    site.rehearse("backup_export", "-e", f"export_path={exported} backup_name={name}", "--limit", HOST)
    assert read_position(exported / "writer.chk") == end
    assert uuid.UUID(site.events[-1]).bytes_le in b"".join(map(Path.read_bytes, exported.glob("chunk-*")))

    elsewhere = site.locate(HOST) / "imported"
    site.rehearse("backup_import", "-e", f"import_path={exported} eventstore_backup_dir={elsewhere}", "--limit", HOST)
    (imported,) = elsewhere.glob("orders/[!.]*")
    assert read_position(imported / "db/writer.chk") == end


def test_a_restore_drops_the_later_events_and_applies_the_users_of_the_inventory(site: Cluster) -> None:
    name = back_up(site)
    site.write()
    users = [*site.variables["eventstore_users"], {"name": "late", "password": "of-late"}]
    site.rehearse("restore", "-e", f"backup_name={name}", "-e", json.dumps({"eventstore_users": users}), *CONFIRMED)
    site.events.pop()
    assert site.ask(HOST, "/users/$current", login="late:of-late")[0] == 200


def test_a_cluster_of_the_roles_becomes_a_clone_and_keeps_its_own_login(site: Cluster) -> None:
    same = {name: site.variables[name] for name in ("eventstore_backup_fetch", *ATOMPUB)}
    version = site.variables["eventstore_version"]
    staging = Cluster(site.project, "staging", "127.1.72", version, eventstore_clone_of="orders", **same)
    staging.apply_roles("preflight", "distribution", "certificates", "database", "quorum")
    staging.check()
    login, name = staging.login, back_up(site)
    given = {"backup_name": name, "stop_cluster": "staging", "clone_password": site.login.partition(":")[2]}
    staging.rehearse("clone", "-e", json.dumps(given))
    staging.events = list(site.events)
    staging.check()
    assert (staging.login, staging.ask("staging1", "/users/$current", login=site.login)[0]) == (login, 401)

    staging.rehearse("remove", "-e", "stop_cluster=staging database_remove_data=staging")
    assert not staging.list_processes("staging1")
    left = [path for part in ("config", "data", "software") for path in staging.locate("staging1").glob(f"{part}/**/*")]
    assert [path for path in left if path.is_file() and not path.name.endswith(("~", ".crt"))] == []


def test_old_events_and_logs_are_removed(site: Cluster) -> None:
    site.rehearse("scavenge")
    assert "Success" in site.ask(HOST, "/admin/scavenge/last")[1]

    day = site.locate(HOST) / "log/2020-01-01"
    day.mkdir()
    (day / "n-cluster-node.log").touch()
    os.utime(day, (0, 0))
    site.rehearse("clean_logs")
    assert not day.exists()


def test_the_roles_change_an_option_and_a_restart_applies_it(site: Cluster) -> None:
    options = site.variables["eventstore_database_options"] = {**site.variables["eventstore_database_options"]}
    pid = site.find_node(HOST).pid
    options["StatsPeriodSec"] = 61
    site.apply_roles("deploy")
    assert read_options(site)["StatsPeriodSec"] == 61
    options["StatsPeriodSec"] = 62
    site.apply_roles("services")
    assert (read_options(site)["StatsPeriodSec"], site.find_node(HOST).pid) == (62, pid)
    site.rehearse("rolling_restart", *CONFIRMED)
    running = {each["name"]: each["value"] for each in json.loads(site.ask(HOST, "/info/options")[1])}
    assert running["StatsPeriodSec"] == "62"


def test_the_node_is_stopped_and_started(site: Cluster) -> None:
    site.rehearse("stop", *CONFIRMED)
    assert not site.list_processes(HOST)
    site.rehearse("start")


def test_the_data_move_to_another_directory(site: Cluster) -> None:
    site.variables["eventstore_data_dir"] = str(site.locate(HOST) / "larger")
    site.rehearse("move_data", *CONFIRMED)
    shutil.rmtree(site.locate(HOST) / "data")


def test_the_node_is_upgraded(site: Cluster) -> None:
    site.choose_version("26.0.4")
    site.rehearse("rolling_upgrade", "-e", "upgrade_accept=26.0.4", *CONFIRMED)
    assert site.read_info(HOST)["dbVersion"].startswith("26.0.4")


def test_the_secrets_are_rotated(orders: Cluster) -> None:
    if not orders.list_processes(HOST):
        orders.play("site")
    former = orders.login
    assert "rolling_all=orders -e stop_cluster=orders" in orders.rehearse("rotate_secrets")
    assert orders.ask(HOST, "/users/$current", login=former)[0] == 401
    orders.play("rolling_restart", "-e", "rolling_all=orders", *CONFIRMED)
    orders.check()


def test_the_operator_replaces_the_generated_ca_without_a_restart(site: Cluster) -> None:
    folder, pid = site.project.folder / "authority", site.find_node(HOST).pid
    (folder / "ca").mkdir(parents=True)
    shutil.copy(site.locate(HOST) / "config/certs/ca/ca.crt", folder / "ca")
    site.variables["eventstore_certificates"] = str(folder)
    site.rehearse("certificates", "-e", "new_ca=true")
    site.rehearse("renew_certificates")
    assert site.ask(HOST, "/info", "--cacert", str(folder / "ca/ca.crt"))[0] == 200
    assert site.find_node(HOST).pid == pid


def test_a_node_of_the_role_manager_is_upgraded_and_migrates_to_a_new_cluster(orders: Cluster) -> None:
    old = Cluster(orders.project, "old", "127.1.73", "3.4.0")
    old.apply_roles("preflight", "distribution", "manager", "quorum")
    old.check()
    assert "es-manager.pyz" in " ".join(old.find_node("old1").parent().cmdline())

    old.choose_version("4.0.3")
    old.rehearse("full_stop_upgrade", "-e", "upgrade_shortest=true upgrade_accept=4.0.3 stop_cluster=old")
    assert old.read_info("old1")["esVersion"].startswith("4.0.3")
    old.check()

    new = Cluster(orders.project, "new", "127.1.74", "26.0.4", eventstore_migrate_from="old", **ATOMPUB)
    new.play("site")
    new.rehearse("migrate", "-e", "stop_cluster=old")
    new.events = list(old.events)
    new.check()
    assert not old.list_processes("old1")
    # admin keeps the password that the old cluster's applications know, so the playbooks get a user of their own.
    assert (new.login.partition(":")[0], new.ask("new1", "/users/$current", login=old.login)[0]) == ("ansible", 200)
