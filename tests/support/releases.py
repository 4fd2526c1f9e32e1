# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of earlier releases, from the history of the clone."""

from __future__ import annotations

import io
import subprocess
import tarfile
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
COMMITS = {
    "1.0.0": "6a90b64",
    "2.0.0": "ddf2cb3",
    "2.1.0-dev": "7969b57d",
    "2.2.0": "323a8cc6",
    "2.3.0": "82760d5f",
    "2.4.0": "d3839ff5",
    "2.5.0": "8080ea8c",
    "2.6.0": "57f2f48e",
    "2.7.0": "38655968",
    "2.8.0": "c9d26eb4",
    "2.9.0": "b0934dbd",
    "2.10.0": "876b5989",
    "2.11.0": "d4c8bd11",
    "2.12.0": "2965c02c",
    "3.0.0": "98b6bb1c",
    "4.0.0": "32dc2262",
}
_PARTS = ("es_manager", "galaxy.yml", "meta", "playbooks", "plugins", "roles")


def read_files(release: str, *folders: str) -> dict[str, bytes]:
    """Return the files below these folders by path. Skip the test in a clone without that history."""
    command = ["git", "archive", COMMITS.get(release, release), *folders]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
    if done.returncode:
        pytest.skip(f"needs the commit of release {release}: git fetch --unshallow")
    files = {}
    with tarfile.open(fileobj=io.BytesIO(done.stdout)) as archive:
        for member in archive:
            if member.isfile() and (stream := archive.extractfile(member)):
                files[member.name] = stream.read()
    return files


def write_files(release: str, target: Path, *folders: str) -> None:
    """Write the files below these folders into a directory."""
    for name, content in read_files(release, *folders).items():
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (target / name).write_bytes(content)


def list_parts(release: str) -> list[str]:
    """Return the files and folders that make up the collection of a release."""
    command = ["git", "ls-tree", "--name-only", COMMITS.get(release, release), *_PARTS]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    return done.stdout.split() or list(_PARTS)  # read_files says why there are none


def write_collection(release: str, collections: Path) -> None:
    """Install the collection of a release in a directory of ANSIBLE_COLLECTIONS_PATH."""
    write_files(release, collections / "ansible_collections/eventstore/cluster", *list_parts(release))
