# SPDX-License-Identifier: GPL-3.0-or-later
# Makes a runner of public CI a managed host: a local administrator with a random password, and WinRM with its default settings.
# Nothing is undone, so this is only for a machine that is thrown away. The password goes to a file, and to no output or command line.
param([Parameter(Mandatory = $true)] [string] $PasswordFile)

$ErrorActionPreference = 'Stop'
if ($env:RUNNER_ENVIRONMENT -ne 'github-hosted') {
    throw "Expected RUNNER_ENVIRONMENT=github-hosted, got '$env:RUNNER_ENVIRONMENT'. Nothing was changed. Run this only on a runner that is thrown away."
}

$user = 'deployer' # USER in job.py
$random = New-Object byte[] 24
[Security.Cryptography.RandomNumberGenerator]::Create().GetBytes($random)
# The prefix has the four kinds of characters that the password policy asks for.
$password = 'Es1-' + [BitConverter]::ToString($random).Replace('-', '')
[IO.File]::WriteAllText($PasswordFile, $password)
# Not by ConvertTo-SecureString: module logging records the arguments of cmdlets.
$secret = New-Object Security.SecureString
foreach ($character in $password.ToCharArray()) {
    $secret.AppendChar($character)
}
$null = New-LocalUser -Name $user -Password $secret -PasswordNeverExpires
Add-LocalGroupMember -SID 'S-1-5-32-544' -Member $user

$null = Enable-PSRemoting -Force -SkipNetworkProfileCheck
# Without it, the remote session of a local administrator is not elevated.
$policies = 'HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\Policies\System'
$null = New-ItemProperty -Path $policies -Name 'LocalAccountTokenFilterPolicy' -Value 1 -PropertyType DWord -Force

# The servers take this option only from the environment. KurrentDB reads this prefix, too.
[Environment]::SetEnvironmentVariable('EVENTSTORE_TELEMETRY_OPTOUT', 'true', 'Machine')

# Windows repeats a refused connection every 0.5 s (KB 175523), also for WSL 1. With 4 repetitions, a node that is down looks like
# one that does not answer within 2 s, which a controller on Linux never sees. 2 is the least that netsh takes.
netsh.exe interface tcp set global maxsynretransmissions=2
if ($LASTEXITCODE -ne 0) {
    throw "netsh exited with $LASTEXITCODE."
}
