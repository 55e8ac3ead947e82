using System.Text.Json;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Serializes values for one client. Clients can share their options, but each has its own log.</summary>
/// <param name="Json">The application's serializer options.</param>
/// <param name="Log">Receives the warnings about members that are not stored; null to discard them.</param>
internal readonly record struct ValueWriter(JsonSerializerOptions Json, ClientLog? Log)
{
    /// <inheritdoc cref="ValueJson.Serialize"/>
    internal RawJson Serialize<T>(T value) => ValueJson.Serialize(value, Json, Log);
}
