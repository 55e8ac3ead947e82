using DaprDynamo.StateStore.Protocol;
using Grpc.Core;

namespace DaprDynamo.StateStore.Telemetry;

/// <summary>Classifies and describes the exception with which a sidecar's call ended.</summary>
internal static class CallFailure
{
    /// <summary>The outcome of a write whose condition was false. It is a normal result of optimistic concurrency.</summary>
    internal const string Conflict = "Conflict";

    /// <summary>The outcome of a call that the sidecar abandoned.</summary>
    internal const string Cancelled = nameof(StatusCode.Cancelled);

    /// <summary>The outcome of a call that threw an exception for which the state store has no error.</summary>
    internal const string Unexpected = "Unexpected";

    /// <summary>Returns one of the constants of this class, or the name of the call's gRPC status.</summary>
    internal static string OutcomeOf(Exception failure, bool isCallCancelled) => failure switch
    {
        RpcException { StatusCode: StatusCode.FailedPrecondition } => Conflict,
        RpcException error => error.StatusCode.ToString(),
        OperationCanceledException when isCallCancelled => Cancelled,
        _ => Unexpected,
    };

    /// <summary>Returns the cause for the log. The caller's message can quote a key, which logs must not contain.</summary>
    internal static string Describe(Exception failure, string outcome, object request)
    {
        var cause = outcome switch
        {
            Cancelled => "The sidecar cancelled the call, or its timeout passed.",
            Unexpected => failure.ToString(),
            _ => ((RpcException)failure).Status.Detail,
        };
        return KeysOf(request).Aggregate(cause, static (text, key) => text.Replace($"'{key}'", "(hidden)", StringComparison.Ordinal));
    }

    private static IEnumerable<string> KeysOf(object request) => request switch
    {
        GetRequest get => [get.Key],
        SetRequest set => [set.Key],
        DeleteRequest delete => [delete.Key],
        BulkGetRequest bulk => bulk.Items.SelectMany(KeysOf),
        BulkSetRequest bulk => bulk.Items.SelectMany(KeysOf),
        BulkDeleteRequest bulk => bulk.Items.SelectMany(KeysOf),
        TransactRequest transaction => transaction.Operations.Select(static each => each.Key),
        _ => [],
    };
}
