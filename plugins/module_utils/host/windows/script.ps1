# SPDX-License-Identifier: GPL-3.0-or-later
# The functions that script.py and claim.py call. A script gets those that it uses, without comments and indentation.
# They run in Windows PowerShell 5.1. Each cmdlet has -ErrorAction Stop, so a function ends at its first error.

# -- answers

# GetBaseException: PowerShell wraps what a .NET method throws.
function EsTry($part) {
    try { & $part }
    catch { 'ES1:ERROR:' + $_.Exception.GetBaseException().HResult + '|' + $_.Exception.GetBaseException().Message }
}

function EsPart($part) {
    EsSay '' ((EsTry $part) -join [char]10)
}

# The pattern is that of answers.has_succeeded.
function EsStep($part, $rest) {
    $said = (EsTry $part) -join [char]10
    EsSay '' $said
    if ($said -match 'ES1:(OK|RC:0)$') { & $rest }
}

function EsSay($kind, $text) {
    'ES1:' + $kind + [Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes($text))
}

# No command line, name or value has a NUL.
function EsRows($rows) {
    EsSay 'ROWS:' ($rows -join [char]0)
}

# -- files that are read

function EsKind($path) {
    if ([IO.File]::Exists($path)) { 'ES1:FILE' }
    elseif ([IO.Directory]::Exists($path)) { 'ES1:DIRECTORY' }
    else { 'ES1:ABSENT' }
}

# Not by ReadAllBytes, which fails while a node has the file open for writing. A node replaces its indexmap by a delete
# and a move, and gives up after five tries without a pause (IndexMap.SaveToFile), so deletion is shared too.
function EsOpen($path, $then) {
    $file = [IO.File]::Open($path, 'Open', 'Read', 'ReadWrite, Delete')
    try { & $then }
    finally { $file.Close() }
}

function EsRead($path) {
    if ([IO.File]::Exists($path)) {
        EsOpen $path {
            $text = [Convert]::ToBase64String((New-Object IO.BinaryReader($file)).ReadBytes($file.Length))
            'ES1:FILE:' + [IO.File]::GetLastWriteTimeUtc($path).ToString('s') + '|' + $text
        }
    }
    else { EsKind $path }
}

function EsReadPart($path, $start, $count) {
    EsOpen $path {
        $null = $file.Seek($start, 'Begin')
        'ES1:PART:' + [Convert]::ToBase64String((New-Object IO.BinaryReader($file)).ReadBytes($count))
    }
}

function EsProbeWriter($path) {
    $null = [IO.File]::ReadAllBytes($path)
}

function EsHash($path) {
    if ([IO.File]::Exists($path)) { 'ES1:HASH:' + (Get-FileHash -LiteralPath $path -Algorithm 'SHA256' -ErrorAction Stop).Hash }
    else { EsKind $path }
}

function EsDirectories($path) {
    if ([IO.Directory]::Exists($path)) { EsSay 'DIRECTORIES:' ([IO.Directory]::GetDirectories($path) -join '|') }
    else { 'ES1:DIRECTORIES:' }
}

function EsFilesBelow($path) {
    if ([IO.Directory]::Exists($path)) {
        $files = (New-Object IO.DirectoryInfo($path)).GetFiles('*', 'AllDirectories')
        EsSay 'FILES:' (($files | ForEach-Object { $_.LastWriteTimeUtc.ToString('s') + ' ' + $_.FullName }) -join '|')
    }
    else { 'ES1:FILES:' }
}

function EsFiles($path) {
    if ([IO.Directory]::Exists($path)) { EsSay 'PATHS:' ([IO.Directory]::GetFiles($path) -join '|') }
    else { 'ES1:PATHS:' }
}

# A row for each junction or link on a path. The Target of 5.1 is a list.
function EsLinks($path) {
    if ([IO.Directory]::Exists($path)) {
        if ([IO.File]::GetAttributes($path) -match 'Reparse') {
            $path + [char]9 + ((Get-Item -LiteralPath $path -Force -ErrorAction Stop).Target -join '')
        }
    }
    $above = '' + [IO.Path]::GetDirectoryName($path)
    if ($above.Length -gt 3) { EsLinks $above }
}

function EsSystemFile($name) {
    EsKind ([IO.Path]::Combine([Environment]::SystemDirectory, $name))
}

function EsAcl($path) {
    'ES1:SDDL:' + (Get-Acl -LiteralPath $path -ErrorAction Stop).Sddl
}

function EsVersion($path) {
    'ES1:VERSION:' + [Diagnostics.FileVersionInfo]::GetVersionInfo($path).ProductVersion
}

function EsFree($drive) {
    'ES1:FREE:' + (New-Object IO.DriveInfo($drive)).AvailableFreeSpace
}

# -- files that are changed

function EsWriteLine($bundle, $row, $path) {
    [IO.File]::WriteAllBytes($path, [Convert]::FromBase64String([IO.File]::ReadAllLines($bundle)[$row]))
}

function EsCopyFile($source, $path) {
    [IO.File]::WriteAllBytes($path, [IO.File]::ReadAllBytes($source))
}

# Not by Move-Item -Force: where the target exists, that deletes it first and can then fail (PowerShell/PowerShell,
# FileSystemProvider.cs, MoveFileInfoItem), and its permissions are lost. Replace keeps permissions and attributes
# (docs: ReplaceFileW). It is given a place for the old file, because without one it can lose it as well: "the
# replaced file no longer exists" (the same page, ERROR_UNABLE_TO_MOVE_REPLACEMENT).
function EsPut($new, $path, $old) {
    if ([IO.File]::Exists($new)) {
        if ([IO.File]::Exists($path)) { [IO.File]::Replace($new, $path, $old) }
        else { [IO.File]::Move($new, $path) }
    }
}

function EsDelete($path) {
    [IO.File]::Delete($path)
}

# Not by Move-Item, which would put it into a directory that is there.
function EsMove($path, $target) {
    [IO.Directory]::Move($path, $target)
}

# Not by Remove-Item -Recurse, which before PowerShell 6 fails at a link to a directory or empties its target
# (PowerShell issue 621), nor by the recursion of Directory.Delete, which fails at what is read-only.
function EsRemove($path) {
    if ([IO.File]::Exists($path)) { Remove-Item -LiteralPath $path -Force -ErrorAction Stop }
    elseif ([IO.Directory]::Exists($path)) {
        if ([IO.File]::GetAttributes($path) -notmatch 'Reparse') {
            [IO.File]::SetAttributes($path, 'Normal')
            [IO.Directory]::GetFileSystemEntries($path) | ForEach-Object { EsRemove $_ }
        }
        [IO.Directory]::Delete($path)
    }
}

function EsMake($path) {
    $null = [IO.Directory]::CreateDirectory($path)
}

# Unblock-File removes the mark that Windows gives to files from elsewhere.
function EsUnpack($archive, $checksum, $path) {
    $found = (Get-FileHash -LiteralPath $archive -Algorithm 'SHA256' -ErrorAction Stop).Hash
    if ([String]::Equals($found, $checksum)) {
        Unblock-File -LiteralPath $archive -ErrorAction Stop
        Add-Type -AssemblyName 'System.IO.Compression.FileSystem' -ErrorAction Stop
        [IO.Compression.ZipFile]::ExtractToDirectory($archive, $path)
        'ES1:OK'
    }
    else { 'ES1:HASH:' + $found }
}

# WriteAllText writes UTF-8 without a BOM.
function EsInstall($unpacked, $target, $marker, $text) {
    if ([IO.Directory]::Exists($unpacked)) {
        [IO.File]::WriteAllText($marker, $text)
        EsMove $unpacked $target
    }
}

# -- the machine

function EsTime {
    'ES1:TIME:' + [DateTime]::UtcNow.ToString('s')
}

function EsLocalTime {
    'ES1:TIME:' + [DateTime]::Now.ToString('o')
}

function EsSid($name) {
    'ES1:SID:' + (New-Object Security.Principal.NTAccount($name)).Translate([Security.Principal.SecurityIdentifier]).Value
}

function EsAddresses($name) {
    'ES1:ADDRESSES:' + ([Net.Dns]::GetHostAddresses($name) -join ' ')
}

# Not by reg.exe, which loses letters outside the console's code page.
function EsRegistry($path) {
    if (Test-Path -LiteralPath $path -ErrorAction Stop) {
        $key = Get-Item -LiteralPath $path -ErrorAction Stop
        EsRows ($key.GetValueNames() | ForEach-Object { '' + $_ + [char]9 + ($key.GetValue($_) -join [char]10) })
    }
    else { 'ES1:ROWS:' }
}

function EsSetValue($path, $name, $value, $kind) {
    [Microsoft.Win32.Registry]::SetValue($path, $name, $value, $kind)
}

function EsTask($name, $xml) {
    $null = Register-ScheduledTask -TaskName $name -Xml $xml -Force -ErrorAction Stop
}

# -- processes and services

function EsPrograms {
    $running = (Get-CimInstance -ClassName 'Win32_Process' -ErrorAction Stop).ExecutablePath -join '|'
    $installed = (Get-CimInstance -ClassName 'Win32_Service' -ErrorAction Stop).PathName -join '|'
    EsSay 'PROGRAMS:' ($running + '|' + $installed)
}

# 0 and 4 are Windows itself.
function EsProcesses {
    $found = Get-CimInstance -ClassName 'Win32_Process' -Filter 'ProcessId > 4' -ErrorAction Stop
    EsSay 'PROCESSES:' (($found | ForEach-Object { '' + $_.ProcessId + ' ' + $_.ParentProcessId + ' ' + $_.CommandLine }) -join [char]0)
}

function EsTransfers {
    $found = Get-CimInstance -ClassName 'Win32_Process' -Filter 'ProcessId > 4' -ErrorAction Stop
    $rows = $found | ForEach-Object {
        '' + $_.ProcessId + ' ' + $_.ParentProcessId + ' ' + $_.ReadTransferCount + ' ' + $_.WriteTransferCount + ' ' + $_.UserModeTime
    }
    EsSay 'PROCESSES:' ($rows -join [char]0)
}

function EsProcess($condition) {
    $id = (Get-CimInstance -ClassName 'Win32_Service' -Filter $condition -ErrorAction Stop).ProcessId
    Get-Process -Id $id -ErrorAction Stop | ForEach-Object { 'ES1:PROCESS:' + $_.Id + ' ' + $_.StartTime.ToUniversalTime().ToString('s') }
}

function EsStartTime($id) {
    EsRows (Get-Process -Id $id -ErrorAction Stop | ForEach-Object { '' + $_.StartTime.ToUniversalTime().ToString('s') + [char]9 + $_.Path })
}

function EsServices {
    $found = Get-CimInstance -ClassName 'Win32_Service' -ErrorAction Stop
    EsRows ($found | ForEach-Object { '' + $_.ProcessId + [char]9 + $_.StartMode + [char]9 + $_.Name + [char]9 + $_.PathName })
}

function EsDependants($name) {
    Add-Type -AssemblyName 'System.ServiceProcess' -ErrorAction Stop
    EsRows ((New-Object ServiceProcess.ServiceController($name)).DependentServices | ForEach-Object { '' + $_.ServiceName })
}

function EsCommandLine($query, $line) {
    'ES1:CHANGED:' + (Invoke-CimMethod -Query $query -MethodName 'Change' -Arguments @{PathName = $line } -ErrorAction Stop).ReturnValue
}

# -- the firewall

function EsProfiles {
    $found = Get-NetFirewallProfile -PolicyStore 'ActiveStore' -ErrorAction Stop
    EsRows ($found | ForEach-Object { '' + $_.Name + [char]9 + $_.Enabled + [char]9 + $_.DefaultInboundAction + [char]9 + $_.AllowLocalFirewallRules })
}

# All rules are searched, because Get-NetFirewallRule -Name fails in the same way for no rule and for no permission.
function EsRules($pattern) {
    $rows = Get-NetFirewallRule -ErrorAction Stop | Where-Object { $_.Name -match $pattern } | ForEach-Object {
        $ports = Get-NetFirewallPortFilter -AssociatedNetFirewallRule $_ -ErrorAction Stop
        $from = Get-NetFirewallAddressFilter -AssociatedNetFirewallRule $_ -ErrorAction Stop
        $how = '' + $_.Enabled + ' ' + $_.Direction + ' ' + $_.Action + ' ' + $_.Profile + ' ' + $ports.Protocol
        '' + $_.Name + [char]9 + $how + [char]9 + ($ports.LocalPort -join ',') + [char]9 + ($from.RemoteAddress -join ',')
    }
    EsRows $rows
}

function EsOpenings {
    $rows = Get-NetFirewallRule -PolicyStore 'ActiveStore' -Enabled 'True' -Direction 'Inbound' -Action 'Allow' -ErrorAction Stop | ForEach-Object {
        $ports = Get-NetFirewallPortFilter -AssociatedNetFirewallRule $_ -ErrorAction Stop
        $owner = Get-NetFirewallApplicationFilter -AssociatedNetFirewallRule $_ -ErrorAction Stop
        '' + $ports.Protocol + [char]9 + ($ports.LocalPort -join ',') + [char]9 + $owner.Package + [char]9 + $owner.Program
    }
    EsRows $rows
}

function EsNewRule($name, $ports, $from) {
    $rule = @{Enabled = 'True'; Direction = 'Inbound'; Action = 'Allow'; Profile = 'Any'; Protocol = 'TCP' }
    $null = New-NetFirewallRule -Name $name -DisplayName $name -LocalPort $ports -RemoteAddress $from @rule -ErrorAction Stop
}

function EsSetRule($name, $ports, $from) {
    $rule = @{Enabled = 'True'; Direction = 'Inbound'; Action = 'Allow'; Profile = 'Any'; Protocol = 'TCP' }
    $null = Set-NetFirewallRule -Name $name -LocalPort $ports -RemoteAddress $from @rule -ErrorAction Stop
}

function EsRemoveRule($name) {
    Remove-NetFirewallRule -Name $name -ErrorAction Stop
}

# -- the claim of a stop

function EsLink($from, $ip, $port, $then) {
    $link = New-Object Net.Sockets.TcpClient((New-Object Net.IPEndPoint([Net.IPAddress]::Any, $from)))
    try {
        $link.Connect($ip, $port)
        & $then
    }
    finally { $link.Close() }
}

function EsClaim($pattern, $deadline, $stop) {
    $links = [Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().GetActiveTcpConnections()
    $rivals = ($links | ForEach-Object { '' + $_.State + ' ' + $_.LocalEndPoint + ' ' + $_.RemoteEndPoint } | Where-Object { $_ -match $pattern }) -join ','
    if ($rivals.Length -gt 0) { 'ES1:RIVALS:' + $rivals }
    elseif ([DateTime]::UtcNow.Ticks -gt $deadline) { 'ES1:LATE' }
    else {
        'ES1:CLAIMED'
        & $stop
    }
}
