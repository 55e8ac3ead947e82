using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Versioning;
using System.Text;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>What an application is told when requests between the state store and the nodes fail.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(StateStoreFixture.Collection)]
public sealed class StateFailureTests(StateStoreFixture cluster) : IAsyncLifetime
{
    private const string NoMajorityResult = $$"""{"status":503,"type":"{{ProblemTypes.NoMajority}}","detail":"the cause"}""";
    private const string NotFoundResult = $$"""{"status":404,"type":"{{ProblemTypes.NotFound}}"}""";

    private readonly TempFolder _folder = new();
    private readonly string _key = NewKey();
    private TestStateStore _store = null!;
    private FakeSidecar _sidecar = null!;

    // Handles the state store's requests of the key API. Its second argument sends the request to the node.
    private volatile Func<HttpRequestMessage, Func<Task<HttpResponseMessage>>, Task<HttpResponseMessage>> _intercept = (_, send) => send();

    public async ValueTask InitializeAsync()
    {
        _store = await TestStateStore.StartAsync(_folder.Path, new InterceptingHandler(
            (request, send) => request.RequestUri!.AbsolutePath == KeyApi.NodesPath ? send() : _intercept(request, send)));
        _sidecar = _store.Connect();
        await _sidecar.InitAsync(cluster.NodeAddress);

        // Otherwise the first write would be preceded by a read that asks for the cluster time.
        await _sidecar.GetAsync(_key);
    }

    [Fact]
    public async Task Reads_are_strong_unless_the_application_asks_for_eventual_consistency()
    {
        var isStrong = false;
        _intercept = async (request, send) =>
        {
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync();
            isStrong = (request.RequestUri!.Query + body).Contains("strong", StringComparison.Ordinal);
            return await send();
        };

        foreach (var consistency in Enum.GetValues<Consistency>())
        {
            await _sidecar.GetAsync(_key, consistency);
            Assert.Equal(consistency != Consistency.Eventual, isStrong);
        }

        isStrong = false;
        await _sidecar.BulkGetAsync(_key);
        Assert.True(isStrong);
    }

    [Fact]
    public async Task Write_whose_response_is_lost_succeeds_instead_of_reporting_a_mismatch()
    {
        await _sidecar.SetAsync(_key, "1");
        var etag = await _sidecar.ETagOfAsync(_key);
        var attempts = 0;
        _intercept = async (_, send) =>
        {
            var response = await send();
            return Interlocked.Increment(ref attempts) == 1 ? throw new HttpRequestException(HttpRequestError.ResponseEnded) : response;
        };

        await _sidecar.SetAsync(_key, "2", etag);

        Assert.True(attempts > 1);
        Assert.Equal("2", await _sidecar.ReadAsync(_key));
    }

    [Fact]
    public async Task Write_with_an_unknown_outcome_is_504_and_ends_a_bulk_request()
    {
        var sentLaterWrite = false;
        _intercept = async (request, _) =>
        {
            sentLaterWrite |= (await request.Content!.ReadAsStringAsync()).Contains("later", StringComparison.Ordinal);

            // The delay exceeds the client's timeout, so the client gives up without waiting.
            var response = Problem(HttpStatusCode.GatewayTimeout, ProblemTypes.QuorumNotReached);
            response.Headers.RetryAfter = new(TimeSpan.FromHours(1));
            return response;
        };

        await AssertFailsAsync(_sidecar.SetAsync(_key, "1", "etag"), 504, "may have taken effect");
        await AssertFailsAsync(_sidecar.DeleteAsync(_key), 504, "Read the key before you retry. Too few of the key's replicas");
        await AssertFailsAsync(_sidecar.BulkSetAsync(Set(_key, "1"), Set(NewKey(), "1"), Set(_key, "\"later\"")), 504, "partly applied");

        Assert.False(sentLaterWrite);
    }

    [Fact]
    public async Task Transaction_whose_response_is_lost_succeeds_instead_of_reporting_a_mismatch()
    {
        var other = NewKey();
        var attempts = 0;
        _intercept = async (_, send) =>
        {
            var response = await send();
            return Interlocked.Increment(ref attempts) == 1 ? throw new HttpRequestException(HttpRequestError.ResponseEnded) : response;
        };

        await _sidecar.TransactAsync(Set(_key, "1", firstWrite: true), Set(other, "2", firstWrite: true));

        Assert.True(attempts > 1);
        Assert.Equal(("1", "2"), (await _sidecar.ReadAsync(_key), await _sidecar.ReadAsync(other)));
    }

    [Theory]
    [InlineData(504, ProblemTypes.QuorumNotReached, "may have taken effect")]
    [InlineData(503, ProblemTypes.NoMajority, "No operation of the transaction took effect. the cause")]
    [InlineData(503, ProblemTypes.NotSupportedYet, "No operation of the transaction took effect. the cause")]
    public async Task Error_text_of_a_transaction_states_its_outcome(int status, string type, string text)
    {
        _intercept = (_, _) =>
        {
            // The delay exceeds the client's timeout, so the client gives up without waiting.
            var response = Problem((HttpStatusCode)status, type);
            response.Headers.RetryAfter = new(TimeSpan.FromHours(1));
            return Task.FromResult(response);
        };

        await AssertFailsAsync(_sidecar.TransactAsync(Set(_key, "1"), Delete(NewKey())), status, text);
    }

    [Fact]
    public async Task Request_without_a_majority_is_503_and_never_an_empty_result()
    {
        _intercept = (_, _) => Task.FromResult(Problem(HttpStatusCode.ServiceUnavailable, ProblemTypes.NoMajority));

        await AssertFailsAsync(_sidecar.GetAsync(_key), 503, "the cause");
        await AssertFailsAsync(_sidecar.BulkGetAsync(_key), 503, "the cause");
        await AssertFailsAsync(_sidecar.SetAsync(_key, "1"), 503, "the cause");
        await AssertFailsAsync(_sidecar.DeleteAsync(_key), 503, "the cause");
        await AssertFailsAsync(_sidecar.BulkDeleteAsync(Delete(_key), Delete(NewKey())), 503, "For that key only: the cause");
    }

    [Fact]
    public async Task Bulk_request_fails_if_one_key_fails_even_beside_an_ETag_mismatch()
    {
        var other = NotFoundResult;
        _intercept = (request, _) => Task.FromResult(
            IsBatch(request) ? BatchResults(other, NoMajorityResult) : Problem(HttpStatusCode.ServiceUnavailable, ProblemTypes.NoMajority));

        await AssertFailsAsync(_sidecar.BulkGetAsync(NewKey(), _key), 503, "the cause");

        other = $$"""{"status":412,"type":"{{ProblemTypes.ConditionFailed}}","value":[]}""";
        await AssertFailsAsync(_sidecar.BulkSetAsync(Set(NewKey(), "1", "etag"), Set(_key, "1")), 503, $"failed at '{_key}'");
    }

    [Theory]
    [InlineData(ProblemTypes.NotServing)]
    [InlineData(ProblemTypes.Overloaded)]
    [InlineData(ProblemTypes.NoMajority)]
    public async Task Bulk_items_that_a_node_rejects_are_retried_in_order(string type)
    {
        var other = NewKey();
        var rejected = $$"""{"status":503,"type":"{{type}}"}""";
        _intercept = async (request, send) => IsBatch(request) ? BatchResults(rejected, rejected) : await send();

        await _sidecar.BulkSetAsync(Set(_key, "1"), Set(other, "2"), Set(_key, "3"));
        Assert.Equal(["3", "2"], (await _sidecar.BulkGetAsync(_key, other)).Select(item => item.Value.ToStringUtf8()));

        await AssertETagErrorAsync(_sidecar.BulkDeleteAsync(Delete(_key), Delete(other, "etag")));
        Assert.Equal((null, "2"), (await _sidecar.ReadAsync(_key), await _sidecar.ReadAsync(other)));
    }

    [Fact]
    public async Task Bulk_get_of_many_small_values_is_one_request()
    {
        var bodies = new ConcurrentDictionary<string, bool>();
        _intercept = async (request, _) =>
        {
            // Failover can repeat a request, so count only different ones.
            if (IsBatch(request))
            {
                bodies[await request.Content!.ReadAsStringAsync()] = true;
            }

            return BatchResults([.. Enumerable.Repeat(NotFoundResult, 200)]);
        };

        var items = await _sidecar.BulkGetAsync(Enumerable.Range(0, 200).Select(number => $"{_key}-{number}"));

        Assert.Equal((200, 1), (items.Count, bodies.Count));
    }

    [Fact]
    public async Task Bulk_get_stops_reading_as_soon_as_it_exceeds_the_limit()
    {
        await _sidecar.SetAsync(_key, $"\"{new string('v', 1_000_000)}\"");
        var batchBodies = new ConcurrentDictionary<string, bool>();
        _intercept = async (request, send) =>
        {
            // Failover can repeat a request, so count only different ones.
            if (IsBatch(request))
            {
                batchBodies[await request.Content!.ReadAsStringAsync()] = true;
            }

            return await send();
        };

        await AssertFailsAsync(_sidecar.BulkGetAsync(Enumerable.Repeat(_key, 40)), 413, "4 MiB");

        Assert.InRange(batchBodies.Count, 1, 2);
    }

    [Fact]
    public async Task Bulk_write_that_is_rejected_after_a_lost_response_is_not_resent_as_a_new_write()
    {
        var batches = 0;
        _intercept = async (request, send) =>
        {
            if (!IsBatch(request))
            {
                return await send();
            }

            var isFirst = Interlocked.Increment(ref batches) == 1;
            return isFirst
                ? throw new HttpRequestException(HttpRequestError.ResponseEnded)
                : BatchResults(NoMajorityResult, NoMajorityResult);
        };

        await AssertFailsAsync(_sidecar.BulkSetAsync(Set(_key, "1"), Set(NewKey(), "1")), 504, "may have taken effect");

        Assert.Null(await _sidecar.ReadAsync(_key));
    }

    [Theory]
    [InlineData(ProblemTypes.NotServing, true)]
    [InlineData("about:blank", false)]
    [Trait("Tier", "CI")]
    public async Task Probe_ends_before_the_sidecars_timeout_and_accepts_503_only_from_a_node(string type, bool isAccepted)
    {
        var sidecarInitTimeout = TimeSpan.FromSeconds(5);
        var probes = 0;
        using var handler = new StubHandler(request =>
        {
            Interlocked.Add(ref probes, request.RequestUri!.AbsolutePath == KeyApi.NodesPath ? 0 : 1);
            var response = Problem(HttpStatusCode.ServiceUnavailable, type);
            response.Headers.RetryAfter = new(sidecarInitTimeout);
            return response;
        });
        using var connector = new ClusterConnector(handler, NullLogger<DaprDynamoClient>.Instance);

        var probe = await connector.ProbeAsync(new("http://node.invalid", ApiToken: null), CancellationToken.None);

        // A shorter timeout than that of release 0.3.0 would reject slow nodes that it accepted.
        Assert.Equal(3500, connector.ProbeTimeoutMs);
        Assert.True(TimeSpan.FromMilliseconds(connector.ProbeTimeoutMs) + ComponentRegistry.CloseTimeout < sidecarInitTimeout);
        Assert.Equal(isAccepted, probe.Failure is null);

        // A second request to a node would mean that the probe had waited for as long as the node asked.
        Assert.True(!isAccepted || probes == 1, $"{probes} requests were sent.");
    }

    public async ValueTask DisposeAsync()
    {
        _sidecar.Dispose();
        await _store.DisposeAsync();
        _folder.Dispose();
    }

    private static bool IsBatch(HttpRequestMessage request) => request.Method == HttpMethod.Post;

    private static HttpResponseMessage BatchResults(params string[] results) => new(HttpStatusCode.OK)
    {
        Content = new StringContent($$"""{"results":[{{string.Join(',', results)}}]}""", Encoding.UTF8, "application/json"),
    };

    private static HttpResponseMessage Problem(HttpStatusCode status, string type) => new(status)
    {
        Content = new StringContent(
            $$"""{"status":{{(int)status}},"type":"{{type}}","detail":"the cause"}""", Encoding.UTF8, "application/problem+json"),
    };
}
