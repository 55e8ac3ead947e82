using System.Buffers.Text;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>A request's response and the state of the keys before and after it, without the parts that differ between runs.</summary>
internal sealed record Observation(int Status, string Body, string Before, string After);

/// <summary>
/// Sends one key API request, with or without an option, to new keys: <c>a</c> (written twice, with a TTL), <c>b</c>, and the absent key
/// <c>new</c>. The request and the option's value are chosen so that the option, if it takes effect, changes the response or the keys.
/// </summary>
internal sealed partial class OptionProbe(HttpClient http, KeyEndpoint endpoint, KeyApiOption option)
{
    private readonly Dictionary<string, string> _query = [];
    private readonly Dictionary<string, string> _headers = [];
    private readonly JsonObject _properties = [];
    private string _prefix = "";
    private string _staleClock = "";
    private Reply _current = null!;
    private string _beforeCreate = "";
    private string _beforeUpdate = "";

    /// <summary>Sends the request under test; null to use the client that prepares and reads the keys.</summary>
    internal HttpClient? Caller { get; init; }

    /// <summary>The start of the keys.</summary>
    internal string Folder { get; init; } = "";

    /// <summary>The value of the time limit. The default has passed, so that the option changes the response.</summary>
    internal long NotAfterMs { get; init; } = 1;

    private bool IsOperation => KeyEndpoint.BatchOperation.HasFlag(endpoint);

    private string Verb => endpoint switch
    {
        KeyEndpoint.Batch when option.Name == "consistency" => "get",
        KeyEndpoint.Batch when option.Name == "atomic" => "create",
        KeyEndpoint.Create or KeyEndpoint.BatchCreate => "create",
        KeyEndpoint.Put or KeyEndpoint.BatchPut or KeyEndpoint.Batch => "put",
        KeyEndpoint.Delete or KeyEndpoint.BatchDelete or KeyEndpoint.DeletePrefix => "delete",
        KeyEndpoint.Patch or KeyEndpoint.BatchPatch => "patch",
        _ => "get",
    };

    private bool IsLongPoll => endpoint == KeyEndpoint.Get && option.Name == "wait";

    private bool CreatesKey => Verb switch
    {
        "create" => option.Name is not ("ifNoneMatch" or "atomic"),
        "patch" => option.Name is "create" or "createIfMissing" or "initialTtl",
        _ => IsLongPoll,
    };

    private string Key => _prefix + (CreatesKey ? "new" : "a");

    /// <summary>An operation of a batch has only properties. A single patch has none, because its body is the user's data.</summary>
    internal static bool CanSend(KeyEndpoint endpoint, OptionLocation location) =>
        location == OptionLocation.Property ? endpoint != KeyEndpoint.Patch : !KeyEndpoint.BatchOperation.HasFlag(endpoint);

    /// <summary>
    /// Creates the test keys, sends the request, and returns the response with the state of the keys before and after it.
    /// </summary>
    /// <param name="location">Where to send the option; null to omit it.</param>
    internal async Task<Observation> RunAsync(OptionLocation? location)
    {
        _prefix = Folder + ContractNodes.NewPrefix();
        await CreateKeysAsync();
        var before = await ReadKeysAsync();
        var (line, body) = BuildRequest(location);
        if (option.Name == "idempotencyKey")
        {
            await SendAsync(line, body);
        }

        var sending = SendAsync(line, body);
        if (IsLongPoll && location == OptionLocation.Query)
        {
            // Pause for one second, by sending another long poll that times out. The long poll under test thus has time to find the key
            // absent before the key is created.
            await http.CallAsync($"GET /v1/{Key}?wait=1");
            await http.CallAsync($"POST /v1/{Key}", """{"value":3}""");
        }

        var (status, text) = await sending;
        return new(status, Volatile().Replace(text, "").Replace(_prefix, "", StringComparison.Ordinal), before, await ReadKeysAsync());
    }

    private JsonNode Sample() => option.Name switch
    {
        "value" or "mergePatch" => 6,
        "jsonPatch" => new JsonArray(),
        "quorum" => 3,
        "encoding" => "base64url",
        "consistency" => "strong",
        "overwrite" or "values" or "sizes" or "allReplicas" or "dryRun" or "atomic" or "create" or "createIfMissing" => true,

        // A batch's put has no expiry by default, which is indistinguishable from a long one in the state of the keys.
        "ttl" when endpoint == KeyEndpoint.Batch => 900,
        "ttl" or "initialTtl" => 90_000,
        "wait" => 50,
        "clock" => Verb == "delete" ? _staleClock : _current["clock"],
        "ifMatch" => "\"another\"",
        "ifNoneMatch" => Verb == "create" ? "*" : _current["etag"],
        "idempotencyKey" => _prefix,
        "prefix" => _prefix + "b",
        "after" => _prefix + "a",
        "start" or "end" => _prefix + "b",
        "entries" or "reverse" or "returnValue" => true,
        "traceId" => "0af7651916cd43dd8448eb211c80319c",
        "changesFrom" => false,
        "limit" => 1,
        KeyApi.NotAfterHeader => NotAfterMs,
        "delimiter" => "a",
        "filter" => "@.absent",
        "count" => true,
        "from" => _beforeUpdate,
        _ => throw new NotSupportedException($"Add a sample value for the new option '{option.Name}'."),
    };

    private (string Line, byte[]? Body) BuildRequest(OptionLocation? location)
    {
        var isSingle = KeyEndpoint.SingleKey.HasFlag(endpoint);
        var operation = endpoint == KeyEndpoint.Batch ? [] : _properties;
        if (IsOperation || endpoint == KeyEndpoint.Batch)
        {
            operation[Verb] = Key;
        }
        else if (!isSingle)
        {
            _query["prefix"] = _prefix;
        }

        AddRequiredOptions(operation, isSingle, hasOption: location is not null);
        switch (location)
        {
            case OptionLocation.Query:
                _query[option.Name] = Sample().ToString();
                break;
            case OptionLocation.Header:
                _headers[option.HeaderName ?? option.Name] = Sample().ToString();
                break;
            case OptionLocation.Property:
                _properties[option.Name] = Sample();
                break;
        }

        var body = IsOperation ? [] : _properties;
        var method = Verb == "create" ? "POST" : Verb.ToUpperInvariant();
        if (IsOperation || endpoint == KeyEndpoint.Batch)
        {
            body["operations"] = new JsonArray(operation);
            method = "POST";
        }

        var key = option.Name == "encoding" ? Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Key)) : Key;
        var query = string.Join('&', _query.Select(parameter => $"{parameter.Key}={Uri.EscapeDataString(parameter.Value)}"));
        return ($"{method} /v1{(isSingle ? "/" + key : "")}?{query}", body.Count == 0 ? null : Encoding.UTF8.GetBytes(body.ToJsonString()));
    }

    private void AddRequiredOptions(JsonObject operation, bool isSingle, bool hasOption)
    {
        if (Verb is "create" or "put")
        {
            operation["value"] = 5;
        }

        if (endpoint == KeyEndpoint.Patch)
        {
            _headers["Content-Type"] = PatchApi.MergePatchMediaType;
            _query["create"] = $"{option.Name == "initialTtl"}";
            operation["member"] = 5;
        }

        if (endpoint == KeyEndpoint.BatchPatch)
        {
            operation["createIfMissing"] = option.Name == "initialTtl";
            operation["mergePatch"] = option.Name == "jsonPatch" ? null : 5;
        }

        // A put needs a clock, unless it replaces all values.
        var replacesAll = option.Name is "overwrite" or "ifNoneMatch" && hasOption;
        var isBatchOverwrite = endpoint == KeyEndpoint.Batch && option.Name == "overwrite";
        if (Verb == "put" && !replacesAll && !isBatchOverwrite)
        {
            operation["clock"] = _staleClock;
        }

        if (endpoint == KeyEndpoint.List && option.Name == "allReplicas")
        {
            _query["values"] = "true";
        }

        if (endpoint == KeyEndpoint.Watch)
        {
            _headers["Accept"] = WatchResponse.CurrentClientRequestHeaders.Split(": ")[1];
            _query["from"] = _beforeCreate;

            // Watch a single key, because the changes of several keys arrive in no particular order.
            _query["prefix"] = _prefix + "a";
        }

        // This option applies only to a linearizable write.
        if (option.Name is "idempotencyKey" && Verb != "get" && endpoint != KeyEndpoint.DeletePrefix)
        {
            var condition = KeyApiOptions.Find(Verb == "create" ? "ifNoneMatch" : "ifMatch")!;
            var value = Verb == "create" ? "*" : _current["etag"];
            if (isSingle)
            {
                _headers[condition.HeaderName!] = value;
            }
            else
            {
                operation[condition.Name] = value;
            }
        }
    }

    /// <summary>Sends the request under test.</summary>
    /// <returns>The status and body of the response, of the batch's only operation, or of the watch's first change.</returns>
    private async Task<(int Status, string Text)> SendAsync(string line, byte[]? body)
    {
        var caller = Caller ?? http;
        using var response = await caller.OpenAsync(line, body, [.. _headers.Select(header => $"{header.Key}: {header.Value}")]);
        if (endpoint == KeyEndpoint.Watch && response.IsSuccessStatusCode)
        {
            var events = SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync();
            var change = await events.FirstAsync(item => item.EventType != "position").AsTask().WithTimeoutAsync();
            return (200, $"{change.EventType} {change.Data}");
        }

        var reply = await Reply.ReadAsync(response);
        return reply.Status == 200 && reply.Json["results"] is JsonArray and [{ } result]
            ? ((int)result["status"]!, result.ToJsonString(ApiJson.Options))
            : (reply.Status, reply.Text);
    }

    private async Task CreateKeysAsync()
    {
        _beforeCreate = await ReadPositionAsync();
        _staleClock = (await http.CallAsync($"POST /v1/{_prefix}a", """{"value":0}"""))["clock"];
        _beforeUpdate = await ReadPositionAsync();
        _current = await http.CallAsync($"PUT /v1/{_prefix}a?ttl=1000", $$"""{"value":1,"clock":"{{_staleClock}}"}""");
        Assert.True(_current.Status == 200, _current.Text);
        Assert.Equal(201, (await http.CallAsync($"POST /v1/{_prefix}b", """{"value":2}""")).Status);
    }

    private async Task<string> ReadPositionAsync() =>
        endpoint == KeyEndpoint.Watch ? (await http.CallAsync($"GET /v1?prefix={_prefix}"))["changesFrom"] : "position";

    private async Task<string> ReadKeysAsync()
    {
        var reply = await http.CallAsync(
            "POST /v1", $$"""{"operations":[{"get":"{{_prefix}}a"},{"get":"{{_prefix}}b"},{"get":"{{_prefix}}new"}]}""");
        return string.Join("; ", reply.Json["results"]!.AsArray().Select(result =>
            $"{result!["status"]} {result["value"]?.ToJsonString()} lasts long: {(long?)result["expiresIn"] is null or > 1000}"));
    }

    [GeneratedRegex("""
        "(clock|etag|expiresAt|expiresIn|traceId|changesFrom)":("(\\.|[^"\\])*"|\d+)
        """)]
    private static partial Regex Volatile();
}
