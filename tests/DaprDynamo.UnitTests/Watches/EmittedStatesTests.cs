using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Watches;

public sealed class EmittedStatesTests
{
    private const long ExpiresAtMs = 5000;

    /// <summary>A further read could find the key already reaped, and would then report its expiry a second time.</summary>
    [Fact]
    public void Expiry_that_was_read_from_all_replicas_is_not_read_again()
    {
        var (emitted, key) = (new EmittedStates(minKeys: 8), Key.FromUtf8("a"u8));
        var record = DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new("node-1", 1, 1), "1"u8.ToArray(), out _, ExpiresAtMs);
        var expiry = new PendingChange(ChangeReason.Expiry, ["node-1"]) { ExpiredAtMs = ExpiresAtMs, MayHaveRemovedValue = true };
        emitted.CreateEventIfChanged(key, new(ChangeReason.Write, ["node-1"]), Read(ReplicaCoverage.Majority, atMs: 1));

        var change = emitted.CreateEventIfChanged(key, expiry, Read(ReplicaCoverage.All, ExpiresAtMs * 2));

        Assert.Equal(ChangeKind.Expired, change?.Kind);
        Assert.False(emitted.MustReadChangedKey(key, expiry));

        WatchedKey Read(ReplicaCoverage coverage, long atMs) => new(record, digest: 1, ["node-1"], coverage, new(atMs, IsKnown: true));
    }
}
