# SPDX-License-Identifier: GPL-3.0-or-later
# Functions in the place of what wine 8 lacks. Each is defined before a script, and hides the program or cmdlet of its name.

# These ask or change wine's service control manager, by another way than on Windows.
function sc.exe {
  $verb, $name, $option, $value = $args
  $global:LASTEXITCODE = 0
  if ($verb -eq 'config' -and $option -eq 'obj=') { [Scm]::SetAccount($name, $value) }
  elseif ($verb -eq 'config') {
    [Scm]::SetStart($name, @{auto = 2; 'delayed-auto' = 2; demand = 3; disabled = 4}[$value])
  } elseif ($verb -notin 'failure', 'failureflag') {
    $printed = & "$env:SystemRoot\system32\sc.exe" @args
    if ($verb -eq 'query' -and -not $printed) { $global:LASTEXITCODE = 1060 }
    $printed
  }
}
function Invoke-CimMethod($Query, $MethodName, $Arguments, $ErrorAction) {
  [Scm]::SetCommandLine($Query.Split("'")[1], $Arguments.PathName)
  @{ReturnValue = 0}
}
function Get-CimInstance($ClassName, $Filter, $ErrorAction) {
  if ($ClassName -eq 'Win32_Service') { return @{ProcessId = [Scm]::GetProcessId($Filter.Split("'")[1])} }
  $key = 'HKEY_LOCAL_MACHINE\SYSTEM\CurrentControlSet\Services'
  foreach ($service in [ServiceProcess.ServiceController]::GetServices() | Where-Object Status -ne 'Stopped') {
    $line = [Microsoft.Win32.Registry]::GetValue("$key\$($service.ServiceName)", 'ImagePath', '')
    @{ProcessId = [Scm]::GetProcessId($service.ServiceName); ParentProcessId = 1; CommandLine = $line}
  }
}

# The ports are real, and their processes are not known.
function netstat.exe {
  $global:LASTEXITCODE = 0
  [Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().GetActiveTcpListeners() |
    ForEach-Object { "  TCP  $_  0.0.0.0:0  LISTENING  1" }
}

# These only answer: LOCAL SERVICE may do everything, and a task is a file that never runs.
function Get-Acl($LiteralPath, $ErrorAction) { @{Sddl = 'O:BAD:(A;OICI;FA;;;LS)'} }
function Register-ScheduledTask($TaskName, $Xml, [switch]$Force, $ErrorAction) {
  [IO.File]::WriteAllText("c:\$TaskName.xml", $Xml)
}
function schtasks.exe($Verb, $Option, $Name) {
  $global:LASTEXITCODE = [int](-not [IO.File]::Exists("c:\$Name.xml"))
  if ($Verb -eq '/Delete') { [IO.File]::Delete("c:\$Name.xml") }
  elseif (-not $global:LASTEXITCODE) { [IO.File]::ReadAllText("c:\$Name.xml") }
}
