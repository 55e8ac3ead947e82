using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Tests whether node "a" may open its data directory, given its saved member records and what "b" runs now.</summary>
public class ReleaseCheckTests
{
    private const Feature Release7 = (Feature)18;

    private static readonly ClusterSettings Settings = new("test", new PartitionSpace(16), new QuorumSettings(3, 2, 2));
    private static readonly PeerFailure Down = new(PeerFailureKind.Unreachable, "Down.");

    /// <param name="own">The saved feature of "a".</param>
    /// <param name="saved">The saved feature of "b".</param>
    /// <param name="announced">The feature in the record that "b" has of itself; null if it is down.</param>
    /// <param name="isUpgraded">Whether "b" runs this release.</param>
    [Theory]
    [InlineData(Release7, Release7, Release7, false, true)]
    [InlineData(Feature.None, Feature.None, Feature.None, false, true)]
    [InlineData(Feature.Release8, Release7, Release7, false, true)]
    [InlineData(Release7, Release7, null, false, false)]
    [InlineData(Release7, Release7, Release7, true, false)]
    [InlineData(Release7, Release7, Feature.Release8, false, false)]
    [InlineData(Feature.Release8, Feature.Release8, Feature.Release8, false, false)]
    [InlineData(Feature.Release9Staged, Release7, Release7, false, false)]
    [InlineData(Feature.Release8Held, Feature.Release8Held, Feature.Release8Held, false, true)]
    [InlineData(Feature.Release8Held, Feature.Release8Staged, Feature.Release8Staged, false, true)]
    [InlineData(Feature.Release8Held, Feature.Release8Held, null, false, false)]
    [InlineData(Feature.Release8Held, Feature.Release8Held, Feature.Release8Held, true, false)]
    [InlineData(Feature.Release8Staged, Feature.Release8Staged, Feature.Release8, false, false)]
    public async Task First_start_is_refused_only_beside_a_running_member_that_is_too_old(
        Feature own, Feature saved, Feature? announced, bool isUpgraded, bool isRefused) =>
        Assert.Equal(isRefused, await IsRefusedAsync(own, saved, announced, isUpgraded, Down));

    [Fact]
    public async Task First_start_is_refused_if_a_member_rejects_the_token_or_the_cluster_name() =>
        Assert.True(await IsRefusedAsync(Release7, Release7, announced: null, isUpgraded: false, new(PeerFailureKind.Refused, "No.")));

    [Fact]
    public Task First_start_is_refused_with_another_node_ID() => Assert.ThrowsAsync<StoreMismatchException>(
        () => IsRefusedAsync(Release7, Release7, announced: null, isUpgraded: false, Down, nodeId: "c"));

    private static async Task<bool> IsRefusedAsync(
        Feature own, Feature saved, Feature? announced, bool isUpgraded, PeerFailure failure, string nodeId = "a")
    {
        var ring = InitialRing.Of(Settings, [("a", new Uri("http://a"), ""), ("b", new Uri("http://b"), "")]);
        MemberRecord[] records = [ring[0] with { NewestSupportedFeature = own }, ring[1] with { NewestSupportedFeature = saved }];
        var metadata = SavedMembership.Encode("a", "cluster", records, mayRejoin: false);
        var latest = announced is { } feature ? ring[1].WithNextVersion() with { NewestSupportedFeature = feature } : null;
        var options = new MembershipOptions { Settings = Settings, NodeId = nodeId, Address = ring[0].Address };

        var verdict = await new ReleaseCheck(options, new Peer(latest, isUpgraded, failure), TimeProvider.System)
            .CheckBeforeFirstStartAsync(metadata, () => Task.CompletedTask, CancellationToken.None);

        return verdict.IsDenied;
    }

    private sealed class Peer(MemberRecord? self, bool isUpgraded, PeerFailure failure) : IReplicaTransport
    {
        public string? NotReadyReason => null;

        public Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
            Task.FromResult<PeerResponse>(request switch
            {
                _ when self is null => failure,
                SyncMembers sync => new MembersSynced(sync.ClusterId, [self], []),
                _ => new Pong(default, new MemberStatus(0, 0, 0, 0, TransferProgress.None))
                {
                    ReleaseNumber = isUpgraded ? Pong.CurrentReleaseNumber : Pong.CurrentReleaseNumber - 1,
                },
            });
    }
}
