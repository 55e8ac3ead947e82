using System.CommandLine;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>Durable nodes and a state store of one build.</summary>
internal sealed class DynamoServers : IAsyncDisposable
{
    /// <summary>The time after the last write by which a node has begun to flush its log to the database.</summary>
    public static readonly TimeSpan IdleFlushDelay = TimeSpan.FromSeconds(21);

    private NodeCluster? _cluster;
    private ChildProcess? _stateStore;

    public NodeCluster Cluster => _cluster!;

    public TimeSpan ProcessorTime => Cluster.ProcessorTime + _stateStore!.Usage.ProcessorTime;

    public ThreadClocks NodeClocks { get; private set; } = new([]);

    public ThreadClocks StateStoreClocks { get; private set; } = new([]);

    public static Option<DirectoryInfo> CreateBaselineOption() => new Option<DirectoryInfo>("--baseline")
    {
        Description = "Another build to measure too, unpacked; published to this folder's subfolders 'node' and 'state-store'",
    }.AcceptExistingOnly();

    /// <param name="baselineFolder">The folder of another build, with the subfolders <c>node</c> and <c>state-store</c>; or null.</param>
    public async Task StartAsync(int nodes, string socketsFolder, string? baselineFolder)
    {
        Needs.Linux("the CPU times come from /proc");
        string? Published(string name) => baselineFolder is null ? null : Path.GetFullPath(Path.Combine(baselineFolder, name));
        var node = Path.Combine(Published("node") ?? "", NodeClusterOptions.CurrentNodeProgram[0]);
        NodeClocks = await ThreadClocks.OfStartedAsync(
            async () => _cluster = await NodeCluster.StartAsync(new() { Nodes = nodes, Program = [node] }));
        StateStoreClocks = await ThreadClocks.OfStartedAsync(
            async () => _stateStore = await StateStoreProcess.StartAsync(socketsFolder, publishedFolder: Published("state-store")));
    }

    public async ValueTask DisposeAsync()
    {
        await (_stateStore?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
