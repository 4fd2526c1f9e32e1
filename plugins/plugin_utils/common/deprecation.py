# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Deprecates filters. An entry in meta/runtime.yml would warn in every play, as Ansible loads all filters at once."""

from __future__ import annotations

import functools
import typing as t

from ansible.utils.display import Display


def deprecate_filter(
    function: t.Callable[..., t.Any], advice: str = "Import the collection's playbooks instead of copying them"
) -> t.Callable[..., t.Any]:
    """Return the filter with a warning at each use."""

    @functools.wraps(function)
    def warn_and_call(*arguments: t.Any, **named: t.Any) -> t.Any:
        Display().deprecated(
            f"The filter {function.__name__} is deprecated. {advice}",
            version="4.0.0",
            collection_name="eventstore.cluster",
        )
        return function(*arguments, **named)

    return warn_and_call
