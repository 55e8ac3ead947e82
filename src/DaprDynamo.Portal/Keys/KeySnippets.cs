using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>A piece of code that reads and writes a key.</summary>
/// <param name="Language">The language or tool, as it is shown to the user.</param>
/// <param name="IsThroughDapr">Whether the code calls the store through the application's Dapr sidecar.</param>
public sealed record KeySnippet(string Language, string Code, bool IsThroughDapr = false);

/// <summary>Generates sample code that users can copy to read and write a key from their own programs.</summary>
public static class KeySnippets
{
    private const string TokenShellVariable = "$DAPRDYNAMO_TOKEN";

    /// <summary>Generates one snippet for each language and transport. A key that Dapr manages gets code for Dapr's APIs instead.</summary>
    /// <param name="node">The URL at which the user's programs reach the store.</param>
    /// <param name="appId">The Dapr app id of a node.</param>
    /// <param name="needsToken">Whether the store requires a token.</param>
    public static IReadOnlyList<KeySnippet> Of(string key, Uri node, string appId, bool needsToken)
    {
        if (DaprSnippets.Of(key) is { } daprSnippets)
        {
            return daprSnippets;
        }

        var url = node.GetLeftPart(UriPartial.Authority) + PathAndQueryOf(key, throughSidecar: false);
        // Build the URL for Dapr service invocation. The key may have to be encoded in it, because a sidecar decodes and normalizes paths.
        var dapr = $"http://localhost:3500/v1.0/invoke/{appId}/method{PathAndQueryOf(key, throughSidecar: true)}";
        var header = needsToken ? $" \\\n  -H \"Authorization: Bearer {TokenShellVariable}\"" : "";
        return
        [
            new("curl", Curl(url, header)),
            new(
                "C#",
                CreateCSharpSnippet(key, $"options.BaseAddress = new Uri(\"{node.GetLeftPart(UriPartial.Authority)}\");", needsToken)),
            new("JavaScript", JavaScript(url, needsToken)),
            new("curl, Dapr", Curl(dapr, header), IsThroughDapr: true),
            new("C#, Dapr", CreateCSharpSnippet(key, $"options.UseDapr(\"{appId}\");", needsToken), IsThroughDapr: true),
        ];
    }

    /// <summary>Returns a key's path and query. The key is encoded in base64url only if it could otherwise be altered in transit.</summary>
    /// <param name="throughSidecar">Whether the request passes through a sidecar, which decodes and normalizes paths.</param>
    internal static string PathAndQueryOf(string key, bool throughSidecar)
    {
        var parts = key.Split('/');
        var isPlain = throughSidecar ? SurvivesSidecarPath(key) : Array.TrueForAll(parts, part => part.Trim('.').Length > 0);
        var encodedKey = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key));
        return isPlain
            ? KeyApi.PathPrefix + string.Join('/', parts.Select(Uri.EscapeDataString))
            : $"{KeyApi.PathPrefix}{encodedKey}?{KeyApi.EncodingParameter}={KeyApi.Base64UrlEncoding}";
    }

    /// <summary>Returns whether a sidecar leaves a path segment unchanged.</summary>
    internal static bool SurvivesSidecarPath(string segment) =>
        segment.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '~' or '.') && segment.Trim('.').Length > 0;

    private static string Curl(string url, string header) => $$"""
        # Read the values and their clock.
        curl '{{url}}'{{header}}

        # Send that clock to replace the values that you read.
        curl -X PUT '{{url}}'{{header}} \
          -H 'Content-Type: application/json' \
          -d '{"value": {"any": "JSON"}, "clock": "CLOCK FROM THE READ"}'

        # Atomically increment one member, and set another.
        curl -X PATCH '{{url}}'{{header}} \
          -H 'Content-Type: {{PatchApi.JsonPatchMediaType}}' \
          -d '[{"op": "increment", "path": "/count", "value": 1}, {"op": "add", "path": "/state", "value": "open"}]'
        """;

    private static string CreateCSharpSnippet(string key, string address, bool needsToken) => $$"""
        // The package DaprDynamo.Client; "client" is an injected DaprDynamoClient.
        builder.Services.AddDaprDynamoClient(options =>
        {
            {{address}}{{(needsToken ? "\n    options.BearerToken = builder.Configuration[\"DaprDynamoToken\"];" : "")}}
        });

        var read = await client.GetAsync<JsonElement>({{Quote(key)}});

        // If another client writes concurrently, the function is called again with the new values.
        await client.UpdateAsync<JsonElement>({{Quote(key)}}, values => Merge(values));

        // Change parts of the value atomically, without reading it.
        var counted = await client.IncrementAsync({{Quote(key)}}, 1, "/count");
        var patched = await client.PatchAsync({{Quote(key)}}, new KeyPatch().Add("/state", "open"));
        """;

    private static string JavaScript(string url, bool needsToken)
    {
        const string Authorization = "Authorization: `Bearer ${process.env.DAPRDYNAMO_TOKEN}`";
        var read = needsToken ? ", { headers: { " + Authorization + " } }" : "";
        var write = needsToken ? ", " + Authorization : "";
        return $$"""
            const url = "{{url}}";
            const { value, clock } = await (await fetch(url{{read}})).json();

            await fetch(url, {
              method: "PUT",
              headers: { "Content-Type": "application/json"{{write}} },
              body: JSON.stringify({ value: { any: "JSON" }, clock }),
            });

            await fetch(url, {
              method: "PATCH",
              headers: { "Content-Type": "{{PatchApi.JsonPatchMediaType}}"{{write}} },
              body: JSON.stringify([{ op: "increment", path: "/count", value: 1 }, { op: "add", path: "/state", value: "open" }]),
            });
            """;
    }

    private static string Quote(string key) => JsonSerializer.Serialize(key, ApiJson.Options);
}
