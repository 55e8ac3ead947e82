using System.Formats.Tar;
using System.IO.Compression;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>The options that the benchmarks with many keys share.</summary>
/// <param name="Nodes">The number of nodes in each cluster.</param>
/// <param name="Keys">The number of keys in the larger cluster.</param>
/// <param name="Connections">The number of clients.</param>
/// <param name="ValueSizeBytes">The size of each value in bytes of JSON.</param>
/// <param name="CacheFolder">A folder in which loaded data directories are kept for later runs; null to load the keys every time.</param>
internal sealed record LoadedClusterOptions(int Nodes, int Keys, int Connections, int ValueSizeBytes, string? CacheFolder);

/// <summary>Starts clusters that hold many keys.</summary>
internal static class LoadedCluster
{
    private const int ConcurrentBatches = 4;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Starts a cluster of the given node program with the keys that <see cref="ClientsOf"/> uses.</summary>
    public static async Task<NodeCluster> StartAsync(LoadedClusterOptions options, string program)
    {
        var build = program == NodeClusterOptions.CurrentNodeProgram[0] ? "current" : "baseline";
        var name = $"{build}-{options.Nodes}-{options.Keys}-{options.Connections}-{options.ValueSizeBytes}.tar.gz";
        var archive = options.CacheFolder is null ? null : Path.Combine(options.CacheFolder, name);
        var isCached = File.Exists(archive);
        var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Nodes = options.Nodes,
            Program = [program],
            InitialDataArchive = isCached ? archive : null,
            MoreArguments = [NodeClusterOptions.LongRequestTimeout, NodeClusterOptions.LongHeartbeatTimeout],
        });
        try
        {
            if (!isCached)
            {
                await CreateKeysAsync(ClientsOf(cluster, options));
                await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
                Save(cluster, archive);
                await cluster.StartAllAsync();
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates the clients among which the cluster's keys are divided.</summary>
    public static List<ManyKeysClient> ClientsOf(NodeCluster cluster, LoadedClusterOptions options) =>
    [
        .. Enumerable.Range(0, options.Connections).Select(number => new ManyKeysClient(
            new KeyClient([.. cluster.Nodes.Select(node => node.Address)], number),
            number, options.Keys / options.Connections, options.ValueSizeBytes)),
    ];

    /// <summary>Waits until the nodes are nearly idle, so that background work after a start does not distort a measurement.</summary>
    public static async Task WaitUntilIdleAsync(NodeCluster cluster)
    {
        TimeSpan before;
        do
        {
            before = cluster.ProcessorTime;
            await Task.Delay(PollInterval);
        }
        while (cluster.ProcessorTime - before > PollInterval * 0.03 * cluster.Nodes.Count);
    }

    private static Task CreateKeysAsync(List<ManyKeysClient> clients) => Parallel.ForEachAsync(
        clients,
        new ParallelOptions { MaxDegreeOfParallelism = ConcurrentBatches },
        async (client, _) =>
        {
            using (client)
            {
                await client.CreateKeysAsync();
            }
        });

    private static void Save(NodeCluster cluster, string? archive)
    {
        if (archive is null)
        {
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(archive))!);
        using (var file = new GZipStream(File.Create(archive + ".partial"), CompressionLevel.Fastest))
        {
            TarFile.CreateFromDirectory(Path.GetDirectoryName(cluster.Nodes[0].DataDirectory)!, file, includeBaseDirectory: false);
        }

        File.Move(archive + ".partial", archive);
    }
}
