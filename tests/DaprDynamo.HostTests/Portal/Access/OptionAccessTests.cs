using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Docs;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// Sends each operation and option of the key API as each caller, and checks on the node which of these requests changed data.
/// <see cref="EndpointAccessTests"/> covers access to the routes. A new option fails these tests until it has a sample value and an entry
/// in the table. If the option itself can change data, add it to <c>RequestDescription</c> or <c>BatchEffects</c> first.
/// </summary>
[Collection(AccessFixture.Name)]
public sealed partial class OptionAccessTests(AccessFixture fixture)
{
    private const string Table = """
        BadRequest: everyone
            listKeys: from, Last-Event-ID
        changes: program at node, allowed origin, operator, own page, sidecar
        cross-origin: page at node, page at portal, page with cookie, page at sidecar
        read-only: viewer, read-only portal
            getKey: ttl
        changes: program at node, allowed origin, operator, own page, sidecar
        read-only: viewer, read-only portal
        rejected: page at node, page at portal, page with cookie, page at sidecar
            sendBatch: get.ttl
        changes: program at node, allowed origin, operator, own page, sidecar
        rejected: viewer, read-only portal, page at node, page at portal, page with cookie, page at sidecar
            createKey: key, quorum, encoding, ttl, If-None-Match, Idempotency-Key, X-Dynamo-Not-After
            putKey: key, quorum, encoding, overwrite, ttl, If-Match, If-None-Match, Idempotency-Key
            putKey: X-Dynamo-Not-After
            deleteKey: key, quorum, encoding, clock, If-Match, If-None-Match, Idempotency-Key, X-Dynamo-Not-After
            patchKey: key, quorum, encoding, ttl, If-Match, If-None-Match, Idempotency-Key, X-Dynamo-Not-After
            patchKey: create, initialTtl
            deleteKeys: prefix, after, quorum, consistency, start, end, X-Dynamo-Not-After
            sendBatch: X-Dynamo-Not-After, create, put, patch, delete
        reads: everyone
            getKey: key, quorum, encoding, consistency, wait, If-Match, If-None-Match, X-Dynamo-Not-After
            listKeys: prefix, after, limit, entries, allReplicas, quorum, consistency, delimiter
            listKeys: sizes, start, end, reverse, changesFrom, filter, count
            deleteKeys: dryRun
        reads: program at node, allowed origin, operator, own page, sidecar
        rejected: viewer, read-only portal, page at node, page at portal, page with cookie, page at sidecar
            sendBatch: get.jsonPatch, get.mergePatch, get.createIfMissing, get.initialTtl, get.returnValue
        reads: program at node, allowed origin, operator, own page, sidecar, viewer, read-only portal
        rejected: page at node, page at portal, page with cookie, page at sidecar
            sendBatch: Idempotency-Key, quorum, consistency, overwrite, ttl, get, check, get.quorum
            sendBatch: get.consistency, get.ifMatch, get.ifNoneMatch, get.traceId, get.value, get.clock, get.idempotencyKey, get.overwrite
        """;

    private const string BatchGetPrefix = "get.";
    private const int OptionsPerLine = 8;

    private static readonly string[] BatchVerbs = ["get", "create", "put", "patch", "delete", "check"];

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Each_key_API_option_has_the_expected_effect_for_each_kind_of_caller()
    {
        var rows = new List<(string Operation, string Option, string Outcomes)>();
        foreach (var operation in KeyApiDescription.NodeOperations)
        {
            foreach (var option in OptionsOf(operation))
            {
                rows.Add((operation.Id, option, await ObserveAllAsync(operation, option)));
            }
        }

        var actual = string.Join('\n', rows.GroupBy(row => row.Outcomes).OrderBy(group => group.Key, StringComparer.Ordinal)
            .SelectMany(group => group.GroupBy(row => row.Operation, row => row.Option)
                .SelectMany(options => options.Chunk(OptionsPerLine).Select(line => $"    {options.Key}: {string.Join(", ", line)}"))
                .Prepend(group.Key)));
        Assert.True(Table == actual, $"The table is now:\n{actual}");
    }

    [Fact]
    public void Access_tests_include_every_parameter_and_property_of_the_key_API()
    {
        var options = KeyApiDescription.NodeOperations.SelectMany(OptionsOf)
            .Select(option => option.Replace(BatchGetPrefix, "", StringComparison.Ordinal));
        var constants = typeof(KeyApi).GetFields()
            .Where(field => field.Name.EndsWith("Parameter", StringComparison.Ordinal)
                || field.Name.EndsWith("Property", StringComparison.Ordinal))
            .Select(field => (string)field.GetRawConstantValue()!)
            .ToHashSet();

        Assert.NotEmpty(constants);

        // POST /backups/changes counts as a write whatever its options, so the tests of whole routes cover it.
        // The document has 'entries' in place of 'values'.
        Assert.Subset(options.Concat([KeyApi.UpToParameter, KeyApi.PauseParameter, KeyApi.ValuesParameter]).ToHashSet(), constants);
    }

    /// <summary>
    /// Returns the names of an operation's options. For a batch these include the properties of a batch item, which are parsed from the
    /// first paragraph of the API description.
    /// </summary>
    private static IEnumerable<string> OptionsOf(ApiOperation operation)
    {
        var paragraph = operation.Id == "sendBatch" ? operation.Description!.ReplaceLineEndings("\n").Split("\n\n")[0] : "";
        var properties = CodeSpan().Matches(paragraph).Select(match => match.Groups[1].Value).Distinct();
        return operation.Parameters.Select(parameter => parameter.Name)
            .Concat(properties.Select(name => BatchVerbs.Contains(name) ? name : BatchGetPrefix + name));
    }

    /// <summary>Returns a valid value that makes the option take effect.</summary>
    private static object SampleOf(string option, string key, KeyState state) => option switch
    {
        "key" or "prefix" or "start" => key,
        "end" => $"{key}z",
        "reverse" or "returnValue" => true,
        "changesFrom" => false,
        "traceId" => "0af7651916cd43dd8448eb211c80319c",
        "after" => key[..^1],
        "quorum" or "wait" or "limit" or "value" => 1,
        "ttl" or "initialTtl" => 90_000,
        "jsonPatch" or "mergePatch" => Array.Empty<int>(),
        KeyApi.NotAfterHeader => long.MaxValue,
        "overwrite" or "entries" or "sizes" or "allReplicas" or "dryRun" or "create" or "createIfMissing" => true,
        "delimiter" => "/",
        "filter" => "@",
        "count" => true,
        "encoding" => "base64url",
        "consistency" => "strong",
        "clock" => state.Clock,
        "If-Match" or "ifMatch" => state.ETag,
        "If-None-Match" or "ifNoneMatch" => "\"another\"",
        "Idempotency-Key" or "idempotencyKey" or "from" or "Last-Event-ID" => "1",
        _ => throw new InvalidOperationException($"Classify the new option '{option}': add a sample value here, and list it in the table."),
    };

    private static string BatchOf(string option, string key, KeyState state)
    {
        Dictionary<string, object> operation = option switch
        {
            "create" => new() { [option] = $"{key}-new", ["value"] = 2 },
            "put" => new() { [option] = key, ["value"] = 2, ["clock"] = state.Clock },
            "patch" => new() { [option] = key, ["mergePatch"] = 2 },
            "delete" => new() { [option] = key },
            KeyApi.NotAfterHeader => new() { ["delete"] = key, ["ifMatch"] = state.ETag },
            "check" => new() { [option] = key, ["ifMatch"] = state.ETag },
            _ => new() { ["get"] = key },
        };
        if (option.StartsWith(BatchGetPrefix, StringComparison.Ordinal))
        {
            operation[option[BatchGetPrefix.Length..]] = SampleOf(option[BatchGetPrefix.Length..], key, state);
        }

        return JsonSerializer.Serialize(new { atomic = option == "check", operations = new[] { operation } });
    }

    private async Task<string> ObserveAllAsync(ApiOperation operation, string option)
    {
        var outcomes = await Task.WhenAll(fixture.Callers.Select(caller => ObserveAsync(caller, operation, option)));
        var groups = outcomes.Zip(fixture.Callers).GroupBy(pair => pair.First, pair => pair.Second.Name).ToList();
        return string.Join('\n', groups.OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => $"{group.Key}: {(groups.Count == 1 ? "everyone" : string.Join(", ", group))}"));
    }

    private async Task<string> ObserveAsync(Caller caller, ApiOperation operation, string option)
    {
        var key = await fixture.CreateKeyAsync();
        var before = (await fixture.ReadKeyStateAsync(key))!;

        using var response = await SendAsync(caller, operation, option, key, before);

        var isChanged = before != await fixture.ReadKeyStateAsync(key) || await fixture.ReadKeyStateAsync($"{key}-new") is not null;
        if (isChanged)
        {
            return "changes";
        }

        if (response.StatusCode == HttpStatusCode.Forbidden)
        {
            return "rejected";
        }

        if (!response.IsSuccessStatusCode)
        {
            return response.StatusCode.ToString();
        }

        return AccessFixture.GetRenewalSkipReason(response) ?? "reads";
    }

    private Task<HttpResponseMessage> SendAsync(Caller caller, ApiOperation operation, string option, string key, KeyState state)
    {
        var name = operation.Id == "createKey" ? $"{key}-new" : key;
        var inPath = option == "encoding" ? Base64Url.EncodeToString(Encoding.UTF8.GetBytes(name)) : name;
        var prefix = option == "after" ? key[..^1] : key;
        var query = operation.Parameters.Any(parameter => parameter.Name == "prefix") && option != "prefix" ? $"prefix={prefix}&" : "";

        // Send allReplicas together with values. Alone it is a bad request for every caller, which shows nothing about their rights.
        query += option == "allReplicas" ? "values=true&" : "";
        query += option == "initialTtl" ? "create=true&" : "";
        if (operation.Parameters.SingleOrDefault(parameter => parameter.Name == option) is { Name: not "key" } described)
        {
            var sample = SampleOf(option, key, state);
            var text = sample as string ?? JsonSerializer.Serialize(sample);
            if (described.IsHeader)
            {
                caller = caller with { Headers = [.. caller.Headers, (option, text)] };
            }
            else
            {
                query += $"{option}={text}";
            }
        }

        var body = operation switch
        {
            { Id: "sendBatch" } => BatchOf(option, key, state),
            { Body: null } => null,
            _ when option is "overwrite" or "If-None-Match" => """{"value":2}""",
            _ => JsonSerializer.Serialize(new { value = 2, clock = state.Clock }),
        };
        var path = operation.Path.Replace("{key}", inPath, StringComparison.Ordinal);
        return fixture.SendAsync(caller, operation.Method.Method, $"{path}?{query}", body);
    }

    [GeneratedRegex(@"`(\w+)`")]
    private static partial Regex CodeSpan();
}
