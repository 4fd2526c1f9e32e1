# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup es_planned: the plan that a step has made."""

from __future__ import annotations

DOCUMENTATION = r"""
name: es_planned
version_added: 3.0.0
short_description: Internal - Return the plan that the last step has made
description:
  - A plan holds secrets, so M(eventstore.cluster.es_step) does not return it, but leaves it in memory for this lookup.
  - Private to this collection. It may change in any release.
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_raw:
  description: The plan, as P(eventstore.cluster.es_plan#filter) returns it.
  type: dict
"""

import typing as t

from ansible.plugins.lookup import LookupBase

from ..plugin_utils.common import handed_plan


class LookupModule(LookupBase):
    """The collection's lookup es_planned."""

    def run(self, terms: list[t.Any], variables: t.Any = None, **_options: t.Any) -> list[t.Any]:
        del terms, variables
        return [handed_plan.take()]
