# SPDX-License-Identifier: GPL-3.0-or-later
# Installs the newest release of a series with Chocolatey, which only unpacks it: install_package.ps1 -Name kurrentdb -Series '26.1'
param(
    [Parameter(Mandatory = $true)] [string] $Name,
    [Parameter(Mandatory = $true)] [ValidatePattern('^\d+\.\d+$')] [string] $Series,
    [string] $Source = 'chocolatey'
)

$ErrorActionPreference = 'Stop'
Set-StrictMode -Version Latest

# Each line is NAME|VERSION. Chocolatey can exit with 2 if it finds nothing.
$lines = @(choco search $Name --exact --all-versions --limit-output --source $Source)
$pattern = '^' + [regex]::Escape("$Name|$Series") + '\.\d+$'
$releases = @($lines -match $pattern | ForEach-Object { [version] $_.Split('|')[1] } | Sort-Object)
if ($releases.Count -eq 0) {
    throw "Expected a release of $Name $Series in $Source. choco search exited with $LASTEXITCODE and printed: $($lines -join ', ')"
}

$newest = $releases[-1].ToString()
choco install $Name --version $newest --source $Source --yes --no-progress
if ($LASTEXITCODE -ne 0) {
    throw "choco install $Name $newest exited with $LASTEXITCODE."
}
