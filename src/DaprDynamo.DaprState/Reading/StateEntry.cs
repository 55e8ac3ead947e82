using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Values;

namespace DaprDynamo.DaprState.Reading;

/// <summary>A key's value as Dapr sees it, however it is stored.</summary>
/// <param name="ETag">In quotation marks; null if the key has no value. All entries of a packed instance have that of its head.</param>
public readonly record struct StateEntry(ReadOnlyMemory<byte> Value, string? ETag)
{
    public static StateEntry Absent => default;

    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The execution of a packed instance; null if the value has a key of its own.</summary>
    public long? Execution { get; init; }

    /// <summary>Why the value is unknown, as a sentence; null if it is known.</summary>
    public string? Problem { get; init; }

    /// <summary>
    /// Converts the result of a read. A key has siblings only after unconditional writes through the HTTP API. Every node returns them in
    /// the same order, so every application sees the same one. The ETag covers them all, so the next write replaces them all.
    /// </summary>
    public static StateEntry Of(Versioned<RawJson> stored) =>
        stored.Exists ? new(StateValue.Decode(stored.Siblings[^1]), stored.ETag ?? "") { ExpiresAt = stored.ExpiresAt } : Absent;
}
