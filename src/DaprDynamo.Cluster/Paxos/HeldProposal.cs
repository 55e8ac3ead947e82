using System.Collections.Immutable;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// A transaction's proposal that is chosen under this proposer's ballot, and locks the key until it is committed or aborted.
/// </summary>
/// <param name="context">The attempt that has proposed it.</param>
internal sealed class HeldProposal(Proposal proposal, RoundContext context)
{
    /// <summary>How long a coordinator has to release a key by itself, and the pause between inquiries.</summary>
    internal static readonly TimeSpan InquiryDelay = TimeSpan.FromMilliseconds(200);

    private Proposal? _proposal = proposal;
    private ImmutableArray<IntentReference> _uncommittedIntents = (proposal.Role as Decision)?.Intents ?? [];
    private int _runningInquiryCount;
    private bool _wasChallenged;

    internal bool HasValue => _proposal is not null;

    internal Proposal Proposal => _proposal ?? throw new InvalidOperationException("The held proposal's value has been dropped.");

    internal TransactionRole Role { get; } = proposal.Role!;

    /// <summary>A timestamp from before its content was read. Replicas reject its commit once that is too long ago.</summary>
    internal long ReadAt { get; } = context.StartedAt;

    /// <inheritdoc cref="RoundContext.RecordSizeBytes"/>
    internal int RecordSizeBytes { get; } = context.RecordSizeBytes;

    /// <summary>Until when blocked operations leave the proposal to its coordinator. After a takeover, that time has passed.</summary>
    internal Deadline InquiryDueAt { get; set; }

    /// <summary>Returns when to start the next inquiry. An older transaction's first one starts at once, even while another runs.</summary>
    internal Deadline NextInquiryFor(Challenger challenger) => challenger switch
    {
        Challenger.OlderTransaction when !_wasChallenged => default,
        _ => _runningInquiryCount > 0 ? Deadline.Never : InquiryDueAt,
    };

    internal void DropValue() => _proposal = null;

    internal Inquiry BeginInquiry(Key key, Challenger challenger)
    {
        _runningInquiryCount++;
        _wasChallenged |= challenger == Challenger.OlderTransaction;
        return new(key, this, challenger, _uncommittedIntents);
    }

    internal void OnInquiryEnded(ImmutableArray<IntentReference> uncommittedIntents, TimeProvider time)
    {
        _runningInquiryCount--;
        _uncommittedIntents = uncommittedIntents;
        InquiryDueAt = Deadline.After(InquiryDelay, time);
    }
}
