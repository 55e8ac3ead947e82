using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>
/// Explains an operation that missed its quorum. Its responders alone would blame running replicas: the engine fails an operation as soon
/// as the quorum is out of reach, perhaps before it has asked any replica. So the count includes the replicas that answer heartbeats.
/// </summary>
/// <param name="result">The failure.</param>
/// <param name="needsMajority">Whether the operation used Paxos, which needs a majority even if the request's quorum is smaller.</param>
/// <param name="replicaIds">The key's replicas.</param>
/// <param name="isReplica">Whether a member is a replica of the key, before or after a ring change in progress.</param>
/// <param name="isReachable">Whether this node reaches a member.</param>
internal sealed class QuorumFailure(
    OperationResult result, bool needsMajority, IReadOnlyList<string> replicaIds, Func<string, bool> isReplica,
    Func<string, bool> isReachable)
{
    // Not even a strong read settles the outcome: a paused proposer may not have proposed the write yet.
    private const string LateWriteWarning = " The write may still take effect, even after a read that does not show it.";

    private readonly int _responded = result.Responders.Count(isReplica);

    // Read once, so that the message and the counts agree even if a peer's health changes in between.
    private readonly int _reachable = replicaIds.Where(isReachable).Union(result.Responders.Where(isReplica)).Count();

    internal int Needed => Math.Max(result.RequiredResponses, needsMajority ? Majority.Of(Replicas) : 1);

    /// <summary>The reachable replicas if they are too few; otherwise those that had responded when the operation failed.</summary>
    internal int Answered => AreTooFewReachable ? _reachable : _responded;

    internal int Fallbacks => result.Responders.Length - _responded;

    internal int Replicas => replicaIds.Count;

    /// <summary>
    /// Why the operation failed. It has a count only if unreachable replicas are the reason, because no other is exact. It names no
    /// timeout, because a lost connection ends an operation in the same way.
    /// </summary>
    internal string Reason => (AreTooFewReachable, needsMajority) switch
    {
        (true, _) => $"{_reachable} of {Replicas} replicas can be reached, but the request needs {Needed}.",
        (_, true) => $"The request did not get responses from {Needed} of the {Replicas} replicas, or a transaction kept the key locked.",
        _ => $"The request did not get responses from {Needed} of the {Replicas} replicas.",
    } + FallbackNote;

    private bool AreTooFewReachable => _reachable < Needed;

    private string FallbackNote => Fallbacks switch
    {
        0 => "",
        _ when _responded + Fallbacks < Needed => " Too few fallback nodes (temporary substitutes for replicas) responded.",
        _ => " Fallback nodes (temporary substitutes for replicas) responded, but they cannot confirm whether the key has a value.",
    };

    internal static QuorumFailure Of(Key key, bool isLinearizable, OperationResult result, RunningNode running)
    {
        var view = running.Membership.Current;
        return new(
            result, isLinearizable || result.IsOrdered, view.PreferenceListOf(key).ReplicaIds, nodeId => view.IsReplica(nodeId, key),
            running.Node.Admin.IsReachable);
    }

    /// <summary>Returns whether the operation may still take effect, and what to do, as text to append to the reason.</summary>
    internal string AdviceFor(KeyOperation operation) => operation switch
    {
        ReadKey { IsLinearizable: true, ExtendExpiryToMs: not 0 } =>
            result.Effect == OperationEffect.None
                ? " The expiry was not extended; try again shortly."
                : " It is unknown whether the expiry was extended; try again.",
        ReadKey => operation.IsLinearizable ? " Try again shortly." : "",
        _ when result.Effect == OperationEffect.None && operation.IsLinearizable => " Nothing was changed; try again shortly.",
        _ when result.Effect == OperationEffect.None => " Nothing was changed.",
        WriteKey { IdempotencyIdentity.IsIdempotent: true } =>
            $"{LateWriteWarning} A retry with the same 'Idempotency-Key' gets its outcome.",
        { IsLinearizable: true } => $"{LateWriteWarning} To retry writes safely, send an 'Idempotency-Key' with each.",
        _ => " The write may still take effect.",
    };
}
