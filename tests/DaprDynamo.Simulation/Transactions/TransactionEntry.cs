using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>A client's request, with the responses to all of its copies.</summary>
/// <param name="Number">Identifies the request, also in the values that it writes.</param>
/// <param name="Transaction">The request.</param>
/// <param name="InvokedAt">When it was first sent.</param>
internal sealed record TransactionEntry(int Number, Transaction Transaction, TimeSpan InvokedAt)
{
    /// <summary>Whether the only operation is sent as a strong read or a conditional write instead.</summary>
    internal bool IsOrdinary { get; init; }

    /// <summary>The create, delete or renewal that is sent instead of the only operation; null for a linearizable request.</summary>
    internal KeyOperation? QuorumOperation { get; init; }

    /// <summary>Whether the faults gave the node of a <see cref="QuorumOperation"/> no reason to do without a majority.</summary>
    internal bool HadHealthyMajority { get; set; }

    /// <summary>For each account with a condition, the number of its writers in the version that the condition names.</summary>
    internal Dictionary<Key, int> ExpectedVersions { get; init; } = [];

    /// <summary>The responses in their order; null for one that did not arrive.</summary>
    internal List<TransactionResult?> Responses { get; } = [];

    /// <summary>A quorum read, by a majority of the replicas, of an account that the request had been reported to have put.</summary>
    internal (Key Key, OperationResult Result)? ReadBack { get; set; }

    /// <summary>When <see cref="Result"/> arrived.</summary>
    internal TimeSpan? CompletedAt { get; set; }

    /// <summary>The first response that reported a success or a rejection.</summary>
    internal TransactionResult? Result => Responses.Find(IsFinal);

    internal bool HasWrites => Transaction.Operations.Any(operation => operation.IsWrite);

    internal bool HasSucceeded => Result is { Outcome.Status: not OperationStatus.ConditionFailed };

    internal bool IsCertainlyNotApplied =>
        Result is null
            ? Responses.Count > 0 && Responses.TrueForAll(response => response is { Outcome.Effect: OperationEffect.None })
            : !HasSucceeded;

    /// <summary>The keys whose last operation is a put.</summary>
    internal IEnumerable<Key> PutKeys => Transaction.Operations.Where(operation => operation.IsWrite).GroupBy(operation => operation.Key)
        .Where(ofKey => ofKey.Last().Verb == TransactionVerb.Put).Select(ofKey => ofKey.Key);

    internal static bool IsFinal(TransactionResult? response) =>
        response?.Outcome.Status is OperationStatus.Found or OperationStatus.Written or OperationStatus.ConditionFailed;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"T{Number} ({string.Join(", ", Transaction.Operations.Select(operation => $"{operation.Verb} {operation.Key}"))}; "
            + $"{InvokedAt.TotalSeconds:F3} to {CompletedAt?.TotalSeconds:F3} s; "
            + $"{string.Join(", ", Responses.Select(response => response?.Outcome.Status.ToString() ?? "no response"))})");
}
