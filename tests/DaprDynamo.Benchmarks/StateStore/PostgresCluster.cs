using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>
/// A PostgreSQL primary with two standbys, on loopback ports. A commit waits until the primary and one standby have it on disk, which is
/// the durability of a write to three DaprDynamo nodes. All other settings are the defaults.
/// </summary>
internal sealed class PostgresCluster : IAsyncDisposable
{
    private const string Host = "127.0.0.1";
    private const string User = "postgres";
    private const string DebianFolder = "/usr/lib/postgresql";

    // PostgreSQL does not run as root. This is the user and group "nobody".
    private const string UnprivilegedId = "65534";

    // The unit of the times in /proc/PID/stat, which Linux keeps constant for programs.
    private const double TicksPerSecond = 100;

    private static readonly string[] Standbys = ["standby1", "standby2"];

    private readonly TempFolder _folder = new();
    private readonly List<ChildProcess> _servers = [];
    private readonly int _port = LoopbackPorts.FindFreeRange(1 + Standbys.Length);
    private readonly string _programs;

    private PostgresCluster(string programs) => _programs = programs;

    public static bool IsInstalled => DebianPrograms is not null || Programs.Find("initdb") is not null;

    public string ConnectionString => $"host={Host} port={_port} user={User} dbname=postgres sslmode=disable";

    /// <summary>The name for results, which includes the version.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The CPU time of all processes of the three servers, including those that have exited.</summary>
    public TimeSpan ProcessorTime => _servers.Aggregate(TimeSpan.Zero, static (sum, server) => sum + ProcessorTimeOf(server.Id));

    // Debian does not put the server's programs on the path, and links there may cover only some of them.
    private static string? DebianPrograms => (Directory.Exists(DebianFolder) ? Directory.GetDirectories(DebianFolder) : [])
        .Select(static version => Path.Combine(version, "bin"))
        .Where(static folder => File.Exists(Path.Combine(folder, "initdb")))
        .Max(StringComparer.Ordinal);

    public static async Task<PostgresCluster> StartAsync()
    {
        Needs.Linux("the CPU time of PostgreSQL's processes comes from /proc");
        var cluster = new PostgresCluster(DebianPrograms ?? Path.GetDirectoryName(Needs.Program("initdb"))!);
        try
        {
            await cluster.StartServersAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Task<string> QueryAsync(string query) =>
        FinishAsync(Start("psql", "--no-psqlrc", "--tuples-only", $"--dbname={ConnectionString}", $"--command={query}"));

    /// <summary>Repeats a script of <c>pgbench</c> with prepared statements.</summary>
    /// <param name="rate">The total scripts per second, or null to send as fast as responses arrive.</param>
    public async Task<RequestStatistics> RunScriptAsync(string script, int connections, double? rate, TimeSpan duration)
    {
        var name = Guid.NewGuid().ToString("N");
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, $"{name}.sql"), script);
        string[] options = [$"--client={connections}", $"--time={(int)duration.TotalSeconds}", $"--log-prefix={name}-log"];
        string[] pace = rate is null ? [] : [FormattableString.Invariant($"--rate={rate}")];
        var statistics = new RequestStatistics();
        await FinishAsync(
            Start("pgbench", ["--no-vacuum", "--protocol=prepared", "--log", $"--file={name}.sql", .. options, .. pace, ConnectionString]),
            duration + TestTimeout.Max);
        statistics.Stop();

        // The third field is the latency in microseconds. With a rate, it includes the seventh, by which the start was late.
        statistics.CreateLatencyList().AddRange(Directory.GetFiles(_folder.Path, $"{name}-log*").SelectMany(File.ReadLines)
            .Select(static line => Array.ConvertAll(line.Split(' '), Parse))
            .Select(static fields => (fields[2] - fields.ElementAtOrDefault(6)) * Stopwatch.Frequency / TimeSpan.MicrosecondsPerSecond));
        return statistics;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in Enumerable.Reverse(_servers))
        {
            // A killed server would leave its shared memory behind.
            if (!server.HasExited)
            {
                server.SendInterrupt();
                await server.WaitForExitAsync();
            }

            await server.DisposeAsync();
        }

        _folder.Dispose();
    }

    private static TimeSpan ProcessorTimeOf(int server)
    {
        // These are the fields cutime and cstime, counted from the end of the program's name.
        var ofExited = File.ReadAllText($"/proc/{server}/stat").Split(") ")[^1].Split(' ')[13..15].Sum(Parse) / TicksPerSecond;
        var children = File.ReadAllText($"/proc/{server}/task/{server}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return TimeSpan.FromSeconds(ofExited) + TimeSpan.FromMicroseconds(children.Append($"{server}").Sum(RunTimeNsOf) / 1000.0);
    }

    // The ticks of 'stat' are too coarse for dozens of processes that each do little.
    private static long RunTimeNsOf(string process)
    {
        try
        {
            return Parse(File.ReadAllText($"/proc/{process}/schedstat").Split(' ')[0]);
        }
        catch (IOException)
        {
            // The process has just exited. Its time will count towards its parent's.
            return 0;
        }
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    private async Task StartServersAsync()
    {
        if (Environment.IsPrivilegedProcess)
        {
            await FinishAsync(ChildProcess.StartProgram("chown", "chown", [UnprivilegedId, _folder.Path], _folder.Path));
        }

        await FinishAsync(Start("initdb", "--pgdata=primary", $"--username={User}", "--auth=trust", "--locale=C", "--encoding=UTF8"));
        await StartServerAsync("primary", _port, $"--synchronous_standby_names=ANY 1 ({string.Join(", ", Standbys)})");
        foreach (var (index, standby) in Standbys.Index())
        {
            string[] options = [$"--pgdata={standby}", $"--dbname={ConnectionString}", "--checkpoint=fast", "--write-recovery-conf"];
            await FinishAsync(Start("pg_basebackup", options));
            await StartServerAsync(standby, _port + 1 + index, $"--cluster_name={standby}");
        }

        await Poll.ForValueAsync(
            () => QueryAsync("select count(*) from pg_stat_replication where sync_state = 'quorum' and state = 'streaming'"),
            count => count == $"{Standbys.Length}",
            "The standbys did not join the quorum.");
        Name = $"PostgreSQL {(await QueryAsync("show server_version")).Split(' ')[0]}";
    }

    private Task StartServerAsync(string name, int port, string setting)
    {
        var server = Start("postgres", "-D", name, $"--port={port}", $"--listen_addresses={Host}", "--unix_socket_directories=", setting);
        _servers.Add(server);
        return Poll.UntilAsync(() => server.Output.Contains("ready to accept"), server.Output.ToString);
    }

    private ChildProcess Start(string program, params string[] arguments)
    {
        string[] asUser = Environment.IsPrivilegedProcess
            ? [Needs.Program("setpriv"), $"--reuid={UnprivilegedId}", $"--regid={UnprivilegedId}", "--clear-groups"]
            : [];
        string[] command = [.. asUser, Path.Combine(_programs, program), .. arguments];
        var variables = new Dictionary<string, string>(StringComparer.Ordinal) { ["HOME"] = _folder.Path, ["LC_ALL"] = "C" };
        return ChildProcess.StartProgram(program, command[0], command[1..], _folder.Path, variables);
    }

    /// <summary>Waits for a program to succeed, and returns its output.</summary>
    private static async Task<string> FinishAsync(ChildProcess process, TimeSpan? timeout = null)
    {
        await using (process)
        {
            var exitCode = await process.WaitForExitAsync(timeout);
            var output = process.Output.ToString().Trim();
            return exitCode == 0 ? output : throw new InvalidOperationException($"{process.Name} failed.\n{output}");
        }
    }
}
