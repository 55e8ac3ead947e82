using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>
/// Builds the error message for an operation that missed its quorum: how many nodes responded, and whether it may still take effect.
/// </summary>
internal static class QuorumFailureMessage
{
    private const string OnlyFallbacksRespondedMessage =
        "Only fallback nodes (temporary substitutes for replicas) responded, and they cannot confirm whether the key has a value.";

    /// <summary>Returns the error message for an operation that missed its quorum.</summary>
    /// <param name="replicas">How many of the nodes that responded are replicas of the key. The others are fallback nodes.</param>
    internal static string Of(KeyOperation operation, OperationResult result, int replicas)
    {
        var fallbacks = result.Responders.Length - replicas;
        var counts = fallbacks switch
        {
            _ when operation.IsLinearizable && result.Responders.IsEmpty =>
                $"A majority of the key's {result.ReplicaCount} replicas could not be reached, or a transaction kept the key locked.",
            0 => $"{replicas} of {result.ReplicaCount} replicas responded, but {result.RequiredResponses} were needed.",
            _ when replicas == 0 && fallbacks >= result.RequiredResponses =>
                $"None of the {result.ReplicaCount} replicas responded. {OnlyFallbacksRespondedMessage}",
            _ => $"{replicas} of {result.ReplicaCount} replicas and {fallbacks} of the fallback nodes responded, "
                + $"but {result.RequiredResponses} responses were needed.",
        };
        return counts + AdviceFor(operation, result);
    }

    private static string AdviceFor(KeyOperation operation, OperationResult result) => operation switch
    {
        ReadKey { IsLinearizable: true, ExtendExpiryToMs: not 0 } =>
            result.Effect == OperationEffect.None
                ? " The expiry was not extended; try again shortly."
                : " It is unknown whether the expiry was extended; try again.",
        ReadKey => operation.IsLinearizable ? " Try again shortly." : "",
        _ when result.Effect == OperationEffect.None && operation.IsLinearizable => " Nothing was changed; try again shortly.",
        _ when result.Effect == OperationEffect.None => " Nothing was changed.",
        WriteKey { IdempotencyIdentity.IsIdempotent: true } =>
            " The write may still take effect. Retry it with the same 'Idempotency-Key' to get its outcome.",
        { IsLinearizable: true } => " The write may still take effect. Read the key with '?consistency=strong' before you write again.",
        _ => " The write may still take effect.",
    };
}
