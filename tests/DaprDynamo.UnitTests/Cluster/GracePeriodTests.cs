using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Records;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Cluster;

/// <summary>The ranges that the reaper reads from the index must hold exactly the records that are due.</summary>
public class GracePeriodTests
{
    private static readonly GracePeriod Grace = new(DeletionMs: 100, ExpiryMs: 200, WallClockMs: 1_000, ClusterTimeMs: 5_000);

    [Theory]
    [InlineData(900, true)]
    [InlineData(901, false)]
    [InlineData(1_099, false)]
    [InlineData(9_000_000, true)]
    public void Tombstone_is_due_after_the_grace_period_or_if_the_clock_was_set_back(long changedAtMs, bool isDue) => Assert.Equal(
        (isDue, isDue), (Grace.HasPassedFor(Tombstone() with { ChangedAtMs = changedAtMs }), IsRead(Grace, DueKind.Deletion, changedAtMs)));

    [Theory]
    [InlineData(4_800, 5_000L, true)]
    [InlineData(4_801, 5_000L, false)]
    [InlineData(1, null, false)]
    public void Expired_value_is_due_only_by_a_known_cluster_time(long expiresAtMs, long? clusterTimeMs, bool isDue)
    {
        var grace = Grace with { ClusterTimeMs = clusterTimeMs };

        Assert.Equal((isDue, isDue), (grace.HasPassedFor(RecordWithExpiries(expiresAtMs)), IsRead(grace, DueKind.Expiry, expiresAtMs)));
    }

    [Fact]
    public void Record_with_a_value_that_never_expires_is_never_due() => Assert.False(Grace.HasPassedFor(RecordWithExpiries(1, 0)));

    private static bool IsRead(GracePeriod grace, DueKind kind, long atMs) =>
        grace.SelectDueRanges(partition: 0).Any(range => range.Kind == kind && range.FromMs <= atMs && atMs <= range.ToMs);
}
