using System.Text.Json;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>An operation's result in HTTP terms. It is written either as a single response or as one result of a batch.</summary>
internal readonly record struct KeyOutcome(int Status)
{
    /// <summary>The ETag of the key's values; null if the key has no value, or has values that the client has not seen.</summary>
    internal RecordTag? Tag { get; init; }

    /// <summary>
    /// The seconds until the key's last value expires, in cluster time; null if any value never expires or the time is unknown.
    /// </summary>
    internal long? ExpiresInSeconds { get; init; }

    /// <summary>Writes the JSON properties of a successful response; null if the response has no body.</summary>
    internal Action<Utf8JsonWriter>? WriteJsonProperties { get; init; }

    /// <summary>The error; null for a success.</summary>
    internal Problem? Problem { get; init; }

    /// <summary>The approximate size of the values in the response, in bytes.</summary>
    internal long ValuesSizeBytes { get; init; }

    internal string? ETag => Tag?.ToQuotedString();
}
