using System.Text;
using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Versioning;

public class DottedVersionVectorSetTests
{
    private static readonly Actor A = new("a", 1, 1);
    private static readonly Actor B = new("b", 1, 1);

    [Fact]
    public void Write_counts_as_overwritten_or_deleted_exactly_if_it_is_known_and_has_no_value() =>
        Prop.ForAll(VersionVectorTests.Vectors(), VersionVectorTests.Vectors(), VersionVectorTests.Vectors(), (context, values, others) =>
        {
            var live = DotsOf(context).Where(values.Contains).ToList();
            var record = DottedVersionVectorSet.FromParts(context, [.. live.Select(dot => new Sibling(dot, default))]);

            // Also check each range alone, and the live dots alone, because most random vectors contain some removed write.
            VersionVector[] candidates =
            [
                others, VersionVector.FromRanges(live.Select(dot => new DotRange(dot))),
                .. others.Ranges.Select(range => VersionVector.FromRanges([range])),
            ];
            return candidates.All(writes =>
                record.HasOverwrittenOrDeletedAnyOf(writes) == DotsOf(writes).Any(dot => context.Contains(dot) && !live.Contains(dot)));

            static IEnumerable<Dot> DotsOf(VersionVector vector) => vector.Ranges.SelectMany(range =>
                Enumerable.Range((int)range.First, (int)(range.Last - range.First + 1)).Select(i => new Dot(range.Actor, (ulong)i)));
        }).CheckSeeded();

    [Fact]
    public void Merge_is_commutative_associative_and_idempotent() =>
        Prop.ForAll(Histories(), history =>
        {
            var replicas = history.Replay().Select(replica => replica.Versions).ToList();
            var x = replicas[0];
            var y = replicas[1];
            var z = replicas[2];
            return x.Merge(y).Equals(y.Merge(x))
                && x.Merge(y).Merge(z).Equals(x.Merge(y.Merge(z)))
                && x.Merge(x).Equals(x)
                && x.Merge(y).Merge(y).Equals(x.Merge(y));
        }).CheckSeeded();

    [Fact]
    public void Siblings_are_exactly_the_unreplaced_writes() =>
        Prop.ForAll(Histories(), history =>
            history.Replay().All(replica => replica.Live.SetEquals(replica.Versions.Siblings.Select(ValueOf)))).CheckSeeded();

    [Fact]
    public void Siblings_never_outnumber_concurrent_writes() =>
        Prop.ForAll(Histories(), history =>
        {
            var replicas = history.Replay();
            var merged = replicas.Select(replica => replica.Versions).Aggregate((left, right) => left.Merge(right));
            var replaced = replicas.SelectMany(replica => replica.ReplacedKnowingly).ToHashSet();
            return merged.Siblings.Select(ValueOf).ToHashSet().SetEquals(replicas.SelectMany(replica => replica.Known).Except(replaced));
        }).CheckSeeded();

    [Fact]
    public void Write_replaces_exactly_what_its_context_has_seen() =>
        Prop.ForAll(Histories(), history =>
        {
            var replicas = history.Replay();
            var seen = replicas[0].Versions.Context;
            var record = replicas[1].Versions;
            var written = record.Write(seen, new Actor("writer", 9, 9), "new"u8.ToArray(), out _);
            return written.Siblings.Select(sibling => sibling.Dot).Where(dot => dot.Actor.NodeId != "writer")
                .SequenceEqual(record.Siblings.Select(sibling => sibling.Dot).Where(dot => !seen.Contains(dot)));
        }).CheckSeeded();

    [Fact]
    public void Merge_with_a_stale_replica_does_not_resurrect_a_value()
    {
        var behind = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, "1");
        var deleted = behind.Delete(behind.Context);

        Assert.True(deleted.IsTombstone);
        Assert.True(deleted.Merge(behind).IsTombstone);
        Assert.True(behind.Merge(deleted).IsTombstone);
    }

    [Fact]
    public void Write_concurrent_with_a_delete_survives_it()
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, "1");
        var deleted = first.Delete(first.Context);
        var written = Write(first, first.Context, B, "2");

        Assert.Equal(["2"], deleted.Merge(written).Siblings.Select(ValueOf));
    }

    [Fact]
    public void Writes_with_the_same_context_become_siblings()
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, "1");
        var both = Write(Write(first, first.Context, A, "2"), first.Context, A, "3");

        Assert.Equal(["2", "3"], both.Siblings.Select(ValueOf));
        Assert.Equal(["4"], Write(both, both.Context, B, "4").Siblings.Select(ValueOf));
    }

    [Fact]
    public void Merge_without_new_data_returns_the_same_object()
    {
        var record = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, "1");
        var newer = Write(record, record.Context, A, "2");

        Assert.Same(newer, newer.Merge(record));
        Assert.Same(newer, record.Merge(newer));
    }

    [Fact]
    public void Retried_write_does_not_create_a_second_sibling()
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, "1");
        var written = Write(first, first.Context, A, "2");

        Assert.Equal(written, Write(written, first.Context, A, "2"));
        Assert.Equal(["2", "3"], Write(written, first.Context, A, "3").Siblings.Select(ValueOf));
        Assert.Equal(["2", "2"], Write(written, VersionVector.Empty, A, "2").Siblings.Select(ValueOf));
    }

    [Fact]
    public void Write_retried_on_another_coordinator_is_returned_as_one_value()
    {
        var first = Write(DottedVersionVectorSet.Empty, VersionVector.Empty, A, "1");
        var repeated = first.Write(first.Context, B, "2"u8.ToArray(), out var seenNow);
        var both = Write(first, first.Context, A, "2").Merge(repeated);

        Assert.Single(both.Values);
        Assert.Equal(["3"], Write(both, seenNow, A, "3").Siblings.Select(ValueOf));
        Assert.True(both.Delete(seenNow).IsTombstone);
    }

    /// <summary>
    /// Clients write with causal contexts that are stale, empty or taken from another client, through coordinators that lag behind each
    /// other, and rarely resolve siblings. Like a real store, the coordinators reject a write that would leave too many siblings.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "CI")]
    public void Causal_contexts_stay_small_when_clients_write_at_random(int seed)
    {
        const int actors = 3;
        const int maxSiblings = 8;
        var random = new Random(seed);
        var replicas = new DottedVersionVectorSet[actors];
        Array.Fill(replicas, DottedVersionVectorSet.Empty);
        var clocks = new VersionVector[5];
        Array.Fill(clocks, VersionVector.Empty);
        for (var round = 0; round < 10_000; round++)
        {
            var at = random.Next(actors);
            var client = random.Next(clocks.Length);
            var context = random.Next(20) == 0 ? clocks[random.Next(clocks.Length)] : clocks[client];
            var written = replicas[at].Write(context, new Actor($"node-{at}", 1, 1), BitConverter.GetBytes(round), out var seenNow);
            if (written.Siblings.Length <= maxSiblings)
            {
                replicas[at] = written;
                clocks[client] = seenNow;
            }
            else
            {
                clocks[client] = replicas[at].Context;
            }

            if (random.Next(3) == 0)
            {
                replicas[at] = replicas[at].Merge(replicas[random.Next(actors)]);
            }

            // Check that causal contexts stay small. Only a sibling can split an actor's counters into separate ranges, so the sibling
            // limit bounds the number of ranges per actor.
            Assert.InRange(clocks[client].Ranges.Length, 0, actors * maxSiblings);
            Assert.InRange(replicas[at].Context.Ranges.Length, 0, actors * maxSiblings);
        }
    }

    [Fact]
    public void Causal_context_stays_small_when_two_writers_alternate()
    {
        var record = DottedVersionVectorSet.Empty;
        var clocks = new[] { VersionVector.Empty, VersionVector.Empty };
        for (var round = 0; round < 2_000; round++)
        {
            record = record.Write(clocks[round % 2], A, BitConverter.GetBytes(round), out clocks[round % 2]);
            Assert.InRange(clocks[round % 2].Ranges.Length, 1, 2);
        }

        Assert.Equal(2, record.Siblings.Length);
    }

    [Fact]
    public void Record_with_a_sibling_that_its_causal_context_does_not_cover_is_rejected() =>
        Assert.Throws<ArgumentException>(
            () => DottedVersionVectorSet.FromParts(VersionVector.Empty, [new Sibling(new Dot(A, 1), default)]));

    private static DottedVersionVectorSet Write(DottedVersionVectorSet record, VersionVector seen, Actor actor, string value) =>
        record.Write(seen, actor, Encoding.UTF8.GetBytes(value), out _);

    private static string ValueOf(Sibling sibling) => Encoding.UTF8.GetString(sibling.Value.Span);

    private static Arbitrary<History> Histories() =>
        Gen.ListOf(from kind in Gen.Choose(0, 4)
                   from at in Gen.Choose(0, History.Replicas - 1)
                   from other in Gen.Choose(0, History.Replicas - 1)
                   select new Step(kind, at, other))
            .Select(steps => new History([.. steps])).ToArbitrary();

    /// <summary>
    /// A random history of three replicas. Replaying it also maintains a reference model, which tracks the expected outcome as plain sets
    /// of writes.
    /// </summary>
    private sealed record History(IReadOnlyList<Step> Steps)
    {
        internal const int Replicas = 3;

        internal IReadOnlyList<Replica> Replay()
        {
            var replicas = Enumerable.Range(0, Replicas).Select(number => new Replica(new Actor($"node-{number}", 1, 1))).ToList();
            var reads = new Read[Replicas];
            Array.Fill(reads, new Read(VersionVector.Empty, [], []));
            var writes = 0;
            foreach (var step in Steps)
            {
                var replica = replicas[step.At];
                switch (step.Kind)
                {
                    case 0:
                        reads[step.Other] = new Read(replica.Versions.Context, [.. replica.Known], [.. replica.Known]);
                        break;
                    case 1:
                        replica.Write(reads[step.Other], $"write-{++writes}");
                        break;
                    case 2:
                        // Simulate a client that continues with the causal context that its write returned, without reading again.
                        reads[step.Other] = replica.Write(reads[step.Other], $"write-{++writes}");
                        break;
                    case 3:
                        replica.Delete(reads[step.Other]);
                        break;
                    default:
                        replica.Merge(replicas[step.Other]);
                        break;
                }
            }

            return replicas;
        }
    }

    private sealed record Step(int Kind, int At, int Other);

    /// <summary>The causal context that a client holds after a read or write.</summary>
    /// <param name="Context">The client's clock.</param>
    /// <param name="Covered">The writes that the clock covers.</param>
    /// <param name="Seen">The covered writes that the client itself has read or written.</param>
    private sealed record Read(VersionVector Context, HashSet<string> Covered, HashSet<string> Seen);

    private sealed class Replica(Actor actor)
    {
        internal DottedVersionVectorSet Versions { get; private set; } = DottedVersionVectorSet.Empty;

        internal HashSet<string> Known { get; } = [];

        internal HashSet<string> Replaced { get; } = [];

        internal HashSet<string> ReplacedKnowingly { get; } = [];

        internal HashSet<string> Live => [.. Known.Except(Replaced)];

        internal Read Write(Read read, string value)
        {
            Versions = Versions.Write(read.Context, actor, Encoding.UTF8.GetBytes(value), out var seenNow);
            Replace(read);
            Known.Add(value);
            return new Read(seenNow, [.. Replaced, value], [.. read.Seen, value]);
        }

        internal void Delete(Read read)
        {
            Versions = Versions.Delete(read.Context);
            Replace(read);
        }

        internal void Merge(Replica other)
        {
            Versions = Versions.Merge(other.Versions);
            Learn(other.Known, other.Replaced);
        }

        private void Replace(Read read)
        {
            Learn(read.Covered, replaced: read.Covered);
            ReplacedKnowingly.UnionWith(read.Seen);
        }

        private void Learn(IEnumerable<string> known, IEnumerable<string> replaced)
        {
            Known.UnionWith(known);
            Replaced.UnionWith(replaced);
        }
    }
}
