# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that makes a call on a host. ``plugin_utils/common/host_calls.py`` has it packed with the called file."""

from __future__ import annotations

import dataclasses
import typing as t

from ..common import meter, secret, transport
from . import calls
from .module import DiscreetModule, finish


def main() -> None:
    module = DiscreetModule(argument_spec={"call": {"type": "str", "no_log": True}}, supports_check_mode=True)

    def serve() -> dict[str, t.Any]:
        try:
            return calls.serve(module.params["call"], is_dry_run=module.check_mode)
        except Exception:
            module.hide(_find_secrets(transport.decode(module.params["call"])))  # a masked answer could not be read
            raise

    with meter.step(meter.WORKING):  # outside a step, the controller would see no progress
        finish(module, serve)


def _find_secrets(value: t.Any) -> t.Iterator[str]:
    """Yield the passwords at any depth of a call, and the secrets in a server's options, environment and arguments."""
    if dataclasses.is_dataclass(value):
        value = {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    elif hasattr(value, "_asdict"):
        value = value._asdict()
    if isinstance(value, (list, tuple)):
        for item in value:
            yield from _find_secrets(item)
    elif isinstance(value, dict):
        for name, item in value.items():
            if name in ("options", "environment") and isinstance(item, dict):
                yield from secret.collect_task_secrets({name: item})
            elif name == "arguments" and isinstance(item, (list, tuple)):
                yield from secret.collect_secrets(command=[*map(str, item)])
            elif str(name).endswith("password") and isinstance(item, str) and item:
                yield item
            else:
                yield from _find_secrets(item)
