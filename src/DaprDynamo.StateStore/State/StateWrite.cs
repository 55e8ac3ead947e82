using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Protocol;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// A validated set or delete. Every kind is one of the store's linearizable writes, so none creates siblings, and the client can retry each
/// one without applying it twice.
/// </summary>
internal sealed class StateWrite
{
    private const string AnyETag = "*";

    private readonly Func<KeyBatch, BatchOperation> _addToBatch;

    // False for an overwrite, and for a delete without an ETag, which also succeeds if the key has no value.
    private readonly bool _hasCondition;

    private StateWrite(string key, bool hasCondition, Func<KeyBatch, BatchOperation> addToBatch)
    {
        Key = key;
        _hasCondition = hasCondition;
        _addToBatch = addToBatch;
    }

    internal string Key { get; }

    /// <summary>Validates and converts a set.</summary>
    /// <exception cref="Grpc.Core.RpcException">The key, value, ETag or TTL is invalid.</exception>
    internal static StateWrite From(SetRequest request)
    {
        var key = request.Key;
        StateKey.ThrowIfInvalid(key);
        if (request.Value.Length > KeyApi.MaxValueSizeBytes)
        {
            throw StateErrors.InvalidRequest(
                $"A value can have at most {KeyApi.MaxValueSizeBytes} bytes (1 MiB). The value of '{key}' has {request.Value.Length}.");
        }

        var expiry = StateExpiry.Parse(request.Metadata);
        var value = StateValue.Encode(request.Value.Memory);
        if (StateETag.ToHttp(request.Etag) is { } etag)
        {
            return new(key, hasCondition: true, batch => batch.TryReplace(key, value, etag, expiry));
        }

        return request.Options?.Concurrency == Concurrency.FirstWrite
            ? new(key, hasCondition: true, batch => batch.TryCreate(key, value, expiry))
            : new(key, hasCondition: false, batch => batch.Overwrite(key, value, expiry));
    }

    /// <summary>Validates and converts a delete.</summary>
    /// <exception cref="Grpc.Core.RpcException">The key or ETag is invalid.</exception>
    internal static StateWrite From(DeleteRequest request)
    {
        StateKey.ThrowIfInvalid(request.Key);
        var etag = StateETag.ToHttp(request.Etag);
        return new(request.Key, hasCondition: etag is not null, batch => batch.TryDelete(request.Key, etag ?? AnyETag));
    }

    internal BatchOperation AddTo(KeyBatch batch) => _addToBatch(batch);

    /// <summary>Returns whether the store rejected this write because its ETag did not match, or its key already had a value.</summary>
    /// <param name="operation">The operation that <see cref="AddTo"/> returned, after its batch was sent.</param>
    internal bool IsConflict(BatchOperation operation) => _hasCondition && operation switch
    {
        BatchOperation<ReplaceResult<RawJson>> { Succeeded: true } replace => !replace.Result.Replaced,
        BatchOperation<CreateResult<RawJson>> { Succeeded: true } create => !create.Result.Created,
        BatchOperation<bool> { Succeeded: true } delete => !delete.Result,

        // The client reports a false condition as a failure if the key's current values did not fit into the batch's response.
        _ => operation.Failure is { Status: HttpStatusCode.PreconditionFailed, Outcome: OperationOutcome.NotApplied },
    };
}
