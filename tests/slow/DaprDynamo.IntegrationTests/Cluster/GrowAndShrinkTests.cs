using System.Globalization;
using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Nodes join and leave one at a time while clients read and write continuously. The cluster grows from three nodes to four and shrinks
/// again. In a measurement run (<c>DYNAMO_TEST_KEYS</c> is set), it grows to five.
/// </summary>
[Trait("Tier", "Release")]
public sealed class GrowAndShrinkTests(ITestOutputHelper output)
{
    /// <summary>The number of keys in a measurement run; null in an ordinary test run.</summary>
    private static readonly string? MeasuredKeyCount = Environment.GetEnvironmentVariable("DYNAMO_TEST_KEYS");

    private static readonly int KeyCount = int.Parse(MeasuredKeyCount ?? "500", CultureInfo.InvariantCulture);

    [Fact]
    public async Task No_read_fails_and_no_write_is_lost_while_nodes_join_and_leave()
    {
        var isDapr = TestedTransport.IsDapr(defaultValue: true);
        TestedTransport.Require(isDapr);
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            ThroughDapr = isDapr,
            // A measurement run keeps the product's timeouts, so that a stall counts as a failure. The heartbeat timeout is always long:
            // writes for a briefly suspected node go to fallbacks, where a read may legitimately miss them. DownAfterSeconds keeps the join
            // from being aborted while the killed joining node restarts.
            UsesProductTimeouts = MeasuredKeyCount is not null,
            MoreArguments = [NodeClusterOptions.LongHeartbeatTimeout, "--Dynamo:DownAfterSeconds=300"],
        });
        var load = new SteadyLoad(
            node => new KeyApi(cluster.Http, node.Address),
            [.. Enumerable.Range(0, KeyCount).Select(number => $"key/{number}")],
            writers: 4,
            readers: 4);
        using var stop = new CancellationTokenSource();
        try
        {
            load.BeginPhase("load", [.. cluster.Nodes]);
            await load.CreateKeysAsync();
            load.BeginPhase("three nodes", [.. cluster.Nodes]);
            var work = load.RunAsync(stop.Token);
            await JoinAsync(cluster, load, "node-4", isKilled: true);
            if (MeasuredKeyCount is not null)
            {
                await JoinAsync(cluster, load, "node-5", isKilled: false);
                await LeaveAsync(cluster, load, "node-4");
            }

            await LeaveAsync(cluster, load, "node-2");

            load.BeginPhase("three nodes again", [.. cluster.Nodes]);
            await Poll.UntilAsync(
                () => load.Reads > 300, () => $"The clients completed only {load.Reads} reads.", progress: () => load.Reads);
            await stop.CancelAsync();
            await work;
            output.WriteLine(load.Report());

            Assert.True(
                load.FailedReads.Count == 0, $"{load.FailedReads.Count} reads failed.\n{string.Join('\n', load.FailedReads.Take(10))}");
            Assert.Empty(await load.FindLostWritesAsync());
        }
        finally
        {
            await stop.CancelAsync();
            output.WriteLine(cluster.Output(linesOfEach: 30));
        }
    }

    private async Task JoinAsync(NodeCluster cluster, SteadyLoad load, string nodeId, bool isKilled)
    {
        var plan = await PlanAsync(cluster, $"?join={nodeId}");
        IReadOnlyList<NodeProcess> before = [.. cluster.Nodes];
        var epochBefore = (await before[0].MembersAsync()).Epoch;
        var node = cluster.Add(nodeId);
        load.BeginPhase($"{nodeId} joins", before, node);
        if (isKilled)
        {
            await KillWhileCopyingAsync(cluster, before[0], node);
        }
        else
        {
            node.Start();
        }

        await cluster.WaitForStableRingAsync();
        await ShouldBeAsPlannedAsync(cluster, plan, nodeId);
        // A join advances the ring epoch three times: copying starts, ownership switches, the join completes. An aborted or restarted join
        // would advance it further.
        Assert.Equal(epochBefore + 3, (await before[0].MembersAsync()).Epoch);
        load.BeginPhase($"with {nodeId}", [.. cluster.Nodes]);
    }

    /// <summary>Starts a joining node, and kills and restarts it after it has copied some of its partitions, but not all.</summary>
    private async Task KillWhileCopyingAsync(NodeCluster cluster, NodeProcess observer, NodeProcess joiner)
    {
        using var gate = new TransferGate();
        gate.HoldAfter(partitions: 20);
        joiner.Start(gate.Variables);
        MemberResponse? seen = null;
        await Poll.UntilAsync(
            async () =>
            {
                seen = await RecordAsync();
                return seen is { State: MemberState.Pending, Phase: ChangePhase.Copying, Transfer: { PartitionsDone: > 0 } transfer }
                    && transfer.PartitionsDone < transfer.PartitionsTotal;
            },
            () => $"{joiner.Id} has not started to copy. Last record: {seen}.\n{cluster.Output(40)}");
        await joiner.KillAsync();
        var killed = await RecordAsync();
        output.WriteLine($"{joiner.Id} killed with {seen!.Transfer!.PartitionsDone} of {seen.Transfer.PartitionsTotal} partitions copied");
        Assert.Equal((MemberState.Pending, ChangePhase.Copying), (killed!.State, killed.Phase));

        // The restarted node must resume the same join automatically, so its incarnation must not change.
        joiner.Start();
        await joiner.WaitUntilReadyAsync();
        Assert.Equal(killed.Incarnation, (await RecordAsync())!.Incarnation);

        async Task<MemberResponse?> RecordAsync() =>
            (await observer.MembersAsync()).Members.SingleOrDefault(member => member.NodeId == joiner.Id);
    }

    private async Task LeaveAsync(NodeCluster cluster, SteadyLoad load, string nodeId)
    {
        var leaver = cluster.Node(nodeId);
        var plan = await PlanAsync(cluster, $"?leave={nodeId}");
        load.BeginPhase($"{nodeId} leaves", [.. cluster.Nodes.Where(node => node != leaver)], leaver);
        // Wait until the clients have used the node. On a fast machine, it could otherwise leave before any request reaches it.
        await Poll.UntilAsync(
            () => load.ServedByTransitioningNodes > 20, () =>
                $"The joining and leaving nodes served only {load.ServedByTransitioningNodes} requests.");
        var (status, body) = await leaver.PostAsync("/admin/leave");
        Assert.True(status == HttpStatusCode.Accepted, body);
        await leaver.WaitUntilLeftAsync();
        // Stop routing requests to the node before it shuts down, or they would be aborted.
        load.BeginPhase($"{nodeId} has left", [.. cluster.Nodes.Where(node => node != leaver)]);
        Assert.Equal(0, await leaver.StopAsync());
        cluster.RemoveStoppedNode(leaver);
        await cluster.WaitForStableRingAsync();
        await ShouldBeAsPlannedAsync(cluster, plan, nodeId);
        load.BeginPhase($"without {nodeId}", [.. cluster.Nodes]);
    }

    private async Task ShouldBeAsPlannedAsync(NodeCluster cluster, PlanResponse plan, string nodeId)
    {
        var ring = await cluster.Nodes[0].GetAsync<RingResponse>("/admin/ring");
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{nodeId}: {plan.MovedReplicas} replicas of partitions moved, {plan.UnavoidableReplicas:0.0} unavoidable; "
            + $"balance {ring.Balance.PrimariesMaxToMean:0.000} by primaries, {ring.Balance.ReplicasMaxToMean:0.000} by replicas"));
        Assert.Equal(plan.DigestAfter, ring.Digest);
        Assert.Equal(plan.PreferenceListsAfter, ring.PreferenceLists);
        Assert.InRange(plan.MovedReplicas, 0, 1.25 * plan.UnavoidableReplicas);
        Assert.InRange(ring.Balance.PrimariesMaxToMean, 1, plan.Change.Contains("joins", StringComparison.Ordinal) ? 1.10 : 1.30);
        Assert.InRange(ring.Balance.ReplicasMaxToMean, 1, plan.Change.Contains("joins", StringComparison.Ordinal) ? 1.10 : 1.30);
    }

    private static Task<PlanResponse> PlanAsync(NodeCluster cluster, string query) =>
        cluster.Nodes[0].GetAsync<PlanResponse>("/admin/plan" + query);
}
