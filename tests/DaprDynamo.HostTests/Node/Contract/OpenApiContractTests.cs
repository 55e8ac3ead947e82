using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Docs;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Wire;
using NJsonSchema;
using NSwag;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Validates a node's responses against the OpenAPI document that it serves, and against the records in Contracts.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class OpenApiContractTests(ContractNodes nodes) : IAsyncLifetime
{
    private const string Value = """{"value":{"a":[1.50,"\u00e9"]}}""";

    private readonly string _prefix = ContractNodes.NewPrefix();
    private JsonNode _served = null!;
    private OpenApiDocument _strict = null!;

    public async ValueTask InitializeAsync()
    {
        _served = (await nodes.Healthy.CallAsync($"GET {ApiDocs.DocumentPath}")).Json;

        // Validate against a strict copy of the OpenAPI document, in which an undeclared property is an error. The served document allows
        // them, because clients must tolerate new properties.
        var strict = _served.DeepClone();
        foreach (var record in KeyApiSchemas.All)
        {
            strict["components"]!["schemas"]![record.Name]!["additionalProperties"] = false;
        }

        _strict = await OpenApiDocument.FromJsonAsync(strict.ToJsonString());
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Guards against XML comment markup in the OpenAPI descriptions: ASP.NET Core renders a cref as a C# declaration, and leaves XML
    /// entities encoded.
    /// </summary>
    [Fact]
    public void Descriptions_contain_no_CSharp_members_or_XML_entities() =>
        Assert.DoesNotMatch(@"\b[A-Z]\w+(Response|Event)\.[A-Z]|&(amp|lt|gt);", _served.ToJsonString(ApiJson.Options));

    [Fact]
    public async Task Single_key_responses_match_the_OpenAPI_document()
    {
        var key = $"/v1/{_prefix}a";
        var stale = (await CheckAsync(201, $"POST {key}?ttl=600", Value))["clock"];
        var read = await CheckAsync(200, $"GET {key}");
        await CheckAsync(409, $"POST {key}", Value);
        await CheckAsync(412, $"PUT {key}", Value, "If-Match: \"another\"");
        await CheckAsync(200, $"PUT {key}", """{"value":2}""", $"If-Match: {read["etag"]}", "Idempotency-Key: 1");
        await CheckAsync(422, $"PUT {key}", """{"value":3}""", $"If-Match: {read["etag"]}", "Idempotency-Key: 1");
        await CheckAsync(200, $"DELETE {key}?clock={stale}");
        await CheckAsync(200, $"PUT {key}", $$"""{"value":null,"clock":"{{stale}}"}""");
        await CheckAsync(200, $"DELETE {key}");
        await CheckAsync(404, $"GET {key}");
        await CheckAsync(400, $"POST {key}", "{");
        Validate(await nodes.Degraded.CallAsync($"GET {key}?quorum=2"), 504);
        Validate(await nodes.Degraded.CallAsync($"GET {key}?consistency=strong"), 503);

        var declared = _strict.Definitions[ApiSchemas.Values].Properties.Keys;
        Assert.Equal(declared.Order(), read.Json.AsObject().Select(property => property.Key).Order());
    }

    [Fact]
    public async Task Multi_key_responses_match_the_OpenAPI_document()
    {
        string Batch(params string[] operations) =>
            $$"""{"operations":[{{string.Join(',', operations).Replace("KEY", _prefix, StringComparison.Ordinal)}}]}""";

        await CheckAsync(200, "POST /v1", Batch("""{"create":"KEYa","value":1,"ttl":600}""", """{"create":"KEYb","value":2}"""));
        await CheckAsync(
            200, "POST /v1", Batch("""{"get":"KEYa"}""", """{"get":"KEYa","ifNoneMatch":"*"}""", """{"create":"KEYb","value":3}""", "{}"));
        Validate(await nodes.Degraded.CallAsync("POST /v1", Batch("""{"get":"KEYa","quorum":2}""")), 200);
        var first = await CheckAsync(200, $"GET /v1?prefix={_prefix}&limit=1");
        await CheckAsync(200, $"GET /v1?prefix={_prefix}&after={first["next"]}");
        await CheckAsync(200, $"GET /v1?prefix={_prefix}&entries=true&allReplicas=true");
        await CheckAsync(200, $"GET /v1?prefix={_prefix}&delimiter=a");
        await CheckAsync(200, $"GET /v1?prefix={_prefix}&filter=@&count=true");
        await CheckAsync(200, $"GET /v1?prefix={_prefix}&sizes=true");
        var entries = (await CheckAsync(200, $"GET /v1?prefix={_prefix}&entries=true")).Json["entries"]!.AsArray();
        await CheckAsync(200, $"DELETE /v1?prefix={_prefix}");
        await CheckAsync(400, "DELETE /v1");

        Assert.Equal(2, entries.Count);
        Assert.All(entries, entry => Assert.Empty(_strict.Definitions[ApiSchemas.KeyEntry].Validate(entry!.ToJsonString())));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Watch_events_match_the_OpenAPI_schema()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var http = cluster[1].Http;
        using var watch = await WatchResponse.OpenAsync(http);
        var schema = _strict.Paths["/v1"]["get"].Responses["200"].Content["text/event-stream"].Schema.Item!.ActualSchema;
        async Task ExpectAsync(string name)
        {
            var received = await watch.NextAsync();
            while (received.EventType == WatchEventNames.Position && name != WatchEventNames.Position)
            {
                received = await watch.NextAsync();
            }

            Assert.Equal(name, received.EventType);
            Assert.Empty(schema.Validate($$"""{"event":"{{name}}","data":{{received.Data}}}"""));
        }

        await ExpectAsync(WatchEventNames.Position);
        await http.CallAsync("POST /v1/a", Value);
        await ExpectAsync(WatchEventNames.Created);
        await http.CallAsync("PUT /v1/a?overwrite=true", """{"value":2}""");
        await ExpectAsync(WatchEventNames.Updated);
        await http.CallAsync("DELETE /v1/a");
        await ExpectAsync(WatchEventNames.Deleted);
        cluster[1].Host.Lifetime.StopApplication();
        await ExpectAsync(WatchEventNames.Unavailable);
    }

    [Theory]
    [InlineData("""{"value":[1],"clock":"c","etag":"e","undeclared":1}""")]
    [InlineData("""{"value":[1],"clock":"c"}""")]
    [InlineData("""{"value":1,"clock":"c","etag":"e"}""")]
    public void Validation_fails_for_an_undeclared_missing_or_mistyped_property(string json) =>
        Assert.NotEmpty(_strict.Definitions[ApiSchemas.Values].Validate(json));

    [Fact]
    public void Every_schema_has_descriptions_and_a_valid_example() => Assert.All(KeyApiSchemas.All, record =>
    {
        var schema = _strict.Definitions[record.Name];
        Assert.Empty(schema.Validate(record.Example));
        Assert.All(schema.Properties.Values.Append<JsonSchema>(schema), part => Assert.Matches(@"^\S.*\.$", part.Description ?? ""));
    });

    [Fact]
    public void Batch_operation_has_a_property_for_each_verb_and_option()
    {
        var options = KeyApiOptions.All.Where(option => (option.EndpointsAcceptingInJson & KeyEndpoint.BatchOperation) != 0)
            .Select(option => option.Name);

        Assert.Equal(
            options.Concat(["get", "create", "put", "patch", "delete", "check"]).Order(),
            _strict.Definitions["BatchOperation"].Properties.Keys.Order());
    }

    /// <summary>
    /// Operation IDs and parameter order must not change, because generated clients use them as method names and argument order.
    /// </summary>
    [Theory]
    [InlineData("getKey", "key quorum encoding consistency ttl wait If-Match If-None-Match X-Dynamo-Not-After")]
    [InlineData("createKey", "key quorum encoding ttl If-None-Match Idempotency-Key X-Dynamo-Not-After")]
    [InlineData("putKey", "key quorum encoding overwrite ttl If-Match If-None-Match Idempotency-Key X-Dynamo-Not-After")]
    [InlineData("deleteKey", "key quorum encoding clock If-Match If-None-Match Idempotency-Key X-Dynamo-Not-After")]
    [InlineData(
        "listKeys",
        "prefix after limit entries from Last-Event-ID allReplicas quorum consistency delimiter sizes start end reverse changesFrom "
        + "filter count")]
    [InlineData("deleteKeys", "prefix after dryRun quorum consistency start end X-Dynamo-Not-After")]
    [InlineData("sendBatch", "Idempotency-Key quorum consistency overwrite ttl X-Dynamo-Not-After")]
    public void OpenAPI_operation_keeps_its_released_parameter_names_and_order(string id, string parameters) => Assert.Equal(
        parameters.Split(' '),
        _strict.Operations.Single(each => each.Operation.OperationId == id).Operation.Parameters
            .Where(parameter => parameter.Kind != OpenApiParameterKind.Body).Select(parameter => parameter.Name));

    [Fact]
    public void Batch_JSON_serialization_preserves_a_deeply_nested_value_byte_for_byte()
    {
        var value = new string('[', KeyApi.MaxValueDepth) + """1.50,"\u00e9é",null""" + new string(']', KeyApi.MaxValueDepth);
        var response = $$"""{"results":[{"status":200,"value":[{{value}},null],"clock":"c","future":1}]}""";

        var result = Assert.Single(JsonSerializer.Deserialize(response, ApiJson.Context.KeyBatchResponse)!.Results);
        var request = new KeyBatchRequest { Operations = [new() { Put = "é", Value = result.Value![0] }, new() { Get = "a" }] };

        Assert.Equal((null, "null"), (result.ETag, result.Value[1].ToString()));
        Assert.Equal(
            $$"""{"operations":[{"put":"é","value":{{value}}},{"get":"a"}]}""",
            JsonSerializer.Serialize(request, ApiJson.Context.KeyBatchRequest));
    }

    private async Task<Reply> CheckAsync(int status, string line, string? body = null, params string[] headers)
    {
        var reply = await nodes.Healthy.CallAsync(line, body, headers);
        Validate(reply, status);
        return reply;
    }

    private void Validate(Reply reply, int status)
    {
        Assert.True(reply.Status == status, reply.ToString());
        var path = reply.Target.StartsWith(KeyApi.PathPrefix, StringComparison.Ordinal) ? "/v1/{key}" : KeyApi.Path;
        var response = _strict.Paths[path][reply.Method.Method.ToLowerInvariant()].Responses[$"{status}"];
        var schema = response.Content[reply.MediaType!].Schema.ActualSchema;
        Assert.Equal("", string.Join('\n', schema.Validate(reply.Text)));
        Assert.Equal(reply.ETag, (string?)reply.Json["etag"]);
        Assert.True(reply.ETag is null || response.Headers.ContainsKey("ETag"), reply.ToString());

        // A round trip through the source-generated record must preserve the response, except that UTC is written as +00:00, not Z.
        var type = KeyApiSchemas.All.Single(record => _strict.Definitions[record.Name] == schema).Type;
        var copy = JsonSerializer.Serialize(JsonSerializer.Deserialize(reply.Text, type, ApiJson.Context), type, ApiJson.Context);
        Assert.True(JsonNode.DeepEquals(reply.Json, JsonNode.Parse(copy.Replace("+00:00", "Z", StringComparison.Ordinal))), copy);
    }
}
