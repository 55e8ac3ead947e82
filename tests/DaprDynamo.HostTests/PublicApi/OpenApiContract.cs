using System.Text;
using System.Text.Json;
using DaprDynamo.HostTests.PublicApi.OddRequests;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Checks that a host's OpenAPI document is accurate and complete.</summary>
public abstract class OpenApiContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private static readonly OddRequestContext PlaceholderContext = new("host", "fresh", "written", "clock", "clock");

    [Fact]
    public async Task Every_operation_in_the_OpenAPI_document_exists()
    {
        foreach (var operation in await ReadOperationsAsync())
        {
            // No operation uses TRACE, so the request has no effect, and its 405 response lists the supported methods.
            var path = operation.Path.Replace("{key}", NewKey(), StringComparison.Ordinal)
                .Replace("{id}", "node-1", StringComparison.Ordinal);
            var response = await Api.SendAsync(HttpMethod.Trace, path);
            Assert.True(
                response.Status == 405
                    ? response.Headers["Allow"].Contains(operation.Verb, StringComparison.OrdinalIgnoreCase)
                    : operation.IsHealthProbe && response.Status is 200 or 503,
                $"{operation}: {response}");
        }
    }

    [Fact]
    public async Task Every_OpenAPI_operation_has_a_unique_id_and_a_security_requirement()
    {
        var operations = await ReadOperationsAsync();
        Assert.Equal(
            operations.Count, operations.Select(operation => operation.Json.GetProperty("operationId").GetString()).Distinct().Count());
        Assert.All(
            operations,
            operation =>
                Assert.True(
                    operation.IsHealthProbe || operation.Json.GetProperty("security")[0].TryGetProperty("token", out _), $"{operation}"));
        Assert.All(operations, operation => Assert.NotEmpty(operation.Json.GetProperty("summary").GetString()!));
    }

    [Fact]
    public async Task Every_response_has_a_schema()
    {
        foreach (var operation in await ReadOperationsAsync())
        {
            var responses = operation.Json.GetProperty("responses").EnumerateObject();
            foreach (var response in responses.Where(response => response.Name is not ("204" or "304")))
            {
                var types = response.Value.GetProperty("content").EnumerateObject().ToLookup(type => type.Name == "text/event-stream");
                Assert.Equal(operation is { Verb: "get", Path: "/v1" } && response.Name == "200", types.Contains(true));
                var content = Assert.Single(types[false]);
                Assert.True(content.Value.GetProperty("schema").EnumerateObject().Any(), $"{operation}: {response}");
                Assert.Equal(
                    response.Name[0] == '2' || operation.IsHealthProbe ? "application/json" : "application/problem+json", content.Name);
                Assert.NotEmpty(response.Value.GetProperty("description").GetString()!);
            }
        }
    }

    [Theory]
    [InlineData("get", 200, 304, 400, 401, 403, 404, 412, 500, 503, 504)]
    [InlineData("post", 201, 400, 401, 403, 409, 412, 413, 415, 500, 503, 504, 507)]
    [InlineData("put", 200, 201, 400, 401, 403, 412, 413, 415, 500, 503, 504, 507)]
    [InlineData("delete", 200, 400, 401, 403, 404, 412, 500, 503, 504, 507)]
    [Trait("Tier", "CI")]
    public async Task OpenAPI_document_lists_every_status_code_of_each_single_key_operation(string verb, params int[] statuses)
    {
        var operation = (await ReadOperationsAsync()).Single(operation => operation.Path == "/v1/{key}" && operation.Verb == verb);
        var described = operation.Json.GetProperty("responses")
            .EnumerateObject()
            .Select(response => int.Parse(response.Name, System.Globalization.CultureInfo.InvariantCulture))
            .ToHashSet();
        Assert.Subset(described, statuses.ToHashSet());
        var odd = OddRequestsContract.All.Where(row =>
            Encoding.Latin1.GetString(row.Bytes(PlaceholderContext)).StartsWith(
                $"{verb.ToUpperInvariant()} /v1/", StringComparison.Ordinal));
        Assert.All(
            odd, row => Assert.True(row.AllowedStatuses.Any(described.Contains), $"{row}: {string.Join(", ", row.AllowedStatuses)}"));
    }

    [Fact]
    public async Task OpenAPI_document_describes_conditional_headers_and_ETags()
    {
        foreach (var operation in (await ReadOperationsAsync()).Where(operation => operation.Path == "/v1/{key}"))
        {
            var headers = operation.Json.GetProperty("parameters").EnumerateArray()
                .Where(parameter => parameter.GetProperty("in").GetString() == "header");
            Assert.Contains("If-None-Match", headers.Select(header => header.GetProperty("name").GetString()));
            Assert.True(
                operation.Json.GetProperty("responses").GetProperty("412").GetProperty("headers").TryGetProperty("ETag", out _),
                $"{operation}");
        }
    }

    private async Task<IReadOnlyList<Operation>> ReadOperationsAsync() =>
    [
        .. (await Api.SendAsync(HttpMethod.Get, "/openapi/v1.json")).ShouldBe(200).Json.GetProperty("paths").EnumerateObject()
            .SelectMany(path => path.Value.EnumerateObject().Select(verb => new Operation(path.Name, verb.Name, verb.Value))),
    ];

    private sealed record Operation(string Path, string Verb, JsonElement Json)
    {
        /// <summary>
        /// Whether this is a health probe. Probes need no token, accept any method, and return plain JSON for every status.
        /// </summary>
        public bool IsHealthProbe => Path.StartsWith("/healthz/", StringComparison.Ordinal);

        public override string ToString() => $"{Verb} {Path}";
    }
}
