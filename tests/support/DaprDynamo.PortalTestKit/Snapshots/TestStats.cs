using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.TestKit.Snapshots;

/// <summary>Builds node statistics, in the form that a node's admin API returns.</summary>
internal static class TestStats
{
    /// <summary>Builds the statistics of a node that has served GET requests, given as the buckets of a latency histogram.</summary>
    internal static StatsResponse Of(double uptimeSeconds, long failures = 0, params (double UpToMs, long Count)[] gets) => new()
    {
        NodeId = "node-1",
        Version = "1",
        UptimeSeconds = uptimeSeconds,
        Store = new StoreStatsResponse(10, 2, 0, 4096),
        Operations = new Dictionary<string, OperationStatsResponse>(),
        Requests = new()
        {
            Session = "run",
            Operations = new Dictionary<string, RequestCountsResponse>
            {
                ["get"] = new(
                    gets.Sum(bucket => bucket.Count) - failures,
                    [.. gets.Select(bucket => new LatencyBucketResponse(bucket.UpToMs, bucket.Count))]),
            },
            Errors = failures == 0 ? [] : [new("get", Status: 504, failures, Portal: null)],
        },
        Replication = new ReplicationStatsResponse(new Dictionary<string, long> { ["read"] = 3 }, 0, 1, 2, 4, 0, 0, 0, 0, 0),
        ReadsWithSiblings = 4,
        Hints = new HintStatsResponse(new Dictionary<string, long> { ["node-2"] = 5, ["node-3"] = 1 }, 100, 7, 0, 0, 1),
        AntiEntropy = new AntiEntropyStatsResponse(0, 0, 0, 0, []),
        Tombstones = new TombstoneStatsResponse(new Dictionary<string, int>(), 0),
        Problems = [],
    };
}
