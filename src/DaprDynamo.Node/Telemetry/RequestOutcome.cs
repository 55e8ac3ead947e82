using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>The outcome of a key operation, as metrics, logs and telemetry events report it.</summary>
/// <param name="Status">The operation's status, as the public API names it.</param>
internal readonly record struct RequestOutcome(RequestStatus Status)
{
    /// <summary>Whether the client gets a 5xx, which is the only definition of failure: <see cref="ResponseStatuses.IsFailed"/>.</summary>
    internal bool IsFailure => IsTurnedAway || Status is RequestStatus.QuorumNotReached or RequestStatus.StoreFull or RequestStatus.Failed;

    /// <summary>Whether the node could not accept the operation.</summary>
    internal bool IsTurnedAway => Status is RequestStatus.Overloaded or RequestStatus.NotServing or RequestStatus.NotSupportedYet;

    internal static RequestOutcome Of(OperationStatus status) => new(status switch
    {
        OperationStatus.StillQueued => RequestStatus.LeftOut,
        OperationStatus.TooLate => RequestStatus.NotServing,
        _ => ContractEnumMap<OperationStatus, RequestStatus>.Of(status, RequestStatus.Unknown),
    });

    internal static RequestOutcome Of(OperationTrace trace) => trace.Result is { } result
        ? Of(result.Status)
        : new(trace.Failure is OperationCanceledException ? RequestStatus.GivenUp : RequestStatus.Failed);
}
