# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of options that modules import, from options.yml; --check compares it with what is there."""

from __future__ import annotations

import json
import sys
import textwrap
from pathlib import Path

import yaml

DATA = Path(__file__).with_suffix(".yml")
TABLE = DATA.parents[2] / "plugins/module_utils/config/node_options_generated.py"

TEXT = '''\
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every option that database nodes have or had: the arguments of ``Option``. From scripts/generate/options.yml.

It is JSON, as a table in Python takes several times as long to load, which each task does.
"""

from __future__ import annotations

import json

OPTIONS = json.loads("""[
{options}
]""")

# Keys of a file with settings below them, by the version that brought them.
SECTIONS = json.loads("""{{
{sections}
}}""")
'''


def _option(name: str, type: str, default: object, since: str, **more: object) -> str:
    return json.dumps([name, type, default, {**({} if since == "3.4.0" else {"since": since}), **more}])


def _lines(rows: list[str]) -> str:
    """One row a line, or a few where it is long."""
    wrapped = (textwrap.fill(row, 119, subsequent_indent="  ", break_on_hyphens=False) for row in rows)
    return ",\n".join(wrapped)


def table() -> str:
    """The module's text."""
    groups = yaml.safe_load(DATA.read_text(encoding="utf-8"))
    sections = [f"{json.dumps(since)}: {json.dumps(names)}" for since, names in groups.pop("Sections").items()]
    options = [_option(name, **facts) for group in groups.values() for name, facts in group.items()]
    return TEXT.format(options=_lines(options), sections=_lines(sections))


def main() -> int:
    if sys.argv[1:] != ["--check"]:
        TABLE.write_text(table(), encoding="utf-8")
    elif TABLE.read_text(encoding="utf-8") != table():
        print(f"{TABLE.name} is not what {DATA.name} says: run python scripts/generate/options.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
