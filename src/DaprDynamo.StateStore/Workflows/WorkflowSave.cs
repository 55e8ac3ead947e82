using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;

namespace DaprDynamo.StateStore.Workflows;

/// <summary>A transaction of the form in which Dapr saves or purges one workflow.</summary>
/// <param name="Operations">All of its operations.</param>
/// <param name="OfMetadata">The only operation that can have a condition.</param>
/// <param name="Changes">The values that packing knows; null for a delete.</param>
/// <param name="Others">The operations on other keys, which are never packed.</param>
internal sealed record WorkflowSave(
    WorkflowId Instance,
    IReadOnlyList<TransactOperation> Operations,
    TransactOperation OfMetadata,
    IReadOnlyDictionary<Slot, ReadOnlyMemory<byte>?> Changes,
    IReadOnlyList<TransactOperation> Others)
{
    /// <summary>The rule of <see cref="Recognize"/>, for error messages.</summary>
    internal const string Form = "a transaction of one instance that writes its metadata, and has no TTL, repeated key or other condition";

    internal bool IsPurge => OfMetadata.Set is null;

    internal bool IsConditional => HasCondition(OfMetadata);

    /// <returns>Null for a transaction of any other form.</returns>
    /// <exception cref="Grpc.Core.RpcException">A workflow's key, value or TTL is invalid.</exception>
    internal static WorkflowSave? Recognize(IReadOnlyList<TransactOperation> operations)
    {
        var ofMetadata = operations.LastOrDefault(static operation => PackableKey.Parse(operation.Key)?.Slot == Slot.Metadata);
        if (ofMetadata is null || operations.Any(operation => !ReferenceEquals(operation, ofMetadata) && HasCondition(operation)))
        {
            return null;
        }

        var instance = WorkflowKey.InstanceOfMetadata(ofMetadata.Key)!;
        var changes = new Dictionary<Slot, ReadOnlyMemory<byte>?>(operations.Count);
        var others = new List<TransactOperation>();
        foreach (var (operation, key) in operations.Zip(PackableKey.ParseAll(operations.Select(static each => each.Key))))
        {
            if (key is null)
            {
                others.Add(operation);
                continue;
            }

            StateWrite.ThrowIfInvalid(operation.Key, operation.Set?.Value.Length ?? 0);
            var needsOwnLifetime =
                operation.Set is { } set && (ofMetadata.Set is null || StateExpiry.Parse(set.Metadata) != ValueExpiry.Never);
            if (key.Instance != instance || changes.ContainsKey(key.Slot) || needsOwnLifetime)
            {
                return null;
            }

            changes[key.Slot] = operation.Set?.Value.Memory;
        }

        return new(instance, operations, ofMetadata, changes, others);
    }

    /// <summary>Returns whether Dapr's condition, if it has sent one, holds for a version of the metadata key.</summary>
    /// <param name="etag">Null if the key has no value.</param>
    /// <exception cref="Grpc.Core.RpcException">Dapr's ETag is malformed.</exception>
    internal bool Accepts(string? etag) => !IsConditional || StateETag.ToHttp(OfMetadata.Etag) == etag;

    private static bool HasCondition(TransactOperation operation) => operation is { Etag.Text.Length: > 0 } or { IsFirstWrite: true };
}
