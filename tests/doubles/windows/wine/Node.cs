// SPDX-License-Identifier: GPL-3.0-or-later
// A .NET service in the place of a database node, started as PROGRAM --config=FILE. Its version is the name of its
// directory. It holds Db\writer.chk open, and answers GET /NAME with the file Db\NAME.json, in which VERSION is
// replaced. After GET /exit it ends as a node does after a fatal error: with exit code 1, which it does not report to
// the service control manager.
using System;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.ServiceProcess;
using System.Threading;
using System.Threading.Tasks;

class Node : ServiceBase
{
    string config;
    FileStream checkpoint;

    static void Main(string[] words) => Run(new Node { ServiceName = "node", AutoLog = false, config = words.Single()["--config=".Length..] });

    string Option(string name) => File.ReadLines(config).Single(line => line.StartsWith(name + ": "))[(name.Length + 2)..];

    protected override void OnStart(string[] words)
    {
        checkpoint = File.Open(Path.Combine(Option("Db"), "writer.chk"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        var listener = new TcpListener(IPAddress.Parse(Option("NodeIp")), int.Parse(Option("NodePort")));
        listener.Start();
        new Thread(() => Serve(listener)) { IsBackground = true }.Start();
    }

    protected override void OnStop() => checkpoint.Close();

    void Serve(TcpListener listener)
    {
        while (true)
        {
            var client = listener.AcceptTcpClient();
            Task.Run(() =>  // a claim holds its connection, and sends nothing
            {
                if (Answer(client) != "/exit") return;
                Environment.ExitCode = 1;
                Stop();
            });
        }
    }

    string Answer(TcpClient client)
    {
        using var stream = client.GetStream();
        var reader = new StreamReader(stream);
        var path = reader.ReadLine()?.Split(' ')[1];
        while (!string.IsNullOrEmpty(reader.ReadLine())) { }
        var file = $"{Option("Db")}{path}.json";
        var (status, body) = File.Exists(file) ? ("200 OK", File.ReadAllText(file)) : ("404 Not Found", "");
        body = body.Replace("VERSION", new DirectoryInfo(AppContext.BaseDirectory).Name);
        using var writer = new StreamWriter(stream);
        writer.Write($"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        return path;
    }
}
