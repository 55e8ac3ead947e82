using System.Net;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests the rebalance operation through the admin API of an in-process cluster.</summary>
[Trait("Tier", "CI")]
public sealed class RebalanceTests : IAsyncLifetime
{
    private const int InitialMembers = 6;
    private const int KeyCount = 200;
    private const int ValueSizeBytes = 1_000;

    private const int Partitions = 32;

    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:Partitions"] = $"{Partitions}" });
        foreach (var number in Enumerable.Range(2, InitialMembers - 1))
        {
            await _cluster.JoinAsync(number);
        }
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Rebalance_balances_the_ring_as_planned_and_keeps_all_data()
    {
        var value = new string('v', ValueSizeBytes);
        for (var number = 0; number < KeyCount; number++)
        {
            using var created = await _cluster.Http.PostAsJsonAsync(UriOf("node-1", $"/v1/key-{number}"), new { value });
            Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        }

        foreach (var leaverId in FindUnbalancingLeavers())
        {
            AssertMovedBytesEstimate(
                await _cluster.Http.GetFromJsonAsync<PlanResponse>(UriOf("node-1", $"/admin/plan?leave={leaverId}")));
            using var leaving = await _cluster.Http.PostAsync(UriOf(leaverId, "/admin/leave"), content: null);
            Assert.Equal(HttpStatusCode.Accepted, leaving.StatusCode);
            await _cluster.WaitUntilLeftAsync(leaverId);
            await _cluster.StopAsync(leaverId);
            await _cluster.WaitForStableRingAsync();
        }

        var plan = (await _cluster.Http.GetFromJsonAsync<PlanResponse>(UriOf("node-1", "/admin/plan?rebalance=true")))!;
        Assert.Matches("^[2-9] members take over more partitions", plan.Change);
        using var started = await _cluster.Http.PostAsync(UriOf("node-1", "/admin/rebalance"), content: null);
        Assert.Equal(HttpStatusCode.Accepted, started.StatusCode);
        await Poll.ForValueAsync(
            async () => (await RingAsync()).Balance,
            balance => balance is { PrimariesMaxToMean: <= 1.10, ReplicasMaxToMean: <= 1.10 },
            "The ring did not become balanced.");
        await _cluster.WaitForStableRingAsync();
        await ShouldBeAsPlannedAsync(plan);

        using var again = await _cluster.Http.PostAsync(UriOf("node-1", "/admin/rebalance"), content: null);
        Assert.Equal(HttpStatusCode.OK, again.StatusCode);
        Assert.Contains("balanced", await again.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        for (var number = 0; number < KeyCount; number++)
        {
            using var read = await _cluster.Http.GetAsync(UriOf("node-1", $"/v1/key-{number}"));
            Assert.Equal(HttpStatusCode.OK, read.StatusCode);
        }
    }

    private static void AssertMovedBytesEstimate(PlanResponse? plan)
    {
        // The plan's byte count is an estimate, which the node extrapolates from its own partitions. It must be near this value, because
        // all partitions have a similar size.
        var expected = (double)KeyCount * ValueSizeBytes / Partitions * plan!.MovedReplicas;
        Assert.InRange(plan.MovedReplicas, 1, Partitions * 3);
        Assert.InRange(plan.MovedSizeBytes, expected / 2, expected * 2);
    }

    private async Task ShouldBeAsPlannedAsync(PlanResponse plan)
    {
        var ring = await RingAsync();
        Assert.Equal(plan.DigestAfter, ring.Digest);
        Assert.Equal(plan.PreferenceListsAfter, ring.PreferenceLists);
        Assert.Equal(plan.BalanceAfter, ring.Balance);
        Assert.InRange(plan.MovedReplicas, plan.UnavoidableReplicas, Partitions * 3);
        Assert.Equal(plan.MovedReplicas, plan.Members.Sum(member => member.Gains));
    }

    /// <summary>
    /// Finds two members whose departure unbalances the ring so much that several members must claim more partitions. This can be computed
    /// in advance, because the ring is a pure function of the joins and leaves.
    /// </summary>
    private static IReadOnlyList<string> FindUnbalancingLeavers()
    {
        var settings = new ClusterSettings("", new PartitionSpace(Partitions), new QuorumSettings(3, 2, 2));
        var records = InitialRing.Of(
            settings,
            Enumerable.Range(1, InitialMembers).Select(number => ($"node-{number}", new Uri($"http://node-{number}"), "default")));
        var others = Enumerable.Range(2, InitialMembers - 1).Select(number => $"node-{number}").ToList();
        return (from first in others
                from second in others
                where first != second
                let left = RecordsAfterLeave(settings, RecordsAfterLeave(settings, records, first), second)
                let steps = RingPlans.RebalanceSteps(settings.Space, settings.Quorum.Replicas, [.. left])
                where steps.Select(step => step.NodeId).Distinct().Count() > 1
                select (IReadOnlyList<string>)[first, second]).First();
    }

    private static IReadOnlyList<MemberRecord> RecordsAfterLeave(
        ClusterSettings settings, IReadOnlyList<MemberRecord> records, string leaverId)
    {
        var leaving = RingPlans.Leave(
            settings.Space, settings.Quorum.Replicas, [.. records], records.Single(record => record.NodeId == leaverId));
        var left = RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(leaving));
        List<MemberRecord> after = [.. records.Select(record => record.NodeId == leaverId ? left : record)];
        return [.. after.Select(record => RingPlans.AdoptTransferredTokens([.. after], record) ?? record)];
    }

    private async Task<RingResponse> RingAsync() => (await _cluster.Http.GetFromJsonAsync<RingResponse>(UriOf("node-1", "/admin/ring")))!;

    private Uri UriOf(string nodeId, string pathAndQuery) => new(_cluster.Nodes[nodeId].Address, pathAndQuery);
}
