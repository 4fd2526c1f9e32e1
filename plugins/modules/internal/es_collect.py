#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_collect
short_description: Internal - Collect logs and diagnostics into one archive on the controller
version_added: 2.0.0
description:
  - Adds the logs of each host in the play, for one period, to a zip file on the controller. With O(all=true) also
    adds the configuration, kernel limits, free space, what the services have printed, the plan, and what all nodes
    answer over HTTP.
  - Masks the secrets of configuration files and processes everywhere, also in logs.
  - Reads the plan from the variable C(preflight_plan). Changes nothing on the host.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Also writes the file in check mode.}
  diff_mode: {support: none}
  platform:
    platforms: all
    details: From Windows hosts, logs, configuration files and the settings of the services.
options:
  path:
    description: The directory on the controller for the file.
    type: path
    required: true
  since:
    description: The start of the period, as a time in UTC such as V(2026-11-28 09:30), or how long ago, such as V(24h).
    type: str
    default: 24h
  before:
    description: The end of the period, in the same form. By default now.
    type: str
    default: ""
  limit:
    description: The maximum size of the logs from one host, in MiB. The newest logs are collected first.
    type: int
    default: 64
  all:
    description: Whether to collect more than logs.
    type: bool
    default: true
  user:
    description: A user of the group C($admins), for answers that need one.
    type: str
    default: admin
  password:
    description: The password of O(user). Without it, these answers are left out.
    type: str
  wanted:
    description: What to read on the host. Set by the action plugin.
    type: dict
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
files:
  description: How many files of the host are in the archive. If no host has one, there is no archive.
  returned: success
  type: int
archive:
  description: The zip file on the controller, the same one for all hosts of a play.
  returned: success
  type: str
  sample: /tmp/orders-20261128T101502.zip
"""

import base64
import gzip
import io
import tarfile
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.deploy import support_bundle
from ...module_utils.host.module import finish, require_yaml

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "path": {"type": "path", "required": True},
    "since": {"type": "str", "default": "24h"},
    "before": {"type": "str", "default": ""},
    "limit": {"type": "int", "default": 64},
    "all": {"type": "bool", "default": True},
    "user": {"type": "str", "default": "admin"},
    "password": {"type": "str", "no_log": True},
    "wanted": {"type": "dict"},
}


def gather(params: t.Mapping[str, t.Any]) -> bytes:
    """Return a compressed tar file. ``wanted``: logs, files, services, data, and the two ends of the time span."""
    wanted, budget = params["wanted"], params["limit"] * 2**20
    span = support_bundle.Span(float(wanted["since"]), float(wanted["until"]))
    sources = [support_bundle.collect_logs(wanted["logs"], span, budget)]
    if params["all"]:
        sources += [
            support_bundle.collect_configuration(wanted["files"]),
            support_bundle.collect_machine([*wanted["data"], *wanted["logs"]], wanted["files"]),
            support_bundle.collect_journal(wanted["services"], span, budget),
        ]
    hidden = support_bundle.secrets(wanted["files"])
    target = io.BytesIO()
    with gzip.open(target, "wb") as packed, tarfile.open(fileobj=packed, mode="w") as archive:
        for source in sources:
            for name, text in source:
                data = support_bundle.mask_values(text, hidden)
                member = tarfile.TarInfo(name.lstrip("/"))
                member.size = len(data)
                archive.addfile(member, io.BytesIO(data))
    return target.getvalue()


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    require_yaml(module)
    finish(module, lambda: {"changed": False, "content": base64.b64encode(gather(module.params)).decode()})


if __name__ == "__main__":
    main()
