# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Prometheus, set up as the guide says, watches a cluster that runs."""

from __future__ import annotations

import json
import shutil
import subprocess
import typing as t
import urllib.parse
from pathlib import Path

import pytest

from tests.support.lab_site import ROOT, Site, curl, wait_for

PROMETHEUS = shutil.which("prometheus")
ADDRESS = "127.0.67.1:9090"
CONFIG = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: eventstore
    file_sd_configs: [{files: [eventstore-*.json]}]
"""


def ask(path: str) -> t.Any:
    """None until Prometheus has started."""
    status, body = curl(f"http://{ADDRESS}/api/v1/{path}")
    return json.loads(body)["data"] if status == 200 else None


def values(expression: str) -> list[str]:
    """What the expression gives now, one value for each series."""
    found = ask(f"query?query={urllib.parse.quote(expression)}")
    return [each["value"][1] for each in found["result"]] if found else []


def list_summaries() -> list[str]:
    """Return the summaries of the alerts that fire or are pending."""
    return [alert["annotations"]["summary"] for alert in ask("alerts")["alerts"]]


@pytest.mark.slow  # unit/module_utils/test_metrics.py
@pytest.mark.skipif(not PROMETHEUS, reason="Prometheus is not installed (Debian's package prometheus)")
def test_prometheus_sees_the_cluster_and_a_node_that_does_not_run(cluster: Site, tmp_path: Path) -> None:
    (tmp_path / "prometheus.yml").write_text(CONFIG)
    shutil.copy(ROOT / "examples/prometheus/alerts.yml", tmp_path)
    cluster.done("examples/prometheus/targets.yml", "-e", f"targets_file={tmp_path}/eventstore-lab.json")
    options = [f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/db"]
    command = [str(PROMETHEUS), *options, f"--web.listen-address={ADDRESS}"]
    with open(tmp_path / "log", "w") as log, subprocess.Popen(command, stdout=log, stderr=log) as running:
        try:
            wait_for(lambda: values("eventstore_cluster_has_quorum") == ["1"] * 3)
            assert values('up{job="eventstore"}') == ["1"] * 3
            assert values("sum(eventstore_cluster_masters)") == ["3"]  # each machine sees one
            rules = [rule for group in ask("rules")["groups"] for rule in group["rules"]]
            assert {rule["health"] for rule in rules} == {"ok"}, rules
            wait_for(lambda: list_summaries() == ["The cluster has never been backed up"])
            cluster.done("playbooks/backup.yml", "-e", f"eventstore_backup_dir={tmp_path}/backups")
            wait_for(lambda: list_summaries() == ["No backup has ever been verified"])
            cluster.manager("node3").suspend()
            cluster.node("node3").kill()
            wait_for(lambda: "EventStoreNodeDead" in {each["labels"]["alertname"] for each in ask("alerts")["alerts"]})
        finally:
            cluster.manager("node3").resume()
            running.terminate()
