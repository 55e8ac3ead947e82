using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>What phase 1 asks the acceptors to promise.</summary>
internal enum BallotKind
{
    /// <summary>A new ballot for one key. It is the fallback that every release supports, and the only kind that can recover.</summary>
    NewForKey,

    /// <summary>The ballot that this process has already prepared for the key.</summary>
    RepeatedForKey,

    /// <summary>The ballot of the key's partition, which the acceptors persist only once.</summary>
    Partition,
}

internal readonly record struct ChosenBallot(Ballot Ballot, BallotKind Kind);

/// <summary>
/// Chooses the ballot for phase 1, and remembers the one that this node has claimed for each partition. Forgetting those is safe, because
/// a new claim is higher than what the acceptors have promised. Thread-safe.
/// </summary>
internal sealed class BallotChooser(NodeContext node, RegisterStore registers, PartitionPromises promises)
{
    /// <summary>How far a claim exceeds the highest known ballot, so that it also exceeds most ballots of the partition's keys.</summary>
    private const ulong NumbersSkippedPerClaim = 100;

    /// <summary>
    /// A claim preempts the proposals of all keys of its partition. Between claims, two nodes that each believe to be the first healthy
    /// replica compete only for the keys that both use.
    /// </summary>
    private static readonly TimeSpan MinTimeBetweenClaims = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Claim> _claims = [];

    internal async ValueTask<ChosenBallot> ChooseAsync(PaxosSession session)
    {
        var own = await registers.ReadAsync(session.Key, CancellationToken.None);
        var highest = Ballot.Max(Ballot.Max(own.PromisedBallot, promises.EnforcedFor(session.Partition)), session.State.HighestRivalBallot);
        var isSettled = own.Accepted is null && !session.State.MayHaveProposalInProgress;
        var mayShare = isSettled && session.View.AllMembersSupport(Feature.PartitionBallots);
        var shared = mayShare ? ChooseShared(session.Partition, highest) : null;
        return shared ?? new(new(highest.Number + 1, node.NextProposerId()), BallotKind.NewForKey);
    }

    /// <summary>Returns whether a partition's promise has outdated a prepared ballot, so that proposing with it would fail.</summary>
    internal bool IsOutdated(int partition, Ballot ballot) => promises.EnforcedFor(partition) > ballot;

    /// <summary>Returns whether this is the partition's claimed ballot, and no replica holds or can accept a lower proposal.</summary>
    internal bool IsExclusive(int partition, Ballot ballot, ulong ringEpoch)
    {
        lock (_lock)
        {
            return _claims.GetValueOrDefault(partition) is { } claim && claim.Ballot == ballot && claim.ExclusiveInEpoch == ringEpoch;
        }
    }

    /// <summary>Records that all replicas have promised a partition's ballot, and hold no proposal with another one.</summary>
    internal void OnExclusive(int partition, Ballot ballot, ulong ringEpoch)
    {
        lock (_lock)
        {
            if (_claims[partition].Ballot == ballot)
            {
                _claims[partition] = _claims[partition] with { ExclusiveInEpoch = ringEpoch };
            }
        }
    }

    /// <returns>Null if the key needs a new ballot of its own.</returns>
    private ChosenBallot? ChooseShared(int partition, Ballot highest)
    {
        lock (_lock)
        {
            var claim = _claims.GetValueOrDefault(partition);
            if (claim?.Ballot >= highest)
            {
                return new(claim.Ballot, BallotKind.Partition);
            }

            if (node.HasIssuedProposerId(highest.ProposerId))
            {
                return new(highest, BallotKind.RepeatedForKey);
            }

            if (claim is not null && node.Time.GetElapsedTime(claim.ClaimedAt) < MinTimeBetweenClaims)
            {
                return null;
            }

            var ballot = new Ballot(highest.Number + NumbersSkippedPerClaim, node.NextProposerId());
            _claims[partition] = new(ballot, node.Time.GetTimestamp(), ExclusiveInEpoch: null);
            return new(ballot, BallotKind.Partition);
        }
    }

    private sealed record Claim(Ballot Ballot, long ClaimedAt, ulong? ExclusiveInEpoch);
}
