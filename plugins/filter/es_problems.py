# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_problems: format problems as text."""

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import ProblemFacts, format_problem_lines

DOCUMENTATION = r"""
name: es_problems
version_added: 1.0.0
short_description: Format problems as text
description:
  - Formats the C(problems) of the filter P(eventstore.cluster.es_plan#filter) or of
    M(eventstore.cluster.es_gossip_facts). Each problem gets one line, which says where it is and what to do.
  - The text is for people, and its wording can change. In a condition, use the C(code) of a problem.
options:
  _input:
    description: The problems, each with C(code), C(text), C(hint) and, unless the text names the place, C(where).
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Stop if the cluster has problems
  ansible.builtin.fail:
    msg: "{{ es_gossip.problems | eventstore.cluster.es_problems }}"
  when: es_gossip.problems | length > 0
"""

RETURN = r"""
_value:
  description: The text.
  type: str
"""


def es_problems(problems: t.Sequence[ProblemFacts]) -> str:
    """Format problems as text, each once."""
    return "\n".join(format_problem_lines(problems))


class FilterModule:
    """The collection's filter es_problems."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_problems": es_problems}
