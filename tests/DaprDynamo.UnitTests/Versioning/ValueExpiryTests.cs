using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Versioning;

/// <summary>Tests how records write, renew and merge values that have an expiry.</summary>
public class ValueExpiryTests
{
    private static readonly Actor A = new("a", 1, 1);
    private static readonly Actor B = new("b", 1, 1);

    [Fact]
    public void Overwritten_value_does_not_return_when_its_replacement_expires()
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 0);
        var second = Write(first, first.Context, A, 2, expiresAtMs: 100);

        Assert.True(second.WithoutExpired(99).IsLive);
        Assert.True(second.WithoutExpired(100).IsTombstone);
        Assert.True(second.WithoutExpired(100).Merge(first).IsTombstone);
        Assert.True(first.Merge(second).WithoutExpired(100).IsTombstone);
        Assert.Same(first, first.WithoutExpired(long.MaxValue));
    }

    [Fact]
    public void Extended_expiry_wins_in_either_merge_order()
    {
        var record = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 100);
        var renewed = record.ExtendExpiry(200);

        Assert.Equal((200, 200), (record.Merge(renewed).ExpiresAtMs, renewed.Merge(record).ExpiresAtMs));
        Assert.Same(renewed, renewed.ExtendExpiry(150));
        Assert.Same(renewed, renewed.Merge(record));
        Assert.Equal(RecordTag.Of(record), RecordTag.Of(renewed));
        Assert.NotEqual(record, renewed);
        Assert.NotEqual(RecordDigest.Of(Key.FromText("key"), record), RecordDigest.Of(Key.FromText("key"), renewed));
        Assert.True(renewed.Merge(record.Delete(record.Context)).IsTombstone);
    }

    [Fact]
    public void Dropped_value_keeps_its_digest_and_stays_expired()
    {
        var record = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 100);

        var dropped = RecordCodec.Decode(RecordCodec.Encode(record.DropExpiredValues(100)));

        Assert.Same(record, record.DropExpiredValues(99));
        Assert.Equal(0, dropped.ValuesSizeBytes);
        Assert.Equal(RecordDigest.Of(Key.FromText("key"), record), RecordDigest.Of(Key.FromText("key"), dropped));
        Assert.Same(dropped, dropped.Merge(record));
        Assert.Same(dropped, dropped.ExtendExpiry(200));
        Assert.False(dropped.WithoutExpired(0).IsLive);
    }

    [Fact]
    public void Renewed_copy_brings_its_bytes_into_any_merge_with_a_dropped_one()
    {
        var record = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 100);
        var renewed = record.ExtendExpiry(200);
        var dropped = record.DropExpiredValues(100);
        var droppedWithSibling = Write(dropped, VersionVector.Empty, B, 2, expiresAtMs: 0);

        Assert.All(
            [dropped.Merge(renewed), renewed.Merge(dropped), droppedWithSibling.Merge(renewed), renewed.Merge(droppedWithSibling)],
            merged => Assert.Equal([1], merged.WithoutExpired(150).Siblings[0].Value.ToArray()));
    }

    [Fact]
    public void Delete_of_one_dropped_value_keeps_a_concurrent_one_that_may_be_renewed_elsewhere()
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 100);
        var both = Write(first, VersionVector.Empty, B, 2, expiresAtMs: 100);

        Assert.Equal(B, Assert.Single(both.DropExpiredValues(100).Delete(first.Context).Siblings).Dot.Actor);
    }

    [Fact]
    public void Extending_the_expiry_leaves_a_value_without_one_unchanged()
    {
        var record = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 0);

        Assert.Same(record, record.ExtendExpiry(100));
    }

    [Theory]
    [InlineData(100, 200)]
    [InlineData(200, 100)]
    [InlineData(0, 100)]
    [InlineData(100, 0)]
    public void Retried_write_with_a_different_expiry_replaces_the_expiry(long firstMs, long secondMs)
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, firstMs);
        var again = Write(first, VersionVector.Empty, A, 1, secondMs);
        var same = Write(again, VersionVector.Empty, A, 1, secondMs);

        Assert.Equal(secondMs, Assert.Single(again.Siblings).ExpiresAtMs);
        Assert.Equal(secondMs, Assert.Single(again.Merge(first).Siblings).ExpiresAtMs);
        Assert.Equal(again, same);
    }

    [Fact]
    public void Record_expires_with_its_longest_lived_value()
    {
        var one = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, 1, expiresAtMs: 100);
        var two = Write(one, VersionVector.Empty, B, 2, expiresAtMs: 200);
        var three = Write(two, VersionVector.Empty, A, 3, expiresAtMs: 0);

        Assert.Equal((100, 200, 0), (one.ExpiresAtMs, two.ExpiresAtMs, three.ExpiresAtMs));
        Assert.Equal(100, two.ExpiryOfSeenSiblings(one.Context));
        Assert.Equal(200, two.ExpiryOfSeenSiblings(VersionVector.Empty));
        Assert.Single(two.WithoutExpired(150).Siblings);
    }

    [Fact]
    public void Merge_of_expiring_records_is_commutative_associative_and_idempotent()
    {
        var random = new Random(36);
        for (var round = 0; round < 2_000; round++)
        {
            DottedVersionVectorSet[] replicas = [DottedVersionVectorSet.Empty, DottedVersionVectorSet.Empty, DottedVersionVectorSet.Empty];
            for (var step = random.Next(12); step > 0; step--)
            {
                var at = random.Next(3);
                var other = random.Next(3);
                replicas[at] = random.Next(4) switch
                {
                    0 => replicas[at].Merge(replicas[other]),
                    1 => replicas[at].ExtendExpiry(random.Next(1, 5)),
                    2 => replicas[at].WithoutExpired(random.Next(5)),
                    _ => Write(replicas[at], replicas[other].Context, new Actor($"node-{at}", 1, 1), (byte)random.Next(3), random.Next(5)),
                };
            }

            var x = replicas[0];
            var y = replicas[1];
            var z = replicas[2];
            Assert.Equal(x.Merge(y), y.Merge(x));
            Assert.Equal(x.Merge(y).Merge(z), x.Merge(y.Merge(z)));
            Assert.Same(x, x.Merge(x));
            Assert.Equal(x.Merge(y), x.Merge(y).Merge(y));
        }
    }

    private static DottedVersionVectorSet Write(
        DottedVersionVectorSet record, VersionVector seen, Actor actor, byte value, long expiresAtMs) =>
        record.Write(seen, actor, new[] { value }, out _, expiresAtMs);
}
