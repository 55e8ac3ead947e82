using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>The nodes that the contract tests share.</summary>
public sealed class ContractNodes : IAsyncLifetime
{
    private TestCluster _healthy = null!;
    private TestCluster _degraded = null!;
    private TestCluster _bareMajority = null!;

    /// <summary>A client of a healthy one-node cluster.</summary>
    public HttpClient Healthy => _healthy[1].Http;

    /// <summary>The services of the node behind <see cref="Healthy"/>.</summary>
    public IServiceProvider Services => _healthy[1].Host.Services;

    /// <summary>
    /// A client of a two-node cluster in which one node is stopped. The default quorums (R = W = 1) succeed, but larger quorums and
    /// linearizable operations fail.
    /// </summary>
    public HttpClient Degraded => _degraded[1].Http;

    /// <summary>A client of a three-node cluster in which one node is stopped. Only a quorum of three fails.</summary>
    public HttpClient BareMajority => _bareMajority[1].Http;

    public static string NewPrefix() => $"{Guid.NewGuid():N}-";

    public async ValueTask InitializeAsync()
    {
        _healthy = await TestCluster.StartAsync(1);
        _degraded = await TestCluster.StartAsync(
            2, new Dictionary<string, string?> { ["Dynamo:ReadQuorum"] = "1", ["Dynamo:WriteQuorum"] = "1" });

        // Wait until the node has learned the cluster time from a majority, because a write with a TTL needs it.
        await Poll.UntilAsync(
            async () =>
            {
                using var response = await Degraded.GetAsync("/v1/absent?ttl=1");
                return response.StatusCode == System.Net.HttpStatusCode.NotFound;
            },
            () => _degraded.Output(20));
        await _degraded.StopAsync("node-2");
        _bareMajority = await TestCluster.StartAsync(3);
        await _bareMajority.StopAsync("node-3");
    }

    public async ValueTask DisposeAsync()
    {
        await _healthy.DisposeAsync();
        await _degraded.DisposeAsync();
        await _bareMajority.DisposeAsync();
    }
}

[CollectionDefinition(Name)]
public sealed class ContractNodesCollection : ICollectionFixture<ContractNodes>
{
    public const string Name = "Contract nodes";
}
