#if !NET10_0_OR_GREATER
using System.Text.Json;

namespace DaprDynamo.Client;

/// <summary>The method that System.Text.Json 10 added, so that .NET 8 applications need only version 9.</summary>
internal static class JsonElementExtensions
{
    extension(JsonElement)
    {
        internal static JsonElement Parse(ReadOnlySpan<byte> utf8Json, JsonDocumentOptions options = default)
        {
            using var document = JsonDocument.Parse(utf8Json.ToArray(), options);
            return document.RootElement.Clone();
        }
    }
}
#endif
