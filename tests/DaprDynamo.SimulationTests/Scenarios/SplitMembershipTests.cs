using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests that the nodes agree on the membership after a network partition heals, even if its two sides hold conflicting versions of one
/// member's entry.
/// </summary>
public class SplitMembershipTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 5_000,
        MembershipSyncTimeoutMs = 1_000,
        ExchangeIntervalMs = 2_000,
    };

    private static readonly TimeSpan UntilDown = TimeSpan.FromSeconds(8);

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [Trait("Tier", "CI")]
    public void Removal_overrides_a_concurrent_rejoin_across_a_network_partition(int restarts)
    {
        using var split = new SplitCluster();
        var scenario = split.Scenario;
        var removed = split.Lost;
        var at = split.Others[0];
        scenario.RunUntil(() => scenario.Remove(at, removed.NodeId) is RingChangeStarted, "the removal begins");
        scenario.RunUntil(() => RecordAt(at, removed) is { State: MemberState.Left }, "it is removed");

        removed.Start();
        for (var i = 0; i < restarts; i++)
        {
            scenario.Run(TimeSpan.FromSeconds(5));
            removed.Crash();
            removed.Start();
        }

        scenario.RunUntil(
            () => RecordAt(split.Silent, removed) is { State: MemberState.Ready } && Serves(removed),
            "the member serves on the side that missed its removal");
        var written = split.WriteAt(removed);
        split.Heal();

        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => RecordAt(node, removed) is { State: MemberState.Left, IsRemoved: true }),
            "all know that it is removed");
        split.AssertAllKnowTheSame();
        split.AssertAllFind(written);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Replaced_member_stays_removed_even_if_it_rejoined_during_a_network_partition()
    {
        using var split = new SplitCluster();
        var scenario = split.Scenario;
        var replaced = split.Lost;
        var replacement = scenario.Join(replaces: replaced.NodeId);
        scenario.RunUntil(
            () => replacement.IsUp && RecordAt(replacement, replacement) is { State: MemberState.Ready, RingChangePhase: ChangePhase.None },
            "it is replaced");

        replaced.Start();
        scenario.RunUntil(
            () => RecordAt(split.Silent, replaced) is { State: MemberState.Ready } && Serves(replaced),
            "the member serves on the side that missed its replacement");
        var written = split.WriteAt(replaced);
        split.Heal();

        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => RecordAt(node, replaced) is { State: MemberState.Left, IsRemoved: true }),
            "all know that it is replaced");
        split.AssertAllKnowTheSame();
        split.AssertAllFind(written);
    }

    [Fact]
    public void Ring_converges_after_both_sides_of_a_partition_remove_the_same_member()
    {
        using var split = new SplitCluster();
        var scenario = split.Scenario;
        var removed = split.Lost;
        SimulatedNode[] sides = [split.Silent, split.Others[0]];
        foreach (var side in sides)
        {
            scenario.RunUntil(() => scenario.Remove(side, removed.NodeId, isForced: true) is RingChangeStarted, "the removal begins");
        }

        scenario.RunUntil(() => sides.All(side => RecordAt(side, removed) is { State: MemberState.Left }), "it is removed on both sides");
        scenario.Destroy(removed);
        split.Heal();

        split.AssertAllKnowTheSame();
    }

    private static MemberRecord? RecordAt(SimulatedNode at, SimulatedNode member) =>
        at.Engine?.Membership.Current.Members.GetValueOrDefault(member.NodeId);

    private static bool Serves(SimulatedNode node) => node.Engine is { NotServingReason: null };

    /// <summary>
    /// A cluster of six in which one member is down and has lost its disk. A network partition separates that member and one other from the
    /// remaining four.
    /// </summary>
    private sealed class SplitCluster : IDisposable
    {
        private readonly List<Action> _heal;
        private readonly Dictionary<(string At, string Of), (ulong Incarnation, ulong Epoch)> _known = [];

        internal SplitCluster()
        {
            Scenario = Scenario.Start(Engine, nodes: 6);
            Lost = Scenario.PreferenceList[0];
            Silent = Scenario.PreferenceList[1];
            Others = [.. Scenario.PreferenceList.Skip(2)];
            Lost.LoseDisk();
            Scenario.Run(UntilDown);
            var side = new HashSet<string>(StringComparer.Ordinal) { Lost.NodeId, Silent.NodeId };
            var rest = Others.Select(node => node.NodeId).Append("node-7").ToHashSet(StringComparer.Ordinal);
            _heal = [Scenario.Cluster.Network.Conditions.Cut(side, rest), Scenario.Cluster.Network.Conditions.Cut(rest, side)];
            Scenario.Run(UntilDown);
        }

        internal Scenario Scenario { get; }

        internal SimulatedNode Lost { get; }

        internal SimulatedNode Silent { get; }

        internal IReadOnlyList<SimulatedNode> Others { get; }

        internal IReadOnlyList<Key> WriteAt(SimulatedNode node) => [.. ManyKeys.Of(40).Where(key => TryWrite(node, key))];

        /// <summary>
        /// Heals the network partition, and asserts that no node ever sees a member's incarnation number or the ring epoch decrease.
        /// </summary>
        internal void Heal()
        {
            _heal.ForEach(heal => heal());
            for (var i = 0; i < 500; i++)
            {
                Scenario.Run(TimeSpan.FromMilliseconds(20));
                foreach (var view in Scenario.Cluster.Nodes.Where(Serves).Select(node => node.Engine!.Membership))
                {
                    foreach (var record in view.Current.Members.Values)
                    {
                        var (incarnation, epoch) = _known.GetValueOrDefault((view.SelfId, record.NodeId));
                        Assert.True(
                            record.Incarnation >= incarnation, $"{view.SelfId} goes back to an earlier incarnation of {record.NodeId}.");
                        Assert.True(view.Current.RingEpoch >= epoch, $"{view.SelfId} goes back to an earlier epoch.");
                        _known[(view.SelfId, record.NodeId)] = (record.Incarnation, view.Current.RingEpoch);
                    }
                }
            }
        }

        internal void AssertAllKnowTheSame()
        {
            Scenario.RunUntil(
                () => Scenario.Cluster.Nodes.Select(node => node.Engine!.Membership.Current.MembershipDigest).Distinct().Count() == 1,
                "all nodes have the same membership view");
            Assert.Single(Scenario.Cluster.Nodes.Select(node => node.Engine!.Membership.Current.ReadPlacement.Digest).Distinct());
        }

        internal void AssertAllFind(IReadOnlyList<Key> written)
        {
            Assert.NotEmpty(written);
            foreach (var node in Scenario.Cluster.Nodes.Where(Serves))
            {
                Assert.All(written, key => Assert.Equal(OperationStatus.Found, Scenario.Execute(node, new ReadKey(key, null)).Status));
            }
        }

        public void Dispose() => Scenario.Dispose();

        private bool TryWrite(SimulatedNode node, Key key) =>
            Scenario.Execute(node, WriteKey.Put(key, null, "kept"u8.ToArray(), VersionVector.Empty)).Status == OperationStatus.Written;
    }
}
