using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Baseline;

/// <summary>Three node processes of one build, and a portal that polls them.</summary>
internal sealed class PolledCluster(NodeCluster cluster, PortalProcess portal) : IAsyncDisposable
{
    private const int Connections = 30;

    public static async Task<PolledCluster> StartAsync(string nodeAssembly, string portalAssembly)
    {
        var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Program = [nodeAssembly] });
        try
        {
            var seed = $"--Portal:Nodes:0={cluster.Nodes[0].Address.GetLeftPart(UriPartial.Authority)}";
            return new PolledCluster(cluster, await PortalProcess.StartAsync(cluster.Http, [seed], environment: null, portalAssembly));
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates keys and reads each one back, at a steady rate, and measures the CPU time of the nodes.</summary>
    public async Task<RequestCost> MeasureAsync(int requestsPerSecond, TimeSpan duration)
    {
        var addresses = cluster.Nodes.Select(node => node.Address).ToList();
        var clients = Enumerable.Range(0, Connections).Select(number => new KeyClient(addresses, number)).ToList();
        var keysToRead = new string?[Connections];
        var requests = new long[Connections];
        var failures = new long[Connections];
        var before = await ClusterWork.ReadAsync(cluster);
        await SteadyLoad.SendAsync(Connections, requestsPerSecond, duration, async number =>
        {
            var isRead = keysToRead[number] is not null;
            var key = keysToRead[number] ?? $"baseline/{Guid.NewGuid():N}";
            keysToRead[number] = isRead ? null : key;
            var request = isRead ? WireRequest.ForKey("GET", key) : WireRequest.ForKey("POST", key, """{"value":{"some":"value"}}""");
            var reply = await clients[number].SendAsync(request);
            requests[number]++;
            failures[number] += reply is { Status: >= 200 and < 300 } ? 0 : 1;
        });
        var work = await ClusterWork.ReadAsync(cluster) - before;
        clients.ForEach(client => client.Dispose());
        return new RequestCost(work.Nodes.TotalMicroseconds / requests.Sum(), requests.Sum(), failures.Sum());
    }

    /// <summary>Sends requests without measuring them.</summary>
    /// <returns>How long the nodes' JIT compilers ran during that time.</returns>
    public async Task<TimeSpan> WarmUpAsync(int requestsPerSecond, TimeSpan duration)
    {
        var before = await NodeMetrics.ReadJitTimeAsync(cluster);
        await MeasureAsync(requestsPerSecond, duration);
        return await NodeMetrics.ReadJitTimeAsync(cluster) - before;
    }

    public async ValueTask DisposeAsync()
    {
        await portal.DisposeAsync();
        await cluster.DisposeAsync();
    }
}

/// <summary>The CPU time that all nodes together spent per request, and the number of requests that were measured.</summary>
internal sealed record RequestCost(double MicrosecondsPerRequest, long Requests, long Failures)
{
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{MicrosecondsPerRequest:0} µs ({Requests:N0} requests, {Failures} failed)");
}
