// SPDX-License-Identifier: GPL-3.0-or-later
// Runs scripts in the engine of PowerShell for Windows; under wine, pwsh.exe ends without running its command.
// Each line of the input is a script, and each line of the output is what one printed and its errors, all in base64.
using System;
using System.ComponentModel;
using System.Management.Automation;
using System.Management.Automation.Runspaces;
using System.Runtime.InteropServices;
using System.ServiceProcess;
using System.Text;

static class Engine
{
    static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    static void Main()
    {
        var state = InitialSessionState.CreateDefault2();
        state.ExecutionPolicy = Microsoft.PowerShell.ExecutionPolicy.Bypass;
        while (Console.ReadLine() is string line)
        {
            using var shell = PowerShell.Create(state);  // no script sees what an earlier one has defined
            var printed = shell.AddScript(Encoding.UTF8.GetString(Convert.FromBase64String(line))).Invoke();
            Console.WriteLine(Encode(string.Join("\r\n", printed)) + "|" + Encode(string.Join("\r\n", shell.Streams.Error)));
        }
    }
}

// The calls of the service control manager for which wine has neither a program nor WMI; see missing.ps1.
public static class Scm
{
    const int NoChange = -1;

    [DllImport("advapi32", CharSet = CharSet.Unicode, SetLastError = true)]
    static extern bool ChangeServiceConfigW(SafeHandle service, int type, int start, int errorControl, string line,
        string group, IntPtr tag, string dependencies, string account, string password, string title);

    [DllImport("advapi32", SetLastError = true)]
    static extern bool QueryServiceStatusEx(SafeHandle service, int level, [Out] int[] status, int size, out int needed);

    public static void SetStart(string name, int start) => Change(name, start, null, null);

    public static void SetCommandLine(string name, string line) => Change(name, NoChange, line, null);

    public static void SetAccount(string name, string account) => Change(name, NoChange, null, account);

    public static int GetProcessId(string name)
    {
        using var service = new ServiceController(name).ServiceHandle;
        var status = new int[9];  // SERVICE_STATUS_PROCESS
        return QueryServiceStatusEx(service, 0, status, 4 * status.Length, out _) ? status[7] : throw new Win32Exception();
    }

    static void Change(string name, int start, string line, string account)
    {
        using var service = new ServiceController(name).ServiceHandle;
        if (!ChangeServiceConfigW(service, NoChange, start, NoChange, line, null, IntPtr.Zero, null, account, null, null))
            throw new Win32Exception();
    }
}
