# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys of the registry below HKLM, other than the values that sc.exe sets. registry.json: {key: {name: value}}."""

from __future__ import annotations

import typing as t

from tests.doubles.windows.machine import Machine, NotUnderstood, Refused

SERVICES = "system\\currentcontrolset\\services\\"
VARIABLES = "system\\currentcontrolset\\control\\session manager\\environment"  # every service gets them


def read(machine: Machine, key: str) -> dict[str, t.Any]:
    return dict(machine.read("registry").get(key.lower(), {}))


def write(machine: Machine, key: str, values: dict[str, t.Any]) -> None:
    machine.write("registry", {**machine.read("registry"), key.lower(): {**read(machine, key), **values}})


def remove_service(machine: Machine, name: str) -> None:
    below = f"{SERVICES}{name.lower()}\\"
    stored = machine.read("registry")
    machine.write("registry", {key: values for key, values in stored.items() if not f"{key}\\".startswith(below)})


def set_value(machine: Machine, path: str, name: str, value: t.Any, kind: str) -> None:
    """As Registry.SetValue, which creates the key."""
    if not path.startswith("HKEY_LOCAL_MACHINE\\") or {"String": str, "DWord": int}.get(kind) is not type(value):
        raise NotUnderstood(f"Registry.SetValue {path} {name} {value!r} {kind}")
    if not machine.setting("elevated"):
        raise Refused("Access to the registry key is denied.", 5)
    machine.note("ran", {"program": "Registry.SetValue", "arguments": [path, name], "code": 0})
    write(machine, path.partition("\\")[2], {name: value})


def _find_key(given: dict[str, t.Any]) -> str:
    if set(given) != {"literalpath"} or not given["literalpath"].startswith("HKLM:\\"):
        raise NotUnderstood(f"a key of the registry: {given}")
    return str(given["literalpath"].removeprefix("HKLM:\\").lower())


def _list_keys(machine: Machine) -> dict[str, dict[str, t.Any]]:
    """All keys, also those of the services, of which the account is known."""
    keys = machine.read("registry")
    for name, service in machine.read("services").items():
        keys.setdefault(SERVICES + name.lower(), {})["ObjectName"] = service["account"]
    return keys


def _get_item(machine: Machine, given: dict[str, t.Any]) -> dict[str, t.Any]:
    values = _list_keys(machine)[_find_key(given)]
    return {"getvaluenames": lambda: list(values), "getvalue": values.get}


CMDLETS: dict[str, t.Callable[..., t.Any]] = {
    "test-path": lambda machine, given: _find_key(given) in _list_keys(machine),
    "get-item": _get_item,
}
