using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>What a <see cref="KeyProposer"/> needs from this node's store before an attempt.</summary>
/// <param name="RequestIds">The idempotent requests whose receipts to look up.</param>
/// <param name="DotCount">How many dot counters to allocate.</param>
/// <param name="IncludesRegister">Whether to read the register, which only phase 1 needs.</param>
internal readonly record struct LoadRequest(Key Key, ImmutableArray<ulong> RequestIds, int DotCount, bool IncludesRegister);

/// <summary>The response to a <see cref="LoadRequest"/>.</summary>
/// <param name="Register">Null unless it was requested.</param>
/// <param name="Actor">The writer identity under which this node's proposals appear in version vectors.</param>
/// <param name="LastDotCounter">The number before the allocated dot counters.</param>
internal sealed record LocalCopy(
    DottedVersionVectorSet Record, Register? Register, ImmutableArray<Receipt> Receipts, Actor Actor, ulong LastDotCounter,
    bool IsDiskFull)
{
    /// <inheritdoc cref="PlanContext.LacksSpaceForReceipts"/>
    internal bool LacksSpaceForReceipts { get; init; }
}

/// <summary>A request to end the transaction that blocks a key's operations, in case its coordinator does not.</summary>
/// <param name="UncommittedIntents">For a decision, the intents that no earlier inquiry has committed.</param>
internal sealed record Inquiry(Key Key, HeldProposal Held, Challenger Challenger, ImmutableArray<IntentReference> UncommittedIntents);

/// <summary>
/// Receives the output of a <see cref="KeyProposer"/>, and tells it about the cluster. No method waits: each starts work, whose result
/// comes back as an event.
/// </summary>
internal interface IProposerHost
{
    NodeContext Node { get; }

    ProposerIds Ids { get; }

    Random Random { get; }

    /// <summary>Returns the current ring view, and holds up ring changes until <see cref="ReleaseView"/>.</summary>
    ClusterView AcquireView();

    /// <summary>Holds an acquired view for one more call of <see cref="ReleaseView"/>.</summary>
    void RetainView(ClusterView view);

    void ReleaseView(ClusterView view);

    bool IsSuspect(string nodeId);

    /// <summary>Returns the acceptors in the order in which a read should contact them.</summary>
    List<string> OrderForRead(ImmutableArray<string> acceptorIds);

    /// <summary>Returns how long to wait for an acceptor's response to a read before contacting another one.</summary>
    TimeSpan HedgeDelayOf(string nodeId);

    /// <summary>
    /// Starts to read the store. The result goes to <see cref="KeyProposer.OnLoaded"/> or <see cref="KeyProposer.Fail"/>.
    /// </summary>
    void Load(LoadRequest request);

    /// <summary>Sends a round's request to an acceptor. Exactly one response goes to <see cref="AcceptorRound.Add"/>.</summary>
    void Send(AcceptorRound round, string nodeId);

    /// <summary>Sends a deferred round without waiting for other requests.</summary>
    void Expedite(AcceptorRound round);

    /// <summary>Starts an inquiry. Its end goes to <see cref="HeldProposal.OnInquiryEnded"/>.</summary>
    void Inquire(Inquiry inquiry);

    /// <summary>Asks for another step of the calling proposer by a deadline, even if no event arrives. Each step must ask again.</summary>
    void WakeBy(Deadline deadline);
}
