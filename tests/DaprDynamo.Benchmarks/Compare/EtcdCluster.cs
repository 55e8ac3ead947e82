using System.Text.Json;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>An etcd cluster with default settings, on loopback ports and in a temporary folder.</summary>
internal sealed class EtcdCluster : IAsyncDisposable
{
    // Earlier releases copy a buffer for every read, which makes them several times slower and any lead over them meaningless.
    private static readonly Version OldestVersion = new(3, 5);

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new();

    private EtcdCluster(string program, int memberCount)
    {
        var first = LoopbackPorts.FindFreeRange(memberCount * 2);
        string Client(int member) => $"http://127.0.0.1:{first + member}";
        string Peer(int member) => $"http://127.0.0.1:{first + memberCount + member}";
        var numbers = Enumerable.Range(0, memberCount).ToList();
        Addresses = numbers.ConvertAll(member => new Uri(Client(member)));
        Members = numbers.ConvertAll(member => ChildProcess.StartProgram(
            $"etcd {member}",
            program,
            [
                "--name", $"m{member}", "--data-dir", Path.Combine(_folder.Path, $"m{member}"), "--log-level", "error",
                "--listen-client-urls", Client(member), "--advertise-client-urls", Client(member),
                "--listen-peer-urls", Peer(member), "--initial-advertise-peer-urls", Peer(member),
                "--initial-cluster", string.Join(',', numbers.Select(other => $"m{other}={Peer(other)}")),
            ],
            _folder.Path));
    }

    public IReadOnlyList<Uri> Addresses { get; }

    public IReadOnlyList<ChildProcess> Members { get; }

    /// <summary>The name for result tables, which includes the version.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The default for <c>--etcd</c>: the installed program, if there is one.</summary>
    public static string[] InstalledPrograms => Programs.Find("etcd") is { } program ? [program] : [];

    public static async Task<EtcdCluster> StartAsync(string program, int memberCount)
    {
        var cluster = new EtcdCluster(program, memberCount);
        try
        {
            foreach (var (member, address) in cluster.Members.Zip(cluster.Addresses))
            {
                await SystemLauncher.WaitUntilReadyAsync(
                    member, async () => (await cluster.GetAsync(address, "/health")).Contains("true", StringComparison.Ordinal));
            }

            using var version = JsonDocument.Parse(await cluster.GetAsync(cluster.Addresses[0], "/version"));
            var number = version.RootElement.GetProperty("etcdserver").GetString()!;
            cluster.Name = $"etcd {number}";
            return Version.Parse(number.Split('-')[0]) >= OldestVersion
                ? cluster
                : throw new NotSupportedException($"'{program}' is {cluster.Name}. Pass {OldestVersion} or later with --etcd.");
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the index of the member that is the leader.</summary>
    public async Task<int> FindLeaderAsync()
    {
        var metrics = await Task.WhenAll(Addresses.Select(address => GetAsync(address, "/metrics")));
        return Array.FindIndex(metrics, static text => text.Contains("\netcd_server_is_leader 1", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in Members)
        {
            await member.DisposeAsync();
        }

        _http.Dispose();
        _folder.Dispose();
    }

    private Task<string> GetAsync(Uri member, string path) => _http.GetStringAsync(new Uri(member, path));
}
