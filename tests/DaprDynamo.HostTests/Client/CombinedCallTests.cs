using System.Diagnostics;
using System.Text.Json.Nodes;
using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Sends each kind of call alone and in a batch, and compares what it returns and leaves behind.</summary>
public sealed class CombinedCallTests(RunningStore store) : IClassFixture<RunningStore>
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly byte[] Data = [1, 2, 3];

    private static readonly Dictionary<string, Call> Calls = new(StringComparer.Ordinal)
    {
        ["get"] = async (client, key, _) => Describe(await client.GetAsync<JsonNode>(key)),
        ["strong read"] = async (client, key, _) => Describe(await client.GetAsync<JsonNode>(key, ReadConsistency.Strong)),
        ["get of another type"] = async (client, key, _) => Describe(await client.GetAsync<Guid>(key)),
        ["renewal"] = async (client, key, _) => Describe(await client.RenewAsync<JsonNode>(key, 2 * Hour)),
        ["create"] = async (client, key, _) => Describe(await client.CreateAsync<JsonNode>(key, 7)),
        ["conditional create"] = async (client, key, _) => Describe(await client.TryCreateAsync<JsonNode>(key, 7)),
        ["overwrite"] = async (client, key, _) => Describe(await client.OverwriteAsync(key, 7, ttl: Hour)),
        ["replace"] = async (client, key, read) => Describe(await client.TryReplaceAsync<JsonNode>(key, 7, read.ETag ?? "*")),
        ["stale replace"] = async (client, key, _) => Describe(await client.TryReplaceAsync<JsonNode>(key, 7, "\"stale\"")),
        ["put"] = async (client, key, read) => (await client.PutAsync(key, 7, read.Clock ?? "invalid")).Length > 0,
        ["delete"] = async (client, key, _) => await client.DeleteAsync(key),
        ["delete with a clock"] = async (client, key, read) => await client.DeleteAsync(key, read.Clock),
        ["conditional delete"] = async (client, key, read) => await client.TryDeleteAsync(key, read.ETag ?? "*"),
        ["increment"] = async (client, key, _) => Describe(await client.IncrementAsync(key, 2, "/n")),
        ["increment beyond its limit"] = async (client, key, _) => Describe(await client.IncrementAsync(key, 2, "/n", max: 1)),
        ["increment without a receipt"] = async (client, key, _) =>
            Describe(await client.IncrementAsync(key, 2, "/n", options: new() { SkipReceipt = true })),
        ["patch"] = async (client, key, _) => Describe(await client.PatchAsync(key, new KeyPatch().Remove("/n"))),
        ["cache get"] = async (client, key, _) => await UseCacheAsync(client, cache => cache.GetAsync(key)),
        ["cache refresh"] = (client, key, _) => UseCacheAsync(client, cache => cache.RefreshAsync(key)),
        ["cache set"] = (client, key, _) => UseCacheAsync(client, cache => cache.SetAsync(key, Data, new() { SlidingExpiration = Hour })),
        ["cache remove"] = (client, key, _) => UseCacheAsync(client, cache => cache.RemoveAsync(key)),
    };

    private readonly DaprDynamoClient _other = store.Client();

    /// <param name="read">The key's state before the call.</param>
    private delegate Task<object?> Call(DaprDynamoClient client, string key, Versioned<JsonNode> read);

    public static TheoryData<string> Names => [.. Calls.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Call_has_the_same_result_and_effect_in_a_batch_as_alone(string name)
    {
        foreach (var exists in (bool[])[false, true])
        {
            using var gate = new FirstRequestGate();
            using var http = new HttpClient(gate);
            var client = CreateCombiningClient(http);
            var keys = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => ArrangeAsync(name, exists)));

            var calls = Array.ConvertAll(keys, key => DescribeCallAsync(Calls[name], client, key.Name, key.Read));
            gate.Open();

            var outcomes = await Task.WhenAll(calls);
            Assert.Equal([outcomes[0], outcomes[0]], outcomes[1..]);
            Assert.Equal(1, gate.BatchCount);
            Assert.True(gate.SingleCount == 1 || outcomes[0].StartsWith("failed", StringComparison.Ordinal), "The batch was not used.");
        }
    }

    [Fact]
    public async Task Each_call_is_a_request_of_its_own_trace_on_the_node()
    {
        using var gate = new FirstRequestGate();
        using var http = new HttpClient(gate);
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "" });
        var client = CreateCombiningClient(http, node.Address);

        var calls = Array.ConvertAll(["a", "b", "c"], OverwriteInOwnTraceAsync);
        gate.Open();

        var expected = await Task.WhenAll(calls);
        Assert.Equal(1, gate.BatchCount);
        using var plain = new HttpClient { BaseAddress = node.Address };
        await Poll.ForValueAsync(
            async () => (await plain.GetFromJsonAsync<JsonNode>("/telemetry/events"))!["events"]!.AsArray()
                .Select(static each => $"{each!["key"]} {each["traceId"]}"),
            events => !expected.Except(events).Any(),
            "The node does not report each call under its trace ID.");

        async Task<string> OverwriteInOwnTraceAsync(string key)
        {
            using var span = new Activity("request").SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start();
            await client.OverwriteAsync(key, 1);
            return $"{key} {span.TraceId}";
        }
    }

    private static string Describe<T>(Versioned<T> read) =>
        $"{string.Join('+', read.Siblings)} {read.ETag is null} {read.Clock is null} {HoursUntil(read.ExpiresAt)} {read.Coordinator}";

    private static string Describe<T>(CreateResult<T> result) => $"{result.Created} {Describe(result.Current)}";

    private static string Describe<T>(ReplaceResult<T> result) => $"{result.Replaced} {Describe(result.Current)}";

    private static string Describe(PatchResult result) =>
        $"{result.Reason} {result.PatchOperation} {string.Join('+', result.Incremented)} {result.Value} {result.ETag is null} "
        + $"{HoursUntil(result.ExpiresAt)} {result.ExpiresIn is null}";

    private static int? HoursUntil(DateTimeOffset? time) => time is { } at ? (int)Math.Round((at - DateTimeOffset.UtcNow) / Hour) : null;

    private static async Task<object?> UseCacheAsync(DaprDynamoClient client, Func<DaprDynamoCache, Task> useAsync)
    {
        using var cache = new DaprDynamoCache(client, keyPrefix: "", TimeProvider.System);
        var call = useAsync(cache);
        await call;
        return call is Task<byte[]?> read ? Convert.ToHexString(await read ?? []) : null;
    }

    /// <summary>The client's clock stands still, so that no group leaves before its turn, and no batch times out.</summary>
    private DaprDynamoClient CreateCombiningClient(HttpClient http, Uri? address = null) =>
        new(http, LongTimeouts.Client with { BaseAddress = address ?? store.Address, CombineRequests = true }, new FakeTimeProvider());

    private async Task<(string Name, Versioned<JsonNode> Read)> ArrangeAsync(string call, bool exists)
    {
        var key = Guid.NewGuid().ToString("N");
        if (exists && call.StartsWith("cache", StringComparison.Ordinal))
        {
            await UseCacheAsync(_other, cache => cache.SetAsync(key, Data, new() { SlidingExpiration = Hour }));
        }
        else if (exists)
        {
            await _other.OverwriteAsync(key, new JsonObject { ["n"] = 1 }, ttl: Hour);
        }

        return (key, await _other.GetAsync<JsonNode>(key, ReadConsistency.Strong));
    }

    private async Task<string> DescribeCallAsync(Call call, DaprDynamoClient client, string key, Versioned<JsonNode> read)
    {
        string result;
        try
        {
            result = $"{await call(client, key, read)}";
        }
        catch (Exception failure) when (failure is DaprDynamoException or System.Text.Json.JsonException)
        {
            var known = failure as DaprDynamoException;
            result = $"failed: {failure.GetType()} {known?.Status} {known?.Outcome} {known?.ProblemType}";
        }

        return $"{result}, then {Describe(await _other.GetAsync<JsonNode>(key, ReadConsistency.Strong))}";
    }

    /// <summary>Holds back a lane's first request, so that the next ones form a batch.</summary>
    private sealed class FirstRequestGate() : DelegatingHandler(new SocketsHttpHandler())
    {
        private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _batchCount;
        private int _singleCount;

        internal int BatchCount => _batchCount;

        internal int SingleCount => _singleCount;

        internal void Open() => _opened.SetResult();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (!ClusterTimeProbe.Matches(request))
            {
                Interlocked.Increment(ref request.RequestUri!.AbsolutePath == KeyApi.Path ? ref _batchCount : ref _singleCount);
            }

            await _opened.Task;
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
