using System.Diagnostics;
using System.Text.Json;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

/// <summary>Sends real requests, and checks their events in both views of <c>/telemetry/events</c>.</summary>
public sealed class RequestViewTests(RequestViewTests.ThreeNodes nodes) : IClassFixture<RequestViewTests.ThreeNodes>
{
    private const string Value = """{"value":1}""";

    private TestNode Node => nodes.Cluster[1];

    [Theory]
    [InlineData("GET", "/v1/absent", null, "get", "absent", 404)]
    [InlineData("GET", "/v1/absent?consistency=strong", null, "strongGet", "absent", 404)]
    [InlineData("PUT", "/v1/over%2Fwritten?overwrite=true", Value, "overwrite", "over/written", 200)]
    [InlineData("GET", "/v1?prefix=a%2Bb", null, "list", "a+b", 200)]
    [InlineData("DELETE", "/v1?prefix=none", null, "deletePrefix", "none", 200)]
    [InlineData("GET", "/v1/YS9i?encoding=base64url", null, "get", "a/b", 404)]
    [InlineData("GET", "/v1/cart?quorum=x", null, "get", "cart", 400)]
    [InlineData("BREW", "/v1/cart", Value, "other", "cart", 405)]
    [InlineData("PATCH", "/v1/cart", Value, "patch", "cart", 400)]
    public async Task Request_is_one_event_with_its_operation_and_caller(
        string method, string path, string? body, string operation, string key, int status)
    {
        var traceId = await SendAsync(method, path, body, ("User-Agent", "shop/2"));

        var request = Assert.Single(await WaitForEventsAsync(Node, traceId));

        Assert.Equal((operation, key, status), (request.Operation, request.Key, request.HttpStatus));
        Assert.StartsWith("shop/2 at ", request.Caller, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batch_is_one_event_with_rows_and_stays_separate_events_by_default()
    {
        var traceId = await SendAsync("POST", "/v1", BatchOfReads(5));

        var batch = Assert.Single(await WaitForEventsAsync(Node, traceId));
        Assert.Equal(("batch", 0), (batch.Operation, batch.OmittedRows));
        Assert.Equal(["k0", "k1", "k2", "k3", "k4"], batch.Rows!.Select(row => row.Key).Order(StringComparer.Ordinal));
        var operations = await WaitForEventsAsync(Node, traceId, count: 5, query: "");
        Assert.Equal(["get", "get", "get", "get", "get"], operations.Select(operation => operation.Verb));
    }

    [Fact]
    public async Task Large_batch_on_an_idle_node_has_a_row_per_key()
    {
        var batch = Assert.Single(await WaitForEventsAsync(Node, await SendAsync("POST", "/v1", BatchOfReads(30))));

        Assert.Equal((30, 0), (batch.Rows!.Count, batch.OmittedRows));
    }

    [Fact]
    public async Task Batch_reports_its_invalid_operations()
    {
        var traceId = await SendAsync("POST", "/v1", """{"operations":[{"get":"a"},{"put":"without-clock","value":1}]}""");

        var batch = Assert.Single(await WaitForEventsAsync(Node, traceId));

        Assert.Equal((1, 1), (batch.Rows!.Count, batch.InvalidOperations));
    }

    [Fact]
    public async Task Default_view_has_only_key_operations_and_no_request_properties()
    {
        await WaitForEventsAsync(Node, await SendAsync("GET", "/v1?prefix=x", body: null));
        await WaitForEventsAsync(Node, await SendAsync("GET", "/v1/x", body: null), query: "");

        var page = await Node.Http.GetFromJsonAsync<JsonElement>("/telemetry/events");

        Assert.False(page.TryGetProperty("untracedErrors", out _));
        Assert.All(page.GetProperty("events").EnumerateArray().Where(one => one.GetProperty("kind").GetString() == "request"), request =>
        {
            Assert.Contains(request.GetProperty("verb").GetString(), RequestVerbs.All);
            Assert.DoesNotContain(request.EnumerateObject(), property => property.Name is "operation" or "rows" or "httpStatus");
        });
    }

    [Fact]
    public async Task Conditional_write_names_its_Paxos_phases()
    {
        var traceId = await SendAsync("POST", "/v1/lock", Value, ("If-None-Match", "*"));

        var received = Assert.Single(await WaitForEventsAsync(Node, traceId));
        var coordinated = Assert.Single(await WaitForEventsAsync(nodes.Cluster.Nodes[received.Coordinator], traceId));

        Assert.Equal("conditionalWrite", received.Operation);
        Assert.Equal(["prepare", "accept", "commit"], coordinated.Calls.Select(call => call.Phase).Distinct());
        var acceptStartMs = coordinated.Calls.First(call => call.Phase == "accept").StartMs;
        Assert.InRange(coordinated.QuorumMs!.Value, acceptStartMs, coordinated.DurationMs);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Transaction_is_one_event_with_its_phases_and_a_rejection_is_counted()
    {
        const string Body = """{"atomic":true,"operations":[{"create":"t/1","value":1},{"create":"t/2","value":2}]}""";

        var committed = Assert.Single(await WaitForEventsAsync(Node, await SendAsync("POST", "/v1", Body)));
        var rejected = Assert.Single(await WaitForEventsAsync(Node, await SendAsync("POST", "/v1", Body)));

        Assert.Equal((true, "t/1", RequestStatus.Written), (committed.IsTransaction, committed.Key, committed.Status));

        // The commits may end after the event is published.
        Assert.Equal(["begin", "intent", "decide"], committed.Calls.Select(call => call.Phase).Distinct().Except(["apply"]));
        Assert.Equal((RequestStatus.ConditionFailed, 409), (rejected.Status, rejected.HttpStatus));
        Assert.Equal(("t/1", "t/2"), (rejected.Key, rejected.Transaction!.RejectedKey));
        Assert.Equal("intent", rejected.Calls.First(call => call.Outcome == RequestCallOutcome.Refused).Phase);

        // The metric's value may come from another test's node with the same ID, because all hosts in the process share their meters.
        Assert.Equal(1, Node.Host.Services.GetRequiredService<RunningNode>().Node.Admin.Transactions.AbortsOf(AbortReason.Condition));
        Assert.Matches("""dynamo_transactions_aborts_total\{[^}]*reason="condition"[,}]""", await Node.Http.GetStringAsync("/metrics"));
    }

    [Theory]
    [InlineData("""{"put":"l/a","value":1},{"delete":"l/b"},{"check":"l/c","ifNoneMatch":"*"}""", "put l/a, delete l/b, check l/c")]
    [InlineData("""{"get":"l/a"},{"get":"l/b"}""", "get l/a, get l/b")]
    [InlineData("""{"put":"l/only","value":1}""", "put l/only")]
    [InlineData("""{"get":"l/a"},{"put":"l/invalid","value":1}""", "")]
    public async Task Transaction_lists_its_keys_and_keeps_its_released_name(string operations, string keys)
    {
        var traceId = await SendAsync("POST", "/v1", $$"""{"atomic":true,"operations":[{{operations}}]}""");

        var request = Assert.Single(await WaitForEventsAsync(Node, traceId));

        Assert.Equal(keys, string.Join(", ", request.Transaction!.Keys.Select(listed => $"{listed.Verb} {listed.Key}")));
        Assert.Equal(("batch", null), (request.Operation, request.Transaction.RejectedKey));
    }

    [Fact]
    public async Task Every_operation_of_a_contended_key_has_its_Paxos_calls()
    {
        var first = await WaitForEventsAsync(Node, await SendAsync("PUT", "/v1/hot?overwrite=true", Value));
        var coordinator = nodes.Cluster.Nodes[first[0].Coordinator];

        var traceIds = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => SendAsync("PUT", "/v1/hot?overwrite=true", Value)));

        foreach (var traceId in traceIds)
        {
            Assert.Contains(Assert.Single(await WaitForEventsAsync(coordinator, traceId)).Calls, call => call.Phase == "commit");
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Watch_is_traced_as_long_lived_when_it_ends()
    {
        var traceId = ActivityTraceId.CreateRandom().ToHexString();
        using (var request = new HttpRequestMessage(HttpMethod.Get, "/v1?prefix=watched"))
        {
            request.Headers.Add("Accept", "text/event-stream");
            request.Headers.Add("traceparent", $"00-{traceId}-00f067aa0ba902b7-01");
            using var response = await Node.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        }

        var watch = Assert.Single(await WaitForEventsAsync(Node, traceId));

        Assert.Equal(("watch", "watched", true, false), (watch.Operation, watch.Key, watch.IsLongLived, watch.IsFailure));
    }

    [Fact]
    public async Task Rejected_request_is_found_by_the_trace_ID_in_its_response()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/secret");
        request.Headers.Host = "other.example";
        using var response = await Node.Http.SendAsync(request);
        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();

        var rejected = Assert.Single(await WaitForEventsAsync(Node, problem.GetProperty("traceId").GetString()!));

        Assert.Equal((403, "secret", problem.GetProperty("detail").GetString()), (rejected.HttpStatus, rejected.Key, rejected.Error));
    }

    [Fact]
    public async Task Trace_of_a_failed_patch_has_its_reason()
    {
        using var patch = new StringContent("""[{"op":"increment","path":"","value":-1,"min":0}]""", null, "application/json-patch+json");
        using var response = await Node.Http.PatchAsync(new Uri("/v1/stock?create=true", UriKind.Relative), patch);
        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();

        var failed = Assert.Single(await WaitForEventsAsync(Node, problem.GetProperty("traceId").GetString()!));

        Assert.Equal((409, problem.GetProperty("detail").GetString()), (failed.HttpStatus, failed.Error));
    }

    private static string BatchOfReads(int count) =>
        JsonSerializer.Serialize(new { operations = Enumerable.Range(0, count).Select(number => new { get = $"k{number}" }) });

    private static async Task<List<RequestEvent>> WaitForEventsAsync(
        TestNode node, string traceId, int count = 1, string query = "?requests=true")
    {
        List<RequestEvent> found = [];
        await Poll.UntilAsync(
            async () =>
            {
                var page = await node.Http.GetFromJsonAsync<TelemetryResponse>($"/telemetry/events{query}");
                found = [.. page!.Events.OfType<RequestEvent>().Where(request => request.TraceId == traceId)];
                return found.Count >= count;
            },
            () => $"Only {found.Count} events have the trace ID.");
        return found;
    }

    private async Task<string> SendAsync(string method, string path, string? body, params (string Name, string Value)[] headers)
    {
        var traceId = ActivityTraceId.CreateRandom().ToHexString();
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = body is null ? null : new StringContent(body, null, "application/json");
        request.Headers.Add("traceparent", $"00-{traceId}-00f067aa0ba902b7-01");
        Array.ForEach(headers, header => request.Headers.Add(header.Name, header.Value));
        using var response = await Node.Http.SendAsync(request);
        return traceId;
    }

    public sealed class ThreeNodes : IAsyncLifetime
    {
        internal TestCluster Cluster { get; private set; } = default!;

        public async ValueTask InitializeAsync() => Cluster = await TestCluster.StartAsync(3);

        public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
    }
}
