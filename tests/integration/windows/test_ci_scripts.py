# SPDX-License-Identifier: GPL-3.0-or-later
"""The PowerShell scripts of the job on Windows, in PowerShell 7. Functions stand in for what only Windows has."""

from __future__ import annotations

import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

SCRIPTS = pathlib.Path(__file__).parents[3] / "scripts/windows"
OWN = pathlib.Path(sys.executable).parents[1] / "powershell/bin"
PWSH = shutil.which("pwsh", path=f"{OWN}{os.pathsep}{os.environ['PATH']}")

pytestmark = [
    pytest.mark.slow,  # the public workflow runs both scripts
    pytest.mark.skipif(not PWSH, reason="PowerShell is missing; scripts/venv dev installs it with micromamba"),
]

# Each prints its arguments, as a transcript would.
WINDOWS = """
function New-LocalUser($Name, $Password, [switch] $PasswordNeverExpires) {
  Write-Host "user $Name"
  [IO.File]::WriteAllText('given', (New-Object Net.NetworkCredential('', [securestring] $Password)).Password)
}
function Add-LocalGroupMember { Write-Host "group $args" }
function Enable-PSRemoting { Write-Host "remoting $args" }
function New-ItemProperty { Write-Host "registry $args" }
function netsh.exe { Write-Host "netsh $args"; $global:LASTEXITCODE = 0 }
"""
CHOCO = """
function choco {
  $global:LASTEXITCODE = 0
  if ($args[0] -ne 'search') { "choco $args"; $global:LASTEXITCODE = $code; return }
  '24.10.9', '24.10.14', '24.10.15-rc1', '24.1.20', '25.0.0' | ForEach-Object { "eventstoredb-ee|$_" }
}
"""


def run(folder: pathlib.Path, text: str, **variables: str) -> subprocess.CompletedProcess[str]:
    environment = {"HOME": str(folder), "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "NO_COLOR": "1", **variables}
    environment |= {"PATH": os.environ["PATH"], "POWERSHELL_TELEMETRY_OPTOUT": "1", "POWERSHELL_UPDATECHECK": "Off"}
    caught = f"try {{ {text} }} catch {{ Write-Host $_.Exception.Message; exit 1 }}"
    command = [str(PWSH), "-NoProfile", "-NonInteractive", "-Command", caught]
    return subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, timeout=120, check=False
    )


def test_the_administrator_gets_a_random_password_that_is_not_printed(tmp_path: pathlib.Path) -> None:
    calls = [f"& '{SCRIPTS}/prepare.ps1' -PasswordFile {name}" for name in ("first", "second")]
    done = run(tmp_path, WINDOWS + "; ".join(calls), RUNNER_ENVIRONMENT="github-hosted")
    assert (done.returncode, done.stderr) == (0, ""), done.stdout
    first, second, given = ((tmp_path / name).read_text() for name in ("first", "second", "given"))
    assert re.fullmatch("Es1-[0-9A-F]{48}", given)
    assert first != second == given
    assert "user deployer\ngroup -SID S-1-5-32-544 -Member deployer\n" in done.stdout
    assert "Es1-" not in done.stdout


def test_no_other_machine_gets_an_administrator(tmp_path: pathlib.Path) -> None:
    done = run(tmp_path, f"{WINDOWS}& '{SCRIPTS}/prepare.ps1' -PasswordFile first", RUNNER_ENVIRONMENT="self-hosted")
    assert done.returncode == 1
    assert done.stdout.startswith("Expected RUNNER_ENVIRONMENT=github-hosted, got 'self-hosted'. Nothing was changed.")
    assert not (tmp_path / "first").exists()


@pytest.mark.parametrize(
    ("series", "install_code", "code", "printed"),
    [
        ("24.10", 0, 0, "choco install eventstoredb-ee --version 24.10.14 --source feed --yes"),
        ("24.10", 1, 1, "choco install eventstoredb-ee 24.10.14 exited with 1."),
        ("26.1", 0, 1, "Expected a release of eventstoredb-ee 26.1 in feed."),
    ],
)
def test_the_newest_release_of_a_series_is_installed(
    tmp_path: pathlib.Path, series: str, install_code: int, code: int, printed: str
) -> None:
    call = f"& '{SCRIPTS}/install_package.ps1' -Name eventstoredb-ee -Series '{series}' -Source feed"
    done = run(tmp_path, f"$code = {install_code}{CHOCO}{call}")
    assert (done.returncode, done.stderr) == (code, "")
    assert printed in done.stdout
