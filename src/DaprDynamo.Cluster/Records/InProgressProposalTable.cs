using System.Collections.Concurrent;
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
    private readonly ConcurrentDictionary<Key, ProposalProgress> _progressByKey = new();

    /// <summary>
    /// Updates a key's entry from its register. IDs are compared because a key's updates can complete out of order, and an older update
    /// must not overwrite or remove a newer entry.
    /// </summary>
    internal void Update(Key key, Register register)
    {
        if (register.Accepted is { } accepted)
        {
            var progress = new ProposalProgress(accepted.Id, register.PromisedBallot.Number) { Role = accepted.Role };
            _progressByKey.AddOrUpdate(key, static (_, added) => added, static (_, tracked, added) => tracked.Max(added), progress);
        }
        else if (_progressByKey.TryGetValue(key, out var tracked) && tracked.Id <= register.LastCommittedProposalId)
        {
            _progressByKey.TryRemove(KeyValuePair.Create(key, tracked));
        }
    }

    /// <summary>Records that this replica has voted for a peer's proposal, unless the key's entry has moved on.</summary>
    internal void AddVote(Key key, PeerVote vote)
    {
        if (_progressByKey.TryGetValue(key, out var tracked) && tracked.Id == vote.Id)
        {
            _progressByKey.TryUpdate(key, tracked with { LastPeerVote = vote }, tracked);
        }
    }

    internal PeerVote LastPeerVoteOf(Key key) => _progressByKey.GetValueOrDefault(key).LastPeerVote;

    /// <summary>Adds a key whose register is corrupt, without a proposal ID. The register's repair corrects the entry.</summary>
    internal void AddUnknown(Key key) => _progressByKey.TryAdd(key, default);

    internal bool Contains(Key key) => _progressByKey.ContainsKey(key);

    internal bool Contains(Key key, ProposalId id) => _progressByKey.TryGetValue(key, out var tracked) && tracked.Id == id;

    internal KeyValuePair<Key, ProposalProgress>[] ToArray() => _progressByKey.IsEmpty ? [] : _progressByKey.ToArray();
}
