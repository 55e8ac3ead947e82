using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>A scan must not treat a listed key as deleted just because fallback nodes, which never stored it, report "not found".</summary>
public class ClusterScanTests
{
    private static readonly Key SomeKey = Key.FromText("some key");
    private static Deadline LongDeadline => Deadline.After(TestTimeout.Max, TimeProvider.System);

    [Fact]
    public async Task Scan_rereads_a_key_from_all_replicas_if_fallback_nodes_report_it_missing()
    {
        var (scan, operations) = await CreateScanAsync(keyExists: true);

        Assert.Equal(OperationStatus.Found, (await scan.ReadListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
        Assert.Equal([(null, false), (3, false), (null, true)], operations.Select(read => (read.Quorum, read.IsLinearizable)));
    }

    [Theory]
    [InlineData(OperationStatus.NotFound, 0, OperationStatus.NotFound)]
    [InlineData(OperationStatus.Found, 1, OperationStatus.Found)]
    [InlineData(OperationStatus.Found, 2, OperationStatus.QuorumNotReached)]
    [InlineData(OperationStatus.QuorumNotReached, 0, OperationStatus.QuorumNotReached)]
    public async Task Scan_trusts_a_value_from_fallback_nodes_only_if_the_replicas_confirm_it(
        OperationStatus ofSecondRead, int fallbacks, OperationStatus expected)
    {
        var node = await IdleNode.CreateAsync();
        var walk = node.Members.Current.PreferenceListOf(SomeKey).AllMemberIds;
        var scan = new ClusterScan(node, epochs: null!, coverage: null!, (operation, _, _) => Task.FromResult(
            operation is { Quorum: null, IsLinearizable: false }
                ? new OperationResult(OperationStatus.Found, node.SelfId) { Responders = walk[3..5] }
                : new OperationResult(ofSecondRead, node.SelfId) { Responders = walk[fallbacks..(fallbacks + 3)] }));

        Assert.Equal(expected, (await scan.ReadListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
    }

    [Fact]
    public async Task Scan_retries_the_delete_of_a_key_that_fallback_nodes_report_missing()
    {
        var (scan, operations) = await CreateScanAsync(keyExists: true);

        Assert.Equal(
            OperationStatus.Deleted, (await scan.DeleteListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
        Assert.Equal(2, operations.Count(operation => operation is WriteKey));
    }

    [Fact]
    public async Task Scan_reports_no_quorum_instead_of_not_found_when_most_responders_are_fallbacks()
    {
        var (scan, _) = await CreateScanAsync(keyExists: false);

        Assert.Equal(
            OperationStatus.QuorumNotReached,
            (await scan.ReadListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
        Assert.Equal(
            OperationStatus.QuorumNotReached,
            (await scan.DeleteListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
    }

    /// <summary>
    /// Creates a <see cref="ClusterScan"/> over a fake cluster in which one replica and two fallback nodes respond. Every operation returns
    /// "not found" at first. If <paramref name="keyExists"/> is true, a read with quorum 3 finds and repairs the key, and operations
    /// succeed from then on. Only a strong read of such a key reaches a second replica.
    /// </summary>
    private static async Task<(ClusterScan Scan, List<KeyOperation> Asked)> CreateScanAsync(bool keyExists)
    {
        var node = await IdleNode.CreateAsync();
        var walk = node.Members.Current.PreferenceListOf(SomeKey).AllMemberIds;
        var operations = new List<KeyOperation>();
        var isRepaired = false;
        return (new ClusterScan(node, epochs: null!, coverage: null!, ExecuteAsync), operations);

        Task<OperationResult> ExecuteAsync(KeyOperation operation, Deadline deadline, CancellationToken cancellationToken)
        {
            operations.Add(operation);
            isRepaired |= keyExists && operation.Quorum == 3;
            var success = operation is WriteKey ? OperationStatus.Deleted : OperationStatus.Found;
            var status = isRepaired ? success : OperationStatus.NotFound;
            return Task.FromResult(new OperationResult(status, node.SelfId)
            {
                Responders = keyExists && operation.IsLinearizable ? walk[..2] : [walk[0], walk[3], walk[4]],
            });
        }
    }
}
