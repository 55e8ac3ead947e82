using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// One closing of the <see cref="WriteGate"/>, and what it applies to: whatever can change a key with its prefix. That includes the
/// decision of a transaction whose anchor is another key. An intent changes nothing until it is decided.
/// </summary>
/// <param name="prefix">The keys' prefix; null for all keys.</param>
internal sealed class WritePause(OperationId id, Key? prefix)
{
    internal OperationId Id => id;

    internal TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns whether a linearizable operation waits for the end of the pause.</summary>
    internal bool Parks(KeyOperation operation) => operation switch
    {
        Decide { RejectedNumber: 0 } decide => Includes(decide.Key, decide.Intents),
        WriteKey or ReadKey { ExtendExpiryToMs: not 0 } => Includes(operation.Key),
        _ => false,
    };

    /// <summary>Returns whether the commit of an accepted proposal could change a key.</summary>
    internal bool AppliesTo(Key key, TransactionRole? role) => role switch
    {
        Decision decision => Includes(key, decision.Intents),
        Intent => false,
        null => Includes(key),
    };

    /// <summary>Returns whether a request asks an acceptor to vote for a change.</summary>
    internal bool IsVoteForChange(PeerRequest request) => request switch
    {
        AcceptRequest { Proposal: var proposal } accept =>
            (proposal.Role is not null || !proposal.NewRecord.IsEmpty) && AppliesTo(accept.Key, proposal.Role),
        DirectWriteRequest write => Includes(write.Key),
        _ => false,
    };

    /// <summary>Returns whether a request may make an acceptor store a change. The abort of an intent commits an empty record.</summary>
    internal bool IsCommitOfChange(PeerRequest request) => request switch
    {
        CommitRequest commit => !commit.Proposal.NewRecord.IsEmpty && Includes(commit.Key),
        CommitByIdRequest commit => Includes(commit.Key),
        AcceptRequest accept => accept.Predecessor != ProposalId.None && Includes(accept.Key),
        _ => false,
    };

    private bool Includes(Key key) => key.StartsWith(prefix);

    private bool Includes(Key anchor, ImmutableArray<IntentReference> intents) =>
        Includes(anchor) || intents.Any(intent => Includes(intent.Key));
}
