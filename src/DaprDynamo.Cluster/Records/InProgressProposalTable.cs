using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>An accepted but uncommitted proposal, and the promised ballot. Each round of a recovery raises one of them.</summary>
internal readonly record struct ProposalProgress(ProposalId Id, ulong PromisedBallotNumber)
{
    /// <summary>See <see cref="Vote.LastPeerVote"/>. It is not stored, because a copy of a register must not count as a vote.</summary>
    internal PeerVote LastPeerVote { get; init; }

    /// <inheritdoc cref="Proposal.Role"/>
    internal TransactionRole? Role { get; init; }

    /// <inheritdoc cref="Proposal.SizeBytes"/>
    internal int SizeBytes { get; init; }

    internal ProposalProgress Max(ProposalProgress other) => (Id > other.Id ? this : other) with
    {
        PromisedBallotNumber = Math.Max(PromisedBallotNumber, other.PromisedBallotNumber),
        LastPeerVote = LastPeerVote,
    };
}

/// <summary>
/// Tracks each key's newest accepted but uncommitted proposal, so that recovery needs no scan of the registers. Thread-safe.
/// </summary>
internal sealed class InProgressProposalTable
{
    // A ConcurrentDictionary would allocate a node for each change of an entry.
    private readonly Dictionary<Key, ProposalProgress> _progressByKey = [];
    private readonly Lock _lock = new();

    /// <summary>
    /// Updates a key's entry from its register. IDs are compared because a key's updates can complete out of order, and an older update
    /// must not overwrite or remove a newer entry.
    /// </summary>
    /// <param name="endedId">The key's entry before the register was read. It has ended if the register has no proposal.</param>
    internal void Update(Key key, Register register, ProposalId? endedId = null)
    {
        lock (_lock)
        {
            var isTracked = _progressByKey.TryGetValue(key, out var tracked);
            if (register.Accepted is { } accepted)
            {
                var progress = new ProposalProgress(accepted.Id, register.PromisedBallot.Number)
                {
                    Role = accepted.Role,
                    SizeBytes = accepted.SizeBytes,
                };
                _progressByKey[key] = isTracked ? tracked.Max(progress) : progress;
            }
            else if (isTracked && (tracked.Id <= register.LastCommittedProposalId || tracked.Id == endedId))
            {
                _progressByKey.Remove(key);
            }
        }
    }

    /// <summary>Records that this replica has voted for a peer's proposal, unless the key's entry has moved on.</summary>
    internal void AddVote(Key key, PeerVote vote)
    {
        lock (_lock)
        {
            if (_progressByKey.TryGetValue(key, out var tracked) && tracked.Id == vote.Id)
            {
                _progressByKey[key] = tracked with { LastPeerVote = vote };
            }
        }
    }

    /// <summary>Adds a key whose register is corrupt, without a proposal ID. The register's repair corrects the entry.</summary>
    internal void AddUnknown(Key key)
    {
        lock (_lock)
        {
            _progressByKey.TryAdd(key, default);
        }
    }

    internal PeerVote LastPeerVoteOf(Key key) => Find(key)?.LastPeerVote ?? default;

    internal bool Contains(Key key) => Find(key) is not null;

    internal bool Contains(Key key, ProposalId id) => Find(key)?.Id == id;

    internal KeyValuePair<Key, ProposalProgress>[] ToArray()
    {
        lock (_lock)
        {
            return [.. _progressByKey];
        }
    }

    internal ProposalProgress? Find(Key key)
    {
        lock (_lock)
        {
            return _progressByKey.TryGetValue(key, out var tracked) ? tracked : null;
        }
    }
}
