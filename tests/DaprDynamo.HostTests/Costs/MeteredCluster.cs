using DaprDynamo.Client;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Storage;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Three complete nodes with SQLite, TCP links and the default quorums, connected to a <see cref="CostMeter"/>. They start from a
/// predefined ring, so every run places each key on the same nodes. They run until the process exits.
/// </summary>
internal sealed class MeteredCluster
{
    internal const int NodeCount = 3;

    private const int ClientTimeoutMs = 600_000;

    private static readonly TimeSpan StartupTime = TimeSpan.FromSeconds(100);

    private readonly CostMeter _meter;
    private readonly TestCluster _cluster;

    internal MeteredCluster(CostMeter meter)
    {
        _meter = meter;
        var starting = TestCluster.FormRingAsync(NodeCount, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" }, AddMeters);
        meter.Complete(starting);
        _cluster = starting.Result;

        // Let the work that follows a start and a ring change end first: the catch-up, the first scrub, and a round of anti-entropy.
        meter.Advance(StartupTime);
        Assert.All(Engines, engine => Assert.Null(engine.NotReadyReason));
        Client = CreateClient(1, isRingAware: true);
    }

    /// <summary>The typed client with its default routing, which sends each request to the primary of its key.</summary>
    internal DaprDynamoClient Client { get; }

    internal IEnumerable<StorageNode> Engines =>
        _cluster.Nodes.Values.Select(node => node.Host.Services.GetRequiredService<RunningNode>().Node);

    /// <summary>Creates a typed client that knows one node.</summary>
    /// <param name="nodeNumber">The node's number, from 1.</param>
    /// <param name="isRingAware">Whether the client discovers the other nodes. If not, it sends all requests to that node.</param>
    internal DaprDynamoClient CreateClient(int nodeNumber, bool isRingAware) => new(
        _cluster.Http,
        new DaprDynamoClientOptions
        {
            Nodes = [_cluster[nodeNumber].Address.ToString()],
            ConfiguredNodesOnly = !isRingAware,
            TimeoutMs = ClientTimeoutMs,
        },
        _meter.Clock);

    internal string PrimaryOf(string key) => Engines.First().Membership.Current.PreferenceListOf(Key.FromText(key)).ReplicaIds[0];

    private void AddMeters(IServiceCollection services)
    {
        services.AddSingleton(_meter);
        services.AddSingleton<TimeProvider>(_meter.Clock);
        services.AddSingleton<RecordStoreFactory, MeteredStoreFactory>();
        services.Decorate<IReplicaTransport>(_meter.Peers.Wrap);
        services.Decorate<IPeerRequestHandler>(_meter.Peers.Wrap);
    }

    private sealed class MeteredStoreFactory(
        CostMeter meter, NodeOptions options, ClusterSettings settings, MemoryPlan memory, ILogger<SqliteRecordStore> logger)
        : RecordStoreFactory(options, settings, memory, meter.Clock, logger)
    {
        private readonly PartitionSpace _space = settings.Space;
        private readonly CostMeter _meter = meter;

        internal override Task<IRecordStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IRecordStore>(_meter.OpenStore(CreateSqliteOptions(), _space));
    }
}
