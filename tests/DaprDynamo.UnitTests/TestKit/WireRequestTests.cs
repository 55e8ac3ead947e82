using System.Text;
using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.UnitTests.TestKit;

/// <summary>Tests that the raw requests of <see cref="WireRequest"/>, which the benchmarks send, match those of the typed client.</summary>
public partial class WireRequestTests
{
    private const string Body = """{"value":1}""";
    private const string Tag = "\"tag\"";

    private static readonly Dictionary<string, (Func<DaprDynamoClient, Task> Send, byte[] Request)> Kinds = new()
    {
        ["get"] = (client => client.GetAsync<int>("k"), WireRequest.ForKey("GET", "k")),
        ["strong get"] = (
            client => client.GetAsync<int>("k", ReadConsistency.Strong), WireRequest.ForKey("GET", "k", query: "?consistency=strong")),
        ["create"] = (client => client.CreateAsync("k", 1), WireRequest.ForKey("POST", "k", Body)),
        ["put"] = (
            client => client.PutAsync("k", 1, "c"), WireRequest.ForKey("PUT", "k", """{"value":1,"clock":"c"}""", query: "?ttl=keep")),
        ["delete"] = (client => client.DeleteAsync("k"), WireRequest.ForKey("DELETE", "k")),
        ["overwrite"] = (client => client.OverwriteAsync("k", 1), WireRequest.ForKey("PUT", "k", Body, query: "?overwrite=true")),
        ["conditional create"] = (client => client.TryCreateAsync("k", 1), WireRequest.ForKey("POST", "k", Body, "If-None-Match: *")),
        ["conditional put"] = (client => client.TryReplaceAsync("k", 1, Tag), WireRequest.ForKey("PUT", "k", Body, $"If-Match: {Tag}")),
        ["conditional delete"] = (client => client.TryDeleteAsync("k", Tag), WireRequest.ForKey("DELETE", "k", null, $"If-Match: {Tag}")),
        ["batch of gets"] = (
            client => SendBatchAsync(client, batch => batch.Get<int>("k")), WireRequest.ForBatch("""{"operations":[{"get":"k"}]}""")),
        ["batch of puts"] = (
            client => SendBatchAsync(client, batch => batch.Put("k", 1, "c")),
            WireRequest.ForBatch("""{"operations":[{"put":"k","value":1,"clock":"c","ttl":"keep"}]}""")),
        ["list"] = (client => client.ListAsync("k").FirstAsync().AsTask(), WireRequest.ForList("?prefix=k")),
        ["watch"] = (client => client.WatchAsync("k").FirstAsync().AsTask(), WireRequest.ForWatch("k")),
    };

    public static TheoryData<string> KindNames => [.. Kinds.Keys];

    [Theory]
    [MemberData(nameof(KindNames))]
    public async Task Request_has_the_headers_that_the_typed_client_sends(string kind)
    {
        List<string> expected = [];
        using var http = new HttpClient(new InterceptingHandler((request, _) =>
        {
            if (ClusterTimeProbe.Matches(request))
            {
                return Task.FromResult(ClusterTimeProbe.CreateResponse());
            }

            expected = HeadersOf(request);
            throw new NotSupportedException("The request is only inspected.");
        })
        { InterceptsTimeProbes = true });
        var client = new DaprDynamoClient(http, new DaprDynamoClientOptions { BaseAddress = new("http://localhost") });

        // Only the client's first requests ask for the cluster time.
        await Assert.ThrowsAsync<NotSupportedException>(() => client.DeleteAsync("first"));
        await Assert.ThrowsAsync<NotSupportedException>(() => Kinds[kind].Send(client));

        var actual = Encoding.UTF8.GetString(Kinds[kind].Request).Split("\r\n").Skip(1).TakeWhile(line => line.Length > 0);

        Assert.Equal(Normalize(expected), Normalize(actual));
    }

    [Fact]
    public void Each_write_gets_a_new_idempotency_key() => Assert.NotEqual(
        WireRequest.ForKey("PUT", "k", Body, "If-Match: *"), WireRequest.ForKey("PUT", "k", Body, "If-Match: *"));

    private static List<string> HeadersOf(HttpRequestMessage request)
    {
        // Read ContentLength once so that it appears among the headers, because it is computed on first access.
        _ = request.Content?.Headers.ContentLength;
        var lines = $"Host: {request.RequestUri!.Authority}\n{request.Headers}{request.Content?.Headers}";
        return [.. lines.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];
    }

    private static IEnumerable<string> Normalize(IEnumerable<string> headers) =>
        headers.Select(header => RandomId().Replace(header, "(id)")).Order(StringComparer.Ordinal);

    private static Task SendBatchAsync(DaprDynamoClient client, Action<KeyBatch> add)
    {
        var batch = new KeyBatch();
        add(batch);
        return client.BatchAsync(batch);
    }

    [GeneratedRegex("[0-9a-f]{32}|[0-9]{13}")]
    private static partial Regex RandomId();
}
