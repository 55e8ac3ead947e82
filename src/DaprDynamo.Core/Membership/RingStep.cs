using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>Where one node's ring stands in relation to another's.</summary>
public enum RingRelation
{
    /// <summary>The rings are several steps apart, or one node has taken a step that the other's history lacks.</summary>
    Unrelated,

    /// <summary>It is the preceding step of the same ring change.</summary>
    Previous,

    /// <summary>It is the same ring, reached by the same steps.</summary>
    Same,

    /// <summary>It is the following step of the same ring change.</summary>
    Next,
}

/// <summary>
/// Identifies a node's ring, and links it to the adjacent steps of the change in progress. The epoch cannot do that: it is a sum over all
/// members, so steps that a member has taken behind a network partition can add up to the epoch of another ring.
/// <para>
/// A ring without a change has no links, because its records do not say how it was reached or what follows. Of two adjacent steps, at least
/// one has a change in progress, and that one names the other. A ring with several changes in progress has no adjacent steps.
/// </para>
/// </summary>
/// <param name="Epoch">The sum of the members' step counts. It orders the rings of one node only.</param>
/// <param name="Digest">
/// A hash of the old, read and new ring, and of each member's step count. The counts distinguish the ring after an abort from the same ring
/// before the change, and from the same ring after another member's abort. It is 0 only in <see cref="None"/>.
/// </param>
public sealed record RingStep(ulong Epoch, ulong Digest)
{
    /// <summary>The ring of a request whose sender has none.</summary>
    public static readonly RingStep None = new(0, 0);

    /// <summary>The digest of the step before this one; 0 unless one change is in progress.</summary>
    public ulong PreviousDigest { get; init; }

    /// <summary>The digest of the step that ends the change from here, by an abort or by its completion; 0 if there is none.</summary>
    public ulong EndDigest { get; init; }

    /// <summary>Computes the step from all member records, and from the rings that they yield.</summary>
    public static RingStep Of(IReadOnlyCollection<MemberRecord> records, RingTransition rings)
    {
        var (from, to) = (rings.OldRing, rings.NewRing);
        var counts = records.ToDictionary(record => record.NodeId, record => record.RingChangeStepCount, StringComparer.Ordinal);
        var step = new RingStep(counts.Values.Aggregate(0UL, (sum, count) => sum + count), DigestOf(counts, from, rings.ReadRing, to));
        if (records.Where(record => record.RingChangePhase != ChangePhase.None).ToList() is not [var change])
        {
            return step;
        }

        var before = new Dictionary<string, ulong>(counts, StringComparer.Ordinal) { [change.NodeId] = change.RingChangeStepCount - 1 };
        var after = new Dictionary<string, ulong>(counts, StringComparer.Ordinal) { [change.NodeId] = change.RingChangeStepCount + 1 };
        return change switch
        {
            { RingChangePhase: ChangePhase.Switched } =>
                step with { PreviousDigest = DigestOf(before, from, from, to), EndDigest = DigestOf(after, to, to, to) },

            // A removal is never aborted. That digest would match a removed member that has aborted a leave of its own.
            { IsRemoved: true } => step with { PreviousDigest = DigestOf(before, from, from, from) },
            _ => step with { PreviousDigest = DigestOf(before, from, from, from), EndDigest = DigestOf(after, from, from, from) },
        };
    }

    /// <summary>Returns where this step, which a peer may have sent, stands in relation to a node's own.</summary>
    public RingRelation RelationTo(RingStep own) => this switch
    {
        // A missing link is 0 too, and must not match the digest of a sender without a ring.
        { Digest: 0 } => RingRelation.Unrelated,
        _ when Digest == own.Digest => RingRelation.Same,
        _ when Precedes(own) => RingRelation.Previous,
        _ when own.Precedes(this) => RingRelation.Next,
        _ => RingRelation.Unrelated,
    };

    private bool Precedes(RingStep later) => later.PreviousDigest == Digest || EndDigest == later.Digest;

    private static ulong DigestOf(Dictionary<string, ulong> stepCounts, Placement oldRing, Placement readRing, Placement newRing)
    {
        var text = new StringBuilder($"{oldRing.Digest}/{readRing.Digest}/{newRing.Digest}");

        // Leave out the members without a step, so that a New member's arrival does not change the digest.
        foreach (var (nodeId, count) in stepCounts.Where(pair => pair.Value > 0).OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            text.Append(CultureInfo.InvariantCulture, $"\n{nodeId}/{count}");
        }

        return Math.Max(1, BinaryPrimitives.ReadUInt64BigEndian(MD5.HashData(Encoding.UTF8.GetBytes(text.ToString()))));
    }
}
