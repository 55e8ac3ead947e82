using DaprDynamo.Core.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

/// <summary>Tests which of two records of the same member wins when gossip merges them.</summary>
public class MemberRecordTests
{
    private static readonly MemberRecords Ring = MemberRecords.Of(4);

    [Fact]
    public void Removal_record_supersedes_member_records_written_after_later_disk_replacements()
    {
        var dead = Ring["node-01"];
        var removal = RingPlans.Remove(Ring.Space, Ring.Replicas, Ring.All, dead).WithFingerprint();
        var returned = dead;
        for (var generations = 0; generations < 100; generations++)
        {
            returned = returned.WithNextDiskGeneration().WithNextRingChangeStep().WithFingerprint();
        }

        Assert.True(removal.Supersedes(returned));
        Assert.False(returned.Supersedes(removal));
        Assert.True(removal.WithNextDiskGeneration().WithFingerprint().Supersedes(removal));
    }

    [Fact]
    public void Exactly_one_of_two_concurrent_member_record_updates_supersedes_the_other()
    {
        var record = Ring["node-02"];
        var one = (record.WithNextVersion() with { Zone = "a" }).WithFingerprint();
        var other = (record.WithNextVersion() with { Zone = "b" }).WithFingerprint();

        Assert.NotEqual(one.Supersedes(other), other.Supersedes(one));
        Assert.Equal(one, (record.WithNextVersion() with { Zone = "a" }).WithFingerprint());
        Assert.All([one, other], changed => Assert.True(
            changed.Supersedes(record) && changed.WithNextVersion().WithFingerprint().Supersedes(one)
                && changed.WithNextVersion().WithFingerprint().Supersedes(other)));
    }

    [Fact]
    public void Member_record_from_an_earlier_release_keeps_its_version_number()
    {
        var received = Ring["node-03"] with { Version = 7 };

        Assert.Equal(7UL, received.WithFingerprint().Version);
        Assert.True(received.WithNextVersion().WithFingerprint().Supersedes(received));
    }

    [Fact]
    public void Feature_level_of_a_member_is_preserved_when_an_older_release_gossips_its_record()
    {
        var record = Ring["node-02"] with { NewestSupportedFeature = Feature.Release8, OwnersThatMissedTransfer = ["node-04"] };
        var read = MemberRecordCodec.Decode(MemberRecordCodec.Encode(record));
        Assert.Equal((Feature.Release8, "node-04"), (read.NewestSupportedFeature, Assert.Single(read.OwnersThatMissedTransfer)));

        // Build the member record as an older release decodes it. That release has no field for the supported feature, so the feature is
        // encoded as an extra entry in OwnersThatMissedTransfer, a list that it gossips unchanged. The entry includes the record's version,
        // so it becomes invalid when a downgraded member updates its record.
        var asSeenByOldRelease =
            record with { NewestSupportedFeature = Feature.None, OwnersThatMissedTransfer = ["node-04", $"/21/{record.Version >> 28}"] };
        Assert.Equal(MemberRecordCodec.Encode(record), MemberRecordCodec.Encode(asSeenByOldRelease));
        Assert.Equal(
            Feature.None, MemberRecordCodec.Decode(MemberRecordCodec.Encode(asSeenByOldRelease.WithNextVersion())).NewestSupportedFeature);
    }

    [Fact]
    public void Member_record_version_fits_in_53_bits_after_2000_disk_replacements()
    {
        var record = Ring["node-04"];
        for (var generations = 0; generations < 2_000; generations++)
        {
            record = record.WithNextDiskGeneration();
        }

        Assert.InRange(record.WithFingerprint().Version, 1UL, 1UL << 53);
    }
}
