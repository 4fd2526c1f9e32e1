# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup es_command: validate the options of a playbook."""

from __future__ import annotations

DOCUMENTATION = r"""
name: es_command
version_added: 2.4.0
short_description: Internal - Validate the options of a playbook
description:
  - Checks the variables of this run against the table of playbooks, without connecting to a host.
  - Private to this collection. It may change in any release.
options:
  _terms:
    description: The name of the playbook.
    type: str
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_raw:
  description: A dictionary with C(problems), the C(lost) hosts, and whether the playbook C(needs_all) hosts.
  type: dict
"""

import typing as t

from ansible.utils.display import Display

from ..module_utils.common.playbooks.hosts import parse_hosts
from ..module_utils.common.playbooks.table import get_rules
from ..module_utils.deploy.plan.group import VARIABLE as GROUP
from ..plugin_utils.common.command_line import read_command_line
from ..plugin_utils.common.playbook_options import Given, OptionLookup, check_options
from ..plugin_utils.deploy import ignored_variables


class LookupModule(OptionLookup):
    """The collection's lookup es_command."""

    def look_up(self, name: str, given: Given) -> object:
        problems = []
        for found in check_options(name, given, read_command_line()):
            if isinstance(found, str):
                Display().warning(found)
            else:
                problems.append(found.facts())
        groups = t.cast("dict[str, list[str]]", given.resolve("groups") or {})
        hosts = groups.get(str(given.resolve(GROUP) or "eventstore"), [])
        accepted = given.resolve("upgrade_accept")
        problems += ignored_variables.check_playbook(name, hosts, t.cast("t.Any", given.hosts), accepted)
        rules = get_rules(name)
        if "lost" in rules.options:
            lost = [] if problems else given.read("lost")
        else:  # es_lost refuses these: the playbook would work on hosts that the operator wants left out
            named = parse_hosts(given.resolve("lost")) if "lost" in given.passed else []
            lost = [host for host in named if host in given.hosts]
        return {"problems": problems, "lost": lost, "needs_all": rules.needs_all}
