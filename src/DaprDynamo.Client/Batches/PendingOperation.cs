using System.Text.Json;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Batches;

/// <summary>An operation of a batch that has no final result yet.</summary>
internal sealed class PendingOperation
{
    // The bytes that are added to the measured size of an operation's JSON, to cover the name of the value property and the commas.
    private const int JsonOverheadSizeBytes = 16;

    internal PendingOperation(BatchOperation operation, KeyRequest request)
    {
        Operation = operation;
        Request = request;
        Body = request.ToBatchOperation();

        // Serialize the operation without its value and add the value's length afterwards, so that measuring does not copy the value.
        var envelope = request.Value.Utf8.IsEmpty ? Body : Body with { Value = default, JsonPatch = default, MergePatch = default };
        var withoutValue = JsonSerializer.SerializeToUtf8Bytes(envelope, ApiJson.Context.BatchOperationRequest);
        MaxSizeBytes = withoutValue.Length + request.Value.Utf8.Length + JsonOverheadSizeBytes;
    }

    internal BatchOperation Operation { get; }

    internal KeyRequest Request { get; }

    /// <summary>The operation as it appears in the batch's body.</summary>
    internal BatchOperationRequest Body { get; }

    /// <summary>An upper bound for the bytes that the operation adds to the batch's body.</summary>
    internal int MaxSizeBytes { get; }

    /// <summary>The failure of an earlier attempt that may have been applied; null if there was no such attempt.</summary>
    internal DaprDynamoException? FailureWithUnknownOutcome { get; set; }

    /// <summary>For a write, the batch's previous write to the same key; null if there is none.</summary>
    internal PendingOperation? EarlierWrite { get; init; }

    /// <summary>Whether the store has applied or rejected the operation for good, so that the key's next write may follow.</summary>
    internal bool IsDecided { get; set; }

    /// <summary>Whether an attempt has missed its limit.</summary>
    internal bool WasTooLate { get; set; }

    /// <summary>The limit of the newest attempt that may still be applied; null if there is none.</summary>
    internal WriteLimit? LimitOfUnknownAttempt { get; private set; }

    /// <summary>Records the operation's result in a batch that was sent with a limit. A result also covers the earlier attempts.</summary>
    internal void RecordAttempt(KeyResponse result, WriteLimit? limit)
    {
        if (result.IsOutcomeUnknown)
        {
            LimitOfUnknownAttempt = limit;
        }
        else if (result.Verdict.Kind == VerdictKind.Result)
        {
            LimitOfUnknownAttempt = null;
        }
    }
}
