using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>A piece of code that reads and writes a key.</summary>
/// <param name="Language">Its language or tool.</param>
/// <param name="Code">The code.</param>
/// <param name="IsThroughDapr">Whether it goes through the program's own Dapr sidecar.</param>
public sealed record KeySnippet(string Language, string Code, bool IsThroughDapr = false);

/// <summary>Writes code that reads and writes a key from the user's own programs.</summary>
public static class KeySnippets
{
    private const string Token = "$DAPRDYNAMO_TOKEN";

    /// <summary>Writes it.</summary>
    /// <param name="key">The key.</param>
    /// <param name="node">Where the programs reach the store.</param>
    /// <param name="appId">The Dapr app id of a node.</param>
    /// <param name="needsToken">Whether the store asks for a token.</param>
    public static IReadOnlyList<KeySnippet> Of(string key, Uri node, string appId, bool needsToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(node);
        var url = node.GetLeftPart(UriPartial.Authority) + AddressOf(key, isCleaned: false);
        // A sidecar decodes and cleans paths.
        var dapr = $"http://localhost:3500/v1.0/invoke/{appId}/method{AddressOf(key, isCleaned: true)}";
        var header = needsToken ? $" \\\n  -H \"Authorization: Bearer {Token}\"" : "";
        return
        [
            new("curl", Curl(url, header)),
            new("C#", CSharp(key, $"options.BaseAddress = new Uri(\"{node.GetLeftPart(UriPartial.Authority)}\");", needsToken)),
            new("JavaScript", JavaScript(url, needsToken)),
            new("curl, Dapr", Curl(dapr, header), IsThroughDapr: true),
            new("C#, Dapr", CSharp(key, $"options.UseDapr(\"{appId}\");", needsToken), IsThroughDapr: true),
        ];
    }

    /// <summary>The path and query of a key, as readable as it may be.</summary>
    /// <param name="key">The key.</param>
    /// <param name="isCleaned">Whether something on the way decodes and cleans paths.</param>
    internal static string AddressOf(string key, bool isCleaned)
    {
        var parts = key.Split('/');
        var isPlain = isCleaned
            ? key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '~' or '.') && key.Trim('.').Length > 0
            : Array.TrueForAll(parts, part => part.Trim('.').Length > 0);
        return isPlain
            ? KeyApi.PathPrefix + string.Join('/', parts.Select(Uri.EscapeDataString))
            : $"{KeyApi.PathPrefix}{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key))}?{KeyApi.EncodingParameter}={KeyApi.Base64UrlEncoding}";
    }

    private static string Curl(string url, string header) => $$"""
        # Read the values and their clock.
        curl '{{url}}'{{header}}

        # Send that clock to replace the values that you read.
        curl -X PUT '{{url}}'{{header}} \
          -H 'Content-Type: application/json' \
          -d '{"value": {"any": "JSON"}, "clock": "CLOCK FROM THE READ"}'
        """;

    private static string CSharp(string key, string address, bool needsToken) => $$"""
        // The package DaprDynamo.Client; "client" is an injected DaprDynamoClient.
        builder.Services.AddDaprDynamoClient(options =>
        {
            {{address}}{{(needsToken ? "\n    options.BearerToken = builder.Configuration[\"DaprDynamoToken\"];" : "")}}
        });

        var read = await client.GetAsync<JsonElement>({{Quote(key)}});

        // Called again with all values when somebody else wrote at the same time.
        await client.UpdateAsync<JsonElement>({{Quote(key)}}, values => Merge(values));
        """;

    private static string JavaScript(string url, bool needsToken)
    {
        const string Authorization = "Authorization: `Bearer ${process.env.DAPRDYNAMO_TOKEN}`";
        var (read, write) = needsToken ? (", { headers: { " + Authorization + " } }", ", " + Authorization) : ("", "");
        return $$"""
            const url = "{{url}}";
            const { value, clock } = await (await fetch(url{{read}})).json();

            await fetch(url, {
              method: "PUT",
              headers: { "Content-Type": "application/json"{{write}} },
              body: JSON.stringify({ value: { any: "JSON" }, clock }),
            });
            """;
    }

    private static string Quote(string key) => JsonSerializer.Serialize(key, ApiJson.Options);
}
