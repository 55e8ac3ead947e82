using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Values;
using DaprDynamo.StateStore.Protocol;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// A validated set or delete. Every kind is one of the store's linearizable writes, so none creates siblings, and the client can retry each
/// one without applying it twice.
/// </summary>
internal sealed class StateWrite
{
    // A sidecar accepts a response of 4 MiB. That must also hold the key, the ETag and the expiry, or the value could not be read.
    internal const int MaxValueSizeBytes = KeyApi.MaxExtendedValueSizeBytes - (2 * KeyApi.MaxKeySizeBytes);

    // Null for a delete.
    private readonly RawJson? _value;
    private readonly string? _etag;
    private readonly bool _requiresAbsence;
    private readonly ValueExpiry _expiry;

    private StateWrite(string key, string? etag, RawJson? value = null, bool requiresAbsence = false, ValueExpiry expiry = default)
    {
        Key = key;
        _etag = etag;
        _value = value;
        _requiresAbsence = requiresAbsence;
        _expiry = expiry;
    }

    internal string Key { get; }

    /// <summary>Whether this is a delete that requires the key to have no value, which only a transaction can check.</summary>
    internal bool NeedsTransaction => _value is null && _requiresAbsence;

    // False for an overwrite, and for a delete without an ETag, which also succeeds if the key has no value.
    private bool HasCondition => _etag is not null || _requiresAbsence;

    /// <summary>Validates and converts a set.</summary>
    /// <exception cref="Grpc.Core.RpcException">The key, value, ETag or TTL is invalid.</exception>
    internal static StateWrite From(SetRequest request)
    {
        ThrowIfInvalid(request.Key, request.Value.Length);
        var expiry = StateExpiry.Parse(request.Metadata);
        var isFirstWrite = request.Options?.Concurrency == Concurrency.FirstWrite;
        return new(request.Key, StateETag.ToHttp(request.Etag), StateValue.Encode(request.Value.Memory), isFirstWrite, expiry);
    }

    /// <summary>
    /// Converts a write of a packed head or segment. It needs no size check: its header fits into the space that
    /// <see cref="MaxValueSizeBytes"/> reserves for the key.
    /// </summary>
    internal static StateWrite From(string keyPrefix, RecordWrite write) =>
        new(keyPrefix + write.Key, etag: null, write.Record is null ? null : StateValue.Encode(PackedCodec.Encode(write.Record)));

    /// <exception cref="Grpc.Core.RpcException">The key is invalid, or the value is too large.</exception>
    internal static void ThrowIfInvalid(string key, int valueSizeBytes)
    {
        StateKey.ThrowIfInvalid(key);
        if (valueSizeBytes > MaxValueSizeBytes)
        {
            throw StateErrors.InvalidRequest(
                $"A value can have at most {MaxValueSizeBytes} bytes, because Dapr reads at most 4 MiB from a component. "
                + $"The value of '{key}' has {valueSizeBytes}.");
        }
    }

    /// <summary>Validates and converts a delete.</summary>
    /// <exception cref="Grpc.Core.RpcException">The key or ETag is invalid.</exception>
    internal static StateWrite From(DeleteRequest request)
    {
        StateKey.ThrowIfInvalid(request.Key);
        return new(request.Key, StateETag.ToHttp(request.Etag));
    }

    /// <summary>Validates and converts an operation of a transaction.</summary>
    /// <exception cref="Grpc.Core.RpcException">The operation is invalid, or of a kind that a later version of Dapr has added.</exception>
    internal static StateWrite From(TransactOperation operation) => operation switch
    {
        { Set: { } set } => From(set),
        { Delete: { } delete } => From(delete),
        _ => throw StateErrors.InvalidRequest("A transaction can contain only sets and deletes."),
    };

    /// <summary>Returns this write with another condition.</summary>
    /// <param name="etag">The ETag that the key must have; null if it must have no value.</param>
    internal StateWrite OnlyIf(string? etag) => new(Key, etag, _value, requiresAbsence: etag is null, _expiry);

    internal BatchOperation AddTo(KeyBatch batch) => (_value, _etag) switch
    {
        (null, _) => batch.TryDelete(Key, _etag ?? EntityTagHeaderValue.Any.Tag),
        ({ } value, { } etag) => batch.TryReplace(Key, value, etag, _expiry),
        ({ } value, null) => _requiresAbsence ? batch.TryCreate(Key, value, _expiry) : batch.Overwrite(Key, value, _expiry),
    };

    internal void AddTo(KeyTransaction transaction)
    {
        switch (_value, _etag)
        {
            case (null, null) when _requiresAbsence:
                transaction.Check(Key, etag: null);
                transaction.Delete(Key);
                break;
            case (null, null):
                transaction.Delete(Key);
                break;
            case (null, { } etag):
                transaction.TryDelete(Key, etag);
                break;
            case ({ } value, { } etag):
                transaction.TryReplace(Key, value, etag, _expiry);
                break;
            case ({ } value, null) when _requiresAbsence:
                transaction.Create(Key, value, _expiry);
                break;
            case ({ } value, null):
                transaction.Overwrite(Key, value, _expiry);
                break;
        }
    }

    /// <summary>Returns whether the store rejected this write because its ETag did not match, or its key already had a value.</summary>
    /// <param name="operation">The operation that <see cref="AddTo(KeyBatch)"/> returned, after its batch was sent.</param>
    internal bool IsConflict(BatchOperation operation) => HasCondition && operation switch
    {
        BatchOperation<ReplaceResult<RawJson>> { Succeeded: true } replace => !replace.Result.Replaced,
        BatchOperation<CreateResult<RawJson>> { Succeeded: true } create => !create.Result.Created,
        BatchOperation<bool> { Succeeded: true } delete => !delete.Result,

        // The client reports a false condition as a failure if the key's current values did not fit into the batch's response.
        _ => operation.Failure is { Status: HttpStatusCode.PreconditionFailed, Outcome: OperationOutcome.NotApplied },
    };
}
