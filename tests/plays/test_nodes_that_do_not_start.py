# SPDX-License-Identifier: GPL-3.0-or-later
"""Why no node starts is known to the managers alone, and is told by the play."""

from __future__ import annotations

import re
import time

from tests.support.lab_site import HOSTS, Site, has_full_cluster, lose_power, wait_for


def test_start_tells_what_the_managers_say_of_nodes_that_end_again_and_again(cluster: Site) -> None:
    lose_power(cluster, *HOSTS)
    for host in HOSTS:
        (cluster.lab / host / "data/lab-refuses").write_text("3.4.0")
    began = time.monotonic()
    done = cluster.play("playbooks/start.yml")
    took_s = time.monotonic() - began
    status = " ".join(cluster.play("playbooks/status.yml").stdout.split())
    for host in HOSTS:
        (cluster.lab / host / "data/lab-refuses").unlink()
        assert re.search(rf"- not-running: \S*{host}/database\S* it exited after", status), status
    said = " ".join(done.stdout.split())
    assert done.returncode == 2, said
    assert "node database exited after" in said
    assert "lab-refuses says that 3.4.0 cannot read this database" in said
    assert took_s < 60  # nobody waits for a quorum that cannot come
    wait_for(lambda: has_full_cluster(cluster.net))
