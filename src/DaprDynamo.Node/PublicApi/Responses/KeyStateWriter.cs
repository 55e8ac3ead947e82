using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>
/// Writes the JSON properties of <see cref="KeyStateResponse"/> for every response that describes a key: reads, writes, lists, batches and
/// errors. To avoid allocations, it writes the JSON directly instead of serializing that type; contract tests check that the output matches
/// the type's schema. The caller adds <c>etag</c>, because only the caller knows whether the client has seen all values.
/// </summary>
internal sealed class KeyStateWriter(CausalContextCodec clocks)
{
    /// <summary>Writes a key's values and their metadata.</summary>
    /// <param name="writer">A writer inside a JSON object.</param>
    /// <param name="versions">The key's record.</param>
    /// <param name="seen">The causal context that the client gets as its clock.</param>
    internal void WriteMembers(Utf8JsonWriter writer, Key key, DottedVersionVectorSet versions, VersionVector seen)
    {
        writer.WriteStartArray("value");
        foreach (var value in versions.Values)
        {
            // Skip the JSON validation, because the value was validated when it was written.
            writer.WriteRawValue(value.Span, skipInputValidation: true);
        }

        writer.WriteEndArray();
        WriteMetadata(writer, key, versions, seen);
    }

    /// <summary>
    /// Writes a key's <c>clock</c> and, if it has an expiry, <c>expiresAt</c> as JSON properties. Unlike <see cref="WriteMembers"/>, it
    /// omits the values.
    /// </summary>
    internal void WriteMetadata(Utf8JsonWriter writer, Key key, DottedVersionVectorSet versions, VersionVector seen)
    {
        writer.WriteString("clock", clocks.Encode(key, seen));
        if (versions.ExpiresAtMs != 0)
        {
            writer.WriteString("expiresAt", DateTimeOffset.FromUnixTimeMilliseconds(versions.ExpiresAtMs).UtcDateTime);
        }
    }
}
