using System.Collections.Frozen;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.Telemetry;

/// <summary>The key operations that a request executed. Its handler attaches them to it for <see cref="RequestReporter"/>.</summary>
/// <param name="Operations">The operations and their outcomes.</param>
/// <param name="Duration">The time in the engine. It counts as the latency of each operation.</param>
internal sealed record RequestExecution(ExecutedOperation[] Operations, TimeSpan Duration)
{
    /// <summary>The HTTP statuses of the operations of a batch that were rejected before they reached the engine.</summary>
    internal int[] RejectedStatuses { get; init; } = [];

    internal int FailureCount => Operations.Count(static operation => operation.Outcome.IsFailure);
}

/// <summary>A key operation and its outcome. It holds no values, because a long poll retains it while it waits.</summary>
internal readonly record struct ExecutedOperation(string Verb, Key Key, bool IsLinearizable, RequestOutcome Outcome)
{
    private static readonly FrozenDictionary<Verb, string> VerbNames =
        RequestVerbs.All.ToFrozenDictionary(name => Enum.Parse<Verb>(name, ignoreCase: true));

    /// <summary>Who coordinated the operation, and how many replicas took part; null if the engine returned no result.</summary>
    internal (string Coordinator, int Responded, int Needed, int Replicas)? Quorum { get; private init; }

    /// <summary>Returns the name of an operation's verb in the public API.</summary>
    internal static string VerbOf(KeyOperation operation) => VerbNames[operation.Verb];

    internal static ExecutedOperation Of(KeyOperation operation, RequestOutcome outcome) =>
        new(VerbOf(operation), operation.Key, operation.IsLinearizable, outcome);

    internal static ExecutedOperation Of(KeyOperation operation, OperationResult result) =>
        Of(operation, RequestOutcome.Of(result.Status)) with
        {
            Quorum = (result.Coordinator, result.Responders.Length, result.RequiredResponses, result.ReplicaCount),
        };

    internal static ExecutedOperation[] Of(List<KeyOperation> operations, IReadOnlyList<OperationResult> results) =>
        [.. operations.Select((operation, index) => Of(operation, results[index]))];
}
