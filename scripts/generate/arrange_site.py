# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the front page, the sidebar's groups, the pictures and the changelog to the pages of antsibull-docs.

The manual links to source files, because a code host's preview cannot follow Sphinx's references. Here those links
are pointed at the built pages. ``scripts/generate/docs`` passes the directory of the pages.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

import yaml

DOCSITE = Path(__file__).resolve().parents[2] / "docs/docsite"


def convert_links(text: str) -> str:
    """Return a page whose links to other pages and to plugins lead to their HTML files.

    The site lacks the other files of the source, such as the examples, so a link to one becomes its path.
    """
    text = text.replace("<../../../CHANGELOG.md>", "<changelog.rst>")
    text = re.sub(r"`([^`<]+) <\.\./\.\./\.\./(?!plugins/)(\S+)>`__", r"\1 (``\2`` in the source)", text)
    text = re.sub(r"<([\w/-]+)\.rst(#[\w-]+)?>`__", r"<\1.html\2>`__", text)
    return re.sub(r"<\.\./\.\./\.\./plugins/(\w+?)s?/(\w+)\.py>`__", r"<../\2_\1.html>`__", text)


def format_group(title: str, pages: list[str]) -> str:
    """Return one group of the sidebar."""
    return f"\n.. toctree::\n   :hidden:\n   :caption: {title}\n\n" + "".join(f"   {page}\n" for page in pages)


def write_changelog(page: Path) -> None:
    """Write the changelog beside the manual's pages. Its links to them begin at the root of the source."""
    generate = [sys.executable, "-m", "antsibull_changelog", "generate", "--output-format", "rst", "--output"]
    subprocess.run([*generate, page.resolve()], cwd=DOCSITE.parents[1], check=True)
    text = page.read_text("utf-8").replace("<docs/docsite/rst/", "<")
    page.write_text(convert_links(text), "utf-8")


def arrange(pages: Path) -> None:
    shutil.copytree(DOCSITE / "images", pages / "images")
    (pages / "docsite").mkdir()
    for source in DOCSITE.glob("rst/*.rst"):
        (pages / "docsite" / source.name).write_text(convert_links(source.read_text("utf-8")), "utf-8")
    write_changelog(pages / "docsite/changelog.rst")

    front = convert_links((DOCSITE / "index.rst").read_text("utf-8").replace("<rst/", "<docsite/"))
    for section in yaml.safe_load((DOCSITE / "extra-docs.yml").read_text("utf-8"))["sections"]:
        front += format_group(section["title"], [f"docsite/{name}" for name in section["toctree"]])
    front += format_group("Plugins and roles", ["All plugins and roles <collection>"])
    front += format_group("Releases", ["Changelog <docsite/changelog>"])
    (pages / "index.rst").rename(pages / "collection.rst")
    (pages / "index.rst").write_text(front, "utf-8")


if __name__ == "__main__":
    arrange(Path(sys.argv[1]))
