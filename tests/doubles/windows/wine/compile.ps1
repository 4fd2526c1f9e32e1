# SPDX-License-Identifier: GPL-3.0-or-later
# Compiles one file of C# to a program for the .NET in $Runtime. Add-Type of PowerShell 7 makes only libraries.
using namespace Microsoft.CodeAnalysis
using namespace Microsoft.CodeAnalysis.CSharp
param([string]$Source, [string]$Runtime, [string]$Output)
$ErrorActionPreference = 'Stop'
Add-Type -Path "$PSHOME/Microsoft.CodeAnalysis.dll", "$PSHOME/Microsoft.CodeAnalysis.CSharp.dll"

$libraries = @(Get-ChildItem -LiteralPath "$Runtime/ref" -Filter '*.dll').FullName +
  "$Runtime/System.Management.Automation.dll", "$Runtime/System.ServiceProcess.ServiceController.dll"
$compilation = [CSharpCompilation]::Create(
  [IO.Path]::GetFileNameWithoutExtension($Output),
  [SyntaxTree[]]@([CSharpSyntaxTree]::ParseText([IO.File]::ReadAllText($Source))),
  [MetadataReference[]]@($libraries | ForEach-Object { [MetadataReference]::CreateFromFile($_) }),
  [CSharpCompilationOptions]::new('ConsoleApplication'))
$file = [IO.File]::Create($Output)
try { $result = $compilation.Emit($file) } finally { $file.Close() }
if (-not $result.Success) { throw ($result.Diagnostics -join "`n") }
