using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.TestKit.Wire;

/// <summary>
/// Builds key API requests for a <see cref="WireConnection"/>. They have the same headers as those of the typed client, so that benchmarks
/// measure the cost that applications see. Send each built write only once: it contains an idempotency key, so the node would answer a
/// second send with the stored outcome.
/// </summary>
public static partial class WireRequest
{
    /// <summary>Builds a request for one key.</summary>
    /// <param name="json">The body; null for none.</param>
    /// <param name="condition">A conditional header, such as <c>If-Match: "tag"</c>; null for none.</param>
    /// <param name="query">The query string, such as <c>?consistency=strong</c>.</param>
    public static byte[] ForKey(string method, string key, string? json = null, string? condition = null, string query = "")
    {
        ArgumentNullException.ThrowIfNull(query);
        var isOverwrite = query.Contains($"{KeyApi.OverwriteParameter}=true", StringComparison.Ordinal);
        var isWrite = method != "GET" || query.Contains($"{KeyApi.TimeToLiveParameter}=", StringComparison.Ordinal);
        var isIdempotent = method != "GET" && (condition is not null || isOverwrite);
        return Build(method, KeyApi.PathPrefix + Uri.EscapeDataString(key) + query, json, condition, isIdempotent, isWrite);
    }

    /// <summary>Builds a batch request.</summary>
    /// <param name="json">The body.</param>
    /// <param name="query">The query string, such as <c>?overwrite=true</c>.</param>
    /// <param name="header">A further header line; null for none.</param>
    public static byte[] ForBatch(string json, string query = "", string? header = null) =>
        Build("POST", KeyApi.Path + query, json, header, isIdempotent: true, isWrite: WriteInBatch().IsMatch(json));

    /// <summary>Builds a request for a page of keys.</summary>
    /// <param name="query">The query string, such as <c>?limit=1000</c>.</param>
    public static byte[] ForList(string query) => Build("GET", KeyApi.Path + query, json: null, header: null, isIdempotent: false);

    /// <summary>Builds a request for a stream of changes.</summary>
    /// <param name="prefix">The prefix of the keys.</param>
    public static byte[] ForWatch(string prefix) => Build(
        "GET",
        $"{KeyApi.Path}?{KeyApi.PrefixParameter}={Uri.EscapeDataString(prefix)}",
        json: null,
        "Accept: text/event-stream, application/problem+json",
        isIdempotent: false);

    [GeneratedRegex("\"(put|create|delete|patch)\":")]
    private static partial Regex WriteInBatch();

    private static byte[] Build(string method, string target, string? json, string? header, bool isIdempotent, bool isWrite = false)
    {
        var text = new StringBuilder();
        var culture = CultureInfo.InvariantCulture;
        text.Append(culture, $"{method} {target} HTTP/1.1\r\nHost: localhost\r\n{ClientVersion.HeaderName}: {ClientVersion.Current}\r\n");
        if (header is not null)
        {
            text.Append(header).Append("\r\n");
        }

        if (isWrite)
        {
            // A request may be built long before it is sent, so its limit is the year 2255.
            text.Append(culture, $"{KeyApi.NotAfterHeader}: 9000000000000\r\n{KeyApi.ClusterTimeHeader}: {KeyApi.ClusterTimeQuery}\r\n");
        }

        if (isIdempotent)
        {
            text.Append(culture, $"{KeyApi.IdempotencyKeyHeader}: {Guid.NewGuid():N}\r\n");
        }

        if (json is not null)
        {
            text.Append("Content-Type: application/json\r\n");
        }

        if (method != "GET")
        {
            text.Append(culture, $"Content-Length: {Encoding.UTF8.GetByteCount(json ?? "")}\r\n");
        }

        return Encoding.UTF8.GetBytes(text.Append("\r\n").Append(json).ToString());
    }
}
